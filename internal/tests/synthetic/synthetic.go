// Package synthetic writes the folders of invented runs, for the tests of reports.
package synthetic

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Run is a synthetic run on a register: n operations during a partition and a kill. Each
// operation takes effect when it is invoked.
type Run struct {
	n, workers, keys int
	Other            int // the first process that does not belong to a worker
	Length           time.Duration
	Events           []history.Event
	rnd              *rand.Rand
	value            int64
	current          map[string]int64
	Judges           []checker.Checker
}

// Folder writes the folder of a run, with the results of the checkers that shape selects.
func Folder(tb testing.TB, n int, shape func(*Run, *rundir.Results)) *rundir.Folder {
	tb.Helper()
	s := &Run{
		n: n, workers: 10, keys: 10, Other: 1000, Length: 10 * time.Second,
		rnd: rand.New(rand.NewPCG(1, 2)), current: map[string]int64{},
	}
	if n > 50_000 {
		s.keys, s.workers, s.Other = 100, 50, 10_000_000
	}
	now := time.Date(2026, 11, 23, 3, 36, 10, 0, time.UTC)
	f, err := rundir.Create(tb.TempDir(), "raft", "register", now, 7)
	if err != nil {
		tb.Fatal(err)
	}
	r := rundir.Results{
		System: "raft", Version: "0.1.0", Workload: "register", Nemesis: []string{"partition", "kill"},
		On: "local", Seed: 7, Nodes: 3, Concurrency: s.workers, Started: now, Duration: s.Length,
	}
	s.Judges = []checker.Checker{linear.New(linear.Options{Model: model.CASRegister()})}
	s.faults()
	s.load()
	s.finals()
	if shape != nil {
		shape(s, &r)
	}
	r.Reproduce = fmt.Sprintf("faultline run --system raft --workload %s --nemesis %s --seed 7", r.Workload, strings.Join(r.Nemesis, ","))
	s.write(tb, f)
	s.judge(tb, f, &r)
	test := rundir.Test{
		System: "raft", Version: "0.1.0", Workload: r.Workload, Nemesis: r.Nemesis, On: "local", Seed: 7, Time: s.Length,
		Nodes: []string{"n1", "n2", "n3"}, Concurrency: s.workers, Keys: s.keys, Argv: []string{"run", "--seed", "7"},
		Options: map[string]string{"reads": "linearizable"}, Check: rundir.CheckBudget{Timeout: time.Minute, Memory: 2 << 30}, Started: now,
		Faultline: rundir.Build{Version: "0.1.0", Commit: "abcdef0", Go: "go1.26"}, Host: rundir.Host{OS: "linux", Arch: "amd64", CPUs: 2, Kernel: "6.1"},
	}
	for _, err := range []error{f.WriteTest(test), f.WritePlan([]int{1}), f.WriteResults(r)} {
		if err != nil {
			tb.Fatal(err)
		}
	}
	s.logs(tb, f, now)
	return f
}

// judge adds the results of the checkers, with fixed times and memory sizes.
func (s *Run) judge(tb testing.TB, f *rundir.Folder, r *rundir.Results) {
	tb.Helper()
	h, err := f.History()
	if err != nil {
		tb.Fatal(err)
	}
	r.Ops, r.Faults = rundir.CountOps(h), rundir.FaultsOf(h)
	r.Availability = rundir.Measure(h, r.Faults)
	if r.Error != "" {
		return // a run that failed is not checked
	}
	if r.Power.Missing == nil {
		s.Judges = append(s.Judges, coverage.New(coverage.Options{Faults: r.Nemesis}))
	}
	for _, c := range s.Judges {
		got := c.Check(context.Background(), h.WithNames(r.Names().Name))
		got.Duration, got.PeakBytes = 31*time.Millisecond, 4<<20
		if err := r.Add(got); err != nil {
			tb.Fatal(err)
		}
	}
}

func (s *Run) logs(tb testing.TB, f *rundir.Folder, now time.Time) {
	tb.Helper()
	for _, n := range []string{"n1", "n2", "n3"} {
		w, err := f.NodeLog(n, "raft.log")
		if err != nil {
			tb.Fatal(err)
		}
		for i := range 20 {
			at := now.Add(time.Duration(i) * s.Length / 20)
			fmt.Fprintf(w, "%s level=info msg=\"term %d, i am <b>%s</b>\"\n", at.Format(time.RFC3339Nano), i/4+1, n)
		}
		if err := w.Close(); err != nil {
			tb.Fatal(err)
		}
	}
}

// at returns the time at the given fraction of the run.
func (s *Run) at(share float64) time.Duration { return time.Duration(share * float64(s.Length)) }

// Fault adds a fault that lasts from one fraction of the run to another.
func (s *Run) Fault(id int, f string, from, to float64, targets []any, evidence map[string]any) {
	f, arg, _ := strings.Cut(f, ":")
	event := func(at time.Duration, phase string, more map[string]any) {
		v := map[string]any{"id": int64(id), "phase": phase, "arg": arg, "targets": targets}
		maps.Copy(v, more)
		s.Events = append(s.Events, history.Event{Time: at, Process: history.Nemesis, Type: history.Info, F: f, Value: v})
	}
	event(s.at(from), "start", nil)
	event(s.at(from+0.004), "probe", map[string]any{"evidence": evidence, "bit": true})
	event(s.at(to), "heal", nil)
	event(s.at(to+0.004), "gone", map[string]any{"evidence": map[string]any{"state": "as before"}, "healed": true})
}

func (s *Run) faults() {
	cut := map[string]any{"cut": []any{"n1>n2", "n2>n1", "n1>n3", "n3>n1"}, "open": []any{"n2>n3", "n3>n2"}}
	s.Fault(1, "partition", 0.2, 0.38, []any{"n1"}, cut)
	s.Fault(2, "kill", 0.5, 0.6, []any{"n2"}, map[string]any{"n2": "dead"})
	s.Fault(3, "partition", 0.7, 0.82, []any{"n3"}, cut)
}

func (s *Run) down(node string, at time.Duration) bool {
	in := func(a, b float64) bool { return at >= s.at(a) && at < s.at(b) }
	return node == "n1" && in(0.2, 0.38) || node == "n2" && in(0.5, 0.6) || node == "n3" && in(0.7, 0.82)
}

// load is closed-loop: each worker performs one operation after the other.
func (s *Run) load() {
	type worker struct {
		at      time.Duration
		process int
	}
	w := make([]worker, s.workers)
	mean := float64(s.Length) * float64(s.workers) / float64(s.n)
	for i := range w {
		w[i] = worker{time.Duration(s.rnd.Float64() * mean), i}
	}
	for range s.n {
		next := 0
		for i := range w {
			if w[i].at < w[next].at {
				next = i
			}
		}
		x := &w[next]
		node := fmt.Sprintf("n%d", next%3+1)
		took := time.Duration(mean * 0.5 * math.Exp(s.rnd.NormFloat64()*0.5))
		if s.down(node, x.at) {
			took = min(took*20, 200*time.Millisecond)
			if !s.op(x.process, node, x.at, x.at+took, true) {
				x.process += s.workers
			}
		} else {
			s.op(x.process, node, x.at, x.at+took, false)
		}
		x.at += took + time.Duration(mean*0.3*s.rnd.Float64()) + 1
	}
}

// finals writes a key and reads every key at every node, after the last fault.
func (s *Run) finals() {
	s.value++
	s.current["k0"] = s.value
	end := int(s.Length / time.Millisecond)
	s.Do(s.Other+99, "n1", end-2, end-1, "write", "k0", s.value, s.value)
	for n := range 3 {
		for k := range s.keys {
			key, at := fmt.Sprintf("k%d", k), end+k
			var v any
			if s.current[key] != 0 {
				v = s.current[key]
			}
			s.Do(s.Other+100+n, fmt.Sprintf("n%d", n+1), at, at+1, "read", key, nil, v)
			for i := range 2 { // a process goes on 1 ns after it returned
				s.Events[len(s.Events)-1-i].Time += time.Duration(k)
			}
		}
	}
}

// agree makes every node return v for a late read.
func (s *Run) agree(process int, key string, v int64) {
	for i, n := range []string{"n1", "n2", "n3"} {
		s.Do(s.Other+process+i, n, 9500+10*i, 9503+10*i, "read", key, nil, v)
	}
}

// op performs one operation. It returns false if the outcome is unknown.
func (s *Run) op(process int, node string, from, to time.Duration, down bool) bool {
	key := fmt.Sprintf("k%d", s.rnd.IntN(s.keys))
	inv := history.Event{Time: from, Process: history.Process(process), Type: history.Invoke, F: "read", Key: key, Node: node}
	ret := inv
	ret.Time, ret.Type = to, history.OK
	if s.rnd.IntN(2) == 0 {
		s.value++
		inv.F, ret.F, inv.Value, ret.Value = "write", "write", s.value, s.value
	}
	switch {
	case down && inv.F == "read":
		ret.Type, ret.Error = history.Fail, "connection refused"
	case down:
		ret.Type, ret.Error = history.Info, "deadline exceeded: no answer within 200 ms"
	case inv.F == "write":
		s.current[key] = s.value
		ret.Version = s.value
	case s.current[key] != 0:
		ret.Value = s.current[key]
	}
	s.Events = append(s.Events, inv, ret)
	return ret.Type != history.Info
}

// Do adds an operation of a process: start and end in milliseconds, input and output. If out is
// nil, the output equals the input; "?" means an unknown outcome.
func (s *Run) Do(process int, node string, from, to int, f, key string, in, out any) {
	inv := history.Event{
		Time: time.Duration(from) * time.Millisecond, Process: history.Process(process), Type: history.Invoke, F: f, Key: key, Value: in, Node: node,
	}
	ret := inv
	ret.Type, ret.Time, ret.Value = history.OK, time.Duration(to)*time.Millisecond, out
	if out == "?" {
		ret.Type, ret.Value, ret.Error = history.Info, in, "deadline exceeded: no answer within 200 ms"
	}
	s.Events = append(s.Events, inv, ret)
}

// climb also checks the weaker consistency models.
func (s *Run) climb() { s.Judges = append(s.Judges, consistency.New(consistency.Options{})) }

func (s *Run) write(tb testing.TB, f *rundir.Folder) {
	tb.Helper()
	slices.SortStableFunc(s.Events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	file, err := f.CreateHistory()
	if err != nil {
		tb.Fatal(err)
	}
	w := history.NewWriter(file)
	for _, e := range s.Events {
		if err := w.Write(e); err != nil {
			tb.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		tb.Fatal(err)
	}
	if err := file.Close(); err != nil {
		tb.Fatal(err)
	}
}
