package hunt

import (
	"context"
	"time"

	"github.com/faultline-dev/faultline/internal/engine/search/random"
)

const (
	// Rounds get one of roundShare parts of a hunt's time. They change the leader far more often than other runs.
	roundShare = 2
	// shortestWithRounds is the shortest hunt in which the first run leaves time for them.
	shortestWithRounds = 2 * time.Minute
)

// skipsRounds returns why the hunt has no runs with rounds, or "".
func (h *hunt) skipsRounds() string {
	switch why := h.tests.WhyNoRounds(); {
	case why != "":
		return why
	case h.options.Stage == StageRuns:
		return "--stage runs leaves them out"
	case h.tests.NamesFaults():
		return "--nemesis names the faults"
	case h.options.Stage == StageRounds:
		return ""
	case h.tests.Base().Client != "":
		return "they test the server rather than the client program"
	case h.options.limits().For < shortestWithRounds:
		return "they need --for 2m or more"
	}
	return ""
}

// searchRounds performs the first run, which has all main faults and builds the image. Then it gives rounds
// what remains of their share.
func (h *hunt) searchRounds(ctx context.Context, runs *random.Search) error {
	if h.noRounds = h.skipsRounds(); h.noRounds != "" {
		return nil
	}
	if err := runs.RunFirst(ctx); err != nil {
		return err
	}
	left := h.core.For/roundShare - h.runs.Rounds().Spent
	return runs.RunRounds(ctx, min(h.core.For, h.core.Elapsed()+left))
}
