package reports

import (
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/reports/rundir"
)

// maxPageNodes is the maximum number of nodes that a page describes.
const maxPageNodes = 9

// pageNode is the status and the configuration of a node, as text.
type pageNode struct{ Name, Status, Setup string }

// describeNodes adds the content of nodes.json to the page.
func (p *page) describeNodes(dir string) {
	if dir == "" {
		return
	}
	nodes, err := (&rundir.Folder{Path: dir}).Nodes()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		p.NodesError = err.Error()
	}
	for _, n := range nodes[:min(len(nodes), maxPageNodes)] {
		var programs []string
		for _, program := range n.Programs {
			programs = append(programs, programText(program))
		}
		p.Described = append(p.Described, pageNode{n.Name, n.Status, strings.Join(programs, "\n\n")})
	}
}

// programText returns a program's image, command, environment and files, with one flag per line.
func programText(p rundir.Program) string {
	lines := []string{strings.TrimSpace("# " + p.Name + " " + p.Image)}
	if len(p.Command) > 0 {
		lines = append(lines, strings.ReplaceAll(strings.Join(p.Command, " "), " --", " \\\n    --"))
	}
	for _, name := range slices.Sorted(maps.Keys(p.Env)) {
		value := p.Env[name]
		if strings.Contains(value, "\n") {
			value = strings.ReplaceAll("\n"+value, "\n", "\n    ")
		}
		lines = append(lines, name+"="+value)
	}
	for _, path := range slices.Sorted(maps.Keys(p.Files)) {
		lines = append(lines, "", "# "+path, p.Files[path])
	}
	return strings.Join(lines, "\n")
}
