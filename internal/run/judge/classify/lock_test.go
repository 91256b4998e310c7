package classify

import (
	"cmp"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const ms = time.Millisecond

func granted(op, node string, sent time.Duration) rundir.AnsweredRequest {
	return rundir.AnsweredRequest{Op: op, Node: node, Sent: sent, Answered: sent + ms, Granted: true}
}

func span(fault, variant string, start, end time.Duration) []faults.Span {
	return []faults.Span{{Fault: fault, Arg: variant, Start: start, End: end, TookEffect: true}}
}

// A asks for a lease of 2 s at time 0. B gets the lock too.
func TestWhoIsToBlameForTwoHolders(t *testing.T) {
	first := granted(locks.Acquire, "n1", ms)
	renewal := func(sent time.Duration) rundir.AnsweredRequest { return granted(nemesis.InBackground, "n1", sent) }
	refused := renewal(2050 * ms)
	refused.Granted = false
	cut := span("request", nemesis.CutSender, 1500*ms, 2100*ms)
	restart := span("kill", "all", 1000*ms, 2000*ms)
	set := func(client, node string, at time.Duration) rundir.Exchange {
		return rundir.Exchange{At: at, Client: client, Node: node, Request: "SET k NX", Reply: "OK"}
	}
	pause := span("request", nemesis.PauseSender, 60*ms, 2100*ms)
	refusal := func(sent time.Duration) rundir.AnsweredRequest {
		return rundir.AnsweredRequest{Op: locks.Acquire, Node: "n1", Sent: sent, Answered: sent + ms, Refused: true}
	}
	type requests = []rundir.AnsweredRequest
	for name, c := range map[string]struct {
		renews, lossy        bool
		lossyPowerCut        bool
		granted, taken, lost time.Duration
		faults               []faults.Span
		answered             requests
		delays               []rundir.Delay
		exchanges            []rundir.Exchange
		cause                string
		want                 blame
	}{
		"no fault": {taken: 500 * ms, want: blame{guarantee: guarantee.WithoutFaults}},
		"a busy machine has delayed a renewal": {
			renews: true, taken: 2100 * ms, answered: requests{first},
			delays: []rundir.Delay{{From: 1400 * ms, To: 2050 * ms}},
			want:   blame{guarantee.PausedHolder, guarantee.LeaseEnd},
		},
		"the delay was long before": {
			renews: true, taken: 2100 * ms, answered: requests{first},
			delays: []rundir.Delay{{From: 100 * ms, To: 400 * ms}},
			want:   blame{guarantee: guarantee.WithoutFaults},
		},
		"the lease has outlasted the delay": {
			renews: true, taken: 500 * ms, answered: requests{first},
			delays: []rundir.Delay{{From: 100 * ms, To: 400 * ms}},
			want:   blame{guarantee: guarantee.WithoutFaults},
		},
		"within the lease": {
			taken: 500 * ms, faults: span("request", nemesis.HoldMessage, 0, 400*ms), answered: requests{first},
			want: blame{guarantee: guarantee.WithinLease},
		},
		"paused beyond the lease": {
			taken: 2100 * ms, faults: span("request", nemesis.PauseSender, 20*ms, 2200*ms), answered: requests{first},
			want: blame{guarantee.PausedHolder, guarantee.LeaseEnd},
		},
		"the server granted it after a wait": {
			granted: 1010 * ms, taken: 2100 * ms, faults: span("request", nemesis.PauseSender, 1020*ms, 2200*ms),
			answered: requests{granted(locks.Acquire, "n1", 1000*ms)}, want: blame{guarantee: guarantee.WithinLease},
		},
		"the first of several servers decides": {
			granted: 1010 * ms, taken: 2100 * ms, faults: span("request", nemesis.PauseSender, 1020*ms, 2200*ms),
			answered: requests{first, granted(locks.Acquire, "n2", 1000*ms)}, want: blame{guarantee.PausedHolder, guarantee.LeaseEnd},
		},
		"a late renewal is cut off, and then refused": {
			renews: true, taken: 2100 * ms, faults: cut, answered: requests{first, refused},
			want: blame{guarantee.LearnsOfLoss, guarantee.LateNotice},
		},
		"the server has just renewed it": {
			renews: true, taken: 2100 * ms, faults: span("request", nemesis.CutSender, 1000*ms, 2100*ms),
			answered: requests{first, renewal(900 * ms)}, want: blame{guarantee: guarantee.WithinLease},
		},
		"a new session after the old one has ended": {
			renews: true, taken: 2600 * ms, faults: cut, answered: requests{first, renewal(2500 * ms)},
			want: blame{guarantee.LearnsOfLoss, guarantee.LateNotice},
		},
		"a lock that ends with its connection": {
			renews: true, taken: 200 * ms, faults: span("request", nemesis.ResetConnection, 100*ms, 110*ms),
			want: blame{guarantee.LearnsOfLoss, guarantee.LateNotice},
		},
		"a lease outlasts its connection": {
			renews: true, taken: 200 * ms, faults: span("request", nemesis.ResetConnection, 100*ms, 110*ms),
			answered: requests{first}, want: blame{guarantee: guarantee.WithinLease},
		},
		"a fail-over loses the lock": {
			lossy: true, taken: 200 * ms, faults: span("kill", "leader", 100*ms, 900*ms), answered: requests{first},
			want: blame{guarantee.InFailover, guarantee.Failover},
		},
		"a fail-over that loses nothing": {
			taken: 200 * ms, faults: span("kill", "leader", 100*ms, 900*ms), answered: requests{first},
			want: blame{guarantee: guarantee.InFailover},
		},
		"a restart has caused a fail-over": {
			lossy: true, granted: 3010 * ms, taken: 3200 * ms, faults: restart, cause: guarantee.Failover,
			answered:  requests{granted(locks.Acquire, "n1", 3000*ms)},
			exchanges: []rundir.Exchange{set("A", "n1", 3000*ms), set("B", "n2", 3199*ms)},
			want:      blame{guarantee.InFailover, guarantee.Failover},
		},
		"one server has granted it twice after its restart": {
			lossy: true, granted: 3010 * ms, taken: 3200 * ms, faults: restart, cause: guarantee.Failover,
			answered:  requests{granted(locks.Acquire, "n1", 3000*ms)},
			exchanges: []rundir.Exchange{set("A", "n1", 3000*ms), set("B", "n1", 3199*ms)},
			want:      blame{guarantee: guarantee.WithinLease},
		},
		"a restart has lost the lock": {
			lossy: true, granted: 910 * ms, taken: 2200 * ms, faults: restart, cause: guarantee.Crash,
			answered:  requests{granted(locks.Acquire, "n1", 900*ms)},
			exchanges: []rundir.Exchange{set("A", "n1", 900*ms), set("B", "n1", 2199*ms)},
			want:      blame{guarantee.InRestart, guarantee.Crash},
		},
		"a power cut has lost the lock": {
			lossyPowerCut: true, taken: 1200 * ms, faults: span("disk", "lose-unsynced", 100*ms, 900*ms), answered: requests{first},
			want: blame{guarantee.InRestart, guarantee.Crash},
		},
		"a kill cannot lose what only a power cut can": {
			lossyPowerCut: true, taken: 1200 * ms, faults: span("kill", "all", 100*ms, 900*ms), answered: requests{first},
			want: blame{guarantee: guarantee.InRestart},
		},
		"granted after a restart": {
			renews: true, granted: 4000 * ms, taken: 6000 * ms, faults: restart,
			answered: requests{granted(locks.Acquire, "n1", 3000*ms)}, want: blame{guarantee: guarantee.InRestart},
		},
		"granted before a restart": {
			renews: true, taken: 6000 * ms, faults: restart, answered: requests{first},
			want: blame{guarantee.InRestart, guarantee.LeaseEnd},
		},
		"only the reply came after the restart": {
			renews: true, granted: 4000 * ms, taken: 6000 * ms, faults: restart, answered: requests{first},
			want: blame{guarantee.InRestart, guarantee.LeaseEnd},
		},
		"taken before a renewal was due": {
			renews: true, granted: 4000 * ms, taken: 4500 * ms, faults: restart,
			answered: requests{granted(locks.Acquire, "n1", 3000*ms)}, want: blame{guarantee: guarantee.InRestart},
		},
		"the lease has outlasted a restart that lost nothing": {
			renews: true, taken: 400 * ms, faults: span("kill", "all", 100*ms, 200*ms), answered: requests{first},
			want: blame{guarantee: guarantee.InRestart},
		},
		"a restart ends a lock without a lease": {
			renews: true, taken: 400 * ms, faults: span("kill", "all", 100*ms, 200*ms),
			want: blame{guarantee.InRestart, guarantee.Crash},
		},
		"a restart has moved a renewed lock to another primary": {
			renews: true, lossy: true, taken: 400 * ms, faults: span("kill", "all", 100*ms, 200*ms), answered: requests{first},
			exchanges: []rundir.Exchange{set("A", "n1", ms), set("B", "n2", 399*ms)},
			want:      blame{guarantee.InFailover, guarantee.Failover},
		},
		"the restart came later": {
			renews: true, taken: 100 * ms, faults: restart, want: blame{guarantee: guarantee.WithoutFaults},
		},
		"the restart had no effect": {
			renews: true, taken: 100 * ms, faults: []faults.Span{{Fault: "kill", Start: 50 * ms, End: 60 * ms}},
			want: blame{guarantee: guarantee.WithoutFaults},
		},
		"a waiter was told that its place has expired": {
			renews: true, granted: 2200 * ms, taken: 2300 * ms, faults: pause,
			answered: requests{first, refusal(2150 * ms)}, want: blame{guarantee: guarantee.WithinLease},
		},
		"the refusal went to the thread that renews": {
			renews: true, granted: 2200 * ms, taken: 2300 * ms, lost: 2310 * ms, faults: pause,
			answered: requests{first, refusal(2150 * ms)}, want: blame{guarantee.PausedHolder, guarantee.LeaseEnd},
		},
		"a pause follows a harmless delay": {
			renews: true, taken: 2100 * ms, faults: append(span("request", nemesis.HoldMessage, 20*ms, 50*ms), pause...),
			answered: requests{first}, want: blame{guarantee.PausedHolder, guarantee.LeaseEnd},
		},
		"a waiter was not told": {
			renews: true, granted: 2200 * ms, taken: 2300 * ms, faults: pause,
			answered: requests{first}, want: blame{guarantee.PausedHolder, guarantee.LeaseEnd},
		},
		"a repeated request has met its own lock": {
			renews: true, granted: 1950 * ms, taken: 2300 * ms, faults: span("request", nemesis.LoseMessage, 2*ms, 1900*ms),
			answered: requests{first, refusal(1900 * ms)}, want: blame{guarantee.PausedHolder, guarantee.LeaseEnd},
		},
	} {
		lease := map[string]any{"ttl_ns": int64(2000 * ms)}
		loss := map[string]any{"lost_ns": int64(cmp.Or(c.lost, c.taken+600*ms))}
		h, err := history.Of(
			history.Event{Index: 0, Type: history.Invoke, F: locks.Acquire, Value: lease},
			history.Event{Index: 1, Time: max(c.granted, 10*ms), Type: history.OK, F: locks.Acquire},
			history.Event{Index: 2, Time: c.taken - ms, Process: 1, Type: history.Invoke, F: locks.Acquire, Value: lease},
			history.Event{Index: 3, Time: c.taken, Process: 1, Type: history.OK, F: locks.Acquire},
			history.Event{Index: 4, Time: time.Minute, Type: history.Invoke, F: locks.Release},
			history.Event{Index: 5, Time: time.Minute, Type: history.OK, F: locks.Release, Value: loss},
		)
		if err != nil {
			t.Fatal(err)
		}
		s := scenarioRun{h: h, faults: c.faults, exchanges: c.exchanges, clients: 3, lossy: c.lossy, lossyPowerCut: c.lossyPowerCut}
		s.Renews, s.Answered, s.Delays = c.renews, c.answered, c.delays
		a := rundir.Anomaly{Anomaly: checker.Anomaly{Name: locks.DoubleHold, Ops: []int{0, 2}, Time: c.taken}, Cause: c.cause}
		all := []rundir.Anomaly{a}
		s.blameLock(all)
		if got := (blame{all[0].Guarantee, all[0].Cause}); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

func TestUnforeseenAnomaliesAreNotBlamedOnTheLock(t *testing.T) {
	for _, name := range []string{"no-recovery", "something-new"} {
		all := []rundir.Anomaly{{Anomaly: checker.Anomaly{Name: name}, Class: anomaly.Bug}}
		scenarioRun{faults: span("request", nemesis.PauseSender, 0, time.Second)}.blameLock(all)
		if a := all[0]; a.Guarantee != "" || a.Class != anomaly.Bug {
			t.Errorf("%+v", a)
		}
	}
}

func TestAWriteThatIsLostForGoodIsNotOnlyStale(t *testing.T) {
	s := scenarioRun{faults: span("request", nemesis.HoldMessage, 0, time.Second)}
	for name, want := range map[string]blame{
		"lost-write": {guarantee: guarantee.AtomicOnce},
		"stale-read": {guarantee.HowStale, guarantee.StaleCopy},
	} {
		if got := s.dataBlame("cache", rundir.Anomaly{Anomaly: checker.Anomaly{Name: name}}, true); got != want {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
