package txns

import (
	"testing"
	"time"

	"github.com/faultline-dev/faultline/history"
)

func TestFinalReadsWaitForTheNewestWrites(t *testing.T) {
	n := newest{}
	for i, w := range []struct {
		outcome           history.Type
		invoked, returned time.Duration
	}{{history.OK, 1, 2}, {history.Info, 3, 4}, {history.OK, 5, 7}, {history.OK, 6, 8}, {history.Fail, 9, 10}} {
		done := Op([]history.Mop{{F: history.MopWrite, Key: "x", Value: int64(i)}})
		done.Type, done.Time = w.outcome, w.returned
		n.observe(done, w.invoked)
	}
	for _, c := range []struct {
		read any
		want bool
	}{
		{nil, false},
		{int64(0), false},
		{int64(1), true},
		{int64(2), true},
		{int64(3), true},
		{int64(4), false},
		{[]any{int64(0), int64(3)}, false},
		{[]any{int64(0), int64(3), int64(2)}, true},
	} {
		if got := n.shownBy(Op([]history.Mop{{F: history.MopRead, Key: "x", Value: c.read}}).Value); got != c.want {
			t.Errorf("%v is final: %v", c.read, got)
		}
	}
}
