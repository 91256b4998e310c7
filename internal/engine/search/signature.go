package search

import (
	"cmp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/internal/facts/guarantee"
)

// A Signature identifies the cause of a finding, as far as runs can show it.
type Signature struct {
	// Symptom is the same for anomalies that show the same damage, such as lost and lost-write.
	Symptom string `json:"symptom"`
	// Message has the words with which a server has failed, without numbers.
	Message string `json:"message,omitempty"`
	// Trigger has the request and the damage if a few commands show the anomaly, as in "HSET: expiry".
	Trigger string `json:"trigger,omitempty"`
	// Bug is the reference of a known bug, and Limitation the name of a design limitation. Either identifies
	// the cause by itself.
	Bug        string `json:"bug,omitempty"`
	Limitation string `json:"limitation,omitempty"`
	// Operation is that of a client program in which the bug lies, such as "release". It is "" if the bug
	// shows without a fault in any of them.
	Operation string `json:"operation,omitempty"`
	// Faults are the kinds of faults that no run has shown to be unnecessary. Maintenance and
	// faults that only slow a system down are listed only if they have proved necessary.
	Faults []string `json:"faults"`
}

func (s Signature) String() string {
	if s.Bug != "" || s.Limitation != "" {
		return s.Bug + s.Limitation
	}
	text := s.Symptom
	if s.Trigger != "" {
		text += " (" + s.Trigger + ")"
	}
	if s.Operation != "" {
		text += " in " + s.Operation
	}
	if len(s.Faults) > 0 {
		text += " after " + phrase.List(s.Faults)
	}
	if s.Message != "" {
		text += `, with "` + s.Message + `"`
	}
	return text
}

// narrow notes that the finding has shown after these kinds of faults alone, and updates its
// signature.
func (f *Finding) narrow(kinds []string) {
	f.Present = kinds
	needed := harsh(kinds)
	for _, n := range f.Needs {
		if n.Answer == Necessary && len(n.Faults) == 1 && slices.Contains(kinds, n.Faults[0]) {
			needed = append(needed, n.Faults[0])
		}
	}
	f.Signature.Faults = WithoutImplied(needed)
}

// Is reports whether an occurrence has the finding's anomaly, in the same form and class. The findings of
// older releases have no form, and name no known bug.
func (f Finding) Is(o Occurrence) bool {
	sameForm := cmp.Or(f.Form, o.Form) == o.Form
	unnamedBug := f.Class == anomaly.KnownBug && f.Signature.Bug == ""
	sameClass := (f.Signature.Bug == o.Bug || unnamedBug) && f.Signature.Limitation == o.Limitation
	return f.Anomaly == o.Anomaly && sameForm && sameClass && f.Signature.Message == o.Message
}

// repeatedBy reports whether an occurrence shows the finding again. Every form of a known bug does.
func (f Finding) repeatedBy(o Occurrence) bool {
	return f.Is(o) || o.Bug != "" && o.Bug == f.Signature.Bug
}

// resembles reports whether an occurrence has the finding's symptom.
func (f Finding) resembles(o Occurrence) bool {
	return anomaly.Symptom(o.Anomaly) == f.Signature.Symptom
}

// couldFollow reports whether a cause that needs some kinds of faults, and shows with the kinds
// in `suffice`, could also be the cause of f.
func (f Finding) couldFollow(needed, suffice []string) bool {
	needsOthers := func(n Need) bool {
		others := lacking(suffice, n.Faults)
		return n.Answer == Necessary && len(n.Faults) > 0 && len(others) == len(n.Faults)
	}
	return len(lacking(f.Present, needed)) == 0 && !slices.ContainsFunc(f.Needs, needsOthers)
}

// explains reports whether the cause of f could also be that of another finding.
func (f Finding) explains(other Finding) bool {
	own, others := f.Signature, other.Signature
	if own.Bug != "" || others.Bug != "" || own.Limitation != "" || others.Limitation != "" {
		return own.Bug == others.Bug && own.Limitation == others.Limitation
	}
	if f.Guarantee != "" || other.Guarantee != "" {
		return f.explainsInProgram(other)
	}
	if !f.OnRealDisks() { // a lost file shows as another symptom in each workload
		others.Symptom = own.Symptom
	}
	if own.Symptom != others.Symptom || own.Message != others.Message {
		return false
	}
	if own.Trigger != "" || others.Trigger != "" { // the commands are the cause, whatever the faults were
		return own.request() != "" && own.request() == others.request() || refines(own.Trigger, others.Trigger)
	}
	if len(harsh(f.Present)) == 0 && len(harsh(other.Present)) > 0 && f.Anomaly != other.Anomaly {
		return false // a bug without faults says little about other damage after faults
	}
	return !other.mayNeedCrash(f.Present) && other.couldFollow(own.Faults, f.Present)
}

// explainsInProgram is like explains, if a scenario has shown one of the findings.
func (f Finding) explainsInProgram(other Finding) bool {
	if other.Guarantee == "" { // a random run does not show where the bug lies
		return f.Signature.Symptom == other.Signature.Symptom || f.Anomaly == other.Anomaly
	}
	sameOperation := f.Signature.Operation == "" || f.Signature.Operation == other.Signature.Operation
	return f.Guarantee != "" && sameOperation && other.sameDamage(f.Signature.Symptom, f.Guarantee)
}

// sameDamage reports whether the bug of a program has a symptom, or breaks a guarantee. Those about faults of the
// servers only name a situation, in which any bug can show.
func (f Finding) sameDamage(symptom, broken string) bool {
	onlySituation := broken == guarantee.InRestart || broken == guarantee.InFailover
	return f.Signature.Symptom == symptom || f.Guarantee == broken && !onlySituation
}

// mayNeedCrash reports whether the finding has lost data after a crash, while some other kinds of faults have none.
// Crashes are the usual cause of lost data, so only a replay without them can show that the cause is the same.
func (f Finding) mayNeedCrash(otherKinds []string) bool {
	crashed := slices.Contains(f.Present, CrashKind)
	return f.Signature.Symptom == "lost-data" && crashed && !slices.Contains(otherKinds, CrashKind)
}

// request returns the request of the trigger, such as "HSET", or the whole trigger if that names none.
func (s Signature) request() string {
	request, _, _ := strings.Cut(s.Trigger, ": ")
	return request
}

// refines reports whether a trigger names a request for a damage whose commands could not be shrunk.
func refines(trigger, unshrunk string) bool {
	_, damage, found := strings.Cut(trigger, ": ")
	return found && strings.HasPrefix(damage, unshrunk) && unshrunk != ""
}

// shrunkInRun reports whether the workload has already shrunk the finding to a few commands.
func (f Finding) shrunkInRun() bool { return strings.Contains(f.Signature.Trigger, ": ") }
