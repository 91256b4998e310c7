package hunt

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/engine/crashrun"
	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/engine/search/crash"
	"github.com/faultline-dev/faultline/internal/engine/search/random"
)

const (
	// crashShare is the greatest part of a hunt's time for crash states. Live runs look for more kinds of bugs.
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
	crashTime := max(0, h.core.For/crashShare-h.crashes.Spent())
	if err := runs.Run(ctx, min(runsBeforeCrashes, h.core.For-crashTime)); err != nil {
		return err
	}
	if err := h.searchCrashesInHalves(ctx, crashTime); err != nil {
		return err
	}
	return runs.Run(ctx, h.core.For)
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
		h.noCrashes = "the runs have left no time for them"
	}
	s := &crash.Search{
		Core: h.core, Tests: h.tests, Known: h.crashes, Changed: h.refresh,
		Parallel: max(0, h.options.Parallel),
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
	h.noCrashes = why
	h.core.Say("trying no more crash states: %s", why)
	return false, nil
}
