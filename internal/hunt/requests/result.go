package requests

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/sequence"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// resultOf returns what the run of a case has shown.
func (s *programSearch) resultOf(a *attempt) (search.Result, error) {
	folder, err := rundir.Open(a.Folder)
	if err != nil {
		return search.Result{}, err
	}
	c := search.CaseOf(Name, a.Outcome, nil)
	c.ID, c.Faults = a.id, nil
	if fault := a.mainFault(); fault != "" {
		c.Faults = []string{fault}
	}
	if c.Why != "" {
		c.Why = search.OneLine(fmt.Sprintf("%v: %s", a.faultCase, c.Why))
	}
	if c.Shown, err = s.describe(a, folder, c.Shown); err != nil {
		return search.Result{}, err
	}
	for _, o := range a.unrepeated {
		c = findings.WithUnrepeated(c, s.placed(o, a))
	}
	c.Tests = s.tests(a)
	if a.basic() {
		a.account(&c.Case)
	}
	if slices.ContainsFunc(c.Shown, outlastsLease) { // whatever its fault was, it was in that situation too
		c.Tests = append(c.Tests, s.stalled())
	}
	if s.isCache() {
		h, err := folder.History()
		if err != nil {
			return search.Result{}, err
		}
		a.Stale = max(a.Stale, staleness(h))
	}
	r := search.Result{Case: c, Run: a.Outcome, KeepFolder: true}
	if a.shortTimeouts && slices.ContainsFunc(c.Shown, needsLongWait) {
		a.needsProof = slices.ContainsFunc(c.Shown, s.isAnotherStuckLock)
		r = s.unproven(r)
	}
	return r, nil
}

// account says what the verdict needs of a basic case. The requests of a waiting client vary from run to
// run. So if the request of a fault does not come, the same fault at another request of that operation can
// stand in for it.
func (a *attempt) account(c *verdict.Case) {
	parts := a.parts()
	switch {
	case c.Outcome.Decided():
		c.Required, c.Covers = true, parts
	case a.unreached() && len(parts) > 0:
		c.Gaps = []verdict.Gap{{Part: parts[0], Why: c.Why}}
	default:
		c.Required = true
	}
}

// parts names what the single fault of a case tests, the most specific first. No other case can stand in for a hold
// across a restart.
func (c faultCase) parts() []string {
	if c.faultless() || c.scenario.Restarts {
		return nil
	}
	if len(c.injections) == 0 || c.servers != "" {
		return []string{c.mainFault()}
	}
	fault, op := "the fault "+c.injections[0].fault, c.injections[0].message.Op
	if op == "" || op == nemesis.InBackground {
		return []string{fault, c.mainFault()}
	}
	return []string{fault + " in " + op, fault, c.mainFault()}
}

// placed returns an occurrence with its case and its rows.
func (s *programSearch) placed(o findings.Occurrence, a *attempt) findings.Occurrence {
	o.Rows, o.Where = s.violated(o, a.situation(s.program)), a.String()
	if a.Renews && a.servers != "" && outlastsLease(o) { // the outage has stopped the renewals
		o.Rows = append(o.Rows, a.situation(s.program))
	}
	return o
}

// interrupted returns the bugs that a case had shown when it was stopped. The case itself stays pending.
// Operations that fail or stay unfinished are no bugs here, since the interruption itself causes that.
func (s *programSearch) interrupted(a *attempt) (r search.Result) {
	shown := a.unrepeated
	for _, o := range search.CaseOf(Name, a.Outcome, nil).Shown {
		if isCertainBug(o.Example) && !needsLongWait(o) {
			o.Sightings = findings.Once()
			shown = append(shown, o)
		}
	}
	for _, o := range shown {
		o = s.placed(o, a)
		o.Guarantee = "" // half a run does not show where the bug lies
		r.Case.Search, r.Case.Outcome = Name, verdict.Pending
		r.Case.Shown = append(r.Case.Shown, o)
	}
	return r
}

// unproven handles a run with short timeouts that looks like one more stuck lock or stale cache. It counts for
// the finding that has proved one, but is no proof itself.
func (s *programSearch) unproven(r search.Result) search.Result {
	s.core.Lock()
	defer s.core.Unlock()
	for i, o := range r.Case.Shown {
		proves := func(f *findings.Finding) bool { return f.Guarantee == o.Guarantee && f.Signature.Limitation == "" }
		proof := slices.IndexFunc(s.core.Record.All(), proves)
		if needsLongWait(o) && !isStuckByOperation(o) && proof >= 0 {
			r.Case.Shown[i].Operation = s.core.Record.All()[proof].Signature.Operation
		}
	}
	if s.core.Record.Novelty(r.Case) == search.Familiar {
		r.Run.Folder = ""
	}
	return r
}

// isAnotherStuckLock reports whether no finding explains a stuck lock, as when a fault in release has caused it
// and all findings are about acquire.
func (s *programSearch) isAnotherStuckLock(o findings.Occurrence) bool {
	s.core.Lock()
	defer s.core.Unlock()
	alone := findings.Case{Shown: []findings.Occurrence{o}}
	return isStuckByOperation(o) && s.core.Record.Novelty(alone) == search.NewCause
}

// isStuckByOperation reports whether a lock is stuck after a fault in acquire or release, which shows where the
// bug lies. A fault during a hold does not, since a broken connection can make the release fail.
func isStuckByOperation(o findings.Occurrence) bool {
	return o.Anomaly == locks.StuckLock && (o.Operation == locks.Acquire || o.Operation == locks.Release)
}

// needsLongWait reports whether only a long wait proves a bug.
func needsLongWait(o findings.Occurrence) bool {
	return o.Limitation == "" && (o.Guarantee == guarantee.FreeAgain || o.Guarantee == guarantee.StaleForEver)
}

// describe completes the occurrences of a scenario. Of those with one guarantee and class, the worst is enough.
func (s *programSearch) describe(a *attempt, folder *rundir.Folder, shown []findings.Occurrence) (all []findings.Occurrence, _ error) {
	if len(shown) == 0 {
		return nil, nil
	}
	t, err := folder.Test()
	if err != nil {
		return nil, err
	}
	for _, o := range shown {
		same := func(x findings.Occurrence) bool {
			return o.Guarantee != "" && x.Guarantee == o.Guarantee && x.Limitation == o.Limitation && x.Allowed == o.Allowed
		}
		if slices.ContainsFunc(all, same) {
			continue
		}
		o = s.placed(o, a)
		o.Scenario = &findings.Scenario{
			Text: a.String(), Request: a.suspect(o.Example.Time).Text, Needs: a.needs(),
			Exchanges: sequence.Fold(sequence.Until(a.Exchanges, o.Example.Time)),
		}
		if o.Guarantee != "" && o.Limitation == "" {
			o.Operation = a.operationOf(o, t.ScenarioOutcome)
			o.Scenario.Damage = search.DamageBy(a.Explored.LateWrite(a.schedule))
			o.Scenario.Fix = cmp.Or(a.fixOfFault(), fixFor(o.Guarantee, o.Anomaly, o.Operation))
		}
		if s.isLock() {
			if err := s.explainLock(&o, a, folder, t); err != nil {
				return nil, err
			}
		}
		all = append(all, o)
	}
	return all, nil
}

// suspect returns the request at which the last fault was injected, or else A's last one before a time.
func (a *attempt) suspect(before time.Duration) (suspect intercept.Entry) {
	if len(a.Decided) > 0 {
		return a.Decided[len(a.Decided)-1]
	}
	for _, m := range a.Messages {
		if len(a.injections) > 0 && placeOf(m) == placeOf(a.injections[len(a.injections)-1].message) {
			return m
		}
		if m.At < before && !m.Heartbeat {
			suspect = m
		}
	}
	return suspect
}

// The operations of a lock in which a bug can lie, besides its acquire and its release.
const inRenewal, inHold, inLongHold = "a renewal", findings.InHold, "a long hold"

// operationOf returns the operation of the program in which a bug lies, as far as a run shows it. That tells two
// bugs with the same symptom apart. For two holders it is that of A's last request that a server executed before
// the second grant. Otherwise it is the one that met the fault.
func (a *attempt) operationOf(o findings.Occurrence, outcome *rundir.ScenarioOutcome) string {
	if len(a.Decided) > 0 {
		return a.Decided[len(a.Decided)-1].Op
	}
	if a.scenario.Behind {
		return locks.Acquire
	}
	if a.scenario.Kills {
		return inLongHold
	}
	if len(a.injections) == 0 {
		return ""
	}
	op := a.injections[len(a.injections)-1].message.Op
	if o.Anomaly == locks.DoubleHold && outcome != nil {
		op = locks.Acquire
		for _, r := range outcome.Answered {
			if r.Answered < o.Example.Time && r.Op != locks.Update {
				op = r.Op
			}
		}
	}
	switch op {
	case "", locks.Update:
		return inHold
	case locks.Check:
		return inRenewal
	case nemesis.InBackground:
		if a.Renews {
			return inRenewal
		}
		return "the background"
	}
	return op
}

// fixOfFault says how to cope with the last fault of a case, or returns "" if that depends on the anomaly.
func (c faultCase) fixOfFault() string {
	switch {
	case c.situation("") == callerGivesUp:
		return search.FixAfterCancel
	case len(c.injections) > 1 && c.injections[1].message.Name == nemesis.Handshake:
		return "Close a connection whose handshake has failed or timed out. Its late replies would answer other requests."
	}
	return ""
}

// fixFor says how to avoid a bug that breaks a guarantee in an operation.
func fixFor(broken, anomaly, operation string) string {
	switch {
	case anomaly == "expired-read":
		return `A value has outlived the ttl that set was given. Check the unit of the ttl, which is seconds, and store ` +
			`the value and its expiry in one request. If values may expire late, declare expiry = "none".`
	case anomaly == locks.DoubleHold && operation == locks.Release:
		return "Compare the owner and delete in one atomic step, such as a script or a transaction. Use a new owner for each acquire."
	case anomaly == locks.DoubleHold && operation == inRenewal:
		return "Let each renewal compare the owner and extend the lease in one atomic step, well before the lease ends."
	case broken == guarantee.WithoutFaults, broken == guarantee.WithinLease:
		return "Grant the lock only if the servers have confirmed it, and never remove another owner's lock. " +
			"If nothing renews the lease, declare renews: false."
	}
	const afterBreak = "Do not assume that a request has failed, or that a session still exists, when a connection breaks."
	return map[string]string{
		guarantee.LearnsOfLoss: "Let each renewal check the owner, and tell the holder (lost) if the lock is gone or cannot be renewed.",
		guarantee.PausedHolder: "Take a rising fencing token in the step that grants the lock, and check it in the step that writes the data.",
		guarantee.AcquireWorks: "Let acquire return false if the lock is taken, or wait on. An error is for a failure " +
			"of the servers. A reentrant lock must admit its holder at once.",
		guarantee.KeepsLock: "Count each lease from the request that has started or extended it, " +
			"renew it in time, and report a loss only if a renewal has failed. " +
			"If nothing renews the lease, declare renews: false.",
		guarantee.OwnWrites: "Update or drop the writer's own copy before its write returns.",
		guarantee.HowStale:  "Order the changes of the cache by a version, or declare how stale it may be (staleness).",
		guarantee.StaleForEver: "Invalidate after the store has changed, fill an entry only if no write came in between (a lease or " +
			"a version), and drop local copies when a connection is lost. A time to live limits the damage.",
		guarantee.AtomicOnce: "Use one atomic request, and repeat it after an error only if the server can recognize the repetition.",
		guarantee.InRestart:  afterBreak,
		guarantee.InFailover: afterBreak,
	}[broken]
}

// staleness returns the longest time for which a read's value had been replaced by an acknowledged change.
func staleness(h *history.History) (longest time.Duration) {
	written := map[any]time.Duration{} // when each value was certainly there
	var changes []int
	for op := range h.Len() {
		if h.Type(op) != history.OK || h.F(op) == "load" {
			continue
		}
		if h.F(op) != "read" && h.F(op) != "get" {
			value := h.Go(h.In(op))
			if entry, ok := value.(map[string]any); ok {
				value = entry["v"]
			}
			written[value], changes = h.Done(op), append(changes, op)
			continue
		}
		value, isNumber := h.Go(h.Out(op)).(int64)
		since, known := written[value]
		for _, change := range changes {
			if isNumber && known && h.Invoke(change) > since {
				longest = max(longest, h.Invoke(op)-h.Done(change))
			}
		}
	}
	return longest
}
