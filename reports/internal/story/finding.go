package story

import (
	"bytes"
	"strings"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/health/recovery"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/replication/divergence"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// maxFinding is the number of characters of an anomaly's explanation in the story.
const maxFinding = 300

// finding returns the facts of an anomaly that was observed at the nodes, and has no
// operations. It returns nil if the run does not show when this happened.
func (t *teller) finding() []Fact {
	a := t.Anomaly
	text := strings.TrimSuffix(plain.Clip(a.Explain, maxFinding), ".") + "."
	f := Fact{Kind: Finding, At: a.Time, Wrong: true, Label: name(a.Name), Text: text}
	for _, e := range t.History.Faults {
		v, _ := e.Value.(map[string]any)
		switch {
		case e.F == faults.RecoveryEvent && e.Time == a.Time:
			f.Lanes = evidence.Texts(v["targets"])
			f.Source, f.Evidence = eventSource(e.Index), []string{RawEvent(e)}
			return []Fact{f}
		case e.F == faults.ViolationEvent && v["anomaly"] == a.Name && t.Test.On == "sim" && a.Name != recovery.Anomaly:
			f.Lanes = evidence.Texts(v["nodes"])
			return t.logged(f, t.logClock())
		case e.F == faults.ViolationEvent && v["anomaly"] == a.Name:
			f.Lanes = evidence.Texts(v["nodes"])
			return t.observed(f, e)
		}
	}
	f.Lanes, f.Source, f.Evidence = a.Nodes, rundir.ResultsFile, []string{a.Explain}
	if len(f.Lanes) == 0 { // such as an outage, which only the clients have seen
		f.Lanes = []string{t.lane(allClients).Name}
	}
	return []Fact{f}
}

// observed returns a violation that the harness has seen at the nodes. If it has also found where they begin to
// differ, the story begins there.
func (t *teller) observed(f Fact, e history.Event) []Fact {
	f.Source, f.Evidence = eventSource(e.Index), []string{RawEvent(e)}
	point, event, compared := divergence.In(t.History)
	if !compared || event.Index != e.Index {
		return []Fact{f}
	}
	if wrong := t.outvoted(point); wrong != "" {
		f.Lanes = []string{wrong}
	}
	if first, found := t.pointFact(point, f.Lanes); found {
		return []Fact{first, f}
	}
	return []Fact{f}
}

// logged gives a violated invariant the time of its line in a simulated node's log. The history has
// the violation only at its end.
func (t *teller) logged(f Fact, clock logClock) []Fact {
	if t.Logs == nil || clock == nil {
		return nil
	}
	text := []byte(t.Anomaly.Name + " is violated: ") // the anomaly is the first violation with its name
	for line := range t.Logs {
		if !bytes.Contains(line.Text, text) {
			continue
		}
		if at, ok := clock(line.Text); ok {
			f.At, f.Source, f.Evidence = at, line.source(), []string{string(line.Text)}
			return []Fact{f}
		}
	}
	return nil
}
