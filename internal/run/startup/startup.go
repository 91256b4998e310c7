// Package startup starts the nodes of a run, and waits until they form one cluster that serves.
//
// A built-in system says itself when that is so. For the store of a system file, the start must find it out: it probes
// the nodes with the workload's operations, measures their speed, tries another order if they do not join, and gives
// advice if they never serve.
//
// It is an error if a write at one node never shows at another, if a read returns another value than the one written,
// or if it finds a key that nobody has written. A read that finds nothing only gets a warning.
package startup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/run/probes"
	"github.com/faultline-dev/faultline/internal/run/probes/health"
	"github.com/faultline-dev/faultline/internal/run/probes/service"
	"github.com/faultline-dev/faultline/internal/run/spec/speed"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Config describes the nodes to start, and the workload with which they are probed.
type Config struct {
	probes.Site

	// Health learns from the start how long the nodes take to respond, and how they serve.
	Health *health.Monitor
	Store  Store
	// Planned is the workload's test.json before the run.
	Planned rundir.Test
	// Plan has the faults of the run, of which some may need a leader.
	Plan nemesis.Plan
	// Prefix is added to the keys of the probes.
	Prefix string
	// HasPrograms is set if the workload's clients are programs, and IsShared if further workloads use the nodes.
	HasPrograms, IsShared bool
	// Running is set if somebody else has started and configured the nodes.
	Running bool
	// Kept is nil unless several runs use the nodes one after another.
	Kept *Kept

	// UpLimit is for creating the nodes, and ReadyLimit for their first response. The user has chosen these limits
	// if HasStartupLimit is set.
	UpLimit, ReadyLimit time.Duration
	HasStartupLimit     bool
	// Speed is what a preflight has measured. TimeoutAt returns the timeout of an operation at some speed.
	Speed     speed.Profile
	TimeoutAt func(speed.Profile) time.Duration
	// OnCreated is called when the nodes have been created, and the wait for their response begins.
	OnCreated func()
}

// A Store is the store of a system file. It is empty for a built-in system.
type Store struct {
	// System and Driver are the client that probes the store. Driver is nil unless that is a program.
	System clients.System
	Driver *clientprogram.Driver
	// InOrder starts each node after the ones before it.
	InOrder bool
}

func (s *Store) isOfFile() bool { return s.System.File.Path != "" }

// Kept is what the starts of several runs on the same nodes pass on to each other.
type Kept struct {
	// Runs counts the runs, including the present one. The caller increases it.
	Runs int
	// Since is when the nodes were created, or zero before that.
	Since time.Time

	boot time.Duration // how long they then took to respond
}

// A Start starts the nodes of one run. The caller must close it.
type Start struct {
	Config

	startWatch  *startWatch
	firstProbes *firstProbes

	reused  bool // an earlier run has started the nodes
	reached bool
}

// New returns a start that has not yet done anything.
func New(c Config) *Start {
	watch := &startWatch{Config: c}
	found := Findings{Speed: c.Speed, Preflight: c.Planned.Preflight}
	first := &firstProbes{Config: c, startWatch: watch, found: found.clone()}
	return &Start{Config: c, startWatch: watch, firstProbes: first}
}

// Reached reports whether some node has been started, or could be reached.
func (s *Start) Reached() bool { return s.reached }

// Findings returns a copy of what the start has shown so far.
func (s *Start) Findings() Findings { return s.firstProbes.found.clone() }

// CheckOneCluster returns an error if the nodes are separate servers. It is for a workload whose own probes may not
// write. The given prober may, and so the nodes must not be used for a run afterwards.
func (s *Start) CheckOneCluster(ctx context.Context, disposable *service.Prober) error {
	patience := max(refusedFor, s.Health.StartupTime())
	if s.HasStartupLimit {
		patience = s.ReadyLimit
	}
	return s.firstProbes.compareViews(ctx, disposable, patience)
}

// Close ends the sessions and programs of the probes. The nodes stay.
func (s *Start) Close() {
	if err := s.firstProbes.prober.Close(); err != nil {
		s.Warn("cannot end a client program: " + err.Error())
	}
}

// Explain adds to the error of a start if the nodes may only need another order, or if the cluster was lost.
func (s *Start) Explain(ctx context.Context, err error) error {
	err = s.startWatch.mayNeedOrder(err)
	if lost := context.Cause(ctx); lost != nil && !errors.Is(err, lost) {
		err = fmt.Errorf("%w: %w", lost, err)
	}
	return err
}

// Up starts the cluster, and waits until every node responds and all form one cluster.
func (s *Start) Up(ctx context.Context) error {
	s.reused = s.Kept != nil && !s.Kept.Since.IsZero()
	created := s.firstProbes.clockOfStart()
	s.reached = s.reused
	if !s.reused {
		if err := s.create(ctx); err != nil {
			return err
		}
	}
	s.startWatch.isCreated.Store(true)
	s.OnCreated()
	began := s.Runtime.Now()
	watched, stop := s.startWatch.watchStart(ctx)
	_, err := s.Health.Ready(watched, s.ReadyLimit, true)
	if reason := stop(); reason != nil {
		return reason
	}
	if err != nil {
		if ctx.Err() == nil && !health.Hopeless(err) {
			if apart := s.tryFormed(ctx, 0); errors.Is(apart, clients.ErrApart) { // probably the cause
				return s.startWatch.advised(fmt.Errorf("%w; %w", apart, err))
			}
			err = fmt.Errorf("the nodes did not respond within %v, the limit set by --opt startup: %w", s.ReadyLimit, err)
			if clients.AccessTo(s.Cluster).Space != "" {
				err = fmt.Errorf("%w; the nodes accept connections, so check user, password, TLS and the options of %s", err, s.System.Name)
			}
			return s.startWatch.advised(err)
		}
		return err
	}
	s.Health.AddBootTime(s.Runtime.Now() - began)
	if !s.reused { // faults of earlier runs may have changed the members
		if err := s.formed(ctx, began); err != nil {
			return err
		}
	}
	if err := s.firstProbes.awaitService(ctx, created); err != nil {
		return err
	}
	if err := s.firstProbes.checkLeader(); err != nil {
		return err
	}
	s.firstProbes.measureSpeed(ctx)
	s.firstProbes.noteKept(s.reused)
	return nil
}

// SyncSetup makes all that the nodes have written so far durable. The entry points of images rarely sync the files
// that they create, and a power cut in the first seconds would blame the store for their loss.
func (s *Start) SyncSetup(ctx context.Context) error {
	disks, ok := s.Cluster.(cluster.DiskSyncer)
	if !ok || s.reused {
		return nil
	}
	ctx, cancel := s.Runtime.WithTimeout(ctx, s.ReadyLimit)
	defer cancel()
	return disks.SyncDisks(ctx)
}

// create starts the nodes and lets them form a cluster.
func (s *Start) create(ctx context.Context) error {
	ctx, cancel := s.Runtime.WithTimeout(ctx, s.UpLimit)
	defer cancel()
	existing := clients.AccessTo(s.Cluster).Space != ""
	if err := s.startNodes(ctx); existing && err != nil {
		return err
	} else if err != nil {
		return fmt.Errorf("cannot start the cluster: %w", err)
	}
	s.reached = true
	if s.System.Startup.Init != nil {
		began := s.Runtime.Now()
		watched, stop := s.startWatch.watchStart(ctx)
		err := s.System.Startup.Init(watched, s.Cluster, s.Options)
		if reason := stop(); reason != nil {
			return reason
		}
		if err != nil {
			return s.startWatch.initFailed(ctx, fmt.Errorf("the nodes have started, but cannot form a cluster: %w", err))
		}
		s.Health.AddBootTime(s.Runtime.Now() - began) // Init waits for the nodes
	}
	if s.Kept != nil {
		s.Kept.Since = time.Now()
	}
	return nil
}

// formed waits until the nodes form one cluster, at most until the startup limit that counts from
// began. Existing nodes whose answers prove nothing, for example for lack of rights, cause only a warning.
func (s *Start) formed(ctx context.Context, began time.Duration) error {
	var apart error // the latest proof that the nodes are not one cluster
	var asked time.Duration
	if s.Declared() { // reading the clock would change a simulation
		asked = s.Runtime.Now()
	}
	existing := clients.AccessTo(s.Cluster).Space != ""
	for failed := 0; ; failed++ {
		err := s.tryFormed(ctx, failed)
		if err == nil || errors.Is(err, clients.ErrMisconfigured) {
			return err
		}
		if errors.Is(err, clients.ErrApart) {
			apart = err
		}
		switch late := s.Runtime.Now()-began >= s.ReadyLimit; {
		case existing && apart == nil && (late || failed == health.ReadyTries):
			s.Warn(fmt.Sprintf("cannot verify that the nodes form one cluster: %v", err))
			return nil
		case existing && late:
			return fmt.Errorf("%w; check the addresses of the nodes and the options of %s", apart, s.System.Name)
		case s.Declared() && !s.HasStartupLimit && errors.Is(err, clients.ErrApart) && s.Runtime.Now()-asked >= refusedFor:
			return s.startWatch.advised(err)
		case late:
			return fmt.Errorf("%w; expected one cluster of %d nodes within %v (--opt startup), so check the image and the nodes' logs",
				cmp.Or(apart, err), len(s.Cluster.Nodes()), s.ReadyLimit)
		}
		if err := s.Runtime.Sleep(ctx, formedPause); err != nil {
			return err
		}
	}
}

// formedPause is the pause between two attempts to verify the cluster.
const formedPause = 200 * time.Millisecond

// tryFormed checks once whether the nodes form one cluster. A simulated cluster always does, and
// requests would change its trace.
func (s *Start) tryFormed(ctx context.Context, failed int) error {
	if s.System.Startup.Formed == nil || s.Simulated() || len(s.Cluster.Nodes()) == 1 {
		return nil
	}
	var nodes []clients.Target
	for _, n := range cluster.Serving(s.Cluster) {
		t := s.Target(n)
		t.Timeout = health.TryLimit(failed)
		nodes = append(nodes, t)
	}
	ctx, cancel := s.Runtime.WithTimeout(ctx, time.Duration(len(nodes))*health.TryLimit(failed))
	defer cancel()
	return s.System.Startup.Formed(ctx, nodes)
}
