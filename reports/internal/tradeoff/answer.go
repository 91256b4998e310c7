package tradeoff

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// Question is what the picture answers.
const Question = "Which configuration stays available in a partition, and what does that cost?"

// tier is the worst that the clients of a configuration saw.
type tier int

const (
	noHarm tier = iota
	staleReads
	lostWrites
	otherAnomalies
	unknownHarm
)

func (p *Picture) tier(c *profile) tier {
	switch {
	case c.lost > 0:
		return lostWrites
	case c.stale > 0:
		return staleReads
	case c.clean.Verdict == checker.Invalid:
		return otherAnomalies
	case c.fresh.Verdict == checker.Valid && c.durable.Verdict == checker.Valid:
		return noHarm
	case !c.fresh.Checked() && c.clean.Verdict == checker.Valid:
		return noHarm
	}
	return unknownHarm
}

// topic returns the words with which the answer introduces a tier.
func (p *Picture) topic(t tier) string {
	if !p.hasReads() && t == noHarm {
		return "No anomalies"
	}
	return [...]string{"No stale reads, no lost writes", "Stale reads", "Lost writes", "Anomalies", "Not tested"}[t]
}

// Answer returns the answer to Question in a few items of the form "topic: text". It returns nil if no run has a
// partition with a majority and a minority side.
func (p *Picture) Answer() []string {
	partitioned := func(r Run) bool { return len(partitions(r.Faults, history.Forever)) > 0 }
	if !slices.ContainsFunc(p.configs, func(c *profile) bool { return slices.ContainsFunc(c.Runs, partitioned) }) {
		return nil
	}
	var all []string
	for t := range unknownHarm + 1 {
		cs := p.where(func(c *profile) bool { return p.tier(c) == t })
		if len(cs) == 0 {
			continue
		}
		item := p.topic(t) + ": " + names(cs) + "."
		if t == staleReads {
			item += ageSentence(cs)
		}
		if t == noHarm && p.hasReads() {
			item += doubtSentences(cs)
		}
		all = append(all, item+availableSentence(cs))
	}
	return all
}

// doubtSentences names the configurations that have done no harm here, but on which nobody should rely for that.
func doubtSentences(cs []*profile) (text string) {
	var unpromised, refuted []string
	for _, c := range cs {
		if slices.ContainsFunc(c.Runs, func(r Run) bool { return r.Elsewhere }) {
			refuted = append(refuted, c.Name)
		} else if c.unpromised(consistency.Linearizable) {
			unpromised = append(unpromised, c.Name)
		}
	}
	if refuted != nil {
		text += " But " + Names(refuted) + " had some in another workload."
	}
	if unpromised != nil {
		text += " Current reads are not promised by " + Names(unpromised) + "."
	}
	return text
}

func ageSentence(cs []*profile) string {
	var age time.Duration
	for _, c := range cs {
		age = max(age, c.stalest)
	}
	if age == 0 {
		return ""
	}
	return " Data was up to " + Duration(age) + " old."
}

// availableSentence says which sides of the configurations stayed available, or "" if that is not known.
func availableSentence(cs []*profile) string {
	var parts []string
	for k := range untested {
		members := slices.DeleteFunc(slices.Clone(cs), func(c *profile) bool { return c.available.class() != k })
		subject := strconv.Itoa(len(members))
		switch {
		case len(members) == 0 || k.predicate() == "":
			continue
		case len(cs) == 1:
			subject = "It"
		case len(members) == len(cs):
			subject = "All"
		case len(members) == 1:
			subject = names(members)
		case parts == nil:
			subject += " of them"
		}
		parts = append(parts, subject+" "+k.predicate())
	}
	if parts == nil {
		return ""
	}
	return " " + strings.Join(parts, "; ") + "."
}

// names lists a few of the configurations.
func names(cs []*profile) string {
	var all []string
	for _, c := range cs {
		all = append(all, c.Name)
	}
	return Names(all)
}

// Names lists the names of a few configurations for a sentence.
func Names(given []string) string {
	const most = 6
	var all []string
	for _, name := range given[:min(len(given), most)] {
		name = checker.Short(name)
		system, rest, hasComma := strings.Cut(name, ", ")
		if hasComma { // it would look like the end of the name
			name = system + " (" + rest + ")"
		}
		all = append(all, name)
	}
	if len(given) > most {
		all = append(all, strconv.Itoa(len(given)-most)+" more")
	}
	return phrase.List(all)
}
