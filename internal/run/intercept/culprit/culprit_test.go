package culprit_test

import (
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/internal/run/intercept/culprit"
)

const step = 10 * time.Millisecond

// transcript reads lines such as "A acquire: SET k A1 NX → OK", which are one step apart. The line "A holds" ends an
// acquire that began with the first line, "wait" lets a lease pass, and a request with "(lease)" has started one.
func transcript(t *testing.T, lines []string) (culprit.Run, checker.Anomaly) {
	t.Helper()
	run := culprit.Run{Key: "k", Clients: 3, Lease: 100 * step}
	var events, grants []history.Event
	var a checker.Anomaly
	var now time.Duration
	for _, line := range lines {
		now += step
		worker := int(line[0] - 'A')
		head, exchange, isRequest := strings.Cut(line, ": ")
		switch {
		case line == "wait":
			now += run.Lease
		case isRequest:
			e := intercept.Entry{Worker: worker, Op: head[2:], At: now, AnsweredAt: now}
			exchange, e.Granted = strings.CutSuffix(exchange, " (lease)")
			e.Text, e.Reply, _ = strings.Cut(exchange, " → ")
			run.Requests = append(run.Requests, e)
		default:
			invoke := history.Event{Index: len(events), Type: history.Invoke, F: locks.Acquire}
			invoke.Process = history.Process(worker)
			events, a.Ops = append(events, invoke), append(a.Ops, invoke.Index)
			invoke.Type, invoke.Time = history.OK, now
			grants = append(grants, invoke)
		}
	}
	for _, e := range grants {
		e.Index = len(events)
		events = append(events, e)
	}
	var err error
	if run.History, err = history.Of(events...); err != nil {
		t.Fatal(err)
	}
	a.Time = now
	return run, a
}

func TestTheCulpritOfTwoHolders(t *testing.T) {
	const takes = "B acquire: SET k B1 NX PX 1000 → OK (lease); B holds; "
	const takesToo = "C acquire: SET k C1 NX → OK; C holds"
	const queues = "B acquire: create /k/x- → /k/x-01; B holds; A acquire: create /k/y- → /k/y-02; "
	for lines, want := range map[string]string{
		takes + "A release: DEL k → 1; " + takesToo:                                "DEL k",
		takes + "A release: EVAL {get,del} k 7 → 1; " + takesToo:                   "EVAL {get,del} k 7",
		takes + "A release: EVAL {get,del} k A1 → 0; " + takesToo:                  "",
		takes + "A release: DEL k:waiters → 1; " + takesToo:                        "",
		takes + "wait; " + takesToo:                                                "",
		takes + "A acquire: SET k A1 PX 1000 → OK; A holds":                        "SET k A1 PX 1000",
		takes + "wait; A acquire: SET k A1 PX 1000 → OK; A holds":                  "",
		takes + "C release: EVAL {del} k → nil; A acquire: SET k A1 → OK; A holds": "",
		takes + "A acquire: SET k A1 NX → nil; A holds":                            "",
		queues + "A acquire: delete /k/y-02 → OK; C holds":                         "",
		takes + "C acquire: EVAL {exists,set} k → 2; C holds":                      "EVAL {exists,set} k",
		takes + "wait; C acquire: EVAL {exists,set} k → 2; C holds":                "",
		queues + "A acquire: delete /k/x-01 → OK; C holds":                         "delete /k/x-01",
	} {
		run, a := transcript(t, strings.Split(lines, "; "))
		a.Name = locks.DoubleHold
		if got := run.Of(a); got.Request != want || !strings.Contains(got.Sentence, want) {
			t.Errorf("%s: got %+v, want %q", lines, got, want)
		}
	}
}

func TestAHolderThatRemovesItsOwnLockHasNotMistakenItsOwner(t *testing.T) {
	for removal, want := range map[string]culprit.Effect{"B background": culprit.Abandoned, "A background": culprit.Removed} {
		run, a := transcript(t, []string{
			"B acquire: SET k B1 NX PX 1000 → OK (lease)", "B holds", removal + ": DEL k → 1", "C acquire: SET k C1 NX → OK", "C holds",
		})
		a.Name = locks.DoubleHold
		if got := run.Of(a); got.Effect != want {
			t.Errorf("%s: got %+v, want %s", removal, got, want)
		}
	}
}

func TestTheCulpritOfAnUnnoticedLoss(t *testing.T) {
	const takes = "A acquire: SET k A1 NX PX 1000 → OK (lease); A holds; "
	const takesToo = "B acquire: SET k B1 NX → OK; B holds; "
	for lines, want := range map[string]string{
		takes + "wait; " + takesToo + "A background: PEXPIRE k 1000 → 1 (lease)": "PEXPIRE k 1000",
		takes + "wait; " + takesToo + "A background: EVAL {get,pexpire} k → 0":   "",
		takes + "wait; " + takesToo + "A background: ping → OK (lease)":          "",
		takes + takesToo + "A background: EVAL {get,pexpire} k → 1 (lease)":      "",
	} {
		run, a := transcript(t, strings.Split(lines, "; "))
		a.Name = locks.UnnoticedLoss
		if got := run.Of(a); got.Request != want {
			t.Errorf("%s: got %+v, want %q", lines, got, want)
		}
	}
}

func TestWhoHasCreatedWhatIsLeft(t *testing.T) {
	for _, c := range []struct {
		key         clients.StoredKey
		lines, want string
	}{
		{
			clients.StoredKey{Name: "k", Values: []string{"1"}},
			"B acquire: SETNX k 1 → 1; B release: DEL k → 1; A acquire: SETNX k 1 → 1; C acquire: SETNX k 1 → 0",
			`The servers still have k = 1, which never expires. It was created by A's request "SETNX k 1" at 0.030 s.`,
		},
		{
			clients.StoredKey{Name: "/k/y-02", Expiry: "lasts as long as its session"},
			"A acquire: create /k/y- → /k/y-02; C acquire: create /k/z- → /k/z-03; " +
				"C acquire: exists /k/y-02 → version=0",
			`It was created by A's request "create /k/y-" at 0.010 s.`,
		},
		{
			clients.StoredKey{Name: "k", Values: []string{"A1"}, Expiry: "expires in 1s"},
			"A acquire: EVAL {hset} k A1 → nil; C acquire: EVAL {hset} k C1 → 900; " +
				"A background: PEXPIRE k 9 → 1 (lease)",
			`"EVAL {hset} k A1" at 0.010 s. It was last renewed by A's request "PEXPIRE k 9" at 0.030 s.`,
		},
		{
			clients.StoredKey{Name: "k", Values: []string{"1"}},
			"A acquire: EVAL {set} k → nil; C acquire: EVAL {set} k → 900",
			"which never expires.",
		},
	} {
		run, _ := transcript(t, strings.Split(c.lines, "; "))
		got := culprit.OfStuckLock(culprit.Trace([]clients.StoredKey{c.key}, run.Requests, strings.Clone))
		if !strings.HasSuffix(got.Sentence, c.want) || (got.Request != "") != strings.Contains(got.Sentence, "created") {
			t.Errorf("%s: got %+v", c.lines, got)
		}
	}
}

func TestWhichKeysBelongToALock(t *testing.T) {
	for name, want := range map[string]bool{
		"s1-k": true, "lock:{s1-k}:queue": true, "/locks/s1-k/x-01": true, "lock-s1-k": true,
		"s11-k": false, "s1-keep": false, "s1-warm3": false,
	} {
		if culprit.Belongs(name, "s1-k") != want {
			t.Errorf("%s: want %t", name, want)
		}
	}
}

func TestALeaseHasLapsedIfAServerGrantsItAnewAfterItsFirstTerm(t *testing.T) {
	const renews = "A acquire: SET k A1 NX PX 1000 → OK (lease); A holds; A background: PEXPIREAT k 9 → 1 (lease); "
	for lines, want := range map[string]bool{
		renews + "wait; B acquire: SET k B1 NX PX 1000 → OK (lease); B holds": true,
		renews + "B acquire: EVAL {set,px} k → OK (lease); B holds":           false,
		renews + "wait; B acquire: EVAL {set,px} k → nil; B holds":            false,
	} {
		run, a := transcript(t, strings.Split(lines, "; "))
		a.Name = locks.DoubleHold
		if run.HasLapsed(a) != want {
			t.Errorf("%s: want %t", lines, want)
		}
	}
}
