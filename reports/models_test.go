package reports

import (
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// TestHeadOfAReport checks that each form of report begins with the version, the promise, Porcupine's
// opinion and the settings, and says for whom each model holds.
func TestHeadOfAReport(t *testing.T) {
	t.Parallel()
	r := run("3.6", checker.Invalid, 950, "stale-read")
	r.Settings, r.Options, r.Drawn = map[string]string{"reads": "local"}, map[string]string{"cas": "0", "timeout": "3s"}, []string{"timeout"}
	r.Porcupine = &rundir.SecondOpinion{Keys: 10, Agreed: 10}
	r.Consistency = &rundir.Consistency{
		Level: checker.Guarantee{Model: "linearizable"}, Promised: &checker.Guarantee{Model: "sequential", Scope: checker.PerConnection},
		Held:         consistency.Outcome{Verdict: checker.Valid},
		ByClient:     map[string]consistency.Outcome{"causal": {Verdict: checker.Invalid}, "pram": {Verdict: checker.Unknown}, "eventual": {Verdict: checker.Valid}},
		ByConnection: map[string]consistency.Outcome{"causal": {Verdict: checker.Valid}, "eventual": {Verdict: checker.Valid}},
		Lost:         consistency.Losses{Verdict: checker.Invalid, Count: 338}, Converged: checker.Valid,
	}
	for form, write := range map[string]func(io.Writer) error{
		"text":     func(w io.Writer) error { return Text(w, r, nil, TextOptions{}) },
		"markdown": func(w io.Writer) error { return writeSummary(w, Source{Results: r}) },
		"html":     func(w io.Writer) error { return WriteHTML(w, Source{Results: r}) },
	} {
		var b strings.Builder
		if err := write(&b); err != nil {
			t.Fatal(err)
		}
		head, rest, _ := strings.Cut(strings.Join(strings.Fields(strings.ReplaceAll(b.String(), `\`, "")), " "), "Stale read")
		if form == "text" { // it ends with its headline
			head += rest[strings.LastIndex(rest, "INVALID"):]
		}
		for _, want := range []string{"etcd 3.6", "promises sequential consistency for each connection, and that held", "Porcupine agrees on 10 of 10 keys", "reads=local, cas=0"} {
			if !strings.Contains(head, want) || strings.Contains(head, "timeout=") {
				t.Errorf("%s: the head lacks %q, or has a random option", form, want)
			}
		}
		for _, want := range []string{eachClient, eachConnection, "338"} {
			if !strings.Contains(rest, want) {
				t.Errorf("%s: the models lack %q", form, want)
			}
		}
	}
	want := "For each client, the run violates causal; eventual holds. Only for each connection, causal holds. " +
		"Not tested: a check has not reached a verdict. Lost writes: 338. Nodes converged: yes."
	if got := modelWords(r); got != want {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	r.Consistency.Level, r.Checks = *r.Consistency.Promised, []rundir.Check{{Checker: "level", Verdict: checker.Invalid}}
	invalid := Sentence(r)
	r.Verdict = checker.Valid
	if valid := Sentence(r); !strings.Contains(invalid, "violates sequential consistency for each connection,") || !strings.Contains(valid, "kept sequential consistency for each connection") {
		t.Errorf("the verdicts do not name the level: %q, %q", invalid, valid)
	}
}

func TestReadableLogLines(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		`2026-01-02T03:04:05.1Z {"level":"warn","ts":"x","caller":"a.go:1","msg":"slow\nread","took":"2 s","id":9007199254740993,"to":{"n":[1]}}` + "\r\n": `WARN slow read  took="2 s" id=9007199254740993 to={"n":[1]}`,
		`2026-01-02T03:04:05Z 1:M Ready`: "1:M Ready",
		`{"msg":"cut off`:                `{"msg":"cut off`,
		`{"no":"message"}`:               `{"no":"message"}`,
	} {
		if got := readable(line); got != want {
			t.Errorf("got  %q\nwant %q", got, want)
		}
	}
}

// TestReportSaysWhatWasNotTested checks that no form of a run's report claims more than a comparison does.
func TestReportSaysWhatWasNotTested(t *testing.T) {
	t.Parallel()
	held := consistency.Outcome{Verdict: checker.Valid}
	r := run("3.6", checker.Valid, 950)
	r.Checks = []rundir.Check{{Checker: "diverged", Verdict: checker.Valid}}
	r.Consistency = &rundir.Consistency{
		Level: checker.Guarantee{Model: "linearizable"}, Promised: &checker.Guarantee{Model: "eventual"}, Held: held,
		ByClient: map[string]consistency.Outcome{"linearizable": held, "eventual": held},
	}
	followers, busy := r, r
	followers.Power.Uncompared = []string{"n1", "n3"}
	busy.Load = &rundir.Load{Overloaded: true, WaitingPercent: 97}
	for _, c := range []struct {
		results rundir.Results
		text    string
		times   int
	}{
		{followers, "not tested, because n1 and n3 did not answer all final reads", 2}, // the check, and the fact
		{busy, "tasks waited for a processor 97 % of the time", 1},
		{busy, "could have missed a violation of that, because the machine was overloaded", 1},
	} {
		var text, markdown, page strings.Builder
		source := Source{Results: c.results}
		err := errors.Join(Text(&text, c.results, nil, TextOptions{}), writeSummary(&markdown, source),
			WriteHTML(&page, source))
		if err != nil {
			t.Fatal(err)
		}
		for _, b := range []string{text.String(), markdown.String(), page.String()} {
			got := strings.Join(strings.Fields(strings.ReplaceAll(b, `\`, "")), " ")
			if strings.Count(got, c.text) != c.times {
				t.Errorf("%q is not %d times in %.600s", c.text, c.times, got)
			}
		}
	}
	cell := Compare([]Group{{Name: "a", Runs: []rundir.Results{busy}}}).Sections[1].Rows[0].Cells[0]
	if own := modelColumns(busy)[0].text("linearizable"); own != "not tested" || cell.Label != own {
		t.Errorf("the report says %q, and the comparison %+v", own, cell)
	}
}
