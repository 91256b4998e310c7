package hunt

import (
	"errors"
	"slices"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/generator"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/engine/job"
)

// startable returns an error if a system refuses to describe the nodes of a job, as for a mode that
// its version lacks. Other errors may come from the missing addresses, so they count only in a run.
func startable(j job.Job) error {
	system, values := j.System()
	if system.Pod == nil || system.File != "" || !j.Environment().Images {
		return nil
	}
	nodes := j.Record().Nodes
	_, err := system.Pod(cluster.Launch{Node: nodes[0], Nodes: nodes, Options: values, Version: j.Test().Version})
	if errors.Is(err, badinput.Err) {
		return err
	}
	return nil
}

// sparse reports whether a job would have too few operations of some kind for a verdict. It tries the
// generator on a server that always succeeds at once, which works for the workloads with simple requests.
func sparse(j job.Job) bool {
	const (
		margin = 3    // faults and a busy machine let many operations fail
		plenty = 4000 // events; with so many, even a rare kind occurs often enough
	)
	w, err := j.Workload()
	if err != nil || w.Data == "" || j.Test().Client != "" {
		return false
	}
	r := j.Record()
	events := generator.Simulate(generator.Main(r.Time, r.Rate, w.Main), r.Concurrency, r.Seed, plenty, generator.Perfect)
	invoked := map[string]int{}
	for _, e := range events {
		if e.Type == history.Invoke {
			invoked[e.F]++
		}
	}
	rare := func(kind string) bool { return invoked[kind] < margin*r.Coverage.Enough() }
	return len(events) < plenty && slices.ContainsFunc(w.Sometimes, rare)
}
