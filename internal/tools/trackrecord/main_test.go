package main

import (
	"encoding/json"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/suites"
)

var updatePage = flag.Bool("update", false, "write "+pageFile+" again from the recorded runs and hunts")

func TestThePageIsCurrent(t *testing.T) {
	const root = "../../.."
	r, err := read(root)
	if err != nil {
		t.Fatal(err)
	}
	for file, want := range map[string]string{pageFile: r.page(), tablesFile: r.tables()} {
		if *updatePage {
			put(t, root, file, want)
		}
		if page, err := os.ReadFile(filepath.Join(root, file)); err != nil || string(page) != want {
			t.Errorf("%s is outdated (%v); run `make track-record`", file, err)
		}
	}
}

const smallSuite = `name: small
defaults: {system: etcd, workload: set, nemesis: kill, repeat: 2 of 2}
runs:
  - {name: "x#1: loses", version: 3.5.1, expect: {anomalies: lost|diverged}}
  - {name: "x#1, fixed", version: 3.5.2, expect: valid}
`

func put(t *testing.T, root, name, text string) string {
	t.Helper()
	path := filepath.Join(root, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func small(t *testing.T, hunts string) string {
	t.Helper()
	root := t.TempDir()
	for name, text := range map[string]string{suiteFile: smallSuite, runsFile: "", knownFile: "", huntsFile: hunts, pageFile: ""} {
		put(t, root, name, text)
	}
	return root
}

func wantPage(t *testing.T, root string, reports []string, parts ...string) {
	t.Helper()
	if err := update(root, reports); err != nil {
		t.Fatal(err)
	}
	page, _ := os.ReadFile(filepath.Join(root, pageFile)) // an empty page lacks the parts
	tables, _ := os.ReadFile(filepath.Join(root, tablesFile))
	page = append(page, tables...)
	for _, part := range parts {
		if !strings.Contains(string(page), part) {
			t.Errorf("the page lacks %q:\n%s", part, page)
		}
	}
}

func TestRunsCountOnceAndOnlyForTheirCase(t *testing.T) {
	root := small(t, "")
	wantPage(t, root, nil, "| not run | 3.5.2 | not run | not measured |", "** 0 showed", "1 have too few")
	s, err := suites.Open(filepath.Join(root, suiteFile))
	if err != nil {
		t.Fatal(err)
	}
	report := func(c int, runs ...suites.RunReport) string {
		text, err := json.Marshal(suites.Report{Cases: []suites.CaseReport{{Test: s.Cases[c].Test, Runs: runs}}})
		if err != nil {
			t.Fatal(err)
		}
		return put(t, t.TempDir(), "suite.json", string(text))
	}
	invalid := func(seed uint64, anomaly string) suites.RunReport {
		return suites.RunReport{Seed: seed, State: suites.Unexpected, Verdict: checker.Invalid, Anomalies: map[string]int{anomaly: 1}}
	}
	valid := func(seed uint64) suites.RunReport {
		return suites.RunReport{Seed: seed, State: suites.Expected, Verdict: checker.Valid}
	}
	first := report(0, invalid(1, "lost"), invalid(2, "diverged"), suites.RunReport{Seed: 3, State: suites.Skipped})
	wantPage(t, root, []string{first, first, report(1, valid(1), valid(2))}, "| 2 of 2 | 3.5.2 | 2 of 2 valid |", "** 1 showed")
	wantPage(t, root, []string{report(1, invalid(3, "lost"), invalid(4, "fatal"))},
		"2 of 4 valid, 1 with the bug's anomaly, 1 with another anomaly", "** 0 showed", "of a fixed release.\n")
	wantPage(t, root, []string{report(0, invalid(4, "fatal"))}, "| 2 of 3 |")
	put(t, root, suiteFile, strings.Replace(smallSuite, "kill", "pause", 1))
	wantPage(t, root, nil, "| not run | 3.5.2 | not run |")
}

func TestOnlyFindingsWithACleanControlCount(t *testing.T) {
	const (
		attempt = "- {system: etcd, version: 3.5.1, budget: 20m, commit: abc, findings: [%]}\n"
		lost    = "{minutes: 2, anomaly: lost, bug: x#1"
	)
	with := func(findings string) string { return strings.Replace(attempt, "%", findings, 1) }
	control := lost + ", control: 3.5.2, answer: "
	wantPage(t, small(t, with("")), nil, "found 0 of the 1", "| not in 20 |")
	wantPage(t, small(t, with(lost+"}")), nil, "found 0 of the 1", "| 2.0 (unconfirmed) |")
	wantPage(t, small(t, with(control+"present}")), nil, "found 0 of the 1", "| 2.0 (unconfirmed) |")
	wantPage(t, small(t, with(control+"undecided}")), nil, "found 1 of the 1", "none were [long enough]")
	wantPage(t, small(t, with(control+"absent}")), nil, "found 1 of the 1", "1 were [long enough]", "| 2.0 |")
	for _, bad := range []string{with(lost + ", answer: absent}"), with(control + "maybe}"), "- {system: etcd}"} {
		if err := update(small(t, bad), nil); err == nil || !strings.Contains(err.Error(), "hunts.yaml") {
			t.Errorf("%s: got the error %v", bad, err)
		}
	}
}

func TestFalseAlarmsAndUnnamedFindingsAreCounted(t *testing.T) {
	const hunts = `- system: etcd
  version: 3.5.1
  budget: 10m
  commit: a
  findings:
    - {minutes: 1, anomaly: lost, bug: x#2}
    - {minutes: 2, anomaly: lost, bug: x#3, unnamed: true}
    - {minutes: 3, anomaly: lost, bug: "a false alarm: a fail-over", unnamed: true}
`
	wantPage(t, small(t, hunts), nil, "raised 1 false", "reported 2 findings", "| 0 | 0 | 0 | 3 |")
}

func TestTheEffortIsSummedUp(t *testing.T) {
	const hunts = `- {system: etcd, version: 3.5.1, budget: 10m, commit: a, states: 100, runs: 30, unknown: 1}
- {system: etcd, version: 3.5.2, budget: 5m, commit: a, states: 20, runs: 10, unknown: 2}
`
	wantPage(t, small(t, hunts), nil, "In 15 minutes", "120 crash states and 40 runs. 3 of", "| etcd 3.5.2 | 0 | 5 | 20 | 10 | 2 | 0 |")
}

func TestASeriesHasOneCommitAndOneHuntForEachRelease(t *testing.T) {
	const first = "- {system: etcd, version: 3.5.1, budget: 20m, commit: a}\n"
	for _, second := range []string{first, "- {system: etcd, version: 3.5.2, budget: 20m, commit: b}"} {
		if err := update(small(t, first+second), nil); err == nil || !strings.Contains(err.Error(), "attempt 2: the series") {
			t.Errorf("%s: got the error %v", second, err)
		}
	}
}

func TestKnownResultsKeepTheLastCompleteMeasurement(t *testing.T) {
	root := small(t, "")
	put(t, root, "internal/suites/known-results/x.yaml", strings.Replace(smallSuite, "small", knownGroup+"x", 1))
	wantPage(t, root, nil, "| x#1: loses | invalid | not measured |", "| x#1, fixed | valid | not measured |")
	report := func(met int, runs ...suites.RunReport) []string {
		c := suites.CaseReport{Name: "x#1: loses", Met: met, Of: 2, Runs: runs}
		text, err := json.Marshal(suites.Report{Name: knownGroup + "x", Cases: []suites.CaseReport{c}})
		if err != nil {
			t.Fatal(err)
		}
		return []string{put(t, t.TempDir(), "suite.json", string(text))}
	}
	lost := suites.RunReport{State: suites.Expected, Anomalies: map[string]int{"lost": 7}}
	const both = "| x#1: loses | invalid | 2 of 2 | `lost` 2 |"
	wantPage(t, root, report(2, lost, lost), both, "| not run | 3.5.2 | not run |", "Of their 2 cases, 1 were measured, and 1 of those")
	wantPage(t, root, report(1, lost), both)
	wantPage(t, root, report(1, lost, suites.RunReport{State: suites.Skipped}), both)
	wantPage(t, root, report(1, lost, suites.RunReport{State: suites.Unexpected}), "| 1 of 2 | `lost` 1 |", "and 0 of those")
}
