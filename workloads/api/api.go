// Package api implements a workload that needs no model of a system's requests. It draws them from
// the whole data API, and demands that replicas have the same whole state, that restarts and
// maintenance change nothing, and that each request gets exactly one reply.
//
// The requests are well-formed and small. None names another host or a file, changes the configuration or stops the
// server. Only nodes that have provably caught up are compared, and no sequence with an unknown outcome is. A finding
// other than a crash shrinks within its run, to a few commands for the system's own shell.
package api

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/checker"
	check "github.com/faultline-dev/faultline/checker/api"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/api/dataapi"
	"github.com/faultline-dev/faultline/workloads/generator"
)

const (
	// opTimeout limits an operation, which consists of many calls and may shrink a finding.
	opTimeout = 3 * shrinkFor
	// firstRecheck leaves time to compare replicas and to shrink, before a step may crash a server.
	firstRecheck = 4 * time.Second
	// recheckPause is the shortest pause between two rechecks.
	recheckPause = time.Second
	// recheckRest is how many times longer than a recheck the pause after it lasts, since a step
	// stops all other clients.
	recheckRest = 8
	// seedBits keeps a seed exact in JSON.
	seedBits = 53
)

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "api",
		Doc: "sends random requests from the whole data API; checks that replicas have the same state, " +
			"that restarts and snapshots change nothing, and that each request gets one reply",
		Options: choiceOptions(),
		New:     build,
		Check: func(checker.Promise, checker.Budget) []checker.Checker {
			return []checker.Checker{check.New()}
		},
		Ignores: []string{"reads"},
		Alone:   "its requests can crash a server, and some of its steps reload all data",
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	store, ok := p.Opened.(dataapi.Store)
	if !ok {
		return nil, fmt.Errorf("the workload api needs a client that knows the system's data API; %T does not", p.Opened)
	}
	if p.Existing {
		return nil, errors.New("the workload api sends requests that may crash a server, " +
			"so it runs only on nodes that faultline starts; use --on docker, or another workload")
	}
	if err := store.CheckAPI(p.System, p.Version); err != nil {
		return nil, err
	}
	c, err := newChoice(p.Options)
	if err != nil {
		return nil, err
	}
	r := newRun(c, p.Concurrency)
	return &workloads.Instance{
		Main:      sequences{recheckAt: firstRecheck},
		Final:     final,
		Perform:   r.perform,
		OpTimeout: opTimeout,
		Sometimes: []string{check.Sequence},
	}, nil
}

// sequences generates sequences, and from time to time a recheck. The value of each is a seed.
type sequences struct {
	count     int
	salt      byte          // see dataapi.LeftOut
	recheckAt time.Duration // when the next recheck is due, or the current one began
	busy      bool          // a recheck is in progress
}

// Next implements generator.Generator.
func (g sequences) Next(c generator.Context) (generator.Step, generator.Generator) {
	op := history.Event{F: check.Sequence, Key: "api" + strconv.Itoa(g.count)}
	seed := c.Rand.Int64N(1 << seedBits)
	if g.count == 0 {
		g.salt = byte(seed)
	}
	op.Value = salted(seed, g.salt)
	g.count++
	if !g.busy && c.Now >= g.recheckAt {
		op.F, g.busy, g.recheckAt = check.Recheck, true, c.Now
	}
	return generator.Step{Kind: generator.Do, Op: op, At: c.Now}, g
}

// salted replaces the lowest byte of a seed.
func salted(seed int64, salt byte) int64 { return seed&^0xff | int64(salt) }

// Update implements generator.Generator.
func (g sequences) Update(_ generator.Context, e history.Event) generator.Generator {
	if e.F == check.Recheck && e.Type != history.Invoke {
		took := e.Time - g.recheckAt
		g.busy, g.recheckAt = false, e.Time+max(recheckPause, recheckRest*took)
	}
	return g
}

// final returns a recheck without a seed, which performs all steps that have not succeeded yet.
func final([]string) generator.Generator {
	return generator.Phases(
		workloads.Somebody([]history.Event{{F: check.Recheck, Key: "final"}}),
		workloads.Somebody([]history.Event{{F: check.Describe}}),
	)
}

func (r *run) perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	store, ok := client.(dataapi.Store)
	if !ok {
		return history.Reply{}, history.Definite(fmt.Errorf("api: the client %T does not support this workload", client))
	}
	api, err := r.describe(ctx, store)
	if err != nil {
		return history.Reply{}, history.Definite(err)
	}
	o := &operation{run: r, store: store, api: api, key: op.Key, result: map[string]any{}}
	seed, seeded := op.Value.(int64)
	if seeded {
		r.seed.Store(seed)
	}
	switch {
	case op.F == check.Sequence:
		err = o.sequence(ctx, seed)
	case op.F == check.Recheck && seeded:
		err = o.recheck(ctx, seed, o.nextStep(api.Steps, seed))
	case op.F == check.Recheck:
		err = o.finalRecheck(ctx, r.seed.Load())
	case op.F == check.Describe:
		return history.Reply{Value: check.Encode(r.description(api))}, nil
	default:
		err = history.Definite(fmt.Errorf("api: unknown operation %s", op.F))
	}
	if o.findings != nil {
		o.result[check.Findings] = check.Encode(o.findings)
	}
	return history.Reply{Value: o.result}, err
}
