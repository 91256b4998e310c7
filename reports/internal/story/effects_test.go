package story

import (
	"testing"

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
