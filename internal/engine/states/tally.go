package states

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/rundir"
)

// The outcomes of a state.
const (
	Valid      = "valid"
	Unknown    = "unknown"
	Documented = "documented" // the system documents all its anomalies
	Invalid    = "invalid"
)

// Outcome returns the outcome of a state with these results.
func Outcome(r rundir.Results) string {
	if r.Verdict != checker.Invalid {
		return r.Verdict.String()
	}
	counts := r.AnomalyCounts()
	for _, e := range r.Explanations {
		if !e.Bug {
			delete(counts, e.Anomaly)
		}
	}
	if len(counts) == 0 {
		return Documented
	}
	return Invalid
}

// A Tally counts the states of one recording, or the sum of several.
type Tally struct {
	// Workload, Nodes and Options describe the recorded run. A sum has none of them.
	Workload string            `json:"workload,omitempty"`
	Nodes    int               `json:"nodes,omitempty"`
	Options  map[string]string `json:"options,omitempty"`
	// Operations is the number of file operations. Full is set if later ones were not recorded.
	Operations int  `json:"operations"`
	Full       bool `json:"full,omitempty"`
	// States counts the different states, including those of recoveries. Outcomes counts the tried ones.
	States   int              `json:"states"`
	Tried    int              `json:"tried"`
	Outcomes map[string]int   `json:"outcomes"`
	Groups   map[string]Group `json:"groups,omitempty"`
	// Explaining counts the further states that were tried to explain findings.
	Explaining int `json:"explaining,omitempty"`
}

// A Group counts similar states.
type Group struct {
	States  int `json:"states"`
	Tried   int `json:"tried"`
	Invalid int `json:"invalid,omitempty"`
}

func newTally(j job.Job) Tally {
	t := j.Test()
	return Tally{
		Workload: t.Workload, Nodes: t.Nodes, Options: t.Options,
		Outcomes: map[string]int{}, Groups: map[string]Group{},
	}
}

func (t *Tally) offer(group string) {
	g := t.Groups[group]
	g.States++
	t.Groups[group] = g
	t.States++
}

func (t *Tally) count(c candidate, r rundir.Results) {
	name, outcome := c.group(t.Nodes), Outcome(r)
	g := t.Groups[name]
	g.Tried++
	if outcome == Invalid {
		g.Invalid++
	}
	t.Groups[name] = g
	t.Tried++
	t.Outcomes[outcome]++
}

// Sum adds tallies. A group that several have counts once.
func Sum(all ...Tally) Tally {
	sum := Tally{Outcomes: map[string]int{}, Groups: map[string]Group{}}
	for _, t := range all {
		sum.Operations += t.Operations
		sum.States += t.States
		sum.Tried += t.Tried
		sum.Explaining += t.Explaining
		sum.Full = sum.Full || t.Full
		for outcome, n := range t.Outcomes {
			sum.Outcomes[outcome] += n
		}
		for name, g := range t.Groups {
			old := sum.Groups[name]
			sum.Groups[name] = Group{old.States + g.States, old.Tried + g.Tried, old.Invalid + g.Invalid}
		}
	}
	return sum
}

// GroupsTried counts the groups of which a state was tried.
func GroupsTried(t Tally) (groups int) {
	for _, g := range t.Groups {
		groups += min(1, g.Tried)
	}
	return groups
}

// Reach returns a text such as "tried 4,210 of 5,003 states, in 61 of 61 groups".
func Reach(t Tally) string {
	groups := GroupsTried(t)
	return fmt.Sprintf("tried %s of %s, in %s of %s",
		phrase.Thousands(t.Tried), phrase.Plural(t.States, "state"), phrase.Thousands(groups), phrase.Plural(len(t.Groups), "group"))
}

// Counts returns a text such as "3 invalid, 4,207 valid", or "" if no state was tried.
func Counts(t Tally) string {
	var parts []string
	for _, outcome := range slices.Sorted(maps.Keys(t.Outcomes)) {
		parts = append(parts, phrase.Thousands(t.Outcomes[outcome])+" "+outcome)
	}
	return strings.Join(parts, ", ")
}
