package hunt

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/rundir"
)

// A Signature identifies the cause of a finding, as far as runs can show it.
type Signature struct {
	// Symptom is the same for anomalies that show the same damage, such as lost and lost-write.
	Symptom string `json:"symptom"`
	// Message has the words with which a server has failed, without numbers.
	Message string `json:"message,omitempty"`
	// Trigger has the request and the damage if a few commands show the anomaly, as in "HSET: expiry".
	Trigger string `json:"trigger,omitempty"`
	// Faults are the kinds of faults that no run has shown to be unnecessary. Maintenance and
	// faults that only slow a system down are listed only if they have proved necessary.
	Faults []string `json:"faults"`
}

func (s Signature) String() string {
	text := s.Symptom
	if s.Trigger != "" {
		text += " (" + s.Trigger + ")"
	}
	if len(s.Faults) > 0 {
		text += " after " + phrase.List(s.Faults)
	}
	if s.Message != "" {
		text += `, with "` + s.Message + `"`
	}
	return text
}

// The kinds of faults that stand for several. Every other fault is a kind of its own.
const (
	crashKind    = "crash"
	powerCutKind = "power-cut"
	tornKind     = "torn-write"
	xfsKind      = "power-cut-on-xfs"   // a crash state that default ext4 cannot leave
	posixKind    = "power-cut-on-posix" // one that XFS cannot leave either
	silenceKind  = "partition-or-pause"
	clientKind   = "client"
)

// kindOf returns the kind of a fault, which is named as in --nemesis.
func kindOf(fault string) string {
	name, variant, _ := strings.Cut(fault, ":")
	switch {
	case fault == torn:
		return tornKind
	case fault == powerCut:
		return powerCutKind
	case variant == cluster.Clients, name == "request":
		return clientKind
	case name == kill, name == "restart", name == "rolling":
		return crashKind
	case name == partition, name == "pause":
		return silenceKind
	case name == "admin", name == "disk", name == hold:
		return fault
	}
	return name
}

// mild reports whether a kind is maintenance, or only slows the system down. Most runs have
// several of these, so they tell causes apart only if they have proved necessary.
func mild(kind string) bool {
	slowing := []string{"delay", "loss", "duplicate", "reorder", "rate", slowDisk, hold + ":hold"}
	return strings.HasPrefix(kind, "admin:") || slices.Contains(slowing, kind)
}

// harsh returns the kinds that are not mild.
func harsh(kinds []string) []string { return slices.DeleteFunc(slices.Clone(kinds), mild) }

// implied returns the kind that a fault of this kind also is, or "".
func implied(kind string) string {
	return map[string]string{posixKind: xfsKind, xfsKind: powerCutKind, tornKind: powerCutKind, powerCutKind: crashKind}[kind]
}

// withImplied returns the kinds and all that they imply, sorted.
func withImplied(kinds ...string) []string {
	all := []string{}
	for _, kind := range kinds {
		for ; kind != ""; kind = implied(kind) {
			all = append(all, kind)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// withoutImplied returns the kinds that none of the others implies.
func withoutImplied(kinds []string) []string {
	all := withImplied(kinds...)
	return slices.DeleteFunc(slices.Clone(all), func(kind string) bool {
		return slices.ContainsFunc(all, func(other string) bool { return implied(other) == kind })
	})
}

// kindsOf returns the kinds of some steps, with those that they imply.
func kindsOf(steps []nemesis.Step) []string {
	var kinds []string
	for _, s := range steps {
		kinds = append(kinds, kindOf(s.Spec().String()))
	}
	return withImplied(kinds...)
}

// lacking returns the elements of `all` that are not in `some`.
func lacking(some, all []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(x string) bool { return slices.Contains(some, x) })
}

// An occurrence is one form of an anomaly in a run.
type occurrence struct {
	Anomaly string `json:"anomaly"`
	Form    string `json:"form,omitempty"`
	Message string `json:"message,omitempty"`
	Trigger string `json:"trigger,omitempty"`
	// Faults are the kinds of the faults that came before it.
	Faults []string `json:"faults,omitempty"`

	// These are not in the journal.
	example rundir.Anomaly
	needs   []Need // what is known without replays
}

// occurrences returns what a run shows beyond documented weaknesses, the most serious first.
func occurrences(r rundir.Results, folder string) (all []occurrence) {
	plan := executed(folder)
	for _, name := range undocumented(r) {
		for _, a := range examples(r, name) {
			faults := kindsOf(stepsBefore(plan, r, a.Time))
			o := occurrence{Anomaly: name, Form: a.Form, Message: message(a.LogLine), Faults: faults, example: a}
			if len(a.Commands) > 0 {
				o.Trigger = a.Form
			}
			all = append(all, o)
		}
	}
	return all
}

// examples returns the earliest undocumented anomaly with a name in each form, and at least one.
func examples(r rundir.Results, name string) (all []rundir.Anomaly) {
	for _, a := range r.Anomalies {
		if a.Name != name || a.Documented {
			continue
		}
		i := slices.IndexFunc(all, func(other rundir.Anomaly) bool { return other.Form == a.Form })
		if i < 0 {
			all = append(all, a)
		} else if 0 < a.Time && a.Time < all[i].Time {
			all[i] = a
		}
	}
	if all == nil { // the results have only counted it
		all = make([]rundir.Anomaly, 1)
	}
	return all
}

// startLag is how long a fault may act before its start is recorded.
const startLag = time.Second

// stepsBefore returns the steps of an executed schedule that had acted by a time of the history;
// 0 means its end. Only the results have the steps' times on that clock.
func stepsBefore(plan nemesis.Plan, r rundir.Results, at time.Duration) []nemesis.Step {
	return slices.DeleteFunc(slices.Clone(plan.Steps), func(s nemesis.Step) bool {
		acted := s.Done != nil && (s.Done.Bit || len(s.Done.Targets) > 0)
		return !acted || at > 0 && faultOf(r, s.ID).Start > at+startLag
	})
}

// faultOf returns what the results say about a step, or the zero value.
func faultOf(r rundir.Results, id string) rundir.Fault {
	if i := slices.IndexFunc(r.Faults, func(f rundir.Fault) bool { return f.ID == id }); i >= 0 {
		return r.Faults[i]
	}
	return rundir.Fault{}
}

// inferred returns the occurrences in a run from the journal of an older release.
func (t trial) inferred() (all []occurrence) {
	steps := slices.DeleteFunc(schedule(t.Test).Steps, func(s nemesis.Step) bool {
		trap, file := s.When.Trap()
		return file && !t.hit(strikeFeature(trap.Op, trap.Path))
	})
	for _, name := range t.Anomalies {
		all = append(all, occurrence{Anomaly: name, Message: t.Messages[name], Faults: kindsOf(steps)})
	}
	return all
}

var (
	// particulars matches what differs between two failures of a server with one cause: asides,
	// the month of a date, and words with digits, with their units.
	particulars = regexp.MustCompile(`\([^)]*\)|\b(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)\b|\S*\d\S*( (ns|µs|ms|s|min)\b)?|[[:punct:]]`)
	// beforeException matches a log line up to an exception, which several callers may log.
	beforeException = regexp.MustCompile(`^.*? ([\w.$]+Exception\b)`)
)

// messageWords is the length of a message. Long lines are cut, so their ends differ.
const messageWords = 12

// message returns the words of a failed server's log line that every such failure has.
// Journals store the result, so it must not change.
func message(line string) string {
	line = beforeException.ReplaceAllString(line, "$1")
	line = strings.ReplaceAll(line, `","`, " ") // JSON has no spaces between its fields
	words := strings.Fields(particulars.ReplaceAllString(line, " "))
	return strings.Join(words[:min(messageWords, len(words))], " ")
}

// observed returns a finding that consists of one occurrence.
func (o occurrence) observed() Finding {
	f := Finding{Anomaly: o.Anomaly, Form: o.Form, Needs: o.needs}
	f.Signature = Signature{Symptom: anomaly.Symptom(o.Anomaly), Message: o.Message, Trigger: o.Trigger}
	f.narrow(o.Faults)
	return f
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
	f.Signature.Faults = withoutImplied(needed)
}

// is reports whether an occurrence has the finding's anomaly, in the same form. The findings of
// older releases have no form.
func (f Finding) is(o occurrence) bool {
	sameForm := cmp.Or(f.Form, o.Form) == o.Form
	return f.Anomaly == o.Anomaly && sameForm && f.Signature.Message == o.Message
}

// resembles reports whether an occurrence has the finding's symptom.
func (f Finding) resembles(o occurrence) bool {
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
	if slices.Contains(f.Present, posixKind) { // a lost file shows as another symptom in each workload
		others.Symptom = own.Symptom
	}
	if own.Symptom != others.Symptom || own.Message != others.Message {
		return false
	}
	if own.Trigger != "" || others.Trigger != "" { // the commands are the cause, whatever the faults were
		return own.Trigger == others.Trigger || refines(own.Trigger, others.Trigger)
	}
	if f.Guarantee != "" || other.Guarantee != "" { // each guarantee has its own proof
		return other.Guarantee == "" && f.Anomaly == other.Anomaly
	}
	return other.couldFollow(own.Faults, f.Present)
}

// refines reports whether a trigger names a request for a damage whose commands could not be shrunk.
func refines(trigger, unshrunk string) bool {
	_, damage, found := strings.Cut(trigger, ": ")
	return found && strings.HasPrefix(damage, unshrunk) && unshrunk != ""
}

// shrunkInRun reports whether the workload has already shrunk the finding to a few commands.
func (f Finding) shrunkInRun() bool { return strings.Contains(f.Signature.Trigger, ": ") }
