package requests

import (
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// An Answer says whether code gives a guarantee. JSON has these words; the table of situations has those of
// verdict.Answer.
type Answer string

const (
	// Yes means that enough cases were decided, and that none has violated it.
	Yes Answer = "yes"
	// Mistake means that a bug of this code violates it.
	Mistake Answer = "mistake"
	// Limit means that a design limitation violates it.
	Limit Answer = "limit"
	// Unclear means that a run has shown a bug, but none of its replays.
	Unclear Answer = "unclear"
	// NotTested means that the cases prove too little.
	NotTested Answer = "not tested"
)

// An Entry is a line of the journal that concerns this search.
type Entry struct {
	Program *Report `json:"program,omitempty"`
}

// Report says what a program guarantees, and how much the search has tried. The journal has it without the
// verdict and the guarantees, which follow from the hunt's conclusion.
type Report struct {
	Verdict    checker.Verdict `json:"verdict"`
	Promise    string          `json:"promise"`
	Guarantees []Guarantee     `json:"guarantees"`
	// Points counts the single faults at requests, of clients and servers. Retries and Pairs have a second fault.
	Points  Count `json:"points"`
	Retries Count `json:"retries"`
	Pairs   Count `json:"pairs"`
	// Ended is set if all single faults were played.
	Ended bool `json:"ended"`
	// NoHits is set if the program's cache has no hits, so that no test of it can get a verdict.
	NoHits bool `json:"no_hits,omitempty"`
	// NotTried says what was left out, or had no verdict.
	NotTried []string      `json:"not_tried,omitempty"`
	Runs     int           `json:"runs"`
	Took     time.Duration `json:"took_ns"`
}

// Reach says how much was tried, and has sentences on what was not.
func (r Report) Reach() (work string, untested []string) {
	work = fmt.Sprintf("Tried %d of %s", r.Points.Tried, phrase.Plural(r.Points.Of, "single fault"))
	if r.Retries.Of > 0 {
		work += fmt.Sprintf(", %d of %d at retries and other requests after a fault", r.Retries.Tried, r.Retries.Of)
	}
	if r.Pairs.Of > 0 {
		work += fmt.Sprintf(", %d of %s of faults", r.Pairs.Tried, phrase.Plural(r.Pairs.Of, "pair"))
	}
	if r.Retries.Tried+r.Pairs.Tried < (r.Retries.Of+r.Pairs.Of)/2 {
		work += ". A longer --for tries more"
	}
	for _, what := range r.NotTried {
		untested = append(untested, "Not tried: "+what+".")
	}
	return work + ".", untested
}

// Count says how many cases have got a verdict.
type Count struct {
	Tried int `json:"tried"`
	Of    int `json:"of"`
}

// A Guarantee is a row of the table.
type Guarantee struct {
	Name   string `json:"name"`
	Answer Answer `json:"answer"`
	Detail string `json:"detail,omitempty"`
	// Promised is set if the violation breaks the program's own promise.
	Promised bool `json:"promised,omitempty"`
	// Proof is nil unless the guarantee was violated.
	Proof *Proof `json:"proof,omitempty"`
}

// A Proof is the clearest run that violates a guarantee.
type Proof struct {
	Anomaly string `json:"anomaly,omitempty"`
	Explain string `json:"explain"`
	// Point describes the scenario and its faults. Request is the one at which a fault was injected, or else A's last.
	// For a lock it is the request that did the damage, or "" if that is not known.
	Point     string            `json:"point"`
	Request   string            `json:"request,omitempty"`
	Exchanges []rundir.Exchange `json:"exchanges"`
	Remedy    string            `json:"remedy"`
	Folder    string            `json:"folder"`
	Command   string            `json:"command"`
	// Points counts all that violate the guarantee in this way. Repeated of the Replays have shown it again.
	Points   int `json:"points"`
	Replays  int `json:"replays"`
	Repeated int `json:"repeated"`
}

func (s *programSearch) count(stages ...stage) (c Count) {
	for _, a := range s.attempts {
		if !slices.Contains(stages, a.stage) {
			continue
		}
		c.Of++
		if a.outcome().Decided() {
			c.Tried++
		}
	}
	return c
}

func (s *programSearch) report(took time.Duration) *Report {
	r := &Report{
		Promise: s.promise(), NotTried: s.omitted, Runs: s.replays, Took: took, Ended: true, NoHits: s.noHits,
		Points: s.count(singleFaults, serverFaults), Retries: s.count(afterFaults), Pairs: s.count(pairsOfFaults),
	}
	for _, a := range s.attempts {
		if a.outcome() != verdict.Pending {
			r.Runs++
		} else if a.basic() {
			r.Ended = false
		}
	}
	undecided := s.undecided()
	for _, a := range undecided[:min(len(undecided), undecidedKept)] {
		r.NotTried = append(r.NotTried, fmt.Sprintf("%s (%s)", a.result.Case.Why, a.Folder))
	}
	if more := len(undecided) - undecidedKept; more > 0 {
		r.NotTried = append(r.NotTried, phrase.Plural(more, "more scenario")+" without a verdict")
	}
	return r
}

func (s *programSearch) promise() string {
	p := s.workload.Promise
	switch {
	case s.isLock():
		return p.Lock
	case p.Checked.Weak():
		return p.Checked.String()
	case s.isCache():
		return "no stale reads"
	}
	return "linearizability"
}

// Concluded returns a report with the verdict and the guarantees of its hunt. findings has the hunt's bugs and
// design limitations.
func Concluded(r Report, c verdict.Conclusion, found []findings.Finding) *Report {
	r.Verdict, r.Guarantees = c.Verdict, []Guarantee{}
	for _, row := range c.Rows {
		if row.Table != Guarantees {
			continue
		}
		g := Guarantee{Name: row.Name, Detail: row.Detail}
		g.Answer = map[verdict.Answer]Answer{
			verdict.Safe: Yes, verdict.NotTested: NotTested, verdict.Limitation: Limit, verdict.Bug: Mistake,
		}[row.Answer]
		for _, id := range row.Findings {
			if i := slices.IndexFunc(found, func(f findings.Finding) bool { return f.Folder == id }); i >= 0 {
				addCause(&g, found[i])
			}
		}
		r.Guarantees = append(r.Guarantees, g)
	}
	return &r
}

// addCause notes a cause that violates a guarantee. The worst comes first, and gives the proof if a scenario has
// shown it for this guarantee.
func addCause(g *Guarantee, f findings.Finding) {
	g.Promised = g.Promised || !f.Allowed
	sameAnswer := (f.Class == anomaly.Documented) == (g.Answer == Limit)
	if g.Proof != nil || f.Scenario == nil || f.Guarantee != g.Name || !sameAnswer {
		return
	}
	g.Proof = &Proof{
		Anomaly: f.Anomaly, Explain: f.Explain, Point: f.Scenario.Text, Request: f.Scenario.Request,
		Exchanges: f.Scenario.Exchanges, Remedy: f.Fix(), Folder: f.Best(), Command: f.Command,
		Points: f.Runs, Replays: f.Replays.Tries, Repeated: f.Replays.Shown,
	}
	if f.NeverRepeated() {
		g.Answer, g.Proof.Request = Unclear, "" // the fault is not the cause, so its request is no suspect
	}
}
