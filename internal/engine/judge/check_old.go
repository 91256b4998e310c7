package judge

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// completed adds the promise and the required coverage to the record of a run from before test.json
// had them. It derives them from the options, as that run did.
func completed(t rundir.Test, w workloads.Workload, h *history.History, systems []clients.System) (rundir.Test, error) {
	need, given := &t.Coverage, options.Values(t.Options)
	if given["min-ok"] != "" {
		need.MinOK = cmp.Or(given.Int("min-ok"), -1)
	}
	if given["min-share"] != "" {
		need.MinShare = cmp.Or(given.Float("min-share"), -1)
	}
	need.Faults = t.Nemesis
	if given["plan"] == "random" { // only the faults that the schedule contained were required
		spans := faults.Spans(h)
		need.Faults = slices.DeleteFunc(slices.Clone(t.Nemesis), func(name string) bool {
			return !slices.ContainsFunc(spans, func(s faults.Span) bool { return s.Is(name) })
		})
	}
	values := func(specs []options.Option) options.Values {
		own := maps.Clone(given)
		maps.DeleteFunc(own, func(name, _ string) bool {
			return !slices.ContainsFunc(specs, func(o options.Option) bool { return o.Name == name })
		})
		v, _ := options.Resolve(specs, own)
		return v
	}
	for _, s := range systems {
		p := workloads.Params{Options: values(w.Options), System: values(s.Options), Keys: 1, Concurrency: 1, Nodes: t.Nodes}
		if s.Name != t.System || s.Methods == nil || p.Options == nil || p.System == nil {
			continue
		}
		p.Opened = s.Methods()
		if i, err := w.Make(p); err == nil {
			t.Promise, need.Kinds = i.Promise, i.Sometimes
			return t, nil
		}
	}
	if t.Model == "lock" || t.Model == "cache" { // without the promise, a verdict could be wrong either way
		return t, fmt.Errorf("this old run does not record what %.80q promises with its options; check it with a program that has this system", t.System)
	}
	return t, nil
}
