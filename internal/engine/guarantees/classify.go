package guarantees

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/checkers/causes"
	"github.com/faultline-dev/faultline/internal/engine/intercept"
	"github.com/faultline-dev/faultline/internal/engine/scenariorun"
	"github.com/faultline-dev/faultline/internal/facts/cause"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/rundir"
)

// inFlight is how long an invalidation may be on its way after the last fault.
const inFlight = 500 * time.Millisecond

// A violation is a guarantee that one run has broken.
type violation struct {
	row     row
	answer  Answer // Mistake or Limit
	anomaly rundir.Anomaly
	// promised is set if the program's own promise forbids the anomaly.
	promised bool
}

// classify says which guarantees a run has broken, and whether better code could have kept them.
func (s *search) classify(ctx context.Context, p point, run scenariorun.Played, h *history.History) (_ []violation, err error) {
	if !s.isLock() {
		return s.classifyData(p, run), nil
	}
	c := lockRun{point: p, Played: run, h: h, faults: faults.Spans(h), lease: s.workload.Lease}
	c.fenced = s.workload.Promise.Lock == string(locks.FencedData)
	c.lossy = s.lossyFailover() != ""
	all := c.violations(run.Anomalies, true)
	// The table also says what the code does beyond its promise.
	strict, overlaps := s.workload.Promise, rundir.Results{}
	strict.Lock = string(locks.Exclusion)
	for _, check := range s.workload.Checkers(strict, checker.Budget{}) {
		err = errors.Join(err, overlaps.Add(check.Check(ctx, h)))
	}
	s.job.About().Explain(&overlaps, h, nil)
	return append(all, c.violations(overlaps.Anomalies, false)...), err
}

// lockRun is a run of a scenario for locks.
type lockRun struct {
	point
	scenariorun.Played

	h      *history.History
	faults []faults.Span
	lease  time.Duration
	fenced bool
	lossy  bool // the system documents that a fail-over loses writes
}

func (c lockRun) violations(anomalies []rundir.Anomaly, promised bool) (all []violation) {
	overlaps := slices.ContainsFunc(anomalies, func(a rundir.Anomaly) bool { return a.Name == locks.DoubleHold })
	for _, a := range anomalies {
		v := violation{answer: Mistake, anomaly: a, promised: promised}
		switch {
		case a.Name == locks.StuckLock:
			v.row = freeAgain
		case a.Name == locks.UnnoticedLoss && len(c.strikes) == 0, a.Name == locks.LostUpdate && overlaps:
			continue // it only follows from a double hold
		case a.Name == locks.UnnoticedLoss:
			v.row = learnsOfLoss
		case a.Name == locks.DoubleHold:
			v.row, v.answer = c.doubleHold(a)
		case c.nodes != "":
			v.row, v.answer = c.nodes.row(), limitIf(a.Documented || c.before != "")
		default:
			v.row = pausedHolder
		}
		if harmless := c.fenced && !promised && v.answer == Limit; !harmless {
			all = append(all, v)
		}
	}
	return all
}

func limitIf(unavoidable bool) Answer {
	if unavoidable {
		return Limit
	}
	return Mistake
}

// doubleHold classifies two holders. That is a limit only if a fault has really ended the lease of one.
func (c lockRun) doubleHold(a rundir.Anomaly) (row, Answer) {
	switch {
	case len(c.strikes) == 0 && c.scenario.Long && !c.Renews:
		return withinLease, Mistake
	case len(c.strikes) == 0:
		return withoutFaults, Mistake
	case c.nodes == restart && c.Renews && !c.lossy && c.grantedAfterwards(a):
		return c.nodes.row(), Mistake
	case c.nodes != "":
		run := causes.Run{History: c.h, Faults: c.faults}
		_, expired := run.Case(a.Anomaly).Meets(causes.Condition{Needs: []string{cause.LeaseEnd}})
		return c.nodes.row(), limitIf(a.Documented || expired || c.Renews) // a server may end a session when it dies
	}
	own, taken := c.holders(a)
	if own < 0 {
		return withinLease, Mistake // no fault has touched these holders
	}
	asked, granted := c.h.Invoke(own), c.h.Done(own)
	if !c.Renews {
		if taken < asked+c.lease*9/10 {
			return withinLease, Mistake
		}
		return pausedHolder, Limit
	}
	for _, f := range c.faults {
		switch {
		case !c.endsLease(f, own, taken):
		case f.Arg == nemesis.PauseSender || f.Start < granted: // to A, a late grant is like a pause
			return pausedHolder, Limit
		default:
			return learnsOfLoss, Limit
		}
	}
	return withinLease, Mistake
}

// grantedAfterwards reports whether the faults cannot have ended the renewed lease of A. That holds if the
// servers answered its acquire after them, and it then had time for a renewal before a rival got the lock.
func (c lockRun) grantedAfterwards(a rundir.Anomaly) bool {
	own, taken := c.holders(a)
	if own < 0 || taken < c.h.Done(own)+c.lease/2 {
		return false
	}
	var calm time.Duration
	for _, f := range c.faults {
		calm = max(calm, f.End)
	}
	return slices.ContainsFunc(c.Messages, func(m intercept.Entry) bool {
		return m.Op == locks.Acquire && m.Answered && m.Note == "" && calm < m.At && m.At < c.h.Done(own)
	})
}

// endsLease reports whether a fault can have ended the renewed lease of A's acquire by some time.
func (c lockRun) endsLease(f faults.Span, acquire int, by time.Duration) bool {
	asked, granted := c.h.Invoke(acquire), c.h.Done(acquire)
	if !f.TookEffect || f.End < asked || f.Start > by {
		return false
	}
	renewed := asked // the latest time at which a request may have renewed it
	for _, m := range c.Messages {
		if m.Note == "" && m.At < by {
			renewed = max(renewed, m.At)
		}
	}
	// Not every request renews, so it is also enough if the fault has lasted for a usual time between renewals.
	expired := by-renewed >= c.lease*9/10 || by-max(f.Start, asked) >= c.lease/2
	// Some locks end with their connection. Then no request of A is needed to free them.
	disconnected := f.Arg == nemesis.ResetConnection && f.Start > granted && renewed < f.Start
	return expired || disconnected
}

// holders returns A's acquire in a witness, or -1, and when the last of the others got the lock.
func (c lockRun) holders(a rundir.Anomaly) (own int, taken time.Duration) {
	own = -1
	for _, index := range a.Ops {
		op := c.h.At(index)
		switch {
		case c.h.F(op) != locks.Acquire || c.h.Type(op) != history.OK:
		case int(c.h.Process(op))%c.Concurrency == intercept.Victim:
			own = op
		default:
			taken = max(taken, c.h.Done(op))
		}
	}
	return own, taken
}

func (s *search) classifyData(p point, run scenariorun.Played) (all []violation) {
	if run.StillStale && len(run.Anomalies) == 0 && s.isCache() {
		a := checker.Anomaly{Explain: fmt.Sprintf("Reads still disagreed %v after the last operation and fault.", run.Stale.Round(time.Second))}
		return []violation{{row: staleForEver, answer: Limit, anomaly: rundir.Anomaly{Anomaly: a}}}
	}
	pushed := slices.ContainsFunc(run.Exchanges, func(e rundir.Exchange) bool { return e.Request == "" && e.Reply != "" })
	for _, a := range run.Anomalies {
		v := violation{row: atomicOnce, answer: Mistake, anomaly: a, promised: true}
		invented := slices.Contains([]string{"phantom-read", "aborted-read", "future-read", "expired-read", "early-eviction"}, a.Name)
		switch {
		case p.before != "": // the system documents that this loses writes
			v.row, v.answer = p.nodes.row(), Limit
		case p.nodes != "" && a.Documented && s.workload.Name == "cache-aside": // the server has lost an invalidation
			v.row, v.answer = p.nodes.row(), Limit
		case run.StillStale && s.isCache():
			v.row = staleForEver
		case p.nodes != "":
			v.row, v.answer = p.nodes.row(), limitIf(a.Documented)
		case !s.isCache() || invented:
		case pushed && run.Stale < inFlight && (!p.scenario.Alone || len(p.strikes) > 0):
			v.row, v.answer = howStale, Limit // the copy was stale only until its invalidation arrived
		case p.scenario.Alone:
			v.row = ownWrites
		default:
			v.row = howStale
		}
		all = append(all, v)
	}
	return all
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
