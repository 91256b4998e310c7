package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/internal/tests/scope"
)

// TestExamplesForManyMachines runs the commands of the examples for CI services, with few seeds.
func TestExamplesForManyMachines(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	matrix := regexp.MustCompile(`(?m)^ +- (--.*)$`)
	for name, c := range map[string]struct {
		machines int
		env      string // environment of each machine; "{0}" is its index from 0, and "{1}" from 1
	}{
		"seeds-github.yml":      {machines: 5},
		"seeds-gitlab.yml":      {4, "CI_NODE_INDEX={1} CI_NODE_TOTAL=4"},
		"seeds-buildkite.yml":   {4, "BUILDKITE_PARALLEL_JOB={0} BUILDKITE_PARALLEL_JOB_COUNT=4"},
		"seeds-kubernetes.yaml": {20, "JOB_COMPLETION_INDEX={0}"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			runs, merge, text := commands(t, filepath.Join("..", "..", "examples", "ci", name))
			dir := t.TempDir()
			for _, run := range runs {
				for i := range c.machines {
					command := run
					if flags := matrix.FindAllStringSubmatch(text, -1); flags != nil {
						command = strings.ReplaceAll(command, "${{ matrix.flags }}", flags[i][1])
						command = strings.ReplaceAll(command, "shard.json", fmt.Sprintf("shards/%d.json", i))
					}
					env := strings.NewReplacer("{0}", strconv.Itoa(i), "{1}", strconv.Itoa(i+1)).Replace(c.env)
					inShell(t, dir, env, command)
					if command == run && !strings.Contains(run, "auto") {
						break // the canary
					}
				}
			}
			if out := inShell(t, dir, "", merge); !strings.Contains(out, "2 of 2 cases passed") {
				t.Errorf("%s prints\n%s", merge, out)
			}
		})
	}
}

// commands returns the commands in an example that run and merge shards, with fewer seeds.
func commands(t *testing.T, file string) (runs []string, merge, text string) {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for document := range strings.SplitSeq(string(b), "\n---\n") {
		var content map[string]any
		if err := yaml.Unmarshal([]byte(document), &content); err != nil || len(content) == 0 {
			t.Fatalf("%s: %v", file, err)
		}
	}
	text = strings.NewReplacer(
		`"$(date +%Y%m%d)00000000.." --for 30m`, "1..20 --workload register --nemesis partition --opt vary=false", "1..100000000", "1..20, --workload, register, --nemesis, partition, --opt, vary=false", "$$", "$",
	).Replace(string(b))
	for line := range strings.SplitSeq(text, "\n") {
		if args, ok := strings.CutPrefix(strings.TrimSpace(line), "args: ["); ok {
			runs = append(runs, "faultline "+strings.NewReplacer(",", "", "]", "").Replace(args)+" >> pods.log || true")
		}
		if _, command, ok := strings.Cut(line, "faultline run "); ok {
			runs = append(runs, "faultline run "+command)
		}
		if _, command, ok := strings.Cut(line, "faultline merge "); ok {
			merge = "faultline merge " + command
		}
	}
	if strings.HasSuffix(merge, " -") {
		merge += " < pods.log"
	}
	return runs, merge, text
}

func inShell(t *testing.T, dir, env, command string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Join(dir, "shards"), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), strings.Fields(env)...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Errorf("%s: %v\n%s", command, err, out)
	}
	return string(out)
}
