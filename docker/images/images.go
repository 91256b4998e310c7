// Package images builds container images from Go modules, Maven artifacts and the packages of Debian
// and conda-forge, and pulls all other images. Systems declare their images (clients.Image).
package images

import (
	"cmp"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/options"
)

//go:embed recipes
var recipeFiles embed.FS

const (
	prefix = "faultline/"
	// Self is faultline's own image.
	Self = prefix + "faultline"
	// label is the label of every image that faultline has built.
	label = "faultline.image"
	// buildTimeout is the time limit for one build. Building etcd takes two minutes on two cores
	// without a build cache.
	buildTimeout = 20 * time.Minute
)

// ErrVersion means that a version does not exist, or that faultline cannot build it.
var ErrVersion = badinput.Errorf("unknown version")

// ErrMissing means that an image is not in the engine and that faultline cannot build it.
var ErrMissing = badinput.Errorf("image not found on this machine")

// recipe describes how to build an image.
type recipe struct {
	clients.Image
	files    fs.FS    // the Dockerfile and the files that it uses (see clients.Image.Files)
	packages []string // only for images that are named after their Debian packages (see Packages)
	java     *recipe  // the base image, if the image is built from Maven artifacts
	pom      string   // for a Java base image: the Maven project that lists the artifacts
	// release is set if the image is built from a published release.
	release *clients.Release
	// root writes the image's files to the folder j.root.
	root func(ctx context.Context, j *job) error
	// args returns the arguments for building the recipe's Dockerfile.
	args func(version string) (map[string]string, error)
}

// own returns the recipe of faultline's own image: the network agent, the cleanup process and the
// bundled stores.
func own() recipe {
	return recipe{Image: clients.Image{Name: "faultline"}, files: folder(recipeFiles, "recipes/faultline"), root: selfRoot}
}

// folder returns the content of a folder that is embedded in the program.
func folder(files fs.FS, name string) fs.FS {
	sub, err := fs.Sub(files, name)
	if err != nil {
		panic(err) // the name is invalid
	}
	return sub
}

// Ref returns the name that a cluster.Pod uses for an image built by faultline, for example
// "faultline/etcd:3.5.0". An empty version means the default.
func Ref(name, version string) string { return clients.Image{Name: name}.Ref(version) }

// Ours reports whether faultline can build the image.
func Ours(ref string) bool { return strings.HasPrefix(ref, prefix) }

// isFullName reports whether ref has the form under which the engine lists a system's image, such as
// faultline/zookeeper:3.8.0-0123456789. Faultline's own image is excluded: see job.built.
func isFullName(ref string) bool {
	if tag, ok := strings.CutPrefix(ref, Packages); ok {
		return packagesHash.MatchString(tag)
	}
	return !strings.HasPrefix(ref, Self+":") && recipeSuffix.MatchString(ref)
}

// packagesHash matches the hash in the result of packagesTag.
var packagesHash = regexp.MustCompile(`^[0-9a-f]{10}$`)

var recipeSuffix = regexp.MustCompile(`:.*-[0-9a-f]{10}$`)

// Builder builds images in an engine.
type Builder struct {
	Engine *client.Client
	// Images are the images that can be built, besides faultline's own.
	Images []clients.Image
	// Cache is the folder in which images are built; "" means the user's cache folder.
	Cache string
	// Progress, if set, receives progress messages.
	Progress func(text string)
	// OnlyAgents says that no bundled store will run in the image Self. A Go test then builds a much smaller program for it.
	OnlyAgents bool
}

func (b Builder) say(format string, args ...any) {
	if b.Progress != nil {
		b.Progress(fmt.Sprintf(format, args...))
	}
}

// Ensure builds or pulls an image if it is missing, and returns its name in the engine. ref is the
// image's name in a cluster.Container. Images whose names begin with faultline/ are never pulled.
func (b Builder) Ensure(ctx context.Context, ref string) (string, error) {
	if !Ours(ref) {
		return b.Pull(ctx, ref)
	}
	if isFullName(ref) {
		if ok, err := b.has(ctx, ref); ok || err != nil {
			return ref, err
		}
	}
	r, version, err := b.find(ref)
	if errors.Is(err, ErrMissing) {
		return "", fmt.Errorf("%w; to use another system's image, give the full name that `faultline images build SYSTEM` prints", err)
	} else if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, buildTimeout)
	defer cancel()
	j, err := b.newJob(ctx, r, version)
	if err != nil {
		return "", err
	}
	defer j.close()
	if ok, err := j.built(ctx); ok || err != nil {
		return j.tag, err
	}
	unlock, err := j.lockImage(ctx)
	if err != nil {
		return "", err
	}
	defer unlock()
	if ok, err := j.built(ctx); ok || err != nil { // another process built it in the meantime
		return j.tag, err
	}
	start := time.Now()
	build := j.buildOwn
	if r.Name != "faultline" {
		b.say("building image %s", j.tag)
		build = j.build
	}
	if r.release != nil {
		build = j.buildRelease
	}
	if err := build(ctx); err != nil {
		if r.Official != "" && !errors.Is(err, context.Canceled) {
			err = fmt.Errorf("%w\nAn official image needs no build. To use one, run with a flag such as --image %s", err, r.Official)
		}
		return "", fmt.Errorf("images: cannot build %s: %w", strings.TrimPrefix(ref, prefix), err)
	}
	if r.Name == "faultline" {
		b.prune(ctx, j.tag)
	} else {
		b.say("built image %s in %s", j.tag, time.Since(start).Round(100*time.Millisecond))
	}
	return j.tag, nil
}

// built reports whether the job's image exists. Faultline's own image gets the engine's socket, and
// any archive for `docker load` can take its name. So it counts only if this user has built it.
func (j *job) built(ctx context.Context) (bool, error) {
	if j.recipe.Name != "faultline" {
		return j.has(ctx, j.tag)
	}
	image, err := j.Engine.ImageInspect(ctx, j.tag)
	recorded, _ := os.ReadFile(j.idFile())
	return err == nil && image.ID == string(recorded), nil
}

// idFile returns the path of the file with the ID of faultline's own image.
func (j *job) idFile() string { return filepath.Join(j.cache, "image-id-"+j.key) }

// buildOwn builds faultline's own image and records its ID. It removes the image that had this name
// before, unless that has other names.
func (j *job) buildOwn(ctx context.Context) error {
	old, _ := j.Engine.ImageInspect(ctx, j.tag)
	if err := j.build(ctx); err != nil {
		return err
	}
	image, err := j.Engine.ImageInspect(ctx, j.tag)
	if err != nil {
		return err
	}
	if len(old.RepoTags) == 1 && old.ID != image.ID {
		_, _ = j.Engine.ImageRemove(ctx, old.ID, client.ImageRemoveOptions{}) // fails if a container uses it
	}
	return errors.Join(os.WriteFile(j.idFile(), []byte(image.ID), 0o600), prune(filepath.Join(j.cache, "image-id-*"), j.idFile()))
}

// prune removes unused images of other builds of faultline.
func (b Builder) prune(ctx context.Context, current string) {
	if old, err := b.Stale(ctx, current, pruneAge); err == nil {
		_, _ = b.Remove(ctx, old)
	}
}

// Current returns the name of the image that contains this build of faultline. The image may not
// exist yet.
func (b Builder) Current(ctx context.Context) (string, error) {
	j, err := b.newJob(ctx, own(), "")
	if err != nil {
		return "", err
	}
	defer j.close()
	return j.tag, nil
}

// Stale returns the unused images of other faultline builds that are older than age. Newer images
// are excluded, because another process may be about to use them.
func (b Builder) Stale(ctx context.Context, current string, age time.Duration) ([]Image, error) {
	all, err := b.List(ctx)
	if err != nil {
		return nil, err
	}
	used, err := b.Engine.ContainerList(ctx, client.ContainerListOptions{All: true})
	if err != nil {
		return nil, fmt.Errorf("images: cannot list containers: %w", err)
	}
	busy := map[string]bool{}
	for _, c := range used.Items {
		busy[c.ImageID] = true
	}
	return slices.DeleteFunc(all, func(i Image) bool {
		return i.Name != "faultline" || i.Ref == current || busy[i.id] || time.Since(i.Created) < age
	}), nil
}

// Remove removes images and returns those that it removed. It skips images that a container has
// started to use in the meantime.
func (b Builder) Remove(ctx context.Context, old []Image) ([]Image, error) {
	var gone []Image
	var errs []error
	for _, i := range old {
		_, err := b.Engine.ImageRemove(ctx, i.Ref, client.ImageRemoveOptions{PruneChildren: true})
		switch {
		case err == nil, errdefs.IsNotFound(err):
			gone = append(gone, i)
		case !errdefs.IsConflict(err):
			errs = append(errs, fmt.Errorf("images: cannot remove %s: %w", i.Ref, err))
		}
	}
	return gone, errors.Join(errs...)
}

// find returns the recipe and version for the name of an image that faultline can build.
func (b Builder) find(ref string) (recipe, string, error) {
	if list, ok := strings.CutPrefix(ref, Packages); ok {
		r, err := packages(list)
		return r, "", err
	}
	name, version, _ := strings.Cut(strings.TrimPrefix(ref, prefix), ":")
	all := []recipe{own()}
	for _, i := range b.Images {
		all = append(all, declared(i))
	}
	i := slices.IndexFunc(all, func(r recipe) bool { return r.Name == name })
	if i < 0 {
		var names []string
		for _, r := range all {
			if !slices.Contains(names, r.Name) { // several systems can use the same image
				names = append(names, r.Name)
			}
		}
		return recipe{}, "", fmt.Errorf("%w: %w", ErrMissing, options.Unknown("image", name, names))
	}
	r := all[i]
	if version == "" && len(r.Versions) > 0 {
		version = r.Versions[0]
	}
	version = strings.TrimPrefix(version, "v")
	err := checkVersion(r, version)
	if err != nil {
		return recipe{}, "", err
	}
	if r, err = r.withMaven(version); err == nil {
		r, err = r.withRelease(version)
	}
	if err != nil {
		return recipe{}, "", fmt.Errorf("images: %s %s: %w", name, version, err)
	}
	return r, version, nil
}

// checkVersion rejects versions that certainly cannot be built. It makes no network requests.
func checkVersion(r recipe, version string) error {
	for _, c := range version {
		if !strings.ContainsRune("0123456789abcdefghijklmnopqrstuvwxyz.-", c) {
			example := cmp.Or(cmp.Or(r.Versions...), "1.2.3")
			return fmt.Errorf("images: %s %q: %w; expected a version like %s", r.Name, version, ErrVersion, example)
		}
	}
	if r.Module == nil && r.Maven == nil && r.Release == nil && len(r.Versions) > 0 && !slices.Contains(r.Versions, version) {
		return fmt.Errorf("images: %s %s: %w; available: %s. Use --image for other versions", r.Name, version, ErrVersion, strings.Join(r.Versions, ", "))
	}
	return nil
}

func (b Builder) has(ctx context.Context, ref string) (bool, error) {
	_, err := b.Engine.ImageInspect(ctx, ref)
	if errdefs.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("images: cannot inspect %s: %w", ref, err)
	}
	return true, nil
}

// Image is an image that faultline built.
type Image struct {
	Name    string    `json:"name"`
	Version string    `json:"version,omitempty"`
	Ref     string    `json:"ref"`
	Bytes   int64     `json:"bytes"`
	Created time.Time `json:"created"`
	// Stale is true if the image belongs to another build of faultline and no container uses it.
	Stale bool `json:"stale,omitempty"`

	id string
}

// List returns all images in the engine that faultline has built.
func (b Builder) List(ctx context.Context) ([]Image, error) {
	r, err := b.Engine.ImageList(ctx, client.ImageListOptions{Filters: make(client.Filters).Add("label", label)})
	if err != nil {
		return nil, fmt.Errorf("images: cannot list the images: %w", err)
	}
	out := []Image{}
	for _, i := range r.Items {
		name, version, _ := strings.Cut(i.Labels[label], ":")
		for _, ref := range i.RepoTags {
			if ref == "<none>:<none>" { // a simultaneous build of the same image has taken its name
				ref = i.ID
			}
			out = append(out, Image{
				Name: name, Version: version, Ref: ref, Bytes: i.Size, Created: time.Unix(i.Created, 0), id: i.ID,
			})
		}
	}
	slices.SortFunc(out, func(a, b Image) int { return strings.Compare(a.Ref, b.Ref) })
	return out, nil
}

// recipeKey returns a hash of a recipe's files and its version, to detect outdated images.
func recipeKey(r recipe, version string) string {
	h := sha256.New()
	fmt.Fprintln(h, "1", r.Name, version)
	if r.java != nil {
		fmt.Fprintln(h, r.java.pom, recipeKey(*r.java, version))
	}
	if r.release != nil {
		fmt.Fprintln(h, *r.release, condaDockerfile)
	}
	_ = fs.WalkDir(r.files, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := fs.ReadFile(r.files, path)
		fmt.Fprintf(h, "recipes/%s/%s %d\n%s", r.Name, path, len(b), b)
		return err
	})
	return hex.EncodeToString(h.Sum(nil))[:10]
}

// fileKey returns the hash of a file's content.
func fileKey(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer func() { _ = f.Close() }()
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil))[:10], nil
}
