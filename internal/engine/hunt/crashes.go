package hunt

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/engine/crashrun"
	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/engine/search/crash"
	"github.com/faultline-dev/faultline/internal/engine/search/random"
)

const (
	// crashShare is the greatest part of a hunt's processors and time for crash states. Live runs look for more kinds of bugs.
	crashShare = 3
	// runsBeforeCrashes is enough for the broadest run and for a second one with the workloads that got no verdict.
	// Crash states follow at once, because they show most of their bugs within a minute or two.
	runsBeforeCrashes = 2 * time.Minute
)

// searchRunsAndCrashes performs random runs until the hunt's time is over, and gives crash states their share of it.
func (h *hunt) searchRunsAndCrashes(ctx context.Context, runs *random.Search) error {
	h.noCrashes = h.skipsCrashes()
	if h.noCrashes != "" {
		return runs.Run(ctx, h.core.For)
	}
	crashTime := h.core.For / crashShare
	if h.crashesBesideRuns() {
		crashTime *= 2 // on half of the processors
	}
	crashTime = max(0, crashTime-h.crashes.Spent())
	if err := runs.Run(ctx, min(runsBeforeCrashes, h.core.For-crashTime)); err != nil {
		return err
	}
	searches, ctx := errgroup.WithContext(ctx)
	if !h.crashesBesideRuns() {
		searches.SetLimit(1) // one after the other
	}
	searches.Go(func() error { return h.searchCrashesInHalves(ctx, crashTime) })
	searches.Go(func() error { return runs.Run(ctx, h.core.For) })
	return searches.Wait()
}

// crashesBesideRuns reports whether the runs go on while crash states are tried. Most runs leave half of the processors
// idle. But crash states then need twice as long, for which a short hunt has no time.
func (h *hunt) crashesBesideRuns() bool {
	hasTime := h.core.For-2*h.core.For/crashShare >= runsBeforeCrashes
	return hasTime && h.options.Stage == "" && h.options.Parallel <= 0 && runtime.NumCPU() > 1
}

// skipsCrashes returns why the hunt tries no crash states, or "".
func (h *hunt) skipsCrashes() string {
	switch why := h.tests.WhyNoRecordings(); {
	case h.options.Stage == StageRuns:
		return "--stage runs leaves them out"
	case why != "", h.options.Stage == StageCrashes:
		return why
	case h.tests.NamesFaults():
		return "--nemesis names the faults"
	case h.tests.Base().Client != "":
		return "they test the server rather than the client program"
	}
	return ""
}

// searchCrashesInHalves tries crash states for half of their time, and for the rest only if they have shown a new bug.
func (h *hunt) searchCrashesInHalves(ctx context.Context, lasts time.Duration) error {
	promising, err := h.searchCrashes(ctx, lasts/2)
	if err == nil && promising {
		_, err = h.searchCrashes(ctx, lasts/2)
	}
	return err
}

// searchCrashes tries crash states for some time. The search is promising if it has a new finding, and can go on.
func (h *hunt) searchCrashes(ctx context.Context, lasts time.Duration) (promising bool, _ error) {
	alone := h.options.Stage == StageCrashes
	lasts = min(lasts, h.core.For-h.core.Elapsed()+lasts/2) // the last runs may have taken some of it
	if lasts <= 0 && h.crashes.Spent() == 0 {
		h.endCrashes("the runs have left no time for them")
	}
	s := &crash.Search{
		Core: h.core, Tests: h.tests, Known: h.crashes, Changed: h.refresh,
		Parallel: max(0, h.options.Parallel), BesideRuns: h.crashesBesideRuns(),
	}
	ended, err := s.Run(ctx, lasts)
	switch {
	case err != nil || ended == nil:
		return s.Found > 0, err
	case alone && errors.Is(ended, crashrun.ErrNoFolders):
		return false, badinput.Errorf("--stage %s: %w", StageCrashes, ended)
	case alone && h.crashes.Sum().Tried == 0:
		return false, fmt.Errorf("cannot try the crash states of %s: %w", h.record.Subject(), ended)
	}
	why := search.OneLine(ended.Error())
	h.endCrashes(why)
	h.core.Say("trying no more crash states: %s", why)
	return false, nil
}

// endCrashes notes why no more crash states are tried. A run that ends meanwhile puts the reason into the summary.
func (h *hunt) endCrashes(why string) {
	h.core.Lock()
	defer h.core.Unlock()
	h.noCrashes = why
}
