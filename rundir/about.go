package rundir

import (
	"slices"
	"strings"
)

// About explains a test to readers who know the system but not faultline.
type About struct {
	// Client names the client's library, and says what the client sends.
	Client []string `json:"client,omitempty"`
	// Settings lists the system's options that affect the workload, including the defaults.
	Settings []Setting `json:"settings,omitempty"`
	// Modes contains those of them that choose among named values, such as reads=local.
	Modes map[string]string `json:"modes,omitempty"`
	// Faults describes the planned faults, by name.
	Faults map[string]string `json:"faults,omitempty"`
	// Risks are the documented weaknesses of these settings.
	Risks []Risk `json:"risks,omitempty"`
}

// Setting is the value of an option, and the option's description.
type Setting struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	Doc   string `json:"doc"`
}

// Risk is a documented cause of anomalies.
type Risk struct {
	Fault     string   `json:"fault,omitempty"` // the start of the name of the fault that it needs
	Anomalies []string `json:"anomalies"`
	Unknown   string   `json:"unknown,omitempty"` // a part of the reason for an unknown verdict that it can explain
	Text      string   `json:"text"`
	Quote     string   `json:"quote,omitempty"` // a part of the explanation of each anomaly that it causes
}

// Explains reports whether the risk can cause an anomaly.
func (r Risk) Explains(a Anomaly) bool {
	return slices.Contains(r.Anomalies, a.Name) && strings.Contains(a.Explain, r.Quote)
}

// maxRisks limits the work for a test.json from elsewhere.
const maxRisks = 30

// Causes returns the texts of the risks that can explain the verdict of the run.
func (a About) Causes(r Results) (texts []string) {
	for _, risk := range a.Risks[:min(len(a.Risks), maxRisks)] {
		found := slices.ContainsFunc(risk.Anomalies, func(name string) bool { return r.Totals[name].Count > 0 })
		found = found && (risk.Quote == "" || slices.ContainsFunc(r.Anomalies, risk.Explains))
		undecided := risk.Unknown != "" && slices.ContainsFunc(r.Checks, func(c Check) bool { return strings.Contains(c.Reason, risk.Unknown) })
		injected := slices.ContainsFunc(r.Faults, func(f Fault) bool { return f.Bit && strings.HasPrefix(f.Fault, risk.Fault) })
		if (found || undecided) && (injected || risk.Fault == "") {
			texts = append(texts, risk.Text)
		}
	}
	return texts
}
