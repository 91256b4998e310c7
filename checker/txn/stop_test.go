package txn

import (
	"errors"
	"fmt"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/history"
)

// TestLongTransactionsKeepTheTimeLimit checks that the time limit also ends a check that compares
// two long transactions.
func TestLongTransactionsKeepTheTimeLimit(t *testing.T) {
	t.Parallel()
	const keys = 2 * manyMops
	writes, reads := make([]history.Mop, keys), make([]history.Mop, keys)
	for i := range keys {
		key := fmt.Sprint(i)
		writes[i] = history.Mop{F: history.MopWrite, Key: key, Value: int64(i)}
		reads[i] = history.Mop{F: history.MopRead, Key: key, Value: int64(i)}
	}
	var b history.Builder
	for i, mops := range [][]history.Mop{writes, reads} {
		for j, typ := range []history.Type{history.Invoke, history.OK} {
			e := history.Event{Index: 2*i + j, Time: 1, Process: history.Process(i), Type: typ, F: "txn", Value: history.MopsValue(mops)}
			if err := b.Add(e); err != nil {
				t.Fatal(err)
			}
		}
	}
	h := b.History(true)
	x, err := h.Txns()
	if err != nil {
		t.Fatal(err)
	}
	all, err := load(h, x, nil, false, checker.MaxAnomalies)
	if err != nil {
		t.Fatal(err)
	}
	late := errors.New("the time limit")
	if _, err = all.scan(func(int) error { return late }); !errors.Is(err, late) {
		t.Errorf("got %v, want %v", err, late)
	}
}

func TestStops(t *testing.T) {
	t.Parallel()
	checkertest.Stops(t, New(Options{}), func(i int64) (f string, in, out any) {
		return "txn", history.MopsValue([]history.Mop{{F: history.MopAppend, Key: "k", Value: i}}), history.MopsValue([]history.Mop{{F: history.MopAppend, Key: "k", Value: i}})
	})
}
