package faultline

import (
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/exit"
	"github.com/faultline-dev/faultline/options"
)

// With --opt model=outside, a simulated run also has a random fault that stores need not tolerate,
// for example a clock that jumps. Anomalies that this fault can cause are then not reported as
// failures.

const (
	modelInside  = "inside"
	modelOutside = "outside"
)

// modelOption returns the option "model".
func modelOption() options.Option {
	return options.Option{
		Name: "model", Kind: options.String, Default: modelInside, Values: []string{modelInside, modelOutside},
		Doc: "simulated runs: 'inside' uses only faults that a correct store must tolerate; 'outside' adds a fault that stores need not tolerate, and accepts the anomalies that this fault can cause",
	}
}

// outsider is a fault that stores need not tolerate.
type outsider struct {
	faults string
	opts   []string
	// lease is the option that enables lease reads, which this fault can break. It is applied only
	// if the system supports them.
	lease string
	// causes contains the anomalies that the fault can cause in the test's workload.
	causes []string
	// leased lists the additional anomalies that the fault can cause when lease reads are enabled.
	leased []string
}

// outsiders returns all faults that stores need not tolerate. docs/failure-model.md describes them.
func (j *job) outsiders() []outsider {
	clocks := j.workload.ClockAnomalies
	stale := []string{"stale-read", "nonlinearizable", "resurrected"} // resurrected occurs only in caches
	// With these options, the leader's clock is wrong for 8 s. During this time the leader
	// considers its lease valid, even while it is isolated.
	slow := []string{"clock.on=leader", "clock.way=back", "clock.for=8s"}
	return []outsider{
		{faults: "clock:jump,partition:leader", opts: slow, lease: "reads=lease", causes: clocks, leased: stale},
		{faults: "clock:strobe,partition:leader", opts: slow, lease: "reads=lease", causes: clocks, leased: stale},
		{faults: "clock:drift,partition:leader", opts: append(slow, "clock.rate=5"), lease: "reads=lease", causes: clocks, leased: stale},
		{faults: "disk:bitflip,kill:all", opts: []string{"disk.on=majority"}, causes: []string{"liveness"}},
	}
}

// goOutside adds a random fault that stores need not tolerate, if the option model=outside is set.
// It adds none if the user has chosen faults.
func (j *job) goOutside() error {
	t := &j.test
	if t.Options["model"] != modelOutside {
		return nil
	}
	if !j.on.Simulated {
		return exit.Usagef("--opt model=%s needs --on sim", modelOutside)
	}
	all := j.outsiders()
	drawn := pick(t.Seed, "outside", all...)
	if j.given.Nemesis != "" || t.Plan != "" {
		// The user has chosen the faults. So accept the anomalies that any fault outside the model
		// can cause.
		for _, o := range all {
			j.explained = append(j.explained, slices.Concat(o.causes, o.leased)...)
		}
		return nil
	}
	j.explained = slices.Clone(drawn.causes)
	t.Nemesis = drawn.faults
	opts := drawn.opts
	lease := func(o options.Option) bool { return o.Name == "reads" && slices.Contains(o.Values, "lease") }
	if slices.ContainsFunc(j.system.Options, lease) {
		opts = append(slices.Clone(opts), drawn.lease)
	}
	for _, o := range opts {
		k, v, _ := strings.Cut(o, "=")
		if j.system.Leader == nil && v == "leader" {
			v = "one"
		}
		if _, given := t.Options[k]; !given && k != "" {
			t.Options[k] = v
		}
	}
	if j.system.Leader == nil {
		t.Nemesis = strings.ReplaceAll(t.Nemesis, "leader", "one")
	}
	if t.Options["reads"] == "lease" {
		j.explained = append(j.explained, drawn.leased...)
	}
	return nil
}
