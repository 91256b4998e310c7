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

func TestASuiteWithoutAnEngineSaysSoOnce(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(dir, "none"))
	junit := filepath.Join(dir, "junit.xml")
	env, out := quiet()
	code := Main([]string{"suite", "etcd", "--runs", dir, "--junit", junit}, env)
	if code != 255 || strings.Count(out.String(), "cannot reach Docker") != 1 || strings.Count(out.String(), "\n") > 2 {
		t.Errorf("exit %d:\n%s", code, out)
	}
	if text, err := os.ReadFile(junit); err != nil || !strings.Contains(string(text), "cannot reach Docker") {
		t.Errorf("the JUnit file does not have the error: %v\n%s", err, text)
	}
}
