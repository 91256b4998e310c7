package faults

import (
	"testing"
	"time"
)

func TestOnlyAJumpOrAFastDriftSkewsAClock(t *testing.T) {
	t.Parallel()
	drift := func(gained time.Duration) Span { // the clock begins with the offset of an earlier fault
		return Span{Fault: "clock", Arg: "drift", Clocks: []Clock{{"n1", time.Second, time.Minute}, {"n1", 2 * time.Second, time.Minute + gained}}}
	}
	for name, c := range map[string]struct {
		Span

		want bool
	}{
		"jump":      {Span{Fault: "clock", Arg: "jump"}, true},
		"3 % fast":  {drift(30 * time.Millisecond), false},
		"50 % slow": {drift(-500 * time.Millisecond), true},
		"kill":      {Span{Fault: "kill"}, false},
	} {
		if c.Skews() != c.want {
			t.Errorf("%s: want %v", name, c.want)
		}
	}
}
