// Libraries hunts each adapter in examples/libraries with bin/faultline, and writes docs/scores/libraries.md.
// It runs in the repository's root. It keeps each summary in bin/libraries, and repeats no hunt that has one.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline"
)

const (
	adapters = "examples/libraries"
	results  = "bin/libraries"
	pageFile = "docs/scores/libraries.md"
)

// A library is an entry of libraries.yaml, with the outcome of its hunt.
type library struct {
	Name, System, Mode, Client string
	Flags                      []string

	hunt faultline.Hunt
}

func main() {
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "libraries:", err)
		os.Exit(1) //nolint:forbidigo // this is main
	}
}

func run(ctx context.Context) error {
	list, err := os.ReadFile(filepath.Join(adapters, "libraries.yaml"))
	if err != nil {
		return err
	}
	var all []*library
	if err := yaml.Unmarshal(list, &all); err != nil {
		return err
	}
	for _, l := range all {
		if err := l.load(ctx); err != nil {
			return fmt.Errorf("%s: %w", l.Name, err)
		}
	}
	return os.WriteFile(pageFile, page(all), 0o644)
}

// load reads the summary of the library's hunt, which it performs if necessary.
func (l *library) load(ctx context.Context) error {
	file := filepath.Join(results, l.Name+".json")
	if summary, err := os.ReadFile(file); err == nil {
		return json.Unmarshal(summary, &l.hunt)
	}
	args := append([]string{"hunt", "--json", "--runs", "../../" + results, "--system", l.System, "--client", l.Client}, l.Flags...)
	if l.Mode != "" {
		args = append(args, "--opt", "mode="+l.Mode)
	}
	cmd := exec.CommandContext(ctx, "../../bin/faultline", args...)
	cmd.Dir, cmd.Stderr = adapters, os.Stderr
	summary, err := cmd.Output()
	const lastVerdict = 2 // the exit code of an unknown one
	if cmd.ProcessState.ExitCode() > lastVerdict || json.Unmarshal(summary, &l.hunt) != nil || l.hunt.Interrupted {
		return errors.Join(errors.New("the hunt has not ended"), err)
	}
	return os.WriteFile(file, summary, 0o644)
}
