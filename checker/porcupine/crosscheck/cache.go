package crosscheck

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cachedstores"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// cacheKeys returns a function that makes the keys of a cache. The expiry of a value is a call that may take
// effect at any time in the window that the promise allows.
//
// If clock faults have made a window too long, faultline does not search with its end, but still reports a get
// that finds the value after that end. So Porcupine gets such an end only if there are anomalies to confirm.
func (s Subject) cacheKeys(ctx context.Context, violated bool) (func(ops []int) (key, error), error) {
	expiries, err := caches.Expiries(ctx, s.History, s.cacheOptions())
	return func(ops []int) (key, error) {
		h := s.History
		o := Object{Machine: newCell(history.Nil, s.text)}
		o.Describe = func(c Call) string { return s.describeCache(c, expiries[c.Source]) }
		for _, i := range ops {
			c := Call{Source: i, From: h.Invoke(i), To: h.Return(i)}
			e, isSet := expiries[i]
			switch {
			case isSet:
				c.Op = model.Op{Code: model.CodeWrite, A: e.Value}
				if e.Wide && !violated {
					e.Latest = history.Forever
				}
				o.Calls = append(append(o.Calls, c), expiring(i, e)...)
			case h.F(i) == caches.Delete && h.Type(i) != history.Fail:
				c.Op = model.Op{Code: model.CodeWrite, A: history.Nil}
				o.Calls = append(o.Calls, c)
			case h.F(i) == caches.Get && h.Type(i) == history.OK:
				c.Op = model.Op{Code: model.CodeRead, Pure: true, A: h.Out(i)}
				o.Calls = append(o.Calls, c)
			}
		}
		k := cellKey(o)
		k.whole = cellKey(o.withShortExpiries(expiries)).whole // a part may lack the call that has replaced a value
		return k, nil
	}, err
}

func (s Subject) cacheOptions() caches.Options {
	return caches.Options{Earliest: s.Promise.NotEarly, Latest: s.Promise.NotLate, Tolerance: s.Promise.Tolerance}
}

// followHints lets the rules of the cache checker say where to look in the keys that are still undecided. After many
// timeouts, Porcupine can refute only a part of a key, and a run describes few anomalies, or none at a weaker level.
func (q *Inquiry) followHints(ctx context.Context) {
	if q.Model != cacheModel || !slices.Contains(q.theirs, checker.Unknown) {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, PartTime)
	defer cancel()
	o := q.cacheOptions()
	o.WindowsOnly, o.MaxAnomalies = true, q.History.Len()
	for _, a := range caches.New(o).Check(ctx, q.History).Anomalies {
		if ids, _ := q.witnesses(a.Ops); len(ids) > 0 && q.theirs[ids[0]] == checker.Unknown {
			q.IllegalPart(ctx, a.Ops) // it records the verdict
		}
	}
}

// withShortExpiries ends the window of each expiry when its value has certainly been replaced, and leaves out the
// expiries that begin later. That keeps the verdict: all sets write different values, so a later expiry changes nothing.
// Otherwise Porcupine would try each subset of these expiries before it gives up an order.
func (o Object) withShortExpiries(expiries map[int]caches.Expiry) Object {
	writes := o.only(func(c Call) bool { return c.Op.Code == model.CodeWrite }).Calls // in the order of their invocations
	firstReturn := slices.Repeat([]time.Duration{history.Forever}, len(writes)+1)     // among writes[i:]
	for i, w := range slices.Backward(writes) {
		firstReturn[i] = min(w.To, firstReturn[i+1])
	}
	o.Calls = slices.Clone(o.Calls)
	for i, c := range o.Calls {
		if c.Op.Code == CodeExpire {
			later := sort.Search(len(writes), func(i int) bool { return writes[i].From > expiries[c.Source].Stored })
			o.Calls[i].To = min(c.To, firstReturn[later])
		}
	}
	return o.only(func(c Call) bool { return c.From <= c.To })
}

// expiring returns the calls with which the value of a set expires.
func expiring(set int, e caches.Expiry) []Call {
	op := model.Op{Code: CodeExpire, A: e.Value}
	switch {
	case e.Earliest == history.Forever:
		return nil
	case e.Earliest > e.Stored || e.Latest == history.Forever:
		return []Call{{op, set, e.Earliest, e.Latest}}
	}
	// A single call could take effect before the set, and then the value would never expire.
	return []Call{{op, set, e.Earliest, history.Forever}, {op, set, e.Latest, e.Latest}}
}

func (s Subject) describeCache(c Call, e caches.Expiry) string {
	switch {
	case c.Op.Code == CodeExpire && (c.Optional() || c.To < e.Latest):
		return s.text(c.Op.A) + " may expire"
	case c.Op.Code == CodeExpire:
		return s.text(c.Op.A) + " expires"
	case s.History.F(c.Source) != caches.Set:
		return s.describe(c)
	case e.TTL > 0:
		return fmt.Sprintf("set %s for %v", s.text(c.Op.A), e.TTL)
	}
	return "set " + s.text(c.Op.A)
}

// cacheAsideKey returns a key of a store behind a cache. Each read through the cache must be linearizable
// together with the writes and loads. While a write is in progress, two such reads may contradict each other.
func (s Subject) cacheAsideKey(ops []int) (key, error) {
	h := s.History
	o := Object{Machine: newCell(history.Nil, s.text), Describe: s.describeCacheAside}
	unsure := map[history.Value]time.Duration{} // the invocation of each write with an unknown outcome
	for _, i := range ops {
		if h.F(i) == cachedstores.Write && h.Type(i) == history.Info {
			unsure[h.In(i)] = h.Invoke(i)
		}
	}
	for _, i := range ops {
		c := Call{Source: i, From: h.Invoke(i), To: h.Return(i)}
		since, isUnsure := unsure[h.Out(i)]
		switch {
		case h.F(i) == cachedstores.Write && h.Type(i) != history.Fail:
			c.Op = model.Op{Code: model.CodeWrite, A: h.In(i)}
		case h.Type(i) != history.OK:
			continue
		case h.F(i) == cachedstores.Load && isUnsure && since <= c.To && s.Promise.Checked.Bound == 0:
			continue // the value has reached the store, but its writer may not have reached the cache
		default:
			c.Op = model.Op{Code: model.CodeRead, Pure: true, A: h.Out(i)}
		}
		o.Calls = append(o.Calls, c)
	}
	k := cellKey(o)
	cached := func(c Call) bool { return h.F(c.Source) == cachedstores.Read }
	k.excuses = func(yield func(Object) bool) {
		if !yield(o.only(func(c Call) bool { return !cached(c) })) {
			return
		}
		for _, read := range o.only(cached).Calls {
			alone := o.only(func(c Call) bool { return !cached(c) || c == read })
			if !yield(cellKey(alone).whole) {
				return
			}
		}
	}
	return k, nil
}

func (s Subject) describeCacheAside(c Call) string {
	switch s.History.F(c.Source) {
	case cachedstores.Load:
		return "loaded " + s.text(c.Op.A) + " from the store"
	case cachedstores.Read:
		return "read " + s.text(c.Op.A) + " through the cache"
	}
	return s.describe(c)
}
