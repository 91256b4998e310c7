package operations

import (
	"context"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/internal/checkers/serial"
	"github.com/faultline-dev/faultline/internal/engine/explore"
)

const (
	// replayStep separates the requests of a repetition, so that two clocks do not read the same millisecond in each.
	replayStep = 2 * time.Millisecond
	// The last repetition waits before its observers, so that what is only late does not count as wrong. A program that
	// works in the background gets longer.
	replaySettle     = 50 * time.Millisecond
	backgroundSettle = 500 * time.Millisecond
)

// A Proof is the evidence for the verdict on one case.
type Proof struct {
	// Attempt is its first repetition, with the judgement of all.
	Attempt

	// Serial and Tested are all runs on which the judgement rests. Table compares the first tested run with the serial
	// ones.
	Serial, Tested []serial.Run
	Table          []string
	// HasPassed is set if one of the repetitions has not gone wrong.
	HasPassed bool
}

// Prove decides a case from runs that it performs now. It reports an anomaly only if each repetition shows it, and if
// the serial runs before, between and after the repetitions do not explain it. The last serial runs are as slow as the
// repetitions, so that results which depend on the time are noticed.
func (t *Tester) Prove(ctx context.Context, c Case) (Proof, error) {
	k := &knowledge{calls: t.callsOf(c.Scenario), keeps: true}
	var p Proof
	err := t.repeat(ctx, c, k, &p)
	p.Serial = k.runs
	if p.Attempt, err = p.unlessHanging(err); err != nil || p.Undecided != "" {
		return p, err
	}
	t.noteMasks(&k.spec)
	p.Judgement = k.spec.CheckRepetitions(p.Tested)
	p.HasPassed = slices.ContainsFunc(p.Tested, func(r serial.Run) bool { return k.spec.Check(r).Passed() })
	if p.Anomaly != "" {
		p.Table = k.spec.Table(p.Tested[0], p.Judgement)
	}
	return p, nil
}

func (t *Tester) repeat(ctx context.Context, c Case, k *knowledge, p *Proof) error {
	p.Case = c
	settle := replaySettle
	if t.gate.Background() {
		settle = backgroundSettle
	}
	if err := t.learn(ctx, k, k.calls.tested, 0); err != nil {
		return err
	}
	var durations []time.Duration
	for i, pace := range [serial.Repetitions]pace{{}, {step: replayStep}, {step: replayStep, settle: settle}} {
		a, err := t.attempt(ctx, c, pace)
		if err == nil && a.Undecided == "" {
			err = t.judge(ctx, &a, k)
		}
		if i == 0 || a.Undecided != "" {
			p.Attempt = a
		}
		if err != nil || a.Undecided != "" {
			return err
		}
		p.Tested, durations = append(p.Tested, a.played.ops), append(durations, a.played.lasted)
		if a.Passed() {
			return nil
		}
	}
	return t.learnAll(ctx, k, p.Tested[0], slices.Min(durations))
}

// ProveAfresh is like Prove with new programs, which no earlier run can have confused.
func (t *Tester) ProveAfresh(ctx context.Context, c Case) (Proof, error) {
	if err := t.endPrograms(); err != nil {
		return Proof{}, err
	}
	return t.Prove(ctx, c)
}

// Simplify returns the clearest attempt with the anomaly of an attempt: it has no needless decision, and a single
// switch or expiry comes as late as possible, which is just before the request that does the damage.
func (t *Tester) Simplify(ctx context.Context, a Attempt) (_ Attempt, err error) {
	fails := func(s explore.Schedule) bool {
		if err != nil {
			return false
		}
		var other Attempt
		other, err = t.Try(ctx, Case{Scenario: a.Scenario, Schedule: s})
		// A client that waits for a lock has not run where the schedule says.
		same := other.Anomaly != "" && other.Limitation == a.Limitation
		same = same && (len(s) < len(a.Schedule) || other.Anomaly == a.Anomaly && !other.played.Waited[explore.B])
		if same {
			a = other
		}
		return same
	}
	explore.Shrink(a.Schedule, fails)
	if len(a.Schedule) != 1 || a.Schedule.Count(explore.Switch, explore.Expire) != 1 {
		return a, err
	}
	d := a.Schedule[0]
	steps := a.played.Steps[d.At.Client]
	for _, later := range steps[stepAt(steps, d.At)+1:] {
		d.At = later.At
		if !fails(explore.Schedule{d}) {
			break
		}
	}
	return a, err
}
