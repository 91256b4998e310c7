// Package workloads defines what a workload is: the operations to perform, the methods that a
// client needs for them, and the checkers for the resulting history. Each folder contains one
// workload; package workloads/all lists them.
package workloads

import (
	"context"
	"fmt"
	"iter"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/versions"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// Params contains everything that a workload needs to know about a run.
type Params struct {
	Options     options.Values
	Keys        int // number of keys in use at the same time
	Concurrency int // number of workers
	Nodes       []string
	// Rate is the requested number of operations per second, or 0 for no limit.
	Rate float64
	// System contains the options of the system, such as the kind of lock or of reads.
	System options.Values
	// Opened is an unconnected client of the system. Workloads use it only to find out what the
	// system supports.
	Opened any
	// Versions describes what the system guarantees about the version numbers in its replies.
	Versions history.Sequence
	// Budget is the time and memory limit of each checker.
	Budget checker.Budget
	// Documented is the consistency model that the system promises. Level is the one that decides the
	// verdict; Make sets it from the option "level", or else from a Lagging client.
	Documented, Level checker.Guarantee
	// Simulated is set in the simulator, where a seed must give the same operations in every release.
	Simulated bool
	// Scripted is set if a scenario chooses the operations.
	Scripted bool
	// Shared is set if other workloads use the cluster at the same time, so that this one must leave their keys alone.
	Shared bool
	// Existing is set if faultline has not started the nodes.
	Existing bool
	// Version is the version of the system, or "" if it is unknown.
	Version string
}

// Workload defines a workload.
type Workload struct {
	Name    string
	Doc     string
	Options []options.Option
	// New creates the workload for one run. Call Make instead, which also sets the fields that all
	// workloads share.
	New func(Params) (*Instance, error)
	// Check returns the checkers of this workload. Call Checkers instead, which adds the checkers
	// that all workloads share.
	Check func(checker.Promise, checker.Budget) []checker.Checker
	// Measure returns checkers that do not influence the verdict. For example, they find out which
	// weaker consistency models the history satisfies. Measure may be nil.
	Measure func(checker.Budget) []checker.Checker
	// Data is set if the option LevelOption chooses the workload's consistency model. It is one of
	// consistency.Register, Cache, Set and Counter. Check is then used only for linearizability.
	Data string
	// Nemesis replaces the default of --nemesis if faultline starts the nodes. Set it if the workload
	// tests nothing without certain faults.
	Nemesis string
	// Brief lists faults, such as "kill" or "disk:torn", of which only the beginning matters to this
	// workload. By default they last only a moment, which leaves clients more time.
	Brief []string
	// Tours is set if faultline knows neither the timeouts nor the leases of the clients. Their default schedule is then
	// a nemesis.Plan.Tour, and faults at requests come in bursts.
	Tours bool
	// Alone says why the workload cannot share a cluster with others, as a clause. It is "" for most.
	Alone string

	// The remaining fields are optional. They guide tests whose settings faultline chooses itself:
	// simulated runs, hunts and the conformance suite.

	// Ignores lists system options that have no effect on this workload, such as "reads".
	Ignores []string
	// ClockAnomalies lists the anomalies that even a correct store can have if its clocks jump.
	ClockAnomalies []string
	// PauseClients is true if simulated runs should also use the fault pause:clients.
	PauseClients bool
	// Accumulates is true if later writes rarely hide earlier ones, so that the final reads show a loss.
	Accumulates bool
	// Replayable is true if its writes depend neither on sessions nor on time, and Final reads all data. The
	// search of crash states can then continue its history on restarted nodes.
	Replayable bool
	// Fragile is true if faults cause anomalies even in a correct store, because the clients' own algorithm
	// does not tolerate them.
	Fragile bool
	// SweepTimeout replaces the default timeout of checkers when a seed selects this workload. Set it
	// if one slow check could take longer than hundreds of other seeds.
	SweepTimeout time.Duration
	// Conformance overrides settings of the conformance suite. The keys are fields of a suite file,
	// such as "rate" or "opts.ttl".
	Conformance map[string]string
}

// AffectedBy reports whether an option has an effect on this workload.
func (w Workload) AffectedBy(o options.Option) bool {
	return o.Affects(w.Name) && !slices.Contains(w.Ignores, o.Name)
}

// Varied is a client whose operations are defined at run time, for example in the user's system
// file.
type Varied interface {
	// For returns a client with the methods that the workload needs, or an error that names the
	// missing operations.
	For(workload string) (any, error)
}

// Merger marks clients of systems that merge concurrent updates, such as Cassandra. Their sets and
// counters are not linearizable; see checker.Promise.Merged.
type Merger interface{ MergesChanges() }

// Make creates the workload for one run.
func (w Workload) Make(p Params) (*Instance, error) {
	v, varied := p.Opened.(Varied)
	if varied {
		var err error
		if p.Opened, err = v.For(w.Name); err != nil {
			return nil, err
		}
	}
	if g := declared(p.Opened); g.Bound > 0 {
		p.Level = g
	}
	if level := p.Options.String("level"); w.Data != "" && level != "" {
		var err error
		if p.Level, err = Level(level, p.Documented); err != nil {
			return nil, fmt.Errorf("--opt level=%s: %w", level, err)
		}
	}
	i, err := w.New(p)
	if err != nil {
		return nil, err
	}
	if varied && (i.Move == MoveOnError || i.Move == MoveOnRequest) {
		return nil, fmt.Errorf("--opt move=%s works only with the built-in clients; omit it", i.Move)
	}
	if w.Data != "" {
		i.follow(p)
	}
	if perform := i.Perform; varied {
		i.Perform = func(ctx context.Context, client any, op history.Event) (history.Reply, error) {
			if v, ok := client.(Varied); ok {
				var err error
				if client, err = v.For(w.Name); err != nil {
					return history.Reply{}, history.Definite(err)
				}
			}
			return perform(ctx, client, op)
		}
	}
	if i.Declared != nil { // only the run knows the program that judges it
		w.Check = i.Check
	}
	i.Workload, i.Promise.Versions = w, p.Versions
	return i, nil
}

// Checkers returns all checkers that decide whether the system met its guarantees.
func (w Workload) Checkers(p checker.Promise, b checker.Budget) []checker.Checker {
	check := w.Check
	if w.Data != "" && (p.Checked.Weak() || p.Checked.Until != "") {
		check = w.levelCheckers
	}
	p.Merged = p.Merged && p.Checked.Model == "" // a level that was asked for is checked exactly
	all := check(p, b)
	if p.Versions != history.Unordered {
		all = append(all, versions.New(p.Versions))
	}
	return all
}

// Instance is a workload for one run.
type Instance struct {
	Workload
	// Promise is what the system guarantees with the options of this run.
	Promise checker.Promise
	// Main generates the operations for the main phase of the run.
	Main generator.Generator
	// Final generates the operations that are performed after the last fault was reverted, such as
	// a read of every key at every node. Its argument contains the keys that Main used. Final may
	// be nil.
	Final func(keys []string) generator.Generator
	// Move says when the last client of each node connects to the next node: MoveOnError or MoveOnRequest.
	// With any other value, and during Final, each client stays at its own node.
	Move string
	// Shares, if set, reports whether a worker uses the same client as others, and which of them is the first. They must
	// be at one node. Such a client is kept after errors.
	Shares func(worker int) (first int, shares bool)
	// OpTimeout replaces a shorter timeout of operations. Set it if an operation consists of many calls,
	// which the client limits one by one.
	OpTimeout time.Duration
	// Work, if set, returns how long an operation of this kind works without the system. That is added to its timeout.
	Work func(f string) time.Duration
	// FinalFor is how long the operations of Final may take, if they can need more than a minute.
	FinalFor time.Duration
	// FinalSessions is true if Final needs new sessions, since the old ones may still hold locks.
	FinalSessions bool
	// FinalWorkers is the number of further workers that Final gets. They have the highest numbers.
	FinalWorkers int
	// Lease is how long a lock stays with a client that has stopped; 0 if the workload has no locks.
	// Default faults last long enough to end it.
	Lease time.Duration
	// Behind is how long the workload needs to leave a node so far behind that it needs a snapshot, or
	// 0. Default faults last at least as long.
	Behind time.Duration
	// Observe, if set, gets each completion and the time of its invocation, so that Final can depend
	// on what has happened. It is never called at the same time as a generator.
	Observe func(done history.Event, invoked time.Duration)
	// Perform performs one operation with a client. The history records the reply. The error
	// determines the outcome; see history.TypeOf.
	Perform func(ctx context.Context, client any, op history.Event) (history.Reply, error)
	// Repeat adapts a recorded operation for replay while a failing run is being shrunk. Earlier
	// operations may have been dropped or may now have other results; `done` yields the completed
	// ones, newest first. Repeat returns false if op must be skipped. It is nil if operations are
	// independent.
	Repeat func(op history.Event, done iter.Seq[history.Event]) (history.Event, bool)
	// Pure reports whether an operation only reads. If the outcome of such an operation is unknown,
	// it is recorded as failed.
	Pure func(op history.Event) bool
	// ReadBack returns a read that shows whether a node has the effect of a write. Rounds compare the nodes with
	// such reads. It is nil if the workload has none.
	ReadBack func(write history.Event) history.Event
	// Online, if set, checks the history during the run. It is called with each event, in order,
	// and returns an error for the first violation.
	Online func(history.Event) error
	// Model is the value to pass to `faultline check --model` for this workload's histories.
	Model string
	// Sometimes lists the kinds of operation that must each succeed at least once for a run to be
	// valid.
	Sometimes []string
	// Declared is set if a client program has chosen the names of the operations.
	Declared *coverage.Declared
}
