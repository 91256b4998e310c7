package reports

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/internal/tests/speed"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// markup is a log line and a file's name that must stay text.
const markup = `<img src=x onerror=window.ran=1><b>`

// truncation is a run in which n2 misses three elements, dies at a rename, and then leads. A later
// partition loses a fourth element.
func truncation(s *synth, _ *rundir.Results) {
	s.events = nil
	s.fault(1, "pause", 0.1, 0.4, []any{"n2"}, nil)
	s.fault(2, "kill", 0.45, 0.5, []any{"n2"}, nil)
	s.fault(3, "partition", 0.8, 0.85, []any{"n3"}, nil)
	for i, at := range []int{1200, 2500, 3900} {
		s.do(s.other+i, "n1", at-5, at, "add", "k", int64(i+1), int64(i+1))
	}
	s.do(s.other+4, "n1", 7000, 7005, "read", "k", nil, []any{})
	s.do(s.other+5, "n3", 8100, 8105, "add", "k", int64(4), int64(4))
	s.do(s.other+6, "n1", 9000, 9005, "read", "k", nil, []any{})
	s.judges = []checker.Checker{sets.New(sets.Options{})}
}

// withLogs replaces the logs of a run, and tells it their roles and paths.
func withLogs(tb testing.TB, f *rundir.Folder, logs map[string]map[int]string) Source {
	tb.Helper()
	s, err := Read(f)
	if err != nil {
		tb.Fatal(err)
	}
	s.Test.Roles = []rundir.Role{
		{Name: "leader", Log: ` became leader at term `, Leads: true},
		{Name: "follower", Log: ` became follower at term `},
		{Name: "candidate", Log: ` became (pre-)?candidate at term `},
	}
	s.Test.Paths = []rundir.Path{
		{Name: "trunc", Log: `Truncating`, Did: "truncates its log", Discards: true},
		{Name: "snapshot-taken", Log: `"msg":"saved snapshot( to disk)?"`},
		{Name: "compaction", Log: `"msg":"finished scheduled compaction"`},
		{Name: "defragmentation", Log: `"msg":"(finished defragmenting directory|defragmented)"`},
	}
	for node, lines := range logs {
		var b strings.Builder
		for _, ms := range slices.Sorted(maps.Keys(lines)) {
			at := s.Test.Started.Add(time.Duration(ms) * time.Millisecond)
			fmt.Fprintln(&b, at.Format(time.RFC3339Nano), lines[ms])
		}
		if err := os.WriteFile(filepath.Join(f.Path, rundir.NodesDir, node, "raft.log"), []byte(b.String()), 0o600); err != nil {
			tb.Fatal(err)
		}
	}
	if err := f.WriteTest(*s.Test); err != nil {
		tb.Fatal(err)
	}
	return s
}

// truncationRun returns the run with its logs and its schedule. file is the file that n2 renames.
func truncationRun(t *testing.T, file string) (*rundir.Folder, Source) {
	t.Helper()
	f := synthFolder(t, 10, truncation)
	step := map[string]any{"id": "2", "when": map[string]any{"after": "rename"}, "done": map[string]any{"event": file}}
	if err := f.WritePlan(map[string]any{"steps": []any{step}}); err != nil {
		t.Fatal(err)
	}
	return f, withLogs(t, f, map[string]map[int]string{
		"n1": {-500: "1 became leader at term 1", 5400: "1 became follower at term 2", 6000: "Truncating " + markup},
		"n2": {-500: "2 became follower at term 1", 5500: "2 became leader at term 2"},
		"n3": {},
	})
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
	s, err := Read(synthFolder(t, 60, situations()["double-hold"]))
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
		s, err := Read(synthFolder(t, 400, situations()[situation]))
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

// storyProblems lists what is wrong with the story on the open page.
const storyProblems = `(() => {
	const out = [], all = q => [...document.querySelectorAll(q)].filter(e => e.checkVisibility());
	const box = e => e.getBoundingClientRect();
	const overlap = (a, b) => a.left < b.right - 1 && b.left < a.right - 1 && a.top < b.bottom - 1 && b.top < a.bottom - 1;
	const light = color => color.match(/[\d.]+/g).slice(0, 3)
		.map(c => ((c / 255 + 0.055) / 1.055) ** 2.4).reduce((sum, c, i) => sum + c * [0.2126, 0.7152, 0.0722][i], 0.05);
	if (all('.lane').length !== 3 || all('.events li').length !== 7) out.push('lanes or events are missing');
	if (document.documentElement.scrollWidth > innerWidth) out.push('the page is wider than the screen');
	for (const e of all('h1, .lane, .label, .events li')) {
		if (box(e).bottom > innerHeight || box(e).right > innerWidth) out.push('not on the first screen: ' + e.textContent);
	}
	const marks = all('.track .pin, .label');
	for (const [i, a] of marks.entries()) {
		for (const b of marks.slice(0, i)) if (overlap(box(a), box(b))) out.push(a.textContent + ' covers ' + b.textContent);
		const style = getComputedStyle(a), ratio = light(style.color) / light(style.backgroundColor);
		if (Math.max(ratio, 1 / ratio) < 4.5) out.push('too little contrast: ' + a.textContent);
	}
	const order = all('.track .pin').sort((a, b) => box(a).left - box(b).left).map(e => e.textContent).join('');
	if (order !== '1234567') out.push('from left to right, the events are ' + order);
	for (const a of all('.story a')) if (!document.querySelector(a.hash + ' pre')) out.push('no evidence at ' + a.hash);
	return out;
})()`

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
	s := withLogs(b, synthFolder(b, 1_000_000, staleRead), map[string]map[int]string{"n1": lines, "n2": lines, "n3": lines})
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
