package suites

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/suites/deployment"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// killedPrimary returns a valid run in which n1 is dead from the first second to the 21st, and `next` acknowledges
// a write at the 19th. If next is "", that write fails.
func killedPrimary(t *testing.T, next string) faultline.Run {
	t.Helper()
	const fault = `"process":-1,"f":"kill","value":{"id":"k","targets":["n1"],"bit":true,"phase":`
	outcome := `"ok","server":"` + next + `"`
	if next == "" {
		outcome = `"fail"`
	}
	lines := `{"index":0,"time":0,"type":"invoke","process":0,"f":"add","key":"k","value":1,"node":"n1"}
{"index":1,"time":1,"type":"ok","process":0,"f":"add","key":"k","value":1,"node":"n1"}
{"index":2,"time":1000000000,"type":"invoke",` + fault + `"start"}}
{"index":3,"time":1000000000,"type":"ok",` + fault + `"start"}}
{"index":4,"time":1000000000,"type":"ok",` + fault + `"probe"}}
{"index":5,"time":19000000000,"type":"invoke","process":0,"f":"add","key":"k","value":2,"node":"n3"}
{"index":6,"time":19000000001,"type":` + outcome + `,"process":0,"f":"add","key":"k","value":2,"node":"n3"}
{"index":7,"time":21000000000,"type":"ok",` + fault + `"heal"}}
`
	run := faultline.Run{Folder: t.TempDir()}
	run.Results = rundir.Results{Verdict: checker.Valid, Workloads: []rundir.WorkloadResult{{Workload: "set", Verdict: checker.Valid}}}
	dir := filepath.Join(run.Folder, rundir.WorkloadDir("set"))
	err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, rundir.HistoryFile), []byte(lines), 0o600))
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func TestAValidRunWithoutAFailoverFailsItsRow(t *testing.T) {
	accepted := deployment.Accepting(deployment.Risk{Situation: conffile.LeaderKilled, Damage: conffile.NoFailover})
	for name, c := range map[string]struct {
		splitVote    string
		known        deployment.Known
		next         []string
		result, note string
	}{
		"it fails over":          {"they wait", nil, []string{"n2"}, "PASS", "n2 took writes 18 s after n1 was lost."},
		"the first vote splits":  {"they wait", nil, []string{"", "n2"}, "PASS", "This is the second run."},
		"it never fails over":    {"they wait", nil, []string{"", ""}, "FAIL", "Two runs had this result"},
		"votes are soon retried": {"", nil, []string{""}, "FAIL", "No fail-over"},
		"the operator knows":     {"they wait", accepted, []string{""}, "KNOWN", "No fail-over"},
	} {
		subject := deployment.Subject{Servers: []string{"n1", "n2", "n3"}, Failover: 9 * time.Second}
		subject.About.SplitVote = c.splitVote
		killed := subject.Situations()[2]
		s := Suite{survey: &survey{situations: []deployment.Situation{killed}, known: c.known}}
		s.Cases = []Case{{Name: killed.Name, Of: 1, Need: 1, Expect: Expect{acceptance: &acceptance{killed, c.known}}}}
		runs := 0
		m := Sum(s, Execute(t.Context(), s, Options{Now: time.Now, Run: func(context.Context, faultline.Test) (faultline.Run, error) {
			runs++
			return killedPrimary(t, c.next[min(runs, len(c.next))-1]), nil
		}}))
		row := m.Report().Situations[0]
		if row.Result != c.result || runs != len(c.next) || !strings.Contains(strings.Join(row.Notes, " "), c.note) {
			t.Errorf("%s: got %+v after %d runs", name, row, runs)
		}
		if len(row.Risks) > 0 && row.Risks[0] != (RiskReport{Damage: "no fail-over", Accepted: c.known != nil}) {
			t.Errorf("%s: the risks are %+v", name, row.Risks)
		}
		if err := errors.Join(m.WriteText(io.Discard), m.WriteHTML(io.Discard), m.WriteMarkdown(io.Discard), WriteJUnit(io.Discard, m)); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestASlowStartOnAnOverloadedMachineHasNoVerdict(t *testing.T) {
	calm := deployment.Subject{Servers: []string{"n1"}}.Situations()[0]
	s := Suite{survey: &survey{situations: []deployment.Situation{calm}}}
	s.Cases = []Case{{Name: calm.Name, Of: 1, Need: 1, Expect: Expect{acceptance: &acceptance{situation: calm}}}}
	m := Sum(s, Execute(t.Context(), s, Options{Now: time.Now, Run: func(context.Context, faultline.Test) (faultline.Run, error) {
		err := errors.New("the nodes did not respond within 55s")
		results := rundir.Results{Verdict: checker.Unknown, Error: err.Error(), Load: &rundir.Load{Overloaded: true}}
		return faultline.Run{Folder: t.TempDir(), Results: results}, err
	}}))
	if row := m.Report().Situations[0]; m.State() != Undecided || !strings.Contains(strings.Join(row.Notes, " "), "the machine was overloaded") {
		t.Errorf("got %v with %+v", m.State(), row)
	}
	if err := errors.Join(m.WriteText(io.Discard), m.WriteHTML(io.Discard), WriteJUnit(io.Discard, m)); err != nil {
		t.Error(err)
	}
}

func TestTheResultNamesADifferenceAndItsFlag(t *testing.T) {
	subject := deployment.Subject{Servers: []string{"n1", "n2", "n3"}, Failover: 9 * time.Second}
	subject.About.Differences.Add(conffile.Difference{Kind: conffile.Machines, Text: "The test adds n3.", Supply: "Pass --nodes 2."})
	killed := subject.Situations()[2]
	s := Suite{survey: &survey{situations: []deployment.Situation{killed}, subject: subject}}
	s.Warnings = s.survey.differences()
	s.Cases = []Case{{Name: killed.Name, Of: 1, Need: 1, Expect: Expect{acceptance: &acceptance{situation: killed}}}}
	run := func(context.Context, faultline.Test) (faultline.Run, error) { return killedPrimary(t, "n2"), nil }
	m := Sum(s, Execute(t.Context(), s, Options{Now: time.Now, Run: run}))
	var text strings.Builder
	if err := m.WriteText(&text); err != nil {
		t.Fatal(err)
	}
	got := strings.Join(strings.Fields(text.String()), " ")
	if m.State() != Undecided || strings.Count(got, "Pass --nodes 2.") != 1 || !strings.Contains(got, "or add --accept machines.") {
		t.Errorf("got %s in\n%s", m.State(), text.String())
	}
}

func TestASuiteWhoseStartHasNoVerdictHasNone(t *testing.T) {
	subject := deployment.Subject{Servers: []string{"n1"}}
	subject.About.Differences.Add(conffile.Difference{Kind: conffile.Script, Text: "The script needs getent."})
	s := Suite{survey: &survey{situations: subject.Situations(), subject: subject}}
	s.Warnings = s.survey.differences()
	for _, situation := range s.survey.situations {
		s.Cases = append(s.Cases, Case{Name: situation.Name, Of: 1, Need: 1, Expect: Expect{acceptance: &acceptance{situation: situation}}})
	}
	exits := func(context.Context, faultline.Test) (faultline.Run, error) {
		run := faultline.Run{Folder: t.TempDir()}
		run.Results = rundir.Results{Verdict: checker.Unknown, Error: "n1 has exited"}
		return run, errors.New(run.Error)
	}
	m := Sum(s, Execute(t.Context(), s, Options{Now: time.Now, Run: exits}))
	if m.State() != Undecided || m.Cases[1].State != Skipped {
		t.Errorf("the suite is %s, and its second case %s", m.State(), m.Cases[1].State)
	}
}
