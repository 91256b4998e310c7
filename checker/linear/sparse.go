package linear

import (
	"math/bits"
	"slices"

	"github.com/faultline-dev/faultline/checker/model"
)

// This file finds a legal order for keys whose operations rarely overlap, as when a few clients use many keys.
//
// A burst is a series of operations on one key that ends when none of them is in progress. In every legal order, one
// burst comes after the other. So it is enough to try the orders within each burst, and to remember the states in
// which the burst can end. Most bursts have a single operation. Example:
//
//	write 1: 0–2 s, write 2: 1–3 s    the register can now have 1 or 2
//	read 1: 5–6 s                     it has 1
//
// Each remembered state is the result of a legal order, so a key with a state at its end is linearizable. The reverse
// does not hold, because the limits below leave out some orders. Then another engine decides.

const (
	// maxBurst is the number of bits in the set of placed operations.
	maxBurst = 32
	// maxEndings limits the remembered states. Each needs another concurrent write.
	maxEndings = 8
	// Only the latest maxUnknown operations with an unknown outcome are tried, since most take effect soon or never.
	// A burst uses at most maxUnknownUsed, such as an acquire and its release.
	maxUnknown, maxUnknownUsed = 16, 2
	// A key may take firstSteps, and stepsPerOperation for each of its operations. Beyond that, the search is faster.
	firstSteps, stepsPerOperation = 512, 4
)

// An ending is the result of one legal order.
type ending struct {
	state model.State
	used  uint32 // one bit for each element of sparseKey.unknown that the order contains
}

// sparseKey follows the operations of one key, in the order of their invocations.
type sparseKey struct {
	m        model.Machine
	endings  []ending // of the bursts before the current one; empty if no order was found
	burst    []entry
	burstEnd int64 // the latest return in burst
	steps    int   // that are left

	found       []ending // of the current burst
	unknown     []entry  // a ring
	unknownSeen int
}

func newSparseKey(m model.Machine) sparseKey {
	return sparseKey{m: m, endings: []ending{{state: m.Init()}}, steps: firstSteps}
}

func (k *sparseKey) gaveUp() bool { return len(k.endings) == 0 }

func (k *sparseKey) giveUp() { *k = sparseKey{} }

// add adds an operation that has certainly taken effect.
func (k *sparseKey) add(inv, ret int64, op model.Op) {
	if inv > k.burstEnd {
		k.endBurst()
	}
	if len(k.burst) == maxBurst {
		k.giveUp()
		return
	}
	k.burst = append(k.burst, entry{})
	e := &k.burst[len(k.burst)-1] // field by field, which is faster than a literal
	e.inv, e.ret, e.op = inv, ret, op
	k.burstEnd = max(k.burstEnd, ret)
	k.steps += stepsPerOperation
}

// addUnknown adds an operation with an unknown outcome. It may replace the oldest one.
func (k *sparseKey) addUnknown(inv int64, op model.Op) {
	slot := k.unknownSeen % maxUnknown
	k.unknownSeen++
	if slot == len(k.unknown) {
		k.unknown = append(k.unknown, entry{})
	}
	k.unknown[slot] = entry{inv: inv, op: op}
	for i := range k.endings {
		k.endings[i].used &^= 1 << slot
	}
}

// endBurst replaces the endings by those after the current burst. It uses as few unknown operations as it can, since
// they can still take effect later.
func (k *sparseKey) endBurst() {
	if len(k.burst) == 1 && len(k.endings) == 1 {
		if to, legal := k.m.Step(k.endings[0].state, k.burst[0].op); legal {
			k.endings[0].state = to
			k.burst = k.burst[:0]
			return
		}
	}
	all := uint32(1)<<len(k.burst) - 1
	for spare := 0; spare <= maxUnknownUsed && len(k.found) == 0; spare++ {
		for _, from := range k.endings {
			k.place(all, from, spare)
		}
	}
	k.endings, k.found = k.found, k.endings[:0]
	k.burst = k.burst[:0]
}

// place tries the orders of the operations in the set left, with up to spare unknown operations among them.
func (k *sparseKey) place(left uint32, from ending, spare int) {
	if left == 0 {
		if len(k.found) < maxEndings && !slices.Contains(k.found, from) {
			k.found = append(k.found, from)
		}
		return
	}
	if k.steps == 0 {
		return
	}
	k.steps--
	deadline := forever // the earliest return so far; an operation invoked after it cannot come next
	for rest := left; rest != 0; rest &= rest - 1 {
		i := bits.TrailingZeros32(rest)
		e := &k.burst[i]
		if e.inv > deadline {
			break
		}
		deadline = min(deadline, e.ret)
		to, legal := k.m.Step(from.state, e.op)
		if !legal {
			continue
		}
		k.place(left&^(1<<i), ending{to, from.used}, spare)
		if e.op.Pure { // as in the search, a legal read needs no alternatives
			return
		}
	}
	if spare == 0 {
		return
	}
	for i, e := range k.unknown {
		if from.used&(1<<i) != 0 || e.inv > deadline {
			continue
		}
		if to, legal := k.m.Step(from.state, e.op); legal {
			k.place(left, ending{to, from.used | 1<<i}, spare-1)
		}
	}
}
