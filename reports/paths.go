package reports

import (
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// pathsShown is the maximum number of paths in a report.
const pathsShown = 32

func shownPaths(r rundir.Results) []rundir.PathCount { return r.Paths[:min(len(r.Paths), pathsShown)] }

// notExercised says what a valid run cannot have tested: "no snapshot was sent, no compaction ran."
// It returns "" for other runs, and if nothing is known to be missing.
func notExercised(r rundir.Results) string {
	var never []string
	for _, p := range shownPaths(r) {
		if p.Count == 0 {
			never = append(never, plain.Clip(p.Never, 100))
		}
	}
	if r.Verdict != checker.Valid || len(never) == 0 || r.Exchanges != nil {
		return ""
	}
	text := strings.Join(never, ", ") + "."
	if r.Client != "" && traits.OfWorkload(r.Workload).Scenarios {
		text += " faultline hunt --client tries every fault at every request of the program."
	}
	return text
}

// Unexercised returns the limit of several runs whose paths have these counts together.
func Unexercised(paths []rundir.PathCount) render.Statements {
	var l statementList
	l.add(render.Untested, render.Limit, notExercised(rundir.Results{Verdict: checker.Valid, Paths: paths}))
	return l.all
}

// pathFacts returns the count of each path.
func pathFacts(r rundir.Results) (facts []fact) {
	for _, p := range shownPaths(r) {
		count := "never"
		if p.Count != 0 {
			count = phrase.Thousands(p.Count)
		}
		facts = append(facts, fact{plain.Clip(p.Name, 60), count})
	}
	return facts
}
