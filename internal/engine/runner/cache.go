package runner

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/engine/cacheprobe"
	"github.com/faultline-dev/faultline/internal/engine/judge"
	"github.com/faultline-dev/faultline/internal/network/gateway"
	"github.com/faultline-dev/faultline/workloads"
)

// This file applies what package cacheprobe finds out about the cache of a user's program.

// cacheProbeLimit limits one probe with the start of its program. Most probes need a few milliseconds, and the
// slowest waits for 25 s.
const cacheProbeLimit = 45 * time.Second

// examineCache ends the workload of a program whose cache has no hits. It drops the promise about expiry if the cache
// ignores the ttl.
func (r *run) examineCache(ctx context.Context) {
	isCache := strings.HasPrefix(r.Workload.Name, "cache")
	if !isCache || r.Record.Client == "" || r.programs == nil || r.Unchecked {
		return
	}
	memory := cmp.Or(r.Caches, &cacheprobe.Memory{})
	subject := fmt.Sprint(r.Workload.Name, r.Record.About.Modes) // a program may work only in some modes of the system
	found := memory.Recall(ctx, subject, func() cacheprobe.Findings { return r.probeCache(ctx) })
	if found.NoHits != "" {
		r.problems.add(found.NoHits)
		r.programs.broken.Store(true)
	}
	if !found.IgnoresTTL {
		return
	}
	r.Record.IgnoresTTL, r.Record.Promise.NotLate, r.Workload.Promise.NotLate = true, false, false
	if r.Stream != nil { // the check during the run still has the old promise
		r.Stream = checker.Growing(ctx, r.Workload.Checkers(r.Workload.Promise, judge.BudgetOf(r.Record)))
	}
}

// skipsProcedure reports whether no workload is left after examineCache. It must be called during the recording.
func (r *run) skipsProcedure() bool {
	skips := true
	for _, m := range r.members() {
		if m.programs.failed() {
			r.goOnWithout(m)
		} else {
			skips = false
		}
	}
	return skips
}

// probeCache tries twice, since an operation can fail by chance. The run itself reports a program that keeps failing.
func (r *run) probeCache(ctx context.Context) cacheprobe.Findings {
	promise := r.Workload.Promise
	probe := &cacheprobe.Probe{
		Prefix: r.Prefix, Timeout: r.opTimeout(), Staleness: promise.Checked.Bound,
		Expiring: r.Workload.Name == "cache", MayIgnoreTTL: promise.NotLate && !promise.NotEarly,
	}
	found, err := r.probeProgram(ctx, probe, r.Relayable)
	if err != nil {
		found, _ = r.probeProgram(ctx, probe, r.Relayable && !errors.Is(err, errProbeStart))
	}
	return found
}

// errProbeStart means that the program of a probe has not started. The relay may be the cause.
var errProbeStart = errors.New("cannot start the program of the probe")

// probeProgram starts a program only for the probe, so that the caches of the run's programs stay empty.
func (r *run) probeProgram(ctx context.Context, probe *cacheprobe.Probe, relayed bool) (found cacheprobe.Findings, _ error) {
	ctx, cancel := context.WithTimeout(ctx, cacheProbeLimit)
	defer cancel()
	pool := r.Driver.NewPool(relayed)
	defer func() {
		if err := pool.Close(); err != nil {
			r.Warn("cannot end a client program: " + err.Error())
		}
	}()
	if relayed {
		pool.OnStart(func(_ int, g *gateway.Gateway) { g.Tap = probe.Traffic.Tap })
	}
	targets := r.targets(1)
	if pool.Start(ctx, targets) != nil {
		return found, errProbeStart
	}
	client, err := pool.Open(ctx, 0, targets[0])
	if err != nil {
		return found, err
	}
	program, _ := client.(workloads.Varied) // all programs are
	cache, err := program.For("cache")
	if err != nil { // the program has its own strategy
		cache, err = program.For("cache-aside")
	}
	if err != nil {
		return found, err
	}
	return probe.Examine(ctx, cache)
}
