// Package stats counts the outcomes of operations and measures their latency, for each kind of
// operation and for each node. Its verdict is unknown if some kind of operation never succeeded.
package stats

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
)

// Count is the number of operations by outcome.
type Count struct { //nolint:recvcheck // the methods that count need a pointer
	OK   int `json:"ok"`
	Fail int `json:"fail"`
	Info int `json:"info"`
}

// Total returns the total number of operations.
func (c Count) Total() int { return c.OK + c.Fail + c.Info }

// Add counts an operation with outcome t.
func (c *Count) Add(t history.Type) {
	switch t {
	case history.OK:
		c.OK++
	case history.Fail:
		c.Fail++
	case history.Info, history.Invoke:
		c.Info++
	}
}

// Latency holds quantiles of the duration of successful operations, from invocation to return.
type Latency struct {
	Median time.Duration `json:"median_ns"`
	P99    time.Duration `json:"p99_ns"`
	Max    time.Duration `json:"max_ns"`
}

// Group holds the statistics of a group of operations.
type Group struct {
	Count
	Latency Latency `json:"latency"`
}

// Detail holds the statistics of a history.
type Detail struct {
	All    Group            `json:"all"`
	ByF    map[string]Group `json:"by_f"`
	ByNode map[string]Group `json:"by_node"`
	// Rate is the number of successful operations per second.
	Rate float64 `json:"ok_per_second"`
}

// New returns the "stats" checker.
func New() checker.Checker {
	return checker.Func("stats", check)
}

func check(ctx context.Context, h *history.History) checker.Result {
	r, _ := checker.Find(ctx, h, "", 0)
	d := Detail{ByF: map[string]Group{}, ByNode: map[string]Group{}}
	var all []int
	byF, byNode := make([][]int, len(h.Fs())), make([][]int, len(h.Nodes()))
	var end time.Duration
	for i := range h.Len() {
		r.Step()
		all = append(all, i)
		byF[h.FID(i)] = append(byF[h.FID(i)], i)
		byNode[h.NodeID(i)] = append(byNode[h.NodeID(i)], i)
		if t := h.Done(i); t != history.Forever {
			end = max(end, t)
		}
	}
	d.All = group(r, h, all)
	var never []string
	for f, ops := range byF {
		g := group(r, h, ops)
		d.ByF[h.Fs()[f]] = g
		if g.OK == 0 && h.Fs()[f] != "crash" { // "crash" operations are meant to fail
			never = append(never, h.Fs()[f])
		}
	}
	for n, ops := range byNode {
		if name := h.Nodes()[n]; name != "" {
			d.ByNode[name] = group(r, h, ops)
		}
	}
	if end > 0 {
		d.Rate = float64(d.All.OK) / end.Seconds()
	}
	if len(never) > 0 {
		slices.Sort(never)
		r.Verdict, r.Reason = checker.Unknown, "these operations never succeeded: "+strings.Join(never, ", ")
	}
	r.Detail = d
	r.Figures = map[string]float64{
		"ok_percent": percent(d.All.OK, d.All.Total()), "ok_per_second": d.Rate,
		"latency_ms_median": millis(d.All.Latency.Median), "latency_ms_p99": millis(d.All.Latency.P99), "latency_ms_max": millis(d.All.Latency.Max),
	}
	return r.Result
}

func group(r *checker.Findings, h *history.History, ops []int) Group {
	var g Group
	var ds []time.Duration
	for _, i := range ops {
		r.Step()
		g.Add(h.Type(i))
		if h.Type(i) == history.OK {
			ds = append(ds, h.Done(i)-h.Invoke(i))
		}
	}
	g.Latency = Quantiles(ds)
	return g
}

// Quantiles sorts ds and returns its median, 99th percentile and maximum.
func Quantiles(ds []time.Duration) Latency {
	if len(ds) == 0 {
		return Latency{}
	}
	slices.Sort(ds)
	return Latency{ds[(len(ds)-1)/2], ds[(len(ds)-1)*99/100], ds[len(ds)-1]}
}

func percent(a, b int) float64 {
	if b == 0 {
		return 0
	}
	return 100 * float64(a) / float64(b)
}

func millis(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

// String formats c, as in "12 ok, 3 failed, 1 unknown".
func (c Count) String() string {
	return fmt.Sprintf("%d ok, %d failed, %d unknown", c.OK, c.Fail, c.Info)
}
