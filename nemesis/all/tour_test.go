package all_test

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/all"
)

func TestATourHasEachFaultAloneAndOneLongCut(t *testing.T) {
	t.Parallel()
	nodes := []string{"n1", "n2", "n3"}
	specs, err := nemesis.Parse(all.All(), "request:reset,request:hold,request:cut-client,partition,kill,pause", nodes, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, lasts := range []time.Duration{2 * time.Second, nemesis.TourTime, 5 * time.Minute} {
		inTurns, err := nemesis.NewPlan(nemesis.Request{Faults: all.All(), Specs: specs, Nodes: len(nodes), Time: lasts})
		if err != nil {
			t.Fatal(err)
		}
		tour := inTurns.Tour(all.All())
		for i, s := range tour.Steps[1:] {
			if before := tour.Steps[i]; s.At < before.At+before.For {
				t.Errorf("%v: %s overlaps with %s", lasts, s.ID, before.ID)
			}
		}
		for _, spec := range specs {
			if !slices.ContainsFunc(tour.Steps, func(s nemesis.Step) bool { return s.Fault == spec.Fault && (spec.Arg == "" || s.Arg == spec.Arg) }) {
				t.Errorf("%v: %s is missing", lasts, spec)
			}
		}
		last := tour.Steps[len(tour.Steps)-1]
		if lasts >= nemesis.TourTime && (last.Arg != nemesis.CutSender || last.For <= 10*time.Second || tour.Time != lasts) {
			t.Errorf("%v: the tour lasts %v, and ends with %s for %v", lasts, tour.Time, last.Spec(), last.For)
		}
		if err := tour.InBursts().Check(all.All(), nodes); err != nil {
			t.Errorf("%v: %v", lasts, err)
		}
	}
}
