package deployment

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/explain/examine"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
)

// conclude puts the experiments into words. It advises only what they have shown.
func (a *adviser) conclude() (s experiments.Summary) {
	if a.rate.Tries > 0 {
		s.Sentences = []string{a.evidence("as it is", a.rate.Label, a.rate.Recurrence)}
	}
	var rejected []string
	for _, t := range a.tried {
		if t.counts.Tries > 0 {
			s.Sentences = append(s.Sentences, a.evidence(labelOf(t.Edit), t.label, t.counts))
		}
		if harm := a.harmOf(t); a.helps(t) && harm != "" {
			rejected = append(rejected, fmt.Sprintf("It is better %s, but faultline does not advise that: %s.", labelOf(t.Edit), harm))
		}
	}
	switch best, remedies := a.advised(), remediesOf(a.worst(), *a.system.Config.Deployment); {
	case best != nil:
		s.Advice = a.adviceFor(best)
	case rejected != nil:
		s.Advice = strings.Join(rejected, " ")
	case remedies != "":
		s.Advice = remedies
	case a.rate.Tries >= repeatsMax && a.rate.Hits() == 0:
		s.Advice = "It did not show again, so no setting could be tested."
	case a.isExhausted():
		s.Advice = "No setting that faultline knows helps" + a.linesWords() + "."
	default:
		s.Advice = "The experiments have not decided which setting helps. A longer --shrink may do that."
	}
	return s
}

// adviceFor gives the backup and the steps before the new lines, since a reader may stop early.
func (a *adviser) adviceFor(t *trial) string {
	about := *a.system.Config.Deployment
	effect := "That limits the loss, but does not prevent it."
	if a.prevents(t) {
		effect = "That prevents it."
	}
	written := t.Edit
	written.Lines = asServicesNeed(a.system.Startup.Compose, t.Lines)
	steps, evidence := a.stepsFor(t)
	sentences := []string{about.Backup, steps, describe(written, about), effect + evidence}
	for _, line := range t.Lines {
		sentences = append(sentences, about.Prices[about.Key(line)])
	}
	return strings.Join(slices.DeleteFunc(sentences, func(s string) bool { return s == "" }), " ")
}

// stepsFor says how to make an edit on running servers, and how that was tested. Without such a test, it says why it gives no
// steps. A rehearsal keeps the disks, and all its servers hold the same data.
func (a *adviser) stepsFor(t *trial) (steps, evidence string) {
	about := a.system.Config.Deployment
	noSteps := conffile.NoSteps(about.RestorePage)
	switch {
	case about.EndsWithPod:
		return "A new manifest replaces the pods, which deletes their data." + noSteps, ""
	case a.damage == conffile.NoStart, a.damage == conffile.LostRedundancy:
		return "This change can join servers that hold different data, and some of them then lose theirs." + noSteps, ""
	case t.rehearsed != nil:
		return "A server that restarts with other settings can lose its data." + noSteps, ""
	case about.Steps != nil:
		steps = about.Steps(t.Edit)
	default:
		steps = "Change one node at a time, the leader last: edit its files, restart it, and wait until it has caught up."
	}
	if a.system.Startup.Compose != nil {
		steps = "A changed Compose file replaces the containers, so the data must be on a named volume or in a mounted folder. " + steps
	}
	return steps, fmt.Sprintf(" Faultline followed these steps on running servers, and restarted them: all %d keys were left.", rehearsalKeys)
}

// isExhausted reports whether the damage has shown in spite of each change that could be tried.
func (a *adviser) isExhausted() bool {
	mayHelp := func(t *trial) bool { return t.counts.Hits() == 0 || t.counts.Tries < comparisons }
	hasLines := len(examine.SpareLines(a.Job))+len(a.essentialLines()) > 0
	isOpen := func(n findings.Need) bool { return n.Answer != findings.Unnecessary }
	linesFail := !hasLines || len(a.needs) > 0 && !slices.ContainsFunc(a.needs, isOpen)
	return a.rate.Hits() > 0 && !slices.ContainsFunc(a.tried, mayHelp) && linesFail
}

func (a *adviser) linesWords() string {
	switch spare := len(examine.SpareLines(a.Job)); {
	case a.system.Config.Deployment.Key == nil:
		return ", as far as it can tell: it cannot change the settings of these services"
	case spare > 0:
		return ", and it also shows without your " + phrase.Plural(spare, "optional line")
	}
	return ""
}

// evidence returns a sentence with the counts and the figures of a series.
func (a *adviser) evidence(condition, label string, counts findings.Recurrence) string {
	text := fmt.Sprintf("%s, it shows in %s.", phrase.Capital(condition), counts.Counts())
	rows := a.rows[label]
	if len(rows) == 0 {
		return text
	}
	lost := span(rows, lostTime, "nothing", "all")
	if _, most := rangeOf(rows, lostTime); counts.Hits() == 0 && most > 0 {
		lost += ", for other reasons"
	}
	return fmt.Sprintf("%s Lost writes: %s. Outage: %s.", text, lost, span(rows, Row.outageSize, "none", "until the fault ends"))
}

func (r Row) outageSize() time.Duration {
	if r.Outage.Ending == ByReturn || r.Outage.Ending == Never {
		return Unlimited
	}
	return r.Outage.Length
}

// span returns the range of a figure. none and all are the words for 0 and for Unlimited.
func span(rows []Row, figure func(Row) time.Duration, none, all string) string {
	words := func(d time.Duration) string {
		switch d {
		case 0:
			return none
		case Unlimited:
			return all
		default:
			return seconds(d)
		}
	}
	least, most := rangeOf(rows, figure)
	if words(least) == words(most) {
		return words(least)
	}
	return words(least) + " to " + words(most)
}
