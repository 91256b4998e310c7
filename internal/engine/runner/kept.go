package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/engine/service"
	"github.com/faultline-dev/faultline/rundir"
)

// Kept is a cluster that several runs use one after another. At the end of each run, all nodes must
// respond, and none of its faults may still be active.
type Kept struct {
	cluster.Cluster

	// Responded is how long the nodes took to respond after the last fault of the latest run.
	Responded time.Duration
	up        bool
	runs      int
	// since is when the nodes were created, and boot is how long they then took to respond.
	since time.Time
	boot  time.Duration
	// ofHunt is explained at NewHuntKeeper. unfit is set if such nodes must not get another run.
	ofHunt, unfit bool
}

// errWorn means that kept nodes still run, but failed the probes with which the next run begins.
var errWorn = errors.New("the nodes have stopped working since the previous run, perhaps through its faults")

// needsNewNodes reports whether a run of a hunt should be repeated, and tells the user so. A hunt keeps its nodes only to
// save time, so that must not cost it a verdict. The failed run has already removed them.
func (s Session) needsNewNodes(ctx context.Context, o Outcome, err error) bool {
	if !errors.Is(err, errWorn) || !s.Keep.ofHunt || o.Verdict == checker.Invalid || ctx.Err() != nil {
		return false
	}
	s.log("%.300s; their logs are in %s\nstarting new nodes", OneLine(err), o.Folder)
	return true
}

// next prepares the cluster for another run. It returns a prefix for the run's keys, so that the
// run does not read data of earlier runs.
func (k *Kept) next() (prefix string) {
	k.runs++
	k.Responded = 0
	if !k.ofHunt {
		_ = k.clearLogs() // only local nodes can fail to do that
	}
	return service.RunPrefix(k.runs)
}

// clearLogs gives each run only its own part of the logs.
func (k *Kept) clearLogs() error {
	switch c := k.Cluster.(type) {
	case interface{ Since(t time.Time) }:
		c.Since(time.Now())
	case interface{ ClearLogs() error }:
		return c.ClearLogs()
	}
	return nil
}

// noteKept lets a run on the nodes of an earlier run know how slowly these start. It concerns only system files.
func (ns *nodes) noteKept(reused bool) {
	switch {
	case ns.Kept == nil || ns.Store.File == "":
	case reused:
		ns.health.addBootTime(ns.Kept.boot - ns.health.bootTime())
		ns.Record.Preflight.Start = ns.Speed.Start
		result := "the nodes are those of " + phrase.Plural(ns.Kept.runs-1, "earlier run")
		ns.Record.Preflight.Note(rundir.Experiment{Name: rundir.ExperimentStart, Result: result})
	default:
		ns.Kept.boot = ns.health.bootTime()
	}
}

// release ends a run on kept nodes, once it has stored their logs. In a hunt, the nodes may now be idle for long. What
// they log meanwhile belongs to the next run.
func (r *recovery) release(ctx context.Context) error {
	if !r.Kept.ofHunt {
		return r.verifyHealthy(ctx)
	}
	isSound := r.reverted > 0 && len(r.problems.all()) == 0
	r.Kept.unfit = !isSound || r.Kept.clearLogs() != nil || r.verifyHealthy(ctx) != nil
	return nil //nolint:nilerr // the run keeps its verdict, and the hunt replaces the nodes
}

// respondLimit is the timeout for all nodes to respond after the last fault was reverted.
const respondLimit = 30 * time.Second

// verifyHealthy verifies that all nodes are healthy. It does nothing if the run was aborted early,
// because the caller then removes the cluster anyway.
func (r *recovery) verifyHealthy(ctx context.Context) error {
	if r.reverted == 0 {
		return nil
	}
	limit := respondLimit - (r.Runtime.Now() - r.reverted)
	if !r.Speed.Quick() { // the restart and the final reads may have taken all that time
		limit = respondLimit
	}
	ctx, cancel := r.Runtime.WithTimeout(ctx, limit)
	defer cancel()
	for _, n := range r.Cluster.Nodes() {
		for {
			err := r.respond(ctx, n)
			if err == nil {
				break
			}
			if r.Runtime.Sleep(ctx, readyPause) != nil {
				return fmt.Errorf("%s still does not respond %v after the last fault was reverted: %w", n.Name, respondLimit, err)
			}
		}
	}
	r.Kept.Responded = r.Runtime.Now() - r.reverted
	return r.nothingLeft(ctx)
}

// respond checks that a node is healthy by writing a key and reading it back. If the client does
// not support that, it falls back to System.Ready.
func (r *recovery) respond(ctx context.Context, n cluster.Node) error {
	if n.Backend || r.health.prober() != nil {
		return r.health.tryReady(ctx, n, 0)
	}
	ctx, cancel := r.Runtime.WithTimeout(ctx, time.Second)
	defer cancel()
	if r.Driver != nil { // starting a program would use up the time
		return r.System.Ready(ctx, r.target(n))
	}
	c, err := r.System.Open(ctx, r.target(n))
	if err != nil {
		return err
	}
	defer c.Close()
	store, ok := c.(interface {
		Read(ctx context.Context, key string) (history.Reply, error)
		Write(ctx context.Context, key string, value any) (history.Reply, error)
	})
	if !ok {
		return r.System.Ready(ctx, r.target(n))
	}
	key := r.Prefix + "responds"
	if _, err = store.Write(ctx, key, 1); err == nil {
		_, err = store.Read(ctx, key)
	}
	return err
}

// nothingLeft verifies that no fault is left: all processes run, all links work, and no packet
// filter is active.
func (r *recovery) nothingLeft(ctx context.Context) error {
	var links []cluster.Link
	for _, a := range r.Cluster.Nodes() {
		if o, ok := r.Cluster.(cluster.Observer); ok {
			s, err := o.State(ctx, a.Name)
			if err == nil && s != cluster.Running {
				err = fmt.Errorf("%s is still %s", a.Name, s)
			}
			if err != nil {
				return err
			}
		}
		links = append(links, cluster.Link{From: a.Name, To: cluster.Clients}, cluster.Link{From: cluster.Clients, To: a.Name})
		for _, b := range r.Cluster.Nodes() {
			if a.Name != b.Name {
				links = append(links, cluster.Link{From: a.Name, To: b.Name})
			}
		}
	}
	err := r.allOpen(ctx, links)
	if c, ok := r.Cluster.(interface {
		Held(ctx context.Context) ([]string, error)
	}); ok {
		held, e := c.Held(ctx)
		if e == nil && len(held) > 0 {
			e = fmt.Errorf("links are still cut or degraded: %s", strings.Join(held, ", "))
		}
		err = errors.Join(err, e)
	}
	return err
}

// reachTries is how many times a link is probed before it counts as cut. On a busy machine, a
// single probe may time out.
const reachTries = 5

func (r *recovery) allOpen(ctx context.Context, links []cluster.Link) error {
	network, ok := r.Cluster.(cluster.Network)
	if !ok {
		return nil
	}
	var closed []cluster.Link
	for range reachTries {
		open, err := network.Reach(ctx, links)
		if err != nil {
			return err
		}
		closed = slices.DeleteFunc(slices.Clone(links), func(l cluster.Link) bool { return open[l] })
		if len(closed) == 0 {
			return nil
		}
	}
	return fmt.Errorf("links are still cut: %v", closed)
}
