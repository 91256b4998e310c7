package operations

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/checkers/serial"
	"github.com/faultline-dev/faultline/internal/engine/gate"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/internal/facts/appdata"
	"github.com/faultline-dev/faultline/internal/network/gateway"
)

// instances is the number of programs: A, B and C.
const instances = 3

// A Tester has a cluster and three instances of the program for itself. It is not safe for concurrent use.
type Tester struct {
	Program appdata.Declaration
	// Runs counts the serial runs and the schedules that it has performed.
	Runs int

	driver  *systemfile.Driver
	target  clients.Target
	secrets []string
	stores  stores
	gate    *gate.Gate
	pool    *systemfile.Pool
	// programs has nil for an instance that must be started.
	programs [instances]*systemfile.Client

	// setup is nil if the program's setup is called before each run. Otherwise its effect was saved with the stores.
	setup *savedSetup
	facts
}

// A savedSetup is a setup that was called only once, so that all runs must use its key.
type savedSetup struct {
	key     string
	fixture json.RawMessage
}

// Check returns an error if the operations of a job's program cannot be tested on its system.
func Check(j job.Job) error {
	system, _ := j.System()
	switch {
	case len(system.Stores) == 0:
		return badinput.Errorf("faultline cannot reset the data of %s, "+
			"which the test of a program's own operations needs; "+
			"use --system redis, valkey, postgres, redis+postgres, etcd or zookeeper", system.Name)
	case j.Test().Nodes != 1:
		return badinput.Errorf("a program's own operations are tested on one node, not on %d; "+
			"omit --nodes and --opt mode",
			j.Test().Nodes)
	}
	return badinput.Mark(j.CanIntercept())
}

// Open starts the programs of a job on a cluster that nothing else uses, and finds out how to reset it. The caller
// must close the tester.
func Open(ctx context.Context, j job.Job, c cluster.Cluster) (_ *Tester, err error) {
	system, values := j.System()
	t := &Tester{Program: j.Driver().Declaration(), driver: j.Driver(), facts: newFacts()}
	t.target = clients.Target{Node: c.Nodes()[0], Cluster: c, Options: values}
	t.target.Timeout = spec.Subset(spec.RunOptions(), j.Test().Options).Duration("timeout")
	t.secrets = clients.AccessTo(c).Secrets()
	names := map[string]string{}
	for _, s := range system.Stores {
		names[t.target.Node.Ports[s.Port]] = s.Name
	}
	t.gate, t.pool = gate.New(names), t.driver.NewPool(true)
	t.pool.OnStart(func(client int, g *gateway.Gateway) { g.Tap = t.gate.Tap(client) })
	defer func() {
		if err != nil {
			err = clients.Conceal(t.secrets, errors.Join(err, t.pool.Close(), t.stores.close()))
		}
	}()
	if t.stores, err = openStores(ctx, system.Stores, t.target); err != nil {
		return nil, err
	}
	if err := t.startPrograms(ctx); err != nil {
		return nil, err
	}
	if err := t.stores.save(ctx); err != nil {
		return nil, err
	}
	return t, t.chooseReset(ctx)
}

// Close ends the programs, and leaves the stores without the data of the last run.
func (t *Tester) Close(ctx context.Context) error {
	return errors.Join(t.pool.Close(), t.stores.restore(context.WithoutCancel(ctx)), t.stores.close())
}

// startPrograms starts the instances that are not running. They connect one after the other, since many applications
// create their tables then.
func (t *Tester) startPrograms(ctx context.Context) error {
	var targets []clients.Target
	for client := range instances {
		targets = append(targets, t.target)
		if t.programs[client] != nil {
			continue
		}
		t.gate.Calling(client, true)
		err := t.pool.Start(ctx, targets)
		t.gate.Calling(client, false)
		if err != nil && ctx.Err() == nil {
			return badinput.Errorf("cannot start instance %d of the client program: %w", client+1, err)
		}
		opened, err := t.pool.Open(ctx, client, t.target)
		if err != nil {
			return err
		}
		t.programs[client], _ = opened.(*systemfile.Client)
	}
	return nil
}

// endPrograms ends all instances, so that the next run has new ones.
func (t *Tester) endPrograms() (err error) {
	for client := range instances {
		t.programs[client] = nil
		err = errors.Join(err, t.pool.Kill(client))
	}
	return err
}

// slowSetup is the duration from which a setup is not worth repeating for each run. Hashing a password takes that
// long.
const slowSetup = 100 * time.Millisecond

// chooseReset decides how runs get the state after the setup. Calling it each time is best: each run has a new key,
// which no program remembers, and stored times are fresh. But a setup that creates tables or is slow is called only
// once.
func (t *Tester) chooseReset(ctx context.Context) error {
	if !t.Program.HasSetup {
		return nil
	}
	before, err := t.stores.schema(ctx)
	if err != nil {
		return err
	}
	var last *run
	for range 2 { // the first call is always slow
		if err := t.stores.restore(ctx); err != nil {
			return err
		}
		last = t.newRun()
		began := time.Now()
		if err := last.callSetup(ctx); err != nil {
			return err
		}
		quick := time.Since(began) < slowSetup
		after, err := t.stores.schema(ctx)
		if err != nil || quick && after == before {
			return err
		}
		if after != before {
			break
		}
	}
	t.setup = &savedSetup{key: last.key, fixture: last.fixture}
	return t.stores.save(ctx)
}

// begin resets the stores for a new run.
func (t *Tester) begin(ctx context.Context) (*run, error) {
	if t.remembers {
		if err := t.endPrograms(); err != nil {
			return nil, err
		}
	}
	r, err := t.reset(ctx)
	if err == nil || ctx.Err() != nil {
		return r, err
	}
	// A program may have kept a lock or a broken connection from the last run.
	if err := t.endPrograms(); err != nil {
		return nil, err
	}
	return t.reset(ctx)
}

func (t *Tester) reset(ctx context.Context) (*run, error) {
	if err := t.startPrograms(ctx); err != nil {
		return nil, err
	}
	if err := t.stores.restore(ctx); err != nil {
		return nil, err
	}
	r := t.newRun()
	switch {
	case t.setup != nil:
		r.key, r.fixture = t.setup.key, t.setup.fixture
	case t.Program.HasSetup:
		if err := r.callSetup(ctx); err != nil {
			return nil, err
		}
	}
	t.gate.Begin()
	r.began = time.Now()
	return r, t.stores.advanceSequences(ctx, t.Runs, r.ownCounters())
}

func (t *Tester) newRun() *run {
	t.Runs++
	// All keys have the same length, so that none is the start of another.
	return &run{Tester: t, key: fmt.Sprintf("k%07d", t.Runs)}
}

// callSetup lets B perform the setup, so that neither A nor the observers remember its data.
func (r *run) callSetup(ctx context.Context) error {
	answer, err := r.ask(ctx, serial.Call{Client: serial.B, F: appdata.Setup})
	if err == nil && answer.Type != "ok" {
		err = errors.New(answer.Error)
	}
	if err != nil && ctx.Err() == nil {
		return r.driver.WithNetworkHint(badinput.Errorf("the setup of the client program fails: %w", err))
	}
	r.fixture = answer.Value
	return err
}
