package runner

import (
	"testing"
)

func TestWhichFaultsThePoolCutsFor(t *testing.T) {
	t.Parallel()
	for fault, want := range map[string]bool{
		"client": true, "client:cut": true,
		"client:kill": false, "request:cut-client": false, "partition:clients": false,
	} {
		if got := cutsProgram(fault); got != want {
			t.Errorf("%s: got %v", fault, got)
		}
	}
}
