//go:build !short

package tests_test

import (
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/raft"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/pods"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

func link(from, to string) cluster.Link { return cluster.Link{From: from, To: to} }

func TestIntegrationCluster(t *testing.T) {
	c, _ := up(t, raft.System(nil), 3, nil)
	t.Run("cuts", func(t *testing.T) { cuts(t, c) })
	t.Run("clients", func(t *testing.T) { clientLinks(t, c) })
	t.Run("processes", func(t *testing.T) { processes(t, c) })
	t.Run("shapes", func(t *testing.T) { shapes(t, c) })
	t.Run("logs", func(t *testing.T) { logs(t, c) })
	t.Run("delay of a cut", func(t *testing.T) { cutLatency(t, c) })
	t.Run("first datagram", func(t *testing.T) { firstDatagram(t, c) })
}

// reach fails the test unless exactly the given links are closed. It retries for a while: on a
// busy machine a probe can be late, and a change affects only packets sent after it.
func reach(t *testing.T, c pods.Cluster, links []cluster.Link, closed ...cluster.Link) {
	t.Helper()
	var wrong []string
	for range 5 {
		got, err := c.Reach(t.Context(), links)
		if err != nil {
			t.Fatal(err)
		}
		wrong = nil
		for _, l := range links {
			if want := !slices.Contains(closed, l); got[l] != want {
				wrong = append(wrong, fmt.Sprintf("%s: something passes: %v, want %v", l, got[l], want))
			}
		}
		if wrong == nil {
			return
		}
	}
	t.Errorf("%s", strings.Join(wrong, "; "))
}

func cuts(t *testing.T, c pods.Cluster) {
	t.Helper()
	all := dockertest.All(c.Nodes())
	reach(t, c, all)
	one := []cluster.Link{link("n1", "n2")}
	cut(t, c, "a", one...)
	reach(t, c, all, one...)
	// A second cut that shares a link: reverting one keeps the other.
	both := []cluster.Link{link("n1", "n2"), link("n2", "n1")}
	cut(t, c, "b", both...)
	reach(t, c, all, both...)
	mend(t, c, "b")
	reach(t, c, all, one...)
	// The same id again replaces the earlier cut.
	cut(t, c, "a", link("n3", "n1"))
	reach(t, c, all, link("n3", "n1"))
	mend(t, c, "a")
	mend(t, c, "unknown")
	reach(t, c, all)
	cut(t, c, "c", all...)
	reach(t, c, all, all...)
	if err := c.Heal(t.Context()); err != nil {
		t.Fatal(err)
	}
	reach(t, c, all)
}

func cut(t *testing.T, c pods.Cluster, id string, links ...cluster.Link) {
	t.Helper()
	if err := c.Cut(t.Context(), id, links); err != nil {
		t.Fatal(err)
	}
}

func mend(t *testing.T, c pods.Cluster, id string) {
	t.Helper()
	if err := c.Mend(t.Context(), id); err != nil {
		t.Fatal(err)
	}
}

func clientLinks(t *testing.T, c pods.Cluster) {
	t.Helper()
	in, out := link(cluster.Clients, "n1"), link("n1", cluster.Clients)
	all := append(dockertest.All(c.Nodes()), in, out, link(cluster.Clients, "n2"), link("n2", cluster.Clients))
	reach(t, c, all)
	for _, closed := range [][]cluster.Link{{in}, {out}, {in, out}} {
		cut(t, c, "clients", closed...)
		reach(t, c, all, closed...)
	}
	mend(t, c, "clients")
	reach(t, c, all)
}

func processes(t *testing.T, c pods.Cluster) {
	t.Helper()
	n := c.Nodes()[0]
	ports := maps.Clone(n.Ports)
	do := func(what string, f func(context.Context, string) error, want cluster.State) {
		t.Helper()
		start := time.Now()
		for range 2 { // repeating it has no effect
			if err := f(t.Context(), n.Name); err != nil {
				t.Fatalf("%s: %v", what, err)
			}
		}
		got, err := c.State(t.Context(), n.Name)
		if err != nil || got != want {
			t.Errorf("after %s: %v, %v; want %v", what, got, err, want)
		}
		t.Logf("%s twice: %v", what, time.Since(start).Round(time.Millisecond))
	}
	do("pause", c.Pause, cluster.Paused)
	do("resume", c.Resume, cluster.Running)
	do("kill", c.Kill, cluster.Dead)
	do("resume of the dead", c.Resume, cluster.Dead)
	do("start", c.Start, cluster.Running)
	do("pause", c.Pause, cluster.Paused)
	do("kill of the paused", c.Kill, cluster.Dead)
	do("start", c.Start, cluster.Running)
	if !maps.Equal(ports, c.Nodes()[0].Ports) {
		t.Errorf("ports were %v and are %v", ports, c.Nodes()[0].Ports)
	}
	httpDate(t, c) // waits until the node responds
	reach(t, c, dockertest.All(c.Nodes()))
}

func logs(t *testing.T, c pods.Cluster) {
	t.Helper()
	files, err := c.Logs(t.Context(), "n1")
	if err != nil {
		t.Fatal(err)
	}
	for name, f := range files {
		b, err := io.ReadAll(f)
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if name == "db.log" && strings.Count(string(b), "msg=serving") < 2 {
			t.Errorf("%s lacks what the node said before it was killed:\n%s", name, b)
		}
		_ = f.Close()
	}
	if _, ok := files["db.log"]; !ok {
		t.Errorf("there is no db.log, but %v", slices.Collect(maps.Keys(files)))
	}
}

// cutLatency measures how long requests to cut and mend a link take.
func cutLatency(t *testing.T, c pods.Cluster) {
	t.Helper()
	var took []time.Duration
	for range 50 {
		start := time.Now()
		cut(t, c, "quick", dockertest.All(c.Nodes())...)
		took = append(took, time.Since(start))
		mend(t, c, "quick")
	}
	slices.Sort(took)
	t.Logf("cutting all links: median %v, worst %v", took[25], took[49])
	if took[25] > 50*time.Millisecond {
		t.Errorf("half of the cuts take more than %v", took[25])
	}
}
