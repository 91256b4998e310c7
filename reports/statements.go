package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	measured "github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// This file decides what the outputs of a run say beside its headline. No output has a list of its own.

// Limits returns the statements that limit the verdict of a run, for a result that sums up several runs. It reads only
// the results of the run's workloads from the folder, which may be "" or gone.
func Limits(r rundir.Results, folder string) render.Statements {
	var l statementList
	s := Source{Results: r}
	for _, w := range listedWorkloads(r) {
		if folder == "" {
			break
		}
		own, err := (&rundir.Folder{Path: folder}).OpenFor(w.Workload)
		var results rundir.Results
		if err == nil {
			results, err = own.Results()
		}
		if err == nil {
			s.Workloads = append(s.Workloads, Source{Results: results})
		} else if r.Error == "" {
			l.add(render.Warning, render.Limit, "The results of some workloads cannot be read, so their limits are unknown.")
		}
	}
	return append(l.all, newReport(s).statements().Limits()...).Grouped()
}

// statements returns all that a run says beside its headline and its story, in the order of their kinds.
func (x report) statements() render.Statements {
	next := nextStatement(nextStep(x.lead().r, x.account.experiments))
	return slices.Concat(x.findings(), x.tested(), x.limits(), next).Grouped()
}

// nextStatement returns some advice as the next step, or nil if the advice is "".
func nextStatement(advice string) render.Statements {
	if advice == "" {
		return nil
	}
	return render.Statements{{Kind: render.NextStep, Rank: render.Important, Next: advice}}
}

// A statementList takes only statements that have a text.
type statementList struct{ all render.Statements }

func (l *statementList) add(kind render.Kind, rank render.Rank, text string, evidence ...render.Source) {
	if text != "" {
		l.all = append(l.all, render.Statement{Kind: kind, Rank: rank, Text: text, Evidence: evidence})
	}
}

// explanationRunes is the length of four lines, to which a statement shortens a text of a checker.
const explanationRunes = 380

// findings explains the anomaly of the story, or why a run has no verdict.
func (x report) findings() render.Statements {
	var l statementList
	r, h, a := x.lead().r, x.lead().History, x.account
	switch {
	case r.Error != "":
		l.add(render.Meaning, render.Important, "The test could not be run. This says nothing about the system.")
	case r.Verdict == checker.Unknown && fromFile(r):
		l.add(render.Meaning, render.Important, "The history may or may not contain an anomaly.")
	case r.Verdict == checker.Unknown:
		l.add(render.Meaning, render.Important, "The run says nothing about the system, because it could have missed a bug.")
		l.add(render.Suspicion, render.Important, causeWords(r))
		l.add(render.ClientErrors, render.Important, errorWords(r, h))
	case r.Verdict == checker.Invalid && len(r.Anomalies) > 0:
		l.add(render.Explanation, render.Useful, labelled(headingOn(a.lead)+": ", plain.Clip(a.explanation(), explanationRunes)))
		l.add(render.InCommon, render.Important, a.shared)
		l.add(render.Work, render.Useful, a.story.OtherFaults())
		if c := r.CrashState; c != nil {
			l.add(render.CrashState, render.Important, plain.Clip(strings.Join(c.Story, " "), explanationRunes))
		}
		l.add(render.Rule, render.Useful, quoted(a.rule))
		l.add(render.Divergence, render.Important, plain.Clip(a.divergence, explanationRunes))
		l.add(render.Consequences, render.Important, a.consequenceWords())
		l.add(render.PowerCuts, render.Important, measured.PowerCutSentence(r.PowerCutsNeed()))
		l.add(render.Cause, render.Important, causeWords(r), causeSources(r)...)
		l.add(render.Level, render.Useful, requiredLevel(r))
		l.add(render.WhyReal, render.Detail, blame(r, h, newWitness(r.Names(), h, verdict.LeadAnomaly(r))))
		l.add(render.ClientErrors, render.Useful, errorWords(r, h))
	}
	l.add(render.PlantedBug, render.Important, bugWords(r))
	return l.all
}

// tested says what a run has done, and what the system promises.
func (x report) tested() render.Statements {
	var l statementList
	r, lead := x.whole.r, x.lead().r
	counts := render.Useful
	if r.Verdict == checker.Invalid {
		counts = render.Detail
	}
	if r.Ops.Total > 0 {
		l.add(render.Work, counts, operationCounts(r))
		l.add(render.Work, counts, faultCounts(r))
	}
	l.add(render.Settings, render.Detail, x.settings())
	switch {
	case r.Verdict == checker.Valid:
		l.add(render.Work, render.Detail, verifiedWords(r))
		l.add(render.Consistency, render.Useful, violatedLevels(lead))
		if weakLevel(lead) != "" {
			l.add(render.Consistency, render.Useful, modelWords(lead))
		}
	case r.Verdict == checker.Invalid && promisedLevel(lead) != "": // one short sentence; all other models are in a table
		l.add(render.Consistency, render.Useful, modelWords(lead))
	}
	l.add(render.Promise, render.Useful, promiseWords(lead), promiseSources(lead)...)
	l.add(render.Promise, render.Detail, testedPromise(lead), promiseSources(lead)...)
	if c := lead.Consistency; c != nil && c.Promised != nil {
		l.add(render.Documentation, render.Detail, plain.Clip(c.Promised.Note, aboutRunes))
	}
	if o := r.Porcupine; o != nil && len(o.Disagreed) > 0 {
		l.add(render.Warning, render.Limit, porcupineWords(r))
	} else {
		l.add(render.Porcupine, render.Important, porcupineWords(r))
	}
	return l.all
}

// testedPromise states a promise that the verdict is about, so that its source has a place, or returns "".
func testedPromise(r rundir.Results) string {
	promise, _ := verdict.PromiseOf(&r)
	isPlain := promiseSources(r) == nil && !promise.Inferred
	if isPlain || promiseWords(r) != "" || r.Error != "" || r.Client != "" {
		return ""
	}
	return r.Consistency.PromiseClause(phrase.System(checker.Short(r.System))) + "."
}

// limits says what the verdict does not cover. If every workload has shown a bug, nothing was passed that it could limit.
func (x report) limits() render.Statements {
	var l statementList
	r := x.whole.r
	rank, remarks := render.Limit, render.Limit
	if !slices.ContainsFunc(x.workloads, shown.mayPass) {
		rank, remarks = render.Useful, render.Detail
	}
	for _, w := range x.workloads {
		own := workloadLimits(w.r, rank)
		if name := x.nameOf(w); name != "" {
			own = own.About(name)
		}
		l.all = append(l.all, own...)
	}
	l.add(render.Doubt, rank, verdict.Caveat(r))
	if r.Overloaded() && r.Error == "" {
		l.add(render.Overload, max(rank, render.Important), overloadWords(r))
	}
	if !nothingWorks(r) {
		l.add(render.Outage, rank, outageWords(r))
	}
	for _, warning := range r.Warnings {
		l.add(render.Warning, remarks, warning)
	}
	l.add(render.Warning, render.Detail, unverifiedFaults(x.workloads[0].r))
	for _, note := range r.Notes {
		l.add(render.Note, rank, note)
	}
	if h := x.workloads[0].History; h != nil && !h.Ended && !fromFile(r) {
		l.add(render.Note, render.Detail, "The history is incomplete: operations without a result have an unknown outcome.")
	}
	l.add(render.Untested, render.Limit, notExercised(r))
	return l.all
}

// mayPass reports whether a workload has shown no bug, so that a suite may let it pass.
func (s shown) mayPass() bool {
	outcome, _ := verdict.OutcomeOf(s.r)
	return outcome != verdict.Violated
}

// workloadLimits returns the limits that each workload of a run has for itself.
func workloadLimits(r rundir.Results, rank render.Rank) render.Statements {
	var l statementList
	if damage := Damage(r); damage != "" && r.Verdict != checker.Invalid && verdict.BeyondPromise(r) == "" {
		l.add(render.AllowedLoss, rank, "The run had "+damage+", which its level allows.")
	}
	l.add(render.AllowedLoss, max(rank, render.Important), allowedLosses(r))
	l.add(render.BeyondPromise, rank, verdict.BeyondPromise(r))
	if _, doubt := keptWords(r); r.Verdict == checker.Valid {
		l.add(render.Doubt, rank, doubt)
	}
	if why := verdict.PromiseClaim([]rundir.Results{r}).Why; why != "" && r.Verdict != checker.Unknown {
		l.add(render.Promise, rank, promiseWords(r), promiseSources(r)...)
	}
	if r.Verdict == checker.Unknown && r.Error == "" && !nothingWorks(r) { // all else that is missing would follow from that
		for _, missing := range r.Power.Missing {
			l.add(render.Thin, rank, missing)
		}
	}
	return l.all
}

func nothingWorks(r rundir.Results) bool { return r.Ops.Total > 0 && r.Ops.OK == 0 }

// unverifiedShown is the number of faults without a verified effect that a statement names.
const unverifiedShown = 8

// unverifiedFaults names the faults whose effect no measurement has shown, or returns "".
func unverifiedFaults(r rundir.Results) string {
	var faults []string
	for _, f := range r.Faults {
		if !f.Bit || f.Relevant != nil {
			faults = append(faults, faultWords(f)+labelled("; measured: ", plain.Clip(evidence(f.Evidence), explanationRunes/2))+".")
		}
	}
	if more := len(faults) - unverifiedShown; more > 0 {
		faults = append(faults[:unverifiedShown], fmt.Sprintf("And %d more.", more))
	}
	return labelled("Faults whose effect was not verified: ", strings.Join(faults, " "))
}

// labelled returns a text after its label, or "" if the text is "".
func labelled(label, text string) string {
	if text == "" {
		return ""
	}
	return label + text
}

func operationCounts(r rundir.Results) string {
	failed := phrase.Thousands(r.Ops.Fail) + " failed"
	if r.Ops.Rejected > 0 {
		failed += " (" + phrase.Thousands(r.Ops.Rejected) + " due to conflicts)"
	}
	return fmt.Sprintf("%s: %s ok, %s, %s with unknown outcome.", phrase.Plural(r.Ops.Total, "operation"),
		phrase.Thousands(r.Ops.OK), failed, phrase.Thousands(r.Ops.Info))
}

// faultCounts says how many faults of each kind took effect, or "" for a run without faults.
func faultCounts(r rundir.Results) string {
	var names, parts []string
	started, effective := map[string]int{}, map[string]int{}
	for _, f := range r.Faults {
		name := faultName(f)
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
		started[name]++
		if f.Bit {
			effective[name]++
		}
	}
	for _, name := range names {
		parts = append(parts, fmt.Sprintf("%s %d of %d", name, effective[name], started[name]))
	}
	if parts == nil {
		return ""
	}
	return join(roundCounts(r), "Faults that took effect: "+strings.Join(parts, ", ")+".")
}
