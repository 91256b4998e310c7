package rundir

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/checkers/causes"
)

// Risk is a documented cause of anomalies, or a known bug. See clients.Risk for its conditions.
type Risk struct {
	Fault     string        `json:"fault,omitempty"`
	Anomalies []string      `json:"anomalies"`
	Unknown   string        `json:"unknown,omitempty"`
	Text      string        `json:"text"`
	Quote     string        `json:"quote,omitempty"`
	Variants  []string      `json:"variants,omitempty"`
	Needs     []string      `json:"needs,omitempty"`
	After     time.Duration `json:"after_ns,omitempty"`
	Bug       bool          `json:"bug,omitempty"`
	Forms     []string      `json:"forms,omitempty"`
	Command   string        `json:"command,omitempty"`
	Error     string        `json:"error,omitempty"`
	// Reference identifies a known bug, such as "etcd-io/etcd#18667". Risks with one reference have one cause.
	Reference string `json:"reference,omitempty"`
	// Fixed names the first release after the tested one that lacks the bug. It is "" if there is none.
	Fixed string `json:"fixed,omitempty"`
}

// Explains reports whether the risk can cause an anomaly, if its conditions have occurred.
func (r Risk) Explains(a Anomaly) bool {
	if !slices.Contains(r.Anomalies, a.Name) || !strings.Contains(a.Explain, r.Quote) {
		return false
	}
	hasForm := len(r.Forms) == 0 || slices.Contains(r.Forms, a.Form)
	return hasForm && strings.Contains(strings.Join(a.Commands, "\n"), r.Command)
}

func (r Risk) condition() causes.Condition {
	needs := r.Needs[:min(len(r.Needs), maxNeeds)]
	return causes.Condition{
		Fault: r.Fault, Variants: r.Variants, Needs: needs, After: r.After, Error: r.Error, Lasting: r.Bug,
	}
}

// An Explanation is a risk whose conditions have occurred.
type Explanation struct {
	Anomaly string `json:"anomaly"`
	Text    string `json:"text"`
	// Evidence says what has occurred. It is "" if the settings alone allow the anomaly.
	Evidence string `json:"evidence,omitempty"`
	// Bug is set for a known bug, which fits some anomalies of this name. Documented behavior is listed
	// only if it explains all of them.
	Bug bool `json:"bug,omitempty"`
}

// These limit the work for a test.json from elsewhere.
const (
	maxRisks = 30
	maxNeeds = 4
)

// Explain sets r.Explanations and r.Causes, and marks the anomalies that are documented. failovers has
// the times of the fail-overs; nil means that they are unknown.
func (a About) Explain(r *Results, h *history.History, failovers []time.Duration) {
	if r.Verdict != checker.Valid && len(a.Risks) > 0 {
		a.explain(r, causes.Run{History: h, Faults: faults.Spans(h), Nodes: r.Nodes, Failovers: failovers})
	}
}

// Causes returns the texts of the risks that can explain the verdict of a run. It omits those whose
// conditions only the history could show; Explain finds these too.
func (a About) Causes(r Results) (texts []string) {
	run := causes.Run{History: &history.History{}}
	for _, f := range r.Faults {
		run.Faults = append(run.Faults, faults.Span{Fault: f.Fault, Arg: f.Task, TookEffect: f.Bit})
	}
	r.Anomalies = slices.Clone(r.Anomalies)
	a.explain(&r, run)
	return r.Causes
}

func (a About) explain(r *Results, run causes.Run) {
	risks := a.Risks[:min(len(a.Risks), maxRisks)]
	r.Explanations, r.Causes = nil, nil
	for _, name := range slices.Sorted(maps.Keys(r.Count())) {
		r.Explanations = append(r.Explanations, explanations(risks, r.examples(name), run)...)
	}
	for _, risk := range risks {
		named := slices.ContainsFunc(r.Explanations, func(e Explanation) bool { return e.Text == risk.Text })
		if (named || risk.explainsUnknown(*r, run)) && !slices.Contains(r.Causes, risk.Text) {
			r.Causes = append(r.Causes, risk.Text)
		}
	}
}

// examples returns the described anomalies with this name, and at least one.
func (r *Results) examples(name string) (all []*Anomaly) {
	for i := range r.Anomalies {
		if r.Anomalies[i].Name == name {
			all = append(all, &r.Anomalies[i])
		}
	}
	if all == nil {
		return []*Anomaly{{Anomaly: checker.Anomaly{Name: name}}}
	}
	return all
}

// explanations returns what explains some anomalies with the same name.
func explanations(risks []Risk, anomalies []*Anomaly, run causes.Run) (found []Explanation) {
	allDocumented := true
	for _, a := range anomalies {
		a.Documented = false
		c := run.Case(a.Anomaly)
		for _, risk := range risks {
			if !risk.Explains(*a) {
				continue
			}
			evidence, occurred := c.Meets(risk.condition())
			if !occurred {
				continue
			}
			a.Documented = a.Documented || !risk.Bug
			if !slices.ContainsFunc(found, func(e Explanation) bool { return e.Text == risk.Text }) {
				found = append(found, Explanation{a.Name, risk.Text, strings.Join(evidence, "; "), risk.Bug})
			}
		}
		allDocumented = allDocumented && a.Documented
	}
	return slices.DeleteFunc(found, func(e Explanation) bool { return !e.Bug && !allDocumented })
}

func (r Risk) explainsUnknown(results Results, run causes.Run) bool {
	fits := func(c Check) bool { return strings.Contains(c.Reason, r.Unknown) }
	if r.Unknown == "" || !slices.ContainsFunc(results.Checks, fits) {
		return false
	}
	_, occurred := run.Case(checker.Anomaly{}).Meets(r.condition())
	return occurred
}
