package consistency

import (
	"slices"
	"sort"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/history"
)

// Stale summarizes how stale a group of reads was. The numbers are lower bounds.
type Stale struct {
	Reads    int           `json:"reads"`
	Behind   int           `json:"stale_reads"` // reads that were certainly stale
	Versions Quantiles     `json:"versions"`
	Time     TimeQuantiles `json:"time"`
}

// Quantiles summarizes how many versions behind the reads were.
type Quantiles struct {
	Median int `json:"median"`
	P99    int `json:"p99"`
	Max    int `json:"max"`
}

// TimeQuantiles summarizes how far behind in time the reads were.
type TimeQuantiles struct {
	Median time.Duration `json:"median_ns"`
	P99    time.Duration `json:"p99_ns"`
	Max    time.Duration `json:"max_ns"`
}

// Staleness describes how stale the reads were: overall, by node and by fault.
type Staleness struct {
	All     Stale            `json:"all"`
	ByNode  map[string]Stale `json:"by_node,omitempty"`
	ByFault map[string]Stale `json:"by_fault,omitempty"`
	// LateWrites counts the writes that took effect after they had returned an error and a later read
	// had missed them. Linearizability allows this, but applications rarely expect it.
	LateWrites int `json:"late_writes,omitempty"`
}

func (all Staleness) figures() map[string]float64 {
	s := all.All
	f := map[string]float64{
		"stale_reads": float64(s.Behind), "stale_versions_max": float64(s.Versions.Max), "stale_versions_p99": float64(s.Versions.P99),
		"stale_ms_p99": float64(s.Time.P99) / 1e6, "stale_ms_max": float64(s.Time.Max) / 1e6,
	}
	if all.LateWrites > 0 {
		f["late_writes"] = float64(all.LateWrites)
	}
	return f
}

func (t *table) staleness() Staleness {
	s := t.summary(t.lags())
	s.LateWrites = t.lateWrites()
	return s
}

// lateWrites computes Staleness.LateWrites. It compares each write of unknown outcome with the first
// read of its key that began after the write's error.
func (t *table) lateWrites() (n int) {
	h := t.h
	byKey := make([][]int, len(h.Keys()))
	lastSeen := map[int32]time.Duration{} // by write of unknown outcome
	for i, kind := range t.kind {
		if kind != reads.Read {
			continue
		}
		byKey[h.KeyID(i)] = append(byKey[h.KeyID(i)], i)
		if w := t.from[i]; w != initial && h.Type(int(w)) == history.Info {
			lastSeen[w] = h.Invoke(i)
		}
	}
	for w, seen := range lastSeen {
		rs := byKey[h.KeyID(int(w))]
		next := sort.Search(len(rs), func(i int) bool { return h.Invoke(rs[i]) > h.Done(int(w)) })
		if next < len(rs) && t.from[rs[next]] != w && h.Done(rs[next]) < seen {
			n++
		}
	}
	return n
}

// lags returns all reads and successful compare-and-sets, with the number of newer versions that
// each of them missed.
func (t *table) lags() []reads.Seen {
	keys := make([][]int32, len(t.h.Keys()))
	for i := range t.kind {
		keys[t.h.KeyID(i)] = append(keys[t.h.KeyID(i)], int32(i)) //nolint:gosec // fewer than 2^31 operations
	}
	var lags []reads.Seen
	for _, ops := range keys {
		lags = append(lags, reads.Of(t.h, ops)...)
	}
	return lags
}

func (t *table) summary(lags []reads.Seen) Staleness {
	h := t.h
	s := Staleness{All: quantiles(lags), ByNode: map[string]Stale{}, ByFault: map[string]Stale{}}
	nodes := make([][]reads.Seen, len(h.Nodes()))
	for _, l := range lags {
		n := h.ServerID(int(l.Op))
		nodes[n] = append(nodes[n], l)
	}
	for n, ls := range nodes {
		if len(ls) > 0 && h.Nodes()[n] != "" {
			s.ByNode[h.Nodes()[n]] = quantiles(ls)
		}
	}
	byFault := map[string][]reads.Seen{}
	for _, f := range faults.Spans(h) {
		for _, l := range lags {
			if at := h.Invoke(int(l.Op)); at >= f.Start && at < f.End {
				byFault[f.Fault] = append(byFault[f.Fault], l)
			}
		}
	}
	for f, ls := range byFault {
		s.ByFault[f] = quantiles(ls)
	}
	return s
}

func quantiles(lags []reads.Seen) Stale {
	s := Stale{Reads: len(lags)}
	if len(lags) == 0 {
		return s
	}
	vs, ts := make([]int, len(lags)), make([]time.Duration, len(lags))
	for i, l := range lags {
		vs[i], ts[i] = int(l.Versions), l.Behind
		if l.Anomaly() == reads.Stale {
			s.Behind++
		}
	}
	slices.Sort(vs)
	slices.Sort(ts)
	mid, high, last := (len(vs)-1)/2, (len(vs)-1)*99/100, len(vs)-1
	s.Versions = Quantiles{vs[mid], vs[high], vs[last]}
	s.Time = TimeQuantiles{ts[mid], ts[high], ts[last]}
	return s
}
