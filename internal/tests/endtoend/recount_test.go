package endtoend_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

// This file counts the damage in a history.jsonl. It uses no code of faultline.

const never = math.MaxInt64

// A call is an operation in a history file.
type call struct {
	f, key, node, outcome string
	in, out               any
	observed              json.RawMessage
	// to is never if the call may still take effect.
	from, to int64
}

func readCalls(t *testing.T, dir string) (all []*call) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, "history.jsonl"))
	if err != nil {
		t.Fatal(err)
	}
	open := map[float64]*call{}
	for line := range bytes.Lines(text) {
		var e struct {
			Time                       int64
			Process, Value             any
			Type, F, Key, Node, Server string
			Observed                   json.RawMessage
		}
		if err := json.Unmarshal(line, &e); err != nil {
			t.Fatal(err)
		}
		process, isClient := e.Process.(float64)
		switch {
		case !isClient || process < 0: // the nemesis
		case e.Type == "invoke":
			open[process] = &call{f: e.F, key: e.Key, node: e.Node, in: e.Value, outcome: "info", from: e.Time, to: never}
			all = append(all, open[process])
		case e.Type != "info":
			c := open[process]
			c.outcome, c.out, c.observed, c.to = e.Type, e.Value, e.Observed, e.Time
			if e.Server != "" {
				c.node = e.Server
			}
		}
	}
	return all
}

// A span has the least and the greatest figure that a history allows. They are equal if simple rules can count it.
type span struct{ least, most int }

// A recount has the figures of one workload.
type recount struct {
	operations, keys int
	// damage is by the plural that reports use. staleAt and staleKeys are nil unless they are exact.
	damage    map[string]span
	staleAt   map[string]int
	staleKeys map[string]bool
	// firstStale is when the first stale read of a register returned.
	firstStale int64
}

func recountOf(workload string, calls []*call) recount {
	byKey := map[string][]*call{}
	for _, c := range calls {
		if c.key != "" {
			byKey[c.key] = append(byKey[c.key], c)
		}
	}
	r := recount{operations: len(calls), keys: len(byKey), damage: map[string]span{}, firstStale: never}
	r.staleAt, r.staleKeys = map[string]int{}, map[string]bool{}
	for _, own := range byKey {
		switch workload {
		case "register":
			r.register(own)
		case "cache":
			r.cache(own)
		case "set":
			r.set(own)
		case "lock":
			r.lock(own)
		}
	}
	if stale := r.damage["stale reads"]; stale.least != stale.most || workload != "register" && workload != "cache" {
		r.staleAt, r.staleKeys = nil, nil
	}
	return r
}

func (r *recount) add(kind string, least, most int) {
	r.damage[kind] = span{r.damage[kind].least + least, r.damage[kind].most + most}
}

func count(calls []*call, match func(*call) bool) (n int) {
	for _, c := range calls {
		if match(c) {
			n++
		}
	}
	return n
}

// wrote returns the value that a call may have written.
func (c *call) wrote() (value string, writes bool) {
	switch {
	case c.outcome == "fail":
	case c.f == "write":
		return fmt.Sprint(c.in), true
	case c.f == "delete":
		return fmt.Sprint(nil), true
	case c.f == "cas":
		return fmt.Sprint(c.in.([]any)[1]), true
	case c.f == "set":
		return fmt.Sprint(c.in.(map[string]any)["v"]), true
	}
	return "", false
}

// saw returns the value that a call has found.
func (c *call) saw() (value string, reads bool) {
	var seen any
	switch {
	case c.outcome == "ok" && (c.f == "read" || c.f == "get"):
		return fmt.Sprint(c.out), true
	case c.outcome == "ok" && c.f == "cas":
		return fmt.Sprint(c.in.([]any)[0]), true
	case c.outcome == "fail" && c.f == "cas" && json.Unmarshal(c.observed, &seen) == nil:
		return fmt.Sprint(seen), true
	}
	return "", false
}

func (c *call) writes() bool { _, writes := c.wrote(); return writes }
func (c *call) reads() bool  { _, reads := c.saw(); return reads }

// known returns by when the value of a write was certainly there, according to all calls but one.
func known(calls []*call, write, except *call) int64 {
	value, _ := write.wrote()
	by := write.to
	for _, c := range calls {
		if seen, reads := c.saw(); reads && seen == value && c != except && c.to >= write.from && write.f != "delete" {
			by = min(by, c.to)
		}
	}
	return by
}

// lastReads returns what each node has returned last.
func lastReads(calls []*call) (values []string) {
	var nodes []string
	for _, c := range slices.Backward(calls) {
		if seen, reads := c.saw(); reads && c.f != "cas" && !slices.Contains(nodes, c.node) {
			nodes, values = append(nodes, c.node), append(values, seen)
		}
	}
	slices.Sort(values)
	return slices.Compact(values)
}

// missed returns the writes that had replaced the value of a read before it began. sure has the result of known for each write.
func missed(calls []*call, sure map[*call]int64, read *call) (newer []*call) {
	seen, _ := read.saw()
	since := int64(-1) // a key begins without a value
	source := slices.IndexFunc(calls, func(c *call) bool { value, writes := c.wrote(); return writes && value == seen })
	if source >= 0 {
		since = known(calls, calls[source], read)
	} else if seen != fmt.Sprint(nil) {
		return nil
	}
	for write, by := range sure {
		if write.from > since && by < read.from {
			newer = append(newer, write)
		}
	}
	return newer
}

func knownOfAll(calls []*call) map[*call]int64 {
	sure := map[*call]int64{}
	for _, c := range calls {
		if c.writes() {
			sure[c] = known(calls, c, nil)
		}
	}
	return sure
}

// register counts one key. If no write of it is lost, each read that missed a write is a stale read.
func (r *recount) register(calls []*call) {
	last, sure := lastReads(calls), knownOfAll(calls)
	r.add("diverged keys", 0, min(1, len(last)-1))
	values := map[string]bool{}
	for write := range sure {
		value, _ := write.wrote()
		values[value] = true
	}
	if len(values) < len(sure) || values[fmt.Sprint(nil)] { // a value does not tell its write
		r.add("stale reads", 0, count(calls, (*call).reads))
		r.add("lost writes", 0, len(sure))
		return
	}
	stale, mayBeLost, swapped := 0, false, map[string]bool{}
	lastAt := map[string]bool{} // whether the last read at a node was stale
	for _, c := range calls {
		seen, reads := c.saw()
		if !reads {
			continue
		}
		isStale, swaps := len(missed(calls, sure, c)) > 0, c.f == "cas" && c.outcome == "ok"
		mayBeLost = mayBeLost || swaps && (isStale || swapped[seen])
		swapped[seen], lastAt[c.node] = swapped[seen] || swaps, isStale
		if isStale {
			stale++
			r.staleAt[c.node]++
			r.staleKeys[c.key], r.firstStale = true, min(r.firstStale, c.to)
		}
	}
	if stale == 0 && returnsToAValue(calls, sure) { // the search reports that once, as a stale read or a contradiction
		r.add("stale reads", 0, 1)
	}
	for _, isStale := range lastAt {
		mayBeLost = mayBeLost || isStale
	}
	if mayBeLost {
		r.add("stale reads", 0, stale)
		r.add("lost writes", 0, len(sure))
		return
	}
	r.add("stale reads", stale, stale)
	r.add("lost writes", 0, min(stale, 1)*len(sure)) // a partition may have undone a write that a later one has replaced
}

// returnsToAValue reports whether a read has found a value although an earlier read had found another one after it.
func returnsToAValue(calls []*call, sure map[*call]int64) bool {
	for write, by := range sure {
		value, _ := write.wrote()
		left := int64(never)
		for _, c := range calls {
			switch seen, reads := c.saw(); {
			case reads && seen == value && c.from > left:
				return true
			case reads && seen != value && c.from > by:
				left = min(left, c.to)
			}
		}
	}
	return false
}

// cache counts one key. A get that finds an old value is stale, unless the value had expired or stays until the end.
func (r *recount) cache(calls []*call) {
	last, sure := lastReads(calls), knownOfAll(calls)
	r.add("diverged keys", 0, min(1, len(last)-1))
	lost, expired, old := 0, 0, 0
	for _, get := range calls {
		seen, reads := get.saw()
		source := slices.IndexFunc(calls, func(c *call) bool { value, _ := c.wrote(); return c.f == "set" && value == seen })
		if !reads || source < 0 {
			continue
		}
		set := calls[source]
		vanished := slices.ContainsFunc(calls, func(c *call) bool { return c.reads() && c.out == nil && c.from > sure[set] && c.to < get.from })
		ttl, _ := set.in.(map[string]any)["ttl_ns"].(float64)
		isOld, isLate := len(missed(calls, sure, get)) > 0, ttl > 0 && get.from-sure[set] > int64(ttl)
		if isOld {
			old++
		}
		switch {
		case isLate:
			expired++
			r.add("stale reads", 0, 1)
		case isOld && slices.Contains(last, seen):
			lost = 1
			r.add("stale reads", 0, 1)
		case isOld || vanished:
			r.add("stale reads", 1, 1)
			r.staleAt[get.node]++
			r.staleKeys[get.key] = true
		}
	}
	misses := count(calls, func(get *call) bool { return get.reads() && get.out == nil && hadValue(sure, get) })
	r.add("lost writes", 0, misses+old)
	r.add("resurrected elements", 0, lost)
	r.add("expired reads", 0, expired)
	r.add("early evictions", 0, misses)
}

// hadValue reports whether a set before a get had neither expired nor certainly been replaced.
func hadValue(sure map[*call]int64, get *call) bool {
	replaced := int64(-1)
	for write, by := range sure {
		if by < get.from {
			replaced = max(replaced, write.from)
		}
	}
	for write, by := range sure {
		entry, isSet := write.in.(map[string]any)
		ttl, _ := entry["ttl_ns"].(float64)
		if isSet && replaced <= by && by < get.from && (ttl == 0 || get.to < write.from+int64(ttl)) {
			return true
		}
	}
	return false
}

// set counts the elements of one key that were acknowledged and never removed, but that no node has in the end.
func (r *recount) set(calls []*call) {
	for _, add := range calls {
		if add.f != "add" || add.outcome == "fail" {
			continue
		}
		var answers []bool
		removed := false
		for _, c := range calls {
			switch elements, _ := c.out.([]any); {
			case c.f == "remove" && c.in == add.in && c.outcome != "fail":
				removed = true
			case c.outcome != "ok" || c.from < add.from:
			case c.f == "read":
				answers = append(answers, slices.Contains(elements, add.in))
			case c.f == "contains" && c.in == add.in:
				answers = append(answers, c.out == true)
			}
		}
		ending := answers[max(0, len(answers)-5):] // one final read at each of at most five nodes
		switch {
		case !removed && add.outcome == "ok" && len(ending) > 0 && !slices.Contains(ending, true):
			r.add("lost writes", 1, 1)
		case slices.Contains(ending, removed) && (add.outcome == "ok" || slices.Contains(answers, true)):
			r.add("lost writes", 0, 1)
		default:
			r.add("lost writes", 0, 0)
		}
	}
}

// lock counts one key. An update is lost if another one has replaced the same value.
func (r *recount) lock(calls []*call) {
	grants := count(calls, func(c *call) bool { return c.f == "acquire" && c.outcome == "ok" })
	r.add("double holds", 0, max(0, grants-1))
	replaced, lost := map[any]bool{}, 0
	for _, c := range calls {
		if update, _ := c.out.(map[string]any); c.f == "update" && c.outcome == "ok" {
			if replaced[update["read"]] {
				lost++
			}
			replaced[update["read"]] = true
		}
	}
	unsure := count(calls, func(c *call) bool { return c.f == "update" && c.outcome == "info" })
	r.add("lost updates under the lock", lost, lost+unsure)
}
