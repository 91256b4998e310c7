//go:build unix

package txn

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/speed"
)

// file returns the history of a store without unknown outcomes, in faultline's own format.
func (s store) file() (text []byte) {
	all := s.run()
	events := make([][3]int, 0, 2*len(all)) // time, 1 for a completion, transaction
	for i, t := range all {
		events = append(events, [3]int{t.invoke, 0, i}, [3]int{t.finish, 1, i})
	}
	slices.SortFunc(events, func(a, b [3]int) int { return slices.Compare(a[:], b[:]) })
	text = make([]byte, 0, len(events)*(100+24*s.steps))
	for n, e := range events {
		t := &all[e[2]]
		text = fmt.Appendf(text, `{"index":%d,"time":%d,"process":%d,"type":%q,"f":"txn","value":[`, n, 1000*e[0], t.process, []string{"invoke", "ok"}[e[1]])
		for _, m := range t.mops {
			text = append(append(append(append(append(text, `["`...), m.F...), `","`...), m.Key...), `",`...)
			if v, ok := m.Value.(int64); ok && (e[1] == 1 || m.F == history.MopWrite) {
				text = append(strconv.AppendInt(text, v, 10), "],"...)
			} else {
				text = append(text, "null],"...)
			}
		}
		text = append(text[:len(text)-1], "]}\n"...)
	}
	return text
}

// BenchmarkBlindWrites measures the check of the weak levels, with and without sessions, on 200,000
// transactions of 8 steps in 20 sessions. It fails if that takes more than 3 times as long as reading
// the file. The stores differ in which of the levels they violate.
func BenchmarkBlindWrites(b *testing.B) {
	const promised = 3
	for _, keys := range speed.Variants(100, 10_000) {
		for _, l := range speed.Variants(sessionAtomic, strict, causal, readCommitted) {
			b.Run(fmt.Sprintf("keys=%d/%v", keys, l), func(b *testing.B) {
				text := store{level: l, txns: 200_000, steps: 8, sessions: 20, keys: keys, seed: 1}.file()
				var reads, checks []time.Duration
				for range 5 {
					var h *history.History
					var r checker.Result
					var err error
					if reads = append(reads, speed.ProcessorTime(func() { h, err = history.Read(bytes.NewReader(text), "blind") })); err != nil {
						b.Fatal(err)
					}
					checks = append(checks, speed.ProcessorTime(func() { r = New(Options{Level: TransactionalCausal}).Check(b.Context(), h) }))
					for _, m := range []level{readCommitted, readAtomic, monotonic, sessionAtomic, causal} {
						if got := r.Detail.(Results).Verdicts[m.String()]; got == checker.Unknown || l.implies(m) && got != checker.Valid {
							b.Fatalf("%v is %v", m, got)
						}
					}
					if (r.Verdict == checker.Valid) != l.implies(causal) {
						b.Fatal(r)
					}
				}
				ratio := speed.MedianRatio(checks, reads)
				speed.AtMost(b, "weak levels with blind writes", promised, ratio, "x-reading")
			})
		}
	}
}
