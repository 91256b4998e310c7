package operations

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/checkers/serial"
	"github.com/faultline-dev/faultline/internal/engine/explore"
	"github.com/faultline-dev/faultline/internal/engine/gate"
)

// A pace slows a run down. The zero value runs at full speed.
type pace struct {
	// step is the pause before each request, and settle the one before the observers.
	step, settle time.Duration
}

// A playback is a case that was played.
type playback struct {
	Case
	gate.Played

	key string
	ops serial.Run
	// transcript has what a diagram shows.
	transcript []gate.Entry
	// lasted is the time from the reset to the observers, and tested that of the tested operations.
	lasted, tested time.Duration
}

// play resets the stores and plays a case. habits has an entry for each client, or is nil if the purpose is to learn
// them.
func (t *Tester) play(ctx context.Context, c Case, habits []gate.Habits, pace pace) (*playback, error) {
	r, err := t.begin(ctx)
	if err != nil {
		return nil, err
	}
	all := t.callsOf(c.Scenario)
	r.callInTurn(ctx, all.prepare)
	setup := gate.Setup{Stores: r.newWatch(ctx, c.Schedule, habits == nil), Pause: pace.step}
	for client, call := range all.tested {
		setup.Clients = append(setup.Clients, gate.Client{
			Perform: func() bool { return r.call(ctx, call).Outcome == serial.Raised },
			Kill:    func() { r.kill(client) },
		})
		if habits != nil {
			setup.Clients[client].Usual = habits[client]
		}
	}
	began := time.Now()
	p := &playback{Case: c, Played: t.gate.Play(ctx, setup, c.Schedule)}
	p.tested = time.Since(began)
	t.gate.AwaitQuiet(ctx)

	retryBegan := len(t.gate.Transcript())
	r.markFault(ctx, p.Played)
	retryEnded := len(t.gate.Transcript())
	r.pause(ctx, pace.settle)
	p.lasted = time.Since(r.began)
	r.callInTurn(ctx, all.observe)

	p.key, p.ops = r.key, r.ops
	for i, e := range t.gate.Transcript() {
		if e.Tested || e.Request == "" || retryBegan <= i && i < retryEnded {
			e.Request, e.Reply = r.clean(e.Request), r.clean(e.Reply)
			p.transcript = append(p.transcript, e)
		}
	}
	for _, steps := range p.Steps {
		for i := range steps {
			steps[i].Request = r.clean(steps[i].Request)
		}
	}
	return p, r.err
}

// markFault notes in the run which call has had a fault. If its outcome is unknown and the program has declared that
// its caller retries it, C repeats it, as another instance behind a load balancer would.
func (r *run) markFault(ctx context.Context, played gate.Played) {
	for i, op := range r.ops {
		if op.Role != serial.Test && op.Role != serial.TestObserver {
			continue
		}
		r.ops[i].TwoStores = r.twoStores[op.F]
		if faultIn(played.Steps[op.Client]) < 0 {
			continue
		}
		r.ops[i].Fault = serial.Interrupted
		if _, resent := resentIn(played.Steps[op.Client]); resent {
			r.ops[i].Fault = serial.Resent
		}
		if op.Outcome == serial.Raised && slices.Contains(r.Program.Retried, op.F) {
			r.callInTurn(ctx, []serial.Call{{Role: serial.Retry, Client: serial.C, F: op.F, Value: op.Value}})
		}
	}
}

// faultIn returns the position of the step with a fault, or -1.
func faultIn(steps []gate.Step) int {
	return slices.IndexFunc(steps, func(s gate.Step) bool { return s.Action != explore.Deliver })
}

// resentIn returns the step that repeats a write whose reply was lost.
func resentIn(steps []gate.Step) (_ gate.Step, found bool) {
	fault := faultIn(steps)
	if fault < 0 || steps[fault].Action != explore.LoseReply {
		return gate.Step{}, false
	}
	for _, s := range steps[fault+1:] {
		if s.Request == steps[fault].Request {
			return s, true
		}
	}
	return gate.Step{}, false
}

// writes returns the steps that can have made a lasting change.
func writes(steps []gate.Step) []gate.Step {
	return slices.DeleteFunc(slices.Clone(steps), func(s gate.Step) bool { return !s.Lasts() })
}

// signature is the same for runs of one operation whose requests and results are alike.
func (p *playback) signature() string {
	lines := []string{sketch(p.ops)}
	for _, s := range p.Steps[explore.A] {
		if s.At.Count <= 2 { // further rounds of a loop add nothing
			lines = append(lines, s.At.Shape)
		}
	}
	return strings.Join(lines, "\n") + "\n"
}
