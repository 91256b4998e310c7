package excuses_test

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/excuses"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/rollback"
	"github.com/faultline-dev/faultline/internal/tests/timeline"
)

// caseOf returns a run, and an anomaly whose witness has all operations on the key k.
func caseOf(t *testing.T, text string) (excuses.Run, checker.Anomaly) {
	t.Helper()
	h, seen := timeline.Parse(t, text)
	run := excuses.Run{History: h, Faults: faults.Spans(h), Nodes: 3, Failovers: []time.Duration{}}
	for _, p := range seen.Promotions {
		run.Failovers = append(run.Failovers, p.By)
	}
	a := checker.Anomaly{Name: "stale-read", Key: "k"}
	for op := range h.Len() {
		if h.Keys()[h.KeyID(op)] == "k" {
			a.Ops = append(a.Ops, h.Index(op))
		}
	}
	return run, a
}

func meets(run excuses.Run, a checker.Anomaly, want excuses.Condition) bool {
	_, met := run.Case(a).Meets(want)
	return met
}

// expect checks in which runs a condition is met. Each run has the common entries and its own.
func expect(t *testing.T, want excuses.Condition, common string, runs map[string]bool) {
	t.Helper()
	for text, met := range runs {
		if run, a := caseOf(t, common+text); meets(run, a, want) != met {
			t.Errorf("%s%s: want %v for %+v", common, text, met, want)
		}
	}
}

const stale = "100 n1 write k 1; 101 n2 read k null;"

func TestHowLongACauseLasts(t *testing.T) {
	for _, want := range []excuses.Condition{{Fault: "kill"}, needs(cause.Crash)} {
		expect(t, want, stale, map[string]bool{
			"99 kill n1": false, "100 kill n1": true, "101 kill n1": true, "102 kill n1": false,
		})
		want.Lasting = true
		expect(t, want, stale, map[string]bool{
			"80 kill n1":                              true,
			"79 kill n1":                              false,
			"50 kill n1; 70-80 pause n1":              true,
			"50 kill n1; 70-79 pause n1":              false,
			"50 kill n1; 70-80 admin:save n1":         false,
			"50 kill n1; 70-80 pause:clients clients": false,
		})
		for shown, met := range map[time.Duration]bool{79 * time.Second: false, 80 * time.Second: true} {
			want.LastShown = shown
			expect(t, want, stale, map[string]bool{"1 kill n1": met, "102 kill n1": false})
		}
		want.LastShown, want.Latent = 0, true
		expect(t, want, stale, map[string]bool{"1 kill n1": true, "102 kill n1": false})
		want.Brief = true
		expect(t, want, stale, map[string]bool{"95 kill n1": true, "94 kill n1": false})
	}
}

func TestALocalCauseMustHitANodeOfTheAnomaly(t *testing.T) {
	want := excuses.Condition{Fault: "kill", Bound: cause.Bound{Local: true}}
	expect(t, want, stale, map[string]bool{"100 kill n2+n3": true, "100 kill n3": false})
	expect(t, excuses.Condition{Fault: "admin", Bound: want.Bound}, stale, map[string]bool{"100 admin:save n3": true})
	run, a := caseOf(t, stale+"100 kill n3")
	run.Program = true
	if !meets(run, a, want) || !meets(run, checker.Anomaly{}, want) {
		t.Error("an anomaly at unknown nodes is not covered")
	}
	atN1 := checker.Anomaly{Nodes: []string{"n1"}}
	if meets(run, atN1, want) {
		t.Error("a kill of n3 covers n1")
	}
	run.Faults[0].Targets = nil
	if !meets(run, atN1, want) {
		t.Error("a kill of unknown nodes does not cover n1")
	}
}

func TestWhichTracesCount(t *testing.T) {
	for seen, met := range map[cause.Sighting]bool{
		{At: 79 * time.Second}:             false,
		{At: 80 * time.Second}:             true,
		{At: 101 * time.Second}:            true,
		{At: 102 * time.Second}:            false,
		{At: 90 * time.Second, Node: "n2"}: true,
		{At: 90 * time.Second, Node: "n3"}: false,
	} {
		want := excuses.Condition{Lasting: true, Bound: cause.Bound{Local: true}, Sightings: []cause.Sighting{seen}}
		expect(t, want, stale, map[string]bool{"": met})
	}
}

func TestOnlyAReplicaLags(t *testing.T) {
	const atPrimary = "1 n1 write k 1; 2 n2 read k 1; 3 n2 write k 2; 4 n2 read k 1"
	want := needs(cause.OtherServer)
	want.Local = true
	expect(t, want, "", map[string]bool{
		stale: true,
		"1 n2 write k 1; 2 n1 write k 2; 3 n1 read k 1": false,
		"1 n1 read k 1; 2 n2 read k null":               true,
		"1 n1 txn k []; 2 n2 txn k []":                  true,
	})
	run, a := caseOf(t, atPrimary)
	a.Ops = slices.Delete(a.Ops, 1, 2)
	if !meets(run, a, needs(cause.OtherServer)) {
		t.Error("without a primary, any server may lag")
	}
	for _, run.Program = range []bool{false, true} {
		if meets(run, a, want) != run.Program {
			t.Errorf("want %v: only the history of a program hides its servers", run.Program)
		}
	}
}

func TestThePeriodOfAnAnomaly(t *testing.T) {
	const end = 101 * time.Second
	run, _ := caseOf(t, "50 n1 write k 0;"+stale)
	for _, c := range []struct {
		anomaly checker.Anomaly
		from    time.Duration
	}{
		{checker.Anomaly{Key: "k", Ops: []int{2, 4}}, 100 * time.Second},
		{checker.Anomaly{Key: "k", Ops: []int{4}}, 50 * time.Second},
		{checker.Anomaly{Name: "panic", LogLine: "panic", Time: end}, end},
		{checker.Anomaly{Name: "no-recovery", LogLine: "panic", Time: end}, 0},
		{checker.Anomaly{Name: "digest-mismatch", Time: end}, 0},
	} {
		if from, to := run.Case(c.anomaly).Period(); from != c.from || to != end {
			t.Errorf("%+v: got %v to %v", c, from, to)
		}
	}
}

func TestWhichRollbacksAnExceptionAllows(t *testing.T) {
	const planned, forced = "100 admin:failover n1; 100.5 promoted n2;", "99-102 kill n1; 100.5 promoted n2;"
	requested := excuses.Condition{Fault: "admin", Needs: []cause.Event{cause.Failover}}
	for _, c := range []struct {
		want    excuses.Condition
		text    string
		allowed bool
	}{
		{needs(cause.Failover), planned, true},
		{needs(cause.Failover), "100 kill n1", false},
		{needs(cause.UnplannedFailover), planned, false},
		{needs(cause.UnplannedFailover), forced, true},
		{needs(cause.UnplannedFailover), planned + "99 pause n1", true},
		{requested, planned, true},
		{requested, forced, false},
		{needs(cause.Crash), forced, true},
		{needs(cause.Crash), "100 kill? n1", false},
		{needs(cause.Crash), "102 kill n1", false},
		{excuses.Condition{Fault: "disk"}, "100 disk? n1", true},
		{excuses.Condition{Fault: "disk"}, "100 disk:slow n1", false},
	} {
		run, a := caseOf(t, stale+c.text)
		c.want.RollsBack = true
		c.want.Reaches = rollback.Reaches(run.History, excuses.Rollbacks(run.Replication(), c.want))
		if meets(run, a, c.want) != c.allowed {
			t.Errorf("%+v: got %v", c, !c.allowed)
		}
	}
}

func TestAMildDelayDoesNotTurnARequestedFailoverIntoAnUnplannedOne(t *testing.T) {
	for _, c := range []struct {
		fault   string
		millis  float64
		excuses bool
	}{{"delay", 20, false}, {"delay", 900, true}, {"delay", 0, true}, {"loss", 20, true}} {
		run, _ := caseOf(t, stale+"99-102 "+c.fault+" n1+n2; 100 admin:failover n1; 100.5 promoted n2;")
		for i := range run.Faults {
			run.Faults[i].Evidence = map[string]any{"delay_ms": c.millis}
		}
		if got := excuses.Rollbacks(run.Replication(), needs(cause.UnplannedFailover)); (len(got) > 0) != c.excuses {
			t.Errorf("%s of %v ms allows the rollbacks %v", c.fault, c.millis, got)
		}
	}
}
