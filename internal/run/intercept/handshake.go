package intercept

import (
	"cmp"

	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/nemesis"
)

// seeHandshake stops an answer in a handshake if a trigger waits for it. Only then does the transcript show it.
//
// A fault at a handshake that lasts until the operation has returned also ends when the client sends something else.
// The client has then stopped waiting, so the answer is late for whichever timeout the client has.
func (x *Interceptor) seeHandshake(worker int, p *gateway.Passage) *gateway.Catch {
	for _, t := range x.traps {
		if !t.Step.When.AtHandshake() {
			continue
		}
		goesOn := t.entry != nil && t.entry.Worker == worker && p.Handshake == 0 && p.Kind != wire.Push && !p.Heartbeat
		if goesOn && t.Step.Until != nil && t.Step.Until.Returned {
			t.ending.fire()
		}
		e := &Entry{Worker: worker, Op: nemesis.InBackground, Node: x.config.Nodes[p.To], owner: x}
		if op := x.latest[worker]; op != nil && !op.ended {
			e.Op, e.operation = op.f, op
		}
		if p.Handshake > 0 && t.armed && x.watches(worker) && cmp.Or(t.Step.When.Op, e.Op) == e.Op && t.due() {
			e.Text = "the reply to " + cmp.Or(p.Name, "the handshake")
			return x.catch(t, x.record(e))
		}
	}
	return nil
}
