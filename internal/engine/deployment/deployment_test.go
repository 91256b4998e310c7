package deployment

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/internal/facts/guarantee"
	"github.com/faultline-dev/faultline/rundir"
)

// showing returns the results of a run with one kind of anomaly in one workload. Explanations make it documented.
func showing(workload, name string, why ...rundir.Explanation) rundir.Results {
	class := rundir.ClassCount{Anomaly: name, Class: anomaly.Bug}
	a := rundir.Anomaly{Anomaly: checker.Anomaly{Name: name}, Workload: workload}
	for i := range why {
		why[i].Anomaly, class.Class, a.Cause = name, anomaly.Documented, why[i].Cause
	}
	own := rundir.WorkloadResult{Workload: workload, Verdict: checker.Invalid, Classes: []rundir.ClassCount{class}}
	return rundir.Results{
		Verdict: checker.Invalid, Nodes: 3, Classes: own.Classes, Explanations: why, Anomalies: []rundir.Anomaly{a},
		Workloads: []rundir.WorkloadResult{own},
	}
}

func unsynced() rundir.Explanation {
	return rundir.Explanation{Settings: "fsync=no", Text: "It does not sync."}
}

func leaseEnd() rundir.Explanation { return rundir.Explanation{Cause: guarantee.LeaseEnd} }

func TestAnAcceptedRiskCoversNoOther(t *testing.T) {
	known := Known{}.With(RisksIn("a power cut", showing("set", "lost", unsynced()))...)
	known = known.With(RisksIn("a restart", showing("set", "no-recovery"))...)
	for name, c := range map[string]struct {
		situation string
		run       rundir.Results
		fresh     int
	}{
		"the same cause elsewhere":  {"a restart", showing("register", "stale-read", unsynced()), 0},
		"a loss without that cause": {"a power cut", showing("set", "lost"), 1},
		"a further cause":           {"a power cut", showing("set", "lost", unsynced(), rundir.Explanation{Settings: "evicts=all"}), 1},
		"the same damage":           {"a restart", showing("set", "no-recovery"), 0},
		"that damage elsewhere":     {"a power cut", showing("set", "no-recovery"), 1},
		"other damage there":        {"a restart", showing("set", "lost"), 1},
		"a lease that has ended":    {"a restart", showing("lock", "double-hold", leaseEnd()), 0},
	} {
		if got := known.New(c.situation, c.run); len(got) != c.fresh {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}

func readKnown(t *testing.T, text string) (Known, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), KnownFile)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return ReadKnown(path)
}

func TestTheFileOfRisksIsReadAsItWasWritten(t *testing.T) {
	for _, k := range []Known{nil, {{Cause: "mode=sentinel", Note: `a "b": c`}, {Situation: Calm, Damage: longOutage, Note: "“d”"}}} {
		var b strings.Builder
		if err := k.Write(&b); err != nil {
			t.Fatal(err)
		}
		if got, err := readKnown(t, "\ufeff"+strings.ReplaceAll(b.String(), "\n", "\r\n")); err != nil || !reflect.DeepEqual(got, k) {
			t.Errorf("got %+v, %v from\n%s", got, err, b.String())
		}
	}
}

func TestAMistakeInTheFileOfRisksHasItsLine(t *testing.T) {
	for text, want := range map[string]string{
		"- cause: a\n- note: b":             "expected either a cause or a situation",
		"- situation: a\n  damage: outrage": "did you mean outage?",
		"- cause: a\n  why: b":              `"why"`,
	} {
		if _, err := readKnown(t, text); err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), KnownFile+":") {
			t.Errorf("%q: got %v", text, err)
		}
	}
}

func TestACellSaysWhatItsWorkloadHasLost(t *testing.T) {
	unknown := rundir.Results{Workloads: []rundir.WorkloadResult{{Workload: "lock", Verdict: checker.Unknown}}}
	for _, c := range []struct {
		run  rundir.Results
		want Cell
	}{
		{showing("lock", "double-hold"), Cell{"two holders", true, "lock"}},
		{showing("lock", "double-hold", unsynced(), leaseEnd()), Cell{"two holders", true, "lock"}},
		{showing("lock", "double-hold", leaseEnd()), Cell{Text: "lease ended"}},
		{showing("lock", "no-recovery"), Cell{Text: kept}},
		{showing("set", "lost"), Cell{Text: absent}},
		{unknown, Cell{Text: undecided}},
	} {
		if got := cellOf(c.run, "lock"); got != c.want {
			t.Errorf("%+v: got %+v", c.run.Explanations, got)
		}
	}
	if got := redundancyOf(showing("set", "no-recovery")); !got.Bad {
		t.Errorf("a node that stays away: got %+v", got)
	}
}

func TestAnOutageLastsUntilTheNextWriteOrTheLastTry(t *testing.T) {
	for want, outcomes := range map[time.Duration][]history.Type{
		time.Second:     {history.OK, history.OK, history.OK},
		3 * time.Second: {history.OK, history.Fail, history.Fail, history.OK},
		2 * time.Second: {history.OK, history.OK, history.Fail, history.Fail},
	} {
		var events []history.Event
		for i, outcome := range outcomes {
			e := history.Event{F: "add", Key: "k", Value: int64(i), Time: time.Duration(i) * time.Second, Type: history.Invoke}
			events = append(events, e)
			e.Type = outcome
			events = append(events, e)
		}
		h, err := history.Of(events...)
		if err != nil {
			t.Fatal(err)
		}
		if got := longestGap(h, nil); got != want {
			t.Errorf("%v: got %v", outcomes, got)
		}
	}
}

func TestAnOutageWithoutAVerdictIsExaminedButIsNoRisk(t *testing.T) {
	for atMost, want := range map[time.Duration]int{time.Minute: 1, time.Second: 0} {
		r := rundir.Results{Verdict: checker.Unknown, Outages: &rundir.Outages{AtMost: atMost, Limit: 10 * time.Second}}
		if got := Known(nil).Suspected("a kill", r); len(got) != want || len(Known(nil).New("a kill", r)) > 0 {
			t.Errorf("%v: got %+v", atMost, got)
		}
	}
}

func TestARestartLastsUntilLostSessionsHaveExpired(t *testing.T) {
	s := Subject{Servers: []string{"n1", "n2", "n3"}, Workloads: Workloads()}
	s.About.Session, s.About.EmptyDisk.Fault = 10*time.Second, "erase"
	var long []string
	for _, situation := range s.Situations() {
		if strings.Contains(situation.Test.Plan, "for: 17s") {
			long = append(long, situation.Name)
		}
	}
	if got := strings.Join(long, "; "); got != "the leader restarts at once; a node loses its disk" {
		t.Errorf("these situations outlast a session: %q", got)
	}
}
