package reports

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestAFailureSaysWhatToDo(t *testing.T) {
	stale := []rundir.Anomaly{{Anomaly: checker.Anomaly{Name: "stale-read"}}}
	for want, r := range map[string]rundir.Results{
		"`faultline list anomalies stale-read`": {Verdict: checker.Invalid, Anomalies: stale},
		"Remove the cause of this error":        {Verdict: checker.Unknown, Error: "no engine"},
		"never talk to each other": {Verdict: checker.Unknown, Faults: []rundir.Fault{
			{Fault: "partition", Evidence: map[string]any{"unused": "the system sent nothing over these links"}},
		}},
		"This run proves nothing": {Verdict: checker.Unknown},
	} {
		if got := FailureOf(Source{Results: r}).Advice; !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestAFailureWrapsAllButItsCommand(t *testing.T) {
	long := strings.Repeat("word ", 20) + "\x1b[31m"
	f := Failure{Sentence: long, Story: render.Story{{Time: "1.000 s", Text: long}}, Advice: long, Repeat: long}
	const width = 40
	for _, line := range f.Document().Lines(render.Screen{Width: width, Piped: true}) {
		if strings.Contains(line, "\x1b") || (len(line) > width) != strings.HasPrefix(line, "Repeat: ") {
			t.Errorf("got the line %q", line)
		}
	}
}
