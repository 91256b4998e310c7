package random

import (
	"cmp"
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/hunt/search"
)

// Page defines the templates "promises" and "runs", which show the summary of a hunt.
//
//go:embed section.html.tmpl
var Page string

// Reached has the fields of a hunt's summary that concern the runs.
type Reached struct {
	Outcomes            map[string]int
	Working             float64
	Rounds              Rounds
	NoRounds, NoMembers string
	NoLeader            string
	Promises            []Promise
	Coverage            []Coverage
	Points              []Point
	Excused             []Excuse
	Spared, Unsurvived  []string
	UntriedFaults       []string
}

// Counts returns a text such as "1 unknown, 7 valid".
func (r Reached) Counts() string {
	var counts []string
	for _, outcome := range slices.Sorted(maps.Keys(r.Outcomes)) {
		counts = append(counts, fmt.Sprintf("%d %s", r.Outcomes[outcome], outcome))
	}
	return cmp.Or(strings.Join(counts, ", "), "none")
}

// Section returns the search's part of a summary.
func (r Reached) Section() (s search.Section) {
	if len(r.Outcomes) > 0 {
		s.Work = fmt.Sprintf("Runs: %s. Clients worked for %.0f %% of the time.", r.Counts(), 100*r.Working)
	}
	r.addWorkloads(&s)
	r.addRounds(&s)
	s.Tried = append(s.Tried, describePromises(r.Promises)...)
	r.addPromises(&s)
	r.addFaults(&s)
	for _, e := range r.Excused {
		example := search.Example{Heading: "documented: " + e.Headline(), Folder: e.Folder, Text: e.Text}
		if e.Evidence != "" {
			example.Text += " In the first of these runs, " + e.Evidence + "."
		}
		s.Examples = append(s.Examples, example)
	}
	return s
}

func (r Reached) addWorkloads(s *search.Section) {
	var untested []string
	for _, c := range r.Coverage {
		if why := strings.TrimSuffix(c.Dropped, "."); why != "" {
			const dropped = "Dropped the workload %s, because none of its operations succeeded: %s."
			s.Untested = append(s.Untested, fmt.Sprintf(dropped, c.Workload, why))
		} else if c.Runs == 0 {
			untested = append(untested, c.Workload)
		}
	}
	addGap(s, "workload", untested)
}

// addGap adds a gap such as "the faults kill and pause", if there are any names.
func addGap(s *search.Section, noun string, names []string) {
	if len(names) > 1 {
		noun += "s"
	}
	if len(names) > 0 {
		s.Gaps = append(s.Gaps, "the "+noun+" "+phrase.List(names))
	}
}

// addPromises names the promises without a run, unless their whole workload is a gap.
func (r Reached) addPromises(s *search.Section) {
	untested := slices.DeleteFunc(slices.Clone(r.Promises), func(p Promise) bool {
		hasNoRun := func(c Coverage) bool { return c.Workload == p.Workload && c.Runs == 0 }
		return p.Runs > 0 || slices.ContainsFunc(r.Coverage, hasNoRun)
	})
	if len(untested) > 0 && r.Coverage != nil {
		s.Gaps = append(s.Gaps, listPromises(untested))
	}
}

// addUntriedFaults names the faults for which the time has not sufficed.
func (r Reached) addUntriedFaults(s *search.Section) {
	if slices.Contains(r.UntriedFaults, member) {
		s.Gaps = append(s.Gaps, "changes of members")
	}
	addGap(s, "fault", lists.Lacking([]string{member}, r.UntriedFaults))
}

func (r Reached) addRounds(s *search.Section) {
	if n := r.Rounds; n.Runs > 0 {
		text := fmt.Sprintf("Rounds: %s in %s", phrase.Thousands(n.Played), phrase.Plural(n.Runs, "run"))
		if n.LeaderChanges > 0 { // otherwise the leader may have changed unseen
			text += ", with " + phrase.Plural(n.LeaderChanges, "change") + " of the leader"
		}
		s.Tried = append(s.Tried, text+".")
	} else if r.NoRounds != "" {
		s.Gaps = append(s.Gaps, "rounds ("+r.NoRounds+")")
	}
}

func (r Reached) addFaults(s *search.Section) {
	r.addUntriedFaults(s)
	if r.NoLeader != "" {
		s.Gaps = append(s.Gaps, "faults aimed at the leader ("+r.NoLeader+")")
	}
	if r.NoMembers != "" {
		s.Gaps = append(s.Gaps, "changes of members ("+r.NoMembers+")")
	}
	if len(r.Points) > 0 {
		hit := slices.DeleteFunc(slices.Clone(r.Points), func(p Point) bool { return p.Struck == 0 })
		s.Tried = append(s.Tried, fmt.Sprintf("Live runs crashed a node at %d of %d kinds of file operations.", len(hit), len(r.Points)))
	}
	if len(r.Unsurvived) > 0 {
		s.Gaps = append(s.Gaps, "the faults that the store is not built to survive ("+strings.Join(r.Unsurvived, ", ")+")")
	}
	if len(r.Spared) > 0 {
		s.Gaps = append(s.Gaps, "faults of "+phrase.List(r.Spared))
	}
}
