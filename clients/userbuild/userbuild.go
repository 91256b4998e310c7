// Package userbuild examines the file that a user names with --binary, and describes the image that runs it.
package userbuild

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/badinput"
)

// A Build is a user's build of a server.
type Build struct {
	path  string
	image clients.Image
	// files has the path on this machine for each path in the image.
	files map[string]string

	// An executable has an architecture, such as amd64. It has a loader unless it is linked statically.
	arch, loader string
	// A jar gets Java and its libraries from the image of this release.
	release string
}

// A Layer is what a build adds to one of faultline's images.
type Layer struct {
	Base string
	// Files has the path on this machine for each path in the image. Scripts has the text of further files.
	Files, Scripts map[string]string
	// Run is a shell script that completes and checks the image. Explain interprets its failure.
	Run string
}

// Open checks that a file can be a build of the system's server. It starts nothing.
func Open(system clients.System, path string) (Build, error) {
	if system.Startup.Composed || len(system.Startup.Images) != 1 || system.Startup.Images[0].Binary == nil {
		return Build{}, badinput.Errorf("--binary works with etcd, redis, valkey and zookeeper, "+
			"but the system is %s; choose one of them, or omit --binary", system.Name)
	}
	b := Build{path: path, image: system.Startup.Images[0]}
	info, err := os.Stat(path)
	switch {
	case err != nil:
		err = b.wrongFile(errors.Unwrap(err).Error())
	case !info.Mode().IsRegular():
		err = b.wrongFile("this is not a file")
	case b.isJar():
		b, err = b.withJars()
	default:
		b, err = b.withExecutable()
	}
	return b, err
}

// Files returns the files of which a build consists, or the error of Open.
func Files(system clients.System, path string) ([]string, error) {
	b, err := Open(system, path)
	return b.Files(), err
}

// Files returns the paths of the build's files on this machine.
func (b Build) Files() []string { return slices.Sorted(maps.Values(b.files)) }

// Layer describes the image for an engine with an architecture such as amd64.
func (b Build) Layer(ctx context.Context, arch string) (Layer, error) {
	if b.isJar() {
		return b.jarLayer(), nil
	}
	if b.arch != arch {
		return Layer{}, b.errorf("it is built for %s, but Docker runs on %s; build it for linux/%[2]s", b.arch, arch)
	}
	return b.executableLayer(ctx), nil
}

func (b Build) isJar() bool { return b.image.Binary.Class != "" }

func (b Build) errorf(format string, args ...any) error {
	return badinput.Errorf("--binary %s: %s", b.path, fmt.Sprintf(format, args...))
}

func (b Build) wrongFile(why string) error {
	return b.errorf("%s; name the server that a build of %s produces, such as %s",
		why, b.image.Name, b.image.Binary.Example)
}
