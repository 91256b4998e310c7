package suites

import (
	"cmp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// A Grid is the result of a suite that runs the same workloads on several systems or configurations. Its texts may
// contain anything that a user has written, so each output must escape them.
type Grid struct {
	// Columns are the workloads.
	Columns []string
	Rows    []GridRow
}

// A GridRow is one system or configuration.
type GridRow struct {
	// Title names it with its exact release: "ZooKeeper 3.9.6".
	Title string
	// Cells has one cell for each column. It is nil where the suite has no such test.
	Cells []*Cell
}

// A Cell is the result of one workload on one system. Its texts are parts of sentences, and each may be "".
type Cell struct {
	Workload string `json:"workload"`
	State    State  `json:"state"`
	// Promise is what the system promises: "sequential consistency for each connection".
	Promise string `json:"promise,omitempty"`
	// Outcome is what happened: "not linearizable, as documented: 200 lost writes".
	Outcome string `json:"outcome"`
	// Tested says how much the runs have tested, and what limits their verdict: "5,210 operations, 12 partitions".
	Tested string `json:"tested,omitempty"`
	// Porcupine is what Porcupine has found: "3 of 10 keys not linearizable".
	Porcupine string `json:"porcupine,omitempty"`
	// Case is the index in Summary.Cases.
	Case int `json:"-"`
	// Folder is that of the run that has decided the state, or "" if there is none. If Shared is set, that run has several
	// workloads, and rundir.Folder.OpenFor opens the cell's own.
	Folder string `json:"-"`
	Shared bool   `json:"-"`
}

// Grid returns the summary as a grid, or nil if its cases do not form one. They do if they differ in their workloads,
// and fill more than two thirds of the cells. A suite with a table of its own has no grid.
func (m Summary) Grid() *Grid {
	if m.Suite.Compare || m.Suite.survey != nil || len(m.Suite.promises) > 0 {
		return nil
	}
	g := &Grid{}
	rows := m.configurations()
	filled := 0
	for _, cases := range rows {
		row := GridRow{Title: m.titleOf(cases)}
		for _, i := range cases {
			for _, cell := range m.Cases[i].cells() {
				cell.Case = i
				if !g.place(&row, &cell) {
					return nil
				}
				filled++
			}
		}
		g.Rows = append(g.Rows, row)
	}
	isList := len(rows) == 1 && len(m.Cases) > 1 // a line for each case says as much, and keeps their names
	if isList || len(g.Columns) < 2 || 3*filled <= 2*len(g.Rows)*len(g.Columns) {
		return nil
	}
	for i := range g.Rows {
		g.widen(&g.Rows[i])
	}
	return g
}

// place puts a cell into the column of its workload. It returns false if the row has that workload already.
func (g *Grid) place(row *GridRow, cell *Cell) bool {
	g.Columns = lists.AppendNew(g.Columns, cell.Workload)
	g.widen(row)
	column := slices.Index(g.Columns, cell.Workload)
	isFree := row.Cells[column] == nil
	row.Cells[column] = cell
	return isFree
}

func (g *Grid) widen(row *GridRow) {
	row.Cells = append(row.Cells, make([]*Cell, len(g.Columns)-len(row.Cells))...)
}

// configuration returns the fields of a case's test, except for its workloads and its seed.
func (c Case) configuration() []string {
	c.Test.Workload, c.Test.Seed = "", 0
	return c.Given()
}

// configurations groups the indexes of the cases that differ only in their workloads.
func (m Summary) configurations() (rows [][]int) {
	rowOf := map[string]int{}
	for i, c := range m.Cases {
		key := strings.Join(c.configuration(), "\n")
		if _, known := rowOf[key]; !known {
			rowOf[key], rows = len(rows), append(rows, nil)
		}
		rows[rowOf[key]] = append(rows[rowOf[key]], i)
	}
	return rows
}

// titleOf names the system and the release of a row. The name of its only case follows, or else what tells it from the
// other rows.
func (m Summary) titleOf(cases []int) string {
	first := m.Cases[cases[0]]
	system, version, mode := first.Test.System, first.Test.Version, ""
	for _, i := range cases {
		for _, o := range m.Cases[i].Runs {
			system, version = cmp.Or(o.Results.System, system), cmp.Or(o.Results.Version, version)
			mode = cmp.Or(o.Results.Settings["mode"], mode)
			for _, w := range o.workloads {
				mode = cmp.Or(w.Results.Settings["mode"], mode)
			}
		}
	}
	var details []string
	if len(cases) == 1 && first.Name != system {
		details = append(details, first.Name)
	}
	if len(cases) > 1 {
		details = m.peculiarities(first.Case)
	}
	for _, setting := range [][2]string{{"mode", mode}, {"bug", first.Test.Bug}} {
		if !strings.Contains(strings.Join(details, " "), setting[1]) {
			details = append(details, setting[0]+"="+setting[1])
		}
	}
	release := strings.TrimSpace(phrase.System(system) + " " + version)
	return strings.Join(append([]string{release}, details...), ", ")
}

// peculiarities returns the fields of a case that some other case of the same system lacks.
func (m Summary) peculiarities(c Case) []string {
	own := c.configuration()
	common := own
	for _, other := range m.Cases {
		if other.Test.System == c.Test.System {
			common = lists.Lacking(lists.Lacking(other.configuration(), common), common)
		}
	}
	differing := lists.Lacking(common, own)
	for i := range differing {
		differing[i] = strings.TrimPrefix(differing[i], "opt=")
	}
	return differing
}
