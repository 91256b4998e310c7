package live

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

func TestPlainLinesAreFew(t *testing.T) {
	t.Parallel()
	var b bytes.Buffer
	v := New(&b, false)
	v.EachStage = true
	for i := range 1000 {
		v.Update(Snapshot{Stage: "run", Elapsed: time.Duration(i) * 10 * time.Millisecond, OK: 100 * i, Faults: []string{"partition of n1"}, Errors: map[string]int{"refused\x1b[2J": 3}})
	}
	v.Update(Snapshot{Stage: "check"})
	v.Close()
	want := `run       0.0s  active faults: partition of n1
  errors without a fault: 3 × refused�[2J
run       5.0s    10000 ops/s  ok 50000  failed 0  unknown 0  active faults: partition of n1
check     0.0s
`
	if b.String() != want {
		t.Errorf("got\n%s", &b)
	}
}

func TestTerminalRewritesItsLines(t *testing.T) {
	t.Parallel()
	var b bytes.Buffer
	v := New(&b, true)
	v.SetWidth(40)
	for i := range 20 {
		v.Update(Snapshot{Stage: "run", Elapsed: time.Duration(i) * 200 * time.Millisecond, Total: 4 * time.Second, OK: 10 * i, Latency: time.Duration(i+1) * time.Millisecond, Faults: []string{strings.Repeat("x", 99)}})
	}
	v.Close()
	out := b.String()
	if !strings.Contains(out, "\x1b[3A") || !strings.Contains(out, "█") || !strings.HasSuffix(out, "\x1b[3A\r\x1b[J") {
		t.Errorf("got %q", out)
	}
	for line := range strings.SplitSeq(strings.TrimSuffix(out, "\x1b[3A\r\x1b[J"), "\n") {
		if _, last, found := strings.CutLast(line, "\x1b[K"); found && len([]rune(strings.TrimSuffix(last, "\x1b[J"))) > 40 {
			t.Errorf("a line is too wide: %q", line)
		}
	}
}

func TestErrorsAreWholeAndSayIfAFaultExplainsThem(t *testing.T) {
	t.Parallel()
	const reset, leader = "connection reset by peer", "no leader before the deadline"
	s := Snapshot{Errors: map[string]int{reset: 36, leader: 8, "bad key": 1}, Expected: map[string]int{reset: 36, leader: 8}}
	for width, want := range map[int]string{
		100: "  expected from the faults: 36 × connection reset by peer, 8 × no leader before the deadline",
		70:  "  expected from the faults: 36 × connection reset by peer, 8 more",
	} {
		if got := errorLines(s, width); len(got) != 2 || got[0] != want || got[1] != "  errors without a fault: 1 × bad key" {
			t.Errorf("in %d columns: %q", width, got)
		}
	}
}

func TestErrorsGiveNoCommands(t *testing.T) {
	var out strings.Builder
	v := New(&out, false)
	v.EachStage = true
	v.Update(Snapshot{Stage: "run", Fail: 1, Errors: map[string]int{"##vso[task.prependpath]/x ##[error]": 1}})
	if text := out.String(); !strings.Contains(text, "prependpath") || strings.Contains(text, "##") {
		t.Error(text)
	}
}

func TestTheBarLeavesOutTheStartOfTheNodes(t *testing.T) {
	var out strings.Builder
	v := New(&out, true)
	v.Update(Snapshot{Stage: "up"})
	v.Update(Snapshot{Stage: "run", Elapsed: 13 * time.Second, Total: 20 * time.Second})
	v.Update(Snapshot{Stage: "run", Elapsed: 18 * time.Second, Total: 20 * time.Second})
	if want := "5.0s ━━━━━━──"; !strings.Contains(out.String(), want) {
		t.Errorf("%q lacks %q", out.String(), want)
	}
}

func TestALogShowsOnlyStagesThatTakeLong(t *testing.T) {
	t.Parallel()
	var b bytes.Buffer
	v := New(&b, false)
	for _, s := range []Snapshot{{Stage: "up"}, {Stage: "run", Elapsed: time.Second}, {Stage: "run", Elapsed: 6 * time.Second}, {Stage: "check"}} {
		v.Update(s)
	}
	if got := b.String(); got != "run       6.0s\n" {
		t.Errorf("got %q", got)
	}
}
