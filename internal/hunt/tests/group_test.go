package tests_test

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/nemesis"
)

// examined searches for a number of runs, and then examines the findings.
func examined(t *testing.T, test spec.Test, o hunt.Options, runs int, shows func(job.Job) string) hunt.Summary {
	t.Helper()
	folder := t.TempDir()
	if _, err := pretend(t, folder, test, hunt.Options{Known: o.Known}, runs, shows); err != nil {
		t.Fatal(err)
	}
	o.Resume, o.For = true, time.Nanosecond
	s, err := pretend(t, folder, test, o, 1000, shows)
	if err != nil || s.Interrupted {
		t.Fatalf("%s: %v", s.Headline(), err)
	}
	return s
}

func hasFault(j job.Job, names ...string) bool {
	return has(j, func(s nemesis.Step) bool {
		return slices.Contains(names, s.Fault) && s.Arg != "clients" || slices.Contains(names, s.Spec().String())
	})
}

func signatures(s hunt.Summary) (all []string) {
	for _, f := range s.Findings {
		all = append(all, f.Signature.String())
	}
	slices.Sort(all)
	return all
}

// Each bug has other anomalies in other workloads, and most runs have faults that it does not need.
func TestOneFindingForEachCause(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	shows := func(j job.Job) string {
		lost := map[string]string{"set": "lost", "register": "lost-write", "counter": "out-of-bounds"}
		disagree := map[string]string{"watch": "revision-conflict", "append": "G1a"}
		var names []string
		if w := j.Test().Workload; disagree[w] == "" && hasFault(j, "partition", "pause", "disk:lose-unsynced", "disk:torn") {
			names = append(names, cmp.Or(lost[w], "lost-write"))
		}
		if hasFault(j, "admin:compact") && j.Several() && names == nil {
			return "watch=" + disagree["watch"]
		}
		if hasFault(j, "admin:compact") {
			names = append(names, disagree[j.Test().Workload])
		}
		return strings.Join(names, " ")
	}
	want := []string{"disagreement after admin:compact", "lost-data after partition-or-pause", "lost-data after power-cut"}
	s := examined(t, spec.Test{System: "etcd", Version: "3.7.3", Seed: 1}, hunt.Options{Shrink: time.Hour}, 60, shows)
	merged, err := hunt.Merge(s.Folder)
	if got := signatures(s); err != nil || !slices.Equal(got, want) || !slices.Equal(signatures(merged), want) {
		t.Errorf("got %q, merged %q, %v", got, signatures(merged), err)
	}
}

// Until replays show that a run needs its power cut, the bug of plain kills explains it.
func TestAVariantThatNeedsMoreFaultsIsAFinding(t *testing.T) {
	t.Parallel()
	test := spec.Test{System: "etcd", Workload: "set", Nemesis: "kill,disk:lose-unsynced", Seed: 1}
	var first uint64
	shows := func(j job.Job) string {
		if first == 0 && !hasFault(j, "disk") {
			first = j.Test().Seed
		}
		return map[bool]string{true: "lost"}[j.Test().Seed == first || hasFault(j, "disk")]
	}
	if got := signatures(examined(t, test, hunt.Options{Replays: -1}, 12, shows)); len(got) != 1 {
		t.Errorf("without replays: %q", got)
	}
	want := []string{"lost-data after crash", "lost-data after power-cut"}
	if got := signatures(examined(t, test, hunt.Options{}, 12, shows)); !slices.Equal(got, want) {
		t.Errorf("with replays: %q", got)
	}
}

func TestNewFindingsStandFirst(t *testing.T) {
	t.Parallel()
	shows := []string{"aborted-read", "aborted-read phantom-read", "double-hold aborted-read", "phantom-read"}
	test := spec.Test{System: "etcd", Version: "3.5.17", Workload: "watch", Nemesis: "kill", Seed: 1}
	s, err := pretend(t, t.TempDir(), test, hunt.Options{}, len(shows), func(job.Job) (next string) {
		next, shows = shows[0], shows[1:]
		return next
	})
	var got []string
	for _, f := range s.Findings {
		got = append(got, f.Status+" "+f.Anomaly)
	}
	if want := []string{"new phantom-read", "new double-hold", "known aborted-read"}; err != nil || !slices.Equal(got, want) {
		t.Errorf("%q, %v", got, err)
	}
}

func TestRaisesTheRateAndFindsWhatIsNecessary(t *testing.T) {
	t.Parallel()
	var seed uint64
	shows := func(j job.Job) string {
		if j.Test().Options["snapshot-count"] == "" || !hasFault(j, "kill") {
			return ""
		}
		if seed == 0 && hasFault(j, "partition") { // the search is lucky once
			seed = j.Test().Seed
			return "lost"
		}
		rounds := has(j, func(s nemesis.Step) bool { return strings.HasSuffix(s.ID, "-round-2") })
		return map[bool]string{true: "lost"}[rounds]
	}
	test := spec.Test{System: "etcd", Workload: "set", Nemesis: "kill,partition", Seed: 1}
	s := examined(t, test, hunt.Options{Shrink: time.Hour}, 30, shows)
	if len(s.Findings) != 1 {
		t.Fatalf("%+v", s.Findings)
	}
	f := s.Findings[0]
	for _, want := range []string{
		"Signature: lost-data after crash.", "Rate: 3 of 3 replays with the critical steps", "; 0 of 3 replays of the first run.",
		"It needs a crash and the setting snapshot-count=", ": without each, it shows in 0 of 3 runs.",
		"It does not need a partition or pause",
	} {
		if !says(f, want) {
			t.Errorf("%q lacks %q", f.Facts(), want)
		}
	}
	if !strings.HasSuffix(f.Command, filepath.Join(f.Folder, "repeated")) {
		t.Errorf("the command is %s", f.Command)
	}
}

func TestAnotherVersionNeedsReplaysForTheRate(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		own, other string // for each replay, whether it shows the anomaly; later ones do not
		want       string
	}{
		{"yyy", "", "not on 3.5.5: 0 of 3 replays."},
		{"y-y", "", "not on 3.5.5: 0 of 5 replays."},
		{"--y", "", "not on 3.5.5: 0 of 12 replays."},
		{"--y", "------y", "also on 3.5.5: 1 of 7 replays."},
		{"---", "", "undecided on 3.5.5: 0 of 3 replays, and it recurs too rarely to tell."},
	} {
		next := map[string]string{"3.5.4": "y" + c.own, "3.5.5": c.other}
		test := spec.Test{System: "etcd", Version: "3.5.4", Workload: "set", Seed: 1}
		s := examined(t, test, hunt.Options{Against: "3.5.5"}, 1, func(j job.Job) string {
			version := j.Test().Version
			shows := strings.HasPrefix(next[version], "y")
			next[version] = next[version][min(1, len(next[version])):]
			return map[bool]string{true: "lost"}[shows]
		})
		if len(s.Findings) != 1 || !says(s.Findings[0], c.want) {
			t.Errorf("%+v: %+v", c, s.Findings)
		}
	}
}

func TestLogLinesOfNoValidRun(t *testing.T) {
	t.Parallel()
	runs := 0
	shows := func(job.Job) string {
		if runs++; runs == 2 || runs == 3 {
			return ":took snapshot 0x7f3 in 15ms"
		}
		return "lost:took snapshot 0x1a in 3ms\nn1 truncates its log to 17 " + markup + "\nn1 truncates its log to 4 " + markup
	}
	s := examined(t, spec.Test{System: "etcd", Workload: "set", Nemesis: "kill", Seed: 1}, hunt.Options{}, 4, shows)
	merged, errMerge := hunt.Merge(s.Folder)
	page, errPage := os.ReadFile(filepath.Join(s.Folder, "index.html"))
	if err := errors.Join(errMerge, errPage); err != nil || bytes.Contains(page, []byte(markup)) {
		t.Fatalf("%v\n%s", err, page)
	}
	for _, f := range []findings.Finding{s.Findings[0], merged.Findings[0]} {
		if len(f.LogLines) != 1 || f.LogLines[0].Place() != "n1:3" || f.ValidRuns != 2 {
			t.Errorf("%+v in %d runs", f.LogLines, f.ValidRuns)
		}
	}
}

func TestAcceptedFindingsDoNotFailAHunt(t *testing.T) {
	t.Parallel()
	test := spec.Test{System: "etcd", Workload: "set", Nemesis: "kill,partition,delay", Seed: 1}
	bug := func(fault, shows string) func(job.Job) string {
		return func(j job.Job) string { return map[bool]string{true: shows}[hasFault(j, fault)] }
	}
	first := examined(t, test, hunt.Options{}, 15, bug("kill", "lost no-recovery:no snapshot 7"))
	o := hunt.Options{Known: filepath.Join(first.Folder, "known.yaml")}
	test.Seed = 2
	for _, c := range []struct {
		fault, shows string
		want         checker.Verdict
	}{
		{"kill", "lost-write", checker.Valid},
		{"kill", "phantom", checker.Invalid},
		{"partition", "lost", checker.Invalid},
	} {
		s := examined(t, test, o, 15, bug(c.fault, c.shows))
		merged, err := hunt.Merge(s.Folder)
		var xml bytes.Buffer
		if err := errors.Join(err, s.WriteJUnit(&xml)); err != nil || len(s.Findings) == 0 {
			t.Fatalf("%s: %v", s.Headline(), err)
		}
		failed := strings.Contains(xml.String(), "<failure")
		if s.Verdict != c.want || merged.Verdict != c.want || failed != (c.want == checker.Invalid) {
			t.Errorf("%+v: %v, merged %v, %q\n%s", c, s.Verdict, merged.Verdict, signatures(s), &xml)
		}
	}
}

func TestTheFileOfAcceptedFindings(t *testing.T) {
	t.Parallel()
	test := spec.Test{System: "etcd", Workload: "set", Nemesis: "kill", Seed: 1}
	for text, want := range map[string]string{
		"\ufeff- symptom: failed-server\r\n  faults: [kill]\r\n  message: 'no snapshot'\r\n": "accepted",
		"- {symptom: failed-server, faults: [], message: out of memory}":                     "new",
		"- {symptom: failed-server, faults: []}":                                             "new",
		"- {symptom: failed-server, faults: [], message: no, anomalies: [panic]}":            "new",
		"[]":                                   "new",
		"- {symptom: lost, faults: []}":        "k.yaml:1:3: lost is an anomaly; its symptom is lost-data",
		"- {symptom: lost-dat, faults: []}":    "did you mean lost-data",
		"- {symptom: lost-data}":               "k.yaml:1:3: expected the fields symptom and faults",
		"- {symptom: x, faults: [power-cutt]}": `k.yaml:1:25: unknown fault "power-cutt"; did you mean power-cut`,
		"- {symptom: x, faults: [disk]}":       "expected disk with its variant",
		"symptom: lost-data":                   "k.yaml:1:1: expected a list of findings",
	} {
		file := filepath.Join(t.TempDir(), "k.yaml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		s, err := pretend(t, t.TempDir(), test, hunt.Options{Known: file}, 1, func(job.Job) string {
			return "no-recovery:12:00 error: no snapshot 7"
		})
		if err == nil && s.Findings[0].Status != want {
			t.Errorf("%s: the finding is %s", text, s.Findings[0].Status)
		} else if err != nil && (!errors.Is(err, badinput.Err) || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v", text, err)
		}
	}
}
