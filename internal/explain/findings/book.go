// Package findings decides what the anomalies of a hunt amount to. The searches only report their cases,
// with all that they saw. This package confirms the anomalies (sightings.go), groups them by cause
// (cause.go, group.go), applies what the user has accepted (accepted.go), and writes the ledger from which
// package verdict concludes (ledger.go).
//
// It is pure: it reads no file and no clock, and performs no run.
//
// One bug can give each workload wrong answers of its own kind: after a split brain, registers lose writes and locks
// have two holders. Such symptoms are listed under the first finding, until a run shows one of them alone.
package findings

import (
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
)

// A Book has the cases and findings of a hunt. The zero value is empty.
type Book struct {
	cases []Case
	// earlier has the cases of searches that have begun anew since, the oldest pass first.
	earlier  []pass
	findings []*Finding // with their variants; see groups

	accepted        []Accepted
	ignoreKnownBugs bool
}

// Accept replaces the accepted findings.
func (b *Book) Accept(entries []Accepted) { b.accepted = entries }

// IgnoreKnownBugs says whether all catalogued bugs are accepted too.
func (b *Book) IgnoreKnownBugs(ignore bool) { b.ignoreKnownBugs = ignore }

// AddCase records a case. It replaces one with the same ID, unless that has shown an anomaly.
func (b *Book) AddCase(c Case) {
	if c.ID != "" {
		i := slices.IndexFunc(b.cases, func(old Case) bool { return old.ID == c.ID && len(old.Shown) == 0 })
		if i >= 0 {
			b.cases[i] = c
			return
		}
	} else if len(b.cases) > 0 { // a hunt has thousands of equal crash states
		last := &b.cases[len(b.cases)-1]
		alike := c
		alike.More = last.More
		if reflect.DeepEqual(*last, alike) {
			last.More += 1 + c.More
			return
		}
	}
	b.cases = append(b.cases, c)
}

// Keep records the newest state of a finding. Its address stays, since its examination knows it by that.
func (b *Book) Keep(f Finding) {
	i := slices.IndexFunc(b.findings, func(old *Finding) bool { return old.Folder == f.Folder })
	if i < 0 {
		b.findings = append(b.findings, &f)
		return
	}
	*b.findings[i] = f
}

// All returns every run that was kept as a finding or a variant. The caller must not change them.
func (b *Book) All() []*Finding { return b.findings }

// Observe records a case with its discoveries, for a search that stores no runs.
func (b *Book) Observe(c Case) {
	for _, d := range b.Discoveries(c) {
		f := d.Observed()
		f.Companions, f.Folder = d.Companions, b.NameFor(d.Occurrence)
		b.Keep(f)
	}
	b.AddCase(c)
}

// NameFor returns the name of the folder for a new finding, such as "2-lost-write". A variant shares the
// number of its cause, as in "2.2-lost", so that the numbers of the causes have no gaps.
func (b *Book) NameFor(o Occurrence) string {
	number := 1
	for _, f := range b.findings {
		number = max(number, NumberOf(*f)+1)
	}
	if lead := b.FindingOf(o); lead != nil {
		number = NumberOf(*lead)
	}
	run := 1
	for _, f := range b.findings {
		if NumberOf(*f) == number {
			run++
		}
	}
	if run == 1 {
		return fmt.Sprintf("%d-%s", number, o.Anomaly)
	}
	return fmt.Sprintf("%d.%d-%s", number, run, o.Anomaly)
}

// NumberOf returns the number with which the folder of a finding begins, or 0.
func NumberOf(f Finding) (number int) {
	if f.Run != OwnFolder {
		_, _ = fmt.Sscanf(filepath.Base(f.Folder), "%d", &number) // an error leaves it 0
	}
	return number
}

// Merge adds the book of another hunt of the same subject, which is in the folder dir.
func (b *Book) Merge(other *Book, dir string) {
	for _, c := range other.Cases() {
		c.ID = ""
		b.AddCase(c)
	}
	for _, f := range other.findings {
		moved := *f
		moved.Folder = filepath.Join(dir, f.Folder)
		b.Keep(moved)
	}
	for _, a := range other.accepted {
		if !slices.ContainsFunc(b.accepted, func(old Accepted) bool { return reflect.DeepEqual(a, old) }) {
			b.accepted = append(b.accepted, a)
		}
	}
	b.ignoreKnownBugs = b.ignoreKnownBugs || other.ignoreKnownBugs
}
