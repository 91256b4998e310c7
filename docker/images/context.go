package images

import (
	"archive/tar"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/moby/moby/client"
	"github.com/moby/patternmatcher"
	"github.com/moby/patternmatcher/ignorefile"

	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/internal/base/tarball"
)

// Context describes the build of an image from a user's folder.
type Context struct {
	Context, Target string
	// Dockerfile is a path. Inline replaces its content if it is set.
	Dockerfile, Inline string
	Args               map[string]*string
}

// contextDockerfile is the name under which the Dockerfile is added to the folder's files.
const contextDockerfile = ".faultline.Dockerfile"

// BuildContext builds an image from a folder, unless the engine has it, and returns its name. The
// name is a hash of the input, so the user's own images keep theirs. Results show the name, and the
// files and arguments may have passwords, so the hash is a slow one.
func (b Builder) BuildContext(ctx context.Context, c Context) (string, error) {
	hash := sha256.New()
	if err := errors.Join(json.NewEncoder(hash).Encode(c), c.pack(hash)); err != nil {
		return "", badinput.Errorf("images: cannot read the build context %s: %w", c.Context, err)
	}
	key := fmt.Sprintf("%.10s", secrets.SlowDigest(string(hash.Sum(nil)), contextDockerfile))
	tag := prefix + "compose:build-" + key
	if ok, err := b.has(ctx, tag); ok || err != nil {
		return tag, err
	}
	b.say("building image %s from %s", tag, c.Context)
	ctx, cancel := context.WithTimeout(ctx, buildTimeout)
	defer cancel()
	r, w := io.Pipe()
	defer func() { _ = r.Close() }() // if the build has failed, this ends pack
	go func() { w.CloseWithError(c.pack(w)) }()
	built, err := b.Engine.ImageBuild(ctx, r, client.ImageBuildOptions{
		Dockerfile: contextDockerfile, Target: c.Target, BuildArgs: c.Args, Tags: []string{tag},
		Remove: true, ForceRemove: true, Labels: map[string]string{label: "compose:" + key},
	})
	if err == nil {
		err = b.follow(built.Body, &buildOutput{})
	}
	if err != nil {
		return "", fmt.Errorf("images: cannot build %s: %w", c.Context, err)
	}
	return tag, nil
}

// pack writes the Dockerfile and the files that .dockerignore does not exclude. It also excludes
// faultline's results, which would make each run build the image again.
func (c Context) pack(w io.Writer) error {
	dockerfile := []byte(c.Inline)
	root, err := filepath.EvalSymlinks(c.Context)
	if err == nil && c.Inline == "" {
		dockerfile, err = os.ReadFile(c.Dockerfile)
	}
	if err != nil {
		return err
	}
	ignored, err := c.ignored(root)
	if err != nil {
		return err
	}
	first := tar.NewWriter(w) // not closed, so that the folder's files continue its archive
	if err := first.WriteHeader(&tar.Header{Name: contextDockerfile, Mode: 0o644, Size: int64(len(dockerfile))}); err != nil {
		return err
	}
	if _, err := first.Write(dockerfile); err != nil {
		return err
	}
	if err := first.Flush(); err != nil {
		return err
	}
	return tarball.Write(w, root, "", func(_ string, visit func(string, fs.FileInfo) error) error {
		return tarball.Everything(root, func(path string, info fs.FileInfo) error {
			name, _ := filepath.Rel(root, path)
			skip, err := ignored.MatchesOrParentMatches(name)
			switch {
			case err != nil:
				return err
			case info.IsDir() && (name == "runs" || skip && !ignored.Exclusions()):
				return filepath.SkipDir
			case skip || info.Mode()&fs.ModeSocket != 0:
				return nil
			}
			return visit(path, info)
		})
	})
}

// ignored reads the patterns of excluded files. As in Docker, those of the Dockerfile, such as
// Dockerfile.dockerignore, replace those of the folder.
func (c Context) ignored(folder string) (*patternmatcher.PatternMatcher, error) {
	path := c.Dockerfile + ".dockerignore"
	_, err := os.Stat(path)
	if c.Inline != "" || errors.Is(err, fs.ErrNotExist) {
		path = filepath.Join(folder, ".dockerignore")
	}
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return patternmatcher.New(nil)
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	patterns, err := ignorefile.ReadAll(f)
	if err != nil {
		return nil, err
	}
	return patternmatcher.New(patterns)
}
