package compat_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/outages"
)

// withoutOutages are the builds that recorded no outages, ways or rollbacks, and whose suites had no promises.
var withoutOutages = slices.Concat(withoutPreflight, []string{"9292df7c"})

// releasedWay has the fields of way.Tested that a release has stored.
type releasedWay struct {
	Way string
	Led bool
}

// measuredRun is what a run has measured. It has no messages and no example anomalies, since both may change.
type measuredRun struct {
	Verdict string
	Totals  map[string]struct{}
	Ops     struct{ Total int }
	Outages outages.Report
	Ways    []releasedWay
	Rounds  []struct {
		Connected, Away []string
		Leader          string
		Writes          int
	}
}

// agreesWith reports whether a check has measured what a release had stored. Releases up to dff94707 left the time in
// which no client wrote out of the upper bound of an outage, so that bound may have grown.
func (r measuredRun) agreesWith(stored measuredRun) bool {
	stored.Outages.AtMost = max(stored.Outages.AtMost, r.Outages.AtMost)
	return reflect.DeepEqual(r, stored)
}

// replayed returns what a replay of a stored run of the bundled store must measure. Those releases also counted a way for
// a follower, although it passes its reads on to the leader.
func (r measuredRun) replayed() measuredRun {
	r.Ways = slices.DeleteFunc(slices.Clone(r.Ways), func(w releasedWay) bool {
		return !w.Led && w.Way != "partition" && w.Way != "reconnect"
	})
	return r
}

// replayMeasured checks, reports and replays the simulated run in the folder `runs`. Each must give the stored values.
func replayMeasured(u user, runs string, code int) measuredRun {
	u.Helper()
	run := u.glob(runs + "/*")[0]
	stored := parse[measuredRun](u, u.read(run+"/results.json"))
	if got := parse[measuredRun](u, u.run(code, "check --json "+run)); !got.agreesWith(stored) {
		u.Errorf("check gives %+v, but the run has %+v", got, stored)
	}
	recheck[struct{ Verdict string }](u, runs, code)
	got := parse[measuredRun](u, u.run(code, "replay --json --runs again "+run))
	if !got.agreesWith(stored.replayed()) {
		u.Errorf("replay gives %+v, but the run has %+v", got, stored)
	}
	if !slices.Equal(operations(u, run), operations(u, "again/latest")) {
		u.Errorf("the replay of %s has other operations", run)
	}
	return stored
}

func TestStoredRoundsUnderLoad(t *testing.T) {
	forEachBuild(t, func(u user, _ string) {
		stored := replayMeasured(u, "under-load", 0)
		plan := parse[struct{ Rounds []struct{ For string } }](u, u.read(u.glob("under-load/*/plan.json")[0]))
		if plan.Rounds[0].For == "" || len(stored.Ways) == 0 || stored.Outages.Limit != 5*time.Second {
			u.Errorf("the run lacks what it was recorded for: %+v, %+v", plan, stored)
		}
	}, withoutOutages...)
}

func TestStoredOutage(t *testing.T) {
	forEachBuild(t, func(u user, _ string) {
		stored := replayMeasured(u, "outage", 1)
		_, exceeded := stored.Totals["outage"]
		if !exceeded || len(stored.Outages.Longest) == 0 || len(stored.Outages.Untested) == 0 {
			u.Errorf("the run lacks what it was recorded for: %+v", stored)
		}
	}, withoutOutages...)
}

// A check must allow a crash or a fail-over to undo the same writes as the release did.
func TestStoredRollbacks(t *testing.T) {
	type run struct {
		Verdict, Image string
		Ways           []releasedWay
		Rollbacks      []struct {
			Cause   string
			Writes  int
			At      time.Duration `json:"at_ns"`
			Windows []struct {
				Node string
				From time.Duration `json:"from_ns"`
				To   time.Duration `json:"to_ns"`
			}
		}
	}
	forEachBuild(t, func(u user, _ string) {
		for runs, cause := range map[string]string{"rollback": "crash", "failover": "failover"} {
			stored := recheck[run](u, runs, 0)
			if len(stored.Rollbacks) == 0 || stored.Rollbacks[0].Cause != cause || len(stored.Rollbacks[0].Windows) == 0 {
				u.Errorf("the run in %s lacks what it was recorded for: %+v", runs, stored)
			}
		}
	}, withoutOutages...)
}

// The folder of a shrunk run has a shrink.json, which must neither hinder the commands nor be changed by them.
func TestStoredShrunkRun(t *testing.T) {
	type run struct {
		Verdict string
		Totals  map[string]struct{}
	}
	forEachBuild(t, func(u user, _ string) {
		file := u.glob("shrunk/*/shrink.json")[0]
		before := u.read(file)
		stored := recheck[run](u, "shrunk", 1)
		target := parse[struct{ Anomaly string }](u, before).Anomaly
		if _, kept := stored.Totals[target]; !kept || !strings.Contains(before, `"trials"`) {
			u.Errorf("the run lacks what it was recorded for: %+v, %s", stored, before)
		}
		if after := u.read(file); after != before {
			u.Errorf("check or report has changed %s to %s", file, after)
		}
	}, withoutOutages...)
}
