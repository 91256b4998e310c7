package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/actors"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	objectKeys = 12  // maximum number of keys shown
	objectBars = 600 // maximum number of bars per key
)

// objects is the section of a report about locks or about a cache. It has one chart per key, which
// shows when clients held the lock, or when the key had an entry.
type objects struct {
	Title, Note string
	Charts      []objectChart
	Ticks       []chartTick // the time axis of each chart
}

type objectChart struct {
	Name, Text string
	Height     int
	Bars       []objectBar
}

type objectBar struct{ X, W, Y, Class, Title string }

// hold is a time interval in a chart: a client holding a lock, or the lifetime of a cache entry.
type hold struct {
	from, to time.Duration
	process  history.Process
	words    string
	open     bool // the history does not contain its end
	clash    bool // overlaps another hold
	get      bool // true for a read of the entry, which is drawn as a tick
}

// newObjects returns the charts, or nil if the workload has neither locks nor cache entries.
func newObjects(h *history.History, r rundir.Results, length time.Duration) *objects {
	fs := h.Fs()
	switch {
	case slices.Contains(fs, locks.Acquire):
		return draw(holdsOf(h), h, r, length, objects{Title: "Holds", Note: "Each bar shows how long a client believed it held a lock. " +
			"It begins with the reply to acquire, and ends when the client released or lost the lock, when the lease ended, or after the client's last operation. Overlaps are marked."})
	case slices.Contains(fs, "set") && slices.Contains(fs, "get"):
		return draw(lifetimesOf(h), h, r, length, objects{Title: "Lifetimes", Note: "Each bar is an entry of the cache. " +
			"It begins when set was invoked and ends one TTL after set returned. Ticks are reads."})
	}
	return nil
}

// holdsOf returns, for each key, the periods during which clients held its lock.
func holdsOf(h *history.History) map[int][]hold {
	holds := map[int][]hold{}
	for _, x := range locks.Holds(h) {
		i := x.Acquire
		holds[h.KeyID(i)] = append(holds[h.KeyID(i)], hold{
			from: h.Done(i), to: x.Until, process: h.Process(i), open: !x.Ended, words: outcomeWords(h.Operation(i)),
		})
	}
	for key := range holds {
		markOverlaps(holds[key])
	}
	return holds
}

// markOverlaps sets the field `clash` of each hold that overlaps another hold.
func markOverlaps(holds []hold) {
	slices.SortStableFunc(holds, func(a, b hold) int { return cmp.Compare(a.from, b.from) })
	last := -1
	for i := range holds {
		if last >= 0 && holds[i].from < holds[last].to {
			holds[i].clash, holds[last].clash = true, true
		}
		if last < 0 || holds[i].to > holds[last].to {
			last = i
		}
	}
}

// lifetimesOf returns, for each key, the lifetimes of its cache entries and the reads of these
// entries.
func lifetimesOf(h *history.History) map[int][]hold {
	lives := map[int][]hold{}
	for i := range h.Len() {
		key := h.KeyID(i)
		switch f := h.F(i); {
		case f == "set" && h.Type(i) != history.Fail:
			o := h.Operation(i)
			m, _ := o.In.(map[string]any)
			ttl, _ := m["ttl_ns"].(int64)
			end := o.Done
			if end == history.Forever {
				end = o.Invoke
			}
			lives[key] = append(lives[key], hold{
				from: o.Invoke, to: end + time.Duration(ttl), process: o.Process, words: inputWords(o), open: o.Type != history.OK,
			})
		case f == "get" && h.Type(i) == history.OK:
			lives[key] = append(lives[key], hold{
				from: h.Invoke(i), to: h.Done(i), process: h.Process(i), words: "get → " + outcomeWords(h.Operation(i)), get: true,
			})
		}
	}
	return lives
}

// draw adds a chart for each key. Keys with anomalies come first, then keys with overlapping holds.
func draw(of map[int][]hold, h *history.History, r rundir.Results, length time.Duration, o objects) *objects {
	o.Ticks = timeTicks(length)
	type ranked struct{ key, rank int }
	anomalies := map[string]int{} // by key
	for _, a := range r.Anomalies {
		anomalies[a.Key]++
	}
	var keys []ranked
	for k, holds := range of {
		rank := -anomalies[h.Keys()[k]] << 20
		for _, x := range holds {
			if x.clash {
				rank--
			}
		}
		keys = append(keys, ranked{k, rank})
	}
	slices.SortFunc(keys, func(a, b ranked) int { return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.key, b.key)) })
	for i, k := range keys {
		if i == objectKeys {
			o.Note += fmt.Sprintf(" %d of %d keys are shown.", i, len(keys))
			break
		}
		o.Charts = append(o.Charts, drawObject(h.Keys()[k.key], of[k.key], length, r.Names()))
	}
	return &o
}

// drawObject returns the chart of one key. If bars overlap, it draws them below each other.
func drawObject(key string, holds []hold, length time.Duration, who actors.Names) objectChart {
	c := objectChart{Name: key}
	var lanes []time.Duration
	clashes := 0
	for i, x := range holds {
		if x.clash {
			clashes++
		}
		if i >= objectBars {
			continue
		}
		lane := 0
		if !x.get {
			for lane < len(lanes) && lanes[lane] > x.from && lane < 5 {
				lane++
			}
			if lane == len(lanes) {
				lanes = append(lanes, 0)
			}
			lanes[lane] = max(lanes[lane], x.to)
		}
		c.Bars = append(c.Bars, x.bar(lane, length, who))
	}
	c.Height = 14*max(1, len(lanes)) + 3
	c.Text = phrase.Plural(len(holds), "bar")
	if clashes > 0 {
		c.Text += fmt.Sprintf(", %d overlap", clashes)
	}
	if len(holds) > objectBars {
		c.Text += fmt.Sprintf("; only the first %d are shown", objectBars)
	}
	return c
}

func (x hold) bar(lane int, length time.Duration, who actors.Names) objectBar {
	class := "hold"
	switch {
	case x.get:
		class = "get"
	case x.clash:
		class = "hold clash"
	case x.open:
		class = "hold open"
	}
	to := min(x.to, length)
	return objectBar{
		X: px(float64(x.from) / float64(length) * chartWidth),
		W: px(max(1.5, float64(to-x.from)/float64(length)*chartWidth)),
		Y: strconv.Itoa(3 + 14*lane), Class: class,
		Title: fmt.Sprintf("%s: %s, %s – %s", who.Name(x.process), x.words, clock(x.from), clock(x.to)),
	}
}
