package operations

import (
	"testing"

	"github.com/faultline-dev/faultline/internal/engine/search/schedules/explore"
	"github.com/faultline-dev/faultline/internal/engine/search/schedules/gate"
)

func TestTheInterruptedOperationIsBlamed(t *testing.T) {
	var p playback
	for client := range p.Steps {
		for _, shape := range []string{"GET", "SET"} {
			at := explore.Position{Client: client, Shape: shape, Count: 1}
			p.Steps[client] = append(p.Steps[client], gate.Step{At: at})
		}
	}
	for decisions, want := range map[string]int{
		"switch at A SET 1":                    explore.A,
		"switch at A SET 1, switch at B SET 1": explore.A,
		"switch at A GET 1, switch at B SET 1": explore.B,
		"switch at A SET 1, kill at B SET 1":   explore.B,
	} {
		var err error
		if p.Taken, err = explore.ParseSchedule(decisions); err != nil || p.interrupted() != want {
			t.Errorf("%s: got client %d, %v", decisions, p.interrupted(), err)
		}
	}
}
