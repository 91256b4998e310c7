package reference

import (
	"time"

	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/appends"
	"github.com/faultline-dev/faultline/workloads/bank"
	"github.com/faultline-dev/faultline/workloads/batch"
	"github.com/faultline-dev/faultline/workloads/cache"
	"github.com/faultline-dev/faultline/workloads/cacheaside"
	"github.com/faultline-dev/faultline/workloads/counter"
	"github.com/faultline-dev/faultline/workloads/custom"
	"github.com/faultline-dev/faultline/workloads/lock"
	"github.com/faultline-dev/faultline/workloads/log"
	"github.com/faultline-dev/faultline/workloads/longfork"
	"github.com/faultline-dev/faultline/workloads/queue"
	"github.com/faultline-dev/faultline/workloads/register"
	"github.com/faultline-dev/faultline/workloads/rmw"
	"github.com/faultline-dev/faultline/workloads/set"
	"github.com/faultline-dev/faultline/workloads/uniqueids"
	"github.com/faultline-dev/faultline/workloads/watch"
	"github.com/faultline-dev/faultline/workloads/writeskew"
)

// Case is a workload that runs against the store in one of the store's modes.
type Case struct {
	Workload workloads.Workload
	Mode     string
	// Options lists possible values of the workload's options. The seed selects one value for each
	// option.
	Options map[string][]string
	// Extremes lists additional option values that can make a short run inconclusive. Runs with
	// Setup.Standard do not use them.
	Extremes map[string][]string
	// Faults lists the faults that a correct store must tolerate. The seed selects some of them.
	Faults []string
	// Skew is the maximum total offset that clock faults may add to a clock; 0 means no limit.
	Skew time.Duration
	// Workers is the number of workers. 0 means that the seed selects it.
	Workers int
	// Reliable makes the nodes never refuse requests. It is for workloads whose guarantees do not
	// survive a failed request.
	Reliable bool
	// Seeds is the number of runs with the correct store, each with a different seed; 20 by
	// default.
	Seeds uint64
	// Layered is set if an operation of the workload consists of several requests to the store.
	Layered bool
	// Keeps makes the store keep only this level, such as "causal"; see Levels.
	Keeps string
}

// Name returns the name of the workload, with the mode if there is one, such as "cache/exact".
func (c Case) Name() string {
	if c.Mode == "" {
		return c.Workload.Name
	}
	return c.Workload.Name + "/" + c.Mode
}

// common returns the faults that every replicated system must tolerate, followed by the given
// faults. It lists pause:one and pause:all, because pause alone could also pause the clients.
func common(more ...string) []string {
	return append([]string{"partition", "kill", "pause:one", "pause:all", "restart", "rolling", "delay", "loss", "duplicate", "reorder", "corrupt", "rate"}, more...)
}

// lockOf returns the test case for a lock mode that must tolerate the common faults and the given
// ones.
func lockOf(mode string, skew time.Duration, faults ...string) Case {
	c := Case{
		Workload: lock.Workload(), Mode: mode, Faults: common(faults...), Skew: skew,
		Options: map[string][]string{
			"ttl": {"300ms", "500ms", "1s"}, "hold": {"0s", "300ms"}, "acquire": {"try", "wait"}, "contention": {"0", "2"}, "updates": {"1", "3"},
		},
		Extremes: map[string][]string{"ttl": {"2s"}, "hold": {"3s"}, "contention": {"5"}, "updates": {"0"}},
	}
	if guardsData(mode) {
		c.Options["watch"] = []string{"true", "false"} // the data is safe even if holders ignore their leases
	}
	return c
}

// Cases returns all combinations of workloads and modes.
func Cases() []Case {
	const stalled = "pause:clients"
	type options = map[string][]string
	cacheOf := func(mode string) Case {
		return Case{
			Workload: cache.Workload(), Mode: mode, Faults: common("clock"),
			Options: options{"ttl": {"200ms", "400ms"}}, Extremes: options{"ttl": {"2s"}, "await-expiry": {"true"}},
		}
	}
	random := options{"max-length": {"2", "4", "8"}, "read-only": {"0", "30"}, "hot-pair": {"0", "50"}, "writes-per-key": {"20", "256"}}
	txnOf := func(w workloads.Workload, mode string, o options) Case {
		return Case{Workload: w, Mode: mode, Faults: common(stalled), Options: o, Seeds: 4}
	}
	money := options{"accounts": {"3", "8"}, "read-only": {"20", "50"}}
	programOf := func(w workloads.Workload, perKey ...string) Case {
		c := Case{Workload: w, Mode: programs, Faults: common(stalled), Seeds: 8}
		if perKey != nil {
			c.Options = options{"ops-per-key": perKey}
		}
		return c
	}
	return []Case{
		programOf(register.Workload()),
		programOf(set.Workload()),
		programOf(counter.Workload()),
		programOf(queue.Workload(), "100"),
		programOf(appends.Workload()),
		{Workload: register.Workload(), Faults: common(stalled), Options: options{"ops-per-key": {"0", "100"}, "cas": {"0", "1", "3"}}},
		lockOf(sessions, 0),
		lockOf(queued, 0),
		lockOf(guarded, 0, stalled),
		// Keep the skew within the lease's safety margin: 1 % of the TTL, plus another 1 % and 2 ms
		// for Redlock.
		lockOf(setnx, 3*time.Millisecond, "clock:jump", "clock:strobe"),
		lockOf(redlock, 7*time.Millisecond, "clock:jump", "clock:strobe"),
		// Without faults, the clocks already differ by a little more than half of clockBound.
		lockOf(lease, clockBound*2/5, stalled, "clock:jump", "clock:strobe"),
		lockOf(freed, 0, stalled),
		lockOf(fenced, 0, stalled, "clock"),
		lockOf(row, 0, stalled, "clock"),
		sessionCase(leased),
		sessionCase(ephemeral),
		refusalCase(),
		raceCase(),
		electionCase(),
		cacheOf(exact),
		cacheOf(atLeast),
		cacheOf(atMost),
		// If the reply to a write is lost, the cache can keep an old value. So only faults that
		// lose no messages are used.
		{
			Workload: cacheaside.Workload(), Reliable: true, Layered: true, Faults: []string{"duplicate", "reorder", "clock"},
			Options: options{"strategy": {"lease"}, "ops-per-key": {"50", "200"}},
		},
		// With a single client, every strategy keeps the cache up to date.
		{
			Workload: cacheaside.Workload(), Mode: "alone", Workers: 1, Reliable: true, Layered: true,
			Options: options{"strategy": {"write-through", "invalidate"}, "ops-per-key": {"50", "200"}},
		},
		{Workload: set.Workload(), Mode: whole, Faults: common(stalled), Options: options{"elements": {"5", "20"}, "remove": {"0", "1", "3"}}},
		{Workload: set.Workload(), Faults: common(stalled), Options: options{"elements": {"5", "20", "100"}, "remove": {"0", "1", "3"}}},
		{Workload: counter.Workload(), Faults: common(stalled), Options: options{"ops-per-key": {"50", "500"}, "decrements": {"true", "false"}}},
		{Workload: set.Workload(), Mode: merged, Faults: common(stalled), Seeds: 8, Options: options{"remove": {"0", "3"}}},
		{Workload: counter.Workload(), Mode: merged, Faults: common(stalled), Seeds: 8, Options: options{"decrements": {"true", "false"}}},
		{Workload: batch.Workload(), Faults: common(stalled), Seeds: 8, Options: options{"elements": {"5", "50"}}},
		durabilityCase(confirming),
		durabilityCase(unconfirmed),
		revisionCase(),
		apiCase(),
		{Workload: uniqueids.Workload(), Faults: common(stalled), Seeds: 4},
		{Workload: custom.Workload(), Mode: modelled, Faults: common(stalled), Seeds: 8, Options: options{"ops-per-key": {"30", "100"}}},
		{Workload: queue.Workload(), Faults: common(stalled), Options: options{"ops-per-key": {"0", "100"}}},
		{Workload: log.Workload(), Faults: common(stalled), Seeds: 8, Options: options{"max-length": {"1", "4"}, "writes-per-key": {"50", "1024"}}},
		{Workload: log.Workload(), Mode: group, Faults: common(stalled), Seeds: 4, Options: options{"writes-per-key": {"50", "1024"}}},
		{Workload: watch.Workload(), Mode: znodeMode, Faults: common(stalled), Seeds: 8},
		{Workload: watch.Workload(), Mode: trackingMode, Faults: common(stalled), Seeds: 8, Options: options{"tracking": {"both", "default", "bcast"}}},
		txnOf(appends.Workload(), "", random),
		txnOf(appends.Workload(), snapshots, random),
		txnOf(appends.Workload(), committed, random),
		txnOf(rmw.Workload(), "", random),
		txnOf(rmw.Workload(), snapshots, random),
		txnOf(bank.Workload(), "", money),
		txnOf(bank.Workload(), snapshots, money),
		txnOf(longfork.Workload(), "", options{"reads-per-pair": {"4", "8"}}),
		txnOf(longfork.Workload(), snapshots, options{"reads-per-pair": {"4", "8"}}),
		txnOf(writeskew.Workload(), "", nil),
	}
}
