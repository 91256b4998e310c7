package search

import (
	"maps"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/verdict"
)

// An Entry is a line of the journal that concerns the core. The searches add lines with other fields.
type Entry struct {
	Start *Header `json:"start,omitempty"`
	// Begin and End enclose each part of a hunt that was resumed. Accepted replaces all accepted findings.
	Begin    *Begin     `json:"begin,omitempty"`
	Accepted []Accepted `json:"accepted,omitzero"`
	End      *End       `json:"end,omitempty"`
	// Cases were recorded at the time At of the hunt.
	Cases []Case        `json:"cases,omitempty"`
	At    time.Duration `json:"at_ns,omitempty"`
	// Repeat names a search that begins anew. Its earlier cases no longer count, apart from those with anomalies.
	Repeat string `json:"repeat,omitempty"`
	// Requires lists faults that must take effect, and Waives those that have proved impossible.
	Requires []string `json:"requires,omitempty"`
	Waives   []string `json:"waives,omitempty"`
	// Rows adds rows to the tables, or replaces those with the same names.
	Rows []verdict.Row `json:"rows,omitempty"`
	// Finding is the newest state of a finding.
	Finding *Finding   `json:"finding,omitempty"`
	Logs    *validLogs `json:"logs,omitempty"`
}

// Begin has the settings of a part of a hunt that affect its verdict.
type Begin struct {
	IgnoreKnownBugs bool `json:"ignore_known_bugs,omitempty"`
}

// End says how a part of a hunt has ended. The fields are those of verdict.Ledger.
type End struct {
	Interrupted bool          `json:"interrupted,omitempty"`
	Failure     string        `json:"failure,omitempty"`
	FailureCode int           `json:"failure_code,omitempty"`
	Took        time.Duration `json:"took_ns"`
}

// A Case is a case of the ledger, with the anomalies that it has shown.
type Case struct {
	verdict.Case

	// ID, if not "", lets a later case with the same ID replace this one.
	ID    string       `json:"id,omitempty"`
	Shown []Occurrence `json:"shown,omitempty"`
}

// A Record is all that the core knows about a hunt. It follows from the entries of the journal alone.
type Record struct {
	Header

	cases    []Case
	required []string
	rows     []verdict.Row
	findings []*Finding // with their variants; see groups
	baseline baseline

	accepted        []Accepted
	ignoreKnownBugs bool

	end            End
	searched, took time.Duration
}

// Learn applies an entry of the journal.
func (r *Record) Learn(e Entry) {
	if e.Start != nil {
		r.Header = *e.Start
	}
	if e.Begin != nil { // without an End, the hunt is in progress or was killed
		r.ignoreKnownBugs, r.end = e.Begin.IgnoreKnownBugs, End{Interrupted: true}
	}
	if e.Accepted != nil {
		r.accepted = e.Accepted
	}
	if e.End != nil {
		r.end, r.took = *e.End, e.End.Took
	}
	if e.Repeat != "" {
		r.forget(e.Repeat)
	}
	for _, c := range e.Cases {
		r.learnCase(c)
	}
	r.searched = max(r.searched, e.At)
	r.took = max(r.took, r.searched)
	r.required = lacking(e.Waives, append(r.required, lacking(r.required, e.Requires)...))
	for _, row := range e.Rows {
		r.rows = replaced(r.rows, row, func(old verdict.Row) bool { return old.Name == row.Name })
	}
	if f := e.Finding; f != nil {
		r.learnFinding(*f)
	}
	if e.Logs != nil {
		r.baseline.add(1, e.Logs.Patterns)
	}
}

// replaced replaces the first element that fits, or else appends.
func replaced[T any](all []T, element T, fits func(T) bool) []T {
	i := slices.IndexFunc(all, fits)
	if i < 0 {
		return append(all, element)
	}
	all[i] = element
	return all
}

func (r *Record) learnCase(c Case) {
	if c.ID != "" {
		r.cases = replaced(r.cases, c, func(old Case) bool { return old.ID == c.ID })
		return
	}
	if len(r.cases) > 0 { // a hunt has thousands of equal crash states
		last := &r.cases[len(r.cases)-1]
		count := last.More + 1 + c.More
		alike := c
		alike.More = last.More
		if reflect.DeepEqual(*last, alike) {
			last.More = count
			return
		}
	}
	r.cases = append(r.cases, c)
}

func (r *Record) forget(search string) {
	r.cases = slices.DeleteFunc(r.cases, func(c Case) bool { return c.Search == search && len(c.Shown) == 0 })
	for i := range r.cases {
		if r.cases[i].Search == search {
			r.cases[i].ID = ""
		}
	}
}

// learnFinding keeps the address of a finding, by which its examination knows it.
func (r *Record) learnFinding(f Finding) {
	i := slices.IndexFunc(r.findings, func(old *Finding) bool { return old.Folder == f.Folder })
	if i < 0 {
		r.findings = append(r.findings, &f)
		return
	}
	*r.findings[i] = f
}

// Adopt adds the record of another hunt of the same subject, which is in the folder dir.
func (r *Record) Adopt(other *Record, dir string) {
	for _, c := range other.cases {
		c.ID = ""
		r.learnCase(c)
	}
	for _, f := range other.findings {
		moved := *f
		moved.Folder = filepath.Join(dir, f.Folder)
		r.learnFinding(moved)
	}
	for _, a := range other.accepted {
		r.accepted = replaced(r.accepted, a, func(old Accepted) bool { return reflect.DeepEqual(a, old) })
	}
	r.Learn(Entry{Requires: other.required, Rows: other.rows})
	r.baseline.add(other.baseline.runs, slices.Collect(maps.Keys(other.baseline.patterns)))
	r.ignoreKnownBugs = r.ignoreKnownBugs || other.ignoreKnownBugs
	r.searched, r.took = r.searched+other.searched, r.took+other.took
	r.end.Interrupted = r.end.Interrupted || other.end.Interrupted
	if r.end.Failure == "" {
		r.end.Failure, r.end.FailureCode = other.end.Failure, other.end.FailureCode
	}
}

// Subject returns the system with its version.
func (h Header) Subject() string { return strings.TrimSpace(h.System + " " + h.Version) }

// Searched returns how long the searches have taken, without the examination of the findings.
func (r *Record) Searched() time.Duration { return r.searched }

// All returns every run that was kept as a finding or a variant. The caller must not change them.
func (r *Record) All() []*Finding { return r.findings }

// Required returns the faults that must take effect for a valid verdict.
func (r *Record) Required() []string { return slices.Clone(r.required) }

// Missing returns the required faults that have not yet taken effect in a decided case.
func (r *Record) Missing() []string {
	l := verdict.Ledger{Faults: r.required}
	for _, c := range r.cases {
		l.Cases = append(l.Cases, c.Case)
	}
	return l.AbsentFaults()
}
