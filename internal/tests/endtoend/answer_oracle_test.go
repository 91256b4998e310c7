package endtoend_test

import (
	"reflect"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports"
)

func isRead(o history.Operation) bool { return o.F == "read" || o.F == "get" || o.F == "contains" }

// whyCorrect returns why an answer may not be called wrong, or "". It knows the rules of registers, caches and sets.
func whyCorrect(run reports.Source, answer history.Operation) string {
	_, regressed := run.Results.Count()["version-regression"]
	workload := run.Results.Workload
	switch {
	case workload == "cache":
		return whyCorrectMiss(run.History, answer)
	case workload != "register" && workload != "set", regressed && answer.Version != 0:
		return ""
	case !observes(answer):
		return "it has returned no data"
	case workload == "set" && answer.F == "read": // a whole set has no single state
		return ""
	}
	var others []history.Operation
	for o := range run.History.Operations() {
		sameElement := workload != "set" || reflect.DeepEqual(o.In, answer.In)
		if o.Key == answer.Key && sameElement && o.Index != answer.Index {
			others = append(others, o)
		}
	}
	isNewer := func(o history.Operation) bool {
		return o.Type == history.OK && o.Return < answer.Invoke && answer.Version > 0 && o.Version > answer.Version
	}
	if workload == "register" && slices.ContainsFunc(others, isNewer) {
		return ""
	}
	if outvoted(others, answer) || !explained(others, answer) {
		return ""
	}
	return "a write explains it, and no other operation contradicts that"
}

// whyCorrectMiss returns why a cache may have found nothing, or "".
func whyCorrectMiss(h *history.History, get history.Operation) string {
	if get.F != "get" || get.Out != nil {
		return ""
	}
	var last history.Operation
	for o := range h.Operations() {
		if o.Key == get.Key && o.F != "get" && o.Type != history.Fail && o.Invoke < get.Return {
			last = o
		}
	}
	entry, _ := last.In.(map[string]any)
	ttl, _ := entry["ttl_ns"].(int64)
	if last.F == "set" && (ttl == 0 || last.Invoke+time.Duration(ttl) > get.Return) {
		return ""
	}
	return "the last value was deleted, or may have expired"
}

func observes(o history.Operation) bool {
	return o.Observed != nil || o.Type == history.OK && (isRead(o) || o.F == "cas")
}

// stateSeen returns the state that an operation has seen, and stateAfter the state that it has left. The state of an
// element is a boolean.
func stateSeen(o history.Operation) any {
	switch {
	case o.Observed != nil:
		return o.Observed.Value
	case o.F == "cas":
		return o.In.([]any)[0]
	}
	return o.Out
}

func stateAfter(o history.Operation) any {
	switch {
	case isRead(o), o.Observed != nil:
		return stateSeen(o)
	case o.F == "cas":
		return o.In.([]any)[1]
	case o.F == "add", o.F == "remove":
		return o.F == "add"
	}
	return o.In
}

// explained reports whether the state that an answer has found can still be current: it is the initial one or that of
// some write, and no operation between that write and the answer has left another state.
func explained(others []history.Operation, answer history.Operation) bool {
	state := stateSeen(answer)
	sources := slices.DeleteFunc(slices.Clone(others), func(o history.Operation) bool {
		return isRead(o) || o.Type == history.Fail || o.Invoke > answer.Return || !reflect.DeepEqual(stateAfter(o), state)
	})
	if state == nil || state == false {
		sources = append(sources, history.Operation{Return: -1})
	}
	return slices.ContainsFunc(sources, func(source history.Operation) bool {
		return !slices.ContainsFunc(others, func(o history.Operation) bool { return replaces(o, source, others, answer) })
	})
}

// replaces reports whether o proves that the state which source has left was gone before the answer, or for it.
func replaces(o, source history.Operation, others []history.Operation, answer history.Operation) bool {
	state := stateSeen(answer)
	if o.Type != history.OK && o.Observed == nil || reflect.DeepEqual(stateAfter(o), state) {
		return false
	}
	swaps := func(x history.Operation) bool { return x.F == "cas" && x.Type == history.OK }
	if swaps(o) && reflect.DeepEqual(stateSeen(o), state) && (swaps(answer) || o.Return < answer.Invoke) {
		return true
	}
	written := source.Return // a write with an unknown outcome has happened when its value is seen
	for _, seen := range others {
		if observes(seen) && reflect.DeepEqual(stateSeen(seen), state) && seen.Return > source.Invoke {
			written = min(written, seen.Return)
		}
	}
	return o.Invoke > written && o.Return < answer.Invoke
}

// outvoted reports whether the last answers of most nodes differ from the last answer of this node.
func outvoted(others []history.Operation, answer history.Operation) bool {
	last := map[string]history.Operation{}
	for _, o := range others {
		if o.F == answer.F && isRead(o) && o.Type == history.OK && o.At() != answer.At() {
			last[o.At()] = o
		}
	}
	against := 0
	for _, o := range last {
		if reflect.DeepEqual(o.Out, answer.Out) {
			against--
		} else {
			against++
		}
	}
	changedLater := slices.ContainsFunc(others, func(o history.Operation) bool { return !isRead(o) && o.Done > answer.Invoke })
	return against > 1 && !changedLater
}
