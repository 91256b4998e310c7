package operations

import (
	"testing"

	"github.com/faultline-dev/faultline/internal/engine/explore"
	"github.com/faultline-dev/faultline/internal/engine/gate"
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

func TestAnotherTransactionIsNoRepetition(t *testing.T) {
	exec := func(text string, action explore.Action, keys ...string) gate.Step {
		return gate.Step{At: explore.Position{Shape: "EXEC"}, Request: "EXEC [" + text + "]", Action: action, Keys: keys}
	}
	usual := &playback{}
	usual.Steps[explore.A] = []gate.Step{exec("HSET job:1 v 1", explore.Deliver, "job:1", "running")}
	lost := exec("HSET job:7 v 1", explore.LoseReply, "job:7", "running")
	for want, next := range map[bool]gate.Step{
		true:  exec("HSET job:7 v 2", explore.Deliver, "job:7", "running"),
		false: exec("ZADD failed 0 job:7", explore.Deliver, "failed", "running"),
	} {
		if _, resent := resentIn([]gate.Step{lost, next}, usual); resent != want {
			t.Errorf("%s: resent is %v", next.Request, resent)
		}
	}
}
