package choice

import (
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// partitionedCache returns a run whose partitions cut off n1.
func partitionedCache(t *testing.T, text string) Run {
	t.Helper()
	return observed(t, "cache", text, nil, func(e *history.Event) {
		if fields, _ := e.Value.(map[string]any); e.Process == history.Nemesis && e.F == "partition" {
			fields["evidence"] = withoutN1()
		}
		if e.F == "get" && e.Type == history.OK && e.Time == 4*time.Second { // the primary answers this one
			e.Server = "n2"
		}
	})
}

func TestACacheTellsAFollowerFromTheLeader(t *testing.T) {
	t.Parallel()
	const ledByN2, second = "0.5-0.6 delay:leader n2;", `3-3.01 n2 set k {"v":2,"ttl_ns":0};`
	writes := sets(1, 1, 0) + second
	stale := writes + "5.01 n1 get k 1; 7 n1 get k 2"
	for _, c := range []struct{ name, text, leader, follower string }{
		{"a follower", ledByN2 + "2-6 partition:n1 n1;" + stale, "not tested", "stale reads, up to 2 s old"},
		{"the leader", "2-6 partition:leader n1;" + stale, "stale reads, up to 2 s old", "not tested"},
		{"no leader is known", "2-6 partition:n1 n1;" + stale, "not tested", "not tested"},
		{"a brief partition", "2.9-3.3 partition:leader n1;" + writes + "3.21 n1 get k 1; 7 n1 get k 2", "not tested", "not tested"},
		{"the leader dies", "2-4.9 partition:leader n1; 4-8 kill:leader n1;" + writes + "5.01 n3 get k 1; 9 n3 get k 2", "not tested", "not tested"},
		{"nobody reads there", ledByN2 + "2-6 partition:n1 n1;" + writes + "7 n1 get k 2", "not tested", "not tested"},
		{"its client reads elsewhere", ledByN2 + "2-6 partition:n1 n1;" + writes + "4 n1 get k 2; 7 n1 get k 2", "not tested", "safe, expiry not tested"},
		{"a healthy follower lags", "2-6 partition:leader n1;" + writes + "3.012 n3 get k 1; 7 n1 get k 2", "ordinary lag, up to 2 ms old", "not tested"},
	} {
		table := cacheTable([]Candidate{{"cache", []Run{partitionedCache(t, c.text)}}})
		if f := table.Fields(table.Rows[0]); f["leader cut off"] != c.leader || f["follower cut off"] != c.follower {
			t.Errorf("%s: got %q and %q", c.name, f["leader cut off"], f["follower cut off"])
		}
	}
}

func TestAnOverloadedAttemptDoesNotDecideAvailability(t *testing.T) {
	t.Parallel()
	const lost = "2-6 kill:leader n1"
	busy, idle := lockRunOf(t, lost, takes("A", "", 1), takes("B", "?", 5.5)), lockRunOf(t, lost, takes("A", "", 1), takes("B", "!", 3.99))
	busy.Load = &rundir.Load{Overloaded: true}
	if got := (Candidate{"lock", []Run{busy, idle}}).availableCell().String(); got != "yes, after 2 s" {
		t.Errorf("got %q", got)
	}
}

func TestACellGivesEachVariant(t *testing.T) {
	t.Parallel()
	const clock = "2-5 clock:jump n1;"
	expiring := sets(1, 1, 4)
	onTime, early := cacheRunOf(t, clock+expiring+gets(3, "1")+gets(6, "null")), cacheRunOf(t, clock+expiring+"1.5 n1 get k 1; 3 n1 get k null")
	in := func(r Run, variant string) Run {
		r.Variant = variant
		return r
	}
	table := New([]Candidate{{"differs", []Run{onTime, in(early, "by default")}}, {"agrees", []Run{onTime, in(onTime, "by default")}}})
	const column = 5
	for i, want := range []Cell{{Text: "safe (by default: early expiry, by up to 2 s)", Grade: risky}, {Text: "safe (also by default)", Grade: safe}} {
		if got := table.Rows[i].Cells[column]; got.String() != want.Text || got.Grade != want.Grade {
			t.Errorf("%s, %s: got %q, which is %s", table.Rows[i].Name, table.Header[column+1], got, got.Grade)
		}
	}
	if got := table.Rows[0].Cells[0].String(); got != "not tested" {
		t.Errorf("a situation that no variant has met is %q", got)
	}
	if got := New([]Candidate{{"a", []Run{in(onTime, "by default")}}}).Rows[0].Cells[column]; got.Grade != untested {
		t.Errorf("%q is %s", got, got.Grade)
	}
	if answer := strings.Join(table.Answer, " "); !strings.Contains(answer, "on time: agrees kept the time") {
		t.Errorf("the advice ignores a variant: %s", answer)
	}
}

func TestACellHasAWitnessAlthoughItsRunIsValid(t *testing.T) {
	t.Parallel()
	fenced := step("A", "update!", 2, 8.1, `,"read":0,"wrote":1,"resumed_ns":8000000000`)
	for name, r := range map[string]Run{
		"expired-read": cacheRunOf(t, "2-5 clock:jump n1;"+sets(1, 1, 4)+"7.01 n1 get k 1"),
		"double-hold":  lockRunOf(t, "2-8 pause:clients clients", takes("A", "", 1), fenced, visits("B", 6, 0, 2)),
	} {
		var cited rundir.Anomaly
		r.Anomalies, r.Cite = nil, func(a rundir.Anomaly) string {
			cited = a
			return "#witness"
		}
		page := New([]Candidate{{"row", []Run{r}}}).Page().HTML()
		if !strings.Contains(string(page), `href="#witness"`) || cited.Name != name || len(cited.Ops) < 2 {
			t.Errorf("%s: the witness is %+v", name, cited)
		}
	}
}
