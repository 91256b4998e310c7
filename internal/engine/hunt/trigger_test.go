package hunt

import (
	"fmt"
	"testing"
)

func TestEachTriggerIsAFindingOfItsOwn(t *testing.T) {
	shown := func(trigger string, faults ...string) occurrence {
		return occurrence{Anomaly: "replica-mismatch", Form: trigger, Trigger: trigger, Faults: faults}
	}
	var k knowledge
	add := func(all ...occurrence) int {
		novel := k.novel(trial{Shown: all})
		for _, o := range novel {
			f := o.observed()
			f.Folder, f.With = fmt.Sprint(len(k.findings)), []string{"replica-mismatch"}
			k.findings = append(k.findings, &f)
		}
		return len(novel)
	}
	if n := add(shown("READ: count"), shown("READ: owner"), shown("CLAIM: count")); n != 3 {
		t.Errorf("one run with three triggers has %d findings", n)
	}
	if n := add(shown("READ: count", crashKind), shown("count"), shown("ADD: expiry")); n != 1 {
		t.Errorf("a run with one new trigger has %d findings", n)
	}
	if n := len(k.groups()); n != 4 {
		t.Errorf("got %d groups; want 4", n)
	}
	accepted := Accepted{Signature: k.findings[0].Signature}
	if !accepted.accepts(*k.findings[0]) || accepted.accepts(*k.findings[1]) {
		t.Error("an entry must accept its own trigger, and no other")
	}
}
