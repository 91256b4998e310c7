// Package crosscheck has Porcupine's models of registers, locks, caches, sets and other objects, and lets Porcupine
// check each key of a history against them.
//
// Each verdict here is Porcupine's own. Faultline's anomalies only say where it should look first: Porcupine
// gets a small part of the key around each witness, which it decides at once even if the whole key is too hard.
package crosscheck

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

const (
	// PartTime limits the parts around the anomalies, and easyTime the keys that need at most EasyBytes. Both usually
	// take a fraction of a second, so only a very busy machine or a very long run reaches these limits.
	PartTime = 5 * time.Second
	easyTime = 5 * time.Second
	// hardTime limits the other keys. Porcupine often cannot decide them at all, and the run waits, so it is short.
	hardTime = 2 * time.Second
	// Porcupine first gets quickBytes for each key, which it fills in a few milliseconds. So a hard key cannot
	// keep it from the easy ones. The remaining keys then get EasyBytes, and at last hardBytes.
	quickBytes = 4 << 20
	hardBytes  = 256 << 20
	// EasyBytes is the memory with which Porcupine decides the keys of a usual run.
	EasyBytes = 32 << 20
	// maxViolations limits the violations in the results. A checker describes 16 anomalies of each name, and few runs have six names.
	maxViolations = 100
)

// Findings is what faultline's own checkers have found.
type Findings struct {
	// Anomalies are those to confirm, the most important first.
	Anomalies []checker.Anomaly
	// Verdict returns faultline's verdict on the linearizability of a key. It is nil if there is none to compare with.
	Verdict func(key string) checker.Verdict
	// Quick gives up on each key that Porcupine does not decide at once. The parts around the anomalies keep their limits.
	Quick bool
	// Budget, if set, replaces the short limits on hard keys.
	Budget *checker.Budget
}

// Answer is what Porcupine has found in a history.
type Answer struct {
	// Keys counts all keys. On Agreed of them Porcupine has reached faultline's verdict, and on Disagreed the opposite one.
	Keys      int      `json:"keys"`
	Agreed    int      `json:"agreed"`
	Disagreed []string `json:"disagreed,omitempty"`
	// Legal keys are linearizable, and Illegal keys are not. Porcupine has not finished the others.
	// Results before format 4 lack these fields and all that follow.
	Legal   int `json:"legal,omitempty"`
	Illegal int `json:"illegal,omitempty"`
	// Model names the sequential model, such as "cas-register" or "lock".
	Model string `json:"model,omitempty"`
	// NotRun says why Porcupine did not run. It continues a sentence after "because".
	NotRun string `json:"not_run,omitempty"`
	// Violations are the anomalies that Porcupine has confirmed.
	Violations []Violation `json:"violations,omitempty"`
	// Duration is 0 for a user's own model, whose checker includes Porcupine, and in results before format 8.
	Duration time.Duration `json:"duration_ns,omitempty"`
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

// Verdict says whether the history is linearizable. It is valid only if Porcupine has decided each key.
func (a Answer) Verdict() checker.Verdict {
	switch {
	case a.Illegal > 0:
		return checker.Invalid
	case a.Keys > 0 && a.Legal == a.Keys:
		return checker.Valid
	}
	return checker.Unknown
}

// An Inquiry has the keys of a subject, and what Porcupine has decided about them.
type Inquiry struct {
	Subject

	keys   keys
	made   map[int]key
	theirs []checker.Verdict // Porcupine's verdict on each key
	err    error             // why a key does not fit the model
}

// Inquire prepares the keys of a subject. violated says that faultline has found anomalies.
func (s Subject) Inquire(ctx context.Context, violated bool) *Inquiry {
	q := &Inquiry{Subject: s, made: map[int]key{}, theirs: make([]checker.Verdict, len(s.History.Keys()))}
	q.keys, q.err = s.keys(ctx, violated)
	return q
}

// Ask returns Porcupine's result on all keys. Without a budget, it takes a few seconds at most.
func (s Subject) Ask(ctx context.Context, found Findings) Answer {
	began := time.Now()
	q := s.Inquire(ctx, len(found.Anomalies) > 0)
	a := Answer{Model: q.keys.model, Keys: len(q.theirs), Violations: q.confirm(ctx, found.Anomalies)}
	q.checkWholes(ctx, easyTime, quickBytes)
	if !found.Quick {
		hard := cmp.Or(found.Budget, &checker.Budget{Time: hardTime})
		q.followHints(ctx)
		q.checkWholes(ctx, easyTime, EasyBytes)
		q.checkWholes(ctx, cmp.Or(hard.Time, history.Forever), cmp.Or(hard.Memory, hardBytes))
	}
	if q.err != nil && ctx.Err() == nil {
		return Answer{NotRun: "its model does not fit the history: " + checker.Short(q.err.Error())}
	}
	q.count(&a, found)
	a.Duration = time.Since(began)
	return a
}

// confirm returns those anomalies that Porcupine confirms.
func (q *Inquiry) confirm(ctx context.Context, anomalies []checker.Anomaly) (violations []Violation) {
	ctx, cancel := context.WithTimeout(ctx, PartTime)
	defer cancel()
	for _, a := range anomalies {
		if part, found := q.IllegalPart(ctx, a.Ops); found && len(violations) < maxViolations {
			violations = append(violations, Violation{Anomaly: a.Name, Key: part.Key, Ops: a.Ops})
		}
	}
	return violations
}

// Part has some of the calls on a key, which has Ops operations in all.
type Part struct {
	Object

	Key string
	Ops int
}

func (q *Inquiry) partOf(id int, o Object) Part {
	return Part{Object: o, Key: q.History.Keys()[id], Ops: len(q.keys.ops[id])}
}

// IllegalPart returns a part around a witness that Porcupine finds illegal, and false if there is none.
func (q *Inquiry) IllegalPart(ctx context.Context, events []int) (Part, bool) {
	ids, witnesses := q.witnesses(events)
	for _, bytes := range []int64{quickBytes, EasyBytes} { // a part that needs more is too large to draw
		for _, id := range ids {
			k, ok := q.key(ctx, id)
			if !ok {
				continue
			}
			for _, part := range k.parts(witnesses[id]) {
				if part.check(ctx, bytes) == checker.Invalid {
					q.theirs[id] = checker.Invalid
					return q.partOf(id, part), true
				}
			}
		}
	}
	return Part{}, false
}

// key returns a key, and false if there is no time left or the key does not fit the model.
func (q *Inquiry) key(ctx context.Context, id int) (key, bool) {
	k, made := q.made[id]
	if usable := ctx.Err() == nil && q.err == nil; made || !usable {
		return k, usable
	}
	k, err := q.keys.make(id)
	if err != nil {
		q.err = err
		return k, false
	}
	q.made[id] = k
	return k, true
}

// checkWholes lets Porcupine check all operations on the keys that it has not yet decided.
func (q *Inquiry) checkWholes(ctx context.Context, timeout time.Duration, bytes int64) {
	within, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for id, verdict := range q.theirs {
		if verdict != checker.Unknown || within.Err() != nil {
			continue
		}
		if k, ok := q.key(ctx, id); ok {
			q.theirs[id] = k.check(within, bytes)
		}
		delete(q.made, id) // all keys together could need much memory
	}
}

// check returns Porcupine's verdict on whether a key has kept its promise.
func (k key) check(ctx context.Context, bytes int64) checker.Verdict {
	verdict := k.whole.check(ctx, bytes)
	if verdict == checker.Valid || k.excuses == nil {
		return verdict
	}
	for o := range k.excuses {
		if verdict = o.check(ctx, bytes); verdict != checker.Valid {
			return verdict
		}
	}
	return checker.Valid
}

// count adds Porcupine's verdicts to a, and compares them with those of faultline.
func (q *Inquiry) count(a *Answer, found Findings) {
	for id, theirs := range q.theirs {
		switch theirs {
		case checker.Valid:
			a.Legal++
		case checker.Invalid:
			a.Illegal++
		case checker.Unknown:
			continue
		}
		if found.Verdict == nil {
			continue
		}
		name := q.History.Keys()[id]
		if ours := found.Verdict(name); ours == theirs {
			a.Agreed++
		} else if ours != checker.Unknown {
			a.Disagreed = append(a.Disagreed, name)
		}
	}
}

// VerdictsOf returns the verdict of a checker on each key. A result lists only some anomalies, so a key
// without one is valid only if the result counts no other invalid keys.
func VerdictsOf(r checker.Result) func(key string) checker.Verdict {
	invalid := map[string]bool{}
	for _, a := range r.Anomalies {
		invalid[a.Key] = true
	}
	counted, counts := r.Figures["keys_invalid"]
	complete := r.Verdict == checker.Valid || counts && r.Reason == "" && int(counted) == len(invalid)
	return func(key string) checker.Verdict {
		switch {
		case invalid[key]:
			return checker.Invalid
		case complete:
			return checker.Valid
		}
		return checker.Unknown
	}
}

// Confirms reports whether faultline and Porcupine have both found a violation on some key. ours are faultline's anomalies.
func (a Answer) Confirms(ours []checker.Anomaly) bool {
	legalForBoth := a.Legal // at most
	for _, key := range a.Disagreed {
		if slices.ContainsFunc(ours, func(own checker.Anomaly) bool { return own.Key == key }) {
			legalForBoth--
		}
	}
	undisputed := func(v Violation) bool { return !slices.Contains(a.Disagreed, v.Key) }
	return a.Illegal > 0 && a.Agreed > max(0, legalForBoth) || slices.ContainsFunc(a.Violations, undisputed)
}

// Disagreement returns the reason why some keys have no verdict if Porcupine disagrees.
func (a Answer) Disagreement() string {
	keys := checker.Short(phrase.List(a.Disagreed))
	return "internal error: Porcupine disagrees with faultline's checker on " + keys + "; please report this bug with the history"
}
