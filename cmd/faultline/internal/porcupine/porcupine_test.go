package porcupine

import (
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/history"
)

func TestOnlyLargeKeysNeedAProcess(t *testing.T) {
	for _, c := range []struct {
		writes, read int
		want         checker.Verdict
	}{{1, 1, checker.Valid}, {1, 2, checker.Invalid}, {smallOps, 1, checker.Unknown}} {
		var events []history.Event
		for range c.writes {
			events = append(events, history.Event{F: "write", Value: 1})
			events = append(events, history.Event{Type: history.OK, F: "write", Value: 1})
		}
		events = append(events, history.Event{F: "read"}, history.Event{Type: history.OK, F: "read", Value: c.read})
		h, err := history.Of(events...)
		if err != nil {
			t.Fatal(err)
		}
		if got := tryHere(t.Context(), linear.Job{Model: "register", History: h, Cut: h.EventCount()}); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
