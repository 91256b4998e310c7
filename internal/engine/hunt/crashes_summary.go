package hunt

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/crashfs"
	"github.com/faultline-dev/faultline/internal/engine/states"
)

// A Recording is a short run whose crash states the hunt has searched.
type Recording struct {
	Number int `json:"number"`
	states.Tally

	// Why is the error that has ended its search early.
	Why      string    `json:"why,omitempty"`
	Examples []Example `json:"examples,omitempty"`
	// Ended counts from the start of the hunt. Spent is how much of that time went into crash states.
	Ended time.Duration `json:"ended_ns"`
	Spent time.Duration `json:"spent_ns"`
}

// An Example is the run of a state that is unknown, or whose anomalies the system documents.
type Example struct {
	Outcome string `json:"outcome"`
	Why     string `json:"why"`
	Folder  string `json:"folder"`
}

// Headline says what was recorded, and how many of its states were tried.
func (r Recording) Headline() string {
	text := fmt.Sprintf("%s, %s: %s", r.Workload, phrase.Plural(r.Nodes, "node"), states.Reach(r.Tally))
	return strings.TrimSuffix(text+"; "+states.Counts(r.Tally), "; ")
}

// CrashStates is what the search of crash states has tried. Only the sum has Groups.
type CrashStates struct {
	states.Tally

	Recordings []Recording `json:"recordings"`
}

func (k *knowledge) crashStates() states.Tally {
	var all []states.Tally
	for _, r := range k.recordings {
		all = append(all, r.Tally)
	}
	return states.Sum(all...)
}

// summarizeCrashes returns nil if nothing was recorded. dir is the hunt's folder.
func (k *knowledge) summarizeCrashes(dir string) *CrashStates {
	if len(k.recordings) == 0 {
		return nil
	}
	c := &CrashStates{Tally: k.crashStates()}
	for _, r := range k.recordings {
		r = r.within(dir)
		r.Groups = nil
		c.Recordings = append(c.Recordings, r)
	}
	return c
}

// within returns a copy whose folders include that of the hunt.
func (r Recording) within(dir string) Recording {
	r.Examples = slices.Clone(r.Examples)
	for i, e := range r.Examples {
		r.Examples[i].Folder = filepath.Join(dir, e.Folder)
	}
	return r
}

// Counts returns a text such as "3 invalid, 4,207 valid".
func (r Recording) Counts() string { return states.Counts(r.Tally) }

// A NamedGroup is a group of similar crash states.
type NamedGroup struct {
	Name string
	states.Group
}

// Listed returns the groups: first those with bad states, then the tried ones.
func (c *CrashStates) Listed() (all []NamedGroup) {
	for _, name := range slices.Sorted(maps.Keys(c.Groups)) {
		all = append(all, NamedGroup{name, c.Groups[name]})
	}
	rank := func(g NamedGroup) int { return -min(1, g.Invalid) - min(1, g.Tried) }
	slices.SortStableFunc(all, func(a, b NamedGroup) int { return rank(a) - rank(b) })
	return all
}

// reachOfCrashes returns sentences on the crash states that were tried.
func (s Summary) reachOfCrashes() (lines []string) {
	c := s.Crashes
	if c == nil {
		if s.NoCrashes != "" && s.Client == "" {
			lines = []string{"Not tried: crash states; " + s.NoCrashes + "."}
		}
		return lines
	}
	line := fmt.Sprintf("Crash states: %s, from %s", states.Reach(c.Tally), phrase.Plural(len(c.Recordings), "recording"))
	lines = []string{strings.TrimSuffix(line+": "+states.Counts(c.Tally), ": ") + "."}
	if c.Full {
		lines = append(lines, fmt.Sprintf("A recording reached its limit of %s file operations or %d MiB; later crashes were not tried.",
			phrase.Thousands(crashfs.MaxOps), crashfs.MaxData>>20))
	}
	if s.NoCrashes != "" {
		lines = append(lines, "The search of crash states ended early: "+s.NoCrashes+".")
	}
	return lines
}

// exampleLines describes the kept runs of states that are no findings, for a terminal. c may be nil.
func (c *CrashStates) exampleLines() (lines []string) {
	if c == nil {
		return nil
	}
	for _, r := range c.Recordings {
		for _, e := range r.Examples {
			lines = append(lines, "", "A crash state that is "+e.Outcome+":")
			lines = append(append(lines, paragraph(e.Why)...), "   run: "+e.Folder)
		}
	}
	return lines
}

// crashLines describes the crash state of a finding, which may have none. `run` is the folder of its run.
func (f Finding) crashLines(run string) (lines []string) {
	if f.Crash == nil {
		return nil
	}
	for _, folder := range f.Crash.Folders {
		lines = append(lines, fmt.Sprintf("%s has %s of %s.", filepath.Join(run, folder.Archive), folder.Path, folder.Node))
	}
	return lines
}

// oneLine shortens a reason for the journal.
func oneLine(text string) string {
	return fmt.Sprintf("%.300s", strings.Join(strings.Fields(text), " "))
}
