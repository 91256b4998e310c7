package rundir

import (
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// SecondOpinion is Porcupine's own result on the linearizability of a history.
type SecondOpinion struct {
	// Keys is the number of keys that Porcupine was asked to check. On Agreed of them it has reached
	// faultline's verdict, and on Disagreed the opposite one.
	Keys      int      `json:"keys"`
	Agreed    int      `json:"agreed"`
	Disagreed []string `json:"disagreed,omitempty"`
	// Legal keys are linearizable, and Illegal keys are not. Porcupine has not finished the others.
	// Formats before 4 lack these fields and all that follow.
	Legal   int `json:"legal,omitempty"`
	Illegal int `json:"illegal,omitempty"`
	// Model names the sequential model, such as "cas-register" or "lock".
	Model string `json:"model,omitempty"`
	// Weaker is set if the verdict is about a weaker model than linearizability. Then Porcupine checks
	// only the keys with anomalies.
	Weaker bool `json:"weaker,omitempty"`
	// OtherRules is set if all keys are legal, but the run has anomalies that the model cannot show.
	OtherRules bool `json:"other_rules,omitempty"`
	// NotRun says why Porcupine did not run. It continues a sentence after "because".
	NotRun string `json:"not_run,omitempty"`
	// Violations are the anomalies that Porcupine has confirmed.
	Violations []Violation `json:"violations,omitempty"`
}

// Violation is an anomaly on whose key Porcupine has found no legal order of the operations.
type Violation struct {
	Anomaly string `json:"anomaly"`
	Key     string `json:"key"`
	// Ops is the anomaly's witness, as in checker.Anomaly.
	Ops []int `json:"ops"`
	// Trace has the steps of a client program's own model. It is nil for other models.
	Trace *declared.Trace `json:"trace,omitempty"`
}

// ViolationOf returns the position of an anomaly in Violations, or -1 if Porcupine has not confirmed it.
func (o SecondOpinion) ViolationOf(a checker.Anomaly) int {
	return slices.IndexFunc(o.Violations, func(v Violation) bool {
		return v.Anomaly == a.Name && slices.Equal(v.Ops, a.Ops)
	})
}

// NoteOtherRules sets SecondOpinion.OtherRules from the anomalies of r.
func (r *Results) NoteOtherRules() {
	if o := r.Porcupine; o != nil {
		o.OtherRules = len(r.Anomalies) > 0 && !o.Weaker && o.Keys > 0 && o.Legal == o.Keys
	}
}

// Plus returns o with the keys of another run. Violations stay as they are, because each run has its own drawings.
func (o SecondOpinion) Plus(other SecondOpinion) SecondOpinion {
	if o.Keys == 0 { // so far, Porcupine has not run
		o.Model, o.Weaker, o.NotRun = other.Model, other.Weaker, other.NotRun
	} else if other.Keys > 0 && other.Model != o.Model {
		o.Model = ""
	}
	o.OtherRules = o.OtherRules || other.OtherRules
	o.Keys += other.Keys
	o.Agreed += other.Agreed
	o.Legal += other.Legal
	o.Illegal += other.Illegal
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
		return fmt.Sprintf("Porcupine confirms that %s with anomalies %s not linearizable. It cannot check weaker models.",
			phrase.Plural(o.Illegal, "key"), verb)
	case o.Weaker:
		return fmt.Sprintf("Porcupine confirms no anomaly: it finds %s with anomalies linearizable.",
			phrase.Plural(o.Legal, "key"))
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
