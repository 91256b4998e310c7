package story

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/checker/cachedstores"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
)

// This file tells an anomaly of cache-aside. Each of its operations asks the cache, the store or both, so the node of
// its client says nothing. The history has only the whole operations, and not their single requests.

const (
	cacheLane = "cache"
	storeLane = "store"
)

func (t *teller) isCacheAside() bool { return t.Test.Model == "cache-aside" }

// placeInLayers puts an operation on the lane of the cache or the store, and its duration on that of its client.
func (t *teller) placeInLayers(o Op, f *Fact) {
	client := t.ClientName(o.Client)
	key, came := name(o.Key), plain.Clip(o.Came, maxWords)
	began := "That " + name(o.F) + " began at " + Clock(o.Invoke) + "."
	var lane, doing string
	switch o.F {
	case cachedstores.Write:
		value := name(compact(o.In))
		lane, doing, f.Label = storeLane, "writes "+value, "the write of "+value+" ends"
		f.Text = fmt.Sprintf("%s has written %s to %s in the store%s. %s", phrase.Capital(client), value, key, t.afterWrite(), began)
		if o.Type != history.OK {
			f.Label = "write " + value + ": " + came
			f.Text = fmt.Sprintf("%s tries to write %s to %s. The outcome is: %s.", phrase.Capital(client), value, key, came)
		}
	case cachedstores.Load:
		lane, doing, f.Label = storeLane, "reads the store", "returns "+came
		f.Text = fmt.Sprintf("%s reads %s directly from the store, and gets %s.", phrase.Capital(client), key, came)
	default:
		lane, doing, f.Label = cacheLane, "reads", "a read returns "+came
		f.Text = fmt.Sprintf("%s reads %s through the cache, and gets %s. %s", phrase.Capital(client), key, came, began)
	}
	own := t.lane(client)
	own.Roles = append(own.Roles, Period{State: Working, Name: doing, From: o.Invoke, To: o.Return})
	f.Lanes, f.isolated, f.since, f.began = []string{lane}, false, 0, o.Invoke
}

// afterWrite says what a write has done to the cache. A client program has a strategy of its own.
func (t *teller) afterWrite() string {
	switch {
	case t.Test.Client != "":
		return ""
	case t.Test.Options["strategy"] == "write-through":
		return ", and then to the cache"
	}
	return ", and has then deleted it from the cache"
}

// layerLanes returns the lanes of the clients, the cache and the store. A node keeps its lane only if an event is there.
func (t *teller) layerLanes(events []Event) (lanes []*Lane) {
	var nodes []*Lane
	for _, l := range t.lanes {
		hasFact := func(f Fact) bool { return slices.Contains(f.Lanes, l.Name) }
		hasEvent := slices.ContainsFunc(events, func(e Event) bool { return slices.ContainsFunc(e.Facts, hasFact) })
		switch {
		case !slices.Contains(t.Test.Nodes, l.Name):
			lanes = append(lanes, l)
		case hasEvent:
			nodes = append(nodes, l)
		}
	}
	return slices.Concat(lanes, []*Lane{{Name: cacheLane}, {Name: storeLane}}, nodes)
}
