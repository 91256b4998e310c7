package hunt

import (
	"context"
	"errors"
	"fmt"

	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/engine/crashrun"
	"github.com/faultline-dev/faultline/internal/engine/search"
	"github.com/faultline-dev/faultline/internal/engine/search/crash"
	"github.com/faultline-dev/faultline/internal/engine/search/random"
)

// searchServers lets all searches that can work here take turns.
func (h *hunt) searchServers(ctx context.Context, runs *random.Search) error {
	var sources []search.Source
	if stage := h.options.Stage; stage == "" || stage == StageRuns {
		sources = append(sources, runs)
	}
	if h.noRounds = h.skipsRounds(); h.noRounds == "" {
		sources = append(sources, runs.InRounds())
	}
	if h.noCrashes = h.skipsCrashes(); h.noCrashes != "" {
		return h.core.TakeTurns(ctx, sources...)
	}
	crashes := crash.New(h.core, h.tests, h.crashes)
	if err := h.core.TakeTurns(ctx, append(sources, crashes)...); err != nil {
		return err
	}
	ended, alone, tried := crashes.Ended(), h.options.Stage == StageCrashes, h.crashes.Sum().Tried
	switch {
	case ended == nil && h.crashes.Summary("") == nil:
		h.noCrashes = "the runs have left no time for them"
	case ended == nil:
	case alone && errors.Is(ended, crashrun.ErrNoFolders):
		return badinput.Errorf("--stage %s: %w", StageCrashes, ended)
	case alone && tried == 0:
		return fmt.Errorf("cannot try the crash states of %s: %w", h.record.Subject(), ended)
	default:
		h.noCrashes = search.OneLine(ended.Error())
	}
	return nil
}

// skipsRounds returns why the hunt has no runs with rounds, or "".
func (h *hunt) skipsRounds() string {
	why := h.tests.WhyNoRounds()
	if why == "" && h.tests.NamesFaults() {
		why = "--nemesis names the faults"
	}
	why = h.skips(StageRounds, why)
	if why == "" && h.options.Stage == "" && h.options.limits().For < random.ShortHunt {
		return "they need --for 2m or more"
	}
	return why
}

// skipsCrashes returns why the hunt tries no crash states, or "".
func (h *hunt) skipsCrashes() string { return h.skips(StageCrashes, h.tests.WhyNoRecordings()) }

// skips returns why the hunt leaves out a search of the servers, or "". impossible says why it cannot work here.
func (h *hunt) skips(stage, impossible string) string {
	switch chosen := h.options.Stage; {
	case chosen != "" && chosen != stage:
		return "--stage " + chosen + " leaves them out"
	case impossible != "", chosen == stage:
		return impossible
	case h.tests.NamesFaults():
		return "--nemesis names the faults"
	case h.tests.Base().Client != "":
		return "they test the server rather than the client program"
	}
	return ""
}
