package story

import (
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// allClients is the target of faults that strike clients, and the name of their lane.
const allClients = "clients"

// pauseClients is the fault whose single pauses test.json records.
const pauseClients = "pause:clients"

// maxFaults is the number of faults that a story considers: the last ones before the anomaly.
const maxFaults = 2000

// fault is a fault that took effect.
type fault struct {
	faults.Span
	step step
	// The fault certainly held from `from` to `to`. The Span also has the time that it took to
	// inject and to revert it.
	from, to time.Duration
	events   []history.Event
	effect   effect
	// attempts are the events of a maintenance task's runs.
	attempts []history.Event
	runs     []taskRun
}

// FaultPeriods returns, by the ids of the faults that took effect, when each of them certainly held.
func FaultPeriods(h *history.History) map[string]Period {
	t := &teller{Input: Input{History: h, ClientName: func(int) string { return allClients }}}
	periods := map[string]Period{}
	for _, f := range t.faults(history.Forever) {
		periods[f.ID] = Period{From: f.from, To: f.to}
	}
	return periods
}

// faults returns the faults that took effect, and began before the end.
func (t *teller) faults(end time.Duration) []fault {
	events, attempts := map[string][]history.Event{}, map[string][]history.Event{}
	for _, e := range t.History.Faults {
		switch v, ok := evidence.Read(e); {
		case !ok || v.ID == "":
		case v.Phase == evidence.Attempt:
			attempts[v.ID] = append(attempts[v.ID], e)
		default:
			events[v.ID] = append(events[v.ID], e)
		}
	}
	spans := slices.DeleteFunc(faults.Spans(t.History), func(s faults.Span) bool {
		return !s.TookEffect || s.Irrelevant || s.Start > end || events[s.ID] == nil
	})
	var all []fault
	for _, s := range spans[max(0, len(spans)-maxFaults):] {
		f := fault{Span: s, step: t.steps[s.ID], events: events[s.ID], attempts: attempts[s.ID]}
		f.effect, f.runs = t.effectOf(f), runsOf(f)
		f.measure()
		all = append(all, f)
	}
	for i := range all {
		all[i].endWithDeath(all[i+1:])
	}
	return all
}

// endWithDeath ends a pause or a blocked call when a later fault kills one of its nodes.
func (f *fault) endWithDeath(later []fault) {
	if f.effect.state != Paused && f.Kind() != "call" {
		return
	}
	struck := func(node string) bool { return slices.Contains(f.effect.lanes, node) }
	for _, death := range later {
		if death.kills() && death.from > f.from && slices.ContainsFunc(death.effect.lanes, struck) {
			f.to = min(f.to, death.from)
		}
	}
}

// kills reports whether the fault's targets are dead at f.from.
func (f *fault) kills() bool {
	return f.effect.state == Down || f.Kind() == "restart" || f.Traits().Has(traits.Erases)
}

// way returns how the fault moves the state of its targets, or "".
func (f *fault) way() string {
	switch {
	case f.Traits().Has(traits.PowerCut):
		return way.PowerCut
	case f.kills():
		return way.Restart
	}
	return ""
}

// measure sets from and to.
func (f *fault) measure() {
	f.from, f.to = f.Since(), history.Forever
	if f.Is("request:reset") && f.step.takesAnyMessage() { // its client may connect again at once
		f.to = f.from
		return
	}
	for _, e := range f.events {
		if v, _ := evidence.Read(e); v.Phase == evidence.Heal {
			f.to = e.Time
			return
		}
	}
}

// drawFault adds the fault to the lanes of its targets.
func (t *teller) drawFault(f fault) {
	for _, run := range f.runs {
		l := t.lane(run.node)
		l.Faults = append(l.Faults, Period{Disturbed, f.effect.label, run.from, run.to, f.Spec()})
	}
	if t.replacedByPauses(f) || f.runs != nil {
		return
	}
	for _, node := range f.effect.lanes {
		l := t.lane(node)
		l.Faults = append(l.Faults, Period{f.effect.state, f.effect.label, f.from, f.to, f.Spec()})
	}
}

// addFault adds the start of a fault to the facts.
func (t *teller) addFault(f fault) {
	t.addRuns(f)
	if t.replacedByPauses(f) || f.runs != nil {
		return
	}
	e := f.effect
	fact := Fact{Kind: Fault, At: f.from, Lanes: e.lanes, Label: e.label, ID: f.ID, fault: f.Spec(), since: f.Start}
	fact.way = f.way()
	if f.message() != "" && !f.Traits().Has(traits.CutsClient) {
		fact.burst, fact.atKey = f.Spec(), namesKey(f.step.Done.Event, t.Anomaly.Key)
	}
	fact.Text = strings.Replace(e.sentence, who, t.struck(f), 1)
	if moment := f.step.moment(); moment != "" && f.Kind() != "call" {
		if node := f.step.When.Node; slices.Contains(t.Test.Nodes, node) && !slices.Equal(e.lanes, []string{node}) {
			moment += " at " + name(node)
		}
		fact.Text += " " + moment
		fact.Label += " " + strings.TrimPrefix(moment, "right ")
	}
	if f.to != history.Forever {
		fact.Until = f.to
		fact.Text += f.endWords()
	}
	fact.Text += "."
	if slices.ContainsFunc(t.context, fact.repeats) {
		return
	}
	fact.Source = eventSource(f.events[0].Index)
	for _, e := range f.events[:min(len(f.events), maxFaultEvents)] {
		fact.Evidence = append(fact.Evidence, RawEvent(e))
	}
	if f.step.When != nil {
		fact.Source += "; " + rundir.PlanFile + ", step " + name(f.ID)
	}
	t.context = append(t.context, fact)
}

// namesKey reports whether a request has a key, and not only a longer one that begins like it.
func namesKey(request, key string) bool {
	_, after, found := strings.Cut(request, key)
	return found && key != "" && strings.IndexFunc(after, unicode.IsDigit) != 0
}

// quickRestart is the longest restart that a story tells as one moment.
const quickRestart = time.Second

// endWords returns the end of the sentence about a fault that was reverted. Nodes come back at some time during their restart.
func (f *fault) endWords() string {
	switch done := f.events[len(f.events)-1].Time; {
	case f.effect.until == "":
		return ""
	case f.effect.state == Down && !f.Reverted:
		return ". The restart begins at " + Clock(f.to)
	case f.effect.state == Down && done-f.to > quickRestart:
		return ". The restart lasts from " + Clock(f.to) + " to " + Clock(done)
	}
	return f.effect.until + Clock(f.to)
}

// repeats reports whether a fault changes nothing, since an earlier one has the same effect for as long. A round cuts
// a node off with two such faults, to keep its last writes from the others.
func (f Fact) repeats(earlier Fact) bool {
	return f.Until > 0 && earlier.holdsBetween(f.At, f.At) && earlier.holdsBetween(f.Until, f.Until) &&
		f.Label == cutOff && earlier.Label == cutOff && slices.Equal(earlier.Lanes, f.Lanes)
}

// maxFaultEvents is the number of events of an ordinary fault.
const maxFaultEvents = 6

// struck names the targets of a fault. It says which of them was the leader.
func (t *teller) struck(f fault) string {
	nodes := f.effect.lanes
	if len(nodes) > maxNamed {
		return names(nodes)
	}
	measured, _ := f.Evidence.(map[string]any)
	var all []string
	for _, node := range nodes {
		role, known := t.lane(node).role(f.Start - 1)
		switch {
		case known && role.State == Leader && role.has(f.from-1):
			all = append(all, name(node)+" ("+role.Name+")")
		case !known && measured["leader"] == node:
			all = append(all, name(node)+" (leader)")
		default:
			all = append(all, name(node))
		}
	}
	return phrase.List(all)
}

// pauses returns the recorded pauses of the witness's clients during the story.
func (t *teller) pauses() []rundir.Pause {
	from, to := t.period()
	return slices.DeleteFunc(slices.Clone(t.Test.Pauses), func(p rundir.Pause) bool {
		takesPart := slices.ContainsFunc(t.Witness, func(o Op) bool { return o.Client == p.Client })
		return p.To < from || p.From > to || !takesPart
	})
}

// replacedByPauses reports whether the run says exactly which clients the fault has paused.
func (t *teller) replacedByPauses(f fault) bool {
	return f.Is(pauseClients) && len(t.Test.Pauses) > 0
}

// addPauses adds the pauses of the witness's clients.
func (t *teller) addPauses(faults []fault) {
	for _, p := range t.pauses() {
		var id string
		for _, f := range faults {
			if f.Is(pauseClients) && f.Start <= p.From {
				id = f.ID
			}
		}
		l := t.lane(t.ClientName(p.Client))
		l.Faults = append(l.Faults, Period{Paused, "paused", p.From, p.To, pauseClients})
		t.context = append(t.context, Fact{
			Kind: Fault, At: p.From, Until: p.To, Lanes: []string{l.Name}, Label: "paused",
			Text:     phrase.Capital(l.Name) + " is paused until " + Clock(p.To) + ".",
			Source:   rundir.TestFile + ", pauses",
			Evidence: []string{compact(p)},
			ID:       id, fault: pauseClients, since: p.From,
		})
	}
}
