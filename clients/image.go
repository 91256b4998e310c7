package clients

import "io/fs"

// Image declares a container image that faultline builds for a system: from Debian packages, a Go
// program, Maven artifacts or a package of conda-forge. Containers refer to the image as
// faultline/NAME or faultline/NAME:VERSION.
type Image struct {
	Name string
	// Versions are versions that work, beginning with the default.
	Versions []string
	// Files contains image/packages and image/Dockerfile. The file image/packages lists all Debian
	// packages of the image, including dependencies. The Dockerfile builds the same image on
	// machines without Debian's tools. The image's environment variables and entry point always
	// come from the Dockerfile.
	Files fs.FS
	// Copy maps files in the folder "image" to their paths in the container, for example "passwd"
	// to "etc/passwd". It applies only to images of Debian or conda-forge packages.
	Copy map[string]string
	// Links maps the paths of symbolic links to their targets. It applies only to images of Debian
	// packages.
	Links map[string]string
	// Module returns the Go program for a version, or nil if the image for this version consists of
	// Debian packages. If Module, Maven and Release are nil, only the listed versions exist.
	Module func(version string) (*Module, error)
	// Maven returns the artifacts (GROUP:ARTIFACT:VERSION) for a version, or nil if the image for
	// this version consists of Debian packages. faultline builds a base image with java (17) in
	// PATH, BusyBox as /bin/sh, and the artifacts and their dependencies in /opt/lib. Then it
	// builds image/maven.Dockerfile (from Files) offline, passing the base image in the build
	// argument BASE.
	Maven func(version string) ([]string, error)
	// Release returns the published builds of a version, or nil if the image for this version has
	// another source. Such an image has no entry point that containers can rely on.
	Release func(version string) (*Release, error)
	// Official is an image of the vendor that --image accepts, or "". The error of a failed build names it.
	Official string
	// Binary is set if users can test their own build of the server with --binary.
	Binary *Binary
}

// Binary describes the file that a build of a server produces: a Linux executable, or a jar.
type Binary struct {
	// Name is that of the executable in /usr/local/bin, or of the Maven artifact in /opt/lib.
	Name string
	// Example is the file's path in the server's source tree.
	Example string
	// Banner is an extended regular expression for a line that the executable prints for --version.
	Banner string
	// Class is set for a jar. It is the path of a class that the jar must contain.
	Class string
	// Companion is the Maven artifact that is built together with the jar, and must fit it.
	Companion string
	// Finish is a shell command that completes the image after its jars were replaced.
	Finish string
}

// Release names two builds of the same version. faultline uses the package if micromamba is
// installed, and the official image otherwise.
type Release struct {
	Conda    string // name of conda-forge's package, such as redis-server
	Official string // the official image with its tag, such as redis:8.8.0
}

// Ref returns the image reference, such as faultline/etcd:3.5.9. An empty version means the
// default.
func (i Image) Ref(version string) string {
	if version != "" {
		version = ":" + version
	}
	return "faultline/" + i.Name + version
}

// Module is a Go program from which an image is built.
type Module struct {
	Path  string // import path
	Query string // its version, or a pseudo-version
	Go    string // the Go version for which it is compiled; an older Go can download "1.26.0", but not "1.26"
	File  string // where the program is in the image
}
