// Package contents tells whether a store and a client program are still the same. Flags alone cannot: the files and
// the images that they name may have changed. A hunt or a suite may be resumed only if they have not.
package contents

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/options"
)

// A Subject is what a hunt, or a case of a suite, tests.
type Subject struct {
	System  clients.System
	On      clients.Environment
	Options options.Values // of the system
	Version string
	// Client is the command of a client program, which runs in ClientDir.
	Client, ClientDir string
	// Hidden has the real texts of the flags that a test shows with stand-ins.
	Hidden []string
	// Images and Files are further ones that the user has named. Empty names are ignored.
	Images, Files []string
	// Results are the files and folders in which faultline keeps results. They are no part of the subject.
	Results []string
}

// Digests has a digest for each part of a subject, by a name such as "the file lock.py". The digest is ""
// if the part cannot be read.
//
// Journals store them, and a fast digest of a file would let a reader guess a password in it. A slow one for each file
// would take too long. So one slow digest of all files decides whether any has changed. The digest of a single file or
// folder covers only modification times, and serves to name it.
type Digests map[string]string

// allFiles is the part with the contents of all files, and with the hidden values. It is sorted after the single files.
const allFiles = "the text of a file or of a password"

// OwnExecutable is the part that has the bundled stores.
const OwnExecutable = "faultline's own executable"

// Contents is the state of a subject at one time.
type Contents struct {
	Digests Digests

	subject Subject
	// files has the fast digests of the files' contents, which must never be stored.
	files Digests
	// newest is the file that was modified last, at the time modified.
	newest   string
	modified time.Time
}

// imageTimeout limits the questions to the container engine, which answers at once or not at all.
const imageTimeout = 20 * time.Second

// Read reads all parts of a subject.
func Read(ctx context.Context, s Subject) Contents {
	r := newReader(s.Results)
	system := s.System
	if s.Client != "" && (system.Drivers.Program == nil || system.Drivers.Program.Serve == nil) {
		r.command(s.Client, cmp.Or(s.ClientDir, "."))
	}
	if system.File.Path != "" {
		r.systemFile(s)
	}
	if system.Startup.Program != "" && !s.On.Images && !s.On.Addressed {
		r.program(system.Startup.Program, ".")
	}
	for _, name := range s.Files {
		r.named(name, ".")
	}
	c := Contents{Digests: r.digests(r.times), files: r.digests(r.lines), subject: s, newest: r.newest, modified: r.modified}
	if len(c.files)+len(s.Hidden) > 0 {
		c.Digests[allFiles] = secrets.SlowDigest(fmt.Sprintf("%q %q", c.files, s.Hidden), system.Name)
	}
	bundled := system.File.Path == "" && system.Process != nil && system.Startup.Program == ""
	if bundled || system.Drivers.Program != nil && system.Drivers.Program.Serve != nil {
		c.Digests[OwnExecutable] = executable()
	}
	if s.On.Addressed {
		c.Digests["the cluster that was already running"] = ""
	}
	if variables := s.variables(); len(variables) > 0 {
		c.Digests[variablesPart] = secrets.SlowDigest(fmt.Sprintf("%q", variables), system.File.Source+s.Client)
	}
	maps.Copy(c.Digests, s.images(ctx))
	return c
}

// systemFile reads a system file, the files that it names, and its folder if commands can use that.
func (r *reader) systemFile(s Subject) {
	system, folder := s.System, filepath.Dir(s.System.File.Path)
	r.named(system.File.Path, ".")
	r.mentioned(system.File.Source, folder, false)
	containers, _ := s.containers()
	copied := slices.ContainsFunc(containers, func(c cluster.Container) bool { return c.Files != "" })
	if copied || !s.On.Images && !s.On.Addressed || system.Startup.Compose != nil || system.Drivers.Program != nil {
		r.folder(folder)
	}
	if system.Drivers.Program != nil && len(system.Drivers.Program.Command) > 0 {
		r.program(system.Drivers.Program.Command[0], folder)
	}
	if system.Startup.Compose == nil {
		return
	}
	for _, file := range system.Startup.Compose.Files {
		text, _ := os.ReadFile(file) // the hunt has just read it
		r.mentioned(string(text), filepath.Dir(file), false)
		r.folder(filepath.Dir(file))
	}
	for _, path := range system.Startup.Compose.Inputs { // a variable may have named it
		r.visit("the mount or build "+path, path, false)
	}
}

// containers returns those of a node, if the nodes run in containers that faultline starts.
func (s Subject) containers() ([]cluster.Container, error) {
	if s.System.Pod == nil || !s.On.Images || s.On.Addressed {
		return nil, nil
	}
	const node = "n1"
	ports := map[string]string{}
	for _, p := range s.System.Ports {
		ports[p.Name] = node + ":1" // only the command has the addresses
	}
	pod, err := s.System.Pod(cluster.Launch{
		Node: node, Nodes: []string{node}, Listen: ports, Dial: map[string]map[string]string{node: ports},
		Options: s.Options, Version: s.Version,
	})
	return pod.Containers, err
}

// images returns the digests of the user's images. The names of those that faultline builds have their versions.
func (s Subject) images(ctx context.Context) Digests {
	all := Digests{}
	containers, err := s.containers()
	if err != nil && s.System.File.Path != "" {
		all["the image of the nodes"] = ""
	}
	var names []string
	for _, c := range containers {
		names = append(names, c.Image)
	}
	for _, given := range s.Images {
		for image := range strings.SplitSeq(given, ",") {
			names = append(names, image[strings.Index(image, "=")+1:]) // it may follow the name of a store
		}
	}
	names = slices.DeleteFunc(names, func(name string) bool {
		return name == "" || strings.HasPrefix(name, "faultline/") || strings.Contains(name, "@sha256:")
	})
	for _, name := range names {
		all[imagePrefix+name] = ""
	}
	if s.On.ImageIDs == nil || len(names) == 0 && s.System.Startup.Compose == nil {
		return all
	}
	ctx, cancel := context.WithTimeout(ctx, imageTimeout)
	defer cancel()
	ids, err := s.On.ImageIDs(ctx, s.System, s.Options, names)
	if err != nil {
		all["the image of the nodes"] = ""
	}
	for name, id := range ids {
		all[imagePrefix+name] = id
	}
	return all
}

const imagePrefix = "the image "

// Pulled returns the digests of those images that the engine has got only since c was read.
func (c Contents) Pulled(ctx context.Context) Digests {
	lacked := func(name string) bool {
		digest, listed := c.Digests[name]
		return listed && digest == "" && strings.HasPrefix(name, imagePrefix)
	}
	if !slices.ContainsFunc(slices.Collect(maps.Keys(c.Digests)), lacked) {
		return nil
	}
	now := c.subject.images(ctx)
	maps.DeleteFunc(now, func(name, _ string) bool { return !lacked(name) })
	return now
}

// ModifiedAfter returns a file of the subject that was modified after a time, or "".
func (c Contents) ModifiedAfter(at time.Time) string {
	if c.modified.After(at) {
		return c.newest
	}
	return ""
}

// Differs returns why the subject may not be the one whose digests were recorded, such as "the file lock.py has
// changed", or "" if it is.
func (c Contents) Differs(recorded Digests) string {
	current := c.likeRecorded(recorded)
	both := Digests{}
	maps.Copy(both, recorded)
	maps.Copy(both, current)
	unknown := ""
	var written []string
	for _, name := range slices.Sorted(maps.Keys(both)) {
		before, had := recorded[name]
		now, has := current[name]
		switch {
		case had && before == "", has && now == "":
			unknown = cmp.Or(unknown, "faultline cannot tell whether "+name+" has changed")
		case !had:
			return name + " is new"
		case !has:
			return name + " is gone"
		case before == now:
		case c.files[name] != "" && current[allFiles] != "": // a checkout also writes the files that stay the same
			written = append(written, name)
		case name == allFiles && len(written) == 1:
			return written[0] + " has changed"
		case name == allFiles && len(written) > 1:
			return written[0] + " or another file has changed"
		default:
			return name + " has changed"
		}
	}
	return unknown
}
