package command

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/internal/exit"
)

func (env *Env) printMatrix(asJSON bool, asSuite string) error {
	cells := env.Matrix()
	switch {
	case asSuite == suiteOfOne:
		return printSuite(env.Stdout, oneEach(cells))
	case asSuite == suiteOfAll:
		return printSuite(env.Stdout, cells)
	case asSuite != "":
		return exit.Usagef("--suite %s: expected %s or %s", asSuite, suiteOfAll, suiteOfOne)
	case asJSON:
		return printJSON(env.Stdout, cells)
	}
	tw := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	for _, c := range cells {
		fmt.Fprintf(tw, "%s\t%s\t%s\t%s\n", c.System, c.Workload, strings.Join(c.Mode(), " "), c.Doc)
	}
	return tw.Flush()
}

// The values of --suite: all supported combinations, or one for each system and workload.
const (
	suiteOfAll = "all"
	suiteOfOne = "one"
)

// oneEach selects one supported combination of options for each system and workload, if possible
// one whose expected verdict is valid.
func oneEach(cells []faultline.Cell) []faultline.Cell {
	at := map[[2]string]int{}
	var out []faultline.Cell
	for _, c := range cells {
		i, has := at[[2]string{c.System, c.Workload}]
		switch {
		case !c.Runs:
		case !has:
			at[[2]string{c.System, c.Workload}] = len(out)
			out = append(out, c)
		case out[i].Expect != "valid" && c.Expect == "valid":
			out[i] = c
		}
	}
	return out
}

// printSuite prints a suite that runs every supported combination for 5 s without faults.
// Combinations that can use the same cluster come one after another.
func printSuite(w io.Writer, cells []faultline.Cell) error {
	slices.SortStableFunc(cells, func(a, b faultline.Cell) int {
		return cmp.Or(cmp.Compare(a.System, b.System), cmp.Compare(a.Options["mode"], b.Options["mode"]))
	})
	var text strings.Builder
	text.WriteString("name: conformance\ndescription: All supported combinations of systems and workloads, without faults.\ndefaults:\n  retries-unknown: 1\n  on: docker\n  nemesis: none\n  time: 5s\n  keys: 3\n  rate: 200\nruns:\n")
	for _, c := range cells {
		if !c.Runs {
			continue
		}
		set := []string{"min-ok: 3", "min-overlap: 0"} // these runs are short
		if c.Workload == "lock" {
			// The locks have long leases, so that every lock is released before its lease ends,
			// even on a busy machine.
			set = append(set, "ttl: 5s", "hold: 300ms")
		}
		load := ""
		if c.System == "cassandra" && (c.Workload == "lock" || c.Workload == "register") {
			// With more clients per key, lightweight transactions interrupt each other until they time out.
			load, set = "    concurrency: 3\n    keys: 2\n    rate: 10\n    time: 15s\n", append(set, "timeout: 5s")
		}
		for _, k := range slices.Sorted(maps.Keys(c.Options)) {
			set = append(set, k+": "+c.Options[k])
		}
		fmt.Fprintf(&text, "  - name: %s\n    system: %s\n    workload: %s\n    nodes: %d\n    opts: {%s}\n%s",
			c.Name, c.System, c.Workload, c.Nodes, strings.Join(set, ", "), load)
		if c.Expect == "valid" || c.Expect == "any" {
			text.WriteString("    expect: " + c.Expect + "\n")
		} else {
			text.WriteString("    expect:\n      anomalies: " + c.Expect + "\n")
		}
	}
	_, err := io.WriteString(w, text.String())
	return err
}
