package hunt

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/engine/guarantees"
	"github.com/faultline-dev/faultline/rundir"
)

// Summary is the outcome of a hunt.
type Summary struct {
	Format  int    `json:"format"`
	Subject string `json:"subject"`          // the system and its version
	Client  string `json:"client,omitempty"` // the command of a client program
	Seed    uint64 `json:"seed"`
	// Folder is the hunt's folder, and "" for merged hunts. The other folders include it.
	Folder string `json:"folder,omitempty"`
	// Verdict is invalid with a finding that is not accepted, or if a client program broke its promise
	// for a documented reason. Otherwise it is valid if some run was valid, or else unknown.
	Verdict     checker.Verdict `json:"verdict"`
	Interrupted bool            `json:"interrupted,omitempty"`
	// Findings has the new ones first. Unseen lists the accepted findings that have not shown.
	Findings []Finding  `json:"findings"`
	Unseen   []Accepted `json:"unseen,omitempty"`
	// Program says what a client program guarantees. If it is nil, Untried may say why.
	Program *guarantees.Report `json:"program,omitempty"`
	Untried string             `json:"untried,omitempty"`
	// Crashes counts the crash states. NoCrashes says why none, or no more, were tried.
	Crashes   *CrashStates `json:"crashes,omitempty"`
	NoCrashes string       `json:"no_crashes,omitempty"`
	// Excused lists the documented weaknesses that have occurred.
	Excused []Excuse `json:"excused,omitempty"`
	// Spared lists the services of a Compose file on which no fault took effect.
	Spared []string `json:"spared,omitempty"`
	// Promises lists what the system promises, whether it was tested or not.
	Promises []Promise `json:"promises,omitempty"`
	// Searched is how long the search took. Working is the share of this time in which clients worked.
	Searched time.Duration `json:"searched_ns"`
	Working  float64       `json:"working"`
	// Outcomes counts the runs: valid, unknown, invalid, and documented for those whose anomalies the
	// system documents.
	Outcomes map[string]int     `json:"outcomes"`
	Runs     []Tried            `json:"runs"`
	Paths    []rundir.PathCount `json:"paths"`
	Points   []Point            `json:"points"`
}

// Tried describes one run of a hunt.
type Tried struct {
	Number   int    `json:"number"`
	Outcome  string `json:"outcome"`
	Why      string `json:"why,omitempty"` // the anomalies, or the reason for unknown
	Workload string `json:"workload"`
	Nodes    int    `json:"nodes"`
	Faults   string `json:"faults"`
	Folder   string `json:"folder,omitempty"`
}

// A Point is a crash point: one kind of file operation. Struck counts the faults that have hit it.
type Point struct {
	Op     string `json:"op"`
	Path   string `json:"path"`
	Calls  int    `json:"calls"`
	Struck int    `json:"struck"`
}

func (k *knowledge) summary(dir string) Summary {
	s := Summary{
		Format: format, Subject: k.subject(), Seed: k.start.Test.Seed, Folder: dir, Verdict: checker.Unknown, Searched: k.searched,
		Outcomes: map[string]int{}, Runs: []Tried{}, Paths: append([]rundir.PathCount{}, k.paths...), Points: []Point{},
	}
	s.Client, s.Spared = k.start.Test.Client, k.spared()
	for _, t := range k.runs {
		s.Outcomes[t.outcome()]++
		s.Runs = append(s.Runs, t.tried(dir))
	}
	s.Promises = k.promises()
	s.Working = k.worked().Seconds() / max(1, k.searched.Seconds())
	s.Findings, s.Unseen = k.grouped(dir), k.unseen()
	for _, p := range k.points {
		if !k.stray(p) {
			s.Points = append(s.Points, p.Point)
		}
	}
	slices.SortStableFunc(s.Points, func(a, b Point) int { return cmp.Compare(a.Calls, b.Calls) })
	s.Excused, s.Program, s.Untried = k.excuses(dir), within(dir, k.program), k.untried
	s.Crashes, s.NoCrashes = k.summarizeCrashes(dir), k.noCrashes
	switch {
	case s.count(statusAccepted) < len(s.Findings), k.start.Test.Client != "" && s.Outcomes[documented] > 0:
		s.Verdict = checker.Invalid
	case s.Program != nil:
		s.Verdict = s.programVerdict()
	case s.Outcomes[valid] > 0, s.Crashes != nil && s.Crashes.Outcomes[valid] > 0:
		s.Verdict = checker.Valid
	}
	return s
}

// worked returns for how long the clients of at least one run worked.
func (k *knowledge) worked() (sum time.Duration) {
	var until time.Duration
	for _, t := range slices.SortedFunc(slices.Values(k.runs), func(a, b trial) int { return cmp.Compare(a.Began, b.Began) }) {
		sum += max(0, t.Began+t.Working-max(until, t.Began))
		until = max(until, t.Began+t.Working)
	}
	return sum
}

func (t trial) tried(dir string) Tried {
	r := Tried{Number: t.Number, Outcome: t.outcome(), Why: cmp.Or(strings.Join(t.Anomalies, ", "), t.Why), Workload: t.Test.Workload, Nodes: t.Test.Nodes}
	r.Folder = t.run(dir)
	if t.outcome() == documented && t.Excuses != nil {
		r.Why = strings.TrimSuffix(t.Excuses[0].Anomaly+": "+t.Excuses[0].Evidence, ": ")
	}
	var faults []string
	for _, s := range schedule(t.Test).Steps {
		name := s.Spec().String()
		if trap, file := s.When.Trap(); file {
			if !t.hit(strikeFeature(trap.Op, trap.Path)) {
				continue
			}
			name += " at " + trap.Op + " " + path.Base(cmp.Or(trap.Path, "*"))
		}
		if !slices.Contains(faults, name) {
			faults = append(faults, name)
		}
	}
	r.Faults = cmp.Or(strings.Join(faults, ", "), "no faults")
	return r
}

// progress returns the line for a run that has just ended. found are the findings that it has added.
func (k *knowledge) progress(t trial, found []Finding, of time.Duration) string {
	r := t.tried("")
	line := fmt.Sprintf("%6v of %v  %-10s  %s, %s: %s", t.Ended.Round(time.Second), of, r.Outcome, r.Workload, phrase.Plural(r.Nodes, "node"), r.Faults)
	lines := []string{line}
	for _, f := range found {
		lines = append(lines, k.announce(f))
	}
	if len(found) == 0 && r.Why != "" {
		lines = append(lines, r.Why)
	}
	return strings.Join(lines, "\n    ")
}

// Headline says what the hunt has found.
func (s Summary) Headline() string {
	found := "no findings"
	if len(s.Findings) > 0 {
		found = phrase.Plural(len(s.Findings), "finding") + s.statuses()
	} else if s.Verdict == checker.Invalid {
		found = "the program broke its promise, but no mistake was proved"
	}
	runs := len(s.Runs)
	if p := s.Program; p != nil {
		runs += p.Runs
	}
	var effort []string
	if runs > 0 || s.Crashes == nil {
		effort = append(effort, phrase.Plural(runs, "run"))
	}
	if s.Crashes != nil {
		effort = append(effort, phrase.Plural(s.Crashes.Tried, "crash state"))
	}
	effort = append(effort, s.Searched.Round(time.Second).String())
	return fmt.Sprintf("%s: %s in %s", tested(s.Client, s.Subject), found, phrase.List(effort))
}

// count returns the number of findings with a status.
func (s Summary) count(status string) (n int) {
	for _, f := range s.Findings {
		if f.Status == status {
			n++
		}
	}
	return n
}

// statuses returns a text such as " (1 new, 2 known)", or "" if all findings are new.
func (s Summary) statuses() string {
	if s.count(statusNew) == len(s.Findings) {
		return ""
	}
	var parts []string
	for _, status := range []string{statusNew, statusKnown, statusAccepted} {
		if n := s.count(status); n > 0 {
			parts = append(parts, fmt.Sprint(n, " ", status))
		}
	}
	return " (" + strings.Join(parts, ", ") + ")"
}

// tested names what a finding is about. With a client program, that is rarely the system.
func tested(client, system string) string {
	if client == "" {
		return system
	}
	return client + " on " + system
}

// OfRuns returns the findings of the random runs.
func (s Summary) OfRuns() []Finding {
	return slices.DeleteFunc(slices.Clone(s.Findings), func(f Finding) bool { return f.Guarantee != "" })
}

// Reach returns sentences on what the hunt has tested, and what not.
func (s Summary) Reach() (lines []string) {
	if s.Program != nil {
		lines = s.Program.Reach()
	} else if s.Untried != "" {
		lines = []string{"Not tried: the program's requests one by one; " + s.Untried + "."}
	}
	lines = append(lines, s.reachOfCrashes()...)
	if s.Program == nil && s.Crashes == nil || len(s.Runs) > 0 {
		lines = append(lines, s.reachOfRuns()...)
	}
	for _, a := range s.Unseen {
		lines = append(lines, "Accepted, but not seen: "+a.String()+".")
	}
	if s.Interrupted {
		lines = append(lines, "The hunt was interrupted; --resume continues it.")
	}
	return lines
}

func (s Summary) reachOfRuns() []string {
	var counts, never []string
	for _, outcome := range slices.Sorted(maps.Keys(s.Outcomes)) {
		counts = append(counts, fmt.Sprintf("%d %s", s.Outcomes[outcome], strings.Replace(outcome, documented, "with documented weaknesses", 1)))
	}
	if s.Program != nil { // the servers' paths say little about it
		return []string{"Random runs: " + strings.Join(counts, ", ") + "."}
	}
	lines := []string{fmt.Sprintf("Runs: %s. Clients worked for %.0f %% of the time.", cmp.Or(strings.Join(counts, ", "), "none"), 100*s.Working)}
	lines = append(lines, s.reachOfPromises()...)
	if struck := slices.DeleteFunc(slices.Clone(s.Points), func(p Point) bool { return p.Struck == 0 }); len(s.Points) > 0 {
		lines = append(lines, fmt.Sprintf("Struck %d of %s.", len(struck), phrase.Plural(len(s.Points), "crash point")))
	} else {
		lines = append(lines, "Saw no crash points; they need nodes in containers that write to their data folder, and a hunt without --nemesis.")
	}
	for _, p := range s.Paths {
		if p.Count == 0 {
			never = append(never, p.Never)
		}
	}
	if len(s.Paths) > 0 {
		lines = append(lines, fmt.Sprintf("Reached %d of %s.", len(s.Paths)-len(never), phrase.Plural(len(s.Paths), "path")))
	}
	if len(s.Spared) > 0 {
		lines = append(lines, "No fault took effect on: "+strings.Join(s.Spared, ", ")+".")
	}
	if never != nil {
		lines = append(lines, "Not exercised: "+strings.Join(never, ", ")+".")
	}
	return lines
}
