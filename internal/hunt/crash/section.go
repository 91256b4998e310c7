package crash

import (
	_ "embed"
	"fmt"
	"strings"

	"github.com/faultline-dev/faultline/cluster/crashfs"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/hunt/search"
)

// Page defines the template "crash states", which shows States.
//
//go:embed section.html.tmpl
var Page string

// Section returns the search's part of a summary. c may be nil. omitted says why no states, or no more, were tried.
func Section(c *States, omitted string) (s search.Section) {
	if c == nil && omitted == "" {
		return search.Section{Gaps: []string{"crash states"}}
	}
	if c == nil {
		return search.Section{Gaps: []string{"crash states (" + omitted + ")"}}
	}
	line := fmt.Sprintf("Crash states: %s, from %s", Reach(c.Tally), phrase.Plural(len(c.Recordings), "recording"))
	s.Work = strings.TrimSuffix(line+": "+Counts(c.Tally), ": ") + "."
	if c.Full {
		const full = "A recording reached its limit of %s file operations or %d MiB; later crashes were not tried."
		s.Untested = append(s.Untested, fmt.Sprintf(full, phrase.Thousands(crashfs.MaxOps), crashfs.MaxData>>20))
	}
	if omitted != "" {
		s.Untested = append(s.Untested, "The search of crash states ended early: "+omitted+".")
	}
	if c.Tried < c.States {
		s.Gaps = []string{phrase.Thousands(c.States-c.Tried) + " of " + phrase.Plural(c.States, Name)}
	} else if c.States == 0 {
		s.Gaps = []string{"crash states (the recordings had none that the store must survive)"}
	}
	for _, r := range c.Recordings {
		for _, e := range r.Examples {
			heading := "a crash state that is " + e.Outcome
			s.Examples = append(s.Examples, search.Example{Heading: heading, Folder: e.Folder, Text: e.Why})
		}
	}
	return s
}
