package images

import (
	"bytes"
	"context"
	"debug/buildinfo"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"syscall"

	"github.com/faultline-dev/faultline/docker/helper"
	"github.com/faultline-dev/faultline/internal/base/build"
)

const mainPackage = "github.com/faultline-dev/faultline/cmd/faultline"

// Program returns the path of a static faultline binary for Linux and an architecture, such as
// amd64. If necessary, it builds this binary.
func Program(ctx context.Context, arch string, progress func(text string)) (string, error) {
	cache, err := cacheDir()
	if err == nil {
		err = os.MkdirAll(cache, 0o755)
	}
	if err != nil {
		return "", fmt.Errorf("images: cannot create the cache folder: %w", err)
	}
	return ownBinary(ctx, &job{Builder: Builder{Progress: progress}, arch: arch, cache: cache})
}

// ownBinary returns the path of the binary for faultline's own image. This is the running binary if
// it is static and built for the engine's architecture, or else its companion. Otherwise ownBinary
// builds a new one.
func ownBinary(ctx context.Context, j *job) (string, error) {
	if path := os.Getenv(helper.BinaryEnv); path != "" {
		if err := static(path, j.arch); err != nil {
			return "", fmt.Errorf("images: %s=%s: %w", helper.BinaryEnv, path, err)
		}
		return path, nil
	}
	info, ok := debug.ReadBuildInfo()
	test := ok && strings.HasSuffix(info.Path, ".test")
	why := errors.New("this program is no faultline command")
	if exe, err := os.Executable(); build.IsCommand() && !test && err == nil {
		if static(exe, j.arch) == nil {
			return exe, nil
		}
		path, err := companion(exe, j.arch, info)
		if err == nil {
			return path, nil
		}
		why = err
	}
	if _, err := exec.LookPath("go"); err != nil {
		return "", noBinary(j.arch, why, errors.New("go is not installed"))
	}
	// `go test` starts a test in its own source folder. Other programs can run in a foreign folder,
	// where a go.mod or a go.work could replace their code.
	switch {
	case test && j.OnlyAgents:
		return j.cached(ctx, "agents", func(file string) error { return helper.Build(ctx, helper.Janitor, j.arch, file) })
	case test:
		path, err := j.cached(ctx, "faultline", func(file string) error { return helper.Build(ctx, mainPackage, j.arch, file) })
		if err != nil {
			err = fmt.Errorf("images: this run needs the whole command, which a user's module usually cannot build, so set %s: %w",
				helper.BinaryEnv, err)
		}
		return path, err
	}
	dir := sourceFolder()
	if err := trusted(dir); err != nil {
		return "", noBinary(j.arch, why, err)
	}
	return j.cached(ctx, "faultline", func(file string) error {
		env := []string{"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + j.arch, "GOWORK=off"}
		if err := command(ctx, dir, env, "go", "build", "-buildvcs=false", "-trimpath", "-ldflags", "-s -w", "-o", file, "."); err != nil {
			return noBinary(j.arch, why, err)
		}
		return nil
	})
}

// cached lets build write a program, and returns its path in the cache folder.
func (j *job) cached(ctx context.Context, name string, build func(file string) error) (string, error) {
	unlock, err := j.lock(ctx, "binary", "building a static faultline")
	if err != nil {
		return "", err
	}
	defer unlock()
	path := filepath.Join(j.cache, name+"-linux-"+j.arch)
	j.say("building a static faultline for the containers")
	// Build under a temporary name, then rename by content hash, because several source trees may
	// share the cache.
	if err := build(path + ".new"); err != nil {
		return "", err
	}
	key, err := fileKey(path + ".new")
	if err != nil {
		return "", err
	}
	return path + "-" + key, errors.Join(os.Rename(path+".new", path+"-"+key), prune(path+"-*", path+"-"+key))
}

// noBinary returns the error for a missing binary, with the reasons why none was found and none can be
// built.
func noBinary(arch string, notFound, notBuilt error) error {
	return fmt.Errorf("images: containers need a static faultline for linux/%[1]s: %[2]w, and none can be built from source: %[3]w; "+
		"run `make bin/faultline-linux-%[1]s` in the source folder, or take faultline from the release for linux_%[1]s; "+
		"put it beside this program as faultline-linux-%[1]s, or set %[4]s to its path", arch, notFound, notBuilt, helper.BinaryEnv)
}

// companion returns the path of the binary for Linux that lies beside the program exe, such as
// faultline-linux-arm64. Releases for macOS contain it, and `make build` writes it there. own
// describes the running program, and may be nil.
func companion(exe, arch string, own *debug.BuildInfo) (string, error) {
	exe, err := filepath.EvalSymlinks(exe)
	if err != nil {
		return "", err
	}
	path := filepath.Join(filepath.Dir(exe), "faultline-linux-"+arch)
	// The binary gets the engine's socket, so no other user may have put it there.
	for _, stat := range []func(string) (fs.FileInfo, error){os.Lstat, os.Stat} {
		switch fi, err := stat(path); {
		case err != nil:
			return "", fmt.Errorf("%s is missing", path)
		case !ownedByUs(fi), fi.Mode().IsRegular() && fi.Mode()&0o002 != 0:
			return "", fmt.Errorf("another user can change %s", path)
		}
	}
	if err := static(path, arch); err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	_, commit := build.Version()
	if !sameSource(path, own, commit) {
		return "", fmt.Errorf("%s belongs to another build", path)
	}
	return path, nil
}

// sameSource reports whether a binary was built from the same package and commit as the program that
// own describes. The commit of a release is only a string in the binary.
func sameSource(path string, own *debug.BuildInfo, commit string) bool {
	other, err := buildinfo.ReadFile(path)
	if err != nil || own == nil || other.Path != own.Path || other.Main.Version != own.Main.Version {
		return false
	}
	if commit == "unknown" {
		return true
	}
	program, err := os.ReadFile(path)
	return err == nil && bytes.Contains(program, []byte(commit))
}

// sourceFolder returns the folder that contained the command's package at compile time. If the
// running program is no faultline command, it returns the folder of faultline's own command.
func sourceFolder() string {
	if file := build.MainFile(); file != "" {
		return filepath.Dir(file)
	}
	_, file, _, _ := runtime.Caller(0)
	return filepath.Join(file, "../../../cmd/faultline")
}

// trusted returns an error if another user could have put code into a package's folder or its
// module. For example, anybody can create a removed folder in /tmp again.
func trusted(dir string) error {
	if !filepath.IsAbs(dir) {
		return errors.New("the program was compiled with -trimpath")
	}
	inModule := true
	for ; dir != "/"; dir = filepath.Dir(dir) {
		for _, stat := range []func(string) (fs.FileInfo, error){os.Lstat, os.Stat} {
			switch fi, err := stat(dir); {
			case err != nil:
				return err
			case !ownedByUs(fi):
				return fmt.Errorf("%s belongs to another user", dir)
			case fi.IsDir() && fi.Mode()&0o002 != 0 && (inModule || fi.Mode()&fs.ModeSticky == 0):
				return fmt.Errorf("everybody may write to %s", dir)
			}
		}
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			inModule = false
		}
	}
	return nil
}

// ownedByUs reports whether a file belongs to root, to this user, or to the owner of the running
// program.
func ownedByUs(fi fs.FileInfo) bool {
	owner := func(fi fs.FileInfo) int {
		if s, ok := fi.Sys().(*syscall.Stat_t); ok {
			return int(s.Uid)
		}
		return -1
	}
	if uid := owner(fi); uid == 0 || uid == os.Getuid() {
		return true
	}
	exe, _ := os.Executable()
	program, err := os.Stat(exe)
	return err == nil && owner(program) == owner(fi)
}
