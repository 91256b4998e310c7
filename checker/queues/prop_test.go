package queues_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/queues"
	"github.com/faultline-dev/faultline/history"
)

// fifo is the sequential specification of a queue. A dequeue with an unknown result takes
// the first element.
func fifo(state string, s checkertest.Step) (next string, ok bool) {
	all := strings.Fields(state)
	switch {
	case s.F == queues.Enqueue:
		return strings.Join(append(all, fmt.Sprint(s.In)), " "), true
	case s.Type == history.Info:
		return strings.Join(all[min(len(all), 1):], " "), true
	case s.Out == nil:
		return state, len(all) == 0
	}
	return strings.Join(all[min(len(all), 1):], " "), len(all) > 0 && all[0] == fmt.Sprint(s.Out)
}

func random(rng *rand.Rand) []checkertest.Step {
	var all []checkertest.Step
	n := int64(0)
	for range 2 + rng.IntN(6) {
		inv := time.Duration(rng.IntN(12))
		s := checkertest.Step{F: queues.Dequeue, Type: history.OK, Inv: inv, Ret: inv + 1 + time.Duration(rng.IntN(4))}
		switch rng.IntN(10) {
		case 0:
			s.Type = history.Info
		case 1:
			s.Type = history.Fail
		}
		if rng.IntN(2) == 0 {
			n++
			s.F, s.In, s.Out = queues.Enqueue, n, n
		}
		all = append(all, s)
	}
	for i := range all {
		if v := rng.Int64N(n + 1); all[i].F == queues.Dequeue && v > 0 {
			all[i].Out = v
		}
	}
	return all
}

// The checker has no false positives: no order explains what it reports. It need not find
// everything.
func TestNoFalseAlarm(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	rounds := 100_000
	if testing.Short() {
		rounds = 5_000
	}
	wrong, found := 0, 0
	for range rounds {
		steps := random(rng)
		r := queues.New(queues.Options{}).Check(t.Context(), checkertest.HistoryOf(t, steps))
		possible := checkertest.Ordered(steps, "", fifo)
		if possible && r.Verdict == checker.Invalid {
			t.Fatalf("a false alarm: %s%+v", checkertest.Format(nil, r), steps)
		}
		if !possible {
			wrong++
			if r.Verdict == checker.Invalid {
				found++
			}
		}
	}
	if found < wrong*9/10 || found == 0 {
		t.Errorf("only %d of %d impossible histories were found", found, wrong)
	}
	t.Logf("%d of %d impossible histories were found", found, wrong)
}

// TestIncomplete compares Incomplete with brute force. It must never accept an impossible history.
// If no two times are equal, it must accept all others.
func TestIncomplete(t *testing.T) {
	rng := rand.New(rand.NewPCG(3, 4))
	rounds := 300_000
	if testing.Short() {
		rounds = 20_000
	}
	for round := range rounds {
		steps, distinct := random(rng), round%2 == 0
		if round%4 < 2 {
			steps = nearlyLegal(rng)
		}
		if distinct {
			for i, n := range rng.Perm(len(steps)) {
				steps[i].Inv, steps[i].Ret = 100*steps[i].Inv+time.Duration(2*n), 100*steps[i].Ret+time.Duration(2*rng.IntN(4)*len(steps)+2*n+1)
			}
		}
		h := checkertest.HistoryOf(t, steps)
		if queues.New(queues.Options{}).Check(t.Context(), h).Verdict != checker.Valid {
			continue
		}
		if why, possible := queues.Incomplete(h), checkertest.Ordered(steps, "", fifo); why == "" && !possible || why != "" && possible && distinct {
			t.Fatalf("got %q, but possible is %v: %+v", why, possible, steps)
		}
	}
}

// nearlyLegal returns operations of a correct queue. Some of them are moved in time, or have an
// unknown outcome.
func nearlyLegal(rng *rand.Rand) []checkertest.Step {
	var all []checkertest.Step
	var in, out int64
	for i := range 4 + rng.IntN(6) {
		inv := time.Duration(2*i + rng.IntN(7))
		s := checkertest.Step{F: queues.Dequeue, Type: history.OK, Inv: inv, Ret: inv + 1 + time.Duration(rng.IntN(7))}
		if rng.IntN(2) == 0 {
			in++
			s.F, s.In, s.Out = queues.Enqueue, in, in
		} else if out < in {
			out++
			s.Out = out
		}
		if rng.IntN(6) == 0 {
			s.Type = history.Info
		}
		all = append(all, s)
	}
	return all
}
