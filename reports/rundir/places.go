package rundir

import (
	"slices"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/answers"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/history"
)

// maxLocated is the number of anomalies of each name that Locate looks at, since each can take a pass over the history.
const maxLocated = 16

// Locate sets Node, Acknowledged and Writer in the first anomalies of each name.
func (r *Results) Locate(h *history.History) {
	r.Anomalies = slices.Clone(r.Anomalies)
	located := map[string]int{}
	for n := range r.Anomalies {
		a := &r.Anomalies[n]
		if located[a.Name]++; located[a.Name] <= maxLocated && a.Workload == "" {
			r.locate(a, h)
		}
	}
}

// LocateAll sets Located from all anomalies of the run, of which the results keep only some examples.
func (r *Results) LocateAll(all []Anomaly, h *history.History) {
	all = slices.Clone(all)
	evicted := map[int]bool{} // several gets can miss the same entry
	for n, a := range all {
		r.locate(&all[n], h)
		if a.Name == caches.EarlyEviction {
			for _, set := range answers.Missed(h, a.Anomaly, answers.None) {
				evicted[set] = true
			}
		}
	}
	r.Located = r.damageOf(all)
	if d, complete := r.Located[caches.EarlyEviction]; complete {
		d.Count = len(evicted)
		r.Located[caches.EarlyEviction] = d
	}
}

func (r *Results) locate(a *Anomaly, h *history.History) {
	wrong := answers.Wrong(h, a.Anomaly)
	if wrong != answers.None {
		a.Node = r.nodeOf(h.Operation(wrong))
	}
	if anomaly.IsLoss(a.Name) {
		a.Acknowledged, a.Writer = r.acknowledged(h, answers.Missed(h, a.Anomaly, wrong))
	}
}

// acknowledged reports whether all of some writes have succeeded, and names the node if that was at the same one.
func (r *Results) acknowledged(h *history.History, writes []int) (all bool, node string) {
	var nodes []string
	for _, i := range writes {
		if h.Type(i) != history.OK {
			return false, ""
		}
		nodes = append(nodes, r.nodeOf(h.Operation(i)))
	}
	if nodes = slices.Compact(nodes); len(nodes) == 1 {
		return true, nodes[0]
	}
	return len(nodes) > 0, ""
}

// nodeOf returns the node that has handled an operation, or "". The driver of a client program chooses its nodes
// itself, so only the program can name one.
func (r *Results) nodeOf(o history.Operation) string {
	if r.Client != "" {
		return o.Server
	}
	return o.At()
}
