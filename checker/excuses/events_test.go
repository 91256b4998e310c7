package excuses_test

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/api"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/excuses"
	"github.com/faultline-dev/faultline/checker/faults"
)

func TestAConditionNamesItsFault(t *testing.T) {
	const ofNode, ofClients = "100 pause n1", "100 pause:clients clients"
	want := excuses.Condition{Fault: "pause"}
	expect(t, want, stale, map[string]bool{ofNode: true, ofClients: false, "100 kill n1": false})
	want.Variants = []string{"clients"}
	expect(t, want, stale, map[string]bool{ofNode: false, ofClients: true})
}

func TestConditionsOnTheWitness(t *testing.T) {
	const written = "1 n1 write k 1;"
	expect(t, excuses.Condition{After: 2 * time.Second}, written, map[string]bool{
		"3 n1 read k null": true, "2 n1 read k null": false,
	})
	expect(t, excuses.Condition{Error: "timeout"}, written, map[string]bool{"": false})
	expect(t, needs(cause.UnknownWrite), written, map[string]bool{"": false, "2 n1 write? k 2": true})
	expect(t, needs(cause.RecentValue), written, map[string]bool{
		"":                                   false,
		"1.25 n2 read k null":                true,
		"1.26 n2 read k null":                false,
		"2-3 n1 write k 2; 3 n2 read k null": true,
		"2-4 n1 write k 2; 3 n2 read k null": false,
	})
}

func TestConditionsOnTheCluster(t *testing.T) {
	run, a := caseOf(t, stale)
	run.History.Faults = append(run.History.Faults, faults.Recovery{Node: "n1"}.Event())
	for event, nodes := range map[cause.Event]int{cause.OneNode: 1, cause.SeveralNodes: 2, cause.NoSurvivor: 1} {
		for _, run.Nodes = range []int{1, 2} {
			if got := meets(run, a, needs(event)); got != (run.Nodes == nodes) {
				t.Errorf("%s with %d nodes: got %v", event, run.Nodes, got)
			}
		}
	}
}

func TestEventsInAnotherWorkload(t *testing.T) {
	for text, want := range map[string]cause.Event{
		"101 n1 compact b 1":        cause.Compaction,
		"102 n1 compact b 1":        "",
		"1 n1 progress b 1":         cause.ProgressRequest,
		`1 n1 write! b "compacted"`: cause.RefusedRevision,
		`1 n1 compact! b 1; 2 n1 progress! b 1; 3 n1 write b "future"; 4 n1 write! b 1`: "",
		"1 n1 " + api.Sequence + ` b {"events":["compaction"]}`:                         cause.Compaction,
	} {
		other, _ := caseOf(t, text)
		run, a := caseOf(t, stale)
		run.Elsewhere = excuses.FirstEvents(other.History)
		for _, event := range []cause.Event{cause.Compaction, cause.ProgressRequest, cause.RefusedRevision} {
			expect(t, needs(event), stale, map[string]bool{text: event == want})
			if got := meets(run, a, needs(event)); got != (event == want) {
				t.Errorf("%s: got %v for %s", text, got, event)
			}
		}
	}
}

func TestWhatMustPrecedeACrash(t *testing.T) {
	expect(t, needs(cause.SecondRestart), stale+"100 kill n1;", map[string]bool{
		"1 kill n1": true, "1 kill? n1": false, "1 pause n1": false,
	})
	expect(t, needs(cause.CrashInDefragmentation), stale+"100 kill n1;", map[string]bool{
		"99.75 admin:defragment n1": true, "99.7 admin:defragment n1": false,
		"100.5 admin:defragment n1": false, "100 admin:compact n1": false,
	})
}

func TestHowLongAFailoverCounts(t *testing.T) {
	expect(t, needs(cause.Failover), "100 n1 write k 1; 101 n1 read k null;", map[string]bool{
		"98 promoted n2": false, "99 promoted n2": true, "102 promoted n2": true, "103 promoted n2": false,
	})
	expect(t, needs(cause.Failover), stale, map[string]bool{
		"80 promoted n2":                         true,
		"79 promoted n2":                         false,
		"50 promoted n2; 50-80 partition n1":     true,
		"50 promoted n2; 51-80 partition n1":     false,
		"100 promoted n2; 100 admin:failover n1": true,
	})
	expect(t, needs(cause.UnplannedFailover), stale+"100 promoted n2;", map[string]bool{
		"": true, "100 admin:failover n1": false,
	})
}

func TestWhenALeaseHasEnded(t *testing.T) {
	expect(t, needs(cause.LeaseEnd), `10 n1 acquire k {"lease_ns":1000000000};`, map[string]bool{
		"10.98 n2 acquire k {}":                   true,
		"10.97 n2 acquire k {}":                   false,
		"10.5 n2 acquire k {}; 10 clock n1":       true,
		"12 n2 acquire! k {}; 13 n1 release k {}": false,
	})
	const renewed = `10 n1 acquire k {"ttl_ns":2000000000}; 20 n2 acquire k {};`
	expect(t, needs(cause.LeaseEnd), renewed, map[string]bool{
		"":                       false,
		"7 pause n1":             false,
		"8 pause n1":             true,
		"19 pause n1":            true,
		"19.1 pause n1":          false,
		"15 admin:save n1":       false,
		"15 client:kill clients": false,
	})
}

func TestTheEndOfALeaseDoesNotExplainAWriteThatTheStoreHasLost(t *testing.T) {
	const holders = `10 n1 acquire k {"lease_ns":1000000000}; 12 n2 acquire k {}; 13 n2 update k {};`
	for first, isExplained := range map[string]bool{"10.5 n1 update k {}": false, "10.5-14 n1 update k {}": true, "10.5 n1 update? k {}": true} {
		run, a := caseOf(t, holders+first)
		a.Name = "lost-update-under-lock"
		if meets(run, a, needs(cause.LeaseEnd)) != isExplained {
			t.Errorf("%s: want %v", first, isExplained)
		}
	}
}
