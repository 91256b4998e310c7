package machineload

import (
	"math"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

func TestOverloadIsDetected(t *testing.T) {
	const length = 10 * time.Second
	for name, c := range map[string]struct {
		during, afterwards float64       // the share of the time in which tasks wait
		late               time.Duration // how late each timer is
		rateLimited        bool
		want               Delays
	}{
		"idle":                         {0.1, 0, time.Millisecond, true, Delays{Waiting: 0.1}},
		"too busy for the rate":        {0.99, 0, 5 * time.Millisecond, true, Delays{Waiting: 0.99, Overloaded: true}},
		"kept busy by the test itself": {0.99, 0.1, 5 * time.Millisecond, false, Delays{Waiting: 0.99}},
		"kept busy by other programs":  {0.99, 1, 5 * time.Millisecond, false, Delays{Waiting: 0.99, Overloaded: true}},
		"only the timers are late":     {0, 0, 80 * time.Millisecond, false, Delays{Stalled: 0.8, Overloaded: true}},
	} {
		synctest.Test(t, func(t *testing.T) {
			begun := time.Now()
			m := machine{
				waited: func() time.Duration {
					since := time.Since(begun)
					inTest, later := float64(min(since, length)), float64(max(0, since-length))
					return time.Hour + time.Duration(c.during*inTest+c.afterwards*later)
				},
				after: func(d time.Duration) <-chan time.Time { return time.After(d + c.late) },
			}
			end := m.measure(c.rateLimited)
			time.Sleep(length)
			got := end()
			near := math.Abs(got.Waiting-c.want.Waiting) < 0.02 && math.Abs(got.Stalled-c.want.Stalled) < 0.02
			if !near || got.Overloaded != c.want.Overloaded {
				t.Errorf("%s: measured %+v, want %+v", name, got, c.want)
			}
		})
	}
}

func TestAShortTestIsNotOverloadedByItsOwnStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		begun := time.Now()
		alwaysWaiting := machine{waited: func() time.Duration { return time.Since(begun) }, after: time.After}
		end := alwaysWaiting.measure(true)
		time.Sleep(time.Second)
		got := end()
		if got.Overloaded || got.Waiting < maxWaiting {
			t.Errorf("measured %+v", got)
		}
	})
}

func TestPressureFile(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "cpu")
	if waited(file) != 0 {
		t.Error("tasks have waited on a system without the file")
	}
	for content, want := range map[string]time.Duration{
		"some avg10=1.00 avg60=2.00 avg300=3.00 total=1500\nfull avg10=0.00 total=7\n": 1500 * time.Microsecond,
		"something else\n": 0,
	} {
		err := os.WriteFile(file, []byte(content), 0o600)
		if err != nil {
			t.Fatal(err)
		}
		if waited(file) != want {
			t.Errorf("%q: got %v, want %v", content, waited(file), want)
		}
	}
}
