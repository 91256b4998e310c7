package images

import (
	"debug/buildinfo"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/docker/helper"
)

// TestIntegrationOwnSourceIsBuilt starts a dynamically linked command in a folder whose go.mod and
// go.work offer other code under the command's name.
func TestIntegrationOwnSourceIsBuilt(t *testing.T) {
	if testing.Short() {
		t.Skip("builds two programs")
	}
	const pkg = "github.com/faultline-dev/faultline/docker/images/testdata/own"
	foreign, program := t.TempDir(), filepath.Join(t.TempDir(), "own")
	for name, text := range map[string]string{
		"go.mod": "module " + pkg + "\n", "go.work": "use .\n", "main.go": "package main\nfunc main() {}\n",
	} {
		if err := os.WriteFile(filepath.Join(foreign, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	// Any build with C gives a dynamic program. One for the race detector reuses the packages that `make race` needs anyway.
	_, err := exec.LookPath("gcc")
	race := "-race=" + strconv.FormatBool(err == nil)
	build := exec.CommandContext(t.Context(), "go", "build", "-trimpath=false", race, "-o", program, pkg)
	build.Env = append(os.Environ(), "CGO_ENABLED=") // make turns it off
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	cmd := exec.CommandContext(t.Context(), program)
	cmd.Dir, cmd.Env = foreign, append(os.Environ(), helper.BinaryEnv+"=", "GOWORK="+filepath.Join(foreign, "go.work"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if string(out) == program {
		t.Skip("without a C compiler, the program is already static")
	}
	if info, err := buildinfo.ReadFile(string(out)); err != nil || info.Path != pkg || info.Main.Path == pkg {
		t.Errorf("%s was built from %v, %v", out, info, err)
	}
}

// TestOwnSourceIsBuilt: the current folder may be somebody else's, with a go.mod that names other code.
func TestOwnSourceIsBuilt(t *testing.T) {
	own, err := filepath.Abs("../../cmd/faultline")
	if err != nil {
		t.Fatal(err)
	}
	const trimmed = "github.com/faultline-dev/faultline/cmd/faultline" // with -trimpath, which trusted refuses
	t.Chdir(t.TempDir())
	if got := filepath.ToSlash(sourceFolder()); got != filepath.ToSlash(own) && got != trimmed {
		t.Errorf("got %s, want %s", got, own)
	}
}

func TestSourceOfOthersIsNotBuilt(t *testing.T) {
	top, module := t.TempDir(), "shared/module"
	in := func(path string) string { return filepath.Join(top, path) }
	err := errors.Join(
		os.MkdirAll(in(module+"/cmd"), 0o755), os.WriteFile(in(module+"/go.mod"), nil, 0o600), os.Mkdir(in("shared/bare"), 0o755),
		os.Chmod(in("shared"), 0o777|os.ModeSticky), os.Symlink("shared", in("link")),
	)
	cases := map[string]string{
		in(module + "/cmd"): "", "example.com/own": "-trimpath", in("gone"): "no such file",
		in("shared/bare"): "everybody may write", in("link"): "everybody may write",
	}
	if os.Getuid() == 0 {
		err = errors.Join(err, os.Symlink(module, in("foreign")), os.Lchown(in("foreign"), 65534, 65534))
		cases[in("foreign/cmd")] = "belongs to another user"
	}
	if err != nil {
		t.Fatal(err)
	}
	for dir, want := range cases {
		if err := trusted(dir); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", dir, err, want)
		}
	}
}
