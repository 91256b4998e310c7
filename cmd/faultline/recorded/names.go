package recorded

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// nameColumns names the columns of runs by what distinguishes them from the others of their subject:
// "reads=local", or "etcd reads=serializable" if the systems differ. With several subjects, a name
// begins with its subject. A column keeps its name if nothing distinguishes it. Columns that differ only in their
// faults get the same row.
func nameColumns(groups []reports.Group) {
	by := map[string][]*reports.Group{}
	for i, g := range groups {
		if g.Runs[0].System != "" {
			by[g.Subject()] = append(by[g.Subject()], &groups[i])
		}
	}
	for subject, columns := range by {
		names, same := differing(columns), map[string]int{}
		for _, name := range names {
			same[name]++
		}
		seen, rows := map[string]bool{}, namesFrom(withDefaults(columns), settings)
		for i, g := range columns {
			g.Row = rows[i]
			if len(columns) < len(groups) && strings.Contains(g.Runs[0].Workload, ",") { // its workloads join other subjects
				g.Row = subject + ": " + g.Row
			}
			name := names[i]
			if same[name] > 1 {
				name += " seed " + strconv.FormatUint(g.Runs[0].Seed, 10)
			}
			if seen[name] {
				continue
			}
			if seen[name], g.Name = true, name; len(columns) < len(groups) {
				g.Name = subject + ": " + name
			}
		}
	}
}

// differing returns for each column the words that distinguish it. It names the faults and the environment only
// if the other words are not enough.
func differing(columns []*reports.Group) []string {
	runs := withDefaults(columns)
	names, long := namesFrom(runs, settings), namesFrom(runs, words)
	uses := map[string]int{}
	for _, name := range names {
		uses[name]++
	}
	for i, name := range names {
		if uses[name] > 1 {
			names[i] = long[i]
		}
	}
	return names
}

// namesFrom names each run by those of its words that not all runs have. Of the words that all runs of its system
// have, it keeps only the planted bug and the modes.
func namesFrom(runs []rundir.Results, wordsOf func(rundir.Results) []string) []string {
	type word struct{ system, text string }
	systems, count, everywhere := map[string]int{}, map[word]int{}, map[string]int{}
	for _, r := range runs {
		systems[r.System]++
		for _, w := range wordsOf(r) {
			count[word{r.System, w}]++
			everywhere[w]++
		}
	}
	names := make([]string, len(runs))
	for i, r := range runs {
		own := slices.DeleteFunc(wordsOf(r), func(w string) bool {
			option, _, _ := strings.Cut(w, "=")
			essential := option == "bug" || r.Settings[option] != ""
			return everywhere[w] == len(runs) || !essential && count[word{r.System, w}] == systems[r.System]
		})
		if len(systems) > 1 || len(own) == 0 || own[0] == r.Version {
			own = slices.Insert(own, 0, r.System)
		}
		names[i] = strings.Join(own, " ")
	}
	return names
}

// withDefaults returns a run of each column. Its options include the default of each mode that another
// column has set, so that "reads=local" stands beside "reads=linearizable".
func withDefaults(columns []*reports.Group) (runs []rundir.Results) {
	given := map[[2]string]bool{}
	for _, g := range columns {
		for name := range g.Runs[0].Options {
			given[[2]string{g.Runs[0].System, name}] = true
		}
	}
	for _, g := range columns {
		r, options := g.Runs[0], map[string]string{}
		for name, value := range r.Settings {
			if given[[2]string{r.System, name}] {
				options[name] = value
			}
		}
		maps.Copy(options, r.Options)
		r.Options = options
		runs = append(runs, r)
	}
	return runs
}

// settings returns the version, the client program, the cluster, the planted bug and the options of a run.
func settings(r rundir.Results) []string {
	all := append([]string{r.Version, r.Client}, reports.ClusterWords(r)...)
	if r.Bug != "" {
		all = append(all, "bug="+r.Bug)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Options)) {
		if !slices.Contains(r.Drawn, name) {
			all = append(all, name+"="+r.Options[name])
		}
	}
	return slices.DeleteFunc(all, func(w string) bool { return w == "" })
}

// words returns the parts of a run's configuration, except its system and workload.
func words(r rundir.Results) []string {
	faults := cmp.Or(strings.Join(r.RequestedFaults(), "+"), "no faults")
	if slices.Contains(r.Drawn, rundir.DrawnFaults) {
		faults = "random faults"
	}
	return append(settings(r), "under "+faults, "on "+r.On)
}
