package reports

import (
	"compress/flate"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// confirmedRun returns a run with a stale read that Porcupine has confirmed.
func confirmedRun(t *testing.T) Source {
	t.Helper()
	h, err := checkertest.Parse(`
p1 n1 x: write 1 |-|
p1 n1 x: write 2     |-|
p2 n2 x: read 1          |-|`)
	if err != nil {
		t.Fatal(err)
	}
	s := Source{History: h, Test: &rundir.Test{Model: "register"}}
	s.Results = rundir.Results{System: "raft", Workload: "register", Concurrency: 3, Ops: rundir.CountOps(h)}
	ours := linear.Check(t.Context(), h, model.Register())
	if err := s.Results.Add(ours); err != nil || ours.Verdict != checker.Invalid {
		t.Fatal(ours, err)
	}
	found := crosscheck.Findings{Anomalies: ours.Anomalies, Verdict: crosscheck.VerdictsOf(ours)}
	s.Results.Porcupine = &rundir.SecondOpinion{Answer: rundir.SubjectOf(*s.Test, s.Results, h).Ask(t.Context(), found)}
	return s
}

func TestEachFormHasPorcupinesResult(t *testing.T) {
	s, f := confirmedRun(t), &rundir.Folder{Path: t.TempDir()}
	var brief, verbose strings.Builder
	err := errors.Join(
		RenderSource(f, s),
		Text(&brief, s.Results, s.History, TextOptions{Width: 100, Brief: true}),
		Text(&verbose, s.Results, s.History, TextOptions{}),
	)
	if err != nil {
		t.Fatal(err)
	}
	forms := map[string]string{"brief": brief.String(), "verbose": verbose.String()}
	for _, name := range []string{rundir.IndexFile, rundir.SummaryFile, rundir.JUnitFile} {
		text, _ := f.Read(name)
		forms[name], _, _ = strings.Cut(string(text), "</header>")
	}
	for name, text := range forms {
		if !strings.Contains(text, "Porcupine confirms that the only key is not linearizable.") {
			t.Errorf("%s lacks Porcupine's result", name)
		}
	}
}

func TestThePageHasTheDrawingOrSaysWhyNot(t *testing.T) {
	s := confirmedRun(t)
	section := newPage(s).Porcupine
	packed := base64.NewDecoder(base64.StdEncoding, strings.NewReader(section.Packed))
	page, err := io.ReadAll(flate.NewReader(packed))
	if err != nil || len(section.Drawings) != 1 || !strings.Contains(string(page), `"Description":"read 1 at n2"`) {
		t.Errorf("the page lacks the drawing: %v, %v", section.Drawings, err)
	}
	s.History = nil
	if section = newPage(s).Porcupine; section.Drawings != nil || !strings.Contains(section.Missing, "the history is missing") {
		t.Errorf("without the history, got %+v", section)
	}
}

func TestDrawingsKeepTheLimitOfThePage(t *testing.T) {
	t.Parallel()
	all := make([]pageDrawing, 4)
	for i := range all {
		noise := make([]byte, drawingBytes/4) // in base64, two of these fit
		_, _ = rand.Read(noise)
		all[i].drawing.Note = hex.EncodeToString(noise)
	}
	kept, packed, err := packDrawings(all)
	if err != nil || len(kept) != 2 || len(packed) > drawingBytes {
		t.Errorf("got %d drawings in %d bytes, and %v", len(kept), len(packed), err)
	}
}

func TestPorcupinesRowClaimsOnlyWhatItHasDecided(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		legal, illegal int
		weaker         bool
		verdict        checker.Verdict
		remarks        string
	}{
		{10, 0, true, checker.Valid, "10 of 10 keys linearizable"},
		{9, 0, false, checker.Unknown, "9 of 10 keys linearizable, 1 not decided"},
		{7, 3, true, checker.Invalid, "7 of 10 keys linearizable; the verdict is about a weaker promise"},
	} {
		answer := crosscheck.Answer{Keys: 10, Legal: c.legal, Illegal: c.illegal, Duration: time.Second}
		r := rundir.Results{Checks: []rundir.Check{{Checker: "level"}, {Checker: "logs"}}}
		r.Porcupine = &rundir.SecondOpinion{Answer: answer, Weaker: c.weaker}
		if row := shownChecks(r)[1]; row.Checker != "porcupine" || row.Verdict != c.verdict || row.Reason != c.remarks || row.Duration != time.Second {
			t.Errorf("got %+v, expected %v and %q", row, c.verdict, c.remarks)
		}
	}
}
