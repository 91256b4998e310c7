package search

import (
	"context"
	"errors"
	"path/filepath"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/internal/explain/findings"
)

// A Try is what one repetition of a case has shown.
type Try int

const (
	// Miss means that the anomaly has not shown.
	Miss Try = iota
	// Hit means that it has.
	Hit
	// DoubtfulHit is explained at findings.Sightings.
	DoubtfulHit
	// Final means that further repetitions would tell nothing. It is not counted.
	Final
)

// Repeat replays a case, at least once, until package findings can say whether its anomaly is real. seen counts
// the earlier tries. unlucky may be nil, or else asks for more tries of a case whose anomaly needs luck.
func Repeat(seen findings.Sightings, replay func() (Try, error), unlucky func(tries int) bool) (findings.Sightings, error) {
	for {
		try, err := replay()
		if err != nil || try == Final {
			return seen, err
		}
		seen.Add(try != Miss)
		if try == DoubtfulHit {
			seen.Doubtful++
		}
		if seen.Confirmed() || seen.Settled() && (unlucky == nil || !unlucky(seen.Tries)) {
			return seen, nil
		}
	}
}

// candidatesMax limits the runs of one bug that are replayed in search of one that always repeats.
const candidatesMax = 3

// Confirm is for a search that replays its cases by itself, on its own cluster. tried has its results whose folders
// still exist, the clearest first. replay performs the case of tried[i] a number of times. It is called
// for up to atOnce findings at the same time.
//
// Each new finding of a scenario gets the clearest run that shows it. A bug gets the first of these that repeats
// in all its replays, or that repeats without a fault, or else the one that repeats most often. A bug that never repeats
// stays a finding, as it does in every search. No worker of this search may run.
func (c *Core) Confirm(
	ctx context.Context, tried []Result, atOnce int, replay func(i, times int) ([]Result, error),
) error {
	c.Lock()
	leads := c.Record.Leads()
	c.Unlock()
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(atOnce)
	for _, lead := range leads {
		group.Go(func() error { return c.confirm(ctx, lead, tried, replay) })
	}
	return group.Wait()
}

// confirm is Confirm for one finding.
func (c *Core) confirm(
	ctx context.Context, lead *findings.Finding, tried []Result, replay func(i, times int) ([]Result, error),
) error {
	c.Lock()
	defer c.Unlock()
	if lead.Scenario == nil || lead.Examined || ctx.Err() != nil {
		return nil
	}
	shownIn := func(r Result) int {
		return slices.IndexFunc(r.Case.Shown, func(o findings.Occurrence) bool {
			return c.Record.FindingOf(o) == lead && o.Allowed == lead.Allowed
		})
	}
	best, rate, err := c.mostReliable(lead, tried, shownIn, replay)
	if err != nil || ctx.Err() != nil {
		return err
	}
	if best == nil { // an earlier part of the hunt has found it, so Examine replays it
		return nil
	}
	return c.replaceRun(*lead, *best, best.Case.Shown[shownIn(*best)], rate)
}

// mostReliable returns the run that shows a finding best, or nil, and its replays. A replay that has kept
// its folder stands for its case, since it knows the lines of the program.
func (c *Core) mostReliable(
	f *findings.Finding, tried []Result, shownIn func(Result) int, replay func(i, times int) ([]Result, error),
) (best *Result, rate findings.Recurrence, _ error) {
	candidates := 0
	for i, r := range tried {
		if shownIn(r) < 0 {
			continue
		}
		if f.Class == anomaly.Documented || c.Replays == 0 {
			return &r, rate, nil
		}
		c.Unlock()
		again, err := replay(i, c.Replays)
		c.Lock()
		if err != nil {
			return nil, rate, err
		}
		clearest := r
		own := findings.Recurrence{Tries: len(again)}
		for _, r := range again {
			if err := c.noteSurprises(c.Record.Surprises(*f, r.Case.Shown)); err != nil {
				return nil, rate, err
			}
			if shownIn(r) >= 0 && r.Run.Folder != "" {
				clearest = r
			}
			if shownIn(r) >= 0 {
				own.Shown++
			} else if !r.Case.Outcome.Decided() {
				own.Unknown++
			}
		}
		c.Progress("%s in %s: %v", f.Anomaly, filepath.Base(f.Folder), own)
		if best == nil || own.Shown > rate.Shown {
			best, rate = &clearest, own
		}
		candidates++
		// A run with faults may show another bug with the same symptom, whose advice would not fit.
		needsNoFault := r.Case.Shown[shownIn(r)].Guarantee == guarantee.WithoutFaults && own.Shown > 0
		if own.Shown == own.Tries || needsNoFault || candidates == candidatesMax {
			break
		}
	}
	return best, rate, nil
}

// replaceRun lets another run stand for a finding. The finding keeps what identifies its cause.
func (c *Core) replaceRun(old findings.Finding, r Result, o findings.Occurrence, rate findings.Recurrence) error {
	f := newFinding(o, r)
	f.Folder, f.After, f.Signature.Operation = old.Folder, old.After, old.Signature.Operation
	f.Signature.Site = old.Signature.Site
	f.Replays, f.Examined = rate, true
	if err := c.copyRun(r.Run.Folder, f.Best()); err != nil {
		return err
	}
	return errors.Join(c.describe(&f), c.update(&f))
}
