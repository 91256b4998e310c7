package operations

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/serial"
	"github.com/faultline-dev/faultline/internal/run/intercept/gate"
	"github.com/faultline-dev/faultline/internal/run/interleave"
)

// A pace says how much time a run takes. The zero value runs at full speed.
type pace struct {
	// step is the pause before each request, and settle the one before and after the tested operations.
	step, settle time.Duration
	// timeout, if not 0, replaces that of the tested operations.
	timeout time.Duration
	// findsChange reads the stores before and after a single operation.
	findsChange bool
	// offersCancel lets the trace have the decisions at which the caller of A could give up.
	offersCancel bool
}

// heldFactor is how many times its usual duration an operation can make the other one wait: once
// while it runs, and three times until the gate sees that it is blocked.
const heldFactor = 4

// A playback is a case that was played.
type playback struct {
	Case
	gate.Played

	key string
	ops serial.Run
	// resent is the request that has repeated one whose reply was lost, or "".
	resent string
	// transcript has what a diagram shows.
	transcript []gate.Entry
	// lasted is the time from the reset to the observers, and tested that of the tested operations.
	lasted, tested time.Duration
	// newMinute is set if a minute of the clock has begun during the run.
	newMinute bool
	// changed is set if the run has found that its operation has had an effect.
	changed bool
	// data and unmoved are those of the run.
	data    serial.Data
	unmoved []string
}

// play resets the stores and plays a case. habits has an entry for each client, or is nil if the purpose is to learn
// them. With errHangs, it returns the run up to the call that hangs.
func (t *Tester) play(ctx context.Context, c Case, habits []gate.Habits, pace pace) (*playback, error) {
	// A caller gives up in a new instance. So it also interrupts what a client sets up at its first call, and the
	// reset has not deleted what the instance keeps in the stores, such as the key that shows that it is alive.
	cancels := t.Program.Cancels && (pace.offersCancel || c.Schedule.Cancels())
	if cancels {
		if err := t.endProgram(interleave.A); err != nil {
			return nil, err
		}
	}
	r, err := t.begin(ctx)
	if err != nil {
		return nil, err
	}
	all := t.callsOf(c.Scenario)
	r.callInTurn(ctx, all.prepare)
	r.pause(ctx, pace.settle)
	r.testTimeout = pace.timeout
	var before snapshot
	if pace.findsChange {
		before = r.snapshot(ctx)
	}
	setup := gate.Setup{Stores: r.newWatch(ctx, c.Schedule, habits == nil), Pause: pace.step}
	for client, call := range all.tested {
		setup.Clients = append(setup.Clients, gate.Client{
			Perform: func() bool { return r.call(ctx, call).Outcome == serial.Raised },
			Kill:    func() { r.kill(client) },
		})
		if habits != nil {
			setup.Clients[client].Usual = habits[client]
			r.heldFor += heldFactor * habits[client].Duration
		}
	}
	if cancels {
		setup.Clients[interleave.A].Cancel = func() { r.fail(t.programs.Cancel(ctx, interleave.A)) }
	}
	began := time.Now()
	p := &playback{Case: c, Played: t.gate.Play(ctx, setup, c.Schedule)}
	p.tested = time.Since(began)
	t.gate.AwaitQuiet(ctx)
	for _, steps := range p.Steps {
		for i := range steps {
			steps[i].Request = r.clean(steps[i].Request)
			for j, request := range steps[i].Further {
				steps[i].Further[j] = r.clean(request)
			}
		}
	}

	retryBegan := len(t.gate.Transcript())
	r.markFault(ctx, p)
	retryEnded := len(t.gate.Transcript())
	r.pause(ctx, pace.settle)
	p.lasted = time.Since(r.began)
	p.changed = pace.findsChange && r.err == nil && r.hasChangedSince(ctx, before, p)
	if r.err == nil && t.comparesData(c) {
		p.data = r.readData(ctx)
	}
	r.callInTurn(ctx, all.observe)

	p.key, p.ops, p.unmoved = r.key, r.ops, r.unmoved
	p.newMinute = time.Now().Truncate(time.Minute).After(r.began)
	p.markIncidental(t.gate.Outside())
	for i, e := range t.gate.Transcript() {
		if e.Tested || e.Request == "" || retryBegan <= i && i < retryEnded {
			e.Request, e.Reply = r.clean(e.Request), r.clean(e.Reply)
			e.Whole, e.Origin = r.clean(e.Whole), e.Origin.Cleaned(r.clean)
			p.transcript = append(p.transcript, e)
		}
	}
	return p, r.err
}

// markFault notes in the run which call has had a fault. If its outcome is unknown and the program has declared that
// its caller retries it, C repeats it, as another instance behind a load balancer would.
func (r *run) markFault(ctx context.Context, played *playback) {
	for i, op := range r.ops {
		if op.Role != serial.Test && op.Role != serial.TestObserver {
			continue
		}
		r.ops[i].TwoStores = r.twoStores[op.F]
		r.ops[i].Writes = op.Role == serial.TestObserver && r.plainWriters[op.F]
		if faultIn(played.Steps[op.Client]) < 0 {
			continue
		}
		r.ops[i].Fault = serial.Interrupted
		if len(writes(played.Steps[op.Client])) == 0 && skipsLocksOf(op.Client, r.gate.Transcript()) {
			r.ops[i].Fault = serial.Skipped
		}
		if step, resent := resentIn(played.Steps[op.Client], r.studied(played.Scenario.Prepare, op.F)); resent {
			r.ops[i].Fault, played.resent = serial.Resent, step.Request
		}
		if op.Outcome == serial.Raised && slices.Contains(r.Program.Retried, op.F) {
			retry := op.Call
			retry.Role, retry.Client = serial.Retry, serial.C
			r.callInTurn(ctx, []serial.Call{retry})
		}
	}
}

// skipsLocksOf reports whether another client has sent SKIP LOCKED after a client's first request.
func skipsLocksOf(client int, transcript []gate.Entry) bool {
	first := slices.IndexFunc(transcript, func(e gate.Entry) bool { return e.Tested && e.Client == client })
	return slices.ContainsFunc(transcript[first+1:], func(e gate.Entry) bool {
		return e.Tested && e.Client != client && strings.Contains(strings.ToUpper(e.Request+e.Whole), "SKIP LOCKED")
	})
}

// faultIn returns the position of the step with a fault, or -1.
func faultIn(steps []gate.Step) int {
	return slices.IndexFunc(steps, func(s gate.Step) bool { return s.Action != interleave.Deliver })
}

// resentIn returns the step that repeats a write whose reply was lost. Its text can differ, for example by
// a new version. It is then a repetition if the operation does not usually send such a write so often.
func resentIn(steps []gate.Step, usual *playback) (_ gate.Step, found bool) {
	fault := faultIn(steps)
	if fault < 0 || steps[fault].Action != interleave.LoseReply {
		return gate.Step{}, false
	}
	lost := steps[fault]
	var usualSteps []gate.Step
	if usual != nil {
		usualSteps = usual.Steps[interleave.A]
	}
	textVaries := shapeCounts(usualSteps)[lost.At.Shape] == 0
	alike := func(s gate.Step) bool {
		sameKind := requestKind(s) == requestKind(lost) && kindsOfKeys(s) == kindsOfKeys(lost)
		return s.Lasts() && sameKind && (textVaries || s.At.Shape == lost.At.Shape)
	}
	extra := countSteps(steps, alike) > countSteps(usualSteps, alike)
	for _, s := range steps[fault+1:] {
		if s.Request == lost.Request || extra && alike(s) {
			return s, true
		}
	}
	return gate.Step{}, false
}

// kindsOfKeys tells two transactions of Redis apart, which have the same shape. It is "" if the keys are not known.
func kindsOfKeys(s gate.Step) string {
	var kinds []string
	for _, key := range s.Keys {
		kinds = append(kinds, generalText(key))
	}
	slices.Sort(kinds)
	return strings.Join(slices.Compact(kinds), "\n")
}

func countSteps(steps []gate.Step, counts func(gate.Step) bool) (n int) {
	for _, s := range steps {
		if counts(s) {
			n++
		}
	}
	return n
}

// shapeCounts counts steps by their shapes, and by explore.AnyText.
func shapeCounts(steps []gate.Step) map[string]int {
	counts := map[string]int{}
	for _, s := range steps {
		counts[s.At.Shape]++
		if anyText := interleave.AnyText(s.At.Shape); anyText != s.At.Shape {
			counts[anyText]++
		}
	}
	return counts
}

// decisionAt returns an action at one of the run's steps.
func (p *playback) decisionAt(at interleave.Position, action interleave.Action) interleave.Decision {
	d := interleave.Decision{Action: action, At: at}
	if anyText := interleave.AnyText(at.Shape); anyText != at.Shape {
		_, before, _ := p.StepAt(at)
		d.Place = shapeCounts(before)[anyText] + 1
	}
	return d
}

// markIncidental sets explore.Decision.Incidental in the options.
func (p *playback) markIncidental(outside []gate.Entry) {
	for i, d := range p.Options {
		step, _, _ := p.StepAt(d.At)
		sameShape := func(e gate.Entry) bool { return e.Access.Shape == d.At.Shape }
		p.Options[i].Incidental = !step.Writes() || slices.ContainsFunc(outside, sameShape)
	}
}

// writes returns the steps that can have made a lasting change.
func writes(steps []gate.Step) []gate.Step {
	return slices.DeleteFunc(slices.Clone(steps), func(s gate.Step) bool { return !s.Lasts() })
}

// signature is the same for runs of one operation whose requests and results are alike.
func (p *playback) signature() string {
	lines := []string{sketch(p.ops)}
	var subscriptions []string // their place depends on timing
	for _, s := range p.Steps[interleave.A] {
		switch {
		case s.At.Count > 2, s.Unsubscribes(): // further rounds of a loop add nothing
		case s.Subscribes():
			subscriptions = append(subscriptions, s.At.Shape)
		default:
			lines = append(lines, s.At.Shape)
		}
	}
	return strings.Join(append(lines, subscriptions...), "\n") + "\n"
}
