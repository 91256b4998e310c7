package search

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients/storeimage"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/search/policy"
	"github.com/faultline-dev/faultline/internal/run/contents"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// An Entry is a line of the journal that concerns the core. The searches add lines with other fields.
type Entry struct {
	Start *Header `json:"start,omitempty"`
	// Begin and End enclose each part of a hunt that was resumed. Accepted replaces all accepted findings.
	Begin    *Begin              `json:"begin,omitempty"`
	Accepted []findings.Accepted `json:"accepted,omitzero"`
	End      *End                `json:"end,omitempty"`
	// Contents adds to the digests of what is tested.
	Contents contents.Digests `json:"contents,omitzero"`
	// Cases were recorded at the time At of the hunt.
	Cases []findings.Case `json:"cases,omitempty"`
	At    time.Duration   `json:"at_ns,omitempty"`
	// Limits are those of the run of a case.
	Limits render.Tally `json:"limits,omitempty"`
	// Repeat names a search that begins anew; see findings.Book.BeginPass.
	Repeat string `json:"repeat,omitempty"`
	// Requires lists faults that must take effect, and Waives those that have proved impossible.
	Requires []string `json:"requires,omitempty"`
	Waives   []string `json:"waives,omitempty"`
	// Rows adds rows to the tables, or replaces those with the same names.
	Rows []verdict.Row `json:"rows,omitempty"`
	// Finding is the newest state of a finding.
	Finding *findings.Finding `json:"finding,omitempty"`
	Logs    *validLogs        `json:"logs,omitempty"`
	// Omits says why some searches get no turns; see Core.Omit.
	Omits map[string]string `json:"omits,omitempty"`
	// Turn is a turn that has ended.
	Turn *policy.Turn `json:"turn,omitempty"`
	// Preflight is what the experiments before this part of the hunt have shown.
	Preflight *rundir.Preflight `json:"preflight,omitempty"`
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

// A Record is all that the core knows about a hunt. It follows from the entries of the journal alone.
type Record struct {
	// Preflight is nil unless the hunt has had one.
	Preflight *rundir.Preflight
	Header
	findings.Book
	// Turns are those that have ended, in that order.
	Turns []policy.Turn
	// Omitted says why a search has had no turns, or no more.
	Omitted map[string]string
	// Limits sums up those of all runs, most of whose folders are gone.
	Limits render.Tally

	required []string
	rows     []verdict.Row
	baseline baseline
	contents contents.Digests // nil in the hunts of older releases

	end            End
	searched, took time.Duration
}

// Learn applies an entry of the journal.
func (r *Record) Learn(e Entry) {
	if e.Start != nil {
		r.Header = *e.Start
	}
	if e.Begin != nil { // without an End, the hunt is in progress or was killed
		r.IgnoreKnownBugs(e.Begin.IgnoreKnownBugs)
		r.end = End{Interrupted: true}
	}
	if e.Accepted != nil {
		r.Accept(e.Accepted)
	}
	if e.End != nil {
		r.end, r.took = *e.End, e.End.Took
	}
	if r.contents == nil {
		r.contents = maps.Clone(e.Contents)
	}
	maps.Copy(r.contents, e.Contents)
	r.Preflight = cmp.Or(e.Preflight, r.Preflight)
	if e.Repeat != "" {
		r.BeginPass(e.Repeat)
	}
	for _, c := range e.Cases {
		r.AddCase(c)
	}
	r.searched, r.Limits = max(r.searched, e.At), r.Limits.With(e.Limits)
	r.took = max(r.took, r.searched)
	r.required = lists.Lacking(e.Waives, append(r.required, lists.Lacking(r.required, e.Requires)...))
	for _, row := range e.Rows {
		r.rows = replaced(r.rows, row, func(old verdict.Row) bool { return old.Name == row.Name })
	}
	if f := e.Finding; f != nil {
		r.Keep(*f)
	}
	if r.Omitted == nil {
		r.Omitted = maps.Clone(e.Omits)
	}
	maps.Copy(r.Omitted, e.Omits)
	if e.Turn != nil {
		r.Turns = append(r.Turns, *e.Turn)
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

// Adopt adds the record of another hunt of the same subject, which is in the folder dir.
func (r *Record) Adopt(other *Record, dir string) {
	r.Merge(&other.Book, dir)
	r.Learn(Entry{Requires: other.required, Rows: other.rows, Preflight: other.Preflight, Limits: other.Limits})
	r.baseline.add(other.baseline.runs, slices.Collect(maps.Keys(other.baseline.patterns)))
	r.Turns = append(r.Turns, other.Turns...)
	r.searched, r.took = r.searched+other.searched, r.took+other.took
	r.end.Interrupted = r.end.Interrupted || other.end.Interrupted
	if r.end.Failure == "" {
		r.end.Failure, r.end.FailureCode = other.end.Failure, other.end.FailureCode
	}
}

// Subject returns the system with its version.
func (h Header) Subject() string {
	return strings.TrimSpace(h.System+" "+h.Version) + storeimage.Mark(h.Test.Image, h.Test.Binary)
}

// Searched returns how long the searches have taken, without the examination of the findings.
func (r *Record) Searched() time.Duration { return r.searched }

// Required returns the faults that must take effect for a valid verdict.
func (r *Record) Required() []string { return slices.Clone(r.required) }

// Missing returns the required faults that have not yet taken effect in a decided case.
func (r *Record) Missing() []string {
	l := verdict.Ledger{Faults: r.required}
	for _, c := range r.Cases() {
		l.Cases = append(l.Cases, c.Case)
	}
	return l.AbsentFaults()
}

// Tested names what a hunt is about. With a client program, that is rarely the system.
func Tested(client, system string) string {
	if client == "" {
		return system
	}
	return client + " on " + system
}

// Announce returns the line of progress for a finding that a case has just added.
func (r *Record) Announce(f findings.Finding) string {
	what := verdict.ClassNoun(f.Class, r.Test.Client != "")
	isFirst := strings.HasPrefix(filepath.Base(f.Folder), fmt.Sprint(findings.NumberOf(f), "-"))
	if lead := r.LeadOf(f); lead != nil {
		what = "variant of " + filepath.Base(lead.Folder)
	} else if variants := r.VariantsOf(f); len(variants) > 0 && !isFirst {
		what = "simpler run of " + filepath.Base(variants[0].Folder)
	} else if _, accepted := r.Acceptance(f); accepted {
		what = "accepted " + what
	}
	text := f.Explain
	if f.Scenario != nil {
		text = f.Scenario.Text
	}
	return fmt.Sprintf("%s, %s: %s", what, filepath.Base(f.Folder), text)
}

// Ledger completes that of the book with the subject, the required faults, the rows and the end of the hunt.
func (r *Record) Ledger(dir string) (verdict.Ledger, []findings.Finding) {
	l, found := r.Book.Ledger(dir)
	l.Subject, l.Program = Tested(r.Test.Client, r.Subject()), r.Test.Client != ""
	l.Faults, l.Rows, l.Took = r.required, r.rows, r.took
	l.Interrupted, l.Failure, l.FailureCode = r.end.Interrupted, r.end.Failure, r.end.FailureCode
	for i, f := range found {
		found[i] = r.baseline.annotate(f)
	}
	return l, found
}

// Rows returns the rows of the tables so far.
func (r *Record) Rows() []verdict.Row { return r.rows }
