package deployed

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/cluster"
)

// This file puts a node's disk at the folders that its files name.

// A Folder is one in which a server keeps its data.
type Folder struct {
	// Path is absolute. At is the setting that names it, and has no key if the folder is the server's default.
	Path string
	At   conffile.Line
}

// ofImage matches the folders over which a container cannot have a disk.
var ofImage = regexp.MustCompile(`^/(etc|usr(/.*)?|s?bin|lib|opt|conf|(dev|proc|sys)(/.*)?)?$`)

// inEachImage matches further folders that exist. Some are links, which a folder must not replace.
var inEachImage = regexp.MustCompile(`^/(tmp|run|var/(run|lock|tmp))$`)

// FolderOf returns the folder in a setting, whose value without quotes is `value`. If no disk can be there, it moves the
// folder below /data.
func (p *Program) FolderOf(key, value string) Folder {
	l, _ := p.Settings.Last(key)
	f := Folder{Path: p.Abs(value), At: l}
	p.noteVolatile(f)
	if ofImage.MatchString(f.Path) {
		f.Path = path.Join(defaultDir, f.Path)
		p.Set(conffile.Container, key, f.Path)
	}
	return f
}

var (
	inMemory  = regexp.MustCompile(`^/(dev/shm|run|var/run)(/|$)`)
	temporary = regexp.MustCompile(`^/tmp(/|$)`)
)

// whyVolatile says why a folder of a machine loses its files, or returns "".
func whyVolatile(folder string) string {
	switch {
	case inMemory.MatchString(folder):
		return "a tmpfs, which a reboot empties"
	case temporary.MatchString(folder):
		return "the folder for temporary files, which most distributions empty at a reboot"
	}
	return ""
}

func (p *Program) noteVolatile(f Folder) {
	m, isMounted := p.mountOf(f.Path)
	place := cmp.Or(f.At, p.At)
	p.endsWithPod = p.endsWithPod || p.Pod != nil && (!isMounted || m.Volatile == inEmptyDir)
	switch {
	case isMounted && m.Volatile != "":
		p.volatile = fmt.Sprintf("The data folder %s is in %s (%s).", f.Path, m.Volatile, m.At.Place())
	case !isMounted && p.Pod != nil:
		p.volatile = fmt.Sprintf("The data folder %s is on no volume (%s), so it ends with its container.", f.Path, place.Place())
	case !isMounted && whyVolatile(f.Path) != "":
		p.volatile = fmt.Sprintf("The data folder %s is in %s (%s).", f.Path, whyVolatile(f.Path), place.Place())
	}
}

// AreSame reports whether two paths lead to one folder, since a volume is mounted at both.
func (p *Program) AreSame(a, b Folder) bool {
	first, isMounted := p.mountOf(a.Path)
	second, _ := p.mountOf(b.Path)
	return isMounted && a.Path != b.Path && first.Source == second.Source
}

// Container returns a container with the program's files, and with one disk for all its data folders. The disk is at the
// outermost of them, and a folder elsewhere is a link into it. `empty` are further folders that must exist.
func (p *Program) Container(name string, folders []Folder, empty ...string) cluster.Container {
	c := cluster.Container{Name: name, Dir: p.Abs("."), Configs: p.Configs(), Links: map[string]string{}, Env: map[string]string{}, AsRoot: true}
	main := folders[0]
	for _, f := range folders {
		if isBelow(main.Path, f.Path) {
			main = f
		}
	}
	c.Data = main.Path
	for i, f := range folders {
		switch own := path.Join(main.Path, fmt.Sprint("folder-", i+1)); {
		case isBelow(f.Path, main.Path):
			empty = append(empty, f.Path)
		case p.AreSame(f, main):
			c.Links[f.Path] = main.Path
		default:
			c.Links[f.Path], empty = own, append(empty, own)
		}
	}
	for _, folder := range empty {
		isLinked := slices.ContainsFunc(slices.Collect(maps.Keys(c.Links)), func(link string) bool { return isBelow(folder, link) })
		if folder != main.Path && !ofImage.MatchString(folder) && !isLinked && !inEachImage.MatchString(folder) {
			c.Configs[folder+"/"] = ""
		}
	}
	return c
}

const (
	volatileFolder = "volatile-folder"
	inEmptyDir     = "an emptyDir, which ends with its pod"
)

// NoteVolatile gives a deployment the situation in which its servers lose their data, if their folders do not last.
func NoteVolatile(d *conffile.Deployment, servers []*Program) {
	d.EndsWithPod = slices.ContainsFunc(servers, func(p *Program) bool { return p.endsWithPod })
	remedy := "The data need a durable folder, and a server that starts on a new folder has none of them."
	if d.EndsWithPod {
		remedy = "The data need a persistent volume. Stopping a pod deletes them, and so does a change of its manifest."
		d.Differences.Add(conffile.Difference{Kind: conffile.Volume, Text: "A replaced pod loses its data, but in the test a restarted node keeps its data."})
	}
	for _, p := range servers {
		if p.volatile == "" {
			continue
		}
		d.Reboot.Fault = "erase"
		d.Flaws = append(d.Flaws, conffile.Flaw{
			Name: volatileFolder, Harms: conffile.Damages(), Situations: []string{conffile.RebootEmpties}, Text: p.volatile,
			Remedy: remedy + conffile.NoSteps(d.RestorePage),
		})
		return
	}
}
