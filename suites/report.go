package suites

import (
	"cmp"
	"encoding/json"
	"io"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/fileformat"
)

// Report is the summary of a suite in machine-readable form. The file suite.json contains a Report,
// and `suite --json` prints a list of them.
type Report struct {
	Shard string       `json:"shard"` // such as "2/4"
	Name  string       `json:"name"`
	State State        `json:"state"`
	Seed  uint64       `json:"seed"`
	Cases []CaseReport `json:"cases"`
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

// Report returns the summary in machine-readable form.
func (m Summary) Report() Report {
	r := Report{cmp.Or(m.Suite.Part, "1/1"), m.Suite.Name, m.State(), m.Seed, []CaseReport{}, fileformat.SuiteReport}
	for _, c := range m.Cases {
		test := c.Test
		test.Seed = 0
		k := CaseReport{c.Name, test, c.State, c.Expect.String(), c.Met, c.Need, c.Of, []RunReport{}}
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
