package judge

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads/lock"
	"github.com/faultline-dev/faultline/workloads/register"
)

func TestACrashStateNeedsAnswersAfterBothStarts(t *testing.T) {
	const both = "10 disk n1; 20 kill n1; 15 pause n1;"
	for text, missing := range map[string]int{
		both + "9 n1 read! b 1; 10 n1 read k 1; 11 n1 read! k 1; 20 n1 read k 1": 0,
		both + "11 n1 read k 1; 12 n1 read! b 1; 21 n1 read k 1":                 1,
		both + "20 n1 read k 1":      1,
		both + "11 n1 read k 1":      1,
		"10 disk n1; 11 n1 read k 1": 1,
		"11 n1 read k 1":             2,
	} {
		rules := coverageOf(register.Workload(), rundir.Test{CrashState: &rundir.CrashState{}})
		r := rules.Check(t.Context(), evidenceOf(t, text).History)
		if strings.Count(r.Reason, "not all") != missing || (r.Verdict == checker.Valid) != (missing == 0) {
			t.Errorf("%s: got %v", text, r)
		}
	}
}

// scenario returns a run that needs no other coverage than one fault.
func scenario(t *testing.T, text string) Evidence {
	t.Helper()
	e := evidenceOf(t, "1 n1 write k 1; 2 n1 read k 1;"+text)
	e.Test.Scenario, e.Test.Coverage.Faults = "script", []string{"kill"}
	return e
}

func TestAScenarioNeedsItsFaults(t *testing.T) {
	for text, valid := range map[string]bool{"3 kill n1": true, "3 kill? n1": false, "": false} {
		if res := judged(t, register.Workload(), scenario(t, text)); (res.Verdict == checker.Valid) != valid {
			t.Errorf("%q: got %v: %s", text, res.Verdict, res.Why())
		}
	}
}

func TestAReplayOfAnotherBuildMustRepeatItsAnomaly(t *testing.T) {
	for text, want := range map[string]checker.Verdict{"": checker.Unknown, "4 n1 read k 7": checker.Invalid} {
		e := scenario(t, "3 kill n1;"+text)
		e.Test.Replays = &rundir.Build{}
		res := judged(t, register.Workload(), e)
		if res.Verdict != want || (res.Reason != "") != (want == checker.Unknown) {
			t.Errorf("%q: got %v, %q", text, res.Verdict, res.Reason)
		}
	}
}

func TestValidRoundsClaimOnlyTheFaultsThatWerePlayed(t *testing.T) {
	for rounds, want := range []string{"[kill pause]", "[kill]"} {
		e := scenario(t, "3 kill n1")
		e.Test.Nemesis, e.Test.Rounds = []string{"kill", "pause"}, make([]rundir.Round, rounds)
		if got := fmt.Sprint(judged(t, register.Workload(), e).Nemesis); got != want {
			t.Errorf("%d rounds: got %s", rounds, got)
		}
	}
}

func TestAServiceThatAFaultHasSparedGetsAWarning(t *testing.T) {
	e := evidenceOf(t, "1 kill n1; 2 kill? n2; 3 pause n1+n2; 4 client:cut clients")
	e.Test.Services = []rundir.Service{{Name: "app", Nodes: []string{"n1"}}, {Name: "db", Nodes: []string{"n2"}}}
	got := judged(t, register.Workload(), e).Warnings
	if !slices.Equal(got, []string{"not tested: kill never took effect on db"}) {
		t.Errorf("got %q", got)
	}
}

func TestThePathsOfAProgram(t *testing.T) {
	h := evidenceOf(t, `1 request:lose clients; 2 request:lose? clients; 3 kill n1
		10 n1 acquire k {"owner":"a"}; 12 n1 release k {"owner":"a"}`).History
	ttl := func(text string) map[string]string { return map[string]string{"ttl": text} }
	for i, c := range []struct {
		test rundir.Test
		want []int
	}{
		{rundir.Test{}, nil},
		{rundir.Test{Client: "app", Scenario: "script"}, nil},
		{rundir.Test{Client: "app", Workload: declared.Workload}, nil},
		{rundir.Test{Client: "app", Options: ttl("1s")}, []int{1}},
		{rundir.Test{Client: "app", Model: "lock", Options: ttl("1s")}, []int{1, 1}},
		{rundir.Test{Client: "app", Model: "lock", Options: ttl("2s")}, []int{0, 1}},
	} {
		var got []int
		for _, p := range programPaths(c.test, h) {
			got = append(got, p.Count)
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("case %d: got %v; want %v", i, got, c.want)
		}
	}
}

func TestConvergenceNeedsTheCopiesOfTheNodes(t *testing.T) {
	const valid, invalid, unknown = checker.Valid, checker.Invalid, checker.Unknown
	for _, c := range []struct {
		preflight     *rundir.Preflight
		nodes         int
		byReads, want checker.Verdict
	}{
		{nil, 3, valid, valid},
		{&rundir.Preflight{}, 3, valid, unknown},
		{&rundir.Preflight{}, 1, valid, valid},
		{&rundir.Preflight{OwnCopies: []string{"n1"}}, 3, valid, valid},
		{&rundir.Preflight{ComparedBy: "digest"}, 3, unknown, valid},
		{&rundir.Preflight{ComparedBy: "digest"}, 3, invalid, invalid},
	} {
		if got := convergence(c.byReads, &rundir.Results{Preflight: c.preflight, Nodes: c.nodes}); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

func TestAnInterruptionKeepsOtherReasons(t *testing.T) {
	for _, r := range []checker.Result{{Verdict: checker.Valid}, {Reason: checker.TimeLimit, TimedOut: true}} {
		if got := blamingInterruption(r).Reason; got != r.Reason {
			t.Errorf("%v: got %q", r, got)
		}
	}
}

func TestComparedCopiesCoverNodesThatForward(t *testing.T) {
	e := evidenceOf(t, "1 n1 write k 1; 90 n1 read k 1; 90 n2 read k 1; 90 n3 read k 1")
	for _, by := range []string{"", "digest"} {
		e.Test.Preflight = &rundir.Preflight{OwnCopies: []string{"n1"}, ComparedBy: by}
		if got := judged(t, register.Workload(), e).Power.Uncompared; (got == nil) != (by != "") {
			t.Errorf("compared by %q: got %v", by, got)
		}
	}
}

func TestNothingHasToSucceedWithoutAMajorityOfTheVoters(t *testing.T) {
	for killed, blamed := range map[string]bool{"n2": false, "n3": true} {
		e := evidenceOf(t, "1 n1 write k 1; 2-9 kill "+killed+"; 5 n1 write! k 2")
		e.Test.Coverage.Kinds, e.Test.Coverage.Faults = []string{"write"}, []string{"kill"}
		e.Test.About.Voters, e.Test.About.Needed = []string{"n1", "n2"}, 2
		r := coverageOf(register.Workload(), e.Test).Check(t.Context(), e.History)
		if strings.Contains(fmt.Sprint(r.Detail), "majority of the nodes was unaffected") != blamed {
			t.Errorf("without %s: got %v", killed, r.Detail)
		}
	}
}

func TestWhoseServersMayLoseLocks(t *testing.T) {
	forgets := rundir.About{Risks: []rundir.Risk{{Needs: []cause.Event{cause.Crash}, Bound: cause.Bound{RollsBack: true}}}}
	persists := rundir.About{Risks: []rundir.Risk{{Needs: []cause.Event{cause.LeaseEnd}}}}
	for name, c := range map[string]struct {
		test rundir.Test
		want bool
	}{
		"unknown servers":      {rundir.Test{Addresses: "a:1"}, true},
		"servers that forget":  {rundir.Test{Client: "lock", About: forgets}, true},
		"servers that persist": {rundir.Test{Addresses: "a:1", About: persists}, false},
		"a fencing token":      {rundir.Test{Addresses: "a:1", Promise: checker.Promise{Lock: "fenced-data"}}, false},
		"a built-in test":      {rundir.Test{About: forgets}, true},
	} {
		if inRestart, inPowerCut := mayLoseLocks(c.test); inRestart != c.want || inPowerCut != c.want {
			t.Errorf("%s: got %v and %v", name, inRestart, inPowerCut)
		}
	}
}

func TestAScenarioMustHoldItsLockAcrossALossyRestart(t *testing.T) {
	const restart = `1 n1 acquire k {"lease_ns":9000000000}; 2-6 restart n1+n2+n3;`
	const missing = "no lock was held across restart, which took 5s, so servers that lose their locks would pass: use --opt ttl=10s"
	for name, c := range map[string]struct {
		later   string
		options coverage.Options
		reason  string
	}{
		"B tries within the lease":        {later: "8 n2 acquire! k {}"},
		"B waits, and gets it too early":  {later: "3-8 n2 acquire k {}"},
		"B waits until the lease is over": {later: "3-11 n2 acquire k {}", reason: missing},
		"B waits until A releases":        {later: "3-8 n2 acquire k {}; 4 n1 release k {}", reason: missing},
		"B tries only during the outage":  {later: "3 n2 acquire! k {}", reason: missing},
		"B tries only after the lease":    {later: "11 n2 acquire k {}", reason: missing},
		"a scenario of a hunt":            {later: "11 n2 acquire k {}", options: coverage.Options{ShortHolds: true}},
		"an older run keeps its rules":    {later: "11 n2 acquire k {}", options: coverage.Options{Version: 4}},
	} {
		e := evidenceOf(t, restart+c.later)
		e.Test.Scenario, e.Test.Addresses, e.Test.Coverage = "free", "a:1", c.options
		r := coverageOf(lock.Workload(), e.Test).Check(t.Context(), e.History)
		if r.Reason != c.reason || (r.Verdict == checker.Valid) != (c.reason == "") {
			t.Errorf("%s: got %v: %s", name, r.Verdict, r.Reason)
		}
	}
}

func TestAScenarioWarnsOfAKillThatOutlastsTheLease(t *testing.T) {
	e := evidenceOf(t, `1 n1 acquire k {"lease_ns":2000000000}; 2-6 kill n1+n2+n3; 8 n2 acquire k {}`)
	e.Test.Scenario, e.Test.Addresses = "free", "a:1"
	r := coverageOf(lock.Workload(), e.Test).Check(t.Context(), e.History)
	if r.Verdict != checker.Valid || !strings.Contains(fmt.Sprint(r.Notes), "no lock was held across kill") {
		t.Errorf("got %v with the notes %q", r.Verdict, r.Notes)
	}
}

func TestARunWhoseOnlyFaultsOutlastItsLeasesHasNoVerdict(t *testing.T) {
	const kill = `1 n1 acquire k {"lease_ns":2000000000}; 2-6 kill n1+n2+n3; 8 n2 acquire k {}`
	const advice = "use the fault restart with --opt ttl=30s and --opt hold=30s"
	for more, isRequired := range map[string]bool{"": true, "; 9-10 pause n1": false} {
		e := evidenceOf(t, kill+more)
		e.Test.Client = "lock"
		r := coverageOf(lock.Workload(), e.Test).Check(t.Context(), e.History)
		if strings.Contains(r.Reason, advice) != isRequired || strings.Contains(fmt.Sprint(r.Notes), advice) == isRequired {
			t.Errorf("with %q: got %q with the notes %q", more, r.Reason, r.Notes)
		}
	}
}

func TestTheScenarioOfARestartNeedsAHoldThatOutlastsIt(t *testing.T) {
	const kill = `1 n1 acquire k {"ttl_ns":12000000000,"lease_ns":12000000000}; 2-3 kill n1+n2+n3;`
	for later, want := range map[string]string{
		`8 n2 acquire spare {}; 9 n2 acquire! k {}`:  "",
		`3 n1 release k {"lost_ns":2100000000}`:      "",
		`7 n1 release k {"lost_ns":6000000000}`:      "no lock was held across kill",
		`9 n2 acquire! k {"raised":true}`:            "no lock was held across kill",
		`14 n2 acquire spare {}; 15 n2 acquire k {}`: "which took 12s, so servers that lose their locks would pass: use --opt ttl=24s",
	} {
		e := evidenceOf(t, kill+later)
		e.Test.Scenario, e.Test.Client = coverage.RestartScenario, "lock"
		r := coverageOf(lock.Workload(), e.Test).Check(t.Context(), e.History)
		if !strings.Contains(r.Reason, want) || (r.Verdict == checker.Valid) != (want == "") {
			t.Errorf("%s: got %v: %s", later, r.Verdict, r.Reason)
		}
	}
}

func TestABuiltInLockMustBeHeldAcrossALossyRestartToo(t *testing.T) {
	const restart = `1 n1 acquire k {"lease_ns":9000000000}; 2-6 restart n1+n2+n3;`
	const missing = "no lock was held across restart, which took 5s, so servers that lose their locks would pass: " +
		"use --opt ttl=10s and --opt data=outside"
	forgets := rundir.About{Risks: []rundir.Risk{{Needs: []cause.Event{cause.Crash}, Bound: cause.Bound{RollsBack: true}}}}
	for name, c := range map[string]struct {
		later   string
		version int
		reason  string
	}{
		"B tries within the lease":     {later: "8 n2 acquire! k {}"},
		"B tries only after the lease": {later: "11 n2 acquire k {}", reason: missing},
		"A has given up":               {later: "3 n1 update! k {}; 8 n2 acquire k {}", reason: missing},
		"a stored run stays valid":     {later: "11 n2 acquire k {}", version: 5},
	} {
		e := evidenceOf(t, restart+c.later)
		e.Test.Scenario, e.Test.About, e.Test.Coverage = "free", forgets, coverage.Options{Version: c.version}
		r := coverageOf(lock.Workload(), e.Test).Check(t.Context(), e.History)
		if r.Reason != c.reason || (r.Verdict == checker.Valid) != (c.reason == "") {
			t.Errorf("%s: got %v: %s", name, r.Verdict, r.Reason)
		}
	}

	random := evidenceOf(t, restart+"11 n2 acquire k {}")
	random.Test.About = forgets
	r := coverageOf(lock.Workload(), random.Test).Check(t.Context(), random.History)
	if strings.Contains(r.Reason, "held across") || !strings.Contains(fmt.Sprint(r.Notes), "no lock was held across restart") {
		t.Errorf("random holds need a note instead of the rule; got %q with the notes %q", r.Reason, r.Notes)
	}
}
