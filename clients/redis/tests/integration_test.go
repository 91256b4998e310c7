//go:build !short

package tests_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
	"github.com/faultline-dev/faultline/internal/tests/clienttest/conformancetest"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
)

func kit(mode string, nodes int) clienttest.Kit {
	return clienttest.Kit{
		System: redis.System(), Options: map[string]string{"mode": mode}, Nodes: nodes,
		Lossy: mode != "single", Unversioned: true,
	}
}

func TestIntegrationConformanceSingle(t *testing.T) { conformancetest.Run(t, kit("single", 1)) }

func TestIntegrationConformanceSentinel(t *testing.T) { conformancetest.Run(t, kit("sentinel", 3)) }

// A reply names the server that answered, not the node at which the client started.
func TestIntegrationReplyNamesTheServer(t *testing.T) {
	c, opts := dockertest.Up(t, redis.System(), 2, map[string]string{"mode": "replicated"}, "")
	s, err := redis.Open(t.Context(), clients.Target{Node: c.Nodes()[1], Cluster: c, Options: opts})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	if r, err := s.Write(t.Context(), "k", int64(1)); err != nil || r.Node != "n1" {
		t.Errorf("got the node %q, %v; want the primary n1", r.Node, err)
	}
	if r, err := s.Read(t.Context(), "k"); err != nil || r.Node != "n1" {
		t.Errorf("got the node %q, %v; want the primary n1", r.Node, err)
	}
}

// The session's own replica answers a final read, but only if it has the latest write.
func TestIntegrationFinalReadsAtReplicas(t *testing.T) {
	c, opts := dockertest.Up(t, redis.System(), 2, map[string]string{"mode": "replicated"}, "")
	s, err := redis.Open(t.Context(), clients.Target{Node: c.Nodes()[1], Cluster: c, Options: opts})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	written := int64(0)
	answering := func() (node string) {
		written++
		if _, err := s.Write(t.Context(), "k", written); err != nil {
			t.Fatal(err)
		}
		r, err := s.Read(clients.WithFinal(t.Context()), "k")
		if err != nil || r.Value != written {
			t.Fatalf("after the write of %d, the final read returned %+v, %v", written, r, err)
		}
		if (r.Node == "n2") != (r.Form == "copy of n1") {
			t.Errorf("%s has answered with the form %q", r.Node, r.Form)
		}
		return r.Node
	}
	for answering() != "n2" { // a busy replica may be too slow at times
		if written == 50 {
			t.Fatal("the replica never answers")
		}
	}
	if err := c.Cut(t.Context(), "partition", []cluster.Link{{From: "n1", To: "n2"}}); err != nil {
		t.Fatal(err)
	}
	if node := answering(); node != "n1" {
		t.Errorf("%s has answered, although it is cut off", node)
	}
}

// Every mode starts, and registers work in it.
func TestIntegrationModes(t *testing.T) {
	for mode, nodes := range map[string]int{"replicated": 2, "cluster": 6, "independent": 2} {
		t.Run(mode, func(t *testing.T) {
			c, opts := dockertest.Up(t, redis.System(), nodes, map[string]string{"mode": mode}, "")
			s, err := redis.Open(t.Context(), clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts})
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = s.Close() }()
			for i := range int64(5) {
				register(t, s, fmt.Sprint("k", i), i)
			}
			if mode == "cluster" {
				reshard(t, cluster.Attempt{Node: c.Nodes()[0], Cluster: c, Options: opts}, s)
			}
		})
	}
}

// reshard interrupts a move, and expects that the session finds all keys during and after it.
func reshard(t *testing.T, a cluster.Attempt, s *redis.Client) {
	t.Helper()
	tasks := redis.System().Admin.Tasks
	task := tasks[slices.IndexFunc(tasks, func(t cluster.Task) bool { return t.Name == "reshard" })]
	servers := func() (nodes []string) {
		for i := range int64(5) {
			r, err := s.Read(t.Context(), fmt.Sprint("k", i))
			if err != nil || r.Value != i+100 {
				t.Fatalf("a read of k%d returned %+v, %v", i, r, err)
			}
			nodes = append(nodes, r.Node)
		}
		return nodes
	}
	before, began := servers(), false
	a.Rand = rand.New(rand.NewPCG(1, 1))
	for end := time.Now().Add(time.Minute); slices.Equal(before, servers()); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("no key has moved; a move has begun: %v", began)
		}
		ctx, cancel := context.WithCancel(t.Context())
		a.Announce = func(map[string]any) {
			began = true
			time.AfterFunc(45*time.Millisecond, cancel) // usually after the first key
		}
		_, _ = task.Run(ctx, a)
		cancel()
	}
	during := servers()
	var err error
	for range 20 { // a busy node can miss the survey
		if err = task.Finish(t.Context(), a); err == nil {
			break
		}
	}
	if after := servers(); err != nil || !slices.Equal(after, during) {
		t.Errorf("the keys were at %v during the move, and are at %v now: %v", during, after, err)
	}
}

func register(t *testing.T, s *redis.Client, key string, v int64) {
	t.Helper()
	ctx := t.Context()
	if r, err := s.Read(ctx, key); err != nil || r.Value != nil {
		t.Errorf("an absent key: %+v, %v", r, err)
	}
	if r, err := s.CAS(ctx, key, int64(1), v); history.TypeOf(err) != history.Fail || r.Observed == nil || r.Observed.Value != nil {
		t.Errorf("a compare-and-set of an absent key: %+v, %v", r, err)
	}
	if _, err := s.CAS(ctx, key, nil, v); err != nil {
		t.Error(err)
	}
	if r, err := s.CAS(ctx, key, v+1, v); history.TypeOf(err) != history.Fail || r.Observed == nil || r.Observed.Value != v {
		t.Errorf("a compare-and-set of another value: %+v, %v", r, err)
	}
	if _, err := s.Write(ctx, key, v+100); err != nil {
		t.Error(err)
	}
	if r, err := s.Read(ctx, key); err != nil || r.Value != v+100 {
		t.Errorf("a read: %+v, %v", r, err)
	}
}
