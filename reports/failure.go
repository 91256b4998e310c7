package reports

import (
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/usermodel"
	measured "github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/reports/internal/story"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
)

// A Failure is the short form of a run's report, for places that have room for a few lines: JUnit XML, the
// summary of a suite, and the log of a Go test.
type Failure struct {
	// Sentence says what went wrong, and whether that is a bug.
	Sentence string
	// Story tells how the anomaly came about that is nearest to the cause. It may be empty.
	Story render.Story
	// Statements explain the story. The limits of the verdict are not among them; see Limits.
	Statements render.Statements
	// Experiments says what the anomaly needs, if the run was examined.
	Experiments experiments.Summary
	// Advice says what to do next. Commands stand between backticks.
	Advice string
	// Repeat is the command that repeats the run.
	Repeat string
	// Ways are those in which state has travelled in the story, such as "snapshot", unless experiments have ruled them out.
	Ways []string
}

// FailureOf describes a run that is not valid. Without a history, it has no story.
func FailureOf(s Source) Failure { return newReport(s).failure() }

func (x report) failure() Failure {
	r, a := x.whole.r, x.account
	f := Failure{Sentence: Sentence(r), Advice: failureAdvice(r, a.experiments), Repeat: r.Reproduce, Experiments: a.experiments}
	_, f.Statements = x.findings().Details()
	_, f.Statements = f.Statements.Split(render.Meaning) // the advice says that
	f.Story = a.events()
	if a.story != nil {
		f.Ways = lists.Lacking(a.experiments.Spared, a.story.Ways)
		return f
	}
	for _, command := range a.lead.Commands {
		f.Story = append(f.Story, render.Event{Text: command})
	}
	return f
}

// Document returns the failure for any output.
func (f Failure) Document() render.Document {
	return render.Document{
		render.Paragraph(f.Sentence), f.Story, f.Statements, experimentsSection(f.Experiments), nextStatement(f.Advice),
		render.Command{Label: "Repeat", Text: f.Repeat},
	}
}

// events returns the story of an account, which may have none.
func (a account) events() (events render.Story) {
	if a.story == nil {
		return nil
	}
	for _, e := range a.story.Events {
		wrong := slices.ContainsFunc(e.Facts, func(f story.Fact) bool { return f.Wrong })
		events = append(events, render.Event{Time: clock(e.Facts[0].At), Text: e.Text(), Wrong: wrong})
	}
	return events
}

// experimentsSection says what the examination of a run has shown.
func experimentsSection(found experiments.Summary) render.Section {
	var body render.Document
	for _, sentence := range found.Sentences {
		body = append(body, render.Paragraph(sentence))
	}
	if body != nil && found.Command != "" {
		body = append(body, render.Paragraph("This command shows it in "+found.Takes+":"), render.Command{Text: found.Command})
	}
	return render.Section{Title: "experiments", Body: body}
}

// failureAdvice returns the next step after any run that is not valid.
func failureAdvice(r rundir.Results, found experiments.Summary) string {
	switch {
	case r.Verdict == checker.Invalid:
		return nextStep(r, found)
	case r.Error != "":
		return "Remove the cause of this error, and repeat the run."
	case cutsOnlyUnusedLinks(r):
		return "This run proves nothing, because the servers did not use the links that it cut. Independent servers, " +
			"such as those of Redlock, never talk to each other. For them, use --nemesis partition:clients,kill,pause."
	case r.Overloaded() && !nothingWorks(r) && !isDoubtOfGoTest(r):
		return "This run proves nothing. The machine was busy, so repeat the run on an idle one."
	}
	return join("This run proves nothing.", nextStep(r, found))
}

// isDoubtOfGoTest reports whether the check of a Go test's model has given the reason for an unknown verdict. That reason
// says what to change.
func isDoubtOfGoTest(r rundir.Results) bool {
	return r.Client == "" && slices.ContainsFunc(r.Checks, func(c rundir.Check) bool {
		return c.Checker == usermodel.Name && c.Verdict == checker.Unknown && c.Reason == r.Reason
	})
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
