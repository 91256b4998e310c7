package deployed

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients/conffile"
)

// A Kind tells the servers of a system from other programs.
type Kind struct {
	Name string
	// Programs matches the names of the server's executables, and Images the last part of the names of its images.
	Programs, Images *regexp.Regexp
	// Usual names the files that have the server's settings, for errors.
	Usual string
	// Alive matches the probes of a container that succeed whenever the server's process works.
	Alive *regexp.Regexp
}

// Input has an operator's files, sorted by their kinds.
type Input struct {
	conffile.Request

	// Release is the one that the images name, or "".
	Release string

	kind    Kind
	objects []object
	// pods has the pod of each node by its number. That with the number 0 stands for all nodes.
	pods map[int]replica
	// services has the server of each node of a Compose file.
	services []Start
	// plain has the files that are no manifests.
	plain       []conffile.File
	differences conffile.Differences
}

// Read sorts the files of a request.
func Read(r conffile.Request, kind Kind) (*Input, error) {
	in := &Input{Request: r, kind: kind, pods: map[int]replica{}}
	for _, f := range r.Files {
		switch {
		case kindField.MatchString(f.Text):
			objects, err := readObjects(f)
			if err != nil {
				return nil, err
			}
			in.objects = append(in.objects, objects...)
		case composeField.MatchString(f.Text):
			return nil, fmt.Errorf("%s is a Compose file; pass it with --compose instead of --config", f.Path)
		default:
			in.plain = append(in.plain, f)
			in.noteEncoding(f)
		}
	}
	return in, in.findPods()
}

// noteEncoding notes that a server gets other bytes than the user's. Readers of YAML take all encodings, and all
// programs but shells take the line ends of Windows.
func (in *Input) noteEncoding(f conffile.File) {
	d := conffile.Difference{Kind: conffile.Encoding, Supply: "A server can refuse or misread the file as it is. Save it in that form, also on your machines."}
	switch extension := path.Ext(f.Name); {
	case f.Saved == "":
		return
	case extension == ".yaml", extension == ".yml", f.Saved == conffile.WindowsLineEnds && !IsScript(f):
		d = conffile.Difference{Kind: conffile.Assumed}
	}
	d.Text = fmt.Sprintf("%s has %s, but the test uses it as plain UTF-8 with LF line ends.", f.Path, f.Saved)
	in.differences.Add(d)
}

// IsScript reports whether a shell reads a file. Docker and systemd read other files of variables, which need no quotes.
func IsScript(f conffile.File) bool {
	return f.Name == "java.env" || path.Ext(f.Name) == ".sh" || strings.HasPrefix(f.Text, "#!") || strings.Contains(f.Text, "export ")
}

// Pods returns the number of pods that the manifests ask for, or 0 if they do not tell.
func (in *Input) Pods() int {
	if _, isForAll := in.pods[0]; isForAll || in.LastNode() > 0 {
		return 0
	}
	return len(in.pods) + len(in.services)
}

// Described returns the number of nodes that have a pod or a file of their own, if no node lacks one. Otherwise it returns 0.
func (in *Input) Described() int {
	for number := 1; number <= in.LastNode(); number++ {
		if !in.hasOwnFile(number) {
			return 0
		}
	}
	return max(in.Pods(), in.LastNode())
}

func (in *Input) hasOwnFile(node int) bool {
	return slices.ContainsFunc(in.Files, func(f conffile.File) bool { return f.Node == node })
}

// differs notes a difference at a place in the files.
func (in *Input) differs(kind conffile.Kind, at conffile.Line, text, supply string) {
	in.differences.Add(conffile.Difference{Kind: kind, Text: at.Place() + ": " + text, Supply: supply})
}

// Explain returns an error of reading the files. If faultline could not follow a script or fill a value, that is the likely
// cause, so the error names it instead of a line that is right.
func (in *Input) Explain(err error) error {
	if unread := in.differences.Where(conffile.Kind.Misleads); err != nil && len(unread) > 0 {
		return errors.New(strings.Join(unread.Sentences(), " "))
	}
	return err
}

// A Node has what the files say about one node.
type Node struct {
	// Number begins with 1.
	Number int
	// Starts has one entry for each server that a unit or a manifest starts.
	Starts []Start

	input *Input
	// loose has the node's files to which nothing has referred yet, and taken has the others.
	loose, taken []conffile.File
}

// Node reads the units and the pod of a node. If no file is for that node, those of the first described node stand for it.
func (in *Input) Node(number int) (*Node, error) {
	n, from := &Node{Number: number, input: in}, number
	if in.services != nil {
		n.Starts = []Start{in.services[number-1].clone()}
		return n, nil
	}
	if !in.hasOwnFile(0) && !in.hasOwnFile(number) {
		from = slices.MinFunc(in.Files, func(a, b conffile.File) int { return a.Node - b.Node }).Node
	}
	var units [][]conffile.File
	for _, owner := range []int{0, from} { // a node's own lines follow those for all nodes
		for _, f := range in.plain {
			if f.Node != owner {
				continue
			}
			if from != number {
				f.Node = 0
			}
			switch isDropIn := len(units) > 0 && !strings.Contains(f.Text, "[Unit]") && path.Ext(f.Name) != ".service"; {
			case !isUnit(f):
				n.loose = append(n.loose, f)
			case isDropIn:
				units[len(units)-1] = append(units[len(units)-1], f)
			default:
				units = append(units, []conffile.File{f})
			}
		}
	}
	for _, files := range units {
		s, err := n.readUnit(files)
		if err != nil {
			return nil, err
		}
		n.Starts = append(n.Starts, s)
	}
	pod, hasPod := in.pods[from]
	if !hasPod {
		pod, hasPod = in.pods[0]
	}
	if !hasPod {
		return n, nil
	}
	if from != number {
		pod.file.Node = 0
	}
	starts, err := n.readPod(pod)
	n.Starts = append(n.Starts, starts...)
	return n, err
}

// Plain returns the Start of a server that no unit or manifest starts.
func (n *Node) Plain() Start { return Start{node: n.Number}.clone() }

// Loose returns the node's files to which nothing has referred yet.
func (n *Node) Loose() []conffile.File { return slices.Clone(n.loose) }

// Embedded returns the files in the ConfigMaps, except scripts. They count if no command says which file a server reads.
func (n *Node) Embedded() (all []conffile.File) {
	for _, o := range n.input.objects {
		if o.Kind == "ConfigMap" && (o.file.Node == 0 || o.file.Node == n.Number) {
			all = append(all, o.entries()...)
		}
	}
	return slices.DeleteFunc(all, func(f conffile.File) bool { return strings.HasPrefix(f.Text, "#!") && f.Name != "java.env" })
}

// Taken returns the node's files to which something has referred.
func (n *Node) Taken() []conffile.File { return slices.Clone(n.taken) }

// Take notes that a program reads a file, and returns it.
func (n *Node) Take(f conffile.File) conffile.File {
	if i := slices.IndexFunc(n.loose, func(own conffile.File) bool { return own.Path == f.Path && own.Node == f.Node }); i >= 0 {
		return n.take(i)
	}
	return f
}

func (n *Node) take(i int) conffile.File {
	f := n.loose[i]
	n.loose, n.taken = slices.Delete(n.loose, i, i+1), append(n.taken, f)
	return f
}

// Refer returns the file that the line `at` names by its path on the user's machine. That is the mounted one, or the
// given one with the same name, or else the only one that fits. fits may be nil.
func (n *Node) Refer(s Start, name string, at conffile.Line, fits func(conffile.File) bool) (conffile.File, error) {
	if f, isMounted := s.Files[s.Abs(name)]; isMounted {
		return f, nil
	}
	hasName := func(f conffile.File) bool { return f.Name == path.Base(name) && !f.Has(at) }
	for i, f := range slices.Backward(n.loose) { // a node's own file comes last
		if hasName(f) {
			return n.take(i), nil
		}
	}
	for _, f := range slices.Concat(n.taken, n.Embedded()) {
		if hasName(f) {
			return f, nil
		}
	}
	isOther := func(f conffile.File) bool { return fits == nil || !fits(f) || f.Has(at) }
	if fitting := slices.DeleteFunc(n.Loose(), isOther); len(fitting) == 1 {
		return n.take(slices.IndexFunc(n.loose, func(f conffile.File) bool { return !isOther(f) })), nil
	}
	return conffile.File{}, fmt.Errorf("%s refers to %s; pass that file too, under the name %s, with --config. "+
		"If your machines lack it, pass an empty one", at.Place(), name, path.Base(name))
}

// ReferAll is like Refer for a pattern such as conf.d/*.conf. It returns the files by their paths.
func (n *Node) ReferAll(s Start, pattern string, at conffile.Line, fits func(conffile.File) bool) (map[string]conffile.File, error) {
	found := maps.Clone(s.Files)
	maps.DeleteFunc(found, func(name string, _ conffile.File) bool {
		matches, _ := path.Match(s.Abs(pattern), name) // the server reports a wrong pattern
		return !matches
	})
	for i, f := range slices.Backward(n.Loose()) {
		if matches, _ := path.Match(path.Base(pattern), f.Name); matches && !f.Has(at) && fits(f) {
			found[path.Join(path.Dir(s.Abs(pattern)), f.Name)] = n.take(i)
		}
	}
	if len(found) == 0 && s.Pod == nil {
		return nil, fmt.Errorf("%s refers to %s; pass those files too, with --config. If your machines have none, pass an empty one",
			at.Place(), pattern)
	}
	return found, nil
}

// NoSettings returns the error for files that have no setting of the server.
func (in *Input) NoSettings(files ...conffile.File) error {
	var paths []string
	for _, f := range files {
		paths = append(paths, f.Path)
	}
	return fmt.Errorf("%s has no setting of %s; pass %s", strings.Join(slices.Compact(paths), " with "), in.kind.Name, in.kind.Usual)
}
