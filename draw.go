package faultline

import (
	"cmp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/rundir"
	"github.com/faultline-dev/faultline/workloads"
)

// In a simulated run, the seed chooses everything that the user has not set: the size of the test,
// the workload, the faults, and the options of all parts. Each choice has its own random stream, so
// setting one value does not change the others.

// varies reports whether unset parameters are randomized, which is the default in the simulator.
// Runs with a planted bug need vary=true, because the fixed defaults find most such bugs sooner.
func (j *job) varies() bool {
	simulated := slices.ContainsFunc(j.lab.Environments, func(e clients.Environment) bool { return e.Simulated && e.Name == j.test.On })
	vary, given := j.test.Options[varyOption]
	return simulated && (vary == "true" || !given && j.test.Bug == "")
}

// shape returns the candidate values for each Test field that simulated runs randomize. Repeating a
// value makes it more likely.
func shape() map[string][]string {
	return map[string][]string{
		"nodes":         strings.Fields(strings.Repeat(strings.Repeat("3 ", 30)+"5 5 5 5 5 5 4 4 1 1 2 2 ", 2) + "3 7 3 9"),
		"concurrency":   strings.Fields("10 10 10 5 5 15 1 2 30"),
		"keys":          strings.Fields("5 5 3 3 1 1 10 50"),
		"interval":      strings.Fields("2s 2s 1s 3s 4s 300ms"),
		"rate":          strings.Fields("60 60 60 60 60 60 60 60 60 40 40 20 200"),
		"check-timeout": {"5s"},
		"time":          strings.Fields("10s 10s 10s 10s 10s 10s 6s 6s 6s 6s 6s 6s 6s 6s 6s 6s 6s 6s 3s 20s"),
	}
}

// drawShape chooses the size and the workload of a simulated test.
func (j *job) drawShape() error {
	t := &j.test
	if !j.varies() {
		return nil
	}
	choices := shape()
	for _, f := range t.Fields() {
		if values := choices[f.Name]; values != nil && f.String() == "" {
			if err := f.Set(pick(t.Seed, f.Name, values...)); err != nil {
				return err
			}
		}
	}
	if j.given.Nodes == 0 && (t.Nemesis != "" || t.Plan != "" || t.Options["model"] == modelOutside) {
		t.Nodes = max(t.Nodes, 3) // most faults need several nodes
	}
	if t.Workload == "" && t.Options["model"] != modelOutside {
		w := j.drawWorkload()
		t.Workload, t.CheckTimeout = w.Name, cmp.Or(j.given.CheckTimeout, w.SweepTimeout, t.CheckTimeout)
	}
	return nil
}

// drawWorkload returns a random workload that the system supports. For 70 % of the seeds it
// returns the zero value, which selects the default workload, since that finds most bugs. It skips
// workloads whose default options cause anomalies even in a correct store.
func (j *job) drawWorkload() workloads.Workload {
	i := slices.IndexFunc(j.lab.Systems, func(s clients.System) bool { return s.Name == cmp.Or(j.test.System, defaultSystem) })
	rng := options.Source(j.test.Seed, "workload")
	if i < 0 || rng.IntN(10) < 7 {
		return workloads.Workload{}
	}
	all := j.lab.simulatedWorkloads()
	for _, n := range rng.Perm(len(all)) {
		if w := all[n]; supports(j.lab.Systems[i], w) && expected(w.Options, subset(w.Options, nil)) == "valid" {
			return w
		}
	}
	return workloads.Workload{}
}

// simulatedWorkloads returns the workloads that at least one simulated system supports. Seeds choose
// only among these, so adding a workload for other systems does not change any simulated run.
func (l Lab) simulatedWorkloads() []workloads.Workload {
	systems := slices.DeleteFunc(slices.Clone(l.Systems), func(s clients.System) bool {
		return !slices.ContainsFunc(l.Environments, func(e clients.Environment) bool { return e.Simulated && e.Runs(s) == nil })
	})
	return slices.DeleteFunc(slices.Clone(l.Workloads), func(w workloads.Workload) bool {
		return !slices.ContainsFunc(systems, func(s clients.System) bool { return supports(s, w) })
	})
}

// supports reports whether a system can run a workload with the default options.
func supports(s clients.System, w workloads.Workload) bool { return new(Cell).prepare(s, w) == nil }

// drawOptions chooses the faults and the options of a simulated test.
func (j *job) drawOptions() error {
	t := &j.test
	if !j.varies() {
		return nil
	}
	all := slices.DeleteFunc(slices.Concat(j.system.Options, j.workload.Options, runOptions(), j.on.Params), func(o options.Option) bool {
		_, given := t.Options[o.Name]
		return given || !j.workload.AffectedBy(o) || o.System != "" && o.System != t.System
	})
	chosen := options.Vary(t.Seed, all)
	// Many bugs need several features at once, such as snapshots, sessions and late messages. So
	// most seeds randomize a larger share of these options. Some use all of them, and make rare
	// events frequent.
	share := pick(t.Seed, "features", 0, 0.4, 0.7, 1)
	for _, o := range all {
		events := o.Kind == options.Float && o.Default == "0"
		feature := o.Mode || o.System != "" || o.Kind == options.Int || events
		likely := share
		if o.Name == "commands" || o.Name == "heartbeat-ticks" {
			likely /= 4 // they cost much time, and few bugs need them
		}
		if rng := options.Source(t.Seed, "feature "+o.Name); feature && len(o.Vary) > 0 && rng.Float64() < likely {
			chosen[o.Name] = o.Random(rng)
			if events && share == 1 && rng.IntN(2) == 0 && o.Name != "commands" { // many commands soon overwrite rare states
				chosen[o.Name] = o.Vary[len(o.Vary)-1]
			}
		}
	}
	chosen[varyOption] = "false"
	if j.given.Nemesis == "" && t.Plan == "" && t.Options["model"] != modelOutside {
		reads := cmp.Or(t.Options["reads"], chosen["reads"])
		t.Nemesis = j.drawFaults(reads, cmp.Or(t.Options["recipe"], chosen["recipe"]))
		if _, given := t.Options["clock.rate"]; !given && strings.Contains(t.Nemesis, "clock:") && j.needsClocks(reads) {
			chosen["clock.rate"] = "1.03" // a higher rate is outside the failure model
		}
		j.record.Drawn = append(j.record.Drawn, rundir.DrawnFaults)
		if _, given := t.Options["plan"]; !given {
			chosen["plan"] = pick(t.Seed, "plan", variedPlan, variedPlan, variedPlan, randomPlan, turnsPlan)
		}
	}
	// Random changes of the members would disturb the fault "member", and could leave only damaged disks.
	if j.system.Members == nil || t.Plan != "" || t.Options["model"] == modelOutside || strings.Contains(t.Nemesis, "member") || flipsBits(t.Nemesis) {
		delete(chosen, "reconfigurations")
	}
	for name, value := range chosen {
		t.Options[name] = value
		j.record.Drawn = append(j.record.Drawn, name)
	}
	slices.Sort(j.record.Drawn)
	return nil
}

// drawFaults picks random faults that a correct store must tolerate. About half are faults that
// stop nodes or messages, because those find the most bugs. The rest favor disk and membership
// faults, since the simulated network is already unreliable.
func (j *job) drawFaults(reads, recipe string) string {
	var all, silencing, lasting []nemesis.Fault
	for _, f := range j.lab.Faults {
		if f.Pods || f.Commands || f.Members && j.system.Members == nil || slices.Contains(j.declared, f.Name) {
			continue
		}
		all = append(all, f)
		if f.Disks || f.Members {
			lasting = append(lasting, f)
		}
		if f.Effect != "" {
			silencing = append(silencing, f)
		}
	}
	rng := options.Source(j.test.Seed, rundir.DrawnFaults)
	var chosen []string
	const usual = 10
	count := rng.IntN(usual + 1)
	if count == usual {
		count *= 4 // almost all faults, so that rare combinations occur
	}
	for n := range count {
		from := all
		switch {
		case n >= usual:
		case n%2 == 0:
			from = silencing
		case len(lasting) > 0 && rng.IntN(2) == 0:
			from = lasting
		}
		f := from[rng.IntN(len(from))]
		args := f.Possible(j.test.Nodes, j.system.Leader != nil)
		if f.Members && j.test.Nodes < 2 {
			continue
		}
		name := f.Name
		if len(args) > 0 {
			name += ":" + args[rng.IntN(len(args))]
		}
		if !slices.Contains(chosen, name) && j.insideModel(name, reads, recipe) {
			chosen = append(chosen, name)
		}
	}
	return cmp.Or(strings.Join(chosen, ","), "none")
}

// flipFault is the disk fault that flips bits.
const flipFault = "disk:bitflip"

// flipsBits reports whether a list of faults can flip bits on a disk.
func flipsBits(faults string) bool {
	return slices.ContainsFunc(strings.Split(faults, ","), func(f string) bool { return f == flipFault || f == "disk" })
}

// insideModel reports whether a correct store must tolerate the fault. docs/failure-model.md
// explains the model.
func (j *job) insideModel(fault, reads, recipe string) bool {
	switch fault {
	case flipFault:
		return j.test.Nodes >= 3
	case "clock:jump", "clock:strobe":
		return !j.needsClocks(reads)
	case "clock:drift": // over time, clocks differ by more than a lock without fencing tolerates
		return recipe != "lease"
	case "pause:clients":
		return j.workload.PauseClients
	}
	return true
}

// needsClocks reports whether the store relies on clocks that run at similar speeds.
func (j *job) needsClocks(reads string) bool {
	return reads == "lease" || len(j.workload.ClockAnomalies) > 0
}

// keepToModel confines the bit flips of a simulated run to a fixed minority of nodes, because no
// store can tolerate corruption on a majority. Setting disk.on overrides this.
func (j *job) keepToModel() {
	if !j.on.Simulated || j.test.Options["disk.on"] != "" {
		return
	}
	nodes := j.record.Nodes
	first, count := int(j.record.Seed%uint64(len(nodes))), max(1, nemesis.Minority(len(nodes))) //nolint:gosec // small
	ring := slices.Concat(nodes, nodes)[first:]
	flips := func(s nemesis.Step) bool { return s.Spec().String() == flipFault }
	if !slices.ContainsFunc(j.plan.Steps, flips) {
		return
	}
	if slices.ContainsFunc(j.specs, func(s nemesis.Spec) bool { return s.Fault == "member" }) {
		count = 1 // membership changes can shrink the cluster
	}
	for i, s := range j.plan.Steps {
		switch {
		case flips(s):
			j.plan.Steps[i].Targets = ring[:count]
		case s.Fault == "member": // the last node of the ring always stays, so the damaged one is never alone
			others := ring[:len(nodes)-1]
			j.plan.Steps[i].Targets = others[s.Seed%uint64(len(others)):]
		}
	}
}

// pick returns a random element. The result depends only on the seed and the name.
func pick[T any](seed uint64, name string, of ...T) T {
	return of[options.Source(seed, name).IntN(len(of))]
}
