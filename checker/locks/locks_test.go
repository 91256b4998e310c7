package locks_test

import (
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
)

func TestHistories(t *testing.T) {
	checkertest.Run(t, "testdata", func(command string) checker.Checker {
		switch command {
		case "exclusion", "fenced-data":
			return locks.New(locks.Options{Promise: locks.Promise(command)})
		case "within-lease":
			return locks.New(locks.Options{Promise: locks.WithinLease})
		}
		return nil
	})
}

// Only the completion of a release says when the holder had learned that it had lost the lock.
func TestRunKilledDuringARelease(t *testing.T) {
	h, err := checkertest.Parse(`
p0 acquire a |-|
p1 acquire b      |-|
p1 release b           |-|
p0 release a             |---?`)
	if err != nil {
		t.Fatal(err)
	}
	events := checkertest.Events(h)
	if h, err = history.Of(events[:len(events)-1]...); err != nil {
		t.Fatal(err)
	}
	if r := locks.New(locks.Options{}).Check(t.Context(), h); r.Verdict != checker.Valid {
		t.Error(r)
	}
}

func TestStops(t *testing.T) {
	t.Parallel()
	checkertest.Stops(t, locks.New(locks.Options{}), func(i int64) (f string, in, out any) {
		return []string{"acquire", "release"}[i%2], map[string]any{"owner": "a"}, map[string]any{"owner": "a"}
	})
}
