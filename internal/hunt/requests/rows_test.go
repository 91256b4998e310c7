package requests

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenario"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
	"github.com/faultline-dev/faultline/workloads"
)

func request(op, name string) intercept.Entry {
	return intercept.Entry{Message: wire.Message{Kind: wire.Request, Name: name, Text: name}, Op: op, Count: 1, Answered: true}
}

// lockSearch has recorded a lock that sends SET, GET and DEL, and returns all its single faults.
func lockSearch() (*programSearch, []*attempt) {
	s := &programSearch{program: "lock", timeout: time.Second, workload: &workloads.Instance{Lease: 2 * time.Second}}
	s.schedules = newSchedules()
	s.usual = map[string][]intercept.Entry{"free": {request("acquire", "SET"), request("release", "GET"), request("release", "DEL")}}
	baseline := s.add(noFaults, []faultCase{{scenario: scenario.Scenario{Name: "free", Holds: true}}})
	return s, s.add(singleFaults, s.singles(baseline))
}

func TestEveryRequestMeetsEverySituationOfClients(t *testing.T) {
	s, singles := lockSearch()
	met, plans := map[string][]string{}, map[string]bool{}
	for _, a := range singles {
		name, situation := a.injections[0].message.Name, a.situation(s.program)
		if !slices.Contains(met[name], situation) {
			met[name] = append(met[name], situation)
		}
		if plans[a.plan()] || a.mainFault() == "" || s.tests(a)[0] != situation {
			t.Errorf("%v is tried twice, or tests nothing", a.faultCase)
		}
		plans[a.plan()] = true
	}
	for _, name := range []string{"SET", "GET", "DEL"} {
		if len(met[name]) != 3 {
			t.Errorf("%s meets only %q", name, met[name])
		}
	}
}

func TestOnlyHarmlessFaultsGetASecond(t *testing.T) {
	s, singles := lockSearch()
	lost, retry := request("acquire", "SET"), request("acquire", "EXISTS")
	lost.Note = "the reply is lost"
	for i, outcome := range []verdict.Outcome{verdict.Violated, verdict.Undecided, verdict.Passed} {
		singles[i].result.Case.Outcome, singles[i].Messages = outcome, []intercept.Entry{lost, retry, request("release", "DEL")}
	}
	retries, pairs := s.seconds(singles)
	if len(retries) == 0 || len(pairs) != len(retries) {
		t.Fatalf("%d retries, and %d pairs", len(retries), len(pairs))
	}
	for _, c := range retries {
		if c.injections[0].variant != singles[2].injections[0].variant || c.injections[1].message.Name != "EXISTS" {
			t.Errorf("tried %v", c)
		}
	}
}

// A fail-over gives two holders although the lease has most of its time left.
func TestARandomRunUpdatesBothTables(t *testing.T) {
	example := rundir.Anomaly{Anomaly: checker.Anomaly{Key: "k", Time: time.Second}}
	paused := rundir.Fault{Fault: "pause", Targets: []string{"clients"}, Bit: true}
	run := rundir.Results{Workload: "lock", Faults: []rundir.Fault{paused, {Fault: "kill", Bit: true, Start: time.Minute}}}
	for limitation, want := range map[string][]string{
		guarantee.Failover: {serversFail, guarantee.InFailover, guarantee.WithinLease},
		guarantee.LeaseEnd: {holderStalls, guarantee.PausedHolder},
		"":                 {holderStalls, guarantee.WithinLease},
	} {
		got := RowsOfRun(findings.Occurrence{Anomaly: locks.DoubleHold, Limitation: limitation, Example: example}, run, nil)
		if !slices.Equal(slices.Compact(got), want) {
			t.Errorf("%q violates %q", limitation, got)
		}
	}
	if got := RowsOfRun(findings.Occurrence{Anomaly: "no-recovery"}, run, nil); !slices.Equal(got, []string{serversRestart}) {
		t.Errorf("a failed server violates %q", got)
	}
}

func TestTwoHoldersAreBlamedOnTheLastExecutedRequest(t *testing.T) {
	_, singles := lockSearch()
	o := findings.Occurrence{Anomaly: locks.DoubleHold, Example: rundir.Anomaly{Anomaly: checker.Anomaly{Time: 5}}}
	outcome := &rundir.ScenarioOutcome{Answered: []rundir.AnsweredRequest{
		{Op: locks.Acquire, Answered: 1}, {Op: locks.Release, Answered: 4}, {Op: locks.Acquire, Answered: 6},
	}}
	for _, a := range singles { // wherever the fault was
		if got := a.operationOf(o, outcome); got != locks.Release {
			t.Fatalf("%v: %q", a.faultCase, got)
		}
	}
}

func TestTheGuaranteesFollowTheConclusion(t *testing.T) {
	proved := findings.Finding{Folder: "1", Class: anomaly.Bug, Guarantee: guarantee.FreeAgain, Scenario: &findings.Scenario{}}
	once := proved
	once.Folder, once.Guarantee, once.Replays = "2", guarantee.WithinLease, findings.Recurrence{Tries: 3}
	r := Concluded(Report{}, verdict.Conclusion{Rows: []verdict.RowAnswer{
		{Table: Situations, Name: withoutFaults, Answer: verdict.Safe},
		{Table: Guarantees, Name: guarantee.WithoutFaults, Answer: verdict.Safe},
		{Table: Guarantees, Name: guarantee.FreeAgain, Answer: verdict.Bug, Findings: []string{"1"}},
		{Table: Guarantees, Name: guarantee.WithinLease, Answer: verdict.Bug, Findings: []string{"2"}},
		{Table: Guarantees, Name: guarantee.InRestart, Answer: verdict.NotTested},
	}}, []findings.Finding{proved, once})
	var got []Answer
	for _, g := range r.Guarantees {
		got = append(got, g.Answer)
	}
	if !slices.Equal(got, []Answer{Yes, Mistake, Unclear, NotTested}) || r.Guarantees[1].Proof == nil || r.Guarantees[2].Proof == nil {
		t.Errorf("%+v", r.Guarantees)
	}
}

func TestSituationAfterAFault(t *testing.T) {
	disk := func(variant string) rundir.Fault {
		return rundir.Fault{Fault: "disk", Evidence: evidence.Facts{Disk: variant}.Into(nil)}
	}
	for want, faults := range map[string][]rundir.Fault{
		serversRestart: {{Fault: "erase"}, {Fault: "upgrade"}, {Fault: "drain"}, {Fault: "member"}, disk("torn")},
		serversStall:   {{Fault: "partition"}, {Fault: "mine"}, disk("slow")},
		serversFail:    {{Fault: "admin", Task: "failover"}},
		withoutFaults:  {{Fault: "admin", Task: "save"}},
		clientDies:     {{Fault: "client", Task: "kill"}, {Fault: "request", Task: "kill-client"}},
		holderStalls:   {{Fault: "client", Task: "cut"}},
	} {
		for _, f := range faults {
			f.Bit = true
			if got := program("lock").situationBefore(0, []rundir.Fault{f}); got != want {
				t.Errorf("after %+v: %q, expected %q", f, got, want)
			}
		}
	}
}

func TestOnlyAProgramThatCancelsHasACallerThatGivesUp(t *testing.T) {
	for cancels, want := range map[bool]int{false: 0, true: 6} { // before and after each of three requests
		s, _ := lockSearch()
		s.cancels, s.usual["free"] = cancels, append(s.usual["free"], request(nemesis.InBackground, "PEXPIRE"))
		got := slices.DeleteFunc(s.singles(s.attempts[:1]), func(c faultCase) bool { return c.situation(s.program) != callerGivesUp })
		if len(got) != want || slices.Contains(s.situations(), callerGivesUp) != cancels {
			t.Errorf("cancels: %t; got %v in %q", cancels, got, s.situations())
		}
	}
}

func TestEachAnswerOfAHandshakeIsLateAndLost(t *testing.T) {
	s, _ := lockSearch()
	baseline := s.attempts[0]
	baseline.scenario.Reconnects, baseline.HandshakeAnswers = true, 2
	cases := s.handshakes([]*attempt{baseline})
	const want = `{scenario: free, steps: [{fault: "request:reset", when: {request: "SET", op: acquire}, for: 10ms}, ` +
		`{fault: "request:hold", when: {reply: "handshake", op: acquire, count: 2}, until: {returned: true}, for: 6s}]}`
	if len(cases) != 4 || cases[2].plan() != want {
		t.Errorf("got %v", cases)
	}
}
