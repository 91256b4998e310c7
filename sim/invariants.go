package sim

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/stores/replica"
)

// Invariants checks the state of the nodes after each of their steps. For example, it can check
// that each term has at most one leader.
type Invariants interface {
	// Started is called when a process has started, before its first step.
	Started(name string, r replica.Replica)
	// Stepped is called after each step of a node. It returns a violation, or nil.
	Stepped(name string, r replica.Replica) *cluster.Violation
}

// violationsMax is the maximum number of violations that are recorded.
const violationsMax = 16

func (w *World) violated(v cluster.Violation) {
	v.Time = w.now
	if len(w.broken) < violationsMax {
		w.broken = append(w.broken, v)
	}
	if n := w.index[v.Nodes[0]]; n < len(w.nodes) {
		w.nodes[n].logf("%s is violated: %s", v.Name, v.Explain)
	}
}

// LivenessBound is the maximum time for which clients must ask a node until it responds again, when
// all faults were reverted.
const LivenessBound = 5 * time.Second

// askingGap is the most that the time between two requests counts towards LivenessBound. A node
// that gets no requests cannot show that it works.
const askingGap = time.Second

// liveness records whether a node has responded since the last fault was reverted.
type liveness struct {
	last   time.Duration // when the latest request arrived; 0 if there was none
	waited time.Duration // for how long clients have asked before a request succeeded
	served bool
}

// asked records that a request has arrived.
func (l *liveness) asked(now time.Duration) {
	if !l.served && l.last > 0 {
		l.waited += min(now-l.last, askingGap)
	}
	l.last = now
}

// noteReverted records that a fault was reverted.
func (w *World) noteReverted() {
	if w.healed {
		return
	}
	for _, n := range w.nodes {
		n.live = liveness{}
	}
}

// stuck returns the nodes that did not respond in time after the last fault was reverted.
func (w *World) stuck() (late []string) {
	for _, n := range w.nodes {
		if n.live.waited > LivenessBound {
			late = append(late, n.name)
		}
	}
	return late
}

// Violations implements cluster.Auditor. It returns the violations that Invariants has found. It
// adds the violation "liveness" if some nodes do not respond any more.
func (w *World) Violations() []cluster.Violation {
	late := w.stuck()
	if len(late) == 0 {
		return w.broken
	}
	return append(slices.Clone(w.broken), cluster.Violation{Name: "liveness", Nodes: late, Time: w.now, Explain: fmt.Sprintf(
		"%s did not respond within %v after the last fault was reverted", strings.Join(late, ", "), LivenessBound)})
}
