package evidence

import (
	"maps"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/facts/traits"
)

// An Absence is what a fault has certainly taken away, from its measurement until its revert began.
type Absence struct {
	From, To time.Duration
	// Nodes were dead or paused. Links, such as "n1>n2", passed nothing.
	Nodes, Links []string
}

// AbsenceOf returns the absence that the fault with an ID has caused. It is empty unless the fault took effect.
func AbsenceOf(h *history.History, id string) (a Absence) {
	for _, op := range h.Faults {
		fields, _ := op.Value.(map[string]any)
		if fields["id"] != id {
			continue
		}
		switch e, _ := Read(op); {
		case e.Phase == Probe && e.TookEffect && a.From == 0:
			a = measuredAbsence(op.F, e)
			a.From = op.Time
		case e.Phase == Heal && a.From > 0:
			a.To = op.Time
			return a
		}
	}
	return Absence{}
}

func measuredAbsence(fault string, probe Event) (a Absence) {
	does := traits.Of(fault + ":" + probe.Arg)
	if measured, _ := probe.Evidence.(map[string]any); does.Has(traits.Cuts) {
		a.Links = Texts(measured["cut"])
	}
	states := FactsOf(probe.Evidence).States
	for _, node := range slices.Sorted(maps.Keys(states)) {
		if does.Has(traits.KeepsAway) && states[node] != "running" {
			a.Nodes = append(a.Nodes, node)
		}
	}
	return a
}
