package requests

import (
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/recorded"
	faults "github.com/faultline-dev/faultline/nemesis/all"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/lock"
)

func TestTheSettingsOfTheServersDecideHowTheyLoseData(t *testing.T) {
	for _, c := range []struct {
		settings   options.Values
		row, fault string
		canBeSafe  bool
	}{
		{options.Values{"fsync": "always"}, powerFails, "disk:lose-unsynced", true},
		{options.Values{"fsync": "everysec"}, powerFails, "disk:lose-unsynced", false},
		{options.Values{"appendonly": "no"}, serversForget, "kill:all", false},
	} {
		s, _ := lockSearch()
		s.servers.Risks = job.Risks(recorded.Redis(), "8.8.0", c.settings, "")
		cases := s.lossCases(s.attempts)
		s.add(serverFaults, cases)[0].result.Case.Outcome = verdict.Passed
		loss := cases[len(cases)-1]
		if loss.situation(s.program) != c.row || !strings.Contains(loss.plan(), c.fault) {
			t.Errorf("%v: tries %s", c.settings, loss.plan())
		}
		rows := s.situations()
		if !slices.Contains(rows, c.row) || slices.Contains(rows, serversRestart) == (c.row == serversForget) {
			t.Errorf("%v: the rows are %q", c.settings, rows)
		}
		for _, row := range []string{c.row, guarantee.InRestart} {
			if why := s.untestableRow(row); (why == "") != c.canBeSafe {
				t.Errorf("%v: %q is not tested because of %q", c.settings, row, why)
			}
		}
	}
}

func TestARestartIsSafeOnlyIfALockWasHeldAcrossIt(t *testing.T) {
	s, _ := lockSearch()
	s.servers.Risks = job.Risks(recorded.Redis(), "8.8.0", options.Values{"fsync": "always"}, "")
	for _, a := range s.add(serverFaults, s.atRequests(s.attempts[:1], restart, "kill:all", "", moment)) {
		a.result.Case.Outcome = verdict.Passed
	}
	held := s.add(serverFaults, s.lossCases(s.attempts))[0]
	for _, outcome := range []verdict.Outcome{verdict.Pending, verdict.Undecided, verdict.Passed} {
		held.result.Case.Outcome = outcome
		for _, row := range []string{serversRestart, guarantee.InRestart} {
			if why := s.untestableRow(row); (why == "") != (outcome == verdict.Passed) {
				t.Errorf("after a long hold that is %s, %q is not tested because of %q", outcome, row, why)
			}
		}
	}
}

func TestNoOtherRestartMakesUpForAHoldThatWasTooShort(t *testing.T) {
	s, _ := lockSearch()
	other := s.add(serverFaults, s.atRequests(s.attempts[:1], restart, "kill:all", "", moment))[0]
	held := s.add(serverFaults, s.lossCases(s.attempts))[0]
	passed := verdict.Case{Search: Name, Outcome: verdict.Passed, More: 9}
	tooShort := verdict.Case{Search: Name, Outcome: verdict.Undecided}
	other.account(&passed)
	held.account(&tooShort)
	if c := verdict.Conclude(verdict.Ledger{Cases: []verdict.Case{passed, tooShort}}); c.Verdict != checker.Unknown {
		t.Errorf("%+v", c)
	}
}

func TestARandomRunUsesTheRowOfServersThatLoseData(t *testing.T) {
	o := findings.Occurrence{Anomaly: locks.DoubleHold, Limitation: guarantee.Crash}
	got := RowsOfRun(o, rundir.Results{Workload: "lock"}, []verdict.Row{{Name: serversForget}})
	if got[0] != serversForget {
		t.Errorf("it violates %q", got)
	}
}

func TestALossIsNotTriedAgainOnServersThatMayBeDead(t *testing.T) {
	s, singles := lockSearch()
	s.servers.Risks = job.Risks(recorded.Redis(), "8.8.0", options.Values{"fsync": "everysec"}, "")
	a := singles[0]
	for outcome, want := range map[verdict.Outcome]bool{verdict.Passed: true, verdict.Violated: false, verdict.Undecided: false} {
		a.result.Case.Outcome = outcome
		if s.deservesAnotherTry(a) != want {
			t.Errorf("after a run that is %s, got %v", outcome, !want)
		}
	}
}

func TestAPowerCutHasALongLeaseAndSparesTheFilesOfTheFirstStart(t *testing.T) {
	parts := spec.Parts{
		Systems: []clients.System{recorded.Redis()}, Workloads: []workloads.Workload{lock.Workload()}, Faults: faults.All(),
		Environments: []clients.Environment{{Name: "docker", Images: true, Runs: func(clients.System) error { return nil }}},
	}
	j, err := job.Resolve(parts, spec.Test{System: "redis", Workload: "lock", Client: "lock", Nemesis: "none"})
	if err != nil {
		t.Fatal(err)
	}
	s, _ := lockSearch()
	s.job, s.core = j, &search.Core{Lab: search.Lab{Parts: parts}}
	if j, err = s.lossJob(s.lossCases(s.attempts)[1]); err != nil || !j.SyncsSetup() {
		t.Errorf("the job does not sync the first start: %v", err)
	}
	if ttl := j.Test().Options["ttl"]; ttl != "1m0s" {
		t.Errorf("the lease is %s", ttl)
	}
}
