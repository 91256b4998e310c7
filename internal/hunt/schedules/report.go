package schedules

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/serial"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// An Entry is a line of the journal that concerns this search.
type Entry struct {
	Operations *Report `json:"operations,omitempty"`
}

// A Report says how much the search has tried.
type Report struct {
	// Names has the program's operations. States counts the different states from which they were tested.
	Names  []string `json:"names"`
	States int      `json:"states"`
	Bounds []Bound  `json:"bounds"`
	// Ended is set if the search has reached all schedules that a valid verdict needs.
	Ended bool `json:"ended"`
	// Masks lists the parts of results that are not compared exactly.
	Masks []serial.Mask `json:"masks,omitempty"`
	// Notes has sentences on what was left out, and on how the program was treated.
	Notes []string `json:"notes,omitempty"`
	// Runs counts all resets of the stores, for schedules and for serial runs.
	Runs int `json:"runs"`
	// Parallel is the most schedules that have played at once, each on stores of its own.
	Parallel int `json:"parallel,omitempty"`
	// RequiredTook is the part of Took until the required bounds were complete.
	Took         time.Duration `json:"took_ns"`
	RequiredTook time.Duration `json:"required_took_ns,omitempty"`
}

// A Bound counts the schedules with some number of switches and faults.
type Bound struct {
	Name string `json:"name"`
	// Tried counts those with a verdict. Of may rise as long as the bound is not complete.
	Tried    int  `json:"tried"`
	Of       int  `json:"of"`
	Complete bool `json:"complete"`
	Required bool `json:"required"`
	// LeftOut counts the schedules that would mostly show a known bug again. Of and Complete ignore them.
	LeftOut int `json:"left_out,omitempty"`
}

func (s *scheduleSearch) report(began time.Duration) *Report {
	first := s.lanes[0]
	r := &Report{Names: first.tester.Program.Operations, States: s.survey.States, Ended: true}
	r.Took, r.RequiredTook = s.core.Elapsed()-began, max(0, s.requiredEnded-began)
	besideBugs := 0
	for b := range boundCount {
		count := s.counts[b]
		besideBugs += count.LeftOut
		count.Name, count.Required, count.Of = b.String(), b.required(), count.Of+s.waiting(b)
		if b.required() && s.remaining(b) > 0 {
			r.Ended = false
		}
		// The schedules of a bound extend those of the required ones before it.
		count.Complete = count.Tried == count.Of && r.Ended
		r.Bounds = append(r.Bounds, count)
	}
	for _, l := range s.lanes {
		masks, notes := l.tester.Notes()
		r.Masks, r.Notes = lists.AppendNew(r.Masks, masks...), lists.AppendNew(r.Notes, notes...)
	}
	if _, damage := s.unseenDamage(); damage != "" {
		r.Notes = append(r.Notes, damage)
	}
	r.Runs, r.Parallel = int(s.runs.Load()), len(s.lanes)
	if r.Ended && r.Bounds[oneKill].Of == 0 {
		r.Notes = append(r.Notes, "No kill was needed: "+
			"no operation sends a further request after it has made a lasting change.")
	}
	if s.skipped > 0 {
		r.Notes = append(r.Notes, "Skipped "+phrase.Plural(s.skipped, Name)+
			" that only reorder requests to different data, and so equal one that was tried.")
	}
	notTried := func(format string, args ...any) {
		r.Notes = append(r.Notes, "Not tried: "+fmt.Sprintf(format, args...)+".")
	}
	if s.Only != nil {
		notTried("other operations and pairs than those of --only %s", strings.Join(s.Only, ","))
	}
	if !first.tester.Program.Cancels {
		notTried("a caller that gives up, since the program cannot cancel an operation")
	}
	if s.survey.MoreStates {
		notTried("further states that up to three operations can reach")
	}
	if s.inLoops > 0 {
		notTried("%s beyond one switch or one fault, at requests that an operation repeats more than %d times",
			phrase.Plural(s.inLoops, Name), roundsMax)
	}
	if besideBugs > 0 {
		notTried("%s, which would mostly show the same bugs again", phrase.Plural(besideBugs, "further "+Name))
	}
	if s.undecided > 0 {
		count := phrase.Plural(s.undecided, Name)
		r.Notes = append(r.Notes, count+" beyond the required ones had no verdict. The first: "+s.whyUndecided+".")
	}
	return r
}

// Reach says which bounds are complete, and has sentences on what was not tried or not compared.
func (r Report) Reach() (work string, lines []string) {
	var complete, partial []string
	advice := ""
	for _, b := range r.Bounds {
		switch {
		case b.Of == 0:
		case b.Complete && b.LeftOut == 0:
			complete = append(complete, fmt.Sprintf("%s (%s)", b.Name, phrase.Thousands(b.Of)))
		default:
			tried, of := phrase.Thousands(b.Tried), phrase.Thousands(b.Of+b.LeftOut)
			partial = append(partial, fmt.Sprintf("%s (%s of %s)", b.Name, tried, of))
			if !b.Complete {
				advice = " A longer --for tries more."
			}
		}
	}
	if complete != nil {
		states, all := phrase.Plural(r.States, "state"), strings.Join(complete, "; ")
		work = fmt.Sprintf("From %s, tried all schedules with: %s.", states, all)
	}
	if partial != nil {
		lines = append(lines, "Tried only some with: "+strings.Join(partial, "; ")+"."+advice)
	}
	var renamed, ignored []string
	for _, m := range r.Masks {
		if m.Renamed {
			renamed = append(renamed, m.Path)
		} else {
			ignored = append(ignored, m.Path)
		}
	}
	if renamed != nil {
		lines = append(lines, "The results of "+phrase.List(renamed)+" have generated ids. "+
			"Faultline checks only which of them are equal.")
	}
	if ignored != nil {
		lines = append(lines, "These differ between equal serial runs, and what varies in them is not compared: "+
			phrase.List(ignored)+".")
	}
	const assumption = "Each client is an instance of its own, " +
		"so races between the threads of one instance are not tested. " +
		"Neither are timers, nor faults in the handshake of a connection."
	return work, slices.Concat(lines, r.Notes, []string{assumption})
}
