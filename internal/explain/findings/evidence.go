package findings

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// This file has the sentences about a finding that the terminal, the page and the draft share.

// Title says in a few words what goes wrong, such as "lost writes" or "mismatch between replicas after HSET".
func (f Finding) Title() string {
	title := anomaly.Of(f.Anomaly).One
	switch {
	case f.Signature.Limitation == guarantee.FailedWriter, f.Guarantee == guarantee.StaleForEver:
		title = "the cache stays stale"
	case f.Anomaly == locks.DoubleHold:
		title = "two holders"
	case f.Anomaly == "no-recovery":
		title = "a server does not start again"
	case f.Signature.Limitation == guarantee.Contention:
		title = "an operation gives up"
	case f.Signature.Limitation == guarantee.SkippedRows:
		title = "rows are taken out of order"
	case traits.OfWorkload(f.Workload).Scheduled && f.Signature.Operation != "":
		title = f.Signature.Operation + ": " + title
	}
	otherRequest := func(form string) bool { return !strings.Contains(form, "("+f.Signature.request()+": ") }
	anyRequest := f.Class == anomaly.KnownBug && slices.ContainsFunc(f.Forms, otherRequest)
	if f.ShrunkInRun() && !anyRequest {
		title += " after " + f.Signature.request()
	}
	return title
}

// Requires says in a few words what the finding needs in order to show. A fault counts as needed only if runs without
// it have not shown the finding. Otherwise the text says only what was seen.
func (f Finding) Requires() string {
	var needed, spared []string
	for _, n := range f.Needs {
		if n.Answer == Necessary && len(n.Faults) > 0 && !isSuperseded(n, f.Needs) {
			needed = append(needed, n.Words())
		} else if n.Answer == Unnecessary {
			spared = append(spared, n.Faults...)
		}
	}
	before := f.Signature.Faults
	if len(before) == 0 { // it leaves out maintenance
		before = WithoutImplied(f.Present)
	}
	seen := lists.Lacking(spared, before)
	switch s := f.Signature; {
	case s.Limitation != "":
		return guarantee.LimitationNamed(s.Limitation).Needs
	case f.Scenario != nil && f.NeverRepeated(): // its faults may not be the cause
		return "not known"
	case f.Scenario != nil && f.Scenario.Needs != "":
		return f.Scenario.Needs
	case s.Operation != "":
		return "a fault in " + s.Operation
	case f.Crash != nil: // the milder states at its point are good
		return kindsInWords(s.Faults)
	case needed != nil:
		return phrase.List(needed)
	case len(seen) > 0:
		return "seen after " + kindsInWords(seen)
	case len(before) > 0, f.Scenario != nil, f.Guarantee != "": // its runs have had other faults, which are not recorded
		return "not known"
	case spared != nil:
		return "no fault"
	}
	return "seen without a fault"
}

// NeverRepeated reports whether replays could have shown the finding, and none has.
func (f Finding) NeverRepeated() bool {
	return f.Replays.Shown == 0 && f.Replays.Tries > f.Replays.Unknown
}

// Fix says how to avoid a design limitation, or a bug that a scenario has shown. Otherwise it returns "".
func (f Finding) Fix() string {
	if l := guarantee.LimitationNamed(f.Signature.Limitation); l.Name != "" {
		return fmt.Sprintf("%s To avoid it, %s.", l.Why, l.Fix)
	}
	if f.Scenario != nil {
		return f.Scenario.Fix
	}
	return ""
}

// Repeats returns a text such as "3 of 3", or "" if the finding was not replayed.
func (f Finding) Repeats() string {
	if f.BestRate().Tries == 0 {
		return ""
	}
	return fmt.Sprintf("%d of %d", f.BestRate().Hits(), f.BestRate().Tries)
}

// Evidence says when and how often the search has seen a finding.
func (f Finding) Evidence() string {
	if f.Crash != nil {
		return fmt.Sprintf("first after %v, in a crash state", f.After.Round(time.Second))
	}
	noun := "run"
	if traits.OfWorkload(f.Workload).Scheduled {
		noun = "schedule"
	} else if f.Scenario != nil {
		noun = "scenario"
	}
	return fmt.Sprintf("first after %v, in %s", f.After.Round(time.Second), phrase.Plural(f.Runs, noun))
}

// Facts returns the Measurements and the Conditions.
func (f Finding) Facts() []string { return append(f.Measurements(), f.Conditions()...) }

// Measurements returns sentences on the finding's signature and rate.
func (f Finding) Measurements() []string {
	lines := []string{"Signature: " + f.Signature.String() + ".", "Rate: " + f.rates() + "."}
	if f.Signature.Bug != "" { // the result has named it
		return lines[1:]
	}
	return lines
}

// Conditions returns sentences on what the finding needs, on other versions, and on its power cuts.
func (f Finding) Conditions() (lines []string) {
	if f.Crash == nil { // its story says what it needs
		lines = f.Necessities()
	}
	if len(f.Against) > 0 {
		lines = append(lines, "Other versions: "+strings.Join(OnOthers(f.Against), "; ")+".")
	}
	if f.PowerCutsNeed != "" {
		lines = append(lines, evidence.PowerCutSentence(f.PowerCutsNeed))
	}
	return lines
}

// rates describes the replays of the best run, and then those of the others.
func (f Finding) rates() string {
	if f.BestRate().Tries == 0 {
		return "not replayed"
	}
	first := fmt.Sprintf("%v of the first run", f.Replays)
	repeated := fmt.Sprintf("%v with the critical steps %d times in one run", f.Repeated, f.Rounds)
	parts := []string{first}
	switch f.Run {
	case SmallerRun:
		parts = []string{fmt.Sprintf("%v of the smaller run", f.Rate)}
		if f.Replays.Tries > 0 {
			parts = append(parts, first)
		}
	case RepeatedRun:
		return repeated + "; " + first
	}
	if f.Rounds > 0 {
		parts = append(parts, repeated)
	}
	return strings.Join(parts, "; ")
}

// LogHeading introduces the finding's log lines.
func (f Finding) LogHeading() string {
	return "Log lines unlike any in " + phrase.Plural(f.ValidRuns, "valid run")
}

// LogTexts returns the log lines, each after its place.
func (f Finding) LogTexts() (lines []string) {
	for _, l := range f.LogLines {
		lines = append(lines, l.Place()+"  "+l.Text)
	}
	return lines
}

// Evidence says when a variant has shown, what else it may need, and whether other versions have it.
func (v Variant) Evidence() string {
	parts := []string{fmt.Sprint("first after ", v.After.Round(time.Second))}
	if len(v.Untested) > 0 {
		parts = append(parts, "may also need "+phrase.List(v.Untested))
	}
	return strings.Join(append(parts, OnOthers(v.Against)...), "; ")
}

// Describe returns a line about one of the finding's variants.
func (f Finding) Describe(v Variant) string {
	return fmt.Sprintf("%s (%s): %s", cmp.Or(v.Anomaly, f.Anomaly), v.Evidence(), v.Explain)
}

// CrashLines describes the crash state of a finding, which may have none. `run` is the folder of its run.
func (f Finding) CrashLines(run string) (lines []string) {
	if f.Crash == nil {
		return nil
	}
	for _, folder := range f.Crash.Folders {
		lines = append(lines, fmt.Sprintf("%s has %s of %s.", filepath.Join(run, folder.Archive), folder.Path, folder.Node))
	}
	return lines
}
