package suites

import (
	"errors"
	"fmt"
	"html"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// limitedRun is a generated run. Each of its limits has a mark, which is a text that only its statement has.
type limitedRun struct {
	folder  *rundir.Folder
	results rundir.Results
	marks   []string
}

// A limiter gives the results of a run one limit, with a number that no other limit has, and returns its mark.
type limiter func(r *rundir.Results, number int) string

func limitersOfWorkloads() []limiter {
	return []limiter{
		func(r *rundir.Results, n int) string {
			r.Rollbacks = []replication.Rollback{{Event: "the crash of n1", Writes: n}}
			return fmt.Sprintf("up to %d writes", n)
		},
		func(r *rundir.Results, n int) string {
			r.Checks[0].Figures = map[string]float64{"overlaps": float64(n)}
			return fmt.Sprintf("%d overlaps of two holders", n)
		},
		func(r *rundir.Results, n int) string {
			r.Verdict, r.Power.Missing = checker.Unknown, []string{fmt.Sprintf("only %d reads succeeded", n)}
			return fmt.Sprintf("%d reads succeeded", n)
		},
	}
}

func limitersOfRuns() []limiter {
	return []limiter{
		func(r *rundir.Results, n int) string {
			r.Load = &rundir.Load{Overloaded: true, WaitingPercent: n}
			return fmt.Sprintf("for a processor %d %%", n)
		},
		func(r *rundir.Results, n int) string {
			r.Warnings = append(r.Warnings, fmt.Sprintf("the log %d has a traceback", n)+strings.Repeat(", and more", n%30))
			return fmt.Sprintf("the log %d has", n)
		},
		func(r *rundir.Results, n int) string {
			r.Notes = append(r.Notes, fmt.Sprintf("line %d was ignored", n))
			return r.Notes[0]
		},
		func(r *rundir.Results, n int) string {
			if r.Verdict != checker.Valid {
				return ""
			}
			r.Paths = []rundir.PathCount{{Name: "snapshot", Never: fmt.Sprintf("no snapshot %d was sent", n)}}
			return r.Paths[0].Never
		},
	}
}

type limitGenerator struct {
	*rand.Rand

	t      *testing.T
	number int
}

func (g *limitGenerator) limit(run *limitedRun, r *rundir.Results, limiters []limiter) {
	for _, add := range limiters {
		if g.IntN(3) > 0 {
			continue
		}
		g.number++
		if mark := add(r, g.number); mark != "" {
			run.marks = append(run.marks, mark)
		}
	}
}

// run writes the folder of a run with one or two workloads.
func (g *limitGenerator) run() (run limitedRun) {
	plain := func(workload string) rundir.Results {
		return rundir.Results{
			System: "store", Workload: workload, Verdict: checker.Valid,
			Ops:    rundir.Ops{Count: rundir.Count{Total: 50, OK: 50}},
			Checks: []rundir.Check{{Checker: "lock", Verdict: checker.Valid}},
		}
	}
	run.folder, run.results = &rundir.Folder{Path: g.t.TempDir()}, plain("lock")
	if g.IntN(2) == 0 {
		g.limit(&run, &run.results, limitersOfWorkloads())
	} else {
		run.results = plain("lock,set")
		for _, name := range []string{"lock", "set"} {
			own := plain(name)
			g.limit(&run, &own, limitersOfWorkloads())
			folder, err := run.folder.CreateFor(name)
			g.must(err)
			g.must(errors.Join(folder.WriteResults(own), folder.WriteTest(rundir.Test{Workload: name})))
			run.results.Verdict = checker.Merge(run.results.Verdict, own.Verdict)
			run.results.Workloads = append(run.results.Workloads, rundir.WorkloadResult{Workload: name, Verdict: own.Verdict})
		}
	}
	g.limit(&run, &run.results, limitersOfRuns())
	g.must(run.folder.WriteResults(run.results))
	return run
}

func (g *limitGenerator) must(err error) {
	g.t.Helper()
	if err != nil {
		g.t.Fatal(err)
	}
}

var countedLimits = regexp.MustCompile(`(\d+) limits? of this result \(`)

// check fails unless each output has each mark, or counts at least as many limits as it lacks marks.
func (g *limitGenerator) check(what string, outputs map[string]string, marks []string) {
	g.t.Helper()
	for name, text := range outputs {
		text = strings.Join(strings.Fields(html.UnescapeString(text)), " ")
		var missing []string
		for _, mark := range marks {
			if !strings.Contains(text, mark) {
				missing = append(missing, mark)
			}
		}
		counted := 0
		for _, match := range countedLimits.FindAllStringSubmatch(text, -1) {
			n, _ := strconv.Atoi(match[1])
			counted += n
		}
		if counted < len(missing) {
			g.t.Errorf("the %s of %s lacks %q, and counts %d as left out:\n%.3000s", name, what, missing, counted, outputs[name])
		}
	}
}

func (g *limitGenerator) outputsOfRun(run limitedRun) map[string]string {
	source, err := reports.Read(run.folder)
	var text strings.Builder
	g.must(errors.Join(err, reports.RenderSource(run.folder, source), reports.WriteText(&text, source, reports.TextOptions{Brief: true})))
	outputs := map[string]string{"terminal": text.String()}
	for _, name := range []string{rundir.IndexFile, rundir.SummaryFile, rundir.JUnitFile} {
		content, err := os.ReadFile(filepath.Join(run.folder.Path, name))
		g.must(err)
		outputs[name] = string(content)
	}
	return outputs
}

func (g *limitGenerator) outputsOfSuite(m Summary) map[string]string {
	outputs := map[string]string{}
	for name, write := range map[string]func(io.Writer) error{
		"terminal": m.WriteText, "Markdown": m.WriteMarkdown, "page": m.WriteHTML,
		"JUnit": func(w io.Writer) error { return WriteJUnit(w, m) },
	} {
		var text strings.Builder
		g.must(write(&text))
		outputs[name] = text.String()
	}
	return outputs
}

func TestEachLimitIsInAllOutputsOrCounted(t *testing.T) {
	t.Parallel()
	for seed := range uint64(12) {
		g := limitGenerator{Rand: rand.New(rand.NewPCG(seed, 0)), t: t, number: 100} // no number is the end of another
		s := Suite{Name: "s", Compare: seed%3 == 0}
		var outcomes []Outcome
		var marks []string
		for position := range 1 + g.IntN(4) {
			c := Case{Name: fmt.Sprint("case ", position), Of: 1 + g.IntN(2), Need: 1}
			c.Expect.Verdict = checker.Valid
			s.Cases = append(s.Cases, c)
			for repeat := range c.Of {
				run := g.run()
				g.check(fmt.Sprint("a run of seed ", seed), g.outputsOfRun(run), run.marks)
				state := stateOf(c.Expect, run.results, nil)
				outcomes = append(outcomes, Outcome{Case: position, Repeat: repeat, State: state, Folder: run.folder.Path, Results: run.results})
				marks = append(marks, run.marks...)
			}
		}
		g.check(fmt.Sprint("the suite of seed ", seed), g.outputsOfSuite(Sum(s, outcomes)), marks)
	}
}
