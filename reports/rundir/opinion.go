package rundir

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/porcupine/crosscheck"
	"github.com/faultline-dev/faultline/checker/usermodel"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// SecondOpinion is Porcupine's own result on the linearizability of a history.
type SecondOpinion struct {
	crosscheck.Answer

	// Weaker is set if the verdict is about a weaker promise than linearizability, so that illegal keys do not change it.
	Weaker bool `json:"weaker,omitempty"`
	// OtherRules is set if all keys are legal, but the run has anomalies that the model cannot show.
	OtherRules bool `json:"other_rules,omitempty"`
}

// SubjectOf returns what Porcupine checks of a run.
func SubjectOf(t Test, r Results, h *history.History) crosscheck.Subject {
	return crosscheck.Subject{History: h, Model: t.Model, Promise: t.Promise, Names: r.Names()}
}

// OpinionOfUserModel returns what Porcupine has found with a user's model, or nil if it has checked no key.
func OpinionOfUserModel(d usermodel.Detail) *SecondOpinion {
	if d.Keys == 0 {
		return nil
	}
	o := &SecondOpinion{Answer: crosscheck.Answer{Model: declared.Workload, Keys: d.Keys, Legal: d.Legal, Illegal: d.Illegal}}
	for _, v := range d.Violations {
		o.Violations = append(o.Violations, crosscheck.Violation{Anomaly: v.Name, Key: v.Key, Ops: v.Ops, Trace: v.Trace})
	}
	return o
}

// ViolationOf returns the position of an anomaly in Violations, or -1 if Porcupine has not confirmed it.
func (o SecondOpinion) ViolationOf(a checker.Anomaly) int {
	return slices.IndexFunc(o.Violations, func(v crosscheck.Violation) bool {
		return v.Anomaly == a.Name && slices.Equal(v.Ops, a.Ops)
	})
}

// NoteOtherRules sets SecondOpinion.OtherRules from the anomalies of r.
func (r *Results) NoteOtherRules() {
	if o := r.Porcupine; o != nil {
		o.OtherRules = len(r.Anomalies) > 0 && o.Verdict() == checker.Valid
	}
}

// Plus returns o with the keys of another run. Violations stay as they are, because each run has its own drawings.
func (o SecondOpinion) Plus(other SecondOpinion) SecondOpinion {
	if o.Keys == 0 { // so far, Porcupine has not run
		o.Model, o.Weaker, o.NotRun = other.Model, other.Weaker, other.NotRun
	} else if other.Keys > 0 && other.Model != o.Model {
		o.Model = ""
	}
	if other.Illegal > 0 { // the sum leaves the verdict alone only if all its illegal keys do
		o.Weaker = other.Weaker && (o.Weaker || o.Illegal == 0)
	}
	o.OtherRules = o.OtherRules || other.OtherRules
	o.Keys += other.Keys
	o.Agreed += other.Agreed
	o.Legal += other.Legal
	o.Illegal += other.Illegal
	o.Duration += other.Duration
	o.Disagreed = slices.Concat(o.Disagreed, other.Disagreed)
	return o
}

// String says what Porcupine has found, or why it has no result.
func (o SecondOpinion) String() string {
	switch {
	case o.NotRun != "":
		return "Porcupine did not run, because " + o.NotRun + "."
	case len(o.Disagreed) > 0:
		return fmt.Sprintf("Porcupine disagrees on %s, which is a bug in faultline: "+
			"please report it with the run's folder.", o.share(len(o.Disagreed)))
	case o.Legal+o.Illegal > 0:
		return o.finding() + o.unfinished(o.Legal+o.Illegal)
	case o.Agreed > 0: // the results are older than Legal and Illegal
		return "Porcupine agrees on " + o.share(o.Agreed) + "." + o.unfinished(o.Agreed)
	}
	return "Porcupine did not finish any key within its limits on time and memory."
}

// finding says which keys Porcupine has found legal or illegal.
func (o SecondOpinion) finding() string {
	as := map[string]string{
		"lock":            " as a lock",
		"guarded-data":    " in the data that the lock guards",
		"cache":           " as a cache with expiry",
		"cache-aside":     " for each read through the cache",
		declared.Workload: " with your model",
	}[o.Model]
	verb := "are"
	if o.Illegal == 1 {
		verb = "is"
	}
	switch {
	case o.Weaker && o.Illegal > 0:
		return fmt.Sprintf("Porcupine finds that %s %s not linearizable. The verdict is about a weaker promise.", o.share(o.Illegal), verb)
	case o.Illegal > 0 && o.Model == declared.Workload:
		return fmt.Sprintf("Porcupine confirms that %s %s not linearizable%s.", o.share(o.Illegal), verb, as)
	case o.Illegal > 0:
		return fmt.Sprintf("Porcupine confirms that %s %s not linearizable.", o.share(o.Illegal), verb)
	}
	text := fmt.Sprintf("Porcupine finds %s linearizable%s.", o.share(o.Legal), as)
	if o.OtherRules {
		text += " The anomalies violate other rules, which it does not check."
	}
	return text
}

// unfinished returns a sentence about the keys that Porcupine has not decided, or "".
func (o SecondOpinion) unfinished(decided int) string {
	if decided >= o.Keys {
		return ""
	}
	return fmt.Sprintf(" It did not finish %s within its limits.", phrase.Plural(o.Keys-decided, "key"))
}

// share returns "3 of 10 keys".
func (o SecondOpinion) share(n int) string {
	if o.Keys == 1 {
		return "the only key"
	}
	return phrase.Thousands(n) + " of " + phrase.Plural(o.Keys, "key")
}
