package images

import (
	"context"
	"debug/elf"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
)

// goEnv returns the environment to build a static binary for the engine's architecture. A server may need a newer Go
// than this machine's, which Go then downloads. GitHub's setup-go and the image golang turn that off by default.
func (j *job) goEnv() []string {
	return []string{
		"CGO_ENABLED=0", "GOOS=linux", "GOARCH=" + j.arch, "GOWORK=off", "GOFLAGS=-mod=mod", "GOTOOLCHAIN=auto",
	}
}

// goBuild builds a program of another Go module. For this, it creates a temporary module that
// requires only the other module.
func (j *job) goBuild(ctx context.Context, m clients.Module) error {
	src := filepath.Join(j.dir, "src")
	if err := os.Mkdir(src, 0o755); err != nil {
		return err
	}
	mod := fmt.Sprintf("module build\n\ngo %s\n", m.Go)
	if err := os.WriteFile(filepath.Join(src, "go.mod"), []byte(mod), 0o644); err != nil {
		return err
	}
	j.say("fetching %s %s", m.Path, m.Query)
	if err := command(ctx, src, j.goEnv(), "go", "get", m.Path+"@"+m.Query); err != nil {
		return j.noVersion(err)
	}
	j.say("compiling %s %s; the first time takes a minute or two", j.recipe.Name, j.version)
	// The linker would drop the debugging data. These are also the flags of `make build`, whose packages go then reuses.
	return command(ctx, src, j.goEnv(), "go", "build", "-trimpath", "-gcflags=all=-dwarf=false", "-ldflags", "-s -w",
		"-o", filepath.Join(j.root, m.File), m.Path)
}

// noVersion returns ErrVersion if err means that the version does not exist. It returns other
// errors, such as network errors, unchanged.
func (j *job) noVersion(err error) error {
	if strings.Contains(err.Error(), "go: download go1") { // Go's toolchain is missing, not the server
		return err
	}
	for _, sign := range []string{
		"unknown revision", "invalid version", "not available", "404 Not Found", "410 Gone", "403 Forbidden", "no matching versions",
		"Could not find artifact", "was not found in",
	} {
		for line := range strings.Lines(err.Error()) {
			if strings.Contains(line, sign) {
				available := strings.Join(j.recipe.Versions, ", ")
				return fmt.Errorf("%w; available: %s (%s)", ErrVersion, available, strings.TrimSpace(line))
			}
		}
	}
	return err
}

// debian downloads Debian packages and unpacks them without running their scripts.
func (j *job) debian(ctx context.Context) error {
	if err := canDebian(j.arch); err != nil {
		return err
	}
	list, err := fs.ReadFile(j.recipe.files, "packages")
	if err != nil {
		return err
	}
	apt, err := j.apt(ctx, j.recipe.Name)
	if err != nil {
		return err
	}
	debs := filepath.Join(j.dir, "debs")
	args := append(append(apt, "download"), strings.Fields(string(list))...)
	if err := command(ctx, debs, nil, "apt-get", args...); err != nil {
		return err
	}
	return j.unpack(ctx, debs)
}

// apt downloads the lists of Debian's packages into the job's folder. It returns the options that
// make apt-get use these lists.
func (j *job) apt(ctx context.Context, purpose string) ([]string, error) {
	for _, d := range []string{"debs", "lists/partial", "archives/partial"} {
		if err := os.MkdirAll(filepath.Join(j.dir, d), 0o755); err != nil {
			return nil, err
		}
	}
	options := []string{
		"-o", "Dir::State::Lists=" + filepath.Join(j.dir, "lists"), "-o", "Dir::Cache=" + j.dir,
		"-o", "APT::Sandbox::User=", "-o", "Debug::NoLocking=1",
	}
	j.say("fetching Debian's packages for %s", purpose)
	return slices.Clip(options), command(ctx, j.dir, nil, "apt-get", append(slices.Clip(options), "update")...)
}

// unpack unpacks all packages in a folder into the image.
func (j *job) unpack(ctx context.Context, debs string) error {
	all, err := filepath.Glob(filepath.Join(debs, "*.deb"))
	if err != nil {
		return err
	}
	for _, deb := range all {
		if err := command(ctx, debs, nil, "dpkg-deb", "-x", deb, j.root); err != nil {
			return err
		}
	}
	return j.trim()
}

// trim removes documentation and other files that containers do not need. It adds missing folders
// and a shell.
func (j *job) trim() error {
	var errs error
	for _, d := range []string{"doc", "man", "locale", "maven-repo"} {
		errs = errors.Join(errs, os.RemoveAll(filepath.Join(j.root, "usr/share", d)))
	}
	for _, d := range []string{"data", "tmp"} {
		errs = errors.Join(errs, os.MkdirAll(filepath.Join(j.root, d), 0o755))
	}
	errs = errors.Join(errs, os.Chmod(filepath.Join(j.root, "tmp"), 0o777|os.ModeSticky))
	if _, err := os.Stat(filepath.Join(j.root, "bin/busybox")); err == nil {
		if _, err := os.Lstat(filepath.Join(j.root, "bin/sh")); os.IsNotExist(err) {
			errs = errors.Join(errs, os.Symlink("busybox", filepath.Join(j.root, "bin/sh")))
		}
	}
	return errs
}

// canDebian returns an error unless apt on this machine can download the packages of the recipes.
func canDebian(arch string) error {
	b, _ := os.ReadFile("/etc/os-release")
	if !regexp.MustCompile(`(?m)^VERSION_CODENAME="?bookworm"?$`).Match(b) || arch != runtime.GOARCH {
		return &lacking{"Debian 12's packages are not available"}
	}
	for _, tool := range []string{"apt-get", "dpkg-deb"} {
		if _, err := exec.LookPath(tool); err != nil {
			return &lacking{tool + " is missing"}
		}
	}
	return nil
}

// pruneAge is the minimum age of files and images to remove. Another process may be about to use
// newer ones.
const pruneAge = time.Hour

// prune removes files that match pattern and are older than pruneAge, except the file at the path
// keep.
func prune(pattern, keep string) error {
	all, err := filepath.Glob(pattern)
	for _, f := range all {
		if i, gone := os.Stat(f); gone == nil && f != keep && time.Since(i.ModTime()) > pruneAge {
			err = errors.Join(err, os.Remove(f))
		}
	}
	return err
}

// selfRoot writes the root file system of faultline's own image, which contains only the binary.
func selfRoot(_ context.Context, j *job) error {
	b, err := os.ReadFile(j.self)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(j.root, "faultline"), b, 0o755)
}

// static checks that path is a statically linked Linux binary for arch.
func static(path, arch string) error {
	f, err := elf.Open(path)
	if err != nil {
		return fmt.Errorf("not a Linux binary: %w", err)
	}
	defer func() { _ = f.Close() }()
	machines := map[string]elf.Machine{"amd64": elf.EM_X86_64, "arm64": elf.EM_AARCH64}
	if m, ok := machines[arch]; ok && f.Machine != m {
		return fmt.Errorf("the program was built for %s, but the nodes run on %s", f.Machine, arch)
	}
	for _, p := range f.Progs {
		if p.Type == elf.PT_INTERP {
			return errors.New("the program is dynamically linked")
		}
	}
	return nil
}
