//go:build !short

package bench

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"runtime"
	"runtime/metrics"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	library "github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/faultlinetest"
	"github.com/faultline-dev/faultline/internal/tests/speed"
	"github.com/faultline-dev/faultline/internal/tests/usermodels"
)

// quiet is a test that only notes whether it has failed.
type quiet struct {
	testing.TB

	failure string
}

func (q *quiet) Errorf(format string, args ...any) { q.failure = fmt.Sprintf(format, args...) }
func (*quiet) Logf(string, ...any)                 {}

// byCheckOperations returns our verdict. For a wrong history, it also finds the witness and writes the report.
func byCheckOperations(b *testing.B, m library.Model, ops []library.Operation) checker.Verdict {
	b.Helper()
	q := &quiet{TB: b}
	faultlinetest.CheckOperations(q, m, ops, faultlinetest.TimeLimit(10*time.Minute)) // no verdict may depend on the machine's load
	switch {
	case q.failure == "":
		return checker.Valid
	case strings.HasPrefix(q.failure, "not linearizable"):
		return checker.Invalid
	case !strings.Contains(q.failure, "cannot be decided"):
		b.Fatal(q.failure)
	}
	return checker.Unknown
}

// patience is the processor time that each checker has for a history.
const patience = 5 * time.Second

// withinPatience gives a checker a model that refuses all steps after `patience`, which ends its search. The verdict is
// then unknown. The time of a quick check is the median of several.
func withinPatience(m library.Model, check func(library.Model) checker.Verdict) (verdict checker.Verdict, took time.Duration) {
	const repeats, longEnough = 5, 200 * time.Millisecond
	var times []time.Duration
	for sum := time.Duration(0); len(times) < repeats && sum < longEnough; sum += took {
		ctx, cancel := context.WithCancel(context.Background())
		var isOver atomic.Bool
		limited := m
		limited.StepContext = func(_ context.Context, state, input, output any) (bool, any) {
			switch {
			case isOver.Load():
				return false, state
			case m.StepContext != nil: // one step of a nondeterministic model can take minutes
				return m.StepContext(ctx, state, input, output)
			}
			return m.Step(state, input, output)
		}
		took = speed.ProcessorTime(func() {
			go func(end time.Duration) {
				for ctx.Err() == nil && speed.ProcessorClock() < end {
					time.Sleep(patience / 100)
				}
				isOver.Store(true)
				cancel()
			}(speed.ProcessorClock() + patience)
			verdict = check(limited)
		})
		if cancel(); took >= patience {
			return checker.Unknown, took
		}
		times = append(times, took)
	}
	slices.Sort(times)
	return verdict, times[len(times)/2]
}

// A tally sums up the histories of some models.
type tally struct {
	histories, oursOpen, theirsOpen int
	// ratios are for the histories that both have decided, and slowRatios for those that took Porcupine over 10 ms.
	ratios, slowRatios []float64
}

func (t *tally) add(ours, theirs checker.Verdict, us, them time.Duration) {
	t.histories++
	if theirs == checker.Unknown {
		t.theirsOpen++
	}
	switch ratio := float64(them) / float64(us); {
	case ours == checker.Unknown:
		t.oursOpen++
	case theirs == checker.Unknown:
	case them > 10*time.Millisecond:
		t.ratios, t.slowRatios = append(t.ratios, ratio), append(t.slowRatios, ratio)
	default:
		t.ratios = append(t.ratios, ratio)
	}
}

// report compares the tally with the goals.
func (t *tally) report(b *testing.B, models string) {
	b.Helper()
	if len(t.slowRatios) == 0 {
		b.Skip("the pattern selects too few histories")
	}
	row := fmt.Sprintf("%s, %d histories: ", models, t.histories)
	open := fmt.Sprintf("undecided, where Porcupine leaves %d", t.theirsOpen)
	speed.AtMost(b, row+open, float64(t.theirsOpen)/4, float64(t.oursOpen), "undecided")
	speed.AtLeast(b, row+"decided of those that Porcupine decides", float64(t.histories-t.theirsOpen), float64(len(t.ratios)), "decided")
	speed.AtLeast(b, row+"geometric mean where both decide", 10, geometricMean(t.ratios), "x-mean")
	speed.AtLeast(b, row+"the worst that takes Porcupine over 10 ms", 1, slices.Min(t.slowRatios), "x-worst")
}

// BenchmarkModels compares faultlinetest.CheckOperations with porcupine.CheckOperations, on one processor.
//
// Timeouts come in bursts that hit every client, and half of them take effect. The bug of a service is a replica that
// has missed some writes, and then answers or takes over. Timeouts can explain that, so some of these histories are
// linearizable. Each model has 16 histories, of which `make bench` checks four, chosen by a Latin square.
func BenchmarkModels(b *testing.B) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	var all, heldBack tally
	subjects := usermodels.All()
	for number, s := range subjects {
		for _, shape := range shapesOf(number) {
			name := fmt.Sprintf("%s/clients=%d/timeouts=%g%%/bug=%s", s.Name, shape.Clients, 100*shape.Unknown, cmp.Or(shape.Bug, "none"))
			b.Run(name, func(b *testing.B) {
				ops := s.History(shape)
				ours, us := withinPatience(s.Model, func(m library.Model) checker.Verdict { return byCheckOperations(b, m, ops) })
				theirs, them := withinPatience(s.Model, func(m library.Model) checker.Verdict {
					return map[bool]checker.Verdict{true: checker.Valid, false: checker.Invalid}[library.CheckOperations(m, ops)]
				})
				b.Logf("faultline: %v after %v; Porcupine: %v after %v", ours, us, theirs, them)
				if ours == checker.Invalid && shape.Bug == "" || ours != theirs && ours != checker.Unknown && theirs != checker.Unknown {
					b.Fatal("the verdict is wrong")
				}
				if all.add(ours, theirs, us, them); number >= len(subjects)-usermodels.HeldBack {
					heldBack.add(ours, theirs, us, them)
				}
			})
		}
	}
	b.Run("all", func(b *testing.B) { all.report(b, "users' models") })
	b.Run("held-back", func(b *testing.B) { heldBack.report(b, "held-back models") })
}

// shapesOf returns the histories of the model with a number. The full grid has 16: four shares of timeouts, 5 and 30
// clients, with and without a bug. That can take half an hour for all models, so each model usually gets a quarter. The
// quarters form a Latin square: a model has each share once, and each pair of clients and correctness once.
func shapesOf(model int) (shapes []usermodels.Shape) {
	const variants = 4
	for i, share := range []float64{0, 0.001, 0.01, 0.05} {
		for variant := range variants {
			shape := usermodels.Shape{Operations: 10_000, Clients: []int{5, 30}[variant%2], Unknown: share, Seed: 100}
			if variant/2 == 1 {
				shape.Bug = []usermodels.Bug{usermodels.StaleAnswer, usermodels.LostWrites}[(model/2+i)%2]
			}
			if speed.Full() || variant == (model+i)%variants {
				shapes = append(shapes, shape)
			}
		}
	}
	return shapes
}

func geometricMean(all []float64) float64 {
	sum := 0.0
	for _, x := range all {
		sum += math.Log(x)
	}
	return math.Exp(sum / float64(len(all)))
}

// BenchmarkModelMemory measures by how much the heap grows while a million operations in one part are checked.
func BenchmarkModelMemory(b *testing.B) {
	const allowedMB = 500
	for _, s := range usermodels.All() {
		for _, isWrong := range []bool{false, true} {
			if s.Model.Partition != nil {
				continue
			}
			b.Run(fmt.Sprintf("%s/wrong=%v", s.Name, isWrong), func(b *testing.B) {
				shape := s.Default
				shape.Operations, shape.Wrong = 1_000_000, isWrong
				ops, want := s.History(shape), map[bool]checker.Verdict{false: checker.Valid, true: checker.Invalid}[isWrong]
				began := time.Now()
				grown := heapGrowth(func() {
					if got := byCheckOperations(b, s.Model, ops); got != want {
						b.Errorf("the verdict is %v", got)
					}
				})
				b.ReportMetric(time.Since(began).Seconds(), "s")
				speed.AtMost(b, "a user's model, a million operations on one key", allowedMB, grown/1e6, "MB")
			})
		}
	}
}

// heapGrowth returns the most bytes that the heap has had during some work, beyond those before it. That includes garbage.
func heapGrowth(work func()) float64 {
	heap := func() float64 {
		sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
		metrics.Read(sample)
		return float64(sample[0].Value.Uint64())
	}
	runtime.GC()
	runtime.GC() // pools keep their contents for one collection
	before := heap()
	most := before
	done := make(chan struct{})
	var sampling sync.WaitGroup
	sampling.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-time.After(time.Millisecond):
				most = max(most, heap())
			}
		}
	})
	work()
	close(done)
	sampling.Wait()
	return most - before
}
