package images

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients"
)

// Packages is the name prefix for images built from a list of Debian packages, as in
// "faultline/packages:python3,redis-server".
const Packages = prefix + "packages:"

// packages returns the recipe of an image with the given Debian packages and their dependencies.
func packages(list string) (recipe, error) {
	names := strings.Split(list, ",")
	for _, n := range names {
		if !regexp.MustCompile(`^[a-z0-9][a-z0-9+.-]+$`).MatchString(n) {
			return recipe{}, fmt.Errorf("images: %.80q is not the name of a Debian package: %w", n, ErrMissing)
		}
	}
	slices.Sort(names)
	return recipe{
		Image: clients.Image{Name: "packages"}, files: folder(recipeFiles, "recipes/packages"), packages: slices.Compact(names),
		root: func(ctx context.Context, j *job) error { return j.resolved(ctx, j.recipe.packages) },
		args: func(string) (map[string]string, error) {
			return map[string]string{"PACKAGES": strings.Join(names, " ")}, nil
		},
	}, nil
}

// packagesTag returns the tag of an image with these packages. The tag contains a hash of the
// names, since they can be too long.
func packagesTag(names []string) string {
	sum := sha256.Sum256([]byte(strings.Join(names, " ")))
	return Packages + hex.EncodeToString(sum[:])[:10]
}

// resolved downloads packages with all their dependencies, and unpacks them.
func (j *job) resolved(ctx context.Context, names []string) error {
	if err := canDebian(j.arch); err != nil {
		return err
	}
	apt, err := j.apt(ctx, strings.Join(names, ", "))
	if err != nil {
		return err
	}
	status := filepath.Join(j.dir, "status")
	if err := os.WriteFile(status, nil, 0o644); err != nil { //nolint:gosec // apt may read it as another user
		return err
	}
	args := append(apt, "-o", "Dir::State::status="+status, "-y", "--no-install-recommends", "--download-only", "install", "busybox-static")
	if err := command(ctx, j.dir, nil, "apt-get", append(args, names...)...); err != nil {
		if strings.Contains(err.Error(), "Unable to locate package") {
			err = errors.Join(ErrMissing, err)
		}
		return err
	}
	return j.unpack(ctx, filepath.Join(j.dir, "archives"))
}
