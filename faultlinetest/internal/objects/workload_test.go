package objects

import (
	"fmt"
	"testing"
)

func TestEachKeyIsReadInTheEndEvenIfReadsAreRare(t *testing.T) {
	type input struct {
		Key    string
		IsRead bool
	}
	o := &Object{Reads: func(drawn any) bool { return drawn.(input).IsRead }}
	o.inputs.prepare(func(d *Draw) any { return input{d.Key(), d.Rand.IntN(100) == 0} })
	var keys []string
	for i := range 100 {
		keys = append(keys, fmt.Sprint("k", i))
	}
	if reads := o.readsOf(keys); len(reads) != len(keys) {
		t.Errorf("%d of %d keys are read", len(reads), len(keys))
	}
}
