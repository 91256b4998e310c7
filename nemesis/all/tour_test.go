package all_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/tests/nemesistest"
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

// fewRequests lets only the first `left` triggers fire. Each takes `delay`.
type fewRequests struct {
	nemesis.Requests

	rt     cluster.Runtime
	left   int
	delay  time.Duration
	struck map[string]bool
}

func (r *fewRequests) Await(ctx context.Context, _ string, _ nemesis.Trigger) (node, message string, err error) {
	if r.left--; r.left < 0 {
		return "", "", r.rt.Sleep(ctx, time.Hour)
	}
	return "n1", "GET", r.rt.Sleep(ctx, r.delay)
}

func (*fewRequests) Continue(string) {}

func (r *fewRequests) Strike(_ context.Context, id, _ string) error {
	r.struck[id] = true
	return nil
}

func (r *fewRequests) Struck(id string) (inEffect bool, evidence any) { return r.struck[id], nil }

func (r *fewRequests) Revert(_ context.Context, id string) error {
	delete(r.struck, id)
	return nil
}

type noReactions struct{ nemesis.Reactions }

func (noReactions) EndAt(time.Duration) {}

func TestATourNamesTheStepThatHasNotHappened(t *testing.T) {
	t.Parallel()
	const (
		burst   = 3 // steps of each cut
		longCut = "the long cut (request:cut-client for 12s) "
	)
	cut := nemesis.Step{Fault: "request", Arg: nemesis.CutSender, At: time.Second, For: time.Second}
	for name, test := range map[string]struct {
		triggers int
		delay    time.Duration
		want     string
	}{
		"all triggers fire":           {2 * burst, 0, ""},
		"one trigger of a burst":      {burst + 1, 0, ""},
		"no trigger of the long cut":  {burst, 0, longCut + "did not happen"},
		"no trigger at all":           {0, 0, "request-1 (request:cut-client) and " + longCut},
		"the triggers fire very late": {2 * burst, 12 * time.Second, longCut + "did not happen"},
	} {
		plan := nemesis.Plan{Time: nemesis.TourTime, Steps: []nemesis.Step{cut}}.Tour(all.All()).InBursts()
		plan.Patience = time.Minute
		var got error
		_, err := nemesistest.Virtual(func(rt cluster.Runtime) {
			_, got = nemesis.Run(t.Context(), rt, plan, nemesis.Env{
				Faults: all.All(), Cluster: nemesistest.NewCluster(rt, 3, 1), Reactions: noReactions{},
				Requests: &fewRequests{rt: rt, left: test.triggers, delay: test.delay, struck: map[string]bool{}},
				Served:   func() int { return int(rt.Now() / time.Millisecond) },
			})
		})
		if err != nil || (got == nil) != (test.want == "") || got != nil && !strings.Contains(got.Error(), test.want) {
			t.Errorf("%s: got %v, want %q (%v)", name, got, test.want, err)
		}
	}
}
