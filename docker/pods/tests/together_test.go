//go:build !short

package tests_test

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	logcheck "github.com/faultline-dev/faultline/checker/health/logs"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/raft"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/all"
)

// TestIntegrationFaultsOnTheSameNode: faults on the processes, clock and disk of one node,
// which is also replaced, overlap at random. All can be reverted, the node responds afterwards,
// and it never reports a damaged disk.
func TestIntegrationFaultsOnTheSameNode(t *testing.T) {
	s := raft.System(nil)
	c, opts := upDisks(t, s, 1, nil, "")
	rt := cluster.Real()
	rng := rand.New(rand.NewPCG(1, 0))
	var plan nemesis.Plan
	for i := range 24 {
		f := []nemesis.Spec{{Fault: "kill", Arg: "all"}, {Fault: "pause", Arg: "all"}, {Fault: "rolling"}, {Fault: "clock", Arg: "jump"}, {Fault: "clock", Arg: "drift"}, {Fault: "disk", Arg: "slow"}}[i%6]
		step := nemesis.Step{
			ID: fmt.Sprint(f.Fault, i), Fault: f.Fault, Arg: f.Arg, Seed: rng.Uint64(), Opts: map[string]string{"by": "300ms", "rate": "2"},
			At: time.Duration(rng.IntN(10_000)) * time.Millisecond, For: time.Duration(100+rng.IntN(2000)) * time.Millisecond,
		}
		if f.Fault != "clock" && f.Fault != "disk" {
			step.Opts = nil
		}
		plan.Steps = append(plan.Steps, step)
	}
	wait := rt.Go(func() {
		for range 4 {
			time.Sleep(2 * time.Second)
			if err := c.Rebuild(t.Context(), "n1", func(*cluster.Pod) {}); err != nil {
				t.Error(err)
			}
		}
	})
	plan, err := nemesis.Run(t.Context(), rt, plan, nemesis.Env{Faults: all.All(), Cluster: c})
	wait()
	if err != nil {
		t.Log(err) // so many faults on one node may keep one of them from starting
	}
	for _, r := range plan.Reports() {
		if !r.Healed {
			t.Errorf("%s is not gone: %+v", r.ID, r)
		}
	}
	dockertest.Ready(t, s, clients.Target{Node: c.Nodes()[0], Cluster: c, Options: opts, Timeout: time.Second})
	files, err := c.Logs(t.Context(), "n1")
	if err != nil {
		t.Fatal(err)
	}
	var found []logcheck.Log
	for name, r := range files {
		defer r.Close()
		found = append(found, logcheck.Log{Node: "n1", Name: name, Reader: r})
	}
	if r := logcheck.New(found).Check(t.Context(), &history.History{}); r.Verdict != checker.Valid {
		t.Errorf("%v %v", r.Reason, r.Anomalies)
	}
}
