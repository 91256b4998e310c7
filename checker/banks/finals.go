package banks

import (
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/history"
)

// quiet returns the time when the last fault or write ended. It returns history.Forever if one of
// them never ended, or if the run did not finish.
func quiet(h *history.History, isWrite func(i int) bool) time.Duration {
	if !faults.Finished(h) {
		return history.Forever
	}
	var end time.Duration
	for _, s := range faults.Spans(h) {
		if !s.Ended {
			return history.Forever
		}
		end = max(end, s.End)
	}
	for i := range h.Len() {
		if h.Type(i) != history.Fail && isWrite(i) {
			end = max(end, h.Done(i))
		}
	}
	return end
}

// lastReads returns, for each node, the last successful read that was invoked after the given time.
// It returns nil if some node has no such read.
func lastReads(h *history.History, after time.Duration, isRead func(i int) bool) []int {
	last := make([]int, len(h.Nodes()))
	for i := range h.Len() {
		if h.Invoke(i) > after && h.Type(i) == history.OK && isRead(i) {
			last[h.NodeID(i)] = i + 1
		}
	}
	if slices.Contains(last, 0) {
		return nil
	}
	for n := range last {
		last[n]--
	}
	return last
}
