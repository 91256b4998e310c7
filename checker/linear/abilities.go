package linear

import (
	"cmp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/counters"
	"github.com/faultline-dev/faultline/checker/queues"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/history"
)

// Names of anomalies about which nothing more specific is known.
const nonlinearizable, doubleHold = "nonlinearizable", "double-hold"

// abilities says which algorithms apply to a model. The search applies to all.
type abilities struct {
	anomaly string // the general name of a violation
	// rules takes O(n log n) and finds only violations of linearizability. incomplete returns why it
	// could miss one, or "" if the history is certainly linearizable.
	rules      checker.Checker
	incomplete func(*history.History) string

	zones     bool // a register; see register.go
	excluding bool // a failed compare-and-set proves that the value was another
	holds     bool // a lock with owners; see checkHolds
	frees     bool // a witness can begin when the lock was last free
	sums      bool // a counter; see counter.go
	elements  bool // each element of a set is checked on its own
	streams   bool // its model can take a step before all operations are decoded; see sparse.go
	late      bool // the search may blame an operation before the first violation
	keyed     bool // operations influence each other only through their values; see problem.weaken
}

// abilitiesOf describes a model for the operations of h. most limits the anomalies that rules explains.
func abilitiesOf(model string, h *history.History, most int) abilities {
	var a abilities
	switch model {
	case "register", "cas-register":
		a = abilities{zones: true, keyed: true, streams: true}
	case "excluding-register":
		a = abilities{zones: true, excluding: true, streams: true}
	case "kv":
		whole := !slices.Contains(h.Fs(), "append")
		a = abilities{keyed: whole, streams: whole}
	case "mutex":
		a = abilities{frees: true, streams: true}
	case "owner-mutex":
		a = abilities{holds: true, streams: true}
	case "set":
		a = abilities{incomplete: sets.Incomplete, elements: !slices.Contains(h.Fs(), "read")}
		a.rules = sets.New(sets.Options{MaxAnomalies: most})
	case "queue":
		a = abilities{incomplete: queues.Incomplete, late: true, anomaly: queues.Reordered}
		a.rules = queues.New(queues.Options{MaxAnomalies: most})
	case "counter":
		a = abilities{incomplete: counters.Incomplete, sums: true, anomaly: counters.OutOfBounds}
		a.rules = counters.New(counters.Options{MaxAnomalies: most})
	}
	if strings.HasSuffix(model, "mutex") { // also a user's own model
		a.anomaly = doubleHold
	}
	a.anomaly = cmp.Or(a.anomaly, nonlinearizable)
	return a
}
