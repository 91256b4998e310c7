package main

import (
	"bytes"
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
)

func declared() catalogue {
	word := func(name string, values ...string) options.Option {
		return options.Option{Name: name, Kind: options.String, Values: values}
	}
	lab := faultline.Lab{
		Systems: []clients.System{{Name: "a", Versions: []string{"1", "2"}, Options: []options.Option{word("reads", "local", "sync"), word("fsync", "no", "always")}}, {Name: "b"}},
		Workloads: []workloads.Workload{{Name: "lock", Options: []options.Option{
			word("acquire", "try", "wait"), {Name: "watch", Kind: options.Bool}, {Name: "ttl", Kind: options.Duration, Default: "1s"},
		}}, {Name: "register"}},
		Faults: []nemesis.Fault{{Name: "kill", Options: []options.Option{word("keep", "", "majority")}}, {Name: "pause"}, {Name: "clock"}, {Name: "disk"}},
	}
	return catalogue{
		Lab: lab,
		cells: []faultline.Cell{
			{System: "a", Workload: "register", Nodes: 3, Options: map[string]string{"reads": "sync"}},
			{System: "a", Workload: "lock", Nodes: 3},
			{System: "b", Workload: "lock", Nodes: 1},
		},
	}
}

// TestDraw checks that a seed always gives the same runs, and that every supported choice occurs
// except those that make the test itself incorrect.
func TestDraw(t *testing.T) {
	c, all := declared(), map[string]bool{}
	a, b := rand.New(rand.NewPCG(1, 0)), rand.New(rand.NewPCG(1, 0))
	for range 500 {
		args := c.draw(a).Args()
		if again := c.draw(b).Args(); !slices.Equal(args, again) {
			t.Fatalf("the same seed gives %v and %v", args, again)
		}
		if slices.Contains(args, "register") && !slices.Contains(args, "reads=sync") {
			t.Fatalf("%v is not the mode that was chosen", args)
		}
		if line := strings.Join(args, " "); strings.Contains(line, "--system a ") && strings.Contains(line, "disk") && !strings.Contains(line, "fsync=always") {
			t.Fatalf("%v may lose acknowledged writes", args)
		}
		for _, arg := range args {
			all[arg] = true
		}
	}
	for _, want := range []string{"a", "b", "1", "2", "register", "lock", "kill", "kill,pause", "clock,pause", "acquire=try", "acquire=wait", "watch=true", "kill.keep=majority"} {
		if !all[want] {
			t.Errorf("%s was never chosen", want)
		}
	}
	for _, never := range []string{"watch=false", "clock"} {
		if all[never] {
			t.Errorf("%s was chosen", never)
		}
	}
}

// TestHunt runs fake faultline binaries: one for each kind of exit, and one that hangs.
func TestHunt(t *testing.T) {
	dir := t.TempDir()
	program := filepath.Join(dir, "faultline")
	script := `#!/bin/sh
case "$*" in
*"--system hang"*) trap 'echo stopped > ` + dir + `/stopped; exit 0' INT; touch ` + dir + `/started; while :; do sleep 0.05; done;;
*"--workload lock"*) echo '{"verdict":"invalid","anomalies":[{"name":"double-hold"},{"name":"double-hold"}]}'; exit 1;;
*"--nodes 5"*) echo "no such thing" >&2; exit 254;;
*"--keys 1 "*) echo "starting" >&2; echo "no engine" >&2; exit 255;;
*) echo '{"verdict":"valid"}';;
esac
`
	if err := os.WriteFile(program, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	h := hunt{faultline: program, on: "docker", dir: filepath.Join(dir, "hunt"), c: declared(), rng: rand.New(rand.NewPCG(1, 0)), out: &out, most: 40}
	if err := h.run(t.Context(), time.Now().Add(time.Hour)); err != nil {
		t.Fatal(err)
	}
	kept, err := filepath.Glob(filepath.Join(h.dir, "run-*"))
	if err != nil {
		t.Fatal(err)
	}
	summary, err := os.ReadFile(filepath.Join(h.dir, "summary.md"))
	text := string(summary)
	if err != nil || strings.Count(text, "| `faultline run") != len(kept) || len(kept) == 0 || len(kept) == 40 {
		t.Errorf("%d folders are kept; %v\n%s", len(kept), err, text)
	}
	for _, want := range []string{"VALID", "| INVALID | double-hold |", "| EXIT 255 | no engine |"} {
		if !strings.Contains(text, want) {
			t.Errorf("the summary lacks %q:\n%s", want, text)
		}
	}

	h.c.cells = []faultline.Cell{{System: "hang", Workload: "register", Nodes: 3}}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	go func() {
		for ctx.Err() == nil {
			if _, err := os.Stat(filepath.Join(dir, "started")); err == nil {
				cancel()
			}
			time.Sleep(5 * time.Millisecond)
		}
	}()
	if err := h.run(ctx, time.Now().Add(time.Hour)); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(filepath.Join(dir, "stopped")); err != nil {
		t.Error("the run was not asked to stop")
	}
}
