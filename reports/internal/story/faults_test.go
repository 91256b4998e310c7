package story

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/history"
)

func TestASlowRestartIsNotToldAsOneMoment(t *testing.T) {
	t.Parallel()
	for want, done := range map[string]time.Duration{
		", and is down until 5.287 s":                  5300 * time.Millisecond,
		". The restart lasts from 5.287 s to 11.869 s": 11869 * time.Millisecond,
		". The restart begins at 5.287 s":              0,
	} {
		f := fault{to: 5287 * time.Millisecond, events: []history.Event{{Time: done}}, effect: effect{state: Down, until: ", and is down until "}}
		f.Reverted = done > 0
		if got := f.endWords(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
