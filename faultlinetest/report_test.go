package faultlinetest

import (
	"fmt"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// output is a test that collects what it would print.
type output struct {
	testing.TB
	text   string
	failed bool
}

func (o *output) Logf(format string, args ...any) { o.text += fmt.Sprintf(format, args...) + "\n" }

func (o *output) Errorf(format string, args ...any) {
	o.Logf(format, args...)
	o.failed = true
}

func TestEachClassOfDamageFails(t *testing.T) {
	invalid := func(class anomaly.Class) rundir.Results {
		return rundir.Results{Verdict: checker.Invalid, Classes: []rundir.ClassCount{{Class: class, Count: 1}}}
	}
	for name, results := range map[string]rundir.Results{
		"a bug":                         invalid(anomaly.Bug),
		"a known bug":                   invalid(anomaly.KnownBug),
		"documented behaviour":          invalid(anomaly.Documented),
		"no verdict":                    {Verdict: checker.Unknown},
		"an error after a valid result": {Verdict: checker.Valid, Error: "the nodes are gone"},
	} {
		o := &output{TB: t}
		report(o, faultline.Run{Results: results, Folder: t.TempDir()})
		if !o.failed {
			t.Errorf("%s passes:\n%s", name, o.text)
		}
	}
}

func TestAPassHasTheWarningsOfTheCommand(t *testing.T) {
	results := rundir.Results{
		Verdict: checker.Valid, System: "mine", Workload: "register", Failovers: new(0),
		Warnings: []string{"the first warning", "the second warning", "the third warning"},
		Notes:    []string{"a note"},
		Paths:    []rundir.PathCount{{Never: "no snapshot was sent"}},
		Load:     &rundir.Load{Overloaded: true, WaitingPercent: 90},
	}
	var command strings.Builder
	if err := reports.Text(&command, results, nil, reports.TextOptions{}); err != nil {
		t.Fatal(err)
	}
	o := &output{TB: t}
	report(o, faultline.Run{Results: results, Folder: t.TempDir()})
	for _, want := range []string{
		"Warning: the first warning", "Warning: the third warning", "Note: a note", "Not exercised: no snapshot was sent",
		"The machine was overloaded", "No fail-over happened",
	} {
		if o.failed || !strings.Contains(o.text, want) || !strings.Contains(command.String(), want) {
			t.Errorf("want %q in the pass\n%s\nand in the command's text\n%s", want, o.text, &command)
		}
	}
	if strings.Contains(o.text, "--rate") {
		t.Errorf("the pass names a flag:\n%s", o.text)
	}
}

func TestARepeatedWarningIsLoggedOnce(t *testing.T) {
	o := &output{TB: t}
	warn := logOnce(o)
	for _, warning := range []string{"raise --time", "other", "raise --time"} {
		warn(warning)
	}
	if want := "warning: raise Test.Time\nwarning: other\n"; o.text != want {
		t.Errorf("got %q, want %q", o.text, want)
	}
}
