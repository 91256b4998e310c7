package caches

import (
	"context"

	"github.com/faultline-dev/faultline/history"
)

// Missed maps each acknowledged set or delete that a get has missed to the last such get. It leaves out a set whose value
// some get has returned after that. A node that lags misses writes too, so this alone does not prove a loss.
func Missed(ctx context.Context, h *history.History, o Options) map[int]int {
	o.WindowsOnly, o.missed = true, map[int]int{}
	New(o).Check(ctx, h)
	return o.missed
}

func (j *job) noteMissed(write, get call) {
	if j.o.missed != nil && j.h.Type(write.op) == history.OK {
		j.o.missed[write.op] = get.op
	}
}

// noteFound needs the gets of a key in their order.
func (j *job) noteFound(set call) { delete(j.o.missed, set.op) }
