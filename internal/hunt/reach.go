package hunt

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/hunt/crash"
	"github.com/faultline-dev/faultline/internal/hunt/random"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// sections returns the parts of the summary that come from the searches.
func (s Summary) sections() []search.Section {
	runs := random.Reached{
		Outcomes: s.Outcomes, Working: s.Working, Promises: s.Promises, Coverage: s.Coverage, Points: s.Points,
		Spared: s.Spared, Unsurvived: s.Unsurvived, Rounds: s.Rounds, UntriedFaults: s.UntriedFaults,
	}
	switch {
	case s.Operations != nil:
		work, untested := s.Operations.Reach()
		return []search.Section{{Work: work, Untested: untested}}
	case s.Program != nil: // its table of situations says more than the coverage of its random runs
		work, untested := s.Program.Reach()
		return []search.Section{{Work: work, Untested: untested, Tried: []string{"Random runs: " + runs.Counts() + "."}}}
	case s.Untried != "":
		return []search.Section{runs.Section(), {Gaps: []string{"the program's requests one by one (" + s.Untried + ")"}}}
	case s.Client != "" && s.Crashes == nil:
		return []search.Section{runs.Section()}
	}
	runs.NoRounds, runs.NoMembers, runs.NoLeader, runs.Excused = s.NoRounds, s.NoMembers, s.NoLeader, s.Excused
	return []search.Section{runs.Section(), crash.Section(s.Crashes, s.NoCrashes)}
}

// Reach returns further sentences on what the hunt has tried.
func (s Summary) Reach() (lines []string) {
	for _, section := range s.sections() {
		lines = append(lines, section.Tried...)
	}
	return lines
}

// limits returns what the hunt itself has left untested or doubtful, and the limits of its runs.
func (s Summary) limits(ofRuns render.Tally) (all render.Statements) {
	add := func(kind render.Kind, texts ...string) {
		for _, text := range texts {
			all = append(all, render.Statement{Kind: kind, Rank: render.Limit, Text: text})
		}
	}
	add(render.Coverage, slices.Concat(s.Conclusion.Sightings, s.Conclusion.Missing)...)
	var gaps, untested []string
	for _, row := range s.shownRows() {
		if row.Answer == verdict.NotTested {
			gaps = append(gaps, strings.TrimSuffix(row.Name+" ("+row.Detail+")", " ()"))
		}
	}
	for _, section := range s.sections() {
		gaps, untested = append(gaps, section.Gaps...), append(untested, section.Untested...)
	}
	if gaps != nil {
		add(render.Coverage, "Not tested: "+strings.Join(gaps, "; ")+".")
	}
	add(render.Coverage, untested...)
	for _, e := range s.Preflight.Gaps() {
		add(render.Coverage, fmt.Sprintf("Preflight, %s: %v.", e.Name, e))
	}
	add(render.Warning, s.Warnings...)
	for _, a := range s.Unseen {
		add(render.Note, "The file of --known also accepts a finding that this hunt has not seen: "+a.String()+".")
	}
	if s.Program == nil { // its scenarios go through the paths that its random runs leave out
		all = append(all, reports.Unexercised(s.Paths)...)
	}
	return append(all, ofRuns.Statements()...).Grouped()
}
