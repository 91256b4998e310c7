package reports

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/internal/tests/speed"
	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func sourceOf(tb testing.TB, f *rundir.Folder) Source {
	tb.Helper()
	s, err := Read(f)
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

func withLogs(tb testing.TB, f *rundir.Folder, logs map[string]map[int]string) Source {
	tb.Helper()
	synthetic.ReplaceLogs(tb, f, logs)
	return sourceOf(tb, f)
}

func truncationRun(t *testing.T, file string) (*rundir.Folder, Source) {
	t.Helper()
	f := synthetic.TruncationRun(t, file)
	return f, sourceOf(t, f)
}

func TestStoryOfATruncation(t *testing.T) {
	t.Parallel()
	f, s := truncationRun(t, "version-2/currentEpoch.tmp")
	want := []string{
		"1. 1.000 s  n2 is paused until 4.000 s.",
		"2. 1.200 s  n1 (leader) acknowledges add 1 on k.",
		"3. 4.500 s  n2 is killed right after the rename of currentEpoch.tmp, and is down until 5.000 s.",
		"4. 5.400 s  n1 is no longer the leader.",
		"5. 5.500 s  n2 becomes the leader.",
		"6. 6.000 s  n1 truncates its log.",
		"7. 7.005 s  n1 (follower) answers a read of k: 0 elements; 1 is missing.",
	}
	lines := Story(s, s.Results.Anomalies[0])
	if len(lines) != len(want) || !strings.HasSuffix(lines[5], "[nodes/n1/raft.log:3]") {
		t.Fatalf("got\n%s", strings.Join(lines, "\n"))
	}
	var text, page strings.Builder
	if err := errors.Join(Text(&text, s.Results, s.History, TextOptions{Folder: f.Path}), WriteHTML(&page, s)); err != nil {
		t.Fatal(err)
	}
	terminal := strings.Join(strings.Fields(text.String()), " ")
	for i, line := range want {
		_, sentence, _ := strings.Cut(line, "  ")
		if !strings.HasPrefix(lines[i], line) || !strings.Contains(terminal, sentence) || !strings.Contains(page.String(), render.JoinUnits(sentence)) {
			t.Errorf("the draft, the terminal or the page lacks %q; the draft has %q", line, lines[i])
		}
	}
}

// TestStoryLeavesOutWhatIsUnknown takes the records away, one after the other.
func TestStoryLeavesOutWhatIsUnknown(t *testing.T) {
	t.Parallel()
	_, s := truncationRun(t, "currentEpoch.tmp")
	told := func() string { return strings.Join(Story(s, s.Results.Anomalies[0]), "\n") }
	s.Test.Started = time.Time{}
	if got := told(); strings.Contains(got, "leader") || strings.Contains(got, "trunc") || !strings.Contains(got, "rename") {
		t.Errorf("without a common clock:\n%s", got)
	}
	s.Test, s.Dir = nil, ""
	if got := told(); strings.Contains(got, "rename") || !strings.Contains(got, "n2 is killed") {
		t.Errorf("with only the history:\n%s", got)
	}
	for _, e := range s.History.Faults {
		delete(e.Value.(map[string]any), "bit")
	}
	if got := told(); strings.Contains(got, "n2") || !strings.Contains(got, "n1 acknowledges") {
		t.Errorf("with faults that did not take effect:\n%s", got)
	}
	if s.History = nil; told() != "" {
		t.Errorf("without a history:\n%s", told())
	}
}

func TestStoryNamesThePausedHolder(t *testing.T) {
	t.Parallel()
	s, err := Read(synthetic.Folder(t, 60, synthetic.Situations()["double-hold"]))
	if err != nil {
		t.Fatal(err)
	}
	told := func() string { return strings.Join(Story(s, s.Results.Anomalies[0]), "\n") }
	if got := told(); !strings.Contains(got, "Some clients are paused") {
		t.Errorf("without recorded pauses:\n%s", got)
	}
	const ms = time.Millisecond
	s.Test.Pauses = []rundir.Pause{{Client: 2, From: 3160 * ms, To: 3450 * ms}, {Client: 5, From: 3170 * ms, To: 3450 * ms}}
	if got := told(); strings.Count(got, "paused") != 1 || !strings.Contains(got, "2. 3.160 s  Client 2 is paused until 3.450 s.") {
		t.Errorf("with recorded pauses:\n%s", got)
	}
}

// The driver of a client program may use another node than the one that its worker was given.
func TestStoryNamesNoNodeForAClientProgram(t *testing.T) {
	t.Parallel()
	for _, situation := range []string{"double-hold", "stale-read"} {
		s, err := Read(synthetic.Folder(t, 400, synthetic.Situations()[situation]))
		if err != nil {
			t.Fatal(err)
		}
		s.Test.Client = "python3 my_lock.py"
		got := strings.ToLower(strings.Join(Story(s, s.Results.Anomalies[0]), "\n"))
		if strings.Contains(got, "at n") || strings.Contains(got, "acknowledges") || !strings.Contains(got, "client ") {
			t.Errorf("%s:\n%s", situation, got)
		}
	}
}

func TestOneCardForEachIncident(t *testing.T) {
	t.Parallel()
	_, s := truncationRun(t, "x")
	var got []string
	for _, card := range newPage(s).Workloads[0].Incidents {
		got = append(got, fmt.Sprintf("%s | %s | %d more", card.Title, card.Witnesses[0].Nodes, len(card.More)))
	}
	want := []string{
		render.JoinUnits("3 lost writes that were made between 1.2 s and 3.9 s | n1 | 2 more"),
		render.JoinUnits("1 lost write, seen at 9.0 s | n1 and n3 | 0 more"),
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

// BenchmarkStory compares the time for the story and the incidents with that for the rest of a page.
// The run has a million operations, and 30,000 lines in its logs. Reading the history is not counted.
func BenchmarkStory(b *testing.B) {
	const limit = 0.1
	rounds := 1 // the figure is far below the limit, and a round takes seconds
	if speed.Full() {
		rounds = 3
	}
	lines := map[int]string{}
	for ms := range 10_000 {
		lines[ms] = `{"level":"warn","caller":"etcdserver/util.go:170","msg":"apply request took too long",` +
			`"took":"101.2ms","expected-duration":"100ms","prefix":"read-only range ","request":"key:\"k1\""}`
		if ms%500 == 0 {
			lines[ms] = "1 became " + []string{"leader", "follower"}[ms/500%2] + " at term 2"
		}
	}
	s := withLogs(b, synthetic.Folder(b, 1_000_000, synthetic.StaleRead), map[string]map[int]string{"n1": lines, "n2": lines, "n3": lines})
	var ratios []float64
	for range rounds {
		began := time.Now()
		told := newPageStory(Tell(s))
		incidents(s.Results, s.History)
		story := time.Since(began)
		if err := WriteHTML(io.Discard, s); err != nil || told == nil {
			b.Fatal(told, err)
		}
		rest := time.Since(began) - 2*story // the page has a story too
		b.Logf("story %v, rest %v", story, rest)
		ratios = append(ratios, float64(story)/float64(rest))
	}
	slices.Sort(ratios)
	speed.AtMost(b, "the story of a million operations", limit, ratios[rounds/2], "x-page")
}
