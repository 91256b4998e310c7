// Package culprit finds the request that did the damage in the scenario of a lock. It knows what the usual commands
// of the servers do, and nothing about the program. If the requests leave a doubt, it names none. Its answers only
// explain a finding; no verdict depends on them.
package culprit

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A Culprit is a request, with a sentence on what it did. The zero value means that none is known.
type Culprit struct {
	Request, Sentence string
	Effect            Effect
}

// An Effect is the damage that a request has done.
type Effect string

// The effects.
const (
	Removed     Effect = "removed"
	Overwritten Effect = "overwritten"
	Retaken     Effect = "retaken"
	// Admitted means that the earlier holder's lock was intact, and that an acquire has let another client in.
	Admitted Effect = "admitted"
	// Abandoned means that the holder's own library has removed the lock in the background.
	Abandoned Effect = "abandoned"
	// Ignored means that no request is to blame, since the program has ignored a refusal.
	Ignored Effect = "ignored"
	// Lapsed means that no request is to blame, since the renewals of a holder have let its lease end.
	Lapsed Effect = "lapsed"
)

// A Run is a scenario that has shown an anomaly.
type Run struct {
	History *history.History
	// Requests are the executed requests of all clients. Key is the name of the lock in their texts.
	Requests []intercept.Entry
	Key      string
	// Clients is the number of workers, and Lease the duration of a lease.
	Clients int
	Lease   time.Duration
	// Sharing is set if the lock can have several holders.
	Sharing bool
}

// Of returns the culprit of a double hold or of an unnoticed loss.
func (r Run) Of(a checker.Anomaly) Culprit {
	holders := r.holders(a)
	if len(holders) < 2 {
		return Culprit{}
	}
	earlier, newest := holders[len(holders)-2], holders[len(holders)-1]
	switch a.Name {
	case locks.DoubleHold:
		return r.ofDoubleHold(earlier, newest)
	case locks.UnnoticedLoss:
		return r.ofUnnoticedLoss(holders[0], newest)
	}
	return Culprit{}
}

// HasLapsed reports whether, in a double hold, a server has granted the lock anew after the end of its holder's first lease.
func (r Run) HasLapsed(a checker.Anomaly) bool {
	holders := r.holders(a)
	if a.Name != locks.DoubleHold || len(holders) < 2 {
		return false
	}
	earlier, newest := holders[len(holders)-2], holders[len(holders)-1]
	grants := func(e intercept.Entry) bool { return e.Granted && names(e, r.Key) }
	return newest.granted > earlier.granted+r.Lease && slices.ContainsFunc(r.sentIn(newest), grants)
}

// A holder is a successful acquire.
type holder struct {
	worker           int
	invoked, granted time.Duration
}

// holders returns those in the witness of an anomaly, in the order of their grants.
func (r Run) holders(a checker.Anomaly) (all []holder) {
	h := r.History
	for _, index := range a.Ops {
		op := h.At(index)
		if op >= 0 && h.F(op) == locks.Acquire && h.Type(op) == history.OK && h.Done(op) <= a.Time {
			all = append(all, holder{int(h.Process(op)) % r.Clients, h.Invoke(op), h.Done(op)})
		}
	}
	slices.SortFunc(all, func(x, y holder) int { return cmp.Compare(x.granted, y.granted) })
	return slices.Compact(all)
}

// sentIn returns the requests of a holder's acquire.
func (r Run) sentIn(h holder) []intercept.Entry {
	return slices.DeleteFunc(slices.Clone(r.Requests), func(e intercept.Entry) bool {
		return e.Worker != h.worker || e.Op != locks.Acquire || e.At < h.invoked || e.At > h.granted
	})
}

// alwaysRefused reports whether a holder's acquire has tried to write the lock, and has never done so.
func (r Run) alwaysRefused(h holder) bool {
	attempts := slices.DeleteFunc(r.sentIn(h), func(e intercept.Entry) bool { return !writes(e) || !names(e, r.Key) })
	// A script may return 0 for a success.
	unclear := func(e intercept.Entry) bool { return !refused(e) || isScript(e) }
	return len(attempts) > 0 && !slices.ContainsFunc(attempts, unclear)
}

// ofDoubleHold looks between two grants for a request that has removed or overwritten the earlier holder's lock.
func (r Run) ofDoubleHold(earlier, newest holder) Culprit {
	if r.alwaysRefused(newest) {
		const format = "%s's acquire succeeded, although the servers had refused each of its attempts to take the lock."
		return Culprit{Sentence: fmt.Sprintf(format, intercept.Name(newest.worker)), Effect: Ignored}
	}
	created := slices.DeleteFunc(r.sentIn(earlier), func(e intercept.Entry) bool { return !writes(e) || refused(e) })
	between := func(e intercept.Entry) bool { return earlier.granted < e.AnsweredAt && e.AnsweredAt <= newest.granted }
	owner := intercept.Name(earlier.worker)
	doubt := false
	for _, e := range r.Requests {
		// Where a script runs on several servers, or for several holders, it may remove only its client's own entry.
		sameLock := func(w intercept.Entry) bool {
			return shareKey(w, e, r.Key) && (!isScript(e) || w.Node == e.Node && !r.Sharing)
		}
		switch {
		case between(e) && renewsOver(e, earlier) && slices.ContainsFunc(created, sameLock):
			return blame(e, Retaken, "It overwrote the lock while "+owner+" held it.")
		case !between(e) || !removes(e) || refused(e):
		case !succeeded(e) || !slices.ContainsFunc(created, sameLock):
			doubt = true
		case e.Worker == earlier.worker && e.Op == nemesis.InBackground && e.At > earlier.granted:
			return blame(e, Abandoned, "It removed the lock while "+owner+" still relied on it.")
		default:
			return blame(e, Removed, "It removed the lock while "+owner+" held it.")
		}
	}
	if doubt || newest.granted > r.leaseStart(earlier, created, newest.granted)+r.Lease { // it may simply have ended
		return Culprit{}
	}
	sent := r.sentIn(newest)
	for i, e := range sent {
		actsOnOldCheck := isScript(e) && e.Late() && i > 0
		sameLock := func(w intercept.Entry) bool { return shareKey(w, e, r.Key) }
		if between(e) && succeeded(e) && (overwrites(e) || actsOnOldCheck) && slices.ContainsFunc(created, sameLock) {
			return blame(e, Overwritten, "It took the lock while "+owner+" held it.")
		}
	}
	// Of the requests that name the lock, the last one returned that the lock was free.
	sent = slices.DeleteFunc(sent, func(e intercept.Entry) bool { return !between(e) || !names(e, r.Key) })
	if len(created) == 0 || len(sent) == 0 {
		return Culprit{}
	}
	last := sent[len(sent)-1]
	sameKey := func(w intercept.Entry) bool { return shareKey(w, last, r.Key) }
	if writes(last) && !isScript(last) && slices.ContainsFunc(created, sameKey) { // the holder's key was gone
		return Culprit{}
	}
	admitted := fmt.Sprintf("After its reply, %s took the lock while %s held it.", intercept.Name(newest.worker), owner)
	return blame(last, Admitted, admitted)
}

// leaseStart returns when a holder's acquire has begun, or when it has last extended the lease of a key that the
// acquire has created.
func (r Run) leaseStart(h holder, created []intercept.Entry, before time.Duration) time.Duration {
	start := h.invoked
	for _, e := range r.Requests {
		sameLock := func(w intercept.Entry) bool { return shareKey(w, e, r.Key) }
		inTime := start < e.At && e.At < start+r.Lease && e.AnsweredAt <= before
		if e.Worker == h.worker && e.Granted && inTime && slices.ContainsFunc(created, sameLock) {
			start = e.At
		}
	}
	return start
}

// renewsOver reports whether a request is another client's renewal that has replaced the owner. Even a correct
// release then removes the lock.
func renewsOver(e intercept.Entry, h holder) bool {
	return e.Op == nemesis.InBackground && e.Worker != h.worker && overwrites(e) && succeeded(e)
}

// ofUnnoticedLoss looks for a renewal that has succeeded although the holder's lease had ended before another
// client's grant.
func (r Run) ofUnnoticedLoss(stale, newest holder) Culprit {
	const certain = 0.9 // the part of a lease that has passed when another client can get the lock
	leaseBegan := stale.invoked
	for _, e := range r.Requests {
		switch {
		case e.Worker != stale.worker || !e.Granted || e.AnsweredAt < stale.invoked:
		case e.AnsweredAt <= newest.granted:
			leaseBegan = e.At
		case float64(newest.granted-leaseBegan) < certain*float64(r.Lease):
			return Culprit{}
		case e.Op == nemesis.InBackground && (isScript(e) || overwrites(e) || expires(e)) && names(e, r.Key):
			other := intercept.Name(newest.worker)
			return blame(e, Retaken, "It succeeded although "+other+" had taken the lock in the meantime.")
		}
	}
	return Culprit{}
}

func blame(e intercept.Entry, effect Effect, did string) Culprit {
	sentence := fmt.Sprintf("The damage was done by %s. %s", quote(*exchange(e)), did)
	return Culprit{Request: e.Text, Sentence: sentence, Effect: effect}
}

// exchange returns a request with the time at which its server executed it.
func exchange(e intercept.Entry) *rundir.Exchange {
	line := &rundir.Exchange{At: e.At, Client: intercept.Name(e.Worker), Request: e.Text}
	if e.Late() {
		line.At = e.AnsweredAt
	}
	return line
}

// quote returns a text such as `A's request "DEL k" at 2.095 s`.
func quote(e rundir.Exchange) string {
	return fmt.Sprintf(`%s's request "%s" at %.3f s`, e.Client, e.Request, e.At.Seconds())
}
