package reads_test

import (
	"math/rand/v2"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/history"
)

func all(h *history.History) []int32 {
	ops := make([]int32, h.Len())
	for i := range ops {
		ops[i] = int32(i)
	}
	return ops
}

func TestReads(t *testing.T) {
	for text, want := range map[string][]string{
		// A stale read does not make other reads stale.
		`
p1 write 1 |-|
p1 write 2     |-|
p2 read 1          |-|
p3 read 2              |-|`: {reads.Stale, ""},
		// 1 was written again, but the last read still misses it.
		`
p1 write 1 |-|
p1 write 2     |-|
p1 write 1         |-|
p2 read 1              |-|
p2 read 2                  |-|`: {"", reads.Lost},
		// Its write may still be in progress.
		`
p1 write 1 |-|
p1 write 2     |-|
p1 write 1         |-?
p2 read 1              |-|
p2 read 2                  |-|`: {"", ""},
		`
p1 write 1 |-|
p1 write 2     |-!
p2 read 2          |-|
p2 read 3              |-|
p2 read 4                  |-|
p1 write 4                     |-|`: {reads.Aborted, reads.Phantom, reads.Future},
		// 2 is never seen again.
		`
p1 write 1 |-|
p1 write 2     |-|
p2 read 2          |-|
p2 read 1              |-|
p2 read 1                  |-|`: {"", reads.Lost, reads.Lost},
		// But the node that last returned 2 was not read again.
		`
p1 write 1 |-|
p1 write 2     |-|
p2 n1 read 2       |-|
p2 n2 read 1           |-|
p2 n2 read 1               |-|`: {"", reads.Stale, reads.Stale},
		`
p1 n1 write 1 |-|
p1 n1 write 2     |-|
p2 n1 read 2       |-|
p2 n2 read 1           |-|
p2 n1 read 1               |-|`: {"", reads.Lost, reads.Lost},
		// The write of 2 was not acknowledged.
		`
p1 write 1 |-|
p1 write 2     |-?
p2 read 2          |-|
p2 read 1              |-|`: {"", reads.Stale},
		// Both replaced 1 concurrently.
		`
p1 write 1     |-|
p1 cas 1 2         |-----|
p2 cas 1 3           |-|
p3 cas 1 4           |--|`: {reads.Lost, "", reads.Lost},
		// 13 replaced 10 without having seen 11, so 11 is lost. Later operations hide that.
		`
p1 write 10    |-|
p1 write 11        |-|
p2 cas 10 13           |-|
p1 write 14                |-|
p2 read 14                     |-|`: {reads.Lost, ""},
	} {
		h, err := checkertest.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		for n, s := range reads.Of(h, all(h)) {
			if s.Anomaly() != want[n] {
				t.Errorf("read %d is %q, not %q, in%s", n, s.Anomaly(), want[n], text)
			}
		}
	}
}

// A history with a read that is wrong by itself must be impossible.
func TestReadsAgainstBruteForce(t *testing.T) {
	found := map[string]int{}
	for seed := range uint64(20_000) {
		r := rand.New(rand.NewPCG(seed, 7))
		rows := checkertest.Random(r, checkertest.Config{
			Model: "cas-register", Ops: 3 + r.IntN(5), Processes: 1 + r.IntN(4), Info: 0.2 * float64(r.IntN(2)),
			Observe: r.IntN(2) == 0, Ties: r.IntN(2) == 0, Values: r.IntN(2) * 2,
		})
		for range r.IntN(4) {
			checkertest.Mutate(r, rows)
		}
		h := checkertest.History(rows)
		wrong := ""
		for _, s := range reads.Of(h, all(h)) {
			if name := s.Anomaly(); name != "" {
				wrong = name
				found[name]++
			}
		}
		if wrong == "" {
			continue
		}
		if v, err := checkertest.Brute(h, model.CASRegister()); err != nil || v == checker.Valid {
			t.Fatalf("seed %d: a %s, but the history is %v, %v:\n%+v", seed, wrong, v, err, rows)
		}
	}
	t.Log(found)
	for _, name := range []string{reads.Phantom, reads.Aborted, reads.Future, reads.Stale} {
		if found[name] == 0 {
			t.Errorf("there was no %s", name)
		}
	}
}
