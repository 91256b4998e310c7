package hunt

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// This file has the sentences about a finding that the terminal, the page and the draft share.

// Evidence says when and how often the search has seen a finding.
func (f Finding) Evidence() string {
	if f.Crash != nil {
		return fmt.Sprintf("first after %v, in a crash state", f.After.Round(time.Second))
	}
	return fmt.Sprintf("first after %v, in %s", f.After.Round(time.Second), phrase.Plural(f.Runs, "run"))
}

// Facts returns sentences on the finding's signature, rate and needs, and on other versions.
func (f Finding) Facts() []string {
	lines := []string{"Signature: " + f.Signature.String() + ".", "Rate: " + f.rates() + "."}
	if f.Crash == nil { // its story says what it needs
		lines = append(lines, f.Necessities()...)
	}
	if len(f.Against) > 0 {
		lines = append(lines, "Other versions: "+strings.Join(onOthers(f.Against), "; ")+".")
	}
	return lines
}

// rates describes the replays of the best run, and then those of the others.
func (f Finding) rates() string {
	if f.rate().Tries == 0 {
		return "not replayed"
	}
	first := fmt.Sprintf("%v of the first run", f.Replays)
	repeated := fmt.Sprintf("%v with the critical steps %d times in one run", f.Repeated, f.Rounds)
	parts := []string{first}
	switch f.Run {
	case smallerRun:
		parts = []string{fmt.Sprintf("%v of the smaller run", f.Rate), first}
	case repeatedRun:
		return repeated + "; " + first
	}
	if f.Rounds > 0 {
		parts = append(parts, repeated)
	}
	return strings.Join(parts, "; ")
}

// LogHeading introduces the finding's log lines.
func (f Finding) LogHeading() string {
	return "Log lines unlike any in " + phrase.Plural(f.ValidRuns, "valid run")
}

func (f Finding) logTexts() (lines []string) {
	for _, l := range f.LogLines {
		lines = append(lines, l.Place()+"  "+l.Text)
	}
	return lines
}

// Evidence says when a variant has shown, what else it may need, and whether other versions have it.
func (v Variant) Evidence() string {
	parts := []string{fmt.Sprint("first after ", v.After.Round(time.Second))}
	if len(v.Untested) > 0 {
		parts = append(parts, "may also need "+phrase.List(v.Untested))
	}
	return strings.Join(append(parts, onOthers(v.Against)...), "; ")
}

// describe returns a line about one of the finding's variants.
func (f Finding) describe(v Variant) string {
	return fmt.Sprintf("%s (%s): %s", cmp.Or(v.Anomaly, f.Anomaly), v.Evidence(), v.Explain)
}
