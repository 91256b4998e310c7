package reports

import (
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestSentenceCounts(t *testing.T) {
	t.Parallel()
	linear := []rundir.Check{{Checker: "linear", Verdict: checker.Invalid}}
	for want, r := range map[string]rundir.Results{
		"raft returned stale data. The run violates linearizability, with 2,986 stale reads on 10 of 10 keys.": {
			Checks: linear, Ops: rundir.Ops{Keys: 10}, Totals: map[string]checker.Total{"stale-read": {Count: 2986, Keys: 10}},
		},
		"raft lost a write. The run violates linearizability, with 1 lost write and 12 stale reads.": {
			Checks: linear, Ops: rundir.Ops{Keys: 10}, Totals: map[string]checker.Total{"stale-read": {Count: 12, Keys: 3}, "lost-write": {Count: 1, Keys: 1}},
		},
		"raft lost writes. The run has 459 lost writes.": {
			Ops: rundir.Ops{Keys: 1}, Totals: map[string]checker.Total{"lost": {Count: 459, Keys: 1}},
		},
		"raft left its nodes with different data. The run has 4 diverged keys.": {
			Totals: map[string]checker.Total{"diverged": {Count: 4, Keys: 4}},
		},
		"raft left its nodes with logs that contradict each other. The run has 1 violation of log-matching and 2 reads out of bounds.": {
			Totals: map[string]checker.Total{"log-matching": {Count: 1}, "out-of-bounds": {Count: 2}},
		},
		"raft did not recover after the last fault. The run has 1 failed recovery.": {
			Totals: map[string]checker.Total{"no-recovery": {Count: 1}},
		},
		"raft did not recover after the last fault. The run violates linearizability, with 1 failed recovery and 2 stale reads.": {
			Checks: linear, Totals: map[string]checker.Total{"no-recovery": {Count: 1}, "stale-read": {Count: 2}},
		},
	} {
		r.System, r.Verdict = "raft", checker.Invalid
		if got := Sentence(r); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// A seed may choose faults for which the run has no time, or which change nothing.
func TestSentenceNamesOnlyFaultsThatTookEffect(t *testing.T) {
	t.Parallel()
	r := rundir.Results{System: "raft", Verdict: checker.Valid, Nemesis: []string{"kill", "partition:one"}, Drawn: []string{rundir.DrawnFaults}}
	r.Faults = []rundir.Fault{{Fault: "kill", Bit: true, Healed: true}, {Fault: "pause", Healed: true}}
	if got, want := Sentence(r), "raft showed no anomaly in 0 operations under kill."; got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
}

func TestSentenceIsOneLine(t *testing.T) {
	r := rundir.Results{System: "etcd", Error: "n1 is gone; its log ends with:\n  one\n  two\nn2 is gone"}
	if got, want := Sentence(r), "Could not test etcd. n1 is gone; its log ends with: one; two; n2 is gone."; got != want {
		t.Errorf("%s\nwant %s", got, want)
	}
}

func TestPluralsOfTransactionAnomalies(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]string{
		"lost-update":     "2 lost updates",
		"G2-item":         "2 write skews (G2-item)",
		"internal":        "2 contradictions within a transaction (internal)",
		"cyclic-versions": "2 cyclic orders of versions (cyclic-versions)",
	} {
		if got := counted(name, 2); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestAValidHeadlineCountsWhatWasTested(t *testing.T) {
	cut := rundir.Fault{Fault: "partition", Bit: true, Start: time.Second}
	r := rundir.Results{
		System: "raft", Verdict: checker.Valid, Nemesis: []string{"partition"}, Faults: []rundir.Fault{cut, cut, {Fault: "partition"}},
		Checks: []rundir.Check{{Checker: "lock", Figures: map[string]float64{"holds": 1200}}},
		Elections: []replication.Election{
			{Node: "n1"}, {Node: "n1", At: 2 * time.Second}, {Node: "n2", At: 3 * time.Second}, {Node: "n1", At: 4 * time.Second},
		},
	}
	if got, want := Sentence(r), "in 1,200 holds across 2 partitions and 2 changes of the leader."; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
	r.Nemesis, r.Faults = []string{"partition", "kill"}, []rundir.Fault{cut, {Fault: "kill", Bit: true}}
	if got, want := Sentence(r), "under partition and kill, with 2 changes of the leader."; !strings.HasSuffix(got, want) {
		t.Errorf("got %q, want it to end with %q", got, want)
	}
}

func TestDamageSumsOnlyRunsThatWerePerformed(t *testing.T) {
	t.Parallel()
	stale, skipped := run("3.6", checker.Invalid, 950, "stale-read"), rundir.Results{}
	for want, runs := range map[string][]rundir.Results{
		"1 stale read":                  {stale, skipped, skipped},
		"2 stale reads (sum of 2 runs)": {stale, skipped, stale},
	} {
		if got := Damage(runs...); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
