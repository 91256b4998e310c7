package faultlinetc

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/internal/base/gotest"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/reports/render"
)

// Hunt searches your code for bugs, as `faultline hunt --client` does, and logs what that command prints. It fails the
// test whenever the command would fail: for a bug, for a design limitation that breaks the promise, and for a search
// that has tested too little. With `go test -v`, it prints its progress.
//
// For a [Lock] or a [Cache], Hunt tries each fault at each request. It also restarts the servers and cuts the links
// between them, and cuts the power of those that were started with [WithDisk]. That can lose their data, and changes
// their mapped ports. For [Operations], it never stops a container. It resets all data many times, and leaves them as
// it has found them.
//
// No other test may use the containers meanwhile. Do not call [Adopt] for them.
func Hunt(tb testing.TB, p Program, stores ...Store) faultline.Hunt {
	tb.Helper()
	progress := func(text string) {
		if testing.Verbose() { // otherwise the progress would only show afterwards, and bury a failure
			fmt.Fprintln(tb.Output(), inGoTerms(text))
		}
	}
	progress("preparing the containers; the first hunt of a lock or cache builds faultline's agent, which can take minutes")
	s := newSetup(tb, p, stores)
	defer s.release()
	seed := gotest.Seed(tb)
	repeat := gotest.CommandWithSeed(tb, seed)
	test, lab := s.complete(tb, faultline.Test{}).WithSeed(seed), s.lab()
	lab.Folder, lab.Program, lab.Log = gotest.Folder(tb), repeat+" #", progress
	ctx, cancel := beforeTimeout(tb)
	defer cancel()
	result, err := lab.Hunt(ctx, test, s.hunting())
	if err != nil && strings.Contains(err.Error(), needsTLS) {
		s.withoutTLS = true
		result, err = lab.Hunt(ctx, test, s.hunting())
	}
	if err != nil {
		tb.Fatalf("faultlinetc: %s\nRepeat: %s", inGoTerms(err.Error()), repeat)
	}
	for i := range result.Findings {
		result.Findings[i].Command = repeat
	}
	reportHunt(tb, result, repeat)
	return result
}

const (
	// reportTime is what a hunt needs to end its runs and to report, on a busy machine.
	reportTime = 45 * time.Second
	// shrinkTime replaces the command's limit, whose three stages would use nine of the ten minutes of `go test`.
	shrinkTime = 30 * time.Second
)

// beforeTimeout returns a context that ends a hunt before `go test -timeout` does, which would lose its findings.
func beforeTimeout(tb testing.TB) (context.Context, context.CancelFunc) {
	tb.Helper()
	ctx, cancel := context.WithCancel(tb.Context())
	if t, ok := tb.(*testing.T); ok {
		if deadline, limited := t.Deadline(); limited {
			left := time.Until(deadline)
			timer := time.AfterFunc(left-min(reportTime, left/4), cancel) // the runs know only cancellation as an interruption
			tb.Cleanup(func() { timer.Stop() })
		}
	}
	return ctx, cancel
}

// hunting returns the user's limits, within what the stores allow.
func (s *setup) hunting() faultline.Hunting {
	limits := s.limits
	limits.Caller, limits.Shrink = "go", cmp.Or(limits.Shrink, shrinkTime)
	if !s.environment.Adopted { // random runs need faults of the servers
		limits.Stage = hunt.StageRequests
	}
	if s.hasOperations() {
		limits.Parallel = 1 // each further search would need containers of its own
	}
	return limits
}

// reportHunt passes or fails the test.
func reportHunt(tb testing.TB, result faultline.Hunt, repeat string) {
	tb.Helper()
	var text strings.Builder
	screen := render.Log()
	screen.Reword = inGoTerms
	passed := result.Conclusion.ExitCode == 0
	for line := range strings.Lines(result.Text(screen)) {
		isDeleted := passed && !gotest.KeepsPasses() && strings.Contains(line, ": "+result.Folder)
		if !isDeleted {
			text.WriteString(line)
		}
	}
	if passed {
		tb.Logf("\n%sRepeat: %s", &text, repeat)
	} else {
		tb.Errorf("\n%sRepeat: %s", &text, repeat)
	}
}

var (
	knownFlag   = regexp.MustCompile(`add --known '?([^'\n]+)'?`)
	ignoredData = regexp.MustCompile(`ignored_data = \[(".*?")\]`)
	// decorator matches a declaration in Python. Its group has the name in the other helpers.
	decorator = regexp.MustCompile(`@faultline\.\S+, or "(\w+)" in the other helpers`)
)

// inGoTerms replaces the flags of the command in a message, and the declarations of other languages, by the fields
// of a Program.
func inGoTerms(message string) string {
	message = knownFlag.ReplaceAllString(message, `set Limits.Known to "$1"`)
	message = ignoredData.ReplaceAllString(message, `IgnoredData: []string{$1}`)
	message = decorator.ReplaceAllStringFunc(message, func(text string) string {
		return "Operations." + phrase.Capital(decorator.FindStringSubmatch(text)[1])
	})
	message = strings.NewReplacer(
		"raise Refused", "return ErrRefused", "renews: false", "Renews: false", `expiry = "none"`, `Expiry: "none"`,
		"--resume continues the hunt.", "The time of the test is over; give it more with go test -timeout.",
	).Replace(message)
	fields := map[string]string{
		"--for": "Limits.For", "--known": "Limits.Known", "--ignore-known-bugs": "Limits.IgnoreKnownBugs",
		"--only": "Limits.Only", "--stage": "Limits.Stage", "--against": "Limits.Against", "--resume": "Limits.Resume",
	}
	for _, f := range new(faultline.Test).Fields() { // Hunt takes no Test
		fields["--"+f.Name] = ""
	}
	fields["--opt"] = "Options"
	return gotest.WithoutFlags(message, fields)
}
