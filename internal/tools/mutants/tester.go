package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"
)

// A mutant hangs if its tests take slowFactor times as long as the original's, and another spareTime. Both are
// generous, because a busy machine must not make a survivor look as if it hung.
const (
	slowFactor = 5
	spareTime  = 15 * time.Second
)

type outcome string

const (
	killed   outcome = "killed"
	hung     outcome = "hung"
	survived outcome = "survived"
	broken   outcome = "does not compile"
)

// A tester runs the fast tests of one package. It never changes the package's files.
type tester struct {
	folder, scratch string
	limit           time.Duration
}

// newTester fails unless the tests pass without a mutant.
func newTester(ctx context.Context, folder, scratch string) (tester, error) {
	t := tester{folder: folder, scratch: scratch}
	_, _ = t.test(ctx, "-run=^$") // compiles the dependencies; the next call reports errors
	began := time.Now()
	output, err := t.test(ctx)
	if err != nil {
		return t, fmt.Errorf("the tests of %s fail without a mutant: %w\n%s", folder, err, output)
	}
	t.limit = slowFactor*time.Since(began) + spareTime
	return t, nil
}

func (t tester) test(ctx context.Context, flags ...string) ([]byte, error) {
	args := []string{"test", "./" + t.folder, "-vet=off", "-short", "-tags=short", "-count=1", "-failfast"}
	args = append(args, flags...)
	return exec.CommandContext(ctx, "go", args...).CombinedOutput()
}

func (t tester) try(ctx context.Context, m mutant) (outcome, error) {
	overlay, err := t.writeOverlay(m)
	if err != nil {
		return "", err
	}
	output, err := t.test(ctx, "-overlay", overlay, "-timeout", t.limit.String())
	switch {
	case ctx.Err() != nil:
		return "", ctx.Err()
	case err == nil:
		return survived, nil
	case bytes.Contains(output, []byte("[build failed]")):
		return broken, nil
	case bytes.Contains(output, []byte("panic: test timed out")):
		return hung, nil
	case bytes.Contains(output, []byte("FAIL\t")) && !bytes.Contains(output, []byte("[setup failed]")):
		return killed, nil
	}
	return "", fmt.Errorf("%v: cannot run the tests: %w\n%s", m, err, output)
}

// writeOverlay returns the file with which the go command compiles a mutant in place of the original.
func (t tester) writeOverlay(m mutant) (string, error) {
	source, err := os.ReadFile(m.file)
	if err != nil {
		return "", err
	}
	text, err := m.apply(string(source))
	if err != nil {
		return "", err
	}
	changed := filepath.Join(t.scratch, "mutant.go")
	overlay := filepath.Join(t.scratch, "overlay.json")
	files, err := json.Marshal(map[string]any{"Replace": map[string]string{m.file: changed}})
	if err != nil {
		return "", err
	}
	err = os.WriteFile(changed, []byte(text), 0o600)
	return overlay, errors.Join(err, os.WriteFile(overlay, files, 0o600))
}
