package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFirstMistakesGetAdvice(t *testing.T) {
	suite := filepath.Join(t.TempDir(), "suite.yaml")
	if err := os.WriteFile(suite, []byte("name: s\nruns:\n  - faults: partition\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for advice, args := range map[string][]string{
		"did you mean zookeeper?":     {"suite", "zookeper"},
		"did you mean --concurrency?": {"run", "--clients", "5"},
		"write nemesis: partition":    {"suite", suite},
	} {
		env, out := quiet()
		if code := Main(args, env); code != 254 || !strings.Contains(out.String(), advice) {
			t.Errorf("%v: exit %d, and expected %q in:\n%s", args, code, advice, out)
		}
	}
}

func TestListShowsVersionsInAPipe(t *testing.T) {
	env, out := quiet()
	if code := Main([]string{"list", "systems", "etcd"}, env); code != 0 || !strings.Contains(out.String(), "--version 3.") {
		t.Errorf("exit %d:\n%s", code, out)
	}
}
