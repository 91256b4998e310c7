package suites

import (
	"cmp"
	"encoding/json"
	"io"
	"slices"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/fileformat"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/render"
)

// Report is the summary of a suite in machine-readable form. The file suite.json contains a Report,
// and `suite --json` prints a list of them.
type Report struct {
	Shard string       `json:"shard"` // such as "2/4"
	Name  string       `json:"name"`
	State State        `json:"state"`
	Seed  uint64       `json:"seed"`
	Cases []CaseReport `json:"cases"`
	// Situations are the rows of the table of a deployment.
	Situations []SituationReport `json:"situations,omitempty"`
	// Format is the number of the JSON format. A report without it has format 1.
	Format int `json:"format,omitempty"`
}

// CaseReport is the part of a Report about one case.
type CaseReport struct {
	Name string `json:"name"`
	// Test is the test without its seed.
	Test   faultline.Test `json:"test"`
	State  State          `json:"state"`
	Expect string         `json:"expect"`
	Met    int            `json:"met"`
	Need   int            `json:"need"`
	Of     int            `json:"of"`
	Runs   []RunReport    `json:"runs"`
	// KnownBugs has the references of the bugs that have made the case Known.
	KnownBugs []string `json:"known_bugs,omitempty"`
	// Workloads has the result of each workload, if the case expects documented behaviour.
	Workloads []Cell `json:"workloads,omitempty"`
	// Limits has the warnings about the whole suite, and what limits the verdicts of the runs.
	Limits render.Statements `json:"limits,omitempty"`
}

// RunReport is the part of a CaseReport about one run.
type RunReport struct {
	Seed      uint64          `json:"seed"`
	State     State           `json:"state"`
	Verdict   checker.Verdict `json:"verdict"`
	Anomalies map[string]int  `json:"anomalies"`
	Run       string          `json:"run"`
	Error     string          `json:"error,omitempty"`
	Why       string          `json:"why,omitempty"` // the reason why the run was not as expected
	Took      time.Duration   `json:"took_ns"`
	Tries     []Try           `json:"tries,omitempty"` // earlier attempts, whose verdict was unknown
}

// SituationReport is the part of a Report about one situation of a deployment.
type SituationReport struct {
	Name string `json:"name"`
	// Result is the word in the table: PASS, KNOWN, FAIL, UNKNOWN, ERROR or NOT RUN.
	Result string `json:"result"`
	// LostWrites counts those of the run. Loss is the most seconds of writes that one fault has lost, and LostOldest is
	// set if nothing limits that.
	LostWrites int           `json:"lost_writes"`
	Loss       time.Duration `json:"loss_ns"`
	LostOldest bool          `json:"lost_oldest"`
	// Outage is the longest one. OutageEnding is "until it is back", "until repaired" or "does not end" if the servers
	// have not ended some outage themselves.
	Outage       time.Duration `json:"outage_ns"`
	OutageEnding string        `json:"outage_ending,omitempty"`
	Risks        []RiskReport  `json:"risks"`
	// Notes are the sentences below the table, with the advice.
	Notes []string `json:"notes,omitempty"`
}

// RiskReport is a risk of a situation, with the Damage and the Cause of known-risks.yaml.
type RiskReport struct {
	Damage   string `json:"damage"`
	Cause    string `json:"cause,omitempty"`
	Accepted bool   `json:"accepted"`
}

func (m Summary) situationReports() (all []SituationReport) {
	for _, r := range m.situationRows() {
		if r.Untested != "" {
			r.Notes = slices.Insert(r.Notes, 0, r.Untested)
		}
		loss, outage := r.measured.Loss, r.measured.Outage
		own := SituationReport{
			Name: r.Name, Result: r.State.Label(), LostWrites: loss.Writes, Loss: loss.Time, LostOldest: loss.HasOldest,
			Outage: outage.Length, OutageEnding: string(outage.Ending), Risks: []RiskReport{}, Notes: r.Notes,
		}
		for _, risk := range r.measured.Risks {
			own.Risks = append(own.Risks, RiskReport{string(risk.Damage), risk.Cause, m.Suite.survey.known.New(risk) == nil})
		}
		all = append(all, own)
	}
	return all
}

// Report returns the summary in machine-readable form.
func (m Summary) Report() Report {
	r := Report{cmp.Or(m.Suite.Part, "1/1"), m.Suite.Name, m.State(), m.Seed, []CaseReport{}, m.situationReports(), fileformat.SuiteReport}
	for _, c := range m.Cases {
		test := spec.WithoutSeed(c.Test)
		k := CaseReport{c.Name, test, c.State, c.Expect.String(), c.Met, c.Need, c.Of, []RunReport{}, c.allowedBugs(), nil, slices.Concat(m.warnings(), c.Limits)}
		if c.Expect.Documented {
			k.Workloads = c.cells()
		}
		for _, o := range c.Runs {
			k.Runs = append(k.Runs, RunReport{o.Seed, o.State, o.Results.Verdict, o.Results.AnomalyCounts(), o.Folder, o.Error, o.Why(c.Expect), o.Took, o.Tries})
		}
		r.Cases = append(r.Cases, k)
	}
	return r
}

// WriteJSON writes the summary as JSON, in the form of a Report.
func (m Summary) WriteJSON(w io.Writer) error {
	e := json.NewEncoder(w)
	e.SetIndent("", "  ")
	return e.Encode(m.Report())
}
