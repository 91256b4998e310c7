package choice

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cachedstores"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/timeline"
	"github.com/faultline-dev/faultline/reports/internal/tradeoff"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// observed returns the run of a timeline. edit may change each event.
func observed(t *testing.T, workload, text string, c checker.Checker, edit func(*history.Event)) Run {
	t.Helper()
	h, _ := timeline.Parse(t, text)
	events := checkertest.Events(h)
	for i := range events {
		edit(&events[i])
	}
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	r := rundir.Results{Workload: workload, Nodes: 3}
	if c != nil {
		if err := r.Add(c.Check(t.Context(), h)); err != nil {
			t.Fatal(err)
		}
	}
	r.Verdict = cmp.Or(r.Verdict, checker.Valid)
	run := Observe(tradeoff.Run{Results: r, Page: "run.html"}, h)
	run.Promise = checker.Promise{NotEarly: true, NotLate: true}
	return run
}

// lockRunOf reads a timeline in which the client A works at n1, and B at n2. Their leases last 4 s.
func lockRunOf(t *testing.T, entries ...string) Run {
	t.Helper()
	return observed(t, "lock", strings.Join(entries, ";"), locks.New(locks.Options{}), func(e *history.Event) {
		fields, _ := e.Value.(map[string]any)
		switch {
		case e.Process == history.Nemesis && e.F == "partition":
			fields["evidence"] = withoutN1()
		case e.Process != history.Nemesis:
			e.Process = history.Process(e.Node[1] - '0')
		}
		if e.Type == history.Fail && e.F == locks.Acquire {
			e.Error = "another client holds the lock"
		}
	})
}

// withoutN1 returns the evidence of a partition that cuts off n1.
func withoutN1() map[string]any {
	return map[string]any{"sides": "n1|n2+n3", "cut": []any{"n1>n2", "n1>n3", "n2>n1", "n3>n1"}}
}

func step(client, f string, from, to float64, more string) string {
	node := map[string]string{"A": "n1", "B": "n2"}[client]
	return fmt.Sprintf(`%g-%g %s %s k {"owner":%q%s}`, from, to, node, f, client, more)
}

func takes(client, outcome string, at float64) string {
	until := int64((at + 4) * 1e9)
	return step(client, "acquire"+outcome, at, at+0.01, fmt.Sprintf(`,"ttl_ns":4000000000,"until_ns":%d`, until))
}

func replaces(client, outcome string, from, to float64, old, value int) string {
	return step(client, "update"+outcome, from, to, fmt.Sprintf(`,"read":%d,"wrote":%d`, old, value))
}

// visits acquires the lock, replaces a value and releases the lock, within half a second.
func visits(client string, at float64, old, value int) string {
	return strings.Join([]string{
		takes(client, "", at), replaces(client, "", at+0.1, at+0.2, old, value), step(client, "release", at+0.4, at+0.5, ""),
	}, ";")
}

func TestALockIsSafeOnlyIfItsSituationHasOccurred(t *testing.T) {
	t.Parallel()
	const cut, pause, partition = "2-8 client:cut clients", "2-8 pause:clients clients", "2-8 partition:leader n1"
	const powerCut, kill, lost = "2-3 disk:lose-unsynced n1+n2+n3", "2-3 kill n1", "2-6 kill:leader n1"
	holds, rival := takes("A", "", 1), visits("B", 6, 0, 2)
	resumed := step("A", "update", 2, 8.1, `,"read":0,"wrote":1,"resumed_ns":8000000000`)
	fenced := step("A", "update!", 2, 8.1, `,"read":0,"wrote":1,"resumed_ns":8000000000`)
	unknown := replaces("A", "?", 2, 3, 0, 1)
	wrote, releases := replaces("A", "", 1.1, 1.2, 0, 1), step("A", "release", 4.9, 4.95, "")
	for _, c := range []struct {
		name    string
		column  situation
		entries []string
		want    string
	}{
		{"a paused holder writes", holderPaused, []string{pause, holds, resumed, rival}, "lost update, two holders"},
		{"its write is refused", holderPaused, []string{pause, holds, fenced, rival}, "two holders, no lost update"},
		{"no other client tries", holderPaused, []string{pause, holds, resumed}, "not tested"},
		{"the pause meets no holder", holderPaused, []string{pause, visits("A", 1, 0, 1), visits("B", 6, 1, 2)}, "not tested"},
		{"the pause has no effect", holderPaused, []string{"2-8 pause:clients? clients", holds, unknown, rival}, "not tested"},
		{"a write arrives late", holderCutOff, []string{cut, holds, replaces("A", "", 2, 8.1, 0, 1), rival}, "lost update, one holder"},
		{"nobody reads after it", holderCutOff, []string{cut, holds, unknown, rival}, "one holder, updates not tested"},
		{"a later read finds it", holderCutOff, []string{cut, holds, unknown, rival, visits("B", 9, 1, 3)}, "lost update, one holder"},
		{"a later read does not", holderCutOff, []string{cut, holds, unknown, rival, visits("B", 9, 2, 3)}, "safe"},
		{
			"an idle holder lets its lease end", holderCutOff,
			[]string{cut, holds, step("A", "release!", 7, 7.1, ""), rival, visits("B", 9, 2, 3)},
			"not tested",
		},
		{"the leader refuses", leaderCutOff, []string{partition, takes("A", "?", 3), rival, visits("B", 9, 2, 3)}, "safe"},
		{"nobody asks the leader", leaderCutOff, []string{partition, rival, visits("B", 9, 2, 3)}, "not tested"},
		{"there is no fail-over", leaderCutOff, []string{partition, takes("A", "?", 3), visits("B", 9, 0, 3)}, "not tested"},
		{"both sides grant", leaderCutOff, []string{partition, visits("A", 5.8, 0, 1), rival}, "lost update, two holders"},
		{
			"a harmless fault begins later", leaderCutOff,
			[]string{partition, "2.1-2.2 duplicate:all n1+n2+n3", visits("A", 5.8, 0, 1), rival},
			"lost update, two holders",
		},
		{"a follower is cut off", leaderCutOff, []string{"2-8 partition:one n1", takes("A", "?", 3), rival, visits("B", 9, 2, 3)}, "not tested"},
		{
			"the leader is cut off by its name", leaderCutOff,
			[]string{"1-1.1 delay:leader n1", "2-8 partition:n1 n1", takes("A", "?", 3), rival, visits("B", 9, 2, 3)},
			"safe",
		},
		{"a crash keeps the lock", crash, []string{powerCut, holds, wrote, takes("B", "!", 4), releases, visits("B", 6, 1, 2)}, "safe"},
		{"a kill", serverRestart, []string{kill, holds, wrote, takes("B", "!", 4), releases, visits("B", 6, 1, 2)}, "safe, power cuts not tested"},
		{"one kill is no crash of all", crash, []string{kill, holds, wrote, takes("B", "!", 4), releases, visits("B", 6, 1, 2)}, "not tested"},
		{"a short kill loses no server", serverLost, []string{kill, holds, wrote, takes("B", "!", 4), releases, visits("B", 6, 1, 2)}, "not tested"},
		{"a lost leader", serverLost, []string{lost, holds, wrote, takes("B", "!", 4), releases, visits("B", 7, 1, 2)}, "safe"},
		{"it takes the lock along", serverLost, []string{lost, holds, wrote, visits("B", 4, 0, 2), releases}, "lost update, two holders"},
		{
			"a lost follower", serverLost,
			[]string{"1-1.1 delay:leader n1", "2-6 kill n3", holds, wrote, takes("B", "!", 4), releases, visits("B", 7, 1, 2)},
			"not tested",
		},
		{"one power cut", serverRestart, []string{"2-3 disk:lose-unsynced n1", holds, wrote, visits("B", 4, 0, 2), releases}, "lost update, two holders"},
		{"a clock ends the lease", clockJump, []string{"2-3 clock:jump n1", holds, wrote, visits("B", 2.5, 0, 2), releases}, "lost update, two holders"},
		{
			"a jump that was not measured to be as long as a lease", clockJump,
			[]string{"2-3 clock:jump n1", holds, wrote, takes("B", "!", 2.5), releases, visits("B", 6, 1, 2)},
			"not tested",
		},
		{"the others refuse", situation(availableColumn), []string{lost, holds, takes("B", "!", 3.99)}, "yes, after 2 s"},
		{"they never answer", situation(availableColumn), []string{lost, holds, takes("B", "?", 5.5)}, "no, not until it returns"},
		{"only its own client tries", situation(availableColumn), []string{lost, takes("A", "?", 5.5)}, "not tested"},
		{"a request hangs", situation(availableColumn), []string{lost, holds, step("B", "acquire?", 3, 7, "")}, "not tested"},
		{"the clients give up", situation(availableColumn), []string{lost, holds, takes("B", "?", 3)}, "not tested"},
		{"a crash loses the lock", crash, []string{powerCut, holds, wrote, visits("B", 4, 0, 2), releases}, "lost update, two holders"},
		{"the lease ends in the crash", crash, []string{powerCut, holds, wrote, releases, visits("B", 6, 1, 2)}, "not tested"},
	} {
		table := lockTable([]Candidate{{"lock", []Run{lockRunOf(t, c.entries...)}}})
		cell := table.Rows[0].Cells[c.column]
		if cell.String() != c.want {
			t.Errorf("%s: got %q, want %q", c.name, cell, c.want)
		}
		if (cell.Grade == harmed || cell.Grade == risky) && !strings.HasPrefix(cell.Link, "run.html") {
			t.Errorf("%s: the cell links to %q", c.name, cell.Link)
		}
	}
}

func TestTheTableOfLocksJoinsRunsAndAdvises(t *testing.T) {
	t.Parallel()
	paused := func(outcome string) Run {
		late := step("A", "update"+outcome, 2, 8.1, `,"read":0,"wrote":1,"resumed_ns":8000000000`)
		return lockRunOf(t, "2-8 pause:clients clients", takes("A", "", 1), late, visits("B", 6, 0, 2))
	}
	dead := lockRunOf(t, "2-2.1 client:kill clients", takes("A", "", 1), visits("B", 5, 0, 2))
	broken := lockRunOf(t, visits("A", 1, 0, 1), visits("B", 1.05, 0, 2))
	table := New([]Candidate{{"plain", []Run{paused(""), dead}}, {"fenced", []Run{paused("!")}}, {"naive", []Run{paused(""), broken}}})
	if got := table.Rows[0].Cells[freedColumn].Text; got != "3 s" {
		t.Errorf("the dead holder's lock is free after %s", got)
	}
	text := strings.Join(slices.Concat(table.Answer, table.Notes), "\n")
	for _, want := range []string{
		"fenced lost none when the holder was paused.", "every lock had two when the holder was paused",
		"plain was the fastest to acquire, in 10 ms", "naive: The runs also showed two holders and a lost update without any fault",
		`To test "all servers restart"`,
	} {
		if !strings.Contains(text, want) {
			t.Errorf("missing %q in:\n%s", want, text)
		}
	}
	if fields := table.Fields(table.Rows[0]); fields["crash"] != "not tested" || fields["holder paused"] != "lost update, two holders" {
		t.Errorf("the fields in JSON are %q", fields)
	}
	if New([]Candidate{{"calm", []Run{lockRunOf(t, visits("A", 1, 0, 1))}}}) != nil {
		t.Error("a run without faults has a table of situations")
	}
}

func TestALockIsRecommendedOnlyForWhatItPromisesAndHasShown(t *testing.T) {
	t.Parallel()
	const partition = "2-8 partition:leader n1"
	tested := func() Run {
		return lockRunOf(t, partition, takes("A", "?", 3), visits("B", 6, 0, 2), visits("B", 9, 2, 3))
	}
	unjudged, leased, unread := tested(), tested(), tested()
	unjudged.Verdict, leased.lock.promise, unread.lock = checker.Unknown, locks.WithinLease, nil
	table := New([]Candidate{
		{"proven", []Run{tested()}},
		{"unjudged", []Run{tested(), unjudged}},
		{"unread", []Run{tested(), unread}},
		{"leased", []Run{leased}},
		{"idle", []Run{lockRunOf(t, partition, takes("A", "?", 3), takes("B", "", 6))}},
	})
	for i, want := range []string{"lost: proven lost none when the leader was cut off.", "harm: proven, leased and idle never had two holders when"} {
		if !strings.Contains(table.Answer[i], want) {
			t.Errorf("got %q, want %q", table.Answer[i], want)
		}
	}
	if notes := strings.Join(table.Notes, " "); !strings.Contains(notes, "unjudged: Not recommended, because a run has no verdict") {
		t.Error(notes)
	}
}

func TestACacheIsRecommendedOnlyForWhatItPromisesAndHasShown(t *testing.T) {
	t.Parallel()
	expiring := sets(1, 1, 4)
	for name, c := range map[string]struct {
		change         func(*Run)
		current, exact bool
	}{
		"it keeps its promises":      {func(*Run) {}, true, true},
		"it promises less":           {func(r *Run) { r.Promise = checker.Promise{Documented: checker.Guarantee{Model: "sequential"}} }, false, false},
		"until a fail-over":          {func(r *Run) { r.Promise.Documented = checker.Guarantee{Model: "linearizable", Until: "failover"} }, false, true},
		"another workload was stale": {func(r *Run) { r.Elsewhere = true }, false, true},
		"no verdict":                 {func(r *Run) { r.Verdict = checker.Unknown }, false, false},
		"nobody read after expiry":   {func(r *Run) { r.cache.tallies[lateExpiry].chances = 0 }, true, false},
	} {
		r := cacheRunOf(t, "2-5 clock:jump n1;"+expiring+gets(3, "1")+gets(6, "null"))
		r.Checks = []rundir.Check{{Figures: map[string]float64{"stale_reads": 0}}}
		c.change(&r)
		answer := strings.Join(cacheTable([]Candidate{{"A", []Run{r}}}).Answer, " ")
		if strings.Contains(answer, "current: A ") != c.current || strings.Contains(answer, "on time: A ") != c.exact {
			t.Errorf("%s: %s", name, answer)
		}
	}
}

func cacheRunOf(t *testing.T, text string) Run {
	t.Helper()
	return observed(t, "cache", text, nil, func(*history.Event) {})
}

func sets(at float64, value, seconds int) string {
	return fmt.Sprintf(`%g-%g n1 set k {"v":%d,"ttl_ns":%d};`, at, at+0.01, value, seconds*1e9)
}

// gets returns twelve gets within a little more than a second.
func gets(at float64, value string) (text string) {
	for i := range 12 {
		text += fmt.Sprintf("%.1f n1 get k %s;", at+float64(i)/10, value)
	}
	return text
}

func TestACacheIsFineOnlyIfItsSituationHasOccurred(t *testing.T) {
	t.Parallel()
	const partition, deletes = "2-6 partition n1;", "3-3.01 n1 delete k null;"
	first, second, expiring := sets(1, 1, 0), sets(3, 2, 0), sets(1, 1, 4)
	for _, c := range []struct {
		name   string
		column int
		text   string
		want   string
	}{
		{"an old value", staleReads, first + second + "5.01 n2 get k 1", "yes, up to 2 s old"},
		{"a value that is being replaced", staleReads, first + second + "3.005 n2 get k 1", "not tested"},
		{"it stays", staysStale, partition + first + second + "7 n2 get k 1", "yes"},
		{"it catches up", staysStale, partition + first + second + "5 n2 get k 1; 7 n2 get k 2", "no"},
		{"no read after the fault", staysStale, partition + first + second + "5 n2 get k 1", "not tested"},
		{"no write meets the fault", staysStale, partition + first + "7 n2 get k 1", "not tested"},
		{"a deleted value returns", returns, partition + first + deletes + "7 n2 get k 1", "yes"},
		{"it stays away", returns, partition + first + deletes + "7 n2 get k null", "no"},
		{"it had expired anyway", returns, partition + expiring + deletes + "4.5 n2 get k 1; 7 n2 get k null", "not tested"},
		{"it returns until it expires", returns, expiring + deletes + "4.5 n2 get k 1; 7 n2 get k null", "yes"},
		{"the deleting node returns it", returns, partition + first + deletes + "3.2 n1 get k 1; 7 n2 get k null", "not tested"},
		{"the delete may have failed", returns, partition + first + "3-4 n1 delete? k null; 7 n2 get k 1", "no"},
		{"an early expiry", earlyExpiry, expiring + "2 n1 get k 1; 3 n1 get k null", "yes, by up to 2 s"},
		{"a node that is behind", earlyExpiry, expiring + "2 n1 get k 1; 3 n2 get k null", "not tested"},
		{"a delete", earlyExpiry, expiring + "2 n1 get k 1;" + deletes + "4 n1 get k null", "not tested"},
		{"it lives", earlyExpiry, expiring + gets(3, "1"), "no, wrong clocks not tested"},
		{"it lives with wrong clocks", earlyExpiry, expiring + gets(3, "1") + "2-5 clock:jump n1", "no"},
		{"a late expiry", lateExpiry, expiring + "7.01 n1 get k 1; 8 n1 get k null", "yes, by up to 2 s"},
		{"nobody sees it expire", lateExpiry, expiring + "7.01 n1 get k 1", "yes, by 2 s or more"},
		{"it expires", lateExpiry, expiring + "5.1 n1 get k 1;" + gets(6, "null"), "no, wrong clocks not tested"},
		{"nobody looks", lateExpiry, expiring + gets(3, "1"), "not tested"},
	} {
		table := damageTable([]Candidate{{"cache", []Run{cacheRunOf(t, c.text)}}})
		if cell := table.Rows[0].Cells[c.column]; cell.String() != c.want {
			t.Errorf("%s: got %q, want %q", c.name, cell, c.want)
		}
	}
}

func TestACacheHasACellForEachSituation(t *testing.T) {
	t.Parallel()
	const lost, restart, powerCut = "2-6 kill:leader n1;", "2.5-3.5 disk:lose-unsynced n1;", "2.5-3.5 disk:lose-unsynced n1+n2+n3;"
	const clock, pause = "2-5 clock:jump n1;", "2-6 pause n2;"
	first, second, expiring := sets(1, 1, 0), "3-3.01 n2 set k {\"v\":2,\"ttl_ns\":0};", sets(1, 1, 4)
	for _, c := range []struct{ name, text, column, want string }{
		{"a fail-over undoes a set", lost + first + second + "7 n3 get k 1", "one server lost", "stays stale"},
		{"that says nothing about restarts", lost + first + second + "7 n3 get k 1", "one server restarts", "not tested"},
		{"the set survives", lost + first + second + "7 n3 get k 2", "one server lost", "safe, expiry not tested"},
		{"no write meets the fault", lost + first + "7 n3 get k 1", "one server lost", "not tested"},
		{"a restart undoes a set", restart + first + second + "7 n3 get k 1", "one server restarts", "stays stale"},
		{
			"the server lacks its own write, until the next one", restart + first + sets(2, 2, 0) + "4 n1 get k 1;" + sets(5, 3, 0) + "6 n1 get k 3",
			"one server restarts", "stays stale",
		},
		{
			"a follower is only behind", restart + first + sets(2, 2, 0) + "4.01 n2 get k 1; 6 n2 get k 2",
			"one server restarts", "stale reads, up to 2 s old",
		},
		{"a power cut loses an entry", powerCut + expiring + "2 n1 get k 1; 4 n1 get k null", "all servers restart", "lost entries, by up to 1 s"},
		{"a clock expires it", clock + expiring + "1.5 n1 get k 1; 3 n1 get k null", "clock jumps", "early expiry, by up to 2 s"},
		{"it keeps its time", clock + expiring + gets(3, "1") + gets(6, "null"), "clock jumps", "safe"},
		{"the others take a set", lost + first + second, availableHeading, "yes, after 1 s"},
		{"they only answer reads", lost + first + "3 n2 get k 1; 5.5-5.6 n2 delete! k null", availableHeading, "no, not until it returns"},
		{"failed reads are no hits", first + "2 n1 get k 1; 3 n1 get! k null", "hit rate", "50 %"},
		{"JSON has the total", lost + first + second + "7 n3 get k 1", "entries that stay stale", "yes"},
	} {
		table := cacheTable([]Candidate{{"cache", []Run{cacheRunOf(t, c.text)}}})
		if got := table.Fields(table.Rows[0])[c.column]; got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
	table := New([]Candidate{{"cache", []Run{cacheRunOf(t, pause+first+second+"7 n3 get k 1")}}})
	if notes := strings.Join(table.Notes, " "); !strings.Contains(notes, "under another fault: stays stale") {
		t.Errorf("the damage of a fault without a column is hidden: %s", notes)
	}
}

func TestATimeToLiveBoundsTheDamageOfADeadClient(t *testing.T) {
	t.Parallel()
	const dies = "1 n1 write k 1; 2-2.1 client:kill clients;"
	for text, want := range map[string]string{
		dies + "1.9-2 n1 write? k 2; 3 n2 load k 2; 4 n2 read k 1":                               "stays stale",
		dies + "1.9-2 n1 write? k 2; 3 n2 load k 2; 4 n2 read k 1; 5 n2 load k 2; 6 n2 read k 2": "stale reads, up to 2 s old",
		dies + "1.9-2 n1 write? k 2; 3 n2 load k 2; 4 n2 read k 2":                               "safe",
		dies + "1.9-2 n1 write? k 2; 3 n2 load k 1; 4 n2 read k 1":                               "not tested",
	} {
		run := observed(t, "cache-aside", text, cachedstores.New(cachedstores.Options{}), func(*history.Event) {})
		if got := (Candidate{"cache", []Run{run}}).deathCell().String(); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestAValueThatExpiresInTimeDoesNotStayStale(t *testing.T) {
	t.Parallel()
	h, _ := timeline.Parse(t, "1 n1 write k 1; 2 n1 write k 2; 5 n1 read k 1")
	for ttl, want := range map[string]int{"": 1, "1s": 1, "4s": 0} {
		r := rundir.Results{Options: map[string]string{"entry-ttl": ttl}}
		if err := r.Add(cachedstores.New(cachedstores.Options{}).Check(t.Context(), h)); err != nil {
			t.Fatal(err)
		}
		if got := observeAside(h, &r).tallies; got[staysStale].found != want || got[staleReads].found == 0 {
			t.Errorf("entry-ttl=%s: got %+v", ttl, got)
		}
		r.Workload = "cache-aside"
		notes := New([]Candidate{{"cache", []Run{Observe(tradeoff.Run{Results: r}, h)}}}).Notes
		if text := strings.Join(notes, " "); strings.Contains(text, "also found") {
			t.Errorf("entry-ttl=%s: the notes repeat a cell: %s", ttl, text)
		}
	}
}

func TestAStrategyNeedsBothRaces(t *testing.T) {
	t.Parallel()
	run := func(text string) Run {
		return observed(t, "cache-aside", text, cachedstores.New(cachedstores.Options{}), func(e *history.Event) {
			if e.Type == history.OK && e.Node == "n3" {
				e.Observed = &history.Seen{Value: "miss"}
			}
		})
	}
	const fill, writers = "1 n1 write k 1; 2-5 n3 read k 1; 3-4 n2 write k 2;", "1-4 n1 write k 1; 2-3 n2 write k 2; 5 n1 read k 2"
	table := New([]Candidate{
		{"both", []Run{run(fill + "6 n1 read k 2"), run(writers)}},
		{"one", []Run{run(writers)}},
		{"stale", []Run{run(fill + "6 n1 read k 1")}},
	})
	for i, want := range [][]string{
		{"safe", "no", "no", "–", "50 %"},
		{"not tested", "not tested", "not tested", "–", "–"},
		{"stays stale", "yes, up to 2 s old", "yes", "–", "50 %"},
	} {
		f := table.Fields(table.Rows[i])
		got := []string{f["clients race"], f["stale reads"], f["entries that stay stale"], f["late expiry"], f["hit rate"]}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", table.Rows[i].Name, got, want)
		}
	}
	if answer := strings.Join(table.Answer, " "); !strings.Contains(answer, "both served no stale data") || !strings.Contains(answer, "stale kept old entries") {
		t.Error(answer)
	}
}

// TestChangesAgreeWithAScan compares the indexes of writes with their definitions.
func TestChangesAgreeWithAScan(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	for range 300 {
		var text string
		for range 8 {
			at := rng.IntN(20)
			f := []string{"set", "set?", "set!", "get"}[rng.IntN(4)]
			text += fmt.Sprintf("%d-%d n1 %s k 1;", at, at+rng.IntN(3), f)
		}
		h, _ := timeline.Parse(t, text)
		c := changesOf(h, opsByKey(h)[0], "set")
		for op := range h.Len() {
			from, to := h.Invoke(op), h.Invoke(op)+5*time.Second
			inside := func(w int) bool { return h.Type(w) == history.OK && h.Invoke(w) > from && h.Return(w) < to }
			if w, found := c.between(from, to); found != slices.ContainsFunc(c.ops, inside) || found && !inside(w) {
				t.Fatalf("%s: between %v and %v: got %d, %v", text, from, to, w, found)
			}
			last := func(w int) bool {
				rivals := func(x int) bool { return x != w && h.Return(x) > h.Invoke(w) && h.Invoke(x) <= h.Return(op) }
				return h.Return(w) < h.Invoke(op) && !slices.ContainsFunc(c.ops, rivals)
			}
			if w, certain := c.latest(op); h.F(op) == "get" && certain && !last(w) {
				t.Fatalf("%s: the latest write before %d is not %d", text, op, w)
			}
		}
	}
}

func TestNamesStayText(t *testing.T) {
	t.Parallel()
	run := cacheRunOf(t, "2-6 kill:leader n3;"+sets(1, 1, 0)+sets(3, 2, 0)+"5 n2 get k 1")
	page := New([]Candidate{{"<script>", []Run{run}}}).Page().HTML()
	if strings.Contains(string(page), "<script>") || !strings.Contains(string(page), `href="run.html#objects"`) {
		t.Error(page)
	}
}

func TestAnOverlapCountsWithoutItsDetail(t *testing.T) {
	t.Parallel()
	resumed := step("A", "update", 2, 8.1, `,"read":0,"wrote":1,"resumed_ns":8000000000`)
	text := strings.Join([]string{"2-8 pause:clients clients", takes("A", "", 1), resumed, visits("B", 6, 0, 2)}, ";")
	r := lockRunOf(t, text).Results
	r.Checks[0].Detail = nil
	h, _ := timeline.Parse(t, text)
	if o := observeLock(h, &r).outcomes[holderPaused]; !o.twoHolders || !o.lostUpdate {
		t.Errorf("got %+v", o)
	}
	if observeLock(h, &rundir.Results{}) != nil {
		t.Error("a run without a check counts")
	}
}
