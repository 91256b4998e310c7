package linear

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/checker"
)

// If a search takes long, the Porcupine library runs in parallel, and the first answer counts.
// Porcupine tries other orders first, and is sometimes much faster.

const (
	// grace is how long the search runs before Porcupine is started.
	grace = 200 * time.Millisecond
	// maxPorcupineBytes and minPorcupineBytes are the maximum and the minimum memory, in bytes, of
	// a Porcupine process that runs in parallel with a search.
	maxPorcupineBytes, minPorcupineBytes = 1 << 30, 64 << 20
)

// decide solves a problem with the search and, if that takes long, also with Porcupine. It returns
// the first answer and the name of the engine that gave it. If Porcupine answers "invalid", out.bad
// is -1, because Porcupine does not identify the offending operation.
func (p *plan) decide(pr *problem) (out outcome, by string, err error) {
	if b := p.searchBudget(); p.o.Engine != Auto || p.o.Porcupine == nil || b.steps > 0 {
		out, err = runSearch(pr, b)
		return out, Search, err
	}
	var beaten atomic.Bool
	ctx, cancel := context.WithCancel(p.b.ctx)
	defer cancel()
	answer := make(chan checker.Verdict, 1)
	go func() {
		v := p.runBeside(ctx, pr.v)
		beaten.Store(v != checker.Unknown)
		answer <- v
	}()
	out, err = runSearch(pr, p.b.beatenBy(&beaten))
	cancel()
	switch v := <-answer; {
	case v == checker.Unknown:
		return out, Search, err
	case err == nil && out.valid != (v == checker.Valid):
		return out, Search, errors.New("internal error: porcupine and the search disagree")
	case err == nil:
		return out, Search, nil
	default:
		return outcome{valid: v == checker.Valid, bad: -1, passed: out.passed, exhausted: out.exhausted}, Porcupine, nil
	}
}

// runBeside waits for the grace period and then runs Porcupine on v. It returns Unknown if
// Porcupine found no answer, or if ctx was cancelled because the search was faster.
func (p *plan) runBeside(ctx context.Context, v view) checker.Verdict {
	select {
	case <-ctx.Done():
		return checker.Unknown
	case <-time.After(grace):
	}
	select {
	case <-ctx.Done():
		return checker.Unknown
	case p.beside <- struct{}{}:
		defer func() { <-p.beside }()
	}
	memory := p.b.lend(maxPorcupineBytes)
	if memory < minPorcupineBytes {
		p.b.returned(0)
		return checker.Unknown
	}
	answer, peak, err := p.o.Porcupine(ctx, Job{Model: p.o.Model.Name, History: v.h, Ops: v.ops, Cut: v.cut, Memory: memory})
	p.b.returned(peak)
	p.measured.Store(true)
	if err != nil {
		return checker.Unknown // leave the decision to the search
	}
	return answer
}
