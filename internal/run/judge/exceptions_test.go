package judge

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/failover/safeguards"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/health/logs"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/judge/paths"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/recorded"
	"github.com/faultline-dev/faultline/internal/tests/timeline"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/cache"
	"github.com/faultline-dev/faultline/workloads/counter"
	"github.com/faultline-dev/faultline/workloads/queue"
	"github.com/faultline-dev/faultline/workloads/register"
)

// cutOff is a run in which n2 replaces n1.
const cutOff = "0-10 n2 follows n1; 10-20 partition n1; 12 promoted n2; 22-30 n1 follows n2;"

func level(t *testing.T, text string) checker.Guarantee {
	t.Helper()
	g, err := consistency.ParseLevel(text)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func evidenceOf(t *testing.T, text string) Evidence {
	t.Helper()
	h, seen := timeline.Parse(t, text)
	return Evidence{History: h, Test: rundir.Test{Nodes: timeline.Nodes(), Replication: &seen}}
}

// ofRedis returns a run of Redis with settings such as "mode=sentinel wait=1".
func ofRedis(t *testing.T, settings, text string) Evidence {
	t.Helper()
	e, system := evidenceOf(t, text), recorded.Redis()
	e.Test.System, e.Test.Options = system.Name, map[string]string{}
	for setting := range strings.FieldsSeq(settings) {
		name, value, _ := strings.Cut(setting, "=")
		e.Test.Options[name] = value
	}
	values := spec.Subset(system.Options, e.Test.Options)
	e.Test.About.Risks = job.Risks(system, "", values, "")
	e.Test.About.Safeguards = system.Guide.Safeguards(values)
	e.Test.Promise.Documented, _ = job.Documented(system, "register", values)
	return e
}

// ofFile returns a run of a system file. Its store does not survive a pause.
func ofFile(t *testing.T, promise, text string) Evidence {
	t.Helper()
	e := evidenceOf(t, text)
	e.Test.SystemFile = "store.yaml"
	e.Test.Promise.Documented = level(t, promise)
	fragile := clients.System{Promises: clients.Promises{Survives: []string{}}}
	e.Test.About.Risks = job.Admitted(fragile, e.Test.Promise.Documented, []string{"pause"})
	return e
}

// judged checks a run, and surveys its models.
func judged(t *testing.T, w workloads.Workload, e Evidence) rundir.Results {
	t.Helper()
	found := details{}
	e = e.withExceptionsInTime(t.Context())
	res, err := checkWithDetails(t.Context(), w, e, found)
	if err == nil {
		err = measure(t.Context(), w, e, &res, found)
	}
	if err != nil {
		t.Fatal(err)
	}
	return res
}

// classes returns the classes of a run's anomalies, in alphabetical order.
func classes(res rundir.Results) string {
	var all []string
	for _, c := range res.Classes {
		all = append(all, fmt.Sprint(c.Class))
	}
	slices.Sort(all)
	return strings.Join(slices.Compact(all), " ")
}

// expect checks the classes of a run, and that its promise has held unless it has a bug.
func expect(t *testing.T, w workloads.Workload, e Evidence, want string) {
	t.Helper()
	held := checker.Valid
	if strings.Contains(want, "bug") {
		held = checker.Invalid
	}
	res := judged(t, w, e)
	if classes(res) != want || res.Consistency.Held.Verdict != held {
		t.Errorf("got %v and %+v; want %q", res.Classes, res.Consistency.Held, want)
	}
	e.Test.Promise.Checked = e.Test.Promise.Documented
	res = judged(t, w, e)
	if res.Checks[0].Verdict != held || strings.Contains(classes(res), "documented") {
		t.Errorf("at the promised level: got %v with %v", res.Checks[0], res.Classes)
	}
	if res.Consistency.ByClient[consistency.Linearizable].Verdict != checker.Invalid {
		t.Error("the run counts as linearizable")
	}
}

func TestLagExplainsOnlyOldValues(t *testing.T) {
	const settings = "mode=replicated reads=replica"
	for text, want := range map[string]string{
		"2 n2 read k 0; 90 n2 read k 1":    "documented",
		"2 n2 read k 1000; 90 n2 read k 1": "bug",
		"2 n2 read k 0; 90 n2 read k 0":    "bug documented",
	} {
		expect(t, counter.Workload(), ofRedis(t, settings, "1 n1 add k 1;"+text), want)
	}
	for last, want := range map[string]string{"1": "documented", "null": "bug documented"} {
		e := ofRedis(t, settings, `1 n1 set k {"v":1}; 2 n2 get k null; 3 n2 get k 1; 90 n2 get k `+last)
		e.Test.Promise.NotEarly = true
		expect(t, cache.Workload(), e, want)
	}
}

func TestLagNeedsNoStoredPromise(t *testing.T) {
	const text = cutOff + "1 n1 add k 1; 2 n2 read k 0; 90 n2 read k 1"
	for _, promise := range []checker.Guarantee{{}, {Model: consistency.None}} {
		e := ofRedis(t, "mode=sentinel reads=replica", text)
		e.Test.Promise.Documented = promise
		if res := judged(t, counter.Workload(), e); classes(res) != "documented" || res.Warnings != nil {
			t.Errorf("%v: got %v with %q", promise, res.Classes, res.Warnings)
		}
	}
}

func TestWhatAPromiseWithUntilCovers(t *testing.T) {
	const crashed = "1 n1 write k 1; 10-15 kill n1;"
	for _, promise := range []string{"linearizable:until-crash", "eventual:durable:until-crash"} {
		expect(t, register.Workload(), ofFile(t, promise, crashed+"90 n1 read k null"), "documented")
		expect(t, register.Workload(), ofFile(t, promise, crashed+"50 n1 write k 2; 90 n1 read k 1"), "bug")
	}
	added := ofFile(t, "linearizable:until-crash", "1 n1 add k 1; 10-15 kill n1; 90 n1 read k 0")
	expect(t, counter.Workload(), added, "documented")
	const written = cutOff + "1 n1 write k 1; 11 n1 write k 2;"
	expect(t, register.Workload(), ofRedis(t, "mode=sentinel", written+"90 n2 read k 1"), "documented")
	expect(t, register.Workload(), ofRedis(t, "mode=sentinel", written+"90 n2 read k null"), "bug")
}

func TestARollbackCoversNoDamagedNode(t *testing.T) {
	for _, name := range []string{"replica-mismatch", "corruption", "wrong-reply-count", "panic"} {
		e := ofFile(t, "linearizable:until-crash", "1 n1 write k 1; 10-15 kill n1")
		e.History.Faults = append(e.History.Faults, faults.Violation(name, nil, ""))
		if res := judged(t, register.Workload(), e); classes(res) != "bug" {
			t.Errorf("got %v", res.Classes)
		}
	}
}

func TestTheFaultsOfARunDoNotExplainItsPreflight(t *testing.T) {
	for _, c := range [][3]string{
		{"", "2 pause n1; 3 kill n1", "bug"},
		{"partition", "2 partition n1; 3 kill n1", "bug"},
		{"pause", "2 pause n1", "documented"},
		{"partition", "3 kill n1", ""},
		{"", "2-3 pause n1; 4 n1 read k null", "documented"}, // the run has an anomaly of its own
	} {
		e := ofFile(t, "linearizable:until-crash", "1 n1 write k 1;"+c[1])
		found := rundir.PreflightAnomaly{Name: "stale-read", Fault: c[0]}
		e.Test.Preflight = &rundir.Preflight{Anomalies: []rundir.PreflightAnomaly{found}}
		if res := judged(t, register.Workload(), e); classes(res) != c[2] {
			t.Errorf("%q: got %v", c, res.Classes)
		}
	}
}

func TestLastingDamageCountsWhileItKeepsShowing(t *testing.T) {
	for _, c := range []struct {
		seconds []int
		untimed bool // the run also has an anomaly whose time is unknown
		want    string
	}{
		{[]int{15, 30, 45, 60}, false, "documented"},
		{[]int{15, 60}, false, "bug documented"},
		{[]int{30, 45}, false, "bug"},
		{[]int{60}, true, "bug documented"},
	} {
		entries := []string{"1-2 pause n1"}
		for _, at := range c.seconds {
			entries = append(entries, fmt.Sprintf("%d n1 write k%[1]d 1; %[1]d.5 n1 read k%[1]d null", at))
		}
		e := ofFile(t, "linearizable", strings.Join(entries, ";"))
		if c.untimed {
			e.Logs = []logs.Log{{Node: "n1", Reader: strings.NewReader("panic: oh\n")}}
		}
		if res := judged(t, register.Workload(), e); classes(res) != c.want {
			t.Errorf("%+v: got %v", c, res.Classes)
		}
	}
}

func TestWhatShowsAFailover(t *testing.T) {
	logged := []paths.Line{{Node: "n3", At: 15 * time.Second}}
	for _, c := range []struct {
		change func(*Evidence)
		want   string
	}{
		{func(*Evidence) {}, "the fail-over to n2"},
		{func(e *Evidence) { e.Failovers = logged }, "the fail-over to n3"},
		{func(e *Evidence) { e.Failovers = logged[:0] }, ""},
		{func(e *Evidence) { e.Test.Replication = nil }, "a possible fail-over"},
		{func(e *Evidence) { e.Test.Replication, e.Test.Failovers = nil, new(1) }, "a possible fail-over"},
		{func(e *Evidence) { e.Test.Replication, e.Test.Failovers = nil, new(0) }, ""},
	} {
		e := ofFile(t, "linearizable:until-failover", cutOff+"1 n1 write k 1")
		e.Test.Promise.Checked = e.Test.Promise.Documented
		c.change(&e)
		res := judged(t, register.Workload(), e)
		ended := res.Consistency.Level.Until != ""
		if ended != (c.want != "") || !strings.Contains(fmt.Sprint(res.Rollbacks), c.want) {
			t.Errorf("got %v at %v; want %q", res.Rollbacks, res.Consistency.Level, c.want)
		}
		if got := classified(register.Workload(), e).Failovers; (got == nil) != (e.Failovers == nil) {
			t.Errorf("%q: got the times %v", c.want, got)
		}
	}
}

func TestHowFarBackALevelLetsACrashReach(t *testing.T) {
	for name, c := range map[string]struct {
		change func(*rundir.Test)
		from   time.Duration
	}{
		"the promise":      {func(*rundir.Test) {}, 7 * time.Second},
		"a busy machine":   {func(x *rundir.Test) { x.Load = &rundir.Load{Overloaded: true} }, time.Second},
		"another event":    {func(x *rundir.Test) { x.Promise.Checked.Until = "failover" }, 0},
		"unrecorded risks": {func(x *rundir.Test) { x.About.LacksRisks = true }, 0},
		"only a known bug": {func(x *rundir.Test) {
			x.About.Risks = []rundir.Risk{{Bug: true, Bound: cause.Bound{RollsBack: true, Within: time.Second}}}
		}, 0},
	} {
		e := ofRedis(t, "mode=single", "9 n1 write k 1; 10-15 kill n1")
		if res := judged(t, register.Workload(), e); res.Rollbacks != nil {
			t.Errorf("nothing rests on %v", res.Rollbacks)
		}
		e.Test.Promise.Checked = e.Test.Promise.Documented
		c.change(&e.Test)
		res := judged(t, register.Workload(), e)
		warned := strings.Contains(fmt.Sprint(res.Warnings), "have survived was not checked")
		if len(res.Rollbacks) != 1 || res.Rollbacks[0].Windows[0].From != c.from || warned != (c.from == 0) {
			t.Errorf("%s: got %v with %q", name, res.Rollbacks, res.Warnings)
		}
	}
}

func TestSafeguardsNeedToKnowTheServer(t *testing.T) {
	for _, c := range []struct {
		settings, file, client, model string
		want                          bool
	}{
		{settings: "wait=1", want: true},
		{settings: "wait=0"},
		{settings: "wait=1", file: "store.yaml"},
		{settings: "wait=1", client: "app"},
		{settings: "wait=1", model: "cache-aside"},
	} {
		e := ofRedis(t, "mode=sentinel "+c.settings, cutOff+"11 n1 write k 1")
		e.Test.SystemFile, e.Test.Client, e.Test.Model = c.file, c.client, c.model
		all := e.checkers(register.Workload())
		checked := all[len(all)-1].Name() == safeguards.Name
		found := FirstAnomaly(t.Context(), register.Workload(), e)
		if checked != c.want || (found == safeguards.Anomaly) != c.want {
			t.Errorf("%+v: got %q", c, found)
		}
	}
}

func TestWhichRunsGetASecondCheck(t *testing.T) {
	const (
		stale     = "1 n1 write k 1; 2 n1 read k null; 90 n2 read k 1"
		reordered = "1 n1 enqueue k 1; 2 n1 enqueue k 2; 3 n1 dequeue k 2; 4 n1 dequeue k 1; 90 n2 dequeue k null"
	)
	own := workloads.Workload{Check: register.Workload().Check}
	for name, c := range map[string]struct {
		w                   workloads.Workload
		text, level, client string
		remains             bool
	}{
		"a register":      {register.Workload(), cutOff + stale, "linearizable", "", true},
		"no rollback":     {register.Workload(), stale, "linearizable", "", false},
		"a program":       {register.Workload(), cutOff + stale, "linearizable", "app", false},
		"an own workload": {own, cutOff + stale, "linearizable", "", false},
		"a queue":         {queue.Workload(), cutOff + reordered, "linearizable", "", true},
		"a weak queue":    {queue.Workload(), cutOff + reordered, "eventual", "", false},
	} {
		e := ofRedis(t, "mode=sentinel", c.text)
		e.Test.Model, e.Test.Client, e.Test.Promise.Checked = c.w.Name, c.client, level(t, c.level)
		r := e.withExceptions().remaining(t.Context(), c.w)
		if (len(r.Anomalies) > 0) != c.remains || r.Verdict != checker.Valid || r.Notes != nil {
			t.Errorf("%s: got %v with %q", name, r, r.Notes)
		}
	}
}

func TestTheSecondCheckSaysWhatRollbacksHaveHidden(t *testing.T) {
	for text, notes := range map[string]int{cutOff: 1, "": 0} {
		e := ofRedis(t, "mode=sentinel reads=replica", text+"1 n1 write k 1").withExceptions()
		if r := e.remaining(t.Context(), register.Workload()); len(r.Notes) != notes {
			t.Errorf("%q: got %q", text, r.Notes)
		}
	}
}

func TestARunWithoutBoundsHasNoBugAndIsNotValid(t *testing.T) {
	e := ofRedis(t, "mode=sentinel", cutOff+"1 n1 write k 1; 90 n2 read k null")
	e.Test.Promise.Checked = e.Test.Promise.Documented
	res, err := checkWithDetails(t.Context(), register.Workload(), e.withoutBounds(boundsTooSlow), details{})
	if err != nil || res.Verdict != checker.Unknown || res.Reason != boundsTooSlow {
		t.Errorf("got %v, %q, %v", res.Verdict, res.Reason, err)
	}
}

func TestWhichRunsAllowOldReads(t *testing.T) {
	if !ofFile(t, "eventual", "").allowsOldReads() || !ofRedis(t, "reads=replica", "").allowsOldReads() {
		t.Error("a system file or a replica may return old values")
	}
}

func TestAWeakQueueIsJudgedOnlyAtItsEnd(t *testing.T) {
	e := Evidence{Test: rundir.Test{Model: "queue"}}
	for name, want := range map[string]bool{"linearizable": false, "eventual": true} {
		if got := e.remainder(queue.Workload(), level(t, name), nil).NeedsEnd; got != want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
