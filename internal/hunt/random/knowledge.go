package random

import (
	"path/filepath"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// An Entry is a line of the journal that concerns the random runs.
type Entry struct {
	Run *Trial `json:"run,omitempty"`
	// Promises are further ones that the hunt could test.
	Promises []Promise `json:"promises,omitempty"`
	// Faults are further kinds of faults that it could inject.
	Faults []string `json:"offered_faults,omitempty"`
}

// Knowledge is what the runs of a hunt have shown. Apart from `started`, it follows from the entries of the journal alone.
type Knowledge struct {
	record *search.Record // has the findings
	runs   []Trial
	next   int // the highest number of a run

	started Trial // has only the times of the latest start

	avoided []*avoidance
	spoiled map[string]int // by row, the runs that a failed server has spoiled again
	census  census
	counted int // the runs that have counted their file operations
	turns   turns
	offered []Promise // all that the hunt could test
	faults  []string  // the kinds that it could inject
	points  []*point
	paths   []rundir.PathCount
	choices map[string]tally
}

// A tally counts the runs with a trait, and how many of them were unknown.
type tally struct{ runs, unknown int }

// NewKnowledge returns the knowledge of a hunt without runs.
func NewKnowledge(record *search.Record) *Knowledge {
	return &Knowledge{record: record, turns: turns{}, spoiled: map[string]int{}, choices: map[string]tally{}}
}

// Learn applies an entry of the journal.
func (k *Knowledge) Learn(e Entry) {
	k.offered = lists.AppendNew(k.offered, e.Promises...)
	k.faults = lists.AppendNew(k.faults, e.Faults...)
	if e.Run == nil {
		return
	}
	t := upgraded(*e.Run)
	k.runs, k.next = append(k.runs, t), max(k.next, t.Number)
	k.paths = rundir.SumPaths(k.paths, t.Paths)
	k.learnPoints(t)
	k.census.add(t.Features)
	k.aim(t.Test, t.Shape, 1)
	if t.outcome() == unknown {
		k.turns.charge(t.Test, wastedTurns)
	}
	for _, name := range choicesOf(t.Test, t.Features) {
		n := k.choices[name]
		if n.runs++; t.outcome() == unknown {
			n.unknown++
		}
		k.choices[name] = n
	}
	k.learnAvoided(t)
}

// Adopt learns all that another hunt, in the folder dir, has learned. That counts as beginning at `start`.
func (k *Knowledge) Adopt(other *Knowledge, dir string, start time.Duration) {
	k.Learn(Entry{Promises: other.offered, Faults: other.faults})
	for _, t := range other.runs {
		t.Began += start
		if t.Folder != "" {
			t.Folder = filepath.Join(dir, t.Folder)
		}
		k.Learn(Entry{Run: &t})
	}
}

// An avoidance learns which features lead to an anomaly that was found, so that later runs avoid them.
type avoidance struct {
	condition

	anomaly, message string
	workload         string // "" if the anomaly concerns the servers
}

func (k *Knowledge) learnAvoided(t Trial) {
	var hit []*avoidance
	for _, o := range t.Shown {
		i := slices.IndexFunc(k.record.All(), func(f *findings.Finding) bool { return f.Is(o) })
		if i < 0 || o.Limitation != "" {
			continue
		}
		workload := k.record.All()[i].Workload
		if k.record.All()[i].Anywhere {
			workload = ""
		}
		i = slices.IndexFunc(k.avoided, func(x *avoidance) bool {
			return x.anomaly == o.Anomaly && x.message == o.Message && x.workload == workload
		})
		if i < 0 {
			i = len(k.avoided)
			k.avoided = append(k.avoided, &avoidance{anomaly: o.Anomaly, message: o.Message, workload: workload})
		}
		if !slices.Contains(hit, k.avoided[i]) {
			hit = append(hit, k.avoided[i])
		}
	}
	for _, x := range hit {
		if x.hit(t); x.workload == "" && x.hits > 1 { // the shape may not be able to avoid it
			k.spoiled[t.Shape+" "+t.Group]++
		}
	}
}

// doubt estimates how likely a test is to end unknown, from the worst of its choices.
func (k *Knowledge) doubt(t spec.Test, features []string) (worst float64) {
	for _, name := range choicesOf(t, features) {
		n := k.choices[name]
		worst = max(worst, float64(n.unknown)/float64(n.runs+1))
	}
	return worst
}

// suspicion returns a penalty for a run that is likely to show what was found already. A server that fails
// spoils the whole run. After another anomaly, the run can still show more.
func (k *Knowledge) suspicion(features []string) (sum float64) {
	for _, x := range k.avoided {
		if x.workload == "" {
			sum += spoiledPenalty * x.met(features, k.census)
		} else if slices.Contains(features, "workload "+x.workload) {
			sum += repeatedPenalty * x.met(features, k.census)
		}
	}
	return min(sum, 100) // weights must stay above 0
}

func (k *Knowledge) count(outcome string) (n int) {
	for _, t := range k.runs {
		if t.outcome() == outcome {
			n++
		}
	}
	return n
}
