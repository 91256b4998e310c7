package reports

import (
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/answers"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// incident is a group of anomalies that happened under the same fault. Without a fault, the
// anomalies of one name are an incident.
type incident struct {
	key     incidentKey
	members []member
}

type incidentKey struct {
	fault int    // index in Results.Faults, or -1
	name  string // of the anomalies, if there is no fault
}

// member is an anomaly of an incident.
type member struct {
	rundir.Anomaly
	no    int // its place in the results, from 1
	nodes []string
	// The witness lasts from its first result to the time at which the anomaly showed.
	window
}

// incidents groups the anomalies of a run. It keeps their order, but begins with the worst. h may be nil.
func incidents(r rundir.Results, h *history.History) []*incident {
	var all []*incident
	byKey := map[incidentKey]*incident{}
	for _, i := range leadFirst(r)[:min(len(r.Anomalies), pageMore)] {
		a := r.Anomalies[i]
		m := newMember(a, i+1, h)
		key := incidentKey{fault: faultOf(r.Faults, m.window)}
		if key.fault < 0 {
			key.name = a.Called
		}
		if byKey[key] == nil {
			byKey[key] = &incident{key: key}
			all = append(all, byKey[key])
		}
		byKey[key].members = append(byKey[key].members, m)
	}
	return all
}

func newMember(a rundir.Anomaly, no int, h *history.History) member {
	m := member{Anomaly: a, no: no, window: window{a.Time, a.Time}}
	if h == nil {
		return m
	}
	first, last := history.Forever, time.Duration(0)
	for _, index := range a.Ops[:min(len(a.Ops), maxWitness)] {
		i := h.At(index)
		if i < 0 {
			continue
		}
		at := h.Return(i)
		if at == history.Forever {
			at = h.Invoke(i)
		}
		first, last = min(first, at), max(last, at)
		if node := h.Operation(i).At(); node != "" && !slices.Contains(m.nodes, node) {
			m.nodes = append(m.nodes, node)
		}
	}
	if wrong := answers.Wrong(h, a.Anomaly); wrong != answers.None { // later operations only show that it has not lasted
		last = min(last, h.Done(wrong))
	}
	if first <= last {
		m.window = window{first, last}
	}
	slices.Sort(m.nodes)
	return m
}

// faultOf returns the first fault that was active during w, or else the last one before it, or -1.
// Maintenance does not count, since it runs all the time.
func faultOf(faults []rundir.Fault, w window) int {
	before := -1
	for i, f := range faults {
		switch {
		case !f.Bit || traits.Of(f.Fault).Has(traits.Maintenance) || f.Start > w.to:
		case f.End == 0 || f.End >= w.from:
			return i
		default:
			before = i
		}
	}
	return before
}

// title counts the incident's damage of each kind, in the order of its anomalies.
func (x *incident) title(r rundir.Results, timed bool) string {
	var kinds, parts []string
	for _, m := range x.members {
		if !slices.Contains(kinds, m.Called) {
			kinds, parts = append(kinds, m.Called), append(parts, x.summary(r, m.Called, timed))
		}
	}
	return strings.Join(parts, "; ")
}

// summary counts the incident's damage of one kind. If the results describe only some of it, the incident has no count
// or time of its own: "16 examples of the run's 2,986 stale reads".
func (x *incident) summary(r rundir.Results, kind string, timed bool) string {
	var times []time.Duration
	for _, m := range x.members {
		if m.Called == kind {
			times = append(times, m.to)
		}
	}
	described := 0
	for _, a := range r.Anomalies {
		if r.DamageName(a) == kind {
			described++
		}
	}
	total := r.Violations()[kind].Count
	switch added := x.lostElements(r); {
	case kind == reads.Lost && len(added) > 1 && timed: // the results list more lost elements than they have witnesses
		return counted(kind, len(added)) + " that were made " + between(added)
	case total != described:
		return phrase.Plural(len(times), "example") + " of the run's " + counted(kind, total)
	case !timed || slices.Min(times) == 0:
		return counted(kind, len(times))
	}
	return counted(kind, len(times)) + ", seen " + between(times)
}

// lostElements returns when the incident's lost elements were added. It returns nil unless the
// results list all lost elements.
func (x *incident) lostElements(r rundir.Results) (added []time.Duration) {
	if x.key.fault < 0 && x.key.name != reads.Lost {
		return nil
	}
	losses := detail[sets.Detail](r, "set-full").Losses
	if len(losses) != r.Violations()[reads.Lost].Count {
		return nil
	}
	for _, l := range losses {
		if faultOf(r.Faults, window{l.Added, l.Missing}) == x.key.fault {
			added = append(added, l.Added)
		}
	}
	return added
}

// between returns "between 1.2 s and 3.9 s", or "at 1.2 s".
func between(times []time.Duration) string {
	first, last := phrase.Seconds(slices.Min(times)), phrase.Seconds(slices.Max(times))
	if first == last {
		return "at " + first
	}
	return "between " + first + " and " + last
}
