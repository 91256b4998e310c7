package linear

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/history"
)

// explainAny builds the explanation for a violation found by Porcupine, which provides none. It
// rechecks the operations with the fast engine if possible, and otherwise with the search.
func (p *plan) explainAny(pt part, d *decision) {
	d2, err := p.byFast(pt)
	if err != nil || d2.verdict != checker.Invalid || len(d2.anomalies) == 0 {
		d2 = p.bySearch(pt, nil)
	}
	d.anomalies = d2.anomalies
}

const acceptedWitness = "internal error: the search found a violation, but porcupine accepts its witness as linearizable"

// explainSearch explains a violation that the search found. bad is the first operation that cannot
// be linearized, or -1 if it is not known.
func (p *plan) explainSearch(pt part, bad int32, d *decision) {
	h := pt.v.h
	if bad < 0 || slices.Contains(h.Fs(), "append") || p.can.late {
		bad = p.bisect(pt.v, bad)
	}
	i := int(bad)
	v := pt.v.asOf(lastAt(pt.v, i))
	var all writeCount
	if p.can.keyed {
		all = writesIn(v, nil)
	}
	ops, proven := p.window(v, bad, all)
	if proven && len(ops) <= 24 && !p.confirmed(v.subview(ops), all) {
		d.verdict = checker.Unknown
		d.reason = acceptedWitness
		return
	}
	var a checker.Anomaly
	if p.can.keyed && proven {
		a = explainWitness(pt.v, ops)
	} else {
		a = checker.Anomaly{Name: p.can.anomaly, Explain: fmt.Sprintf("%s%s at %s, but no valid order of the operations so far explains this%s.",
			sentence(h, i), node(h, i), returned(h, i), describeOthers(h, ops, i))}
		for _, o := range ops {
			a.Ops = append(a.Ops, h.Index(int(o)))
		}
	}
	a.Time = h.Done(i)
	d.anomalies = append(d.anomalies, a)
}

// bisect finds the first operation whose return makes the history non-linearizable. bad is an
// initial guess, or -1. If time runs out, the result may be a later operation.
func (p *plan) bisect(v view, bad int32) int32 {
	h := v.h
	var ops []int32
	for k := range v.len() {
		if i := v.at(k); v.typ(i) != history.Info && (bad < 0 || h.Done(i) >= h.Done(int(bad))) {
			ops = append(ops, int32(i)) //nolint:gosec // fewer than 2^31 operations
		}
	}
	slices.SortFunc(ops, func(a, b int32) int { return cmp.Compare(h.Done(int(a)), h.Done(int(b))) })
	lo, hi, step := 0, len(ops)-1, 0 // the operation is in ops[lo:hi+1]
	if bad < 0 {
		step = len(ops)
	}
	for lo < hi {
		m := min(lo+step, (lo+hi)/2)
		pr, err := newProblem(v.asOf(lastAt(v, int(ops[m]))), p.o.Model)
		if err != nil {
			break
		}
		out, _, err := p.decide(pr)
		if err != nil {
			break
		}
		if out.valid {
			lo, step = m+1, 2*step+1
		} else {
			hi = m
		}
	}
	if len(ops) == 0 {
		return bad
	}
	return ops[hi]
}

// lastAt returns the index of the last event whose timestamp equals operation i's return time.
// Events with equal times have no order, so they must stay together.
func lastAt(v view, i int) int {
	h, cut := v.h, v.h.Ret(i)
	if cut < 0 {
		return v.cut
	}
	for k := range v.len() {
		j := v.at(k)
		if h.Done(j) == h.Done(i) {
			cut = max(cut, h.Ret(j))
		}
		if h.Invoke(j) == h.Done(i) {
			cut = max(cut, h.Index(j))
		}
	}
	return cut
}

func sentence(h *history.History, i int) string {
	return fmt.Sprintf("%s %s", h.Who(i), model.Describe(h, i))
}

func node(h *history.History, i int) string {
	if n := h.Server(i); n != "" {
		return " at " + n
	}
	return ""
}

// describeOthers describes the operations of a witness, except the offending one (bad).
func describeOthers(h *history.History, ops []int32, bad int) string {
	if len(ops) > 8 {
		return fmt.Sprintf(" (%d operations are involved)", len(ops))
	}
	var list []string
	for _, o := range ops {
		if i := int(o); i != bad {
			list = append(list, sentence(h, i)+" "+interval(h, i))
		}
	}
	if len(list) == 0 {
		return ""
	}
	return ": " + strings.Join(list, ", ")
}

// interval formats the times of operation i, as in "(1.200 s – 1.207 s)".
func interval(h *history.History, i int) string {
	if h.Type(i) == history.Info {
		return "(from " + invoked(h, i) + ", outcome unknown)"
	}
	return "(" + invoked(h, i) + " – " + returned(h, i) + ")"
}

// window reduces v to a small witness, and returns false if it found none. For registers, it tries
// the last 8 operations, then the last 16, 32 and so on, adding the writes that they observed. Then
// it removes operations that are not needed.
func (p *plan) window(v view, bad int32, all writeCount) ([]int32, bool) {
	if all != nil {
		for w := 8; ; w *= 2 {
			if ops := tail(v, w, bad, true); p.impossible(v.subview(ops), all) {
				return shrinkWitness(v, p.o.Model, ops, all), true
			}
			if w >= v.len() || w > 4096 {
				return tail(v, 8, bad, false), false
			}
		}
	}
	if p.can.frees {
		if late := sinceFree(v); p.impossible(late, nil) {
			v = late
		}
	}
	if v.len() <= 2000 {
		return p.dropPure(v, bad), true
	}
	return tail(v, 8, bad, false), false
}

// sinceFree finds the last moment at which the lock was free and no operation was in progress. It
// removes the operations before that moment, because they cannot influence the later ones.
// Operations with an unknown outcome stay, because they can take effect later.
func sinceFree(v view) view {
	h, held, from := v.h, 0, 0
	until := time.Duration(-1) // the latest return so far
	for k := range v.len() {
		i := v.at(k)
		if v.typ(i) == history.Fail || v.typ(i) == history.Info {
			continue
		}
		if held == 0 && until < h.Invoke(i) {
			from = k
		}
		if until = max(until, h.Done(i)); h.F(i) == "acquire" {
			held++
		} else {
			held--
		}
	}
	var ops []int32
	for k := range v.len() {
		if i := v.at(k); k >= from || v.typ(i) == history.Info {
			ops = append(ops, int32(i)) //nolint:gosec // fewer than 2^31 operations
		}
	}
	return v.subview(ops)
}

// tail returns the last w operations of v, plus the offending operation (bad). If closed is true,
// it also includes the writes that they depend on, transitively.
func tail(v view, w int, bad int32, closed bool) []int32 {
	set := map[int32]bool{bad: true}
	n := v.len()
	for k := max(0, n-w); k < n; k++ {
		set[int32(v.at(k))] = true //nolint:gosec // fewer than 2^31 operations
	}
	if !closed {
		return sortedOps(set)
	}
	need := map[uint64]bool{}
	want := func(i int32) {
		if _, saw, _, _ := reads.Decode(v.h, int(i)); saw != history.None {
			need[reads.Identity(v.h, saw)] = true
		}
	}
	for i := range set {
		want(i)
	}
	for again := true; again; {
		again = false
		for k := range n {
			i := int32(v.at(k)) //nolint:gosec // fewer than 2^31 operations
			if _, _, left, _ := reads.Decode(v.h, int(i)); !set[i] && left != history.None && need[reads.Identity(v.h, left)] {
				set[i], again = true, true
				want(i)
			}
		}
	}
	return sortedOps(set)
}

// dropPure removes reads and other operations that do not change the state, as long as the rest
// still contains a violation. It first tries to remove many operations at once.
func (p *plan) dropPure(v view, bad int32) []int32 {
	var ops, pure []int32
	m := p.o.Model.New(v.h)
	for k := range v.len() {
		i := v.at(k)
		op, f, err := m.Decode(i)
		f = v.effect(i, op, f)
		if err != nil || f == model.Drop {
			continue
		}
		ops = append(ops, int32(i)) //nolint:gosec // fewer than 2^31 operations
		if op.Pure {
			pure = append(pure, int32(i)) //nolint:gosec // fewer than 2^31 operations
		}
	}
	until := time.Now().Add(500 * time.Millisecond)
	// Most violations need only the offending operation and a few reads before it.
	for keep := 0; keep < len(pure)/2 && time.Now().Before(until); keep = 4*keep + 3 {
		drop := without(pure[:len(pure)-keep], []int32{bad})
		if rest := without(ops, drop); p.impossible(v.subview(rest), nil) {
			ops, pure = rest, without(pure, drop)
			break
		}
	}
	for size := (len(pure) + 1) / 2; size > 0; size /= 2 {
		for to := len(pure); to > 0 && time.Now().Before(until); to -= size {
			from := max(0, to-size)
			rest := without(ops, pure[from:to])
			if p.impossible(v.subview(rest), nil) {
				ops, pure = rest, slices.Delete(pure, from, to)
			}
		}
	}
	return ops
}

// without returns a copy of ops that lacks the operations in drop, which must be ascending.
func without(ops, drop []int32) []int32 {
	return slices.DeleteFunc(slices.Clone(ops), func(i int32) bool {
		_, found := slices.BinarySearch(drop, i)
		return found
	})
}

// confirmed checks the search's witness with Porcupine as well. It returns false only if Porcupine
// finds a legal order.
func (p *plan) confirmed(w view, all writeCount) bool {
	pr, err := newProblem(w, p.o.Model)
	if err != nil {
		return true
	}
	pr.weaken(all)
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	t, _ := ctx.Deadline()
	return porcupineVerdict(pr, time.Until(t)) != checker.Valid
}
