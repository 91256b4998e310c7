// Package coverage decides whether a run exercised the system enough to find a bug. A test finds
// nothing if all of its operations fail or its faults never take effect. The verdict is valid or
// unknown, never invalid. If it is unknown, the result says what was missing and how to get it.
package coverage

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage/advice"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/uses"
	"github.com/faultline-dev/faultline/history"
)

// Versions of the rules. A stored run is checked by the rules under which it was recorded, because
// its workload could not know later ones. To change a rule, add a version, let Current return it, and
// apply the change only if measure.since reports this version.
const (
	// First requires successes of each kind and during each fault, and a final read at each node.
	First = 1
	// perKind also requires successes of each kind during and after faults, overlapping operations,
	// and a final read of all data.
	perKind = 2
	// leases also requires that pause:clients ends a lease.
	leases = 3
	// rivals also requires that a client asks for the lock of a paused holder after its lease.
	rivals = 4
	// restarts also requires that a lock is held across a restart in which the servers may lose it.
	restarts = 5
	// substantial also requires more than a handful of successes during faults. It applies the rule of restarts to
	// the scenarios of a built-in lock, and to servers whose settings promise to keep their data.
	substantial = 6
)

// Current returns the version under which runs are recorded.
func Current() int { return substantial }

// Options specify what a run must have exercised. They are stored in test.json.
type Options struct {
	// Version is the version of the rules; 0 means Current().
	Version int `json:"version,omitempty"`
	// Faults lists the faults that must have taken effect. A name with a variant, such as
	// partition:leader, requires this variant. "none" requires nothing.
	Faults []string `json:"faults,omitempty"`
	// Kinds lists the kinds of operations that must have succeeded; nil means all kinds in the
	// history. A transaction that writes nothing counts as "read".
	Kinds []string `json:"kinds,omitempty"`
	// MinOK is the required number of successful operations of each kind, 20 by default. MinShare
	// is the required success rate, 0.05 by default. It does not apply to operations for which
	// clients compete, such as acquire. Negative values disable these rules.
	MinOK    int     `json:"min_ok,omitempty"`
	MinShare float64 `json:"min_share,omitempty"`
	// MinOverlap is the required number of operations that overlap with an operation of another
	// client, 10 by default. A negative value disables the rule.
	MinOverlap int `json:"min_overlap,omitempty"`
	// ShortHolds disables the rule that a lock is held across a restart. Hunts and faultlinetc.Run set it, because they
	// test that in a run of its own, with the RestartScenario.
	ShortHolds bool `json:"short_holds,omitempty"`
	// Declared is set for a client program's own workload. The names of its operations then mean nothing.
	Declared *Declared `json:"declared,omitempty"`
	// Nodes lists the nodes that must answer a read of every written key at the end of the run. By
	// default, these are the nodes in the history.
	Nodes []string `json:"-"`
	// Backends lists the nodes of each service that clients reach only through Nodes. A fault that
	// hits half of such a service may stop the system, like one that hits half of Nodes.
	Backends [][]string `json:"-"`
	// Refusing lists the nodes that refused reads while the cluster was healthy. They need no final read if the whole
	// history agrees with that.
	Refusing []string `json:"-"`
	// Forwarding lists the nodes whose answers may come from another node's copy. Compared is set if the nodes' own
	// copies were compared outside the history.
	Forwarding []string `json:"-"`
	Compared   bool     `json:"-"`
	// Chances are further operations of which a run needs MinOK, and at least one.
	Chances []Chance `json:"-"`
	// LossyRestart and LossyPowerCut are set if the settings of the servers allow the loss of a lock in such a fault.
	LossyRestart  bool `json:"-"`
	LossyPowerCut bool `json:"-"`
	// Fenced is set for a lock with fencing tokens, which allows a second holder.
	Fenced bool `json:"-"`
	// BuiltInLock is set if faultline's own client takes the locks, on nodes that faultline has started.
	BuiltInLock bool `json:"-"`
	// Failover is how long the system may be unavailable after it has lost its leader, or 0 if that is unknown.
	Failover time.Duration `json:"-"`
	// FinalField is where the user names the reads of Declared.Final, if that is not the field of a client program.
	FinalField string `json:"-"`
	// RateLimited says that the run's rate kept the clients from working faster. It affects only the advice.
	RateLimited bool `json:"-"`
}

// Declared is what a client program says about the operations of its own workload.
type Declared struct {
	// Reads lists the operations that change nothing. Final is set if some of them read each key at the end.
	Reads []string `json:"reads,omitempty"`
	Final bool     `json:"final,omitempty"`
}

// Chance counts operations that could have shown a violation of the run's consistency model.
type Chance struct {
	What  string // such as "reads return a write of another client"
	Count int
}

const (
	defaultMinOK      = 20
	defaultMinShare   = 0.05
	defaultMinOverlap = 10
)

// Enough returns the required number of successful operations of each kind.
func (o Options) Enough() int { return cmp.Or(o.MinOK, defaultMinOK) }

// isRead reports whether operations of kind f only read.
func isRead(f string) bool { return f == uses.Read || f == "get" || f == "contains" || f == "load" }

// reads is like isRead, unless the workload has its own operations.
func (o Options) reads(f string) bool {
	if o.Declared != nil {
		return slices.Contains(o.Declared.Reads, f)
	}
	return isRead(f)
}

// isCompeting reports whether operations of kind f fail if another client is faster, such as
// acquire. How many of them succeed depends on the number of clients, not on the system.
func isCompeting(f string) bool { return f == "acquire" || f == "cas" || f == uses.Txn }

// byHolder reports whether operations of kind f require holding a lock. Such operations can be rare
// during a fault, so their kinds are counted together.
func byHolder(f string) bool { return f == "release" || f == "update" }

// Rule is a requirement, with the measured value.
type Rule struct {
	Rule string `json:"rule"`
	Got  string `json:"got"`
	Met  bool   `json:"met"`
	// Missing explains what was missing if the rule is not met.
	Missing string `json:"missing,omitempty"`
	// Kind identifies the rules that other code asks for. It is "" for the others.
	Kind string `json:"kind,omitempty"`
}

// Kinds of rules.
const (
	// DuringFaults requires that operations succeed while faults are active.
	DuringFaults = "during-faults"
	// EndOfLog requires that a consumer at every node reads the log to its end.
	EndOfLog = "end-of-log"
)

// Detail lists all rules, and what is missing.
type Detail struct {
	Enough  bool     `json:"enough"`
	Missing []string `json:"missing,omitempty"`
	Rules   []Rule   `json:"rules,omitempty"`
	// Newer says what the newest rules would add, if the run was checked by older ones.
	Newer string `json:"newer,omitempty"`
	// Uncompared lists the nodes that did not themselves answer a final read of every written key, so
	// that the run does not show whether they converged.
	Uncompared []string `json:"uncompared,omitempty"`
}

// Lacks reports whether a rule of this kind is not met.
func (d Detail) Lacks(kind string) bool {
	return slices.ContainsFunc(d.Rules, func(r Rule) bool { return r.Kind == kind && !r.Met })
}

// Together combines the rules of two runs of the same test. A rule is met if one of the runs met
// it. Together may modify its first argument.
func Together(all, more []Rule) []Rule {
	at := map[string]int{}
	for i, r := range all {
		at[r.Rule] = i
	}
	for _, r := range more {
		i, known := at[r.Rule]
		switch {
		case !known:
			at[r.Rule] = len(all)
			all = append(all, r)
		case r.Met:
			all[i] = r
		}
	}
	return all
}

// Missing returns the explanation of each unmet rule.
func Missing(rules []Rule) (missing []string) {
	for _, r := range rules {
		if !r.Met {
			missing = append(missing, r.Missing)
		}
	}
	return missing
}

// New returns the coverage checker. It is named "power" for compatibility with existing
// results.json files.
func New(o Options) checker.Checker {
	o.Version, o.MinOK = cmp.Or(o.Version, Current()), o.Enough()
	o.MinShare = cmp.Or(o.MinShare, defaultMinShare)
	o.MinOverlap = cmp.Or(o.MinOverlap, defaultMinOverlap)
	return checker.Func("power", func(ctx context.Context, h *history.History) checker.Result {
		if o.Nodes == nil {
			o.Nodes = slices.DeleteFunc(slices.Clone(h.Nodes()), func(n string) bool { return n == "" })
		}
		m := measure{stop: ctx.Err, o: o, h: h, uses: uses.Of(h, o.reads), spans: faults.Spans(h), d: Detail{Enough: true}}
		newest := m
		m.all()
		if m.d.Enough && !m.since(Current()) {
			m.d.Newer = newest.newer()
		}
		r := checker.Result{Verdict: checker.Valid, Ops: h.Len(), Detail: m.d}
		if !m.d.Enough {
			r.Verdict, r.Reason = checker.Unknown, strings.Join(m.d.Missing, "; ")
		} else if m.d.Uncompared != nil && o.Declared == nil {
			r.Notes = []string{m.uncomparedNote()}
		} else if o.Declared != nil && !o.Declared.Final {
			r.Notes = []string{"no operation reads each key at the end of the run, so data that were lost after the last " +
				"operation on their key can go unnoticed; name such reads in " + cmp.Or(o.FinalField, `"final"`)}
		}
		r.Notes = append(r.Notes, m.notes...)
		if ctx.Err() != nil {
			return checker.Result{Reason: checker.TimeLimit}
		}
		return r
	})
}

type measure struct {
	stop  func() error // returns an error when the time limit is reached; then the rules are incomplete
	o     Options
	h     *history.History
	uses  uses.Table
	spans []faults.Span
	d     Detail
	notes []string // on what the verdict does not cover
}

// longer returns the remedy for a run with too few operations of some sort.
func (m *measure) longer(alternatives ...string) string {
	if m.stop() != nil {
		return ""
	}
	return advice.Longer(m.h, alternatives...)
}

// more returns the remedy for a run in which too few operations were invoked.
func (m *measure) more() string {
	if m.o.RateLimited {
		return advice.HigherRate + " or a longer --time"
	}
	return "use a longer --time"
}

// since reports whether the rules of a version apply.
func (m *measure) since(version int) bool { return m.o.Version >= version }

// newer returns a sentence with the newest rules that the run does not meet, or "" if it meets all.
func (m *measure) newer() string {
	m.o.Version = Current()
	m.all()
	var unmet []string
	for _, r := range m.d.Rules {
		if !r.Met {
			unmet = append(unmet, r.Rule)
		}
	}
	if unmet == nil {
		return ""
	}
	return checker.Short("this run was recorded under older coverage rules; the newest also require: " + strings.Join(unmet, "; "))
}

func (m *measure) rule(met bool, rule, got, missing string) {
	m.ruleOfKind("", met, rule, got, missing)
}

func (m *measure) ruleOfKind(kind string, met bool, rule, got, missing string) {
	r := Rule{Rule: checker.Short(rule), Got: checker.Short(got), Met: met, Kind: kind}
	if !met {
		missing = checker.Short(missing)
		r.Missing = missing
		m.d.Enough = false
		m.d.Missing = append(m.d.Missing, missing)
	}
	m.d.Rules = append(m.d.Rules, r)
}

func (m *measure) all() {
	if m.h.Len() == 0 {
		m.rule(false, "there are operations", "none", "there were no operations")
	}
	m.understood()
	for _, kind := range m.kinds() {
		if m.stop() != nil {
			return
		}
		m.successes(kind)
	}
	m.faults()
	for _, c := range m.o.Chances {
		least := max(1, m.o.MinOK)
		m.rule(c.Count >= least, fmt.Sprintf("at least %d %s", least, c.What), strconv.Itoa(c.Count),
			fmt.Sprintf("only %d %s, but the level needs %d: %s", c.Count, c.What, least, m.longer(advice.FewerKeys(m.h))))
	}
	if !m.since(perKind) {
		if slices.ContainsFunc(m.h.Fs(), isRead) {
			m.overwritten()
			m.answering()
		}
		return
	}
	if m.o.Declared != nil {
		m.declared()
		return
	}
	if slices.Contains(m.h.Fs(), "acquire") {
		m.contention()
		m.expired()
		m.heldAcrossRestart("", longerHolds)
	} else {
		m.overlap()
	}
	if m.uses.Txns != nil || slices.ContainsFunc(m.h.Fs(), isRead) {
		m.overwritten()
		m.finals()
	}
	if slices.Contains(m.h.Fs(), "contains") && !slices.Contains(m.h.Fs(), uses.Read) {
		m.lookedUp()
	}
	if slices.Contains(m.h.Fs(), "enqueue") {
		m.emptied()
	}
	if slices.Contains(m.h.Fs(), history.MopPoll) {
		m.caughtUp()
	}
}

// declared has the further rules for a client program's own workload.
func (m *measure) declared() {
	m.overlap()
	if m.o.Declared.Final {
		m.overwritten()
		m.finals()
	}
}

func (m *measure) kinds() []string {
	if m.o.Kinds != nil {
		return m.o.Kinds
	}
	// In old histories of locks, "lost" records that a holder noticed the end of its lease.
	return slices.DeleteFunc(slices.Clone(m.h.Fs()), func(f string) bool { return f == "lost" && slices.Contains(m.h.Fs(), "acquire") })
}

// count returns how many operations of a kind were invoked in [from, until), and how many of those
// eventually succeeded. An empty kind matches all. A legitimate rejection, such as a
// compare-and-set that saw a different value, counts as a success.
func (m *measure) count(kind string, from, until time.Duration) (served, tried int) {
	if m.stop() != nil {
		return 0, 0
	}
	first := sort.Search(m.h.Len(), func(i int) bool { return m.h.Invoke(i) >= from })
	for i := first; i < m.h.Len() && m.h.Invoke(i) < until; i++ {
		if kind != "" && m.uses.Kind(i) != kind {
			continue
		}
		tried++
		if m.h.Type(i) == history.OK || m.h.Observed(i) != history.None {
			served++
		}
	}
	return served, tried
}

// waited reports whether some operation was in progress during the whole period [from, until), such
// as an acquire that waits for a lock.
func (m *measure) waited(from, until time.Duration) bool {
	for i := 0; i < m.h.Len() && m.h.Invoke(i) < from; i++ {
		if done := m.h.Done(i); done >= until && done < history.Forever {
			return true
		}
	}
	return false
}

// successes requires that enough operations of a kind succeeded, and at least one after the last
// fault.
func (m *measure) successes(kind string) {
	ok, tried := 0, 0
	for i := range m.h.Len() {
		if m.uses.Kind(i) == kind {
			tried++
			if m.h.Type(i) == history.OK {
				ok++
			}
		}
	}
	got := fmt.Sprintf("%d of %d", ok, tried)
	stalled := advice.Stalled(m.h, kind, func(i int) bool { return m.uses.Kind(i) == kind })
	if m.o.MinOK > 0 {
		remedy := cmp.Or(stalled, m.more())
		missing := fmt.Sprintf("%d %s operations succeeded, %d are required: %s", ok, kind, m.o.MinOK, remedy)
		if ok == 1 {
			missing = strings.Replace(missing, "operations", "operation", 1)
		}
		if tried == 0 {
			missing = fmt.Sprintf("no %s operation was invoked: %s", kind, m.longer())
		} else if ok == 0 {
			missing = fmt.Sprintf("none of %d %s operations succeeded: see the errors returned to clients", tried, kind)
		}
		m.rule(ok >= m.o.MinOK, fmt.Sprintf("at least %d %s operations succeed", m.o.MinOK, kind), got, missing)
	}
	if share := float64(ok) / float64(max(1, tried)); m.o.MinShare > 0 && ok > 0 && (!isCompeting(kind) || !m.since(perKind)) {
		m.rule(share >= m.o.MinShare, fmt.Sprintf("at least %.3g %% of the %s operations succeed", 100*m.o.MinShare, kind), got, fmt.Sprintf(
			"%.1f %% of the %s operations succeeded, %.3g %% are required: see the errors returned to clients, or set --opt min-share", 100*share, kind, 100*m.o.MinShare))
	}
	if last := m.reverted(); last > 0 && m.since(perKind) {
		ok, tried = m.count(kind, last, history.Forever)
		remedy := "run longer"
		if stalled != "" {
			remedy = advice.SeeErrors
		}
		m.rule(ok > 0, kind+" operations succeed again after the last fault", fmt.Sprintf("%d of %d", ok, tried), fmt.Sprintf(
			"no %s operation succeeded after the last fault was reverted (of %d invoked): %s", kind, tried, remedy))
	}
}
