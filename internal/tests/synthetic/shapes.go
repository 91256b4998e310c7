package synthetic

import (
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/caches"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Situations are the kinds of outcome that every text report must distinguish.
func Situations() map[string]func(*Run, *rundir.Results) {
	return map[string]func(*Run, *rundir.Results){
		"stale-read":        StaleRead,
		"valid":             nil,
		"lost-write":        LostWrite,
		"double-hold":       DoubleHold,
		"naive-lock":        naiveLock,
		"expired-read":      expiredRead,
		"causal-violation":  causalViolation,
		"did-not-bite":      DidNotBite,
		"nothing-succeeded": nothingSucceeded,
		"not-tested": func(_ *Run, r *rundir.Results) {
			r.Verdict, r.Error = checker.Unknown, "node n2 did not answer within 30 s; see nodes/n2/raft.log"
		},
	}
}

// StaleRead is a run in which an isolated node returns old data. It also contains a write with an
// unknown outcome.
func StaleRead(s *Run, _ *rundir.Results) {
	const key = "stock"
	s.Do(s.Other+1, "n2", 2500, 2512, "write", key, int64(9017), int64(9017))
	s.Do(s.Other+2, "n3", 2520, 2531, "write", key, int64(9018), int64(9018))
	s.Do(s.Other+3, "n1", 2524, 2710, "write", key, int64(9019), "?")
	s.Do(s.Other+4, "n2", 2535, 2539, "read", key, nil, int64(9018))
	s.Do(s.Other+5, "n1", 2544, 2546, "read", key, nil, int64(9017))
	s.agree(6, key, 9018)
	if s.n < 5000 {
		s.climb()
	}
}

// LostWrite is a run in which writes acknowledged by the minority are lost after the partition.
func LostWrite(s *Run, r *rundir.Results) {
	r.Bug, r.BugDoc = "commit-early", "A leader acknowledges a write before a majority has it."
	const key = "stock"
	s.Do(s.Other+1, "n2", 2400, 2420, "write", key, int64(9016), int64(9016))
	s.Do(s.Other+2, "n1", 2500, 2512, "write", key, int64(9017), int64(9017))
	s.Do(s.Other+3, "n1", 2550, 2553, "read", key, nil, int64(9017))
	s.agree(4, key, 9016)
	s.climb()
}

// causalViolation is a run in which a node returns the answer but not yet the question.
func causalViolation(s *Run, _ *rundir.Results) {
	s.Do(s.Other+1, "n1", 2500, 2509, "write", "question", int64(7001), int64(7001))
	s.Do(s.Other+2, "n2", 2515, 2518, "read", "question", nil, int64(7001))
	s.Do(s.Other+2, "n2", 2520, 2528, "write", "answer", int64(7002), int64(7002))
	s.Do(s.Other+3, "n3", 2535, 2538, "read", "answer", nil, int64(7002))
	s.Do(s.Other+3, "n3", 2540, 2543, "read", "question", nil, nil)
	s.agree(4, "question", 7001)
	s.agree(7, "answer", 7002)
	s.climb()
}

// holds lets three clients take turns holding a lock and updating a counter. In turn number `late`,
// the client keeps the lock too long.
func holds(s *Run, late, more int) {
	s.Judges = []checker.Checker{locks.New(locks.Options{})}
	at := 100
	var last any
	for i := range 60 {
		who, node := 10+i%3, fmt.Sprintf("n%d", i%3+1)
		mine := map[string]any{"owner": fmt.Sprintf("client-%d", i%3), "token": int64(i + 1)}
		lease := map[string]any{"owner": mine["owner"], "token": mine["token"], "lease_ns": int64(200 * time.Millisecond)}
		s.Do(who, node, at, at+5, "acquire", "invoices", map[string]any{"owner": mine["owner"], "ttl_ns": int64(200 * time.Millisecond)}, lease)
		end := at + 120
		if i == late {
			end += more
		}
		was := last
		last = int64(i + 1)
		switch {
		case i == late+1:
			was = int64(late) // the same value that the late client found
		case i == late+2 && more > 100:
			was = int64(late + 1) // the late client wrote last
		}
		s.Do(who, node, at+100, end-16, "update", "invoices", merge(mine, "write", last), merge(mine, "wrote", last, "read", was))
		s.Do(who, node, end, end+4, "release", "invoices", mine, mine)
		if at += 150; i == late && more > 100 {
			at += 100 // the lease expires first
		}
	}
}

func merge(m map[string]any, more ...any) map[string]any {
	m = maps.Clone(m)
	for i := 0; i < len(more); i += 2 {
		m[more[i].(string)] = more[i+1]
	}
	return m
}

// DoubleHold is a run in which a client pauses for longer than its lease and then continues.
func DoubleHold(s *Run, r *rundir.Results) {
	s.Events = nil
	r.Workload, r.Nemesis = "lock", []string{"pause:clients"}
	s.Fault(1, "pause:clients", 0.315, 0.345, []any{"clients"}, map[string]any{"stalled": int64(1), "stalled_sum": int64(1)})
	holds(s, 20, 280)
}

// naiveLock is a run in which two clients both saw that the lock was free and took it.
func naiveLock(s *Run, r *rundir.Results) {
	s.Events = nil
	r.Workload, r.Nemesis = "lock", []string{"none"}
	holds(s, 20, 60)
}

// expiredRead is a run in which a restarted node restores expired entries.
func expiredRead(s *Run, r *rundir.Results) {
	s.Events = nil
	s.Judges = []checker.Checker{caches.New(caches.Options{Earliest: true, Latest: true, Tolerance: 20 * time.Millisecond})}
	s.Fault(1, "kill", 0.36, 0.38, []any{"n2"}, map[string]any{"n2": "dead"})
	for n, key := range []string{"session", "basket"} {
		for i := range 12 {
			at, entry := 700*i+50, map[string]any{"v": int64(i + 1), "ttl_ns": int64(400 * time.Millisecond)}
			s.Do(11+10*n, "n1", at, at+6, "set", key, entry, entry)
			for k, node := range []string{"n2", "n3", "n2", "n2", "n1"} {
				t, v := at+60+110*k, any(int64(i+1))
				if k >= 3 {
					t += 90
				}
				if k == 4 || k == 3 && (i != 5 || key != "session") {
					v = nil
				}
				s.Do(12+10*n+k, node, t, t+3, "get", key, nil, v)
			}
		}
	}
	s.Do(13, "n2", 9000, 9003, "get", "session", nil, nil)
	s.Do(14, "n3", 9000, 9003, "get", "session", nil, nil)
	s.Do(15, "n1", 9000, 9003, "get", "session", nil, nil)
	r.Workload, r.Nemesis = "cache", []string{"kill"}
}

// DidNotBite is a run in which the probes of the partitions found all links open.
func DidNotBite(s *Run, _ *rundir.Results) {
	for i, e := range s.Events {
		if v, ok := e.Value.(map[string]any); ok && v["phase"] == "probe" && e.F == "partition" {
			v["bit"], v["evidence"] = false, map[string]any{"open": []any{"n1>n2", "n2>n1", "n1>n3", "n3>n1", "n2>n3", "n3>n2"}}
			s.Events[i].Value = v
		}
	}
}

func nothingSucceeded(s *Run, _ *rundir.Results) {
	for i, e := range s.Events {
		if e.Process != history.Nemesis && e.Type == history.OK {
			s.Events[i].Type, s.Events[i].Value, s.Events[i].Error, s.Events[i].Version = history.Fail, nil, "connection refused", 0
		}
	}
}

// Hostile puts scripts into every value that can come from a system or a results.json.
func Hostile(s *Run, r *rundir.Results) {
	const evil = "</script><script>alert(1);window.hostileRan=1</script>\"'`${alert(1)}<img src=x onerror=window.hostileRan=1>\u2028\x00\x1b[31m"
	for i := range s.Events {
		e := &s.Events[i]
		if e.Process == history.Nemesis {
			continue
		}
		e.Key, e.Node = evil, evil
		if e.Type != history.OK && e.Type != history.Invoke {
			e.Error = evil
		}
		if e.F == "read" && e.Type == history.OK {
			e.Value = map[string]any{evil: []any{evil}}
		}
	}
	s.Judges = []checker.Checker{checker.Func(evil, func(context.Context, *history.History) checker.Result {
		return checker.Result{
			Engine: evil, Verdict: checker.Invalid, Reason: evil, Figures: map[string]float64{"stale" + evil: 1},
			Anomalies: []checker.Anomaly{{Name: evil, Key: evil, Explain: evil, Ops: []int{0, 1, 2}}},
		}
	})}
	r.System, r.Version, r.Workload, r.Nemesis, r.On, r.Reproduce = evil, evil, evil, []string{evil}, evil, evil
	r.Ladder = map[string]checker.Verdict{evil: checker.Invalid}
	r.Power = coverage.Detail{Missing: []string{evil}, Rules: []coverage.Rule{{Rule: evil, Got: evil, Missing: evil}}}
}

// truncation is a run in which n2 misses three elements, dies at a rename, and then leads. A later
// partition loses a fourth element.
func truncation(s *Run, _ *rundir.Results) {
	s.Events = nil
	s.Fault(1, "pause", 0.1, 0.4, []any{"n2"}, nil)
	s.Fault(2, "kill", 0.45, 0.5, []any{"n2"}, nil)
	s.Fault(3, "partition", 0.8, 0.85, []any{"n3"}, nil)
	for i, at := range []int{1200, 2500, 3900} {
		s.Do(s.Other+i, "n1", at-5, at, "add", "k", int64(i+1), int64(i+1))
	}
	s.Do(s.Other+4, "n1", 7000, 7005, "read", "k", nil, []any{})
	s.Do(s.Other+5, "n3", 8100, 8105, "add", "k", int64(4), int64(4))
	s.Do(s.Other+6, "n1", 9000, 9005, "read", "k", nil, []any{})
	s.Judges = []checker.Checker{sets.New(sets.Options{})}
}
