package drawings

import (
	"context"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/checker/porcupine/drawing"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// DrawLegal returns Porcupine's drawing of a linearizable key across a partition. If no such key was used before and
// after a partition, the drawing spans another fault, or else the middle of the history.
func (x Drawable) DrawLegal(ctx context.Context) (d drawing.Drawing, drawn bool) {
	if x.History.Len() == 0 {
		return d, false
	}
	ctx, cancel := x.within(ctx)
	defer cancel()
	q := x.Inquire(ctx, false)
	all := rundir.FaultsOf(x.History)
	faults := slices.DeleteFunc(slices.Clone(all), func(f rundir.Fault) bool { return !f.Bit || f.End == 0 })
	partitions := slices.DeleteFunc(slices.Clone(faults), func(f rundir.Fault) bool { return !traits.Of(f.Fault).Has(traits.Cuts) })
	middle := x.History.Invoke(x.History.Len() / 2)
	for _, choices := range [][]rundir.Fault{partitions, faults, {{Start: middle, End: middle}}} {
		var periods []crosscheck.Period
		for _, f := range choices {
			periods = append(periods, crosscheck.Period{From: f.Start, To: f.End})
		}
		w, found := q.Window(ctx, periods)
		if !found || !x.draw(ctx, &d, w.Object, checker.Valid) {
			continue
		}
		d.Label, d.Title = keyName(w.Key), "The operations on "+keyName(w.Key)+" are linearizable"
		d.Note = fmt.Sprintf("The key has %s. This is a piece of the legal order that Porcupine found for it", phrase.Plural(w.Ops, "operation"))
		if f := choices[w.Period]; f.Fault != "" {
			d.Label += " across the " + faultName(f)
			d.Note += ", from before the " + faultName(f) + " until after it"
			d.Faults = faultsDuring(w.Object, all)
			if !d.Untimed {
				d.Note += fmt.Sprintf(". That fault lasted from %s to %s", checker.At(f.Start), checker.At(f.End))
			}
		}
		d.Note += ". Operations that reveal nothing about the state, such as refused ones, are left out."
		return d, true
	}
	return d, false
}
