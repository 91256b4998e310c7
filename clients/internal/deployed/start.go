package deployed

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients/conffile"
)

// A Start says how the files start one program on one node: by a unit of systemd, a manifest, or a script.
type Start struct {
	// At is the place of the command.
	At conffile.Line
	// Program is the name of the executable. It is "" if the image decides that, or if the script cannot be followed.
	Program string
	// Image is the last part of the name of its image, without the tag, or "".
	Image string
	Args  []string
	Env   map[string]string
	// Dir is the working directory, or "" if the files name none.
	Dir string
	// Files has those that a manifest mounts or a script writes, by their paths.
	Files  map[string]conffile.File
	Mounts []Mount
	// Pod is nil unless the program runs in Kubernetes.
	Pod *Pod
	// IsReplica is set if a manifest asks for this very pod. HasNewAddress is set if each new pod gets another IP address.
	IsReplica, HasNewAddress bool
	// Probes has the text of its container's probes. UnitType is the Type of its unit, or "" without a unit.
	Probes, UnitType string

	memoryLimit int64
	// dataSeem says what a script finds in the folders that outlast a start.
	dataSeem appearance
	// node is the number of the node, and sources are the user's files in which the words of the command stand.
	node    int
	sources []conffile.File
}

// A Mount is a volume at a path.
type Mount struct {
	Path string
	// Source is equal for two mounts of the same folder.
	Source string
	// Volatile says why the volume loses its files, such as "an emptyDir, which ends with its pod". It is "" if it does not.
	Volatile string
	At       conffile.Line
	// hasOnlyFiles is set for a ConfigMap or a Secret.
	hasOnlyFiles bool
}

func (s Start) clone() Start {
	s.Args, s.Env, s.Files = slices.Clone(s.Args), maps.Clone(s.Env), maps.Clone(s.Files)
	if s.Env == nil {
		s.Env = map[string]string{}
	}
	if s.Files == nil {
		s.Files = map[string]conffile.File{}
	}
	return s
}

// isForImage reports whether the command has only arguments, which the image's own program gets.
func (s Start) isForImage() bool {
	return len(s.Args) == 0 || strings.HasPrefix(s.Args[0], "-") || path.Ext(s.Args[0]) == ".conf"
}

// Locate returns the line in which a flag or a variable stands. Its value may come from elsewhere, so only the name counts.
func (s Start) Locate(name string) conffile.Line {
	word := regexp.MustCompile(`(^|[^\w.-])` + regexp.QuoteMeta(name) + `($|[^\w.-])`)
	var earlier []conffile.Line // a manifest may have the same name in another container
	for _, f := range slices.Backward(s.sources) {
		for l := range f.Lines("#", false) {
			switch {
			case !word.MatchString(l.Text):
			case l.Path == s.At.Path && s.Pod != nil && l.Number < s.At.Number:
				earlier = append(earlier, l)
			default:
				return conffile.Line{Path: l.Path, Node: l.Node, Number: l.Number}
			}
		}
	}
	if earlier != nil {
		return conffile.Line{Path: earlier[0].Path, Node: earlier[0].Node, Number: earlier[0].Number}
	}
	return s.At
}

// defaultDir is the working directory of a server whose files name none. It is that of the official images of Redis.
const defaultDir = "/data"

// Abs returns the absolute form of a path that the program uses.
func (s Start) Abs(name string) string {
	switch {
	case path.IsAbs(name):
		return path.Clean(name)
	case s.Dir == "":
		return path.Join(defaultDir, name)
	}
	return path.Join(s.Dir, name)
}

// isBelow reports whether a path is a folder, or lies in it.
func isBelow(name, folder string) bool {
	return strings.HasPrefix(name+"/", strings.TrimSuffix(folder, "/")+"/")
}

// mountOf returns the innermost mount that contains a path. Its Source is that of the path itself.
func (s Start) mountOf(name string) (found Mount, ok bool) {
	for _, m := range s.Mounts {
		if isBelow(name, m.Path) && len(m.Path) > len(found.Path) {
			found, ok = m, true
		}
	}
	found.Source = path.Join(found.Source, strings.TrimPrefix(name, found.Path))
	return found, ok
}
