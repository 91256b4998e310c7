package requests

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/internal/engine/scenario"
	"github.com/faultline-dev/faultline/internal/engine/scenariorun"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/rundir"
)

// playedAs returns a run that has passed (p), failed (f), shown two holders (b), or was spoiled by a delay (d).
func playedAs(letter byte) (p scenariorun.Played) {
	p.Verdict = map[byte]checker.Verdict{
		'p': checker.Valid, 'f': checker.Invalid, 'b': checker.Invalid, 'd': checker.Unknown,
	}[letter]
	name := map[byte]string{'f': locks.FalseLoss, 'b': locks.DoubleHold}[letter]
	if name != "" {
		p.Anomalies = []rundir.Anomaly{{Anomaly: checker.Anomaly{Name: name}, Class: anomaly.Bug}}
	}
	if letter == 'd' {
		p.Delays = []rundir.Delay{{To: time.Second}}
	}
	return p
}

// Each series has all plays that are needed. Its last one counts.
func TestALockMustFailTwiceToBeBlamed(t *testing.T) {
	for _, series := range []string{"p", "b", "ff", "fpp", "fpf", "dp", "ddd", "dff", "ddff", "ddfp", "fb"} {
		plays := 0
		got, err := untilClear(func() (scenariorun.Played, error) {
			plays++
			return playedAs(series[min(plays, len(series))-1]), nil
		})
		if err != nil || plays != len(series) || got.Verdict != playedAs(series[len(series)-1]).Verdict {
			t.Errorf("%s: %v after %d plays, %v", series, got.Verdict, plays, err)
		}
	}
}

func TestOnlyTheRequestsOfAnAcquireAreDelayed(t *testing.T) {
	s, _ := lockSearch()
	var got []string
	for _, c := range s.delays(faultCase{scenario: scenario.Scenario{Name: "free", Doc: "A asks", Delay: time.Second}}) {
		got = append(got, c.String())
	}
	want := []string{"A asks; SET in acquire is delayed by 1s", "A asks; the reply to SET in acquire is delayed by 1s"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestSlowProgramsAreKilledLast(t *testing.T) {
	s, singles := lockSearch()
	for startup, last := range map[time.Duration]bool{time.Millisecond: false, time.Minute: true} {
		s.startup = startup
		order := s.quickFirst(singles)
		if got := order[len(order)-1].situation(s.program) == clientDies; got != last {
			t.Errorf("with a start of %v, the last case is %v", startup, order[len(order)-1].faultCase)
		}
	}
}
