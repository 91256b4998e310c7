package leaks_test

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/cmd/faultline/command"
)

func TestNoOutputHasThePasswordOfAClientCommand(t *testing.T) {
	const arguments = "--password tulip88 redis://app:tulip99@db.invalid/0"
	const client = "sh client.sh " + arguments
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"client.sh":  `echo "$@" >got.txt; echo "cannot use $@" >&2; exit 1`,
		"suite.yaml": "{name: app, runs: [{system: redis, workload: lock, nemesis: none, matrix: {client: ['" + client + "']}}]}",
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var terminal lockedText
	perform := func(args ...string) int { return command.Main(args, withParrots(planted{}, &terminal, io.Discard)) }
	perform("run", "--system", "redis", "--workload", "lock", "--nemesis", "none", "--client", client)
	perform("hunt", "--system", "redis", "--for", "1s", "--client", client)
	perform("suite", "suite.yaml", "--dry-run")
	perform("suite", "suite.yaml", "--shrink", "0", "--json", "--junit", "runs/junit.xml")
	if got, _ := os.ReadFile("got.txt"); string(got) != arguments+"\n" {
		t.Errorf("the program has got %q:\n%s", got, terminal.text.String())
	}
	all := outputsWithoutPasswords(t, &terminal)
	const shown = "sh client.sh --password [hidden:password-2] redis://app:[hidden:password]@db.invalid/0"
	if !strings.Contains(all, shown) {
		t.Errorf("no output has the command:\n%s", terminal.text.String())
	}
	code := perform("run", "--system", "redis", "--workload", "lock", "--client", shown)
	if code != 254 || !strings.Contains(terminal.text.String(), "write the real value in its place") {
		t.Errorf("a command with stand-ins: exit code %d\n%s", code, terminal.text.String())
	}
}

func TestNoOutputHasASecretOptionOfASystemFile(t *testing.T) {
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"node.sh": `echo "$@" >"$1"; echo "cannot use $@" >&2; exit 1`,
		"db.yaml": `name: db
options:
  password: tulip11
  token: tulip22
  backend: none
  auth: [token, basic]
nodes:
  command: [sh, node.sh, got.txt, "{{.Options.password}}", "{{.Options.token}}", "{{.Options.backend}}", "{{.Options.auth}}"]
  ports: {client: 6379}
client: redis
`,
		"suite.yaml": "{name: app, runs: [{system: db.yaml, on: local, nodes: 1, nemesis: none, opts: {password: tulip 33, auth: basic}}]}",
	} {
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	var terminal lockedText
	perform := func(args ...string) int { return command.Main(args, withParrots(planted{}, &terminal, io.Discard)) }
	expectArguments := func(want string) {
		t.Helper()
		if got, _ := os.ReadFile("got.txt"); string(got) != "got.txt "+want+"\n" {
			t.Errorf("the node has got %q:\n%s", got, terminal.text.String())
		}
	}
	run := []string{"run", "--system", "db.yaml", "--on", "local", "--nodes", "1", "--nemesis", "none", "--opt"}
	perform(append(run, "password=tulip44", "--opt", "backend=pg://app:tulip55@db.invalid/0")...)
	expectArguments("tulip44 tulip22 pg://app:tulip55@db.invalid/0 token")
	perform("suite", "suite.yaml", "--dry-run")
	perform("suite", "suite.yaml", "--shrink", "0", "--json", "--junit", "runs/junit.xml")
	expectArguments("tulip 33 tulip22 none basic")
	if all := outputsWithoutPasswords(t, &terminal); !strings.Contains(all, "@db.invalid/0") {
		t.Errorf("no output has the harmless part of an option:\n%s", terminal.text.String())
	}
	code := perform(append(run, "password=[hidden:password-9]")...)
	if code != 254 || !strings.Contains(terminal.text.String(), "--opt password: [hidden:password-9] stands for") {
		t.Errorf("an option with a stand-in: exit code %d\n%s", code, terminal.text.String())
	}
}

// outputsWithoutPasswords returns all that was printed or stored, and checks that it has none of the tests' passwords.
func outputsWithoutPasswords(t *testing.T, terminal *lockedText) string {
	t.Helper()
	all := terminal.text.String()
	err := filepath.WalkDir("runs", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(path)
		all += "\n" + path + ": " + string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(all) {
		if strings.Contains(line, "tulip") {
			t.Errorf("a password is in %.500s", line)
		}
	}
	return all
}
