package reports

import (
	"bufio"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/checker/versions"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/citation"
	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestRenderStaleRead(t *testing.T) {
	t.Parallel()
	f := synthetic.Folder(t, 60, synthetic.StaleRead)
	if err := Render(f); err != nil {
		t.Fatal(err)
	}
	b, err := os.ReadFile(filepath.Join(f.Path, rundir.IndexFile))
	if err != nil {
		t.Fatal(err)
	}
	page := string(b)
	for _, want := range []string{"stale-read", "✗ wrong answer", "write 9018", "faultline run --system raft", "&lt;b&gt;n1&lt;/b&gt;"} {
		if !strings.Contains(page, want) {
			t.Errorf("the page does not say %q", want)
		}
	}
	_, body, _ := strings.Cut(page, "</head>") // without style sheet, scripts and columns
	body, _, _ = strings.Cut(body, "<script")
	golden(t, "stale-read.html", []byte(body))
}

// TestRenderDegrades checks that a damaged file only removes the parts of the reports that depend
// on it.
func TestRenderDegrades(t *testing.T) {
	t.Parallel()
	for name, damage := range map[string]func(*rundir.Folder) error{
		"no history":     func(f *rundir.Folder) error { return os.Remove(f.HistoryPath()) },
		"broken history": func(f *rundir.Folder) error { return os.WriteFile(f.HistoryPath(), []byte("{\n{\n"), 0o600) },
		"cut history":    func(f *rundir.Folder) error { return os.Truncate(f.HistoryPath(), 10_000) },
		"broken test": func(f *rundir.Folder) error {
			return os.WriteFile(filepath.Join(f.Path, rundir.TestFile), []byte("<script>"), 0o600)
		},
		"no test": func(f *rundir.Folder) error { return os.Remove(filepath.Join(f.Path, rundir.TestFile)) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := synthetic.Folder(t, 200, synthetic.StaleRead)
			before, err := os.ReadFile(filepath.Join(f.Path, rundir.ResultsFile))
			if err != nil {
				t.Fatal(err)
			}
			if err = damage(f); err != nil {
				t.Fatal(err)
			}
			err = Render(f)
			if broken := strings.HasPrefix(name, "broken"); broken != (err != nil) {
				t.Errorf("got %v", err)
			}
			page, err := os.ReadFile(filepath.Join(f.Path, rundir.IndexFile))
			if err != nil || !strings.Contains(string(page), "the value 9018 had replaced it") {
				t.Errorf("the page does not tell the anomaly: %v", err)
			}
			after, err := os.ReadFile(filepath.Join(f.Path, rundir.ResultsFile))
			if err != nil || string(after) != string(before) {
				t.Errorf("the results changed: %v", err)
			}
		})
	}
}

// TestSummariesGiveNoCommands checks that a CI service executes nothing if a job prints summary.md.
func TestSummariesGiveNoCommands(t *testing.T) {
	t.Parallel()
	var b strings.Builder
	err := writeSummary(&b, Source{Results: rundir.Results{System: "::error::a", Reproduce: "##vso[task.setvariable]a"}})
	if text := b.String(); err != nil || strings.Contains(text, "\n::") || strings.Contains(text, "##vso[") {
		t.Errorf("%v\n%s", err, text)
	}
}

// TestHostileValuesStayText checks that scripts in such values appear as text.
func TestHostileValuesStayText(t *testing.T) {
	t.Parallel()
	f := synthetic.Folder(t, 100, synthetic.Hostile)
	if err := Render(f); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{rundir.IndexFile, rundir.JUnitFile, rundir.SummaryFile} {
		b, err := os.ReadFile(filepath.Join(f.Path, name))
		if err != nil {
			t.Fatal(err)
		}
		if name == rundir.SummaryFile { // a code block is plain text, whatever it contains
			text, _, _ := strings.Cut(string(b), "\n```")
			b = []byte(text)
		}
		if strings.Contains(string(b), "<script>alert") || strings.Contains(string(b), "<img src=x") {
			t.Errorf("%s: a value became markup", name)
		}
		if name != rundir.IndexFile && strings.ContainsAny(string(b), "\x00\x1b") {
			t.Errorf("%s: a control character passed", name)
		}
	}
}

// TestOperationsOnSeveralKeysNameThem checks the table of an anomaly whose title names only one key.
func TestOperationsOnSeveralKeysNameThem(t *testing.T) {
	t.Parallel()
	f := synthetic.Folder(t, 60, func(s *synthetic.Run, _ *rundir.Results) {
		s.Do(s.Other+1, "n1", 2500, 2509, "write", "a", int64(7001), int64(7001))
		s.Events[len(s.Events)-1].Version = 9
		s.Do(s.Other+2, "n2", 2505, 2518, "write", "b", int64(7002), int64(7002))
		s.Events[len(s.Events)-1].Version = 9
		s.Judges = append(s.Judges, versions.New(history.PerStore))
	})
	if err := Render(f); err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(f.Path, rundir.IndexFile))
	if want := "<td>write 7001 on a</td>"; err != nil || !strings.Contains(string(page), want) {
		t.Errorf("the page does not say %q, or %v", want, err)
	}
}

func TestTheChartOfHoldsHasATimeAxis(t *testing.T) {
	t.Parallel()
	page := outputsOf(t, synthetic.Folder(t, 60, synthetic.Situations()["double-hold"]))[rundir.IndexFile]
	_, chart, _ := strings.Cut(page, `<div class="lanes">`)
	chart, _, _ = strings.Cut(chart, "</div>")
	if !strings.Contains(chart, ">0 s</span>") || strings.Count(chart, `<span class="x"`) < 3 {
		t.Errorf("the chart has no times: %s", chart)
	}
}

func TestTheTimelineShortensLongValuesOfALongHistory(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("ä", 5000)
	h, err := history.Of(history.Event{Type: history.Invoke, F: "send", Value: long})
	if err != nil {
		t.Fatal(err)
	}
	for operations, isWhole := range map[int]bool{100: true, 60_000: false} {
		c := &columnWriter{h: h, to: operations, w: bufio.NewWriter(io.Discard), others: map[history.Value]uint64{}, meta: &meta{}}
		c.value(h.In(0))
		got := c.meta.Others[0]
		if strings.Contains(got, long) != isWhole || !isWhole && len(got) > 2*shortValue || !utf8.ValidString(got) {
			t.Errorf("among %d operations, the value has %d bytes: %.300s", operations, len(got), got)
		}
	}
}

func TestNoSourceIsInAnUnpublishedRepository(t *testing.T) {
	t.Parallel()
	const published = "https://redis.io/docs/"
	for address, want := range map[string]int{citation.Finding("a"): 0, citation.Manual() + "a.md": 0, published: 1} {
		r := rundir.Results{Explanations: []rundir.Explanation{{URL: address}}}
		if got := causeSources(r); len(got) != want {
			t.Errorf("%s: got %v", address, got)
		}
	}
}
