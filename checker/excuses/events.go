package excuses

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/rollback"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/traits"
)

const (
	// logLag is the error of a time from a node's log, since the container engine stamps the line later.
	logLag = time.Second
	// leaseShare is the part of a lease that must have passed on the harness' clock, which may be slow.
	leaseShare = 0.98
	// recently is how long a healthy server can take to apply what the others have applied. Delays of
	// 13 ms were measured; the rest allows for a busy machine.
	recently = 250 * time.Millisecond
)

// event describes the event with this name. It returns "" if that has not occurred.
func (c Case) event(name cause.Event) string {
	h := c.History
	switch name {
	case cause.Crash:
		return c.fault(0, crashes)
	case cause.Disruption:
		return c.fault(rollback.Settling, disrupts)
	case cause.Failover, cause.UnplannedFailover:
		return c.failover(name == cause.UnplannedFailover)
	case cause.LeaseEnd:
		return c.leaseEnd()
	case cause.ClockSkew:
		return c.fault(0, faults.Span.Skews)
	case cause.Retry:
		return c.retry()
	case cause.OtherServer:
		return c.otherServer()
	case cause.UnknownWrite:
		if slices.ContainsFunc(c.witness, func(op int) bool { return h.Type(op) == history.Info }) {
			return "the outcome of a write is unknown"
		}
	case cause.NoSurvivor:
		if c.index.stuckNodes() >= max(1, c.Nodes) {
			return "no node responded after the last fault"
		}
	case cause.NodePause:
		return c.fault(0, func(s faults.Span) bool { return s.Traits().Has(traits.Pauses) })
	case cause.SecondRestart:
		return c.secondRestart()
	case cause.CrashInDefragmentation:
		return c.fault(0, func(s faults.Span) bool { return crashes(s) && c.defragmenting(s.Start) })
	case cause.OneNode:
		if c.Nodes == 1 {
			return "the cluster has one node"
		}
	case cause.SeveralNodes:
		if c.Nodes > 1 {
			return fmt.Sprintf("the cluster has %d nodes", c.Nodes)
		}
	case cause.RecentValue:
		return c.recentValue()
	case cause.Compaction:
		task := c.fault(0, func(s faults.Span) bool { return s.Is("admin:compact") })
		return cmp.Or(task, c.firstOperation(name, "a client requested a compaction"))
	case cause.Eviction:
		return c.eviction()
	case cause.ExpiringKey:
		return c.expiringKey()
	case cause.ProgressRequest:
		return c.firstOperation(name, "a client requested a progress notification")
	case cause.RefusedRevision:
		return c.firstOperation(name, "a transaction with writes was refused for the revision of a read")
	}
	return ""
}

// firstOperation says when an operation first showed an event. It returns "" if none did before the case ended.
func (c Case) firstOperation(event cause.Event, what string) string {
	op, found := c.index.firstEvent()[event]
	if found && c.History.Invoke(op) <= c.to {
		return what + " at " + checker.At(c.History.Invoke(op))
	}
	if at, elsewhere := c.Elsewhere[string(event)]; elsewhere && at <= c.to {
		return what + " at " + checker.At(at) + ", in another workload"
	}
	return ""
}

// secondRestart describes a fault during the case that restarted nodes after an earlier one had done so.
func (c Case) secondRestart() string {
	restarts := func(s faults.Span) bool { return s.Traits().Has(traits.Down) }
	first := slices.IndexFunc(c.Faults, func(s faults.Span) bool { return s.TookEffect && restarts(s) })
	if first < 0 {
		return ""
	}
	c.Faults = c.Faults[first+1:]
	return c.fault(0, restarts)
}

// defragmenting reports whether a defragmentation was in progress at a time. Its effects last until the server's next
// commit, which follows a moment after its reply. It need not have succeeded, since a crash may have ended it.
func (c Case) defragmenting(at time.Duration) bool {
	return slices.ContainsFunc(c.Faults, func(s faults.Span) bool {
		return s.Is("admin:defragment") && !s.Irrelevant && s.Start <= at && s.End >= at-recently
	})
}

// recentValue says how soon after the rest of the witness its last operation began. It returns "" if
// that was not recently.
func (c Case) recentValue() string {
	if len(c.witness) < 2 {
		return ""
	}
	h, last := c.History, slices.Max(c.witness)
	var known time.Duration // when the newer value was acknowledged or seen
	for _, op := range c.witness {
		if op != last && h.Done(op) <= h.Invoke(last) {
			known = max(known, h.Done(op))
		}
	}
	if h.Invoke(last)-known > recently {
		return ""
	}
	return fmt.Sprintf("the read began only %v after the newer value was known", h.Invoke(last)-known)
}

func crashes(s faults.Span) bool { return s.Traits().Has(traits.Crash) }

func disrupts(s faults.Span) bool {
	return !s.Background && !slices.Equal(s.Targets, []string{"clients"})
}

// otherServer names the server of the witness's last read, and another server of the witness. It prefers
// reads to writes, since a server that has answered a write has shown no data.
func (c Case) otherServer() string {
	h := c.History
	latestFirst := slices.Sorted(slices.Values(c.witness))
	slices.Reverse(latestFirst)
	reads := slices.DeleteFunc(slices.Clone(latestFirst), func(op int) bool { return !c.reads(op) })
	if len(reads) == 0 {
		return c.servers(c.witness)
	}
	server := h.Server(reads[0])
	for _, op := range slices.Concat(reads, latestFirst) {
		if h.Server(op) == server {
			continue
		}
		other := "a write"
		if c.reads(op) {
			other = "an earlier read"
		}
		return fmt.Sprintf("%s answered the last read, and %s answered %s", server, h.Server(op), other)
	}
	return ""
}

// servers names two servers that have answered some operations, or returns "".
func (c Case) servers(ops []int) string {
	for _, op := range ops {
		if first, other := rollback.Source(c.History, ops[0]), rollback.Source(c.History, op); first != other {
			return fmt.Sprintf("%s and %s answered", first, other)
		}
	}
	return ""
}

// serversOfKey names two servers that have answered operations on the anomaly's key during the case,
// or returns "". Of the failed operations, only a compare-and-set in the witness counts, since it has seen the data.
func (c Case) serversOfKey() string {
	other := func(op int) bool { return c.History.F(op) != "cas" || c.History.Type(op) != history.Fail }
	ops := slices.DeleteFunc(slices.Clone(c.witness), other)
	for _, u := range c.index.keys().concerning(c.anomaly.Key) {
		ops = append(ops, u.sample(c.History, c.from, c.to)...)
	}
	slices.Sort(ops)
	return c.servers(ops)
}

// retry also looks before the case, since a witness may show only the copies.
func (c Case) retry() string {
	for _, u := range c.index.keys().concerning(c.anomaly.Key) {
		if u.firstRetry != none && c.History.Invoke(u.firstRetry) <= c.to {
			return "a client repeated a request of " + checker.At(c.History.Invoke(u.firstRetry))
		}
	}
	return ""
}

// failover looks for a fail-over during the case, or an earlier one whose old primary still answered.
func (c Case) failover(unplanned bool) string {
	servers := c.serversOfKey()
	if c.Failovers == nil { // a change of servers after a fault is the only sign
		if fault := c.fault(rollback.Demotion, disrupts); fault != "" && servers != "" {
			return fault + ", and " + servers
		}
		return ""
	}
	for _, at := range slices.Backward(c.Failovers) {
		if at-logLag > c.to || unplanned && c.planned(at) {
			continue
		}
		mayHaveTwoPrimaries := (servers != "" || c.Program) && c.calm(at)+rollback.Demotion >= c.from
		if at+logLag >= c.from || mayHaveTwoPrimaries {
			return "a replica became the primary at " + checker.At(at)
		}
	}
	return ""
}

// planned reports whether a fail-over at this time was requested, while no fault can have caused it.
func (c Case) planned(at time.Duration) bool {
	c.from, c.to = at, at
	requested := c.fault(logLag, func(s faults.Span) bool { return s.Traits().Has(traits.Failover) })
	return requested != "" && c.fault(rollback.Settling, canDepose) == ""
}

// mildDelay is far below the timeouts after which nodes replace their primary, which are a second or more.
const mildDelay = 50 * time.Millisecond

// canDepose reports whether a fault can have made the nodes replace their primary.
func canDepose(s faults.Span) bool {
	measured := evidence.FactsOf(s.Evidence).Delay
	isMild := s.Kind() == "delay" && measured > 0 && measured <= mildDelay
	return disrupts(s) && !isMild
}

// calm returns the first time from `at` on without a fault.
func (c Case) calm(at time.Duration) time.Duration {
	for _, s := range c.Faults { // in the order of their starts
		if disrupts(s) && s.Start <= at {
			at = max(at, s.End)
		}
	}
	return at
}

// leaseEnd says why the lease of the first of two holders was over when the second got the lock.
func (c Case) leaseEnd() string {
	if c.anomaly.Form == locks.LateWrite { // the checker has compared each write with its hold
		return "a write was still on its way when its holder could no longer rely on the lock"
	}
	h := c.History
	grants := slices.DeleteFunc(slices.Clone(c.witness), func(op int) bool {
		return h.F(op) != "acquire" || h.Type(op) != history.OK
	})
	if len(grants) < 2 || c.missesEarlierUpdate() {
		return ""
	}
	first := grants[0]
	c.from, c.to = h.Invoke(first), max(h.Done(first), h.Done(grants[len(grants)-1]))
	if skew := c.fault(0, func(s faults.Span) bool { return s.Traits().Has(traits.Clock) }); skew != "" {
		return skew
	}
	if lease := duration(h, h.Out(first), "lease_ns"); lease > 0 {
		if float64(c.to-c.from) < leaseShare*float64(lease) {
			return ""
		}
		return "the first holder's lease ended at " + checker.At(c.from+lease)
	}
	// A lease that is renewed ends only if a fault stops the renewals. Drivers renew at least twice in a lease.
	ttl := duration(h, h.In(first), "ttl_ns")
	return c.fault(ttl, func(s faults.Span) bool {
		endsSession := s.Is("client:kill") // which ends the hold too
		return !s.Background && !endsSession && c.to-s.Start >= ttl/2
	})
}

// missesEarlierUpdate reports whether a lost update was acknowledged before the other update began. Then the store has
// lost it or read an older value, whoever held the lock.
func (c Case) missesEarlierUpdate() bool {
	h := c.History
	updates := slices.DeleteFunc(slices.Sorted(slices.Values(c.witness)), func(op int) bool { return h.F(op) != locks.Update })
	if c.anomaly.Name != locks.LostUpdate || len(updates) < 2 {
		return false
	}
	return h.Type(updates[0]) == history.OK && h.Done(updates[0]) < h.Invoke(updates[1])
}

func duration(h *history.History, v history.Value, field string) time.Duration {
	fields, _ := h.Go(v).(map[string]any)
	n, _ := fields[field].(int64)
	return time.Duration(n)
}
