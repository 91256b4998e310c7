package locks

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
)

// conflicts reports the holds that should have kept b from getting the lock. active are those that last
// beyond its start, and holds are all of the key.
func (j *job) conflicts(key string, active []hold, b hold, holds []hold) {
	allowed := func(a hold) bool { return a.owner == b.owner || a.shared && b.shared }
	if j.o.Permits <= 1 {
		for _, a := range active {
			if !allowed(a) {
				j.overlap(key, a, b, nil, holds)
			}
		}
		return
	}
	others := slices.DeleteFunc(slices.Clone(active), allowed)
	if len(others) < j.o.Permits {
		return
	}
	// The holders with the longest leases make the best witness. The last of them decides whether all were valid.
	slices.SortStableFunc(others, func(x, y hold) int { return cmp.Compare(y.bound, x.bound) })
	last := j.o.Permits - 1
	j.overlap(key, others[last], b, others[:last], holds)
}

// unnoticed reports holders of a renewed lease that all relied on it for a whole lease without a fault. In
// this time a renewal must tell one of them that it has lost the lock. Only scenarios hold a lock that long
// on purpose, and mark their grants. The last holder is the newest.
//
// If the other holders only visited, the remaining one has lost the lock, and must learn that after they have left.
func (j *job) unnoticed(key string, holders []hold) {
	b := holders[len(holders)-1]
	if !b.renews || b.ttl <= 0 || j.o.Promise != Exclusion || j.Enough(UnnoticedLoss) {
		return
	}
	visits := func(x hold) bool { return j.ops[x.end.op].visits }
	staying := slices.DeleteFunc(slices.Clone(holders), visits)
	visited := len(staying) == 1 && visits(b)
	if !visited {
		staying = holders
	}
	from, to := b.ret, history.Forever
	for _, x := range staying {
		to = min(to, x.end.at)
	}
	for _, s := range faults.Spans(j.h) {
		if s.TookEffect && s.Start < to {
			from = max(from, s.End)
		}
	}
	if to-from < b.ttl {
		return
	}
	var witness []int
	for _, x := range holders {
		witness = append(witness, x.op, x.end.op)
	}
	who := fmt.Sprintf("%s and %s both", j.describe(holders[0].grant), j.describe(b.grant))
	learner := "one of them"
	if visited {
		who = fmt.Sprintf("%s acquired the lock at %s. But %s still",
			j.describe(b.grant), checker.At(b.ret), j.describe(staying[0].grant))
		learner = "this holder"
	}
	explain := fmt.Sprintf("%s relied on the lock from %s to %s, when no fault was active. "+
		"That is longer than a lease of %s, so a renewal should have told %s that it had lost the lock.",
		who, checker.At(from), checker.At(to), checker.At(b.ttl), learner)
	j.Add(checker.Anomaly{Name: UnnoticedLoss, Key: key, Time: from + b.ttl, Explain: explain}, witness...)
}
