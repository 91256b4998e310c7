package fronts_test

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/tests/fronts/habits"
)

// plant is a bug of the Raft store, with a run in which it shows reliably.
type plant struct {
	bug       string
	workloads []string
	faults    string
	plan      string
	keys      int
	busy      bool
	// expose removes the habits that would hide the bug's symptom, or is nil. With these habits,
	// the verdict valid would be right.
	expose func(*store)
}

func plants() []plant {
	register := []string{"register"}
	// A front reads a set or a queue before it changes it, which a leader that is cut off cannot
	// do. So the bugs of such a leader show only in registers and counters.
	direct := []string{"register", "counter"}
	all := []string{"register", "counter", "set", "queue"}

	// The others elect a leader within 0.6 s, and then have time to write.
	const replaced = time.Second
	cutOff := atEachNode(step{"partition", replaced})
	// A paused leader cannot notice that it is cut off. It still leads for 0.3 s when it wakes up.
	// Clients that were redirected to it can write elsewhere only after their timeout.
	const asleep = replaced + time.Second
	wakesAlone := atEachNode(step{"pause", asleep}, step{"partition", asleep + 500*time.Millisecond})
	return []plant{
		{bug: "cas-not-atomic", workloads: register, faults: "none", keys: 1, busy: true, expose: withCAS},
		{bug: "follower-read", workloads: direct, faults: "partition", expose: forwarding},
		{bug: "ack-before-commit", workloads: register, plan: cutOff, busy: true},
		{bug: "commit-no-quorum", workloads: direct, plan: cutOff, busy: true},
		{bug: "stale-read", workloads: register, plan: wakesAlone, busy: true},
		{bug: "one-phase-membership", workloads: register, plan: leftAlone(), expose: withMembers},
		{bug: "start-needs-snapshot", workloads: all, faults: "kill"},
	}
}

// drawBuggy returns a store with a planted bug. It promises linearizability, and faults affect it.
func drawBuggy(seed uint64) store {
	d := newDice(seed, buggyStream)
	all := plants()
	p := all[seed%uint64(len(all))] // the bugs take turns, so that few seeds have them all
	s := p.store(strconv.FormatUint(seed, 10), oneOf(d, p.workloads...))
	s.seed = seed
	d.drawInterface(&s)
	if s.workload != "register" {
		withKnownOutcomes(&s)
	}
	if p.expose != nil {
		p.expose(&s)
	}
	d = newDice(seed, suiteStream)
	d.drawSetup(&s)
	if p.bug == "follower-read" { // the other bugs need the workload register, or show in any
		d.drawHelped(&s, "custom")
	}
	newDice(seed, slowStream).drawSlowStart(&s)
	return s
}

// store returns a store with the bug, and without other habits. The schedules are for three nodes.
func (p plant) store(name, workload string) store {
	return store{
		Habits: habits.Habits{Bug: p.bug},
		name:   name, nodes: 3, workload: workload,
		faults: p.faults, plan: p.plan, keys: p.keys, busy: p.busy,
	}
}

// withKnownOutcomes avoids unknown outcomes, which could explain a wrong sum or a missing element.
func withKnownOutcomes(s *store) {
	s.HiddenErrors = false
	if s.Declared == habits.Undeclared {
		s.Declared = habits.ByText
	}
}

func withMembers(s *store) {
	s.Members, s.Unjoined, s.JoinsOnce = habits.ByList, "", false
}

func withCAS(s *store) {
	s.CAS = true
}

// forwarding lets requests reach the Raft nodes that do not lead.
func forwarding(s *store) {
	s.Followers = habits.Forward
	s.Refusal = ""
	s.Declared = ""
}

// step is a fault in a schedule, without its target and its start.
type step struct {
	fault string
	lasts time.Duration
}

// atEachNode returns a schedule that starts the steps together at one node after the other, twice.
// So it hits a leader at least twice, although the system file does not say who leads.
func atEachNode(together ...step) string {
	// In this time, a node that was away catches up, and clients end requests that had hung.
	const calm = 700 * time.Millisecond
	var steps []string
	at := calm
	for _, node := range []string{"n1", "n2", "n3", "n1", "n2", "n3"} {
		var longest time.Duration
		for _, s := range together {
			const form = "{fault: %s, targets: [%s], at: %v, for: %v}"
			steps = append(steps, fmt.Sprintf(form, s.fault, node, at, s.lasts))
			longest = max(longest, s.lasts)
		}
		at += longest + calm
	}
	return fmt.Sprintf("{time: %v, steps: [%s]}", at, strings.Join(steps, ", "))
}

// leftAlone returns a schedule that removes n2 and n3 at once, and cuts n1 off while they are out.
// A leader n1 with the bug commits that change alone, so the others elect a second leader.
func leftAlone() string {
	const (
		// The first round makes n1 the leader, if it was not. The third is a reserve.
		rounds = 3
		// This is enough for the removal.
		cutAfter = 200 * time.Millisecond
		// In this time, the nodes are added again and catch up.
		calm = 1200 * time.Millisecond
		out  = 1500 * time.Millisecond

		removal = "{fault: member, arg: remove, targets: [n2, n3], at: %v, for: %v}"
		cut     = "{fault: partition, targets: [n1], at: %v, for: 1s}"
	)
	var steps []string
	at := calm
	for range rounds {
		steps = append(steps, fmt.Sprintf(removal, at, out), fmt.Sprintf(cut, at+cutAfter))
		at += out + calm
	}
	return fmt.Sprintf("{time: %v, steps: [%s]}", at, strings.Join(steps, ", "))
}
