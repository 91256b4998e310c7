package paths_test

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/internal/engine/paths"
)

func TestATraceIsThatOfOneNode(t *testing.T) {
	lines := paths.Lines{
		"snap":     {{Node: "n1", At: 1}},
		"diff":     {{Node: "n2", At: 2}, {Node: "n1", At: 4}},
		"election": {{Node: "n2", At: 3}, {Node: "n1", At: 5}},
	}
	const never = -1
	for _, c := range []struct {
		trace       string
		since, want time.Duration
	}{
		{"diff election", 0, 3},
		{"diff election", 4, 5},
		{"diff election", 6, never},
		{"snap .*election", 0, 5},
		{"snap election", 0, never},
		{"nap", 0, never},
		{"(", 0, never},
	} {
		got := lines.Trace(c.trace, c.since)
		if (got == nil) != (c.want == never) || got != nil && *got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
