package suites

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

// This file has the schedule and the clients that the cases of a comparison get, in models.yaml as in a user's suite.

// comparisonPlan begins after 2 s, since a JVM is slow at first. Of its two partial partitions, at least one cuts a link
// of the leader. Then n2 and n3 are cut off in turn, since one of them may be the leader, and only a follower can miss
// writes before a fail-over. The last partition outlasts every fail-over.
//
// Both partial partitions are the same fault, so it does no harm that followers may send each other nothing.
// The short partitions end before TCP retransmits at about 1.4 s. Its next attempt, at 3 s, comes too late for
// ZooKeeper, which would then have no quorum when the last partition begins. After the last one, each key is written
// again, so that no read at a deposed primary counts as that node's final one.
const comparisonPlan = "{time: 30s, steps: [{fault: partition:bridge, targets: [n3], at: 2s, for: 2500ms}, " +
	"{fault: partition:bridge, targets: [n1], at: 6s, for: 2500ms}, " +
	"{fault: partition:n2, at: 11s, for: 1200ms}, {fault: partition:n3, at: 13500ms, for: 1200ms}, " +
	"{fault: partition:leader, at: 16500ms, for: 8s}]}"

// comparisonDescription describes comparisonPlan, for a suite without a description.
const comparisonDescription = "Clients read and write registers while two links are cut in turn for 2.5 s, " +
	"then two nodes are cut off in turn for 1.2 s, and then the leader for 8 s."

// comparisonHint follows an error, whose cause may be a value that the suite's file does not show.
const comparisonHint = " (with `compare: true`, this case has the schedule and the clients of `suite models`, which need " +
	"three nodes with a leader, two clients for each node, and 30 s; for another test, give it `nemesis` or `plan`)"

// worksWithoutSchedule reports whether a test is right except for its schedule and its clients that move.
func worksWithoutSchedule(lab faultline.Lab, t faultline.Test) bool {
	t = t.Clone()
	t.Plan, t.Nemesis = "", "none"
	delete(t.Options, "move")
	_, err := job.Resolve(partsOf(lab), t)
	return err == nil
}

// choosesItsTest reports whether the flags of a case choose faults or a workload other than those of a comparison.
// A planted bug and a client program bring their own, and nodes that are already running have other names.
func choosesItsTest(flags map[string]string) bool {
	for name := range flags {
		isFaultOption := strings.Count(name, ".") > 1 // such as opts.partition.interval
		if isFaultOption || slices.Contains([]string{"nemesis", "plan", "faults", "interval", "opts.plan", "bug", "client", "target"}, name) {
			return true
		}
	}
	hasAddresses := strings.ContainsAny(flags["nodes"], "=:")
	return hasAddresses || cmp.Or(flags["workload"], "register") != "register"
}

// comparisonDefaults returns what a case of a comparison has unless its suite says otherwise.
func comparisonDefaults(given map[string]string) entry {
	flags := map[string]string{
		"workload":      "register",
		"plan":          comparisonPlan,
		"concurrency":   "4n",       // at each node, one client only reads and three also write; one of these moves
		"keys":          "20",       // with fewer, later writes would hide most lost ones
		"rate":          "150",      // far below capacity, so that latency is not time in a queue
		"opts.cas":      "0",        // a compare-and-set can fail although the node is available
		"opts.timeout":  "500ms",    // a client whose node is cut off tries several times in one partition
		"opts.own-keys": "true",     // after a fail-over, a client reads its own last write before it writes again
		"opts.move":     "on-error", // most drivers try the next address when they lose their connection
	}
	maps.Copy(flags, needsOfSystem(given))
	if given["on"] == "sim" {
		flags["opts."+spec.VaryOption] = "false" // or else the seed would give each row other nodes and timers
	}
	// Two runs show a spread. Anomalies are what the table reports, so they fail no case.
	return entry{flags: flags, of: 2, need: 2, retries: -1, expect: &Expect{Any: true}}
}

// needsOfSystem returns the flags with which a system fails over, and its clients behave like its usual driver.
func needsOfSystem(given map[string]string) map[string]string {
	flags := map[string]string{}
	switch given["system"] {
	case "etcd", "raft", "": // etcd's driver sends requests to all endpoints in turn, and raft is the default system
		flags["opts.move"] = "on-request"
	case "redis", "valkey":
		if given["opts.reads"] == "replica" {
			flags["opts.move"] = "on-request" // as RouteRandomly of go-redis spreads reads
		}
		if given["config"] != "" { // the files decide the mode, and set what it needs
			break
		}
		switch given["opts.mode"] {
		case "sentinel", "":
			flags["opts.follow"] = "500ms" // the clients of each side use that side's primary
		case "cluster":
			flags["nodes"] = "6" // each of three primaries has a replica
		}
	}
	return flags
}
