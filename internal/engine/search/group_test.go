package search

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/facts/guarantee"
	"github.com/faultline-dev/faultline/internal/verdict"
)

// show adds a case with some occurrences, and returns the number of runs that it keeps.
func (r *Record) show(all ...Occurrence) int {
	c := Case{Case: verdict.Case{Outcome: verdict.Violated}, Shown: all}
	novel, companions := r.novel(c)
	for i, o := range novel {
		f := o.Observed()
		f.Folder, f.Companions = fmt.Sprint(len(r.findings)), companions[i]
		r.learnFinding(f)
	}
	r.learnCase(c)
	return len(novel)
}

func TestEachRequestIsACauseOfItsOwn(t *testing.T) {
	shown := func(trigger string, faults ...string) Occurrence {
		return Occurrence{Anomaly: "replica-mismatch", Form: trigger, Trigger: trigger, Faults: faults}
	}
	var r Record
	if n := r.show(shown("READ: count"), shown("READ: owner"), shown("CLAIM: count")); n != 3 {
		t.Errorf("one run with three triggers is kept %d times", n)
	}
	if n := r.show(shown("READ: count", CrashKind), shown("count"), shown("ADD: expiry")); n != 1 {
		t.Errorf("a run with one new trigger is kept %d times", n)
	}
	_, findings := r.Ledger("")
	if len(findings) != 3 || !slices.Contains(findings[0].Forms, "replica-mismatch (READ: owner)") {
		t.Errorf("got %+v", findings)
	}
	r.accepted = []Accepted{{Signature: r.findings[0].Signature}}
	if r.Bugs() != 3 {
		t.Error("an entry must accept its own trigger, and no other damage of the same request")
	}
}

func TestABugWithoutFaultsExplainsNoLossInAPowerCut(t *testing.T) {
	var r Record
	r.show(Occurrence{Anomaly: "lost-write"})
	r.show(Occurrence{Anomaly: "lost-write", Faults: []string{silenceKind}})
	if r.Bugs() != 1 {
		t.Errorf("a partition makes %d causes of one anomaly", r.Bugs())
	}
	r.show(Occurrence{Anomaly: "lost-write", Faults: WithImplied(powerCutKind)})
	if r.Bugs() != 2 {
		t.Errorf("got %d causes", r.Bugs())
	}
}

func TestTwoBugsOfAProgramStayApart(t *testing.T) {
	twoHolders := func(broken, operation string) Occurrence {
		return Occurrence{Anomaly: "double-hold", Guarantee: broken, Operation: operation}
	}
	var r Record
	r.show(twoHolders(guarantee.WithinLease, "release"))
	r.show(twoHolders(guarantee.InRestart, "release"))
	r.show(twoHolders(guarantee.WithinLease, "acquire"))
	r.show(Occurrence{Anomaly: "double-hold", Guarantee: guarantee.PausedHolder, Limitation: guarantee.LeaseEnd})
	if groups := r.groups(); len(groups) != 3 || r.Bugs() != 2 {
		t.Errorf("%d causes, and %d bugs", len(groups), r.Bugs())
	}
}

// Whatever has shown, the file that a hunt writes accepts all of it, and leaves no violation without a finding.
func TestTheKnownFileAcceptsItsHunt(t *testing.T) {
	menu := []Occurrence{
		{Anomaly: "lost"},
		{Anomaly: "lost-write"},
		{Anomaly: "phantom"},
		{Anomaly: "stale-read"},
		{Anomaly: "no-recovery", Message: "no snapshot"},
		{Anomaly: "aborted-read", Bug: "store#1"},
		{Anomaly: "diverged", Bug: "store#1"},
		{Anomaly: "replica-mismatch", Form: "SET: value", Trigger: "SET: value"},
		{Anomaly: "replica-mismatch", Form: "SET: expiry", Trigger: "SET: expiry"},
		{Anomaly: "double-hold", Limitation: guarantee.Failover},
		{Anomaly: "stuck-lock", Guarantee: guarantee.FreeAgain, Operation: "acquire"},
	}
	faults := [][]string{nil, {CrashKind}, {silenceKind}, WithImplied(powerCutKind)}
	file := filepath.Join(t.TempDir(), KnownFile)
	for seed := range uint64(500) {
		rng := rand.New(rand.NewPCG(seed, 0))
		var r Record
		for range 1 + rng.IntN(5) {
			var shown []Occurrence
			before := faults[rng.IntN(len(faults))]
			for _, i := range rng.Perm(len(menu))[:1+rng.IntN(3)] {
				o := menu[i]
				o.Faults = before
				shown = append(shown, o)
			}
			r.show(shown...)
		}
		err := os.WriteFile(file, r.KnownEntries(), 0o600)
		if err == nil {
			r.accepted, err = ReadAccepted(file, nil)
		}
		ledger, _ := r.Ledger("")
		if c := verdict.Conclude(ledger); err != nil || c.ExitCode != 0 {
			t.Fatalf("seed %d: %s, %v\n%s\n%+v", seed, c.Headline, err, r.KnownEntries(), r.cases)
		}
	}
}

func TestWhatNeitherFileSystemLeavesIsLastAndNotInTheHeadline(t *testing.T) {
	var r Record
	r.show(Occurrence{Anomaly: "no-recovery", Message: "no manifest", Faults: WithImplied(POSIXKind)})
	l, _ := r.Ledger("")
	if c := verdict.Conclude(l); c.ExitCode != 1 || !strings.Contains(c.Headline, "no findings on ext4 or XFS") {
		t.Errorf("got %+v", c)
	}
	r.show(Occurrence{Anomaly: "no-recovery", Message: "half a record", Faults: WithImplied(tornKind)})
	r.findings[1].PowerCutsNeed = "posix"
	r.show(Occurrence{Anomaly: "lost-write", Faults: WithImplied(XFSKind)})
	l, findings := r.Ledger("")
	if len(findings) != 3 || findings[0].Anomaly != "lost-write" {
		t.Errorf("got %+v", findings)
	}
	if c := verdict.Conclude(l); !strings.Contains(c.Headline, ": 1 bug in") || strings.Contains(c.Headline, "POSIX") {
		t.Errorf("got %q", c.Headline)
	}
}
