package search

import (
	"cmp"
	"path/filepath"
	"slices"

	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/internal/facts/evidence"
	"github.com/faultline-dev/faultline/internal/verdict"
)

// Ledger returns what the conclusion depends on, and one finding for each cause, the worst first. dir is the
// hunt's folder. The ID of a finding in the ledger is its Folder.
func (r *Record) Ledger(dir string) (verdict.Ledger, []Finding) {
	l := verdict.Ledger{
		Subject: Tested(r.Test.Client, r.Subject()), Program: r.Test.Client != "",
		Faults: r.required, Rows: r.rows, Took: r.took,
		Interrupted: r.end.Interrupted, Failure: r.end.Failure, FailureCode: r.end.FailureCode,
	}
	groups := r.groups()
	findings := make([]Finding, len(groups))
	for i, g := range groups {
		findings[i] = r.present(g, dir)
		findings[i].Runs = 0
	}
	for _, c := range r.cases {
		counted := map[int]bool{}
		for _, o := range c.Shown {
			v := verdict.Violation{Rows: o.Rows}
			if i := r.causeOf(groups, o, c); i >= 0 {
				v.Finding, counted[i] = findings[i].Folder, true
				findings[i].addForm(o)
			}
			c.Violations = append(c.Violations, v)
		}
		for i := range counted {
			findings[i].Runs += 1 + c.More
		}
		l.Cases = append(l.Cases, c.Case)
	}
	for i := range findings {
		findings[i].Runs = max(1, findings[i].Runs)
	}
	r.sortWorstFirst(findings, dir)
	for _, f := range findings {
		l.Findings = append(l.Findings, f.entry())
	}
	return l, findings
}

// entry returns the finding as the ledger has it.
func (f Finding) entry() verdict.Finding {
	return verdict.Finding{
		ID: f.Folder, Class: f.Class, Forbidden: !f.Allowed, Accepted: f.Status == StatusAccepted,
		OnlyPOSIX: !f.OnRealDisks(),
	}
}

// Fails reports whether a finding of a summary makes its hunt invalid.
func (f Finding) Fails() bool { return f.entry().Fails() }

// causeOf returns the group to which an occurrence in a case belongs, or -1.
func (r *Record) causeOf(groups []group, o Occurrence, c Case) int {
	if i := r.explaining(groups, o.Observed()); i >= 0 {
		return i
	}
	if i := slices.IndexFunc(groups, func(g group) bool { return g.accompaniedBy(o, c) }); i >= 0 {
		return i
	}
	// Its run was not kept, because it looked like a finding at the time. Replays may have narrowed that since.
	return slices.IndexFunc(groups, func(g group) bool {
		return slices.ContainsFunc(g.members(), func(f *Finding) bool { return f.Is(o) })
	})
}

// sortWorstFirst orders findings by whether ext4 or XFS can show them, by whether they fail the hunt, by their
// class, and by their damage.
func (r *Record) sortWorstFirst(findings []Finding, dir string) {
	position := func(f Finding) int {
		return slices.IndexFunc(r.findings, func(o *Finding) bool { return filepath.Join(dir, o.Folder) == f.Folder })
	}
	slices.SortFunc(findings, func(a, b Finding) int {
		return cmp.Or(
			trueFirst(a.OnRealDisks(), b.OnRealDisks()),
			trueFirst(a.Fails(), b.Fails()),
			anomaly.CompareClasses(a.Class, b.Class),
			trueFirst(a.Signature.Symptom == failedServer, b.Signature.Symptom == failedServer),
			cmp.Compare(position(a), position(b)),
		)
	})
}

// failedServer is the symptom of a server that crashes or does not start again.
const failedServer = "failed-server"

// disagreement is the symptom of nodes with different data or versions.
const disagreement = "disagreement"

// OnRealDisks is false if the finding's crash has left files that neither ext4 nor XFS can leave.
func (f Finding) OnRealDisks() bool {
	return !slices.Contains(f.Present, POSIXKind) && f.PowerCutsNeed != evidence.NeedsPOSIX
}

// Tested names what a hunt is about. With a client program, that is rarely the system.
func Tested(client, system string) string {
	if client == "" {
		return system
	}
	return client + " on " + system
}
