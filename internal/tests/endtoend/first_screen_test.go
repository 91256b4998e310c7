package endtoend_test

import (
	"html"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// twoLines is the number of characters in two lines of a page's headline.
const twoLines = 120

// A firstScreen is what a reader sees on the first screen.
type firstScreen struct {
	Headline string
	Story    []storyEvent
}

// A storyEvent is a step of the story.
type storyEvent struct {
	Text string
	Red  bool
	// Op is the operation that the event tells, or nil.
	Op *history.Operation
}

var (
	headlineTag  = regexp.MustCompile(`(?s)<h1>(.*?)</h1>`)
	eventTag     = regexp.MustCompile(`<li( class="wrong")?><span class="pin (\w+)[^>]*>(\d+)</span>.*?<span>(.*?)</span></li>`)
	toldWorkload = regexp.MustCompile(`<h3 class="workload">Workload ([a-z-]+)</h3>`) // the story is about the first
	namedNode    = regexp.MustCompile(` on (n\d)\.$|left (n\d) with`)
	namedWriter  = regexp.MustCompile(` that (n\d) had acknowledged\.$`)
	sentenceEnd  = regexp.MustCompile(`[.!?] \p{Lu}`)
	privateWords = regexp.MustCompile(`returns: |<dd>form=alone|<b>\w+_\w+</b>|>power<| stands? elsewhere`)
)

// checkReport renders the page of a stored run, checks what every report must do for its reader, and returns the first
// screen. It reads the page as a reader does, and judges the operations by rules of its own, so that it shares no code
// with what it tests.
func checkReport(t *testing.T, dir string) firstScreen {
	t.Helper()
	run := openRun(t, dir)
	var page strings.Builder
	if err := reports.WriteHTML(&page, run); err != nil {
		t.Fatal(err)
	}
	if told := toldWorkload.FindStringSubmatch(page.String()); told != nil {
		run = openRun(t, filepath.Join(dir, rundir.WorkloadDir(told[1])))
	}
	r := readFirstScreen(page.String(), run.History)
	problems := slices.Concat(r.headlineProblems(run.Results), r.storyProblems(run))
	visible, _, _ := strings.Cut(page.String(), "<footer>")
	if word := privateWords.FindString(visible); word != "" {
		problems = append(problems, "the page has the words "+strconv.Quote(word))
	}
	for _, problem := range problems {
		t.Errorf("%s: %s\n%s", dir, problem, r)
	}
	return r
}

func openRun(t *testing.T, dir string) reports.Source {
	t.Helper()
	folder, err := rundir.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	run, err := reports.Read(folder)
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// requireStories checks that each anomaly of a stored run with one workload has a story.
func requireStories(t *testing.T, dir string) {
	t.Helper()
	run := openRun(t, dir)
	for _, a := range run.Results.Anomalies {
		if reports.Story(run, a) == nil {
			t.Errorf("%s: this anomaly has no story: %v", dir, a.Anomaly)
		}
	}
}

// String returns the headline and the events in lines. A red event begins with "!".
func (r firstScreen) String() string {
	lines := []string{r.Headline}
	for _, e := range r.Story {
		lines = append(lines, map[bool]string{true: "! ", false: "  "}[e.Red]+e.Text)
	}
	return strings.Join(lines, "\n")
}

func readFirstScreen(page string, h *history.History) firstScreen {
	text := func(s string) string { return strings.ReplaceAll(html.UnescapeString(s), "\u00a0", " ") }
	r := firstScreen{Headline: text(headlineTag.FindStringSubmatch(page)[1])}
	for _, m := range eventTag.FindAllStringSubmatch(page, -1) {
		e := storyEvent{Text: text(m[4]), Red: m[1] != ""}
		if m[2] == "op" {
			evidence := regexp.MustCompile(`(?s)id="evidence-` + m[3] + `".*?event (\d+)`)
			index, _ := strconv.Atoi(evidence.FindStringSubmatch(page)[1]) // the pattern has only digits
			e.Op = new(h.Operation(h.At(index)))
		}
		r.Story = append(r.Story, e)
	}
	return r
}

func (r firstScreen) headlineProblems(results rundir.Results) (problems []string) {
	if utf8.RuneCountInString(r.Headline) > twoLines {
		problems = append(problems, "the headline has more than two lines")
	}
	if results.Verdict != checker.Invalid || results.Error != "" {
		return problems
	}
	if sentenceEnd.MatchString(r.Headline) || strings.Contains(r.Headline, ": ") {
		problems = append(problems, "the headline is more than one plain sentence")
	}
	loses := func(a rundir.Anomaly) bool {
		return (a.Name == "lost" || a.Name == "lost-write") && a.Class == results.Anomalies[0].Class && !a.Follows
	}
	if slices.ContainsFunc(results.Anomalies, loses) && !r.namesLoss() {
		problems = append(problems, "the headline does not name the lost write")
	}
	return problems
}

func (r firstScreen) namesLoss() bool {
	return regexp.MustCompile(` lost (an? )?(acknowledged )?write`).MatchString(r.Headline)
}

func (r firstScreen) storyProblems(run reports.Source) (problems []string) {
	var ops, red []history.Operation
	for _, e := range r.Story {
		if e.Op != nil {
			ops = append(ops, *e.Op)
		}
		if e.Op != nil && e.Red {
			red = append(red, *e.Op)
		}
	}
	switch {
	case len(ops) == 0:
		return nil
	case len(red) > 1:
		return []string{"several answers are red"}
	case len(red) == 0 && r.namesLoss():
		return []string{"the story of a loss has no wrong answer"}
	case len(red) == 0:
		return nil
	}
	if why := whyCorrect(run, red[0]); why != "" {
		problems = append(problems, "the red answer is not wrong: "+why)
	}
	if m := namedNode.FindStringSubmatch(r.Headline); m != nil && m[1]+m[2] != red[0].At() {
		problems = append(problems, "the headline names another node than the red answer")
	}
	writer := namedWriter.FindStringSubmatch(r.Headline)
	shown := func(o history.Operation) bool {
		succeeded := o.Type == history.OK || !strings.Contains(r.Headline, "acknowledged")
		return o.Index != red[0].Index && !isRead(o) && succeeded && (writer == nil || writer[1] == o.At())
	}
	if r.namesLoss() && !slices.ContainsFunc(ops, shown) {
		problems = append(problems, "the story lacks the write that the headline names")
	}
	return problems
}
