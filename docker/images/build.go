package images

import (
	"archive/tar"
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/docker/internal/debian"
	"github.com/faultline-dev/faultline/internal/base/tarball"
)

// job is the build of one image.
type job struct {
	Builder
	recipe  recipe
	version string
	arch    string // architecture of the engine
	tag     string
	key     string
	cache   string // faultline's cache folder
	dir     string // this job's folder, removed at the end
	root    string // folder with the image's files
	self    string // path of the binary to put into faultline's own image
}

func (b Builder) newJob(ctx context.Context, r recipe, version string) (*job, error) {
	v, err := b.Engine.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		return nil, fmt.Errorf("images: cannot ask Docker for its version: %w", err)
	}
	j := &job{Builder: b, recipe: r, version: version, arch: v.Arch, cache: b.Cache}
	if j.cache == "" {
		if j.cache, err = cacheDir(); err != nil {
			return nil, err
		}
	}
	if err := os.MkdirAll(j.cache, 0o755); err != nil {
		return nil, fmt.Errorf("images: cannot create the cache folder: %w", err)
	}
	j.key, j.tag = recipeKey(r, version), r.tag(version)
	if r.Name == "faultline" {
		if j.self, err = ownBinary(ctx, j); err != nil {
			return nil, err
		}
		if j.key, err = programKey(j.self); err != nil {
			return nil, err
		}
		j.tag = Self + ":" + j.key
	}
	j.dir = filepath.Join(j.cache, "build-"+rand.Text()) // only a build creates it
	j.root = filepath.Join(j.dir, "root")
	return j, nil
}

// cacheDir returns the folder in which images are built. No other user can write to this folder.
func cacheDir() (string, error) {
	if c, err := os.UserCacheDir(); err == nil {
		return filepath.Join(c, "faultline"), nil
	}
	dir := filepath.Join(os.TempDir(), fmt.Sprintf("faultline-%d", os.Getuid()))
	if err := os.Mkdir(dir, 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
		return "", fmt.Errorf("images: cannot create the cache folder: %w", err)
	}
	fi, err := os.Lstat(dir)
	if err != nil {
		return "", fmt.Errorf("images: cannot create the cache folder: %w", err)
	}
	if st, ok := fi.Sys().(*syscall.Stat_t); !ok || !fi.IsDir() || int(st.Uid) != os.Getuid() || fi.Mode().Perm()&0o022 != 0 {
		return "", fmt.Errorf("images: other users can write to the cache folder %s; remove it, or set HOME or XDG_CACHE_HOME", dir)
	}
	return dir, nil
}

func (j *job) close() { _ = os.RemoveAll(j.dir) }

// build creates the image's files and imports them as an image. If this machine lacks the necessary
// tools, the engine builds the image from the recipe's Dockerfile instead.
func (j *job) build(ctx context.Context) error {
	if j.recipe.java != nil {
		return j.buildOnJava(ctx)
	}
	if err := os.MkdirAll(j.root, 0o755); err != nil {
		return err
	}
	err := j.recipe.root(ctx, j)
	if lack, ok := errors.AsType[*lacking](err); ok {
		j.say("%s; Docker builds the image from a Dockerfile instead", lack)
		return j.dockerfile(ctx)
	}
	if err != nil {
		return err
	}
	return j.load(ctx)
}

// lacking is the error for a build tool that is missing on this machine.
type lacking struct{ what string }

func (l *lacking) Error() string { return l.what + " on this machine" }

// load imports the files in j.root as an image.
func (j *job) load(ctx context.Context) error {
	pr, pw := io.Pipe()
	go func() { pw.CloseWithError(tarball.Write(pw, j.root, "", tarball.Everything)) }()
	r, err := j.Engine.ImageImport(ctx, client.ImageImportSource{Source: pr, SourceName: "-"}, j.tag,
		client.ImageImportOptions{Changes: j.changes()})
	if err != nil {
		_ = pr.CloseWithError(err)
		return fmt.Errorf("import: %w", err)
	}
	return j.follow(r, &buildOutput{})
}

// changes returns the image's settings as lines of a Dockerfile: its labels, and ENV and ENTRYPOINT
// from the last stage of the recipe's Dockerfile.
func (j *job) changes() []string {
	out := []string{
		fmt.Sprintf("LABEL %s=%s", label, strings.TrimSuffix(j.recipe.Name+":"+j.version, ":")),
		fmt.Sprintf("LABEL %s.key=%s", label, j.key),
	}
	if j.recipe.packages != nil {
		out = append(out, "LABEL "+debian.Label+"=true")
	}
	b, _ := fs.ReadFile(j.recipe.files, "Dockerfile")
	_, last, _ := strings.Cut(string(b), "FROM scratch\n")
	for l := range strings.Lines(last) {
		if strings.HasPrefix(l, "ENV ") || strings.HasPrefix(l, "ENTRYPOINT ") {
			out = append(out, strings.TrimSpace(l))
		}
	}
	return out
}

// dockerfile makes the engine build the recipe's Dockerfile.
func (j *job) dockerfile(ctx context.Context) error {
	text, err := j.withBases(ctx)
	if err != nil {
		return err
	}
	args, err := proxyArgs(j.Engine.DaemonHost())
	if err != nil {
		j.say("%v", err)
	}
	if j.recipe.args != nil {
		given, err := j.recipe.args(j.version)
		if err != nil {
			return err
		}
		for k, v := range given {
			args[k] = &v
		}
	}
	o := client.ImageBuildOptions{Dockerfile: "pulled.Dockerfile", BuildArgs: args}
	if m := j.mirrors(); len(m.args) > 0 {
		mirrored := o
		mirrored.BuildArgs = maps.Clone(args)
		for name, value := range m.args {
			mirrored.BuildArgs[name] = &value
		}
		err := j.engineBuild(ctx, mirrored, m.into(text))
		if err == nil || ctx.Err() != nil {
			return err
		}
		// The mirror may need a certificate or a network that only this machine has.
		j.say("the build with your mirrors has failed, so trying without them: %v", err)
	}
	return j.engineBuild(ctx, o, text)
}

// engineBuild makes the engine build the image from the recipe's files. If dockerfile is not "", it is
// added to them under the name o.Dockerfile.
func (j *job) engineBuild(ctx context.Context, o client.ImageBuildOptions, dockerfile string) (err error) {
	var context bytes.Buffer
	w := tar.NewWriter(&context)
	if dockerfile != "" {
		if err = w.WriteHeader(&tar.Header{Name: o.Dockerfile, Mode: 0o644, Size: int64(len(dockerfile))}); err == nil {
			_, err = io.WriteString(w, dockerfile)
		}
	}
	if err := errors.Join(err, w.AddFS(j.recipe.files), w.Close()); err != nil {
		return err
	}
	o.Tags, o.Remove, o.ForceRemove = []string{j.tag}, true, true
	o.Labels = map[string]string{label: j.recipe.Name + ":" + j.version, label + ".key": j.key}
	r, err := j.Engine.ImageBuild(ctx, &context, o)
	if err != nil {
		return err
	}
	var output buildOutput
	defer j.removeStages(ctx, &output)
	return j.follow(r.Body, &output)
}

// command runs a tool. Its error includes the end of the tool's output.
func command(ctx context.Context, dir string, env []string, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	cmd.WaitDelay = 5 * time.Second
	out, err := cmd.CombinedOutput()
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s: %w: %s", name, strings.Join(args, " "), err, ending(strings.TrimSpace(string(out))))
}
