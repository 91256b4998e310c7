package images

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/userbuild"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

const (
	// binaryVersion stands for the version in the name of an image with a user's build.
	binaryVersion    = "binary"
	binaryScript     = "/opt/finish-image"
	binaryDockerfile = "COPY root/ /\nRUN sh " + binaryScript + "\n"
)

// EnsureBinary builds the image that runs a user's build of a system's server, unless it exists. It returns the
// image's name, which depends on the contents of the file.
func (b Builder) EnsureBinary(ctx context.Context, system clients.System, path string) (string, error) {
	build, err := userbuild.Open(system, path)
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, buildTimeout)
	defer cancel()
	b.Images = system.Startup.Images
	j, err := b.newJob(ctx, declared(system.Startup.Images[0]), binaryVersion)
	if err != nil {
		return "", err
	}
	defer j.close()
	layer, err := build.Layer(ctx, j.arch)
	if err != nil {
		return "", err
	}
	if layer.Base, err = b.Ensure(ctx, layer.Base); err != nil {
		return "", fmt.Errorf("the base image for --binary %s: %w", path, err)
	}
	files, err := layerFiles(layer)
	if err != nil {
		return "", err
	}
	j.key = layerKey(layer.Base, files)
	j.tag = Ref(j.recipe.Name, binaryVersion) + "-" + j.key
	unlock, err := j.lockImage(ctx)
	if err != nil {
		return "", err
	}
	defer unlock()
	if ok, err := j.built(ctx); ok || err != nil {
		return j.tag, err
	}
	b.say("building image %s from %s", j.tag, phrase.List(build.Files()))
	if err := j.buildLayer(ctx, layer.Base, files); err != nil {
		return "", build.Explain(err)
	}
	return j.tag, nil
}

// layerFiles returns the contents for each path in the image. They are read only once, so that the image fits its
// name even if a compiler replaces the file meanwhile.
func layerFiles(l userbuild.Layer) (_ map[string][]byte, err error) {
	files := map[string][]byte{binaryScript: []byte(l.Run)}
	for name, text := range l.Scripts {
		files[name] = []byte(text)
	}
	for name, source := range l.Files {
		if files[name], err = os.ReadFile(source); err != nil {
			return nil, err
		}
	}
	return files, nil
}

func layerKey(base string, files map[string][]byte) string {
	h := sha256.New()
	fmt.Fprintln(h, base, binaryDockerfile)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		fmt.Fprintln(h, name, sha256.Sum256(files[name]))
	}
	return hex.EncodeToString(h.Sum(nil))[:10]
}

// buildLayer makes all files executable, since the download of a CI artifact drops that permission.
func (j *job) buildLayer(ctx context.Context, base string, files map[string][]byte) (err error) {
	for name, content := range files {
		err = errors.Join(err, j.place(name, func(path string) error { return os.WriteFile(path, content, 0o755) }))
	}
	if err := errors.Join(err, readable(j.root)); err != nil {
		return err
	}
	return j.buildFolder(ctx, base, binaryDockerfile)
}
