package hunt

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/crash"
	"github.com/faultline-dev/faultline/internal/hunt/random"
	"github.com/faultline-dev/faultline/internal/hunt/requests"
	"github.com/faultline-dev/faultline/internal/hunt/schedules"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// summaryFile has the summary as JSON.
const summaryFile = "hunt.json"

// Summary is the outcome of a hunt.
type Summary struct {
	Format  int    `json:"format"`
	Subject string `json:"subject"`          // the system and its version
	Client  string `json:"client,omitempty"` // the command of a client program
	Seed    uint64 `json:"seed"`
	// Folder is the hunt's folder, and "" for merged hunts. The other folders include it.
	Folder string `json:"folder,omitempty"`
	// Verdict is that of the Conclusion, which also has the exit code, the headline, the rows of a program's
	// tables, and what a valid verdict lacks.
	Verdict     checker.Verdict    `json:"verdict"`
	Conclusion  verdict.Conclusion `json:"conclusion"`
	Interrupted bool               `json:"interrupted,omitempty"`

	// Findings has the bugs, known or not, and Limitations the design limitations of a client program. Those that
	// fail the hunt come first. Unseen lists the accepted findings that have not shown.
	Findings    []findings.Finding  `json:"findings"`
	Limitations []findings.Finding  `json:"limitations,omitempty"`
	Unseen      []findings.Accepted `json:"unseen,omitempty"`
	// Warnings has a sentence for each accepted finding that is too wide, and for a cache whose expiry was not checked.
	Warnings []string `json:"warnings,omitempty"`
	// Limits has all that limits the verdict: the gaps and warnings of the hunt, and those of its runs.
	Limits render.Statements `json:"limits,omitempty"`
	// Program says what a client program guarantees. If it is nil, Untried may say why.
	Program *requests.Report `json:"program,omitempty"`
	Untried string           `json:"untried,omitempty"`
	// Operations says how far the operations that a program declares by itself were tried.
	Operations *schedules.Report `json:"operations,omitempty"`
	// Crashes counts the crash states. NoCrashes says why none, or no more, were tried.
	Crashes   *crash.States `json:"crashes,omitempty"`
	NoCrashes string        `json:"no_crashes,omitempty"`
	// Rounds sums up the runs with rounds. NoRounds says why there were none.
	Rounds   random.Rounds `json:"rounds,omitzero"`
	NoRounds string        `json:"no_rounds,omitempty"`
	// Preflight is what the experiments before the hunt of a user's system have shown.
	Preflight *rundir.Preflight `json:"preflight,omitempty"`
	// NoMembers says why no run could change the members of a cluster.
	NoMembers string `json:"no_members,omitempty"`
	// NoLeader says why no fault could be aimed at the leader.
	NoLeader string `json:"no_leader,omitempty"`
	// UntriedFaults lists the kinds of faults that the hunt could inject, but that no run with a verdict has had.
	UntriedFaults []string `json:"untried_faults,omitempty"`
	// Unsurvived lists the kinds of faults that the system file has ruled out.
	Unsurvived []string `json:"unsurvived,omitempty"`
	// Excused lists the documented behavior that has occurred in random runs.
	Excused []random.Excuse `json:"excused,omitempty"`
	// Spared lists the services of a Compose file on which no fault took effect.
	Spared []string `json:"spared,omitempty"`
	// Coverage says under which faults each workload has had a verdict.
	Coverage []random.Coverage `json:"coverage,omitempty"`
	// Promises lists what the system promises, whether it was tested or not.
	Promises []random.Promise `json:"promises,omitempty"`

	// Searched is how long the search took. Working is the share of this time in which clients worked.
	// Took also includes the examination of the findings.
	Searched time.Duration `json:"searched_ns"`
	Working  float64       `json:"working"`
	Took     time.Duration `json:"took_ns"`
	// Outcomes counts the random runs: valid, unknown, invalid, and documented for those whose anomalies the
	// system documents.
	Outcomes map[string]int     `json:"outcomes"`
	Runs     []random.Tried     `json:"runs"`
	Paths    []rundir.PathCount `json:"paths"`
	Points   []random.Point     `json:"points"`

	// entries accept all its findings.
	entries []findings.Accepted
	// table is the only one of the Conclusion that the reports show. If it is "", they show all but the guarantees.
	table string
}

// summary returns the summary of the hunt in the folder dir.
func (st *state) summary(dir string) Summary {
	r := st.record
	ledger, found := r.Ledger(dir)
	s := Summary{
		Format: search.Format, Subject: r.Subject(), Client: r.Test.Client, Seed: r.Test.Seed, Folder: dir,
		Conclusion: verdict.Conclude(ledger), Interrupted: ledger.Interrupted, Searched: r.Searched(), Took: ledger.Took,
		Findings: []findings.Finding{}, Unseen: r.Unseen(), Rounds: st.runs.Rounds(),
		Crashes: st.crashes.Summary(dir), Excused: st.runs.Excuses(dir), Spared: st.runs.Spared(),
		Promises: st.runs.Promises(), Paths: st.runs.Paths(), Points: st.runs.Points(), Operations: st.operations,
	}
	s.Verdict, s.Preflight, s.Unsurvived = s.Conclusion.Verdict, r.Preflight, r.Unsurvived
	s.NoMembers, s.NoLeader = r.Omitted[random.MemberChanges], r.Omitted[random.LeaderFaults]
	s.Untried, s.NoCrashes, s.NoRounds = r.Omitted[requests.Name], r.Omitted[crash.Name], r.Omitted[random.InRounds]
	s.UntriedFaults = st.runs.UntriedFaults()
	s.Warnings, s.entries = r.Warnings(), r.Entries(r.Subject())
	if slices.ContainsFunc(r.Cases(), func(c findings.Case) bool { return c.IgnoresTTL }) {
		s.Warnings = append(s.Warnings, judge.IgnoredTTL)
	}
	if st.program == nil { // its table of situations says more
		s.Coverage = st.runs.Coverage(r.Required())
	}
	s.Runs, s.Outcomes = st.runs.Runs(dir)
	s.Working = st.runs.Worked().Seconds() / max(1, s.Searched.Seconds())
	for _, f := range found {
		if f.Class == anomaly.Documented {
			s.Limitations = append(s.Limitations, f)
		} else {
			s.Findings = append(s.Findings, f)
		}
	}
	if st.program != nil {
		s.table = onlyTable(*st.program)
		s.Program = requests.Concluded(*st.program, s.Conclusion, found)
	}
	s.Limits = s.limits(r.Limits)
	return s
}

// store writes the summary into the hunt's folder as a page and as JSON, with the entries that accept its findings.
func (st *state) store(dir string) (Summary, error) {
	s := st.summary(dir)
	var page bytes.Buffer
	text, err := json.MarshalIndent(s, "", "  ")
	if err := errors.Join(err, s.WriteHTML(&page, dir)); err != nil {
		return s, err
	}
	files := map[string][]byte{pageFile: page.Bytes(), summaryFile: text, findings.KnownFile: findings.KnownText(s.entries)}
	for name, content := range files {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, name), content, 0o644))
	}
	return s, err
}

// Headline says what the hunt has found.
func (s Summary) Headline() string { return s.Conclusion.Headline }
