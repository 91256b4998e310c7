package reports

import (
	"bytes"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/internal/base/phrase/phrasetest"
	"github.com/faultline-dev/faultline/internal/tests/junittest"
	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports/rundir"
)

var update = flag.Bool("update", false, "write the golden files again")

// golden compares got with testdata/name.
func golden(t *testing.T, name string, got []byte) {
	t.Helper()
	if filepath.Ext(name) == ".txt" || filepath.Ext(name) == ".md" {
		phrasetest.Check(t, strings.Split(string(got), "\n")...)
	}
	path := filepath.Join("testdata", name)
	if *update {
		if err := os.MkdirAll("testdata", 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, got, 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Errorf("%s differs; run go test ./reports -update and look at the difference. Got:\n%s", path, got)
	}
}

func TestTextReports(t *testing.T) {
	t.Parallel()
	for name, shape := range synthetic.Situations() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := synthetic.Folder(t, 400, shape)
			r, err := f.Results()
			if err != nil {
				t.Fatal(err)
			}
			h, err := f.History()
			if err != nil {
				t.Fatal(err)
			}
			var text, junit, summary, notes bytes.Buffer
			for _, err := range []error{
				Text(&text, r, h, TextOptions{Folder: "runs/latest"}), WriteAnnotations(&notes, r, ""),
				writeJUnit(&junit, Source{Results: r, History: h}),
				writeSummary(&summary, Source{Results: r, History: h}),
			} {
				if err != nil {
					t.Fatal(err)
				}
			}
			if err := junittest.Check(junit.Bytes()); err != nil {
				t.Errorf("JUnit XML: %v", err)
			}
			golden(t, name+".txt", text.Bytes())
			golden(t, name+".junit.xml", junit.Bytes())
			golden(t, name+".summary.md", summary.Bytes())
			golden(t, name+".annotations.txt", notes.Bytes())
		})
	}
}

func TestShort(t *testing.T) {
	t.Parallel()
	for d, want := range map[time.Duration]string{
		0: "0 s", 12: "12 ns", 1500: "1.5 µs", 12 * time.Millisecond: "12 ms", 1234 * time.Millisecond: "1.23 s",
		100 * time.Second: "100 s", time.Hour: "1h0m0s", -time.Millisecond: "-1 ms",
		math.MinInt64: "-?", // no endless recursion
	} {
		if got := short(d); got != want {
			t.Errorf("short(%d) = %q, want %q", d, got, want)
		}
	}
}

// TestTextFitsTheTerminal checks that sentences and witnesses are wrapped to the terminal's width.
func TestTextFitsTheTerminal(t *testing.T) {
	t.Parallel()
	for _, width := range []int{60, 80, 100} {
		for _, shape := range []func(*synthetic.Run, *rundir.Results){synthetic.StaleRead, synthetic.DoubleHold} {
			s, err := Read(synthetic.Folder(t, 400, shape))
			if err != nil {
				t.Fatal(err)
			}
			var b bytes.Buffer
			if err := Text(&b, s.Results, s.History, TextOptions{Width: width}); err != nil {
				t.Fatal(err)
			}
			told, _, _ := strings.Cut(b.String(), "\nfaults")
			for line := range strings.SplitSeq(told, "\n") {
				if n := utf8.RuneCountInString(line); n >= width {
					t.Errorf("%d columns in %d: %s", n, width, line)
				}
			}
		}
	}
}

func TestBriefTextOfAValidRun(t *testing.T) {
	t.Parallel()
	s, err := Read(synthetic.Folder(t, 400, nil))
	if err != nil {
		t.Fatal(err)
	}
	for warnings, want := range map[int]string{0: "Faults that took effect: ", 1: "Warning: a traceback", 20: "Left out: 15 limits of this result (warning: 15)."} {
		s.Results.Warnings = nil
		for i := range warnings {
			s.Results.Warnings = append(s.Results.Warnings, fmt.Sprint("a traceback in line ", i))
		}
		var b bytes.Buffer
		if err := Text(&b, s.Results, s.History, TextOptions{Width: 80, Brief: true, Folder: "runs/x"}); err != nil {
			t.Fatal(err)
		}
		text, ok := strings.CutSuffix(b.String(), "report:    runs/x/index.html\n")
		if !ok || strings.Count(text, "\n") > validLines || !strings.Contains(text, want) {
			t.Errorf("with %d warnings:\n%s", warnings, &b)
		}
	}
}

func TestNamesOfFoldersSteerNothing(t *testing.T) {
	var out strings.Builder
	if err := Text(&out, rundir.Results{}, nil, TextOptions{Color: true, Folder: "runs/a\x1b]0;title\a"}); err != nil || strings.Contains(out.String(), "\x1b]") {
		t.Errorf("%q, %v", &out, err)
	}
}
