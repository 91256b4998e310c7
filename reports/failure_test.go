package reports

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/rundir"
)

func TestAdviceFollowsTheWorstClass(t *testing.T) {
	documented := rundir.ClassCount{Class: anomaly.Documented, Count: 900}
	for want, classes := range map[string][]rundir.ClassCount{
		"change the settings":           {documented},
		"Upgrade etcd to 3.5.3":         {documented, {Class: anomaly.KnownBug, Count: 1, Fixed: "3.5.3"}},
		"no release that fixes":         {{Class: anomaly.KnownBug, Count: 1}},
		"send the run's report to the ": {documented, {Class: anomaly.Bug, Count: 1}},
	} {
		r := rundir.Results{System: "etcd", Verdict: checker.Invalid, Classes: classes}
		if got := FailureOf(Source{Results: r}).Advice; !strings.Contains(got, want) {
			t.Errorf("%v: got %q, want %q", classes, got, want)
		}
	}
}

func TestAFailureWrapsAllButItsCommand(t *testing.T) {
	long := strings.Repeat("word ", 20) + "\x1b[31m"
	f := Failure{Sentence: long, Story: []StoryEvent{{Time: "1.000 s", Text: long}}, Advice: long, Repeat: long}
	const width = 40
	for _, line := range f.Lines(width) {
		if strings.Contains(line, "\x1b") || (len(line) > width) != strings.HasPrefix(line, "Repeat: ") {
			t.Errorf("got the line %q", line)
		}
	}
}
