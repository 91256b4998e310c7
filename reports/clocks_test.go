package reports

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/synthetic"
)

// clockEvent returns an event of a clock fault as a run records it.
func clockEvent(at time.Duration, t history.Type, phase string, evidence map[string]any) history.Event {
	v := map[string]any{"id": "clock-1", "phase": phase, "targets": []any{"n1", "n10"}}
	if evidence != nil {
		v["evidence"] = evidence
	}
	return history.Event{Time: at, Process: history.Nemesis, Type: t, F: "clock", Value: v}
}

func TestClocksAreDrawnAsMeasured(t *testing.T) {
	t.Parallel()
	h := &history.History{Faults: []history.Event{
		clockEvent(1*time.Second, history.Invoke, "start", nil),
		clockEvent(1*time.Second, history.OK, "start", nil),
		clockEvent(2*time.Second, history.OK, "probe", map[string]any{"offset_ms": map[string]any{"n1": int64(3000), "n10": -500.5}}),
		clockEvent(5*time.Second, history.Invoke, "heal", nil),
		clockEvent(6*time.Second, history.OK, "gone", map[string]any{
			"offset_ms": map[string]any{"n1": int64(0), "n10": "late"}, "offset_ms_before_heal": map[string]any{"n10": -900.0},
		}),
	}}
	c := newClocks(h, nil, 10*time.Second, nil)
	if c == nil {
		t.Fatal("no drawing of clocks that were wrong")
	}
	if want := "Largest offsets from the harness's clock: n1 +3 s, n10 −900 ms."; c.Text != want {
		t.Errorf("got %q, want %q", c.Text, want)
	}
	// n1 is 3 s ahead from between 1 and 2 s, and correct again at 6 s, of 10 s.
	if got, want := c.Chart.Lines[0].D, "M100.0 100.0L200.0 25.0L600.0 100.0"; got != want {
		t.Errorf("n1 is drawn as %s, want %s", got, want)
	}
	// n10 was last measured just before the fault was reverted.
	if got, want := c.Chart.Lines[2].D, "M100.0 100.0L200.0 112.5L500.0 122.5"; got != want {
		t.Errorf("n10 is drawn as %s, want %s", got, want)
	}
}

func TestClocksAreShownOnlyWhereAnyoneAsked(t *testing.T) {
	t.Parallel()
	h := &history.History{Faults: []history.Event{{F: "partition", Value: map[string]any{"phase": "probe", "evidence": map[string]any{"cut": int64(3)}}}}}
	if c := newClocks(h, nil, time.Second, nil); c != nil {
		t.Errorf("got %+v, want no drawing", c)
	}
	f := synthetic.Folder(t, 60, synthetic.StaleRead)
	s, err := Read(f)
	if err != nil {
		t.Fatal(err)
	}
	var page bytes.Buffer
	if err := writeHTML(&page, s); err != nil || strings.Contains(page.String(), `id="clocks"`) {
		t.Errorf("a page of a run without clock faults has a section on clocks (%v)", err)
	}
}
