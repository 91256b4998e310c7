package images

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/docker/internal/debian"
	"github.com/faultline-dev/faultline/internal/base/release"
	"github.com/faultline-dev/faultline/internal/base/tarball"
)

const (
	// condaPrefix is where an image has the packages of conda-forge.
	condaPrefix = "/opt/conda"
	// condaBase has a shell and the C library, which is all that conda-forge's packages need.
	condaBase       = Packages + "libc6"
	condaDockerfile = "COPY root/ /\nENV PATH=" + condaPrefix + "/bin:/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin\n"
)

// withRelease returns r with its release if this version is built from one.
func (r recipe) withRelease(version string) (_ recipe, err error) {
	if r.Release != nil {
		r.release, err = r.Release(version)
	}
	return r, unknownVersion(r.Image, err)
}

// buildRelease builds the image from conda-forge's package. Without micromamba, it gives the official
// image the job's name, so that Kubernetes finds either under the same name.
func (j *job) buildRelease(ctx context.Context) error {
	if err := os.MkdirAll(j.dir, 0o755); err != nil {
		return err
	}
	official := j.recipe.release.Official
	if _, err := exec.LookPath("micromamba"); err != nil {
		j.say("micromamba is not installed; using the official image %s", official)
		base, err := j.Pull(ctx, official)
		if err != nil {
			return fmt.Errorf("%w. Versions that are known to work: %s. If micromamba is installed, faultline builds them without a registry",
				err, strings.Join(j.recipe.Versions, ", "))
		}
		return j.buildFolder(ctx, base, "")
	}
	if err := j.conda(ctx); err != nil {
		return err
	}
	if err := errors.Join(j.addFiles(), readable(j.root)); err != nil {
		return err
	}
	base, err := j.Ensure(ctx, condaBase)
	if err != nil {
		return err
	}
	return j.buildFolder(ctx, base, condaDockerfile)
}

// channel returns the arguments of micromamba that select conda-forge's packages for the engine.
func (j *job) channel() []string {
	platform := "linux-" + strings.NewReplacer("amd64", "64", "arm64", "aarch64").Replace(j.arch)
	return []string{"--override-channels", "--channel", "conda-forge", "--platform", platform}
}

// conda installs the package and its dependencies in j.root, without files that only compilers need.
func (j *job) conda(ctx context.Context) error {
	name, prefix := j.recipe.release.Conda, filepath.Join(j.root, condaPrefix)
	j.say("fetching %s %s from conda-forge", name, j.version)
	args := append([]string{"create", "--yes", "--always-copy", "--prefix", prefix, "--relocate-prefix", condaPrefix}, j.channel()...)
	env := []string{"CONDA_OVERRIDE_GLIBC=2.36", "MAMBA_REGISTER_ENVS=false"} // the base image's C library counts, not this machine's
	if err := j.alone(ctx, env, "micromamba", append(args, name+"="+j.version)...); err != nil {
		has := j.condaVersions(ctx)
		matches := func(v string) bool { return strings.HasPrefix(v+".", j.version+".") }
		if len(has) == 0 || slices.ContainsFunc(has, matches) {
			return fmt.Errorf("%w\nTo use the official image instead, run with --image %s", err, j.recipe.release.Official)
		}
		return fmt.Errorf("%w; conda-forge has %s. Choose one of them, or try the official image with --image %s",
			ErrVersion, strings.Join(has, ", "), j.recipe.release.Official)
	}
	unused, err := filepath.Glob(filepath.Join(prefix, "lib", "*.a"))
	for _, d := range []string{"conda-meta", "include", "man", "share/doc", "share/man"} {
		unused = append(unused, filepath.Join(prefix, d))
	}
	for _, path := range unused {
		err = errors.Join(err, os.RemoveAll(path))
	}
	return err
}

// condaVersions returns the usable versions of the package, oldest first, or none if the search fails.
func (j *job) condaVersions(ctx context.Context) (all []string) {
	args := append(append([]string{"search", "--json"}, j.channel()...), j.recipe.release.Conda)
	out, _ := exec.CommandContext(ctx, "micromamba", args...).Output()
	var answer struct {
		Result struct{ Pkgs []struct{ Version string } }
	}
	_ = json.Unmarshal(out, &answer)
	for _, p := range answer.Result.Pkgs {
		if _, err := j.recipe.Release(p.Version); err == nil {
			all = append(all, p.Version)
		}
	}
	slices.SortFunc(all, func(a, b string) int { return cmp.Or(release.Compare(a, b), strings.Compare(a, b)) })
	return slices.Compact(all)
}

// readable lets every user read the files in a folder, whatever the umask was.
func readable(dir string) error {
	return filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.Type() == fs.ModeSymlink {
			return err
		}
		info, err := d.Info()
		if err != nil {
			return err
		}
		if info.Mode()&0o100 != 0 {
			return os.Chmod(path, 0o755)
		}
		return os.Chmod(path, 0o644)
	})
}

// buildFolder makes the engine build the image from a base image, the lines of a Dockerfile and the
// files in j.dir.
func (j *job) buildFolder(ctx context.Context, base, lines string) error {
	if err := os.WriteFile(filepath.Join(j.dir, "Dockerfile"), []byte("FROM "+base+"\n"+lines), 0o644); err != nil {
		return err
	}
	pr, pw := io.Pipe()
	defer func() { _ = pr.Close() }()
	go func() { pw.CloseWithError(tarball.Write(pw, j.dir, "", tarball.Everything)) }()
	r, err := j.Engine.ImageBuild(ctx, pr, client.ImageBuildOptions{
		Tags: []string{j.tag}, Remove: true, ForceRemove: true, NetworkMode: "none",
		Labels: map[string]string{
			label: j.recipe.Name + ":" + j.version, label + ".key": j.key,
			debian.Label: "", // the base image has it, but the user cannot add packages to this image
		},
	})
	if err != nil {
		return err
	}
	return j.follow(r.Body, &buildOutput{})
}

// Origin says where the server in an image has come from, if faultline can build that image from two sources. ref is a
// name that Ensure has returned. The result is "" for all other images.
func (b Builder) Origin(ctx context.Context, ref string) string {
	if !Ours(ref) || !recipeSuffix.MatchString(ref) {
		return ""
	}
	r, version, err := b.find(ref[:strings.LastIndex(ref, "-")])
	if err != nil || r.release == nil {
		return ""
	}
	image, err := b.Engine.ImageInspect(ctx, ref)
	if err != nil || image.Config == nil {
		return ""
	}
	isCondaPath := func(variable string) bool { return strings.HasPrefix(variable, "PATH="+condaPrefix) }
	if slices.ContainsFunc(image.Config.Env, isCondaPath) {
		return r.release.Conda + " " + version + " from conda-forge"
	}
	return "the official image " + r.release.Official
}
