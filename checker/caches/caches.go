// Package caches checks the histories of caches. The operations are set, get and delete. A key may
// be set with a time to live (TTL), after which its value expires. All sets of a key write
// different values.
//
// A value cannot expire at an exact time, because a set takes time and clocks differ. So the
// checker computes a period, the window, in which the value must expire:
//
//	earliest = invocation of the set + TTL − tolerance
//	latest   = end of the set + TTL + tolerance
//
// A set ends when it returns or when a get returns its value, whichever comes first. A system may
// promise that no value expires before the window, that no value remains after it, or both. If
// faults changed clocks while the value existed, the window grows by the measured clock offsets.
//
// A get that finds a deleted value is a stale read. If all later gets find the value too, the
// anomaly is called resurrected instead.
//
// A client may also report how long the value of a get had left to live, and whether a delete found a
// value. The first must fit the window, and the second the order of the operations.
//
// The checker first applies simple rules, because they give the anomaly a name and a short proof.
// If these find nothing, it searches for an order of all operations that explains their results. In
// this search, expiry is an additional operation that removes the value at some time in its window.
package caches

import (
	"context"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage/advice"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
)

// Kinds of operations.
const (
	Set    = "set"
	Get    = "get"
	Delete = "delete"
)

// Names of anomalies, in the order in which they are checked.
const (
	PhantomRead   = "phantom-read"
	AbortedRead   = "aborted-read"
	FutureRead    = "future-read"
	ExpiredRead   = "expired-read"
	WrongTTL      = "wrong-ttl"
	Resurrected   = "resurrected"
	StaleRead     = "stale-read"
	EarlyEviction = "early-eviction"
	LateExpiry    = "late-expiry"
)

// Keys of Result.Figures. expiring counts the values with a TTL. uncheckedExpiry counts those whose
// expiry could not be checked because the clocks were too inaccurate.
const (
	expiring        = "expiring_values"
	uncheckedExpiry = "expiring_values_unchecked"
)

// minChecked is the minimum number of expiries that must remain checkable when inaccurate clocks
// rule out others. Below it, the verdict is unknown.
const minChecked = 20

// Options configure a check.
type Options struct {
	// Earliest is set if the system promises that no value disappears before its TTL has passed.
	// Latest is set if the system promises that no value is returned after its TTL has passed.
	Earliest, Latest bool
	// Tolerance is the maximum time by which a value may expire too early or too late.
	Tolerance time.Duration
	// MaxAnomalies is the maximum number of anomalies to describe per anomaly name; 16 by default.
	MaxAnomalies int
	// Budget limits the search; zero means no limit.
	Budget checker.Budget
	// WindowsOnly disables the search for a valid order of all operations.
	WindowsOnly bool

	missed map[int]int // gets the result of Missed
}

// New returns the "cache" checker.
func New(o Options) checker.Checker {
	return checker.Func("cache", func(ctx context.Context, h *history.History) checker.Result { return check(ctx, h, o) })
}

// job is the state of one check.
type job struct {
	*checker.Findings

	h      *history.History
	o      Options
	clocks clocks
	moves  []faults.Span
}

func check(ctx context.Context, h *history.History, o Options) checker.Result {
	found, ok := checker.Find(ctx, h, "windows", o.MaxAnomalies, "hits", "misses", "expired_reads", "early_evictions", expiring, uncheckedExpiry)
	if !ok {
		return found.Done()
	}
	j := &job{found, h, o, clocksOf(h), movesOf(h)}
	keys, err := j.read()
	if err != nil {
		j.Unknown(err.Error())
		return j.Done()
	}
	for _, k := range keys {
		k.check()
	}
	if j.Verdict == checker.Valid && !o.WindowsOnly {
		j.exact(ctx, keys)
	}
	j.checkLate(keys)
	j.enough()
	return j.Done()
}

// enough changes the verdict from valid to unknown if fewer than minChecked values could be checked
// for expiry.
func (j *job) enough() {
	all, unchecked := int(j.Figures[expiring]), int(j.Figures[uncheckedExpiry])
	if left := all - unchecked; j.Verdict == checker.Valid && unchecked > 0 && left < minChecked {
		j.Unknown(fmt.Sprintf("the expiry of only %d of %d values could be checked, but %d are required (tolerance: %v, plus the measured clock offsets): %s",
			left, all, minChecked, j.o.Tolerance, advice.Longer(j.h, "with a longer --opt ttl or --interval")))
	}
}

func (j *job) add(key, name string, when time.Duration, ops []int, explain string) {
	j.Add(checker.Anomaly{Name: name, Key: key, Time: when, Explain: explain}, ops...)
}
