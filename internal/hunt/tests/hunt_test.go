package tests_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/hunt/random/roundrun"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const markup = "<script>alert(1)</script>"

// noVerdict stands for the anomalies of a run that is unknown.
const noVerdict = "?"

// nothingSucceeds stands for those of a run in which all operations fail.
const nothingSucceeds = "!"

// nodesDiffer stands for those of a run whose rounds have ended because its nodes differed.
const nodesDiffer = "~"

// warned stands for those of a valid run whose line of the log is a warning.
const warned = "^"

// unprivileged is an image with which runs with disk faults are refused.
const unprivileged = "unprivileged"

func onDisk(s nemesis.Step) bool {
	_, file := s.When.Trap()
	return file || s.Fault == "disk"
}

// pretend hunts for a number of runs without nodes. anomaly says what the run of a job shows: "", names, or
// names and a line of the log, separated by a colon. A name may end with a slash and a form. After a workload
// and "=", only that workload shows them. A semicolon begins another workload.
func pretend(t *testing.T, folder string, test spec.Test, o hunt.Options, runs int, anomaly func(job.Job) string) (hunt.Summary, error) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	lab := testlab.Lab()
	perform := func(_ context.Context, dir string, j job.Job, _ func(string)) (runner.Outcome, error) {
		if runs--; runs < 0 {
			stop()
			return runner.Outcome{}, nil
		}
		if j.Test().Image == unprivileged && has(j, onDisk) {
			return runner.Outcome{}, badinput.Errorf("no disk faults")
		}
		f, err := rundir.Create(dir, "x", "y", time.Now(), j.Test().Seed)
		if err != nil {
			return runner.Outcome{}, err
		}
		shown := anomaly(j)
		if !j.Several() {
			return store(f, j, shown, runs)
		}
		var all []rundir.Results
		for _, m := range j.Members() {
			own, err := f.CreateFor(m.Test().Workload)
			if err != nil {
				return runner.Outcome{}, err
			}
			o, err := store(own, m, shown, runs)
			if err != nil {
				return o, err
			}
			all = append(all, o.Results)
		}
		o, err := store(f, j, "", runs)
		o.Results = judge.Combine(j.Record(), all)
		return o, err
	}
	parts := spec.Parts{Systems: lab.Systems, Workloads: lab.Workloads, Faults: lab.Faults, Environments: lab.Environments}
	shrink := func(context.Context, string, runner.Outcome, job.Job, time.Duration) (string, error) {
		return "", errors.New("pretended runs are never smaller")
	}
	o.Shrink = cmp.Or(o.Shrink, -1)
	o.Stage = cmp.Or(o.Stage, hunt.StageRuns) // crash states would start real nodes
	return hunt.Run(ctx, search.Lab{Parts: parts, Session: runner.Session{Folder: folder}, Perform: perform, Shrink: shrink}, test, o)
}

// store writes the folder of a pretended run.
func store(f *rundir.Folder, j job.Job, shown string, runs int) (runner.Outcome, error) {
	record, results := j.Record(), judge.Unchecked(j.Record(), errors.New("pretended"))
	record.Calls = []rundir.Calls{{Op: "write", Path: "log", Count: 900}, {Op: "rename", Path: "snap.*", Count: 3}, {Op: "delete", Path: markup, Count: 30}}
	if !j.Environment().Images || j.Test().Image == unprivileged {
		record.Calls = nil
	}
	results.Verdict, results.Error, results.Reason, results.Ops.OK = checker.Valid, "", "", 100
	names, explain, _ := strings.Cut(shown, ":")
	if strings.Contains(names, "=") {
		_, own, _ := strings.Cut(";"+names, ";"+j.Test().Workload+"=")
		names, _, _ = strings.Cut(own, ";")
	}
	if names == nothingSucceeds {
		results.Ops.Total, results.Ops.OK, names = 100, 0, noVerdict
	}
	if names == warned {
		results.Warnings, names = []string{explain}, ""
	}
	if names == nodesDiffer {
		const why = "connected nodes kept returning different data"
		results.Rounds, names = []rundir.Round{{Differ: true, Stopped: why}}, noVerdict
		results.Reason = roundrun.EndedIn(1, why)
	}
	if names == noVerdict {
		results.Verdict, results.Reason, names = checker.Unknown, cmp.Or(results.Reason, "pretended"), ""
	}
	for name := range strings.FieldsSeq(names) {
		a := checker.Anomaly{Explain: explain + markup}
		if a.Name, a.Form, _ = strings.Cut(name, "/"); name == "no-recovery" {
			a.LogLine = explain[strings.LastIndex(explain, "\n")+1:]
		}
		results.Verdict, results.Anomalies = checker.Invalid, append(results.Anomalies, rundir.Anomaly{Anomaly: a})
	}
	plan, _ := j.Plan()
	j.About().Explain(&results, injected(j), []time.Duration{time.Second}) // each run has a fail-over
	for i, s := range plan.Steps {
		trap, _ := s.When.Trap()
		plan.Steps[i].Done = &nemesis.Report{Bit: true, Event: trap.Path}
	}
	log, err := f.NodeLog("n1", "server.log")
	if err != nil {
		return runner.Outcome{}, err
	}
	fmt.Fprintf(log, "run %d has started\n%s\n", runs, explain)
	if err := log.Close(); err != nil {
		return runner.Outcome{}, err
	}
	return runner.Outcome{Results: results, Folder: f.Path}, errors.Join(f.WriteTest(record), f.WritePlan(plan), f.WriteResults(results))
}

// injected returns a history in which all faults of a job take effect. Its operations are the triggers
// of etcd's known bugs: a compaction, and a transaction that is refused for its revision.
func injected(j job.Job) *history.History {
	h, _ := history.Of( // these events are well-formed
		history.Event{F: "compact"}, history.Event{Type: history.OK, F: "compact"},
		history.Event{F: "write"}, history.Event{Type: history.Fail, F: "write", Value: "compacted"},
	)
	plan, faults := j.Plan()
	for _, s := range plan.Steps {
		f, _ := nemesis.Find(faults, s.Fault)
		e := evidence.Event{ID: s.ID, Phase: evidence.Probe, Arg: s.Arg, Effect: f.Effect, TookEffect: true}
		h.Faults = append(h.Faults, history.Event{F: s.Fault, Time: s.At, Value: e.Value()})
	}
	return h
}

// says reports whether a finding's facts contain a text.
func says(f findings.Finding, text string) bool {
	return strings.Contains(strings.Join(f.Facts(), "\n"), text)
}

func has(j job.Job, fits func(nemesis.Step) bool) bool {
	plan, _ := j.Plan()
	return slices.ContainsFunc(plan.Steps, fits)
}

func TestKeepsToThePromise(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	s := examined(t, spec.Test{System: "zookeeper", Seed: 1}, hunt.Options{}, 30, func(j job.Job) string {
		_, values := j.System()
		register, registers := memberOf(j, "register")
		stale := registers && values["reads"] == "local" && register.Test().Options["level"] != "promised"
		_, fragile := memberOf(j, "cache-aside")
		outside := has(j, func(s nemesis.Step) bool { return s.Fault == "clock" || s.Arg == "bitflip" })
		if fragile || stale || outside {
			t.Errorf("ZooKeeper promises nothing for %v", j.Given().Args())
		}
		return ""
	})
	if s.Verdict != checker.Valid || len(s.Runs) != 30 {
		t.Errorf("%v: %v", s.Verdict, s.Reach())
	}
}

func TestAFailOverExplainsLostTransactions(t *testing.T) {
	t.Parallel()
	for anomaly, findings := range map[string]int{"G-single-realtime": 0, "G1b": 1} {
		test := spec.Test{System: "redis", Workload: "append", Options: map[string]string{"mode": "sentinel"}, Seed: 1}
		s, err := pretend(t, t.TempDir(), test, hunt.Options{}, 2, func(job.Job) string { return anomaly })
		if err != nil || len(s.Findings) != findings {
			t.Errorf("%s: %v, %v", anomaly, s.Outcomes, err)
		}
	}
}

func TestAWeakModeIsHeldToItsPromise(t *testing.T) {
	t.Parallel()
	s, err := pretend(t, t.TempDir(), spec.Test{System: "zookeeper", Workload: "register", Seed: 1}, hunt.Options{}, 30, func(j job.Job) string {
		return map[string]string{"promised": "stale-read"}[j.Test().Options["level"]]
	})
	if err != nil || len(s.Findings) == 0 || s.Outcomes["documented"] > 0 {
		t.Errorf("%v, %v", s.Outcomes, err)
	}
}

func TestAShortHuntHasEveryPattern(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	for seed := range uint64(3) {
		missing := map[string]func(nemesis.Step) bool{
			"a power cut while syncs hang": func(s nemesis.Step) bool { return s.Arg == "slow" && s.Until != nil },
			"a change of members":          func(s nemesis.Step) bool { return s.Fault == "member" },
			"many crashes":                 func(s nemesis.Step) bool { return s.When == nil && strings.HasSuffix(s.ID, "-5") },
		}
		_, err := pretend(t, t.TempDir(), spec.Test{System: "etcd", Workload: "set", Seed: seed}, hunt.Options{}, 25, func(j job.Job) string {
			maps.DeleteFunc(missing, func(_ string, fits func(nemesis.Step) bool) bool { return has(j, fits) })
			if has(j, func(s nemesis.Step) bool { return s.At+s.For > j.Test().Time }) {
				t.Errorf("a step ends after the run: %v", j.Given().Args())
			}
			return ""
		})
		if err != nil || len(missing) > 0 {
			t.Errorf("seed %d lacks %q: %v", seed, slices.Sorted(maps.Keys(missing)), err)
		}
	}
}

func TestSteersAwayFromAFinding(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	frequent := func(j job.Job) bool { return has(j, func(s nemesis.Step) bool { return s.Fault == "kill" }) }
	hits := map[bool]int{}
	for _, reported := range []bool{false, true} {
		s, err := pretend(t, t.TempDir(), spec.Test{System: "etcd", Workload: "register", Seed: 2}, hunt.Options{}, 60, func(j job.Job) string {
			if !frequent(j) {
				return ""
			}
			hits[reported]++
			return map[bool]string{true: "no-recovery"}[reported]
		})
		counted := 0 // without replays, runs whose other faults differ stay separate findings
		for _, f := range s.Findings {
			counted += f.Runs
		}
		if err != nil || reported && (counted == 0 || counted != hits[true]) {
			t.Errorf("%+v, %v", s.Findings, err)
		}
	}
	if 3*hits[true] > 2*hits[false] {
		t.Errorf("%d runs had the cause of the finding, and %d without the finding", hits[true], hits[false])
	}
}

func TestExaminesResumesAndMerges(t *testing.T) {
	t.Parallel()
	folder, test := t.TempDir(), spec.Test{System: "etcd", Version: "3.5.2", Workload: "register", Nemesis: "kill", Seed: 3}
	fixed := func(j job.Job) string { return map[string]string{"3.5.2": "diverged"}[j.Test().Version] }
	first, err := pretend(t, folder, test, hunt.Options{Shard: 1}, 3, fixed)
	if err != nil || !first.Interrupted || len(first.Findings) != 1 || first.Findings[0].Examined || len(first.Findings[0].Known) == 0 {
		t.Fatalf("%+v, %v", first, err)
	}
	journal, err := os.OpenFile(filepath.Join(first.Folder, "hunt.jsonl"), os.O_APPEND|os.O_WRONLY, 0)
	if _, errWrite := journal.WriteString(`{"run":{"numb`); errors.Join(err, errWrite, journal.Close()) != nil {
		t.Fatal(err, errWrite)
	}
	test.Seed = 4
	s, err := pretend(t, folder, test, hunt.Options{Shard: 1, Resume: true, Findings: 1, Against: "3.6.16"}, 99, fixed)
	if want := "not on 3.6.16: 0 of 3 replays."; err != nil || s.Folder != first.Folder || s.Findings[0].Runs != 3 || !says(s.Findings[0], want) {
		t.Fatalf("%+v, %v", s, err)
	}
	other, err := pretend(t, folder, test, hunt.Options{Shard: 2, Resume: true}, 2, fixed)
	merged, errMerge := hunt.Merge(s.Folder, other.Folder)
	if errors.Join(err, errMerge) != nil || len(merged.Findings) != 1 || merged.Findings[0].Runs != 5 || merged.Findings[0].Folder != s.Findings[0].Folder {
		t.Errorf("%+v, %v, %v", merged.Findings, err, errMerge)
	}
	if _, err := hunt.Merge(s.Folder, s.Folder); err == nil {
		t.Error("a hunt was counted twice")
	}
	var xml bytes.Buffer
	page, err := os.ReadFile(filepath.Join(s.Folder, "index.html"))
	if errors.Join(err, s.WriteJUnit(&xml)) != nil || bytes.Contains(append(page, xml.Bytes()...), []byte(markup)) || !strings.Contains(xml.String(), `failures="1"`) {
		t.Errorf("%v\n%s", err, &xml)
	}
}

// A harness on Kubernetes gets only the flags of a job.
func TestTheFlagsOfAReplayHaveItsFaultsAndVersion(t *testing.T) {
	t.Parallel()
	test := spec.Test{System: "etcd", Version: "3.5.2", Workload: "set", Nemesis: "kill", Seed: 1}
	s, err := pretend(t, t.TempDir(), test, hunt.Options{Findings: 1, Against: "3.6.16"}, 99, func(j job.Job) string {
		flags := strings.Join(j.Given().Args(), " ")
		return map[bool]string{true: "lost"}[regexp.MustCompile(`fault\W+kill`).MatchString(flags) && !strings.Contains(flags, "3.6.16")]
	})
	if want := "not on 3.6.16: 0 of 3 replays."; err != nil || len(s.Findings) != 1 || !says(s.Findings[0], want) {
		t.Errorf("%+v, %v", s.Findings, err)
	}
}

func TestFailedServersAreGroupedByTheirMessages(t *testing.T) {
	t.Parallel()
	runs, lines := 0, []string{
		"12:00:01 ERROR Peer - cannot load java.io.IOException: no snapshot 7",
		"12:00:09 ERROR Main - exiting java.io.IOException: no snapshot 12",
		"12:00:30 ERROR Peer - cannot load java.io.EOFException: null",
	}
	s, err := pretend(t, t.TempDir(), spec.Test{System: "zookeeper", Nemesis: "kill", Seed: 1}, hunt.Options{}, 6, func(job.Job) string {
		runs++
		return "no-recovery:" + lines[(runs-1)%len(lines)]
	})
	if err != nil || len(s.Findings) != 2 || s.Findings[0].Runs != 4 || s.Findings[1].Runs != 2 {
		t.Errorf("%+v, %v", s.Findings, err)
	}
}

func TestEveryFixedChoiceLeavesTestsThatCanRun(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	for _, test := range []spec.Test{
		{System: "etcd", Nodes: 1, Time: time.Second},
		{System: "etcd", Nodes: 7, Time: 2 * time.Second},
		{System: "zookeeper", Nodes: 2},
		{System: "redis", Options: map[string]string{"mode": "single"}},
		{System: "raft", On: "local"},
		{System: "redis", Workload: "cache-aside"},
	} {
		s, err := pretend(t, t.TempDir(), test, hunt.Options{}, 20, func(j job.Job) string {
			if test.On == "local" && has(j, onDisk) {
				t.Errorf("local nodes have no such faults: %s", j.Test().Plan)
			}
			return ""
		})
		if err != nil || len(s.Runs) != 20 {
			t.Errorf("%v: %d runs, %v", test.Args(), len(s.Runs), err)
		}
	}
}

func TestRefusedShapesLeaveTheOthersTheirTurns(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	s, err := pretend(t, t.TempDir(), spec.Test{System: "etcd", Image: unprivileged, Seed: 1}, hunt.Options{}, 30, func(job.Job) string { return "" })
	if err != nil || len(s.Runs) < 10 {
		t.Errorf("%d runs, %v", len(s.Runs), err)
	}
}

// An old bug loses deletes, and another one, which the next version has fixed, loses puts.
func TestAVariantTellsTwoBugsApart(t *testing.T) {
	t.Parallel()
	runs, withPut := 0, uint64(0)
	shows := func(j job.Job) string {
		if runs++; runs == 2 {
			withPut = j.Test().Seed
		}
		if j.Test().Version == "3.7.2" && j.Test().Seed == withPut {
			return "lost-event/put"
		}
		return "lost-event/delete"
	}
	folder, test := t.TempDir(), spec.Test{System: "etcd", Version: "3.7.2", Workload: "watch", Nemesis: "kill", Seed: 1}
	if _, err := pretend(t, folder, test, hunt.Options{Parallel: 1}, 6, shows); err != nil {
		t.Fatal(err)
	}
	s, err := pretend(t, folder, test, hunt.Options{Resume: true, Findings: 1, Against: "3.7.3"}, 99, shows)
	if err != nil || len(s.Findings) != 1 || len(s.Findings[0].Variants) != 1 {
		t.Fatalf("%+v, %v", s.Findings, err)
	}
	f, v := s.Findings[0], s.Findings[0].Variants[0]
	if !says(f, "also on 3.7.3: 3 of 3 replays.") || !strings.HasSuffix(v.Evidence(), "3 of them only in another form") {
		t.Errorf("the finding: %s\nits variant: %s", f.Facts(), v.Evidence())
	}
	page, err := os.ReadFile(filepath.Join(s.Folder, "index.html"))
	if _, errOpen := rundir.Open(f.Of(v)); errors.Join(err, errOpen) != nil || !bytes.Contains(page, []byte("1.2-lost-event/run/index.html")) {
		t.Errorf("%v, %v\n%s", err, errOpen, page)
	}
}

func TestANewFindingDoesNotHideAVariant(t *testing.T) {
	t.Parallel()
	shows, runs := []string{"lost-event/delete", "revision-conflict lost-event/put"}, 0
	test := spec.Test{System: "etcd", Workload: "watch", Nemesis: "kill", Seed: 1}
	s, err := pretend(t, t.TempDir(), test, hunt.Options{Parallel: 1}, len(shows), func(job.Job) string {
		runs++
		return shows[runs-1]
	})
	if err != nil {
		t.Fatal(err)
	}
	stored, err := hunt.Merge(s.Folder)
	for _, all := range [][]findings.Finding{s.Findings, stored.Findings} {
		if err != nil || len(all) != 2 || len(all[0].Variants) != 1 {
			t.Fatalf("%+v, %v", all, err)
		}
		for _, folder := range []string{all[0].Of(all[0].Variants[0]), all[1].Best()} {
			if _, err := rundir.Open(folder); err != nil {
				t.Error(err)
			}
		}
	}
}

func TestBadInputLeavesNothing(t *testing.T) {
	t.Parallel()
	for want, test := range map[string]spec.Test{
		"did you mean etcd": {System: "etdc"}, "did you mean lock": {System: "etcd", Workload: "lok"}, "did you mean kill": {System: "etcd", Nemesis: "kil"},
		"--seeds": {On: "sim"}, "its own nodes": {System: "redis", Addresses: "n1=127.0.0.1:1"}, "nosuch": {System: "etcd", Options: map[string]string{"nosuch": "1"}},
	} {
		folder := t.TempDir()
		_, err := pretend(t, folder, test, hunt.Options{}, 1, nil)
		if left, _ := os.ReadDir(folder); !errors.Is(err, badinput.Err) || !strings.Contains(err.Error(), want) || len(left) > 0 {
			t.Errorf("got %v and %v, want %q", err, left, want)
		}
	}
}
