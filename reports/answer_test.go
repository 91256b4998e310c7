package reports

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/coverage/advice"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
)

func readSynth(t *testing.T, shape func(*synthetic.Run, *rundir.Results)) Source {
	t.Helper()
	s, err := Read(synthetic.Folder(t, 400, shape))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func textOf(t *testing.T, s Source, o TextOptions) string {
	t.Helper()
	var b strings.Builder
	if err := Text(&b, s.Results, s.History, o); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

// everything returns the brief text, the full text and the page, each with single spaces between its words.
func everything(t *testing.T, s Source) map[string]string {
	t.Helper()
	var page strings.Builder
	if err := WriteHTML(&page, s); err != nil {
		t.Fatal(err)
	}
	shown, _, _ := strings.Cut(page.String(), "</main>") // the timeline's data and script follow
	all := map[string]string{
		"brief text": textOf(t, s, TextOptions{Width: 100, Brief: true}),
		"full text":  textOf(t, s, TextOptions{}),
		"page":       shown,
	}
	for name, text := range all {
		all[name] = strings.Join(strings.Fields(text), " ")
	}
	return all
}

func TestEachOutputSaysWhatThePowerCutsNeed(t *testing.T) {
	t.Parallel()
	s := readSynth(t, func(s *synthetic.Run, r *rundir.Results) {
		synthetic.StaleRead(s, r)
		s.Fault(91, "disk", 0.01, 0.02, []any{"n1"}, map[string]any{"disk": "torn", "needs": "xfs"})
		s.Fault(92, "disk", 0.03, 0.04, []any{"n1"}, map[string]any{"disk": "torn", "needs": "ext4"})
	})
	for name, text := range everything(t, s) {
		if !strings.Contains(text, "needs a power cut on XFS; default ext4 prevents it.") {
			t.Errorf("the %s does not name the file system:\n%s", name, text)
		}
	}
}

// documented turns the stale read of a run into documented behaviour of a system that promises less.
func documented(r *rundir.Results) {
	r.Anomalies[0].Class = anomaly.Documented
	r.Classes = []rundir.ClassCount{{Anomaly: "stale-read", Class: anomaly.Documented, Count: 1}}
	r.Explanations = []rundir.Explanation{{Anomaly: "stale-read", Text: "A server answers reads from its own data."}}
	r.Consistency = &rundir.Consistency{
		Level:    checker.Guarantee{Model: consistency.Linearizable},
		Promised: &checker.Guarantee{Model: consistency.Sequential},
		Held:     consistency.Outcome{Verdict: checker.Valid},
	}
}

func TestBriefTextFitsOneScreen(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("many words ", 300)
	for name, shape := range synthetic.Situations() {
		s := readSynth(t, shape)
		s.Results.BugDoc, s.Results.Warnings = long, slices.Repeat([]string{long}, 9)
		for i := range s.Results.Anomalies {
			s.Results.Anomalies[i].Explain += long
		}
		for _, width := range []int{60, 80, 120} {
			text := textOf(t, s, TextOptions{Width: width, Brief: true, Folder: "runs/x"})
			lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")
			tooWide := func(line string) bool { return utf8.RuneCountInString(line) >= width }
			if len(lines) > briefLines || slices.ContainsFunc(lines, tooWide) {
				t.Errorf("%s does not fit %d columns and %d lines:\n%s", name, width, briefLines, text)
			}
			ending := text[strings.LastIndex(text, "\n\n")+1:]
			_, afterVerdict, found := strings.Cut(ending, Sentence(s.Results)[:12])
			if !found || !strings.Contains(afterVerdict, "report:    runs/x/index.html") {
				t.Errorf("%s does not end with the verdict and the report:\n%s", name, text)
			}
			if s.Results.Verdict == checker.Invalid && !strings.HasPrefix(text, "what happened") && width > 60 {
				t.Errorf("%s does not begin with its story:\n%s", name, text)
			}
		}
	}
}

func TestLongScenarioKeepsItsEnd(t *testing.T) {
	t.Parallel()
	s := readSynth(t, func(s *synthetic.Run, r *rundir.Results) {
		synthetic.DoubleHold(s, r)
		for i := range 100 { // requests that differ, since the diagram folds loops
			request := "GET " + strings.Repeat("k", i+1)
			r.Exchanges = append(r.Exchanges, rundir.Exchange{Client: "A", Request: request, Reply: "1"})
		}
		r.Exchanges[99].Request = "DEL k"
	})
	text := textOf(t, s, TextOptions{Width: 100, Brief: true})
	if strings.Count(text, "\n") > briefLines || !strings.Contains(text, "DEL k") || !strings.Contains(text, "…") {
		t.Error(text)
	}
	full := textOf(t, s, TextOptions{})
	if !strings.Contains(full, "Client C acquires") || strings.Contains(full, "client 2") {
		t.Errorf("the clients of a scenario have letters:\n%s", full)
	}
}

func TestFullTextHasTheVerdictOnceAtItsEnd(t *testing.T) {
	t.Parallel()
	for name, shape := range synthetic.Situations() {
		s := readSynth(t, shape)
		text := textOf(t, s, TextOptions{})
		if sentence := Sentence(forReaders(s.Results, s.History)); !strings.HasSuffix(text, "  "+sentence+"\n") || strings.Count(text, sentence) != 1 {
			t.Errorf("%s:\n%s", name, text)
		}
	}
}

func TestDocumentedBehaviourSaysWhatHeld(t *testing.T) {
	t.Parallel()
	s := readSynth(t, synthetic.StaleRead)
	documented(&s.Results)
	s.Results.Power.Missing = []string{"run longer"}
	for name, text := range everything(t, s) {
		text, _, _ = strings.Cut(text, `<section class="story"`) // on the page, all this stands above the story
		for _, want := range []string{
			"This is documented behaviour.", "from its own data.",
			"sequential consistency, and that held.", "--level promised",
		} {
			if !strings.Contains(text, want) {
				t.Errorf("the %s lacks %q", name, want)
			}
		}
	}
	for name, text := range everything(t, s) {
		if strings.Contains(text, "run longer") {
			t.Errorf("the %s asks for more coverage after an anomaly", name)
		}
	}
}

func TestEveryResultSaysThatTheMachineWasOverloaded(t *testing.T) {
	t.Parallel()
	for _, shape := range []func(*synthetic.Run, *rundir.Results){nil, synthetic.StaleRead, synthetic.DidNotBite} {
		s := readSynth(t, shape)
		s.Results.Load = &rundir.Load{WaitingPercent: 99, Overloaded: true}
		for name, text := range everything(t, s) {
			if !strings.Contains(text, "The machine was overloaded") {
				t.Errorf("the %s of a run that is %v does not say so", name, s.Results.Verdict)
			}
		}
	}
}

func TestNextStep(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*rundir.Results){
		"use `--level promised`": func(*rundir.Results) {},
		"test other settings":    func(r *rundir.Results) { r.Consistency.Held.Verdict = checker.Invalid },
		"refuse writes with an old fencing token": func(r *rundir.Results) {
			r.Client, r.Anomalies[0].Cause = "./lock", guarantee.LeaseEnd
		},
		"Upgrade to 3.7.0.": func(r *rundir.Results) {
			r.Anomalies[0].Class, r.Explanations[0].Bug, r.Explanations[0].Fixed = anomaly.KnownBug, true, "3.7.0"
		},
		"ten times the `--rate`": func(r *rundir.Results) {
			r.Verdict, r.Power.Missing = checker.Unknown, []string{"3 reads succeeded: " + advice.HigherRate}
		},
		"we know of no issue":       func(r *rundir.Results) { r.Anomalies[0].Class = anomaly.KnownBug },
		"list anomalies stale-read": func(r *rundir.Results) { r.Anomalies[0].Class = anomaly.Bug },
		"`faultline hunt`, with the same `--system` and `--client`": func(r *rundir.Results) {
			r.Client, r.Workload, r.Anomalies[0].Class = "./lock", "lock", anomaly.Bug
		},
		"finds out what it needs": func(r *rundir.Results) { // a hunt has no scenarios for the requests of a bank
			r.Client, r.Workload, r.Anomalies[0].Class = "./bank", "bank", anomaly.Bug
		},
	} {
		r := rundir.Results{System: "db", Verdict: checker.Invalid}
		r.Anomalies = []rundir.Anomaly{{Anomaly: checker.Anomaly{Name: "stale-read"}}}
		documented(&r)
		change(&r)
		if got := nextStep(r, experiments.Summary{}); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestValidRunNamesItsModel(t *testing.T) {
	t.Parallel()
	for want, check := range map[string]rundir.Check{
		"db stayed linearizable":                   {Checker: "linear"},
		"db kept the isolation level serializable": {Checker: "bank", Detail: []byte(`{"expected":"serializable"}`)},
		"db kept mutual exclusion within the lease": {
			Checker: "lock", Detail: []byte(`{"promise":"exclusion-within-lease"}`),
		},
	} {
		r := rundir.Results{System: "db", Verdict: checker.Valid, Checks: []rundir.Check{check}}
		if got := Sentence(r); !strings.HasPrefix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		r.Verdict = checker.Unknown
		if got := Sentence(r); strings.Contains(got, strings.TrimPrefix(want, "db ")) {
			t.Errorf("an unknown verdict says %q", got)
		}
	}
}

func TestEachClientHasOneName(t *testing.T) {
	t.Parallel()
	for name, text := range everything(t, readSynth(t, synthetic.DoubleHold)) {
		if other := regexp.MustCompile(`[Pp]rocess \d+`).FindString(text); other != "" || strings.Contains(text, "owner client-") {
			t.Errorf("the %s has a process (%q) or an owner", name, other)
		}
	}
	s := readSynth(t, synthetic.DoubleHold)
	s.Results.System, s.Results.Workload, s.Results.Concurrency = "", "", 0
	for name, text := range everything(t, s) {
		if !strings.Contains(text, "Process 12 acquires") || strings.Contains(text, "0 clients") {
			t.Errorf("the %s of another tool's history does not keep its processes", name)
		}
	}
}

func TestEachEventHasOneTime(t *testing.T) {
	t.Parallel()
	s := readSynth(t, func(s *synthetic.Run, r *rundir.Results) {
		synthetic.StaleRead(s, r)
		for _, e := range s.Events {
			if v, _ := e.Value.(map[string]any); e.Process == history.Nemesis && v["phase"] == "start" {
				e.Time -= 123 * time.Millisecond // when the injection began
				e.Type = history.Invoke
				s.Events = append(s.Events, e)
			}
		}
	})
	if start := s.Results.Faults[0].Start; start != 1877*time.Millisecond {
		t.Fatalf("the stored fault begins at %v", start)
	}
	for name, text := range everything(t, s) {
		if strings.Contains(text, "1.877") || !strings.Contains(text, "2.000 s") {
			t.Errorf("the %s does not let the partition begin at 2.000 s only", name)
		}
		if !strings.Contains(text, "read 9017 from n1 at 2.546 s") {
			t.Errorf("the %s does not place the read at its reply", name)
		}
	}
}

// failover loses an element at a leader that is cut off. A second partition has nothing to do with that.
func failover(s *synthetic.Run, _ *rundir.Results) {
	s.Events = nil
	s.Fault(1, "partition", 0.1, 0.3, []any{"n1"}, map[string]any{"cut": []any{"n1>n2", "n2>n1", "n1>n3", "n3>n1"}})
	s.Fault(2, "partition", 0.5, 0.7, []any{"n2"}, map[string]any{"cut": []any{"n1>n2", "n2>n1", "n2>n3", "n3>n2"}})
	s.Do(s.Other+1, "n1", 1200, 1205, "add", "k", int64(1), int64(1))
	s.Do(s.Other+2, "n3", 9000, 9005, "read", "k", nil, []any{})
	s.Judges = []checker.Checker{sets.New(sets.Options{})}
}

func TestStoryEndsWithTheLoss(t *testing.T) {
	t.Parallel()
	s := withLogs(t, synthetic.Folder(t, 10, failover), map[string]map[int]string{
		"n1": {-500: "1 became leader at term 1", 3500: "1 became follower at term 2", 4000: "Truncating"},
		"n2": {-500: "2 became follower at term 1", 2000: "2 became leader at term 2", 8000: "Truncating"},
		"n3": {-500: "3 became follower at term 1", 6000: "3 became leader at term 3"},
	})
	told := strings.Join(Story(s, s.Results.Anomalies[0]), "\n")
	hasCause := strings.Contains(told, "n1 truncates") && strings.Contains(told, "n3 becomes the leader")
	if !hasCause || strings.Contains(told, "n2 truncates") {
		t.Error(told)
	}
}

func TestStorySaysThatAWriteBeganBeforeAFault(t *testing.T) {
	t.Parallel()
	s := readSynth(t, func(s *synthetic.Run, r *rundir.Results) {
		failover(s, r)
		s.Do(s.Other+3, "n2", 990, 1005, "add", "j", int64(2), int64(2))
		s.Do(s.Other+4, "n3", 1100, 1105, "read", "j", nil, []any{})
	})
	for _, a := range s.Results.Anomalies {
		told := strings.Join(Story(s, a), "\n")
		if strings.Contains(told, "sent before that fault") != (a.Key == "j") {
			t.Errorf("the story of %s:\n%s", a.Key, told)
		}
	}
	if len(s.Results.Anomalies) != 2 {
		t.Errorf("the anomalies are %v", s.Results.Anomalies)
	}
}

func TestErrorsThatDifferDoNotHideBehindOne(t *testing.T) {
	t.Parallel()
	var b history.Builder
	for i, text := range []string{"error 503: the value is 3", "error 503: the value is 17"} {
		invoke := history.Event{Index: 2 * i, Time: time.Duration(2 * i), F: "cas"}
		done := history.Event{Index: 2*i + 1, Time: invoke.Time + 1, F: "cas", Type: history.Fail, Error: text}
		if err := errors.Join(b.Add(invoke), b.Add(done)); err != nil {
			t.Fatal(err)
		}
	}
	if got := clientErrors(b.History(true), 5); len(got) != 1 || got[0].Text != "error 503: the value is #" {
		t.Errorf("got %+v", got[0])
	}
}

func TestAFaultHasTheSameColourInEveryReport(t *testing.T) {
	t.Parallel()
	alone := faultColors([]rundir.Fault{{Fault: "partition"}})
	both := faultColors([]rundir.Fault{{Fault: "kill"}, {Fault: "partition"}})
	if alone["partition"] != both["partition"] || both["kill"] == both["partition"] {
		t.Errorf("%v and %v", alone, both)
	}
}

func TestFaultsThatEndProcessesShareAColor(t *testing.T) {
	colors := faultColors([]rundir.Fault{{Fault: "kill"}, {Fault: "erase"}, {Fault: "disk"}, {Fault: "call"}})
	if colors["erase"] != colors["kill"] || colors["disk"] != colors["call"] || colors["disk"] == colors["kill"] {
		t.Errorf("the colours are %v", colors)
	}
}

func TestAHeadlineDoesNotBlameTheMajorityOfNodesThatDiffer(t *testing.T) {
	t.Parallel()
	r := rundir.Results{System: "store", Nodes: 3, Verdict: checker.Invalid}
	for _, node := range []string{"n1", "n2"} {
		r.Anomalies = append(r.Anomalies, rundir.Anomaly{Anomaly: checker.Anomaly{Name: "stale-read"}, Node: node})
	}
	alone, _ := Headline(r)
	r.Anomalies = append(r.Anomalies, rundir.Anomaly{Anomaly: checker.Anomaly{Name: "digest-mismatch"}})
	differing, _ := Headline(r)
	if !strings.Contains(alone, "on n1 and n2") || strings.Contains(differing, "n1") {
		t.Errorf("got %q and %q", alone, differing)
	}
}

func TestStoryKeepsItsBeginningBeforeOtherStatements(t *testing.T) {
	t.Parallel()
	s := readSynth(t, synthetic.LostWrite)
	s.Results.Reproduce = "faultline run" + strings.Repeat(" --flag value", 12)
	shortened := 0
	for width := 45; width <= 70; width++ {
		text := textOf(t, s, TextOptions{Width: width, Brief: true, Folder: "runs/x"})
		if strings.HasPrefix(text, "what happened") {
			continue
		}
		shortened++
		if strings.Contains(text, "Planted bug") || strings.Contains(text, "Violated rule") {
			t.Errorf("with %d columns:\n%s", width, text)
		}
	}
	if shortened == 0 {
		t.Error("no story was too long")
	}
}
