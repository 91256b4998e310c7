package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	measured "github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/story"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
)

// A Failure is the short form of a run's report, for places that have room for a few lines: JUnit XML, the
// summary of a CI job, and the log of a Go test. Its texts are not escaped.
type Failure struct {
	// Sentence says what went wrong, and whether that is a bug.
	Sentence string
	// Story tells how the anomaly came about that is nearest to the cause, and Rule is what it violates. Cause is its
	// known or documented cause. All three may be empty.
	Story       []StoryEvent
	Rule, Cause string
	// Advice says what to do next.
	Advice string
	// Repeat is the command that repeats the run.
	Repeat string

	// Explanation says why the story shows an anomaly, and what the anomalies of its kind have in common.
	// Divergence says where the nodes began to differ.
	// Consequences lists the anomalies of other kinds in a run with several workloads. Each may be "".
	Explanation, Divergence, Consequences string
	// Ways are those in which state has travelled in the story, such as "snapshot", unless experiments have ruled them out.
	Ways []string
	// Experiments says what the anomaly needs, if the run was examined. Smallest is then the smallest command that has
	// shown it, or "", and Takes says how long that command runs.
	Experiments     []string
	Smallest, Takes string
}

// A StoryEvent is one step of a Failure's story.
type StoryEvent struct {
	// Time is a text such as "2.546 s", or "" if the run does not show it.
	Time, Text string
	// Wrong is set for the event that no correct system produces.
	Wrong bool
}

// FailureOf describes a run that is not valid. Without a history, the story is the anomaly's explanation.
func FailureOf(s Source) Failure {
	r := forReaders(s.Results, s.History)
	f := Failure{Sentence: Sentence(r), Advice: failureAdvice(r, s.experiments()), Repeat: r.Reproduce}
	if len(r.Anomalies) == 0 {
		return f
	}
	a := accountOf(s)
	f.Story, f.Rule, f.Cause = storyEvents(a.story, a.lead), a.rule, citedCause(r)
	f.Divergence, f.Consequences = a.divergence, a.consequenceWords()
	f.Experiments, f.Smallest, f.Takes = a.experiments.Sentences, a.experiments.Command, a.experiments.Takes
	if a.story != nil {
		f.Explanation, f.Ways = join(plain.Clip(a.explanation(), briefRunes), a.shared), lists.Lacking(a.experiments.Spared, a.story.Ways)
	}
	return f
}

// storyEvents returns the events of a story. Without a story, it returns the anomaly's commands and explanation.
func storyEvents(told *story.Story, a rundir.Anomaly) (events []StoryEvent) {
	if told == nil {
		for _, command := range a.Commands {
			events = append(events, StoryEvent{Text: command})
		}
		if a.Explain != "" {
			events = append(events, StoryEvent{Text: upper(a.Explain), Wrong: true})
		}
		return events
	}
	for _, e := range told.Events {
		wrong := slices.ContainsFunc(e.Facts, func(f story.Fact) bool { return f.Wrong })
		events = append(events, StoryEvent{Time: clock(e.Facts[0].At), Text: e.Text(), Wrong: wrong})
	}
	return events
}

// failureAdvice returns the next step as plain text.
func failureAdvice(r rundir.Results, found experiments.Summary) string {
	switch {
	case r.Verdict == checker.Invalid:
		return strings.ReplaceAll(nextStep(r, found), "`", `"`)
	case r.Error != "":
		return "Remove the cause of this error, and repeat the run."
	case cutsOnlyUnusedLinks(r):
		return "This run proves nothing, because the servers did not use the links that it cut. Independent servers, " +
			"such as those of Redlock, never talk to each other. For them, use --nemesis partition:clients,kill,pause."
	}
	return "This run proves nothing. If the machine was busy, repeat the run on an idle one."
}

// cutsOnlyUnusedLinks reports whether a run has partitions between its nodes, none of which has dropped a packet.
func cutsOnlyUnusedLinks(r rundir.Results) bool {
	unused := false
	for _, f := range r.Faults {
		if f.Fault != "partition" || slices.Contains(r.Nemesis, "partition:clients") {
			continue
		}
		if f.Bit {
			return false
		}
		unused = unused || measured.FactsOf(f.Evidence).Unused != ""
	}
	return unused
}

// Lines returns the failure as text without control characters. Sentences wrap at a width, unless that is 0. The
// command always stays in one line.
func (f Failure) Lines(width int) []string {
	lines := hanging("", f.Sentence, width)
	times := 0
	for _, e := range f.Story {
		times = max(times, len(e.Time))
	}
	for _, e := range f.Story {
		lines = append(lines, hanging(fmt.Sprintf("  %*s  ", times, e.Time), e.Text, width)...)
	}
	if f.Explanation != "" {
		lines = append(lines, hanging("", f.Explanation, width)...)
	}
	lines = append(lines, noteLines(f.findings(), width)...)
	lines = append(lines, f.experimentLines(width)...)
	lines = append(lines, noteLines(f.advice(), width)...)
	if f.Repeat != "" {
		lines = append(lines, "Repeat: "+plain.Clean(f.Repeat))
	}
	return lines
}

// hanging returns a text after a head, and indents its further lines as far.
func hanging(head, text string, width int) []string {
	if width == 0 || text == "" {
		return []string{plain.Clean(head + text)}
	}
	return phrase.Hang(head, plain.Clean(text), max(minStoryWidth, width-len(head)))
}

func noteLines(notes []fact, width int) (lines []string) {
	for _, note := range notes {
		if note.Value != "" {
			lines = append(lines, hanging(note.Name+": ", note.Value, width)...)
		}
	}
	return lines
}

// experimentLines returns a heading, each claim, and the smallest command.
func (f Failure) experimentLines(width int) (lines []string) {
	if len(f.Experiments) == 0 {
		return nil
	}
	lines = append(lines, "Experiments:")
	for _, sentence := range f.Experiments {
		lines = append(lines, hanging("  ", sentence, width)...)
	}
	if f.Smallest != "" {
		lines = append(lines, plain.Clean("  "+f.smallestWords()+" "+f.Smallest))
	}
	return lines
}

func (f Failure) smallestWords() string { return "This command shows it in " + f.Takes + ":" }

// The names of what follows a story.
const (
	violatedRule         = "Violated rule"
	nodesDiffer          = "Where nodes differ"
	possibleConsequences = "Possible consequences"
)

func (f Failure) findings() []fact {
	return []fact{{violatedRule, quoted(f.Rule)}, {nodesDiffer, f.Divergence}, {possibleConsequences, f.Consequences}}
}

func (f Failure) advice() []fact { return []fact{{possibleCause, f.Cause}, {"What to do", f.Advice}} }

// accountMarkdown returns the story and what follows it as paragraphs.
func (f Failure) accountMarkdown() []string {
	paragraphs := []string{f.storyMarkdown(), plain.Markdown(f.Explanation)}
	paragraphs = append(paragraphs, noteParagraphs(f.findings())...)
	if len(f.Experiments) > 0 {
		var items []string
		for _, sentence := range f.Experiments {
			items = append(items, "- "+plain.Markdown(sentence))
		}
		paragraphs = append(paragraphs, "**Experiments:**", strings.Join(items, "\n"))
	}
	if f.Smallest != "" {
		paragraphs = append(paragraphs, plain.Markdown(f.smallestWords()), fence(f.Smallest))
	}
	return slices.DeleteFunc(paragraphs, func(p string) bool { return p == "" })
}

func noteParagraphs(notes []fact) (paragraphs []string) {
	for _, note := range notes {
		if note.Value != "" {
			paragraphs = append(paragraphs, "**"+note.Name+":** "+plain.Markdown(note.Value))
		}
	}
	return paragraphs
}

// Markdown returns the failure as paragraphs of Markdown.
func (f Failure) Markdown() string {
	paragraphs := slices.Concat([]string{plain.Markdown(f.Sentence)}, f.accountMarkdown(), noteParagraphs(f.advice()))
	if f.Repeat != "" && f.Smallest != "" {
		paragraphs = append(paragraphs, "This command repeats the whole run:")
	}
	if f.Repeat != "" {
		paragraphs = append(paragraphs, fence(f.Repeat))
	}
	paragraphs = slices.DeleteFunc(paragraphs, func(p string) bool { return p == "" })
	return strings.Join(paragraphs, "\n\n") + "\n"
}

// storyMarkdown returns the story as a numbered list, or "" if there is none.
func (f Failure) storyMarkdown() string {
	var items []string
	for i, e := range f.Story {
		text := e.Text
		if e.Time != "" {
			text = e.Time + ": " + text
		}
		items = append(items, fmt.Sprintf("%d. %s", i+1, plain.Markdown(text)))
	}
	return strings.Join(items, "\n")
}
