//go:build !short

package bench

import (
	"cmp"
	"fmt"
	"math"
	"runtime"
	"runtime/metrics"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	library "github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/faultlinetest"
	"github.com/faultline-dev/faultline/history"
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

// recorded returns a recorder whose operations overlap as the given ones do.
func recorded(ops []library.Operation, values func(library.Operation) (in, out any)) *history.Recorder {
	type event struct {
		time     int64
		isReturn int
		op       int
	}
	var events []event
	for i, op := range ops {
		events = append(events, event{op.Call, 0, i}, event{op.Return, 1, i})
	}
	slices.SortFunc(events, func(a, b event) int { return cmp.Or(cmp.Compare(a.time, b.time), a.isReturn-b.isReturn) })
	rec := history.NewRecorder()
	invoked := make([]*history.Invocation, len(ops))
	for _, e := range events {
		in, out := values(ops[e.op])
		if e.isReturn == 0 {
			invoked[e.op] = rec.Invoke(ops[e.op].ClientId, "call", "", in)
		} else {
			invoked[e.op].Return(out, nil)
		}
	}
	return rec
}

// A route is a call with which users check operations. It prepares that call, which reports whether they are linearizable.
type route func(b *testing.B, m library.Model, ops []library.Operation) func() bool

func passes(b *testing.B, check func(testing.TB)) func() bool {
	b.Helper()
	return func() bool {
		q := &quiet{TB: b}
		check(q)
		if q.failure != "" && !strings.HasPrefix(q.failure, "not linearizable") {
			b.Fatal(q.failure)
		}
		return q.failure == ""
	}
}

func byCheckOperations(b *testing.B, m library.Model, ops []library.Operation) func() bool {
	b.Helper()
	return passes(b, func(tb testing.TB) { tb.Helper(); faultlinetest.CheckOperations(tb, m, ops) })
}

func byLinearizable(b *testing.B, m library.Model, ops []library.Operation) func() bool {
	b.Helper()
	rec := recorded(ops, func(op library.Operation) (in, out any) { return op.Input, op.Output })
	return passes(b, func(tb testing.TB) { tb.Helper(); faultlinetest.Linearizable(tb, rec, m) })
}

// byModelNew needs a model with one part, whose states are comparable. A history cannot hold the operations' structs, so it
// has their numbers.
func byModelNew(b *testing.B, m library.Model, ops []library.Operation) func() bool {
	b.Helper()
	var values []any
	numbers := map[any]int{}
	number := func(value any) int {
		if _, isKnown := numbers[value]; !isKnown {
			numbers[value], values = len(values), append(values, value)
		}
		return numbers[value]
	}
	h := recorded(ops, func(op library.Operation) (in, out any) { return number(op.Input), number(op.Output) }).History()
	spec := model.New("own", m.Init(), func(state any, op history.Operation) (any, bool) {
		legal, next := m.Step(state, values[op.In.(int64)], values[op.Out.(int64)])
		return next, legal
	})
	return func() bool { return linear.Check(b.Context(), h, spec).Verdict == checker.Valid }
}

// BenchmarkModels compares the calls that take a user's model with porcupine.CheckOperations. For a wrong history, our
// time includes the witness, and in a test also the HTML report.
func BenchmarkModels(b *testing.B) {
	const meanGoal, eachGoal = 10, 2
	for _, r := range []struct {
		name    string
		prepare route
		models  func(usermodels.Subject) bool
	}{
		{"CheckOperations", byCheckOperations, nil},
		{"Linearizable", byLinearizable, nil},
		{"model.New", byModelNew, usermodels.Subject.IsPlain},
	} {
		var ratios []float64
		for _, s := range usermodels.All() {
			if r.models != nil && !r.models(s) {
				continue
			}
			for _, shape := range shapesOf(s) {
				b.Run(fmt.Sprintf("%s/%s/ops=%d/wrong=%v", r.name, s.Name, shape.Operations, shape.Wrong), func(b *testing.B) {
					ratio := againstPorcupine(b, s, shape, r.prepare)
					speed.AtLeast(b, r.name+" with a user's model, the worst history", eachGoal, ratio, "x-porcupine")
					ratios = append(ratios, ratio)
				})
			}
		}
		b.Run(r.name+"/mean", func(b *testing.B) {
			if len(ratios) == 0 {
				b.Skip("the pattern selects no history")
			}
			speed.AtLeast(b, r.name+" with a user's model, geometric mean", meanGoal, geometricMean(ratios), "x-porcupine")
		})
	}
}

// shapesOf returns a correct and a wrong history of each size. Porcupine needs gigabytes for longer ones.
func shapesOf(s usermodels.Subject) (shapes []usermodels.Shape) {
	for _, operations := range []int{10_000, 30_000} {
		for _, isWrong := range []bool{false, true} {
			shape := s.Default
			shape.Operations, shape.Wrong = operations, isWrong
			shapes = append(shapes, shape)
		}
	}
	return shapes
}

func againstPorcupine(b *testing.B, s usermodels.Subject, shape usermodels.Shape, prepare route) (ratio float64) {
	b.Helper()
	const patience = 5 * time.Second
	ops := s.History(shape)
	check := prepare(b, s.Model, ops)
	var ours bool
	var theirs library.CheckResult
	took, ratio := compare(b, func() { ours = check() }, func() { theirs = library.CheckOperationsTimeout(s.Model, ops, patience) })
	if ours == shape.Wrong || theirs != library.Unknown && ours != (theirs == library.Ok) {
		b.Fatalf("we say %v, Porcupine says %v", ours, theirs)
	}
	if theirs == library.Unknown {
		b.Skipf("we need %v, and Porcupine more than %v; the mean lacks this history", took, patience)
	}
	b.ReportMetric(took.Seconds()*1000, "ms")
	return ratio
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
				check := byCheckOperations(b, s.Model, s.History(shape))
				began := time.Now()
				grown := heapGrowth(func() {
					if check() == isWrong {
						b.Error("the verdict is wrong")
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
