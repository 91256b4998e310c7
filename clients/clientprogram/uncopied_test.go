package clientprogram

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/faultline-dev/faultline/clients"
)

func TestUncopiedFilesAreNamed(t *testing.T) {
	dir := t.TempDir()
	files := fstest.MapFS{".venv/bin/python": {}, ".venv/pyvenv.cfg": {}, ".out/a.js": {}, "a.py": {}}
	if err := os.CopyFS(dir, files); err != nil {
		t.Fatal(err)
	}
	for command, want := range map[string]string{
		".venv/bin/python a.py": "virtual environment",
		"node .out/a.js":        "without hidden files",
		"python3 ./a.py .":      "",
	} {
		system := clients.System{Drivers: clients.Drivers{Program: &clients.Program{Command: strings.Fields(command), Dir: dir}}}
		got := NewDriver(system, Settings{Image: "x"}).uncopied()
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: %q, want %q", command, got, want)
		}
	}
}
