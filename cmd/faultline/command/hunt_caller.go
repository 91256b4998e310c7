package command

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
)

// This file has what the packages for pytest, Node.js and JUnit need from `hunt --caller`.

// untilEnd returns a context that ends with an input. The caller keeps that open, so even a caller that is
// killed stops its hunt. The reading ends with this process.
func untilEnd(ctx context.Context, input io.Reader) context.Context {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		_, _ = io.Copy(io.Discard, input) // an error is an end too
	}()
	return ctx
}

// progressPrefix tells the packages which lines of standard error to show while the hunt runs.
const progressPrefix = "[faultline] "

// statusPause is the shortest time between two lines of status, so that a hunt does not flood the log of a test suite.
const statusPause = 10 * time.Second

var (
	// statusLine matches the lines that begin with the time that the hunt has searched.
	statusLine = regexp.MustCompile(`^ *\d[\dhms]*  `)
	// findingLine matches those that name the folder of a finding, as in "bug, 1-race-condition: …".
	findingLine = regexp.MustCompile(`, \d+-\S+: `)
)

// callerProgress returns the log of a hunt under a test runner. It leaves out frequent lines of status, but no finding.
func callerProgress(w io.Writer, now func() time.Time) func(string) {
	var mu sync.Mutex // the searches of a hunt run in parallel
	var last time.Time
	return func(text string) {
		mu.Lock()
		defer mu.Unlock()
		if statusLine.MatchString(text) && !findingLine.MatchString(text) {
			if now().Sub(last) < statusPause {
				return
			}
			last = now()
		}
		for line := range strings.SplitSeq(plain.Lines(text), "\n") {
			fmt.Fprintln(w, progressPrefix+line)
		}
	}
}

// answerCaller prints the summary as JSON, with the text for the failure of a test, and the gaps for one that passes.
func answerCaller(w io.Writer, s faultline.Hunt) error {
	var text strings.Builder
	if err := s.WriteText(&text); err != nil {
		return err
	}
	return json.NewEncoder(w).Encode(struct {
		faultline.Hunt

		Text string   `json:"text"`
		Gaps []string `json:"gaps"`
	}{s, text.String(), gapsOf(s)})
}

// gapsOf returns a line for each limit of the hunt's verdict.
func gapsOf(s faultline.Hunt) []string {
	return append([]string{}, render.Document{s.Limits}.Lines(render.Screen{})...) // the packages expect a list, not null
}

// waitsAfterSignal reports whether a caller shows the result by itself after Ctrl-C. The runners of Node.js and Java
// end at once, and no longer read the output of their tests.
func waitsAfterSignal(caller string) bool { return strings.HasPrefix(caller, "python:") }

// showOnTerminal prints a result that the caller cannot show any more. Without a terminal, the user has the
// lines of progress, which name the folder and the findings.
func showOnTerminal(s faultline.Hunt) {
	terminal, err := os.OpenFile("/dev/tty", os.O_WRONLY, 0)
	if err != nil {
		return
	}
	defer terminal.Close()
	fmt.Fprintln(terminal)    // the shell may have printed its prompt
	_ = s.WriteText(terminal) // there is no other place to report a failure
}
