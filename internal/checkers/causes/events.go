package causes

import (
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/facts/cause"
)

const (
	// settling is how long nodes may still react to a fault after it was reverted.
	settling = 5 * time.Second
	// logLag is the error of a time from a node's log, since the container engine stamps the line later.
	logLag = time.Second
	// demotion is how long a deposed primary can accept writes although the others reach it again.
	// Redis Sentinel needs longest: it waits 8 s, and asks a primary for its role every 10 s.
	demotion = 20 * time.Second
	// leaseShare is the part of a lease that must have passed on the harness' clock, which may be slow.
	leaseShare = 0.98
)

// event describes the event with this name. It returns "" if that has not occurred.
func (c Case) event(name string) string {
	h := c.History
	switch name {
	case cause.Crash:
		return c.fault(0, crashes)
	case cause.Disruption:
		return c.fault(settling, disrupts)
	case cause.Failover, cause.UnplannedFailover:
		return c.failover(name == cause.UnplannedFailover)
	case cause.LeaseEnd:
		return c.leaseEnd()
	case cause.Retry:
		return c.retry()
	case cause.OtherServer:
		return c.servers(c.witness)
	case cause.UnknownWrite:
		if slices.ContainsFunc(c.witness, func(op int) bool { return h.Type(op) == history.Info }) {
			return "the outcome of a write is unknown"
		}
	case cause.NoSurvivor:
		if len(faults.Recoveries(h)) >= max(1, c.Nodes) {
			return "no node responded after the last fault"
		}
	}
	return ""
}

func crashes(s faults.Span) bool {
	return s.Crashes() || s.Is("disk:lose-unsynced") || s.Is("disk:torn")
}

func disrupts(s faults.Span) bool {
	return !s.Background && !slices.Equal(s.Targets, []string{"clients"})
}

// servers names two servers that have answered some operations, or returns "".
func (c Case) servers(ops []int) string {
	for _, op := range ops {
		if first, other := c.History.Server(ops[0]), c.History.Server(op); first != other {
			return fmt.Sprintf("%s and %s answered", first, other)
		}
	}
	return ""
}

// operations returns those on the anomaly's key during the case, apart from failed ones.
func (c Case) operations() (ops []int) {
	h := c.History
	for op := 0; op < h.Len() && h.Invoke(op) <= c.to; op++ {
		if h.Invoke(op) >= c.from && h.Type(op) != history.Fail && c.onKey(op) {
			ops = append(ops, op)
		}
	}
	return ops
}

func (c Case) retry() string {
	c.from = 0 // a witness may show only the copies
	for _, op := range c.operations() {
		if c.History.Form(op) == cause.Retry {
			return "a client repeated a request of " + checker.At(c.History.Invoke(op))
		}
	}
	return ""
}

// failover looks for a fail-over during the case, or an earlier one whose old primary still answered.
func (c Case) failover(unplanned bool) string {
	servers := c.servers(c.operations())
	if c.Failovers == nil { // a change of servers after a fault is the only sign
		if fault := c.fault(demotion, disrupts); fault != "" && servers != "" {
			return fault + ", and " + servers
		}
		return ""
	}
	for _, at := range slices.Backward(c.Failovers) {
		if at-logLag > c.to || unplanned && c.planned(at) {
			continue
		}
		if at+logLag >= c.from || servers != "" && c.calm(at)+demotion >= c.from {
			return "a replica became the primary at " + checker.At(at)
		}
	}
	return ""
}

// planned reports whether a fail-over at this time was requested, while no fault disturbed the nodes.
func (c Case) planned(at time.Duration) bool {
	c.from, c.to = at, at
	requested := c.fault(logLag, func(s faults.Span) bool { return s.Is("admin:failover") })
	return requested != "" && c.fault(settling, disrupts) == ""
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
	h := c.History
	grants := slices.DeleteFunc(slices.Clone(c.witness), func(op int) bool {
		return h.F(op) != "acquire" || h.Type(op) != history.OK
	})
	if len(grants) < 2 {
		return ""
	}
	first := grants[0]
	c.from, c.to = h.Invoke(first), max(h.Done(first), h.Done(grants[len(grants)-1]))
	if skew := c.fault(0, func(s faults.Span) bool { return s.Is("clock") }); skew != "" {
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

func duration(h *history.History, v history.Value, field string) time.Duration {
	fields, _ := h.Go(v).(map[string]any)
	n, _ := fields[field].(int64)
	return time.Duration(n)
}
