package suites

import (
	"bytes"
	"reflect"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestOtherFormsGiveTheSameCases(t *testing.T) {
	t.Parallel()
	const plan = `runs: [{plan: "{steps: [{fault: kill, at: 1s, for: 2s}]}"}]`
	for form, plain := range map[string]string{
		"runs:\n- &x {name: x, on: sim, keys: 4}\n- {<<: *x, name: y, keys: 5}":            "runs: [{name: x, on: sim, keys: 4}, {name: y, on: sim, keys: 5}]",
		"x-o: &o {reads: local}\nruns: [{opts: {<<: *o, ttl: 1s}}]":                        "runs: [{opts.reads: local, opts.ttl: 1s}]",
		"description:\ndefaults:\nruns:\n- opts:\n  matrix:\n  exclude: []\n---\n":         "runs: [{}]",
		"defaults:\n  true: sim\nruns:\n- matrix: {true: [local]}":                         "runs: [{matrix: {on: [local]}}]",
		"runs:\n- nemesis:\n  - partition: leader\n  - kill":                               `runs: [{nemesis: "partition:leader,kill"}]`,
		"runs: [{matrix: {nemesis: [kill: leader, [pause: one, kill]]}}]":                  `runs: [{matrix: {nemesis: ["kill:leader", "pause:one,kill"]}}]`,
		"runs:\n- plan:\n    steps:\n    - fault: kill # one\n      at: 1s\n      for: 2s": plan,
		"runs:\n- plan:\n  - {fault: kill, at: 1s, for: 2s}":                               plan,
		"runs:\n- plan: |\n    steps:\n    - {fault: kill, at: 1s, for: 2s}\n":             plan,
		"runs:\n- plan: |\n    {steps: [\n     {fault: kill, at: 1s, for: 2s}]}\n":         plan,
		"runs: [{expect: INVALID, repeat: At least 2 of 3}]":                               "runs: [{expect: invalid, repeat: at least 2 of 3}]",
		`runs: [{expect: {anomalies: "G0 or G1a, lost-update,"}}]`:                         "runs: [{expect: {anomalies: [G0|G1a, lost-update]}}]",
	} {
		var got [2]Suite
		for i, text := range []string{form, plain} {
			s, err := Read(strings.NewReader("name: s\n"+text), "s.yaml")
			if err != nil {
				t.Fatalf("%q: %v", text, err)
			}
			for c := range s.Cases {
				s.Cases[c].Pos = ""
			}
			got[i] = s
		}
		if !reflect.DeepEqual(got[0], got[1]) {
			t.Errorf("%q:\n got %+v\nwant %+v", form, got[0], got[1])
		}
	}
}

func TestLikelyMistakesGetWarnings(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"- expect: {anomalies: LOST-WRITE}":        `s.yaml:3:23: faultline reports no anomaly named "LOST-WRITE", so no run will show it; did you mean lost-write?`,
		"- expect: {anomalies: [G0, phantm-read]}": "did you mean phantom-read?",
		"- expect: {anomalies: lost update}":       "did you mean lost-update?",
		"- expect: {anomalies: my-own-invariant}":  `named "my-own-invariant"`,
		"- expect: {anomalies: []}":                "s.yaml:3:23: the list of anomalies is empty",
		"- opts: {ttl: 1s, ttl: 2s}":               `s.yaml:3:24: the option "ttl" is repeated, as 1s and 2s; the last one counts`,
		"- {opts.ttl: 1s, opts: {ttl: 2s}}":        `the option "ttl" is repeated`,
	} {
		s, err := Read(strings.NewReader("name: s\nruns:\n"+text), "s.yaml")
		if err != nil || !strings.Contains(strings.Join(s.Warnings, "\n"), want) {
			t.Errorf("%q: %q, %v; want %s", text, s.Warnings, err, want)
		}
	}
	for _, name := range Expand(Names()) {
		if s, err := Open(name); err != nil || s.Warnings != nil {
			t.Errorf("%s: %q, %v", name, s.Warnings, err)
		}
	}
}

func TestAProgramNamesItsOwnAnomalies(t *testing.T) {
	t.Parallel()
	const text = "name: s\ndefaults: {workload: custom}\nruns: [{expect: {anomalies: wrong-change}}]"
	if s, err := Read(strings.NewReader(text), "s.yaml"); err != nil || s.Warnings != nil {
		t.Errorf("got %q, %v", s.Warnings, err)
	}
	o := Outcome{State: Unexpected}
	o.Results.Verdict = checker.Invalid
	o.Results.Anomalies = []rundir.Anomaly{{Anomaly: checker.Anomaly{Name: "wrong-change", Explain: "the till is short"}}}
	if why := o.Why(Expect{Verdict: checker.Valid}); !strings.HasSuffix(why, " wrong-change: the till is short.") {
		t.Errorf("the reason is %q", why)
	}
}

func TestErrorsNameTheValue(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"defaults:\n  keys: many\nruns:\n- name: a": "s.yaml:3:9: keys many:",
		"runs:\n- matrix:\n    time: [1s, soon]":    "s.yaml:4:16: time soon:",
		"runs: [{repeat: 10001}]":                   "at most 10000 runs",
		"runs: [{repeat: 0}]":                       "at least 1 run",
		"runs:\n- system:\n":                        "expected a value, found nothing",
		"runs: [{system:\u00a0etcd}]":               "s.yaml:2:9: found a no-break space",
	} {
		if _, err := Read(strings.NewReader("name: s\n"+text), "s.yaml"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
}

func TestFiguresKeepCommandsInTheirBlock(t *testing.T) {
	t.Parallel()
	m := Summary{Cases: []CaseSummary{{Runs: []Outcome{{Results: rundir.Results{Reproduce: "faultline run --plan '{\n# no heading\n}'"}}}}}}
	var b bytes.Buffer
	if err := m.WriteFigures(&b); err != nil || !strings.HasSuffix(b.String(), "\n\n```text\nfaultline run --plan '{\n# no heading\n}'\n```\n\n") {
		t.Errorf("%v:\n%s", err, &b)
	}
}
