package tests_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestTenFindingsBeginWithATableThatFitsATerminal(t *testing.T) {
	t.Parallel()
	shows := []string{
		"phantom:the read `get <b>` has found a value that nobody wrote", "lost", "stale-read", "duplicate",
		"diverged", "G-single", "token-regression", "premature-expiry", "missed-event", "no-recovery:cannot load its snapshot",
	}
	runs := 0
	test := spec.Test{System: "etcd", Seed: 1}
	s := examined(t, test, hunt.Options{Replays: -1}, len(shows), func(job.Job) string { runs++; return shows[runs-1] })
	var text bytes.Buffer
	page, err := os.ReadFile(filepath.Join(s.Folder, "index.html"))
	if err := errors.Join(err, s.WriteText(&text)); err != nil || len(s.Findings) != len(shows) {
		t.Fatalf("%v: %q", err, signatures(s))
	}

	table := strings.Split(strings.Split(text.String(), "\n\n")[1], "\n")[1:]
	var numbers, folders []string
	for _, line := range table[1:] {
		if utf8.RuneCountInString(line) > 100 {
			t.Errorf("too wide: %s", line)
		}
		if number := strings.TrimSpace(line[:4]); number != "" {
			numbers = append(numbers, number)
		}
	}
	for _, f := range s.Findings {
		number, _, _ := strings.Cut(filepath.Base(f.Folder), "-")
		folders = append(folders, number)
	}
	if !slices.Equal(numbers, folders) || !strings.Contains(table[1], "does not start") {
		t.Errorf("the table does not have the folders %v, worst first:\n%s", folders, &text)
	}
	if !bytes.Contains(page, []byte("The read <code>get &lt;b&gt;</code> has found")) {
		t.Errorf("the page does not show a command as code:\n%s", page)
	}
}

func TestTheReportOfAFindingBeginsWithIt(t *testing.T) {
	t.Parallel()
	test := spec.Test{System: "etcd", Version: "3.5.17", Workload: "watch", Nemesis: "kill", Seed: 1}
	s := examined(t, test, hunt.Options{Replays: -1}, 1, always("digest-mismatch phantom"))
	if len(s.Findings) != 2 {
		t.Fatalf("%q", signatures(s))
	}
	for _, f := range s.Findings {
		run, err := rundir.Open(f.Best())
		if err != nil {
			t.Fatal(err)
		}
		results, err := run.Results()
		if err != nil || len(results.Anomalies) != 2 || results.Anomalies[0].Name != f.Anomaly {
			t.Errorf("%s: %+v, %v", f.Anomaly, results.Anomalies, err)
		}
	}
}

func TestTheLogLinesIncludeTheFatalOne(t *testing.T) {
	t.Parallel()
	const fatal = "cannot load its snapshot"
	runs := 0
	s := examined(t, spec.Test{System: "etcd", Nemesis: "kill", Seed: 1}, hunt.Options{Replays: -1}, 2, func(job.Job) string {
		if runs++; runs == 1 {
			return ""
		}
		var log strings.Builder
		for _, step := range []string{"one", "two", "three", "four", "five", "six"} {
			fmt.Fprintln(&log, "warning: starting with step", step)
		}
		return "no-recovery:" + log.String() + fatal
	})
	isFatal := func(l findings.LogLine) bool { return l.Text == fatal }
	if len(s.Findings) != 1 || !slices.ContainsFunc(s.Findings[0].LogLines, isFatal) {
		t.Errorf("%+v", s.Findings)
	}
}
