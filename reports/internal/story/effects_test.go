package story

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
)

func TestACallIsHeldByDefault(t *testing.T) {
	t.Parallel()
	f := fault{Span: faults.Span{Fault: "call", Targets: []string{"n1"}}}
	f.step.When = &trigger{Before: "sync"}
	if got := new(teller).effectOf(f).label; got != "sync blocked" {
		t.Errorf("the label is %q", got)
	}
}

func TestAnErasureKillsItsNode(t *testing.T) {
	t.Parallel()
	f := fault{Span: faults.Span{Fault: "erase"}}
	if !f.kills() {
		t.Error("the node stays alive")
	}
}

func TestAFaultAtAnyMessageNamesThatMessageOrAllWhoShareItsClient(t *testing.T) {
	t.Parallel()
	for variant, want := range map[string]string{
		"reset":      "The reply to “INCR k1” is lost, and the connection is reset",
		"hold":       "The reply to “INCR k1” is held back",
		"cut-client": "The shared connection of the clients 28 and 29 is cut off from all nodes",
	} {
		f := fault{Span: faults.Span{Fault: "request", Arg: variant, Targets: []string{allClients}}}
		f.Evidence = map[string]any{"client": "28", "shared_by": []any{28, 29}}
		f.step.When, f.step.Done.Event = &trigger{Reply: "*"}, "INCR k1"
		teller := teller{Input: Input{ClientName: func(int) string { return "a client" }}}
		if got := teller.effectOf(f).sentence; got != want || f.step.moment() != "" {
			t.Errorf("got %q and %q, want %q", got, f.step.moment(), want)
		}
	}
}

func TestTheStepAtTheDamagedKeyStandsForItsBurst(t *testing.T) {
	t.Parallel()
	c := new(chooser)
	for i, request := range []string{"INCR k2-a", "INCR k1-a", "INCR k12-a"} {
		c.context = append(c.context, Fact{Kind: Fault, At: time.Duration(i), burst: "request:reset", atKey: namesKey(request, "k1")})
	}
	if got := c.faultsBetween(0, time.Second); !slices.Equal(got, []int{1}) {
		t.Errorf("got the facts %v, want the second", got)
	}
}
