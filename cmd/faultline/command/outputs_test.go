package command

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// A spy calls a function for each write.
type spy func()

func (s spy) Write(b []byte) (int, error) { s(); return len(b), nil }

// A command may be killed at any time, so the old result must be gone before it says anything.
func TestNoCommandKeepsAnOldResult(t *testing.T) {
	dir := t.TempDir()
	old, suite, none := filepath.Join(dir, "old.xml"), filepath.Join(dir, "suite.yaml"), filepath.Join(dir, "none")
	const green, cases = "<testsuites/>", "{name: s, runs: [{on: sim, nemesis: none, time: 1s, expect: any}]}"
	for _, args := range [][]string{
		{"suite", suite, "--runs", dir, "--junit"},
		{"suite", suite, "--runs", dir, "--markdown"},
		{"suite", none, "--figures"},
		{"suite", "redis", "--config", none, "--junit"},
		{"hunt", "--system", "nonesuch", "--runs", dir, "--junit"},
		{"merge", none, "--junit"},
		{"merge", none, "--html"},
		{"check", none, "--html"},
		{"compare", none, none, "--html"},
		{"report", none, "--html"},
	} {
		if err := errors.Join(os.WriteFile(old, []byte(green), 0o600), os.WriteFile(suite, []byte(cases), 0o600)); err != nil {
			t.Fatal(err)
		}
		var seen []string
		env, _ := quiet()
		env.Stdout = spy(func() {})
		env.Stderr = spy(func() { text, _ := os.ReadFile(old); seen = append(seen, string(text)) })
		if Main(append(args, old), env); len(seen) == 0 || seen[0] != "" {
			t.Errorf("%q: at each line of its log, the file had %.40q", args, seen)
		}
	}
	if err := os.WriteFile(old, []byte(green), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("GITHUB_STEP_SUMMARY", old)
	for _, args := range [][]string{{"suite", suite, "--junit", suite}, {"suite", none, "--markdown", old}, {"suite", "etcd", "--dry-run", "--junit", suite}} {
		env, _ := quiet()
		if Main(args, env); missing(old) || missing(suite) {
			t.Fatalf("%q has removed a file that it must keep", args)
		}
	}
}
