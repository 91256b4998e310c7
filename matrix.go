package faultline

import (
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
)

// Cell is a combination of a system, a workload and a mode. A mode consists of the options that
// determine how the system is used, such as reads=local.
type Cell struct {
	Name     string            `json:"name"`
	Doc      string            `json:"doc"` // whether the combination is possible, or why not
	System   string            `json:"system"`
	Workload string            `json:"workload"`
	Options  map[string]string `json:"options,omitempty"`
	Runs     bool              `json:"runs"`
	Nodes    int               `json:"nodes,omitempty"`
	// Expect is what a run without faults may find: the name of an anomaly, "any" for all
	// anomalies, or "valid" if it must not find any.
	Expect string `json:"expect,omitempty"`
	// Conformance holds the settings that the workload and the system override in the conformance
	// suite.
	Conformance map[string]string `json:"-"`
}

// Matrix returns every combination of system, workload and mode, including unsupported ones.
func (l Lab) Matrix() []Cell {
	var cells []Cell
	for _, s := range l.Systems {
		for _, w := range l.Workloads {
			for _, mode := range modes(s, w) {
				cells = append(cells, newCell(s, w, mode))
			}
		}
	}
	return cells
}

// modes returns every combination of values for the mode options (such as reads=local) of s and w.
// It skips options that do not affect the workload.
func modes(s clients.System, w workloads.Workload) []map[string]string {
	all := []map[string]string{{}}
	for _, o := range slices.Concat(s.Options, w.Options) {
		if !o.Mode || !w.AffectedBy(o) {
			continue
		}
		var more []map[string]string
		for _, m := range all {
			for _, v := range o.Values {
				x := maps.Clone(m)
				x[o.Name] = v
				more = append(more, x)
			}
		}
		all = more
	}
	return all
}

// newCell returns the cell of a combination, and determines whether the system supports it.
func newCell(s clients.System, w workloads.Workload, mode map[string]string) Cell {
	c := Cell{System: s.Name, Workload: w.Name, Options: mode, Expect: expected(slices.Concat(s.Options, w.Options), mode), Nodes: 3}
	c.Name = strings.Join(append([]string{s.Name, w.Name}, c.Mode()...), " ")
	if err := c.prepare(s, w); err != nil {
		c.Doc, c.Expect, c.Nodes = "refused: "+err.Error(), "", 0
		return c
	}
	c.Doc, c.Runs, c.Conformance = "runs", true, maps.Collect(maps.All(w.Conformance))
	if s.Conformance != nil {
		maps.Copy(c.Conformance, s.Conformance(w.Name))
	}
	switch c.Expect {
	case "any":
		c.Doc = "runs; these options allow stale reads"
	case "valid":
	default:
		c.Doc = "runs; with these options, the anomaly " + c.Expect + " is expected"
	}
	return c
}

// prepare returns an error if the combination is not possible. Otherwise it sets the number of
// nodes.
func (c *Cell) prepare(s clients.System, w workloads.Workload) error {
	values, own := subset(s.Options, c.Options), subset(w.Options, c.Options)
	if s.Check != nil {
		if err := s.Check(values); err != nil {
			return err
		}
	}
	if s.Nodes != nil {
		least, most := s.Nodes(values)
		c.Nodes = min(max(c.Nodes, least), most)
	}
	p := workloads.Params{Options: own, System: values, Keys: 1, Concurrency: 1, Nodes: []string{"n1"}}
	if s.Methods != nil {
		p.Opened = s.Methods()
	}
	_, err := w.New(p)
	return err
}

// Mode returns the cell's options as a list of name=value.
func (c *Cell) Mode() []string {
	var words []string
	for _, k := range slices.Sorted(maps.Keys(c.Options)) {
		words = append(words, k+"="+c.Options[k])
	}
	return words
}

// expected returns what a run without faults may find with these options; see Cell.Expect.
func expected(of []options.Option, mode map[string]string) string {
	for _, o := range of {
		if finds := o.Finds[mode[o.Name]]; finds != "" {
			return finds
		}
	}
	return "valid"
}
