package faultlinetc

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/containerd/errdefs"
	tc "github.com/testcontainers/testcontainers-go"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/faultlinetc/internal/adopted"
	"github.com/faultline-dev/faultline/internal/base/testfaults"
)

// Partition drops all packets between the given containers and the other adopted ones. The test still
// reaches all of them.
func (c *Cluster) Partition(side ...tc.Container) (heal func()) {
	c.tb.Helper()
	names := c.names(side...)
	others := slices.DeleteFunc(c.env.Nodes(), func(n string) bool { return slices.Contains(names, n) })
	if len(others) == 0 {
		c.tb.Fatal("faultlinetc: the partition has all containers on one side; Disconnect cuts them off from the test")
	}
	return c.inject("partition", names, c.cut(names, others))
}

// Disconnect drops all packets between the given containers and everything that was not adopted, such as
// the test. That includes open connections and mapped ports.
func (c *Cluster) Disconnect(nodes ...tc.Container) (heal func()) {
	c.tb.Helper()
	names := c.names(nodes...)
	return c.inject("disconnection", names, c.cut(names, []string{cluster.Clients}))
}

// Delay delays each packet that the containers send, to other containers and to the test, by 1 ms to 30 s.
func (c *Cluster) Delay(by time.Duration, nodes ...tc.Container) (heal func()) {
	c.tb.Helper()
	if by < time.Millisecond || by > maxDelay {
		c.tb.Fatalf("faultlinetc: the delay is %v; expected 1ms to %v", by, maxDelay)
	}
	names := c.names(nodes...)
	return c.inject("delay", names, c.shape(names, cluster.Shape{Delay: by}))
}

// Loss drops each packet that the containers send, with a probability from 0.001 to 1.
func (c *Cluster) Loss(probability float64, nodes ...tc.Container) (heal func()) {
	c.tb.Helper()
	if math.IsNaN(probability) || probability < minLoss || probability > 1 {
		c.tb.Fatalf("faultlinetc: the probability of loss is %v; expected %v to 1", probability, minLoss)
	}
	names := c.names(nodes...)
	return c.inject("loss", names, c.shape(names, cluster.Shape{Loss: probability}))
}

// Pause stops all processes of the containers. Their connections stay open.
func (c *Cluster) Pause(nodes ...tc.Container) (resume func()) {
	c.tb.Helper()
	names := c.names(nodes...)
	return c.inject("pause", names, c.onProcesses(names, c.env.Pause))
}

// Kill ends the containers with SIGKILL. restart starts them with their data and their other faults. It
// neither waits until the servers respond, nor runs the containers' lifecycle hooks.
func (c *Cluster) Kill(nodes ...tc.Container) (restart func()) {
	c.tb.Helper()
	names := c.names(nodes...)
	return c.inject("kill", names, c.onProcesses(names, c.env.Kill))
}

// BreakDisk injects a disk fault into containers that were started with [WithDisk]. During
// [cluster.LoseUnsynced] or [cluster.TornWrites], Kill is a power failure. repair also restarts containers
// that have exited by themselves.
func (c *Cluster) BreakDisk(d cluster.Disk, nodes ...tc.Container) (repair func()) {
	c.tb.Helper()
	names := c.names(nodes...)
	kinds := []cluster.DiskFault{
		cluster.LoseUnsynced, cluster.TornWrites, cluster.FailIO, cluster.Full, cluster.FlipBits, cluster.SlowSync,
	}
	if !slices.Contains(kinds, d.Fault) || d.P < 0 || d.P > 1 || d.Fault == cluster.SlowSync && d.Delay <= 0 {
		c.tb.Fatalf("faultlinetc: the disk fault is %+v; expected one of %v, P from 0 to 1, and a Delay for slow", d, kinds)
	}
	for _, name := range names {
		must(c.tb, c.adopted.NeedDisk(name))
	}
	return c.inject("disk fault", names, c.onDisks(names, d))
}

// inject starts a fault, and waits until it has taken effect. It returns the function that reverts it.
func (c *Cluster) inject(kind string, nodes []string, f fault) (revert func()) {
	c.tb.Helper()
	what := kind + " of " + strings.Join(nodes, ", ")
	id := fmt.Sprint("test-", c.injected.Add(1))
	c.active.Add(1)
	ended := testfaults.Begin(c.tb, kind, nodes...)
	var reverted atomic.Bool
	revert = func() {
		c.tb.Helper()
		if !reverted.Swap(true) {
			c.revert(id, what, f)
			ended()
		}
	}
	c.tb.Cleanup(revert)
	ctx, cancel := context.WithTimeout(context.Background(), adopted.Timeout)
	defer cancel()
	must(c.tb, c.adopted.Refresh(ctx))
	if err := f.start(ctx, id); err != nil {
		c.tb.Fatalf("faultlinetc: cannot start the %s: %v", what, err)
	}
	if err := f.await(ctx, id, true); err != nil {
		c.tb.Fatalf("faultlinetc: the %s has not taken effect: %v", what, err)
	}
	c.tb.Logf("started the %s", what)
	return revert
}

func (c *Cluster) revert(id, what string, f fault) {
	c.tb.Helper()
	defer c.active.Add(-1)
	ctx, cancel := context.WithTimeout(context.Background(), adopted.Timeout)
	defer cancel()
	if f.unfelt != nil && f.unfelt(ctx) {
		c.tb.Logf("the %s has affected no packet or file of the system, so it has tested nothing", what)
	}
	err := c.env.Release(ctx, id)
	if err == nil {
		err = f.await(ctx, id, false)
	}
	if err != nil && !errdefs.IsNotFound(err) { // the test may have removed its container
		c.tb.Fatalf("faultlinetc: cannot revert the %s: %v", what, err)
	}
	c.tb.Logf("reverted the %s", what)
}
