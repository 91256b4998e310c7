package reports

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/story"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/render"
)

// anomalies adds a card for each incident. resultsFile has the anomalies for which the page has no room.
func (p *pageWorkload) anomalies(resultsFile string) {
	if len(p.R.Anomalies) == 0 {
		return
	}
	recorded := p.R
	recorded.Faults = p.src.Results.Faults // an anomaly may also come about while a fault is injected or reverted
	for _, x := range incidents(recorded, p.src.History) {
		p.Incidents = append(p.Incidents, p.incident(x))
	}
	if t := p.src.Test; t != nil {
		var times []time.Duration
		for _, a := range p.Anomalies {
			times = append(times, a.at)
		}
		for i, lines := range readLogs(p.src.Dir, t.Started, times) {
			p.Anomalies[i].Logs = lines
		}
	}
	if n := len(p.R.Anomalies) - pageMore; n > 0 {
		p.MoreText = moreText(n) + " in " + resultsFile + "."
	}
}

// maxNodeList is the maximum number of characters of the nodes of a witness.
const maxNodeList = 200

// incident returns a card with one witness for each kind of anomaly, and a table of the others.
func (p *pageWorkload) incident(x *incident) pageIncident {
	card := pageIncident{Title: render.JoinUnits(x.title(p.src.Results, !p.Untimed))}
	var drawn []string
	if x.key.fault >= 0 {
		card.Context = "During or after the " + faultWords(p.R.Faults[x.key.fault]) + "."
	}
	for _, m := range x.members {
		nodes := plain.Clip(phrase.List(m.nodes), maxNodeList)
		if slices.Contains(drawn, m.Name) || len(p.Anomalies) == pageAnomalies {
			card.More = append(card.More, &pageAnomaly{
				ID: p.anchor("anomaly", m.no), Name: heading(m.Anomaly), Key: m.Key, Nodes: nodes,
				Explain: pageSentence(m.Explain), Named: p.named(m.Ops), Commands: m.Commands,
				anomaly: m.Anomaly.Anomaly,
			})
			continue
		}
		w := newWitness(p.R.Names(), p.src.History, m.Anomaly)
		a := p.anomaly(w, m.no)
		a.Nodes = nodes
		a.Open = !slices.ContainsFunc(p.Anomalies, func(b *pageAnomaly) bool { return b.Name == a.Name })
		a.Open = a.Open && len(drawn) == 0
		drawn = append(drawn, m.Name)
		p.Anomalies, card.Witnesses = append(p.Anomalies, &a), append(card.Witnesses, &a)
	}
	card.MoreText = phrase.Plural(len(card.More), "more example")
	return card
}

func (p *pageWorkload) anomaly(w witness, number int) pageAnomaly {
	a, h := w.anomaly, p.src.History
	x := pageAnomaly{ID: p.anchor("anomaly", number), Name: heading(a), Key: a.Key, Explain: pageSentence(a.Explain), Cycle: w.drawCycle()}
	x.Commands, x.Clients, x.anomaly = a.Commands, w.who.Clients, a.Anomaly
	x.at = cmp.Or(a.Time, w.to)
	if x.Cycle == nil {
		x.Drawing = w.draw(p.R.Faults, p.colors)
	}
	if len(w.spans) == 0 {
		if len(a.Ops) > 0 {
			x.Left = "The operations that prove this anomaly are missing from the history file."
		}
		return x
	}
	if w.left > 0 {
		x.Left = phrase.Plural(w.left, "more operation") + " of the witness, not shown here"
	}
	if !w.untimed {
		x.When = "at " + clock(x.at) + " of the run"
	}
	for _, s := range w.spans {
		who := w.who.Name(s.Process)
		if s.name != "" {
			who = s.name + " by " + who
		}
		row := opRow{
			Event: p.Event(s.Index), Process: who, Node: s.At(), Asked: inputWords(s.Operation), Came: outcomeWords(s.Operation),
			Error: plain.Clip(s.Error, 120), From: s.invoked, To: s.returned, Culprit: s.culprit,
		}
		if s.Key != "" && slices.ContainsFunc(w.spans, func(o span) bool { return o.Key != s.Key }) {
			row.Asked += " on " + plain.Clip(s.Key, 120)
		}
		if s.Version != 0 {
			row.Version, x.Versions = strconv.FormatInt(s.Version, 10), true
		}
		x.Ops = append(x.Ops, row)
		if !w.untimed { // the events would show positions as times
			x.Raw = append(x.Raw, raw(h.Operation(h.At(s.Index)))...)
		}
	}
	return x
}

// raw returns the events of an operation as they appear in the history file.
func raw(o history.Operation) []string {
	var lines []string
	events := []history.Event{{
		Index: o.Index, Time: o.Invoke, Process: o.Process, Type: history.Invoke, F: o.F, Key: o.Key, Value: o.In, Node: o.Node,
	}}
	if o.Ret >= 0 {
		events = append(events, history.Event{
			Index: o.Ret, Time: o.Done, Process: o.Process, Type: o.Type, F: o.F, Key: o.Key, Value: o.Out,
			Observed: o.Observed, Node: o.Node, Server: o.Server, Version: o.Version, Form: o.Form, Error: o.Error,
		})
	}
	for _, e := range events {
		lines = append(lines, plain.Clip(story.RawEvent(e), pageRaw))
	}
	return lines
}
