package hunt

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/rundir"
)

// A trial is what one run has shown.
type trial struct {
	Number   int             `json:"number"`
	Test     spec.Test       `json:"test"`
	Shape    string          `json:"shape,omitempty"`
	Features []string        `json:"features"`
	Verdict  checker.Verdict `json:"verdict"`
	Why      string          `json:"why,omitempty"`
	// Anomalies are the names of the anomalies that the system does not document, the most serious first.
	Anomalies []string `json:"anomalies,omitempty"`
	// Excuses explain the other anomalies.
	Excuses []rundir.Explanation `json:"excuses,omitempty"`
	// Shown describes the Anomalies. Older releases have stored only Messages, by anomaly.
	Shown    []occurrence      `json:"shown,omitempty"`
	Messages map[string]string `json:"messages,omitempty"`
	// Folder is relative to the hunt's folder; "" if it was removed.
	Folder string `json:"folder,omitempty"`
	// Took is the whole time of the run, and Working that of its operations. These began at Began. Began and
	// Ended count from the start of the hunt.
	Took    time.Duration `json:"took_ns"`
	Working time.Duration `json:"working_ns"`
	Began   time.Duration `json:"began_ns"`
	Ended   time.Duration `json:"ended_ns"`
	// Startup is the time from the creation of the nodes until the operations, and Boot that from their start.
	Startup time.Duration `json:"startup_ns,omitempty"`
	Boot    time.Duration `json:"boot_ns,omitempty"`
	// Succeeded counts the operations that were ok.
	Succeeded int `json:"succeeded"`
	// Spared lists the services on which no fault took effect.
	Spared []string `json:"spared,omitempty"`
	// Promises are those that the run was meant to test.
	Promises []Promise `json:"promises,omitempty"`
	// Operations lists the kinds of operations.
	Operations []string           `json:"operations,omitempty"`
	Paths      []rundir.PathCount `json:"paths,omitempty"`
	Calls      []rundir.Calls     `json:"calls,omitempty"`
	Strikes    []strike           `json:"strikes,omitempty"`
}

// A strike is a fault that was aimed at a crash point.
type strike struct {
	Op    string `json:"op"`
	Path  string `json:"path"`
	Fault string `json:"fault,omitempty"`
	// File is the file at which the trigger has fired, or "".
	File string `json:"file,omitempty"`
}

// The outcomes of a run.
const (
	valid      = "valid"
	unknown    = "unknown"
	documented = "documented"
	invalid    = "invalid"
)

func (t trial) outcome() string {
	if t.Verdict == checker.Invalid && t.Anomalies == nil {
		return documented
	}
	return t.Verdict.String()
}

func (t trial) startup() time.Duration { return t.Startup }

// sprintTime returns how long a sprint would have needed for sprintOps operations; 0 for other runs.
func (t trial) sprintTime() time.Duration {
	if t.Test.Rate != spec.NoLimit || t.Succeeded == 0 {
		return 0
	}
	return t.Working * sprintOps / time.Duration(t.Succeeded)
}

// bootOfThree scales Boot down to three nodes, since those of a large cluster slow each other down.
func (t trial) bootOfThree() time.Duration { return t.Boot * 3 / time.Duration(max(3, t.Test.Nodes)) }

// observe returns what the run of j has shown. failed is the error of the run.
func observe(j job.Job, o runner.Outcome, failed error) trial {
	t := trial{
		Test: j.Given(), Features: features(j), Verdict: o.Verdict, Anomalies: undocumented(o.Results), Excuses: excuses(o.Results),
		Shown: occurrences(o.Results, o.Folder), Succeeded: o.Ops.OK,
		Working: min(o.Duration, j.Test().Time), Operations: slices.Sorted(maps.Keys(o.Ops.ByF)), Paths: o.Paths, Calls: recordedCalls(o.Folder),
	}
	switch {
	case o.Verdict == checker.Invalid:
	case failed != nil:
		t.Verdict, t.Why = checker.Unknown, failed.Error()
	case o.Verdict != checker.Valid:
		t.Why = o.Why()
	}
	t.Promises = promisesOf(j)
	t.Why = oneLine(t.Why)
	t.Spared = sparedIn(j, o.Results)
	for _, s := range executed(o.Folder).Steps {
		if trap, file := s.When.Trap(); file && s.Done != nil {
			t.Strikes = append(t.Strikes, strike{trap.Op, trap.Path, s.Spec().String(), s.Done.Event})
		}
	}
	t.Features = slices.DeleteFunc(t.Features, func(f string) bool { // a strike that has missed has caused nothing
		return strings.HasPrefix(f, "strike ") && !t.hit(f)
	})
	return t
}

// hit reports whether the strike with this feature has fired.
func (t trial) hit(feature string) bool {
	return slices.ContainsFunc(t.Strikes, func(s strike) bool { return s.File != "" && strikeFeature(s.Op, s.Path) == feature })
}

// executed returns the schedule that a run has stored, with the results of its steps.
func executed(folder string) (p nemesis.Plan) {
	if f, err := rundir.Open(folder); folder != "" && err == nil {
		if b, err := f.Plan(); err == nil {
			_ = p.UnmarshalJSON(b) // the run has just written it
		}
	}
	return p
}

// schedule returns the schedule of a test that the hunt has drawn.
func schedule(t spec.Test) (p nemesis.Plan) {
	_ = p.UnmarshalJSON([]byte(t.Plan)) // an unreadable one has no steps
	return p
}
