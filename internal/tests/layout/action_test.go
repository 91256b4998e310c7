package layout_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

// TestTheActionKeepsTheJobsGo runs the action's scripts that remember and restore the variables which setup-go
// changes.
func TestTheActionKeepsTheJobsGo(t *testing.T) {
	text, err := os.ReadFile("../../../action.yml")
	if err != nil {
		t.Fatal(err)
	}
	var action struct {
		Runs struct{ Steps []struct{ Name, Run string } }
	}
	if err := yaml.Unmarshal(text, &action); err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	envFile, pathFile := filepath.Join(folder, "env"), filepath.Join(folder, "path")
	files := []string{
		"RUNNER_TEMP=" + folder, "GITHUB_ENV=" + envFile, "GITHUB_PATH=" + pathFile, "GITHUB_ACTION_PATH=/action",
	}
	variables := map[string][]string{
		"Remember the job's Go": {"PATH=/own go:/usr/bin:/bin"},
		"Restore the job's Go":  {"PATH=/new-go:/own go:/usr/bin:/bin", "GOTOOLCHAIN=local"},
	}
	for _, step := range action.Runs.Steps {
		if variables[step.Name] == nil {
			continue
		}
		script := exec.CommandContext(t.Context(), "bash", "-e", "-c", step.Run)
		script.Env = slices.Concat(files, variables[step.Name])
		if output, err := script.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", step.Name, err, output)
		}
	}
	for file, want := range map[string][]string{
		envFile:  {"GOTOOLCHAIN="},
		pathFile: {"/bin", "/usr/bin", "/own go", "/action/bin"}, // the runner puts the last line first
	} {
		got, err := os.ReadFile(file)
		if err != nil || string(got) != strings.Join(want, "\n")+"\n" {
			t.Errorf("%s has %q, %v; want the lines %q", filepath.Base(file), got, err, want)
		}
	}
}
