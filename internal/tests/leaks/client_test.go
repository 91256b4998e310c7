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
	const shown = "sh client.sh --password [hidden:password-2] redis://app:[hidden:password]@db.invalid/0"
	if !strings.Contains(all, shown) {
		t.Errorf("no output has the command:\n%s", terminal.text.String())
	}
	code := perform("run", "--system", "redis", "--workload", "lock", "--client", shown)
	if code != 254 || !strings.Contains(terminal.text.String(), "write the real value in its place") {
		t.Errorf("a command with stand-ins: exit code %d\n%s", code, terminal.text.String())
	}
}
