package reads_test

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/checker/synth"
	"github.com/faultline-dev/faultline/history"
)

// sureOf returns when a write had certainly taken effect: the first return of the write, or of a read of its value.
// The operation without does not count.
func sureOf(h *history.History, write, without int) time.Duration {
	sure := h.Return(write)
	for i := range h.Len() {
		kind, saw, _, _ := reads.Decode(h, i)
		if i != without && kind == reads.Read && saw == h.In(write) && h.Return(i) >= h.Invoke(write) {
			sure = min(sure, h.Return(i))
		}
	}
	return sure
}

// In these histories each value is written once, so the writes that a read has missed can be listed one by one.
func TestMissedWritesAgreeWithTheirDefinition(t *testing.T) {
	stale := 0
	for seed := range uint64(30) {
		h, err := synth.History(synth.Options{
			Model: "register", Ops: 200, Processes: 1 + int(seed), Keys: 1, Info: 0.05,
			Stuck: 0.1, StuckAt: int64(1 + 3*seed), Seed: seed,
		})
		if err != nil {
			t.Fatal(err)
		}
		var writes []int
		sure := map[int]time.Duration{}
		for i := range h.Len() {
			if kind, _, _, _ := reads.Decode(h, i); kind == reads.Write {
				writes, sure[i] = append(writes, i), sureOf(h, i, -1)
			}
		}
		for _, got := range reads.Of(h, all(h)) {
			read := int(got.Op)
			source := slices.IndexFunc(writes, func(w int) bool { return h.In(w) == h.Out(read) })
			if source < 0 || got.Anomaly() == reads.Future {
				continue
			}
			since := sureOf(h, writes[source], read)
			versions, behind := int32(0), time.Duration(0)
			for _, w := range writes {
				if h.Invoke(w) > since && sure[w] < h.Invoke(read) {
					versions++
					behind = max(behind, h.Invoke(read)-sure[w])
				}
			}
			if got.Versions != versions || got.Behind != behind || (got.Anomaly() == "") != (versions == 0) {
				t.Fatalf("seed %d: %+v, but the read has missed %d writes for %v", seed, got, versions, behind)
			}
			stale += min(1, int(versions))
		}
	}
	if stale < 50 {
		t.Errorf("only %d reads were stale", stale)
	}
}
