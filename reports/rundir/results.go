// Package rundir reads and writes the folders of runs. Such a folder contains the configuration of
// a run (test.json), the history, the nodes' logs and the verdict (results.json):
//
//	folder, err := rundir.Open("runs/latest")
//	...
//	results, err := folder.Results()
//	...
//	fmt.Println(results.System, results.Verdict, results.AnomalyCounts())
//
// A folder may come from an untrusted source, so only regular files inside it are read. For
// rendering a run, see package reports.
package rundir

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/history/actors"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// Results is the content of results.json: the run's configuration, verdict and findings.
type Results struct {
	Format  int             `json:"format"`
	Verdict checker.Verdict `json:"verdict"`
	// Reason explains an unknown verdict.
	Reason string `json:"reason,omitempty"`
	// Error is the reason why the system could not be tested. If Error is set, the verdict cannot
	// be valid.
	Error    string   `json:"error,omitempty"`
	Run      string   `json:"run,omitempty"` // name of the run's folder
	System   string   `json:"system"`
	Version  string   `json:"version"`
	Image    string   `json:"image,omitempty"`  // given with --image
	Binary   string   `json:"binary,omitempty"` // given with --binary
	Client   string   `json:"client,omitempty"` // the command given with --client
	Bug      string   `json:"bug,omitempty"`    // name of the planted bug
	BugDoc   string   `json:"bug_doc,omitempty"`
	Workload string   `json:"workload"`
	Nemesis  []string `json:"nemesis"`
	// Workloads is set if the run has several. Workload then lists their names, and the counts are their sums.
	Workloads []WorkloadResult `json:"workloads,omitempty"`
	// Drawn lists the names of the options that were chosen at random rather than by the user. It
	// includes DrawnFaults if the faults were random too.
	Drawn []string `json:"drawn,omitempty"`
	// Options contains the given options of the system, the workload and the faults.
	Options map[string]string `json:"options,omitempty"`
	// Settings contains the system's modes, such as reads=local, including the defaults.
	Settings map[string]string `json:"settings,omitempty"`
	// Assumed is About.Assumed of the test.
	Assumed []string `json:"assumed,omitempty"`
	On      string   `json:"on"`
	// Seed has at most 53 bits, since many JSON readers cannot represent greater integers exactly.
	Seed        uint64        `json:"seed"`
	Nodes       int           `json:"nodes"`
	Concurrency int           `json:"concurrency"`
	Started     time.Time     `json:"started,omitzero"`
	Duration    time.Duration `json:"duration_ns"`
	Ops         Ops           `json:"ops"`
	Checks      []Check       `json:"checks"`
	// Anomalies contains a few examples of each kind of anomaly, beginning with the easiest to
	// understand.
	Anomalies []Anomaly `json:"anomalies"`
	// Causes describes documented behavior that has occurred in this run, and can explain its verdict.
	Causes []string `json:"causes,omitempty"`
	// Explanations says which anomalies these causes and known bugs explain, and why.
	Explanations []Explanation `json:"explanations,omitempty"`
	// Rollbacks says which operations the crashes and fail-overs of the run were allowed to undo.
	Rollbacks []replication.Rollback `json:"rollbacks,omitempty"`
	// Classes counts all anomalies by their class, the worst first. It is empty for a history from another tool.
	Classes []ClassCount `json:"classes,omitempty"`
	// Limitations are design limitations of a client program that its promise allows. They do not affect the verdict.
	Limitations []Anomaly `json:"limitations,omitempty"`
	// Notes says what the check assumed or ignored in a history from another tool.
	Notes []string `json:"notes,omitempty"`
	// Warnings says what the verdict of a run does not cover, such as tracebacks in the nodes' logs.
	Warnings []string `json:"warnings,omitempty"`
	// Damage has the Violations. It is nil in formats 1 to 7, and during a check. Located is then what all anomalies
	// of each name have shown, if LocateAll has looked at them.
	Damage  map[string]Damage `json:"damage,omitempty"`
	Located map[string]Damage `json:"-"`
	// Totals counts the anomalies by name, including those omitted from Anomalies.
	Totals       map[string]checker.Total   `json:"totals"`
	Ladder       map[string]checker.Verdict `json:"ladder"`
	Availability Availability               `json:"availability"`
	// Outages is nil if no client of a healthy majority tried to write, and in formats 1 to 4.
	Outages *outages.Report `json:"outages,omitempty"`
	// Consistency is nil unless the run has registers, caches, sets or counters.
	Consistency *Consistency `json:"consistency,omitempty"`
	// Porcupine is nil if Porcupine has given no second opinion.
	Porcupine *SecondOpinion `json:"porcupine,omitempty"`
	// Power is the coverage of the run: whether it exercised enough to find a bug.
	Power  coverage.Detail `json:"power"`
	Faults []Fault         `json:"faults"`
	// Paths counts how often rarely used parts of the system have run. It is empty if that is
	// unknown, for example because the run has no logs.
	Paths []PathCount `json:"paths,omitempty"`
	// Ways are those across which the workload was tested. With several workloads, each has its own.
	Ways []way.Tested `json:"ways,omitempty"`
	// Occurred names the ways in which state has travelled, also if no client has read it afterwards.
	Occurred []string `json:"occurred,omitempty"`
	// Elections has those that the nodes have logged during the run, in order.
	Elections []replication.Election `json:"elections,omitempty"`
	// Guarded is set if a safeguard of the system, such as WAIT, had to stop a write.
	Guarded bool `json:"guarded,omitempty"`
	// Rounds has the rounds that were played, if the schedule has rounds.
	Rounds []Round `json:"rounds,omitempty"`
	// Exchanges is the transcript of a scenario.
	Exchanges []Exchange `json:"exchanges,omitempty"`
	// CrashState is that of the test.
	CrashState *CrashState `json:"crash_state,omitempty"`
	// FirstStart is that of the test.
	FirstStart bool `json:"first_start,omitempty"`
	// NoHits and IgnoresTTL are those of the test.
	NoHits     bool `json:"no_hits,omitempty"`
	IgnoresTTL bool `json:"ignores_ttl,omitempty"`
	// Load is nil for simulated runs, and in format 1.
	Load *Load `json:"load,omitempty"`
	// Failover is About.Failover of the test.
	Failover time.Duration `json:"failover_ns,omitempty"`
	// Failovers is that of the test.
	Failovers *int `json:"failovers,omitempty"`
	// Preflight is that of the test.
	Preflight *Preflight `json:"preflight,omitempty"`
	// Doubt is set if anomalies depend on the meaning of an error.
	Doubt *Doubt `json:"doubt,omitempty"`
	// Reproduce is the command that repeats the run.
	Reproduce string `json:"reproduce"`
	// LeftOut is the number of list entries that were omitted to limit the size of results.json.
	LeftOut int `json:"left_out,omitempty"`
}

// DrawnFaults in Results.Drawn means that the faults were chosen at random.
const DrawnFaults = "nemesis"

// FailoverOption is the option with the duration of a fail-over. It is usually measured, and so differs between
// runs of the same configuration.
const FailoverOption = "failover-time"

// Check is the result of one checker, without its anomalies.
type Check struct {
	Checker   string             `json:"checker"`
	Engine    string             `json:"engine"`
	Verdict   checker.Verdict    `json:"verdict"`
	Ops       int                `json:"ops"`
	Duration  time.Duration      `json:"duration_ns"`
	PeakBytes int64              `json:"peak_bytes"`
	Reason    string             `json:"reason"`
	Figures   map[string]float64 `json:"figures,omitempty"`
	Detail    json.RawMessage    `json:"detail,omitempty"`
	// TimedOut is set if the verdict is unknown, and the check's time was over.
	TimedOut bool `json:"timed_out,omitempty"`
}

// Anomaly is an anomaly with the name of the checker that found it.
type Anomaly struct {
	checker.Anomaly
	Checker string `json:"checker,omitempty"`
	// Workload is set in the results of a run with several. Ops then refers to the history of that workload.
	Workload string `json:"workload,omitempty"`
	// Documented is set if a weakness that the system documents has occurred, and explains the anomaly.
	Documented bool `json:"documented,omitempty"`
	// Remains is set during a check if neither a rollback nor the lag of a replica can explain the anomaly.
	Remains bool `json:"-"`
	// Class is "bug", "known bug" or "documented". It is "" in a history from another tool.
	Class string `json:"class,omitempty"`
	// Reference identifies a known bug. Cause names what has caused a documented anomaly, such as "failover".
	Reference string `json:"reference,omitempty"`
	Cause     string `json:"cause,omitempty"`
	// Guarantee names what a client program has failed to guarantee in a scenario. Follows is set if the anomaly
	// is only the consequence of another one.
	Guarantee string `json:"guarantee,omitempty"`
	Follows   bool   `json:"follows,omitempty"`
	// Node has given the wrong answer. It is "" if no single answer is to blame, or if its node is unknown.
	Node string `json:"node,omitempty"`
	// Acknowledged is set if a lost write had succeeded, and Writer is then the node that has acknowledged it, or "".
	Acknowledged bool   `json:"acknowledged,omitempty"`
	Writer       string `json:"writer,omitempty"`
	// Called is set for reports, to the name by which they call the anomaly.
	Called string `json:"-"`
}

// Fault describes a fault that was injected during the run.
type Fault struct {
	ID      string        `json:"id,omitempty"`
	Fault   string        `json:"fault"`
	Targets []string      `json:"targets"`
	Start   time.Duration `json:"start_ns"`
	// End is the time at which the fault was reverted; 0 if the history does not contain this time.
	End time.Duration `json:"end_ns"`
	// Bit is true if a measurement showed that the fault took effect. Healed is true if a
	// measurement showed that it was reverted.
	Bit bool `json:"bit"`
	// Relevant is false if the fault took effect, but cannot have influenced the system. For
	// example, the system may never read the clock that the fault has changed.
	Relevant *bool `json:"relevant,omitempty"`
	Healed   bool  `json:"healed"`
	Evidence any   `json:"evidence"`
	// Gone is what was measured after the fault was reverted. Evidence is what was measured during
	// the fault.
	Gone any `json:"gone,omitempty"`
	// Task is the maintenance task that the fault has repeated, such as compact, or the variant of the
	// fault "client", or "".
	Task string `json:"task,omitempty"`
}

// Add adds the result of a checker to the results: its summary, its anomalies and its verdict.
func (r *Results) Add(res checker.Result) error {
	c := Check{
		Checker: res.Checker, Engine: res.Engine, Verdict: res.Verdict, Ops: res.Ops,
		Duration: res.Duration, PeakBytes: res.PeakBytes, Reason: res.Reason, Figures: res.Figures, TimedOut: res.TimedOut,
	}
	if len(r.Checks) == 0 {
		r.Verdict = res.Verdict
	} else {
		r.Verdict = checker.Merge(r.Verdict, res.Verdict)
	}
	for _, a := range res.Anomalies {
		r.Anomalies = append(r.Anomalies, Anomaly{Anomaly: a, Checker: res.Checker})
	}
	if len(res.Count()) > 0 {
		r.Damage = nil
	}
	if r.Totals == nil {
		r.Totals = map[string]checker.Total{}
	}
	for name, t := range res.Count() { // two checkers may find the same anomalies, so take the maximum, not the sum
		was := r.Totals[name]
		r.Totals[name] = checker.Total{Count: max(was.Count, t.Count), Keys: max(was.Keys, t.Keys)}
	}
	r.sort()
	detail, err := r.take(res)
	c.Detail = detail
	r.Checks = append(r.Checks, c)
	return err
}

// sort sorts the anomalies: the most serious first, then the most frequent, then those with the
// fewest operations.
func (r *Results) sort() {
	operations := func(a Anomaly) int { return cmp.Or(len(a.Ops), math.MaxInt) }
	slices.SortStableFunc(r.Anomalies, func(a, b Anomaly) int {
		return cmp.Or(
			cmp.Compare(checker.Severity(b.Name), checker.Severity(a.Name)),
			cmp.Compare(r.Totals[b.Name].Count, r.Totals[a.Name].Count),
			cmp.Compare(a.Name, b.Name),
			cmp.Compare(operations(a), operations(b)),
			cmp.Compare(a.Time, b.Time),
		)
	})
}

// take extracts coverage data and consistency-model verdicts from res.Detail into r. It returns
// res.Detail as JSON, except for coverage data, which is stored only in r.Power.
func (r *Results) take(res checker.Result) (json.RawMessage, error) {
	if res.Detail == nil {
		return nil, nil
	}
	if d, ok := res.Detail.(coverage.Detail); ok {
		r.Power = d
		return nil, nil
	}
	b, err := json.Marshal(res.Detail)
	if err != nil {
		return nil, fmt.Errorf("cannot encode the results of checker %s: %w", res.Checker, err)
	}
	if verdicts := ratedModels(res.Detail, b); len(verdicts) > 0 {
		if r.Ladder == nil {
			r.Ladder = map[string]checker.Verdict{}
		}
		maps.Copy(r.Ladder, verdicts)
	}
	return b, nil
}

// ratedModels returns the verdicts on consistency models in a checker's detail.
func ratedModels(detail any, encoded []byte) map[string]checker.Verdict {
	switch d := detail.(type) {
	case consistency.Results:
		return d.Verdicts
	case txn.Results:
		return d.Verdicts
	}
	var own consistency.Results // a user's checker may have its own type, with the same JSON
	if json.Unmarshal(encoded, &own) != nil {
		return nil
	}
	return own.Verdicts
}

// Names returns what all sentences and pictures call the clients of the run.
func (r *Results) Names() actors.Names {
	return actors.Names{Clients: max(0, r.Concurrency), Letters: len(r.Exchanges) > 0}
}

// AnomalyCounts returns the number of anomalies by name.
func (r *Results) AnomalyCounts() map[string]int {
	n := map[string]int{}
	for name, t := range r.Count() {
		n[name] = t.Count
	}
	return n
}

// Found returns the sum of all Violations.
func (r *Results) Found() int {
	n := 0
	for _, t := range r.Violations() {
		n += t.Count
	}
	return n
}

// Count returns the number of anomalies by name. If Totals lacks a name, it counts the entries in Anomalies.
func (r *Results) Count() map[string]checker.Total {
	described := make([]checker.Anomaly, len(r.Anomalies))
	for i, a := range r.Anomalies {
		described[i] = a.Anomaly
	}
	return checker.Result{Anomalies: described, Totals: r.Totals}.Count()
}

// Kind returns the configuration of a run as text: "raft register partition+kill on sim". Runs with
// the same text can be compared.
func (r *Results) Kind() string {
	system := r.System
	if r.Bug != "" {
		system += "!" + r.Bug
	}
	faults := cmp.Or(strings.Join(r.RequestedFaults(), "+"), "none")
	if slices.Contains(r.Drawn, DrawnFaults) {
		faults = "random-faults"
	}
	words := []string{system, r.Workload, faults, "on " + r.On}
	for _, k := range slices.Sorted(maps.Keys(r.Options)) {
		if !slices.Contains(r.Drawn, k) && k != FailoverOption {
			words = append(words, k+"="+r.Options[k])
		}
	}
	return strings.Join(words, " ")
}

// RequestedFaults returns the names of the faults in Nemesis. An entry of Nemesis may contain
// several names, separated by commas.
func (r *Results) RequestedFaults() []string {
	var names []string
	for n := range strings.SplitSeq(strings.Join(r.Nemesis, ","), ",") {
		if n != "" && n != "none" {
			names = append(names, n)
		}
	}
	return names
}

// maxMissing is the maximum number of coverage gaps listed by Results.Why.
const maxMissing = 2

// Why returns the main reason for an unknown verdict.
func (r *Results) Why() string {
	switch missing := r.Power.Missing; {
	case r.Reason != "":
		return r.Reason
	case r.Ops.Total > 0 && r.Ops.OK == 0:
		return "no operation succeeded"
	case len(missing) > maxMissing:
		return strings.Join(missing[:maxMissing], "; ") + "; and " + phrase.Plural(len(missing)-maxMissing, "more reason")
	case len(missing) > 0:
		return strings.Join(missing, "; ")
	}
	for _, c := range r.Checks {
		if c.Verdict == checker.Unknown && c.Reason != "" {
			return c.Checker + ": " + c.Reason
		}
	}
	return "no checker reached a verdict"
}
