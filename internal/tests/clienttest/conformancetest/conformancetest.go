// Package conformancetest contains the tests that every client of a real system must pass. They verify
// that failed operations did not take effect, that acknowledged ones did, and that clients do not
// flood a dead node with requests.
package conformancetest

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/options"
)

const (
	opTimeout = clienttest.OpTimeout
	// opPause is the pause between a worker's operations. It limits the number of keys that the
	// test must read at the end.
	opPause = 5 * time.Millisecond
	// workers is the number of concurrent writers. All of them connect to the faulty node.
	workers = 4
	// perSecond is the maximum number of operations per second that a worker may attempt at a dead
	// node.
	perSecond = 20
)

// Run runs all tests. Without a container engine, it runs only the tests that need no containers.
func Run(t *testing.T, k clienttest.Kit) {
	t.Helper()
	if k.Nodes == 0 {
		k.Nodes = 3
	}
	t.Run("open", func(t *testing.T) { clienttest.Open(t, k) })
	c, opts := dockertest.Up(t, k.System, k.Nodes, k.Options, k.Version)
	w := &fixture{Kit: k, cluster: c, opts: opts}
	t.Run("description", w.description)
	t.Run("formed", w.formed)
	if k.Own != nil {
		t.Run("own", func(t *testing.T) { k.Own(t, w.target(0)) })
	}
	t.Run("close twice", w.closeTwice)
	t.Run("many goroutines", w.manyGoroutines)
	t.Run("versions", w.testVersions)
	node := 0
	open := func() (clients.Client, error) {
		node++
		target := w.target(node % k.Nodes)
		target.Timeout = time.Minute // without faults, no outcome is unknown
		return k.System.Open(t.Context(), target)
	}
	t.Run("transactions", func(t *testing.T) { clienttest.Txns(t, open) })
	if _, ok := k.System.Methods().(clienttest.LogClient); ok {
		t.Run("log", func(t *testing.T) { clienttest.Log(t, open) })
	}
	t.Run("running nodes", w.running)
	// The tests with faults come last, since a system may still elect leaders after them.
	t.Run("deadline", w.testDeadline)
	t.Run("lost session", w.lostSession)
	n := c.Nodes()[0].Name
	t.Run("killed", func(t *testing.T) { w.outage(t, "killed", 5*time.Second, c.Kill, c.Start) })
	t.Run("paused", func(t *testing.T) { w.outage(t, "paused", 3*time.Second, c.Pause, c.Resume) })
	t.Run("cut off", func(t *testing.T) {
		links := []cluster.Link{{From: cluster.Clients, To: n}, {From: n, To: cluster.Clients}}
		w.outage(t, "cutoff", 3*time.Second,
			func(ctx context.Context, _ string) error { return c.Cut(ctx, "clients", links) },
			func(ctx context.Context, _ string) error { return c.Mend(ctx, "clients") })
	})
	t.Run("answers cut off", func(t *testing.T) {
		links := []cluster.Link{{From: n, To: cluster.Clients}}
		w.outage(t, "mute", 3*time.Second,
			func(ctx context.Context, _ string) error { return c.Cut(ctx, "answers", links) },
			func(ctx context.Context, _ string) error { return c.Mend(ctx, "answers") })
	})
	if k.Nodes == 1 {
		return
	}
	t.Run("partitioned", func(t *testing.T) {
		var links []cluster.Link
		for _, l := range dockertest.All(c.Nodes()) {
			if l.From == n || l.To == n {
				links = append(links, l)
			}
		}
		w.outage(t, "partitioned", 3*time.Second,
			func(ctx context.Context, _ string) error { return c.Cut(ctx, "partition", links) },
			func(ctx context.Context, _ string) error { return c.Mend(ctx, "partition") })
	})
}

// fixture is the cluster under test.
type fixture struct {
	clienttest.Kit
	cluster interface {
		cluster.Cluster
		cluster.Pauser
	}
	opts options.Values
}

func (w *fixture) target(node int) clients.Target {
	return clients.Target{Node: w.cluster.Nodes()[node], Cluster: w.cluster, Options: w.opts, Timeout: opTimeout}
}

func (w *fixture) open(ctx context.Context, node int) (clients.Client, error) {
	ctx, cancel := context.WithTimeout(ctx, opTimeout)
	defer cancel()
	return w.System.Open(ctx, w.target(node))
}

func (w *fixture) write(ctx context.Context, c clients.Client, key string, v int64) error {
	ctx, cancel := context.WithTimeout(ctx, opTimeout)
	defer cancel()
	_, err := c.(clienttest.RegisterClient).Write(ctx, key, v)
	return err
}

func (w *fixture) read(ctx context.Context, c clients.Client, key string) (any, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute) // the tests read only without faults
	defer cancel()
	r, err := clienttest.Retry(func() (history.Reply, error) { return c.(clienttest.RegisterClient).Read(ctx, key) })
	return r.Value, err
}

func (w *fixture) closeTwice(t *testing.T) {
	c := w.session(t, 0)
	for range 2 {
		if err := c.Close(); err != nil {
			t.Error(err)
		}
	}
	if err := w.write(t.Context(), c, "closed", 1); err == nil {
		t.Error("a closed client can still write")
	}
}

func (w *fixture) manyGoroutines(t *testing.T) {
	c := w.session(t, 0)
	defer func() { _ = c.Close() }()
	ctx := t.Context()
	var wg sync.WaitGroup
	for i := range 20 {
		wg.Go(func() {
			key := fmt.Sprint("many", i)
			if err := w.store(ctx, c, key, int64(i)); err != nil {
				t.Error(err)
				return
			}
			if v, err := w.read(ctx, c, key); err != nil || v != int64(i) {
				t.Errorf("%s holds %v, %v; want %d", key, v, err, i)
			}
		})
	}
	wg.Wait()
}

// testDeadline tests that a write to a paused node returns by its deadline. Its outcome must be
// unknown, or failed if Kit.Committed is set.
func (w *fixture) testDeadline(t *testing.T) {
	c := w.session(t, 0)
	defer func() { _ = c.Close() }()
	n := w.cluster.Nodes()[0].Name
	if err := w.cluster.Pause(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	start := time.Now()
	err := w.write(t.Context(), c, "deadline", 1)
	took := time.Since(start)
	if e := w.cluster.Resume(t.Context(), n); e != nil {
		t.Fatal(e)
	}
	want := history.Info
	if w.Committed {
		want = history.Fail
	}
	if got := history.TypeOf(err); got != want {
		t.Errorf("a write to a node that does not answer ended with %v (%v); want %v", got, err, want)
	}
	if took > opTimeout+opTimeout/2 {
		t.Errorf("the write took %v, but its deadline was %v", took, opTimeout)
	}
	dockertest.Ready(t, w.System, w.target(0))
}

// testVersions tests that the versions in replies increase with each write.
func (w *fixture) testVersions(t *testing.T) {
	if w.Unversioned {
		t.Skip("the system has no versions")
	}
	c := w.session(t, 0)
	defer func() { _ = c.Close() }()
	var last int64
	for i := range int64(3) {
		wrote, err := c.(clienttest.RegisterClient).Write(t.Context(), "versions", i)
		if err != nil {
			t.Fatal(err)
		}
		r, err := c.(clienttest.RegisterClient).Read(t.Context(), "versions")
		if err != nil || r.Version <= last || wrote.Version != 0 && wrote.Version != r.Version || i > 0 && wrote.Version == 0 {
			t.Errorf("write %d has version %d and the read after it has %d (%v); the previous write had %d", i, wrote.Version, r.Version, err, last)
		}
		last = r.Version
	}
}

// lostSession tests that an operation on a lost session returns history.SessionLost, and that the
// session stays lost even after the node responds again.
func (w *fixture) lostSession(t *testing.T) {
	c := w.session(t, 0)
	defer func() { _ = c.Close() }()
	if err := w.store(t.Context(), c, "session", 1); err != nil {
		t.Fatal(err)
	}
	n := w.cluster.Nodes()[0].Name
	if err := w.cluster.(cluster.Killer).Kill(t.Context(), n); err != nil {
		t.Fatal(err)
	}
	err := w.write(t.Context(), c, "session", 2)
	if e := w.cluster.(cluster.Killer).Start(t.Context(), n); e != nil {
		t.Fatal(e)
	}
	if err == nil || !history.IsSessionLost(err) && history.TypeOf(err) != history.Info {
		t.Errorf("a write on a lost session returned %v; expected history.SessionLost or an unknown outcome", err)
	}
	dockertest.Ready(t, w.System, w.target(0))
	if err := w.write(t.Context(), c, "session", 3); err == nil && !w.Stateless {
		t.Error("the client recovered a lost session")
	}
}

// attempt is one write. Each attempt writes a different key.
type attempt struct {
	key        string
	value      int64
	start, end time.Time
	outcome    history.Type
	err        error
}

// outage writes at a node before, during and after a fault. Then it verifies the outcome of each
// write.
func (w *fixture) outage(t *testing.T, name string, length time.Duration, begin, end func(context.Context, string) error) {
	t.Helper()
	node := w.cluster.Nodes()[0].Name
	ctx, stop := context.WithCancel(t.Context())
	all := make([][]attempt, workers)
	var wg sync.WaitGroup
	for i := range workers {
		wg.Go(func() { all[i] = w.work(ctx, fmt.Sprint(name, "-", i, "-")) })
	}
	time.Sleep(500 * time.Millisecond)
	down := time.Now()
	if err := begin(t.Context(), node); err != nil {
		t.Error(err)
	}
	time.Sleep(length)
	up := time.Now()
	if err := end(t.Context(), node); err != nil {
		t.Error(err)
	}
	dockertest.Ready(t, w.System, w.target(0))
	time.Sleep(500 * time.Millisecond)
	stop()
	wg.Wait()
	var attempts []attempt
	for _, a := range all {
		attempts = append(attempts, a...)
	}
	w.noFlood(t, attempts, down, up)
	w.checkOutcomes(t, attempts)
}

// work writes in a loop, like a worker in a real run. It stops once ctx is done and three writes
// have succeeded.
func (w *fixture) work(ctx context.Context, prefix string) (done []attempt) {
	var c clients.Client
	defer func() {
		if c != nil {
			_ = c.Close()
		}
	}()
	count, limit := map[history.Type]int{}, time.Now().Add(2*time.Minute)
	for i := int64(0); ctx.Err() == nil || count[history.OK] < 3 && time.Now().Before(limit); i++ {
		a := attempt{key: fmt.Sprint(prefix, i), value: i, start: time.Now()}
		if c == nil {
			c, a.err = w.open(context.WithoutCancel(ctx), 0)
		}
		opened := a.err == nil
		if opened {
			a.err = w.write(context.WithoutCancel(ctx), c, a.key, a.value)
		} else {
			c = nil
		}
		a.end, a.outcome = time.Now(), history.TypeOf(a.err)
		done = append(done, a)
		count[a.outcome]++
		lost := history.IsSessionLost(a.err) || a.outcome == history.Info
		if lost && c != nil {
			_ = c.Close()
			c = nil
		}
		if lost || !opened {
			time.Sleep(clienttest.BackOff)
		} else {
			time.Sleep(opPause)
		}
	}
	return done
}

// noFlood tests that workers back off while the node is down. It also checks that unknown outcomes
// are rare: about one per worker and timeout period.
func (w *fixture) noFlood(t *testing.T, attempts []attempt, down, up time.Time) {
	t.Helper()
	count := map[history.Type]int{}
	for _, a := range attempts {
		if a.start.After(down) && a.end.Before(up) {
			count[a.outcome]++
		}
	}
	seconds := up.Sub(down).Seconds()
	if n := count[history.Fail] + count[history.Info]; float64(n) > perSecond*workers*seconds {
		t.Errorf("%d operations failed in %.1f s, more than %d per second and worker", n, seconds, perSecond)
	}
	if most := int(workers * (seconds/opTimeout.Seconds() + 1)); count[history.Info] > most {
		t.Errorf("%d operations with unknown outcome in %.1f s, more than %d", count[history.Info], seconds, most)
	}
	t.Logf("in the outage of %.1f s: %d ok, %d fail, %d info", seconds, count[history.OK], count[history.Fail], count[history.Info])
}

// checkOutcomes tests that failed writes did not take effect and acknowledged ones did.
func (w *fixture) checkOutcomes(t *testing.T, attempts []attempt) {
	t.Helper()
	c := w.session(t, len(w.cluster.Nodes())-1)
	defer func() { _ = c.Close() }()
	count, took := map[history.Type]int{}, 0
	wrong := 0
	for _, a := range attempts {
		v, err := w.read(t.Context(), c, a.key)
		if err != nil {
			t.Fatalf("reading %s: %v", a.key, err)
		}
		count[a.outcome]++
		there := v == any(a.value)
		switch {
		case a.outcome == history.Fail && v != nil:
			t.Errorf("the write of %s failed (%v), but a later read returned %v", a.key, a.err, v)
		case a.outcome == history.OK && !there:
			wrong++
			if !w.Lossy {
				t.Errorf("the write of %s succeeded, but a later read returned %v", a.key, v)
			}
		case a.outcome == history.Info && there:
			took++
		}
	}
	if count[history.OK] < 10 {
		t.Errorf("only %d writes succeeded", count[history.OK])
	}
	t.Logf("total: %d ok (%d of them lost), %d fail, %d info (%d of them took effect)",
		count[history.OK], wrong, count[history.Fail], count[history.Info], took)
}
