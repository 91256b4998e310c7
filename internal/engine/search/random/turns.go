package random

import (
	"fmt"
	"math"
	"math/rand/v2"

	"github.com/faultline-dev/faultline/internal/engine/spec"
)

// turns counts the runs of each shape, workload and value of an option.
type turns map[string]int

// anyShape is the key of all runs.
const anyShape = ""

// inTurn returns the element that is furthest behind its share. Chance decides among equals; by itself
// it would leave some out of a short hunt.
func inTurn[T any](rng *rand.Rand, all []T, of func(T) (had int, share float64)) (next T) {
	least := math.Inf(1)
	for _, x := range all {
		had, share := of(x)
		if behind := (float64(had) + rng.Float64()) / share; behind < least {
			next, least = x, behind
		}
	}
	return next
}

// workload returns the use whose turn it is in a shape.
func (n turns) workload(rng *rand.Rand, x shape, uses []use) use {
	return inTurn(rng, uses, func(u use) (int, float64) {
		return n[workloadKey(x, u.workload.Name)], x.share(u.workload)
	})
}

// workloadKey counts a workload apart in sprints, in shapes that damage data, and in the others.
func workloadKey(x shape, workload string) string {
	return fmt.Sprint(workload, " ", x.sprint, " ", x.stored)
}

// charge adds turns to the workload of a test, and to the values of its options.
func (n turns) charge(t spec.Test, shape string, count int) {
	n[workloadKey(shapeNamed(shape), t.Workload)] += count
	for name, value := range t.Options {
		n[name+"="+value] += count
	}
}

// aim counts all turns that a test takes. A run in progress counts too, so that other runs choose
// differently.
func (k *Knowledge) aim(t spec.Test, shape string, change int) {
	if shape == opening { // it has no settings of its own, so it takes no turns
		return
	}
	k.turns[anyShape] += change
	k.turns[shape] += change
	k.turns[shape+" "+t.Workload] += change
	k.turns.charge(t, shape, change)
	for _, s := range schedule(t).Steps {
		trap, _ := s.When.Trap()
		if p := k.point(trap.Op, trap.Path); p != nil && s.ID == relayed {
			p.relays += change
		}
	}
}
