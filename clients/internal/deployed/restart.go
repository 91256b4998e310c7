package deployed

import (
	"io/fs"
	"maps"
	"slices"
	"testing/fstest"

	"github.com/faultline-dev/faultline/clients/conffile"
)

// The test restarts a server with the command and the files of its first start. This file finds out whether the user's
// start script would do the same.

// An appearance is what a script finds if it looks for the server's data.
type appearance int

// Nobody knows whether a path that a script tests is a file or a folder, so a later start is followed for both.
const (
	noData appearance = iota
	asFile
	asFolder
)

func (a appearance) stat() (fs.FileInfo, error) {
	data := &fstest.MapFile{Data: []byte("data"), Mode: fs.ModePerm}
	if a == asFolder {
		data.Mode |= fs.ModeDir
	}
	return fstest.MapFS{"data": data}.Stat("data")
}

// Outlasts reports whether a path is still there at the next start.
func (s Start) Outlasts(name string) bool {
	m, isMounted := s.mountOf(name)
	return s.Pod == nil || isMounted && m.Volatile == "" && !m.hasOnlyFiles
}

// holdsData reports whether an earlier start may have left something at a path.
func (s Start) holdsData(name string) bool { return s.dataSeem != noData && s.Outlasts(name) }

// noteRestarts notes a difference unless `again` returns the same starts as the first time. It also marks the files that are kept.
func (in *Input) noteRestarts(first []Start, again func(appearance) ([]Start, error)) {
	for _, data := range []appearance{asFile, asFolder} {
		later, err := again(data)
		text := "gives the server another command or other files"
		if err != nil {
			text = "fails, or calls a program that faultline does not run"
		}
		if err != nil || !slices.EqualFunc(first, later, startsAlike) {
			in.differs(conffile.Restart, first[0].At, "once data exist, the start script "+text+". The test only repeats the first start.", "")
			return
		}
		for i, s := range first {
			for name := range s.Files {
				s.Files[name] = later[i].Files[name]
			}
		}
	}
}

// startsAlike ignores further files of the later start, since the containers of a pod find those of each other then.
func startsAlike(first, later Start) bool {
	for name, f := range first.Files {
		if later.Files[name].Text != f.Text {
			return false
		}
	}
	return first.Program == later.Program && slices.Equal(first.Args, later.Args) && maps.Equal(first.Env, later.Env)
}
