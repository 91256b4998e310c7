package hunt

import (
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/engine/guarantees"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/rundir"
)

// knowledge is what a hunt has learned. It follows from the entries of the journal alone.
type knowledge struct {
	start    header
	runs     []trial
	next     int // the highest number of a run
	searched time.Duration
	findings []*Finding // with their variants; see groups
	accepted []Accepted
	baseline baseline
	program  *guarantees.Report // nil unless the requests of a client program were tried
	untried  string             // why they were not

	recordings []Recording
	noCrashes  string // why no more crash states were tried

	avoided []*avoidance
	census  census
	counted int // the runs that have counted their file operations
	turns   turns
	offered []Promise // all that the hunt could test
	points  []*point
	paths   []rundir.PathCount
	traits  map[string]tally
}

// A tally counts the runs with a trait, and how many of them were unknown.
type tally struct{ runs, unknown int }

func newKnowledge(start header) *knowledge {
	return &knowledge{start: start, turns: turns{}, traits: map[string]tally{}}
}

func (k *knowledge) subject() string {
	return strings.TrimSpace(k.start.System + " " + k.start.Version)
}

func (k *knowledge) learn(e entry) {
	if e.Run != nil && e.Run.Shown == nil {
		e.Run.Shown = e.Run.inferred()
	}
	if e.Logs != nil {
		k.baseline.add(1, e.Logs.Patterns)
	}
	if e.Accepted != nil {
		k.accepted = e.Accepted
	}
	k.offer(e.Promises)
	if f := e.Finding; f != nil {
		if f.Signature.Symptom == "" {
			k.inferSignature(f, e.Run)
		}
		if i := slices.IndexFunc(k.findings, func(o *Finding) bool { return o.Folder == f.Folder }); i >= 0 {
			*k.findings[i] = *f
		} else {
			k.findings = append(k.findings, new(*f))
		}
	}
	if r := e.Recording; r != nil {
		k.recordings, k.searched = append(k.recordings, *r), max(k.searched, r.Ended)
	}
	if e.Program != nil {
		k.program, k.searched = e.Program, k.searched+e.Program.Took
	}
	if e.Run == nil {
		return
	}
	t := *e.Run
	k.runs, k.next, k.searched = append(k.runs, t), max(k.next, t.Number), max(k.searched, t.Ended)
	k.learnPaths(t)
	k.learnPoints(t)
	k.census.add(t.Features)
	k.aim(t.Test, t.Shape, 1)
	if t.outcome() == unknown {
		k.turns.charge(t.Test, t.Shape, wastedTurns)
	}
	for _, name := range traits(t.Test, t.Features) {
		n := k.traits[name]
		if n.runs++; t.outcome() == unknown {
			n.unknown++
		}
		k.traits[name] = n
	}
	k.learnAvoided(t)
}

// inferSignature completes a finding without a signature, from its first run. The journals of older
// releases have that run in the finding's first entry; `with` is nil for later ones.
func (k *knowledge) inferSignature(f *Finding, with *trial) {
	if i := slices.IndexFunc(k.runs, func(t trial) bool { return t.Folder == f.Folder }); i >= 0 {
		with = &k.runs[i]
	}
	first := occurrence{Anomaly: f.Anomaly}
	if with != nil {
		if i := slices.IndexFunc(with.Shown, func(o occurrence) bool { return o.Anomaly == f.Anomaly }); i >= 0 {
			first = with.Shown[i]
		}
	}
	inferred := first.observed()
	f.Signature, f.Present = inferred.Signature, inferred.Present
}

// An avoidance learns which features lead to an anomaly that was found, so that later runs avoid them.
type avoidance struct {
	condition

	anomaly, message string
	workload         string // "" if the anomaly concerns the servers
}

func (k *knowledge) learnAvoided(t trial) {
	var hit []*avoidance
	for _, o := range t.Shown {
		i := slices.IndexFunc(k.findings, func(f *Finding) bool { return f.is(o) })
		if i < 0 {
			continue
		}
		workload := t.Test.Workload
		if k.findings[i].Anywhere {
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
			k.turns[t.Shape]++
		}
	}
}

func (k *knowledge) learnPaths(t trial) {
	for _, p := range t.Paths {
		i := slices.IndexFunc(k.paths, func(o rundir.PathCount) bool { return o.Name == p.Name })
		if i < 0 {
			i, k.paths = len(k.paths), append(k.paths, rundir.PathCount{Name: p.Name, Never: p.Never})
		}
		k.paths[i].Count += p.Count
	}
}

// doubt estimates how likely a test is to end unknown, from the worst of its traits.
func (k *knowledge) doubt(t spec.Test, features []string) (worst float64) {
	for _, name := range traits(t, features) {
		n := k.traits[name]
		worst = max(worst, float64(n.unknown)/float64(n.runs+1))
	}
	return worst
}

// suspicion returns a penalty for a run that is likely to show what was found already. A server that fails
// spoils the whole run. After another anomaly, the run can still show more.
func (k *knowledge) suspicion(features []string) (sum float64) {
	for _, x := range k.avoided {
		if x.workload == "" {
			sum += spoiledPenalty * x.met(features, k.census)
		} else if slices.Contains(features, "workload "+x.workload) {
			sum += repeatedPenalty * x.met(features, k.census)
		}
	}
	return min(sum, 100) // weights must stay above 0
}

func (k *knowledge) count(outcome string) (n int) {
	for _, t := range k.runs {
		if t.outcome() == outcome {
			n++
		}
	}
	return n
}
