package linear

import (
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/synth"
	"github.com/faultline-dev/faultline/history"
)

// TestClaimed checks the engine that sorts operations by the system's version numbers. It must
// decide histories in which values repeat, also if outcomes are unknown. If the versions show an
// impossible order, it must not decide.
func TestClaimed(t *testing.T) {
	t.Parallel()
	for _, info := range []float64{0, 0.05} {
		o := synth.Options{Model: "cas-register", Ops: 5000, Processes: 8, Keys: 2, Values: 3, Versions: true, Info: info, Seed: 1}
		h, err := synth.History(o)
		if err != nil {
			t.Fatal(err)
		}
		r := check(t.Context(), h, Options{Model: model.CASRegister()})
		if r.Verdict != checker.Valid || info == 0 && r.Engine != Fast {
			t.Errorf("with a fraction of %v unknown outcomes: %v by %s", info, r.Verdict, r.Engine)
		}
		o.Anomaly, o.At = "stale-read", 0.5
		if h, err = synth.History(o); err != nil {
			t.Fatal(err)
		}
		if r = check(t.Context(), h, Options{Model: model.CASRegister(), Engine: Fast}); r.Verdict == checker.Valid && info == 0 {
			t.Errorf("with a stale read: %v by %s", r.Verdict, r.Engine)
		}
	}
}

// TestClaimedQueue checks that versions decide histories of queues in which outcomes are unknown.
// The general search would need too long for them.
func TestClaimedQueue(t *testing.T) {
	t.Parallel()
	for seed := range uint64(20) {
		h, err := synth.History(synth.Options{Model: "queue", Ops: 2000, Processes: 30, Keys: 1, Versions: true, Info: 0.02, Seed: seed})
		if err != nil {
			t.Fatal(err)
		}
		if r := check(t.Context(), h, Options{Model: model.Queue(), Engine: Fast}); r.Verdict != checker.Valid {
			t.Errorf("seed %d: %v by %s: %s", seed, r.Verdict, r.Engine, r.Reason)
		}
	}
}

// TestClaimedCounter checks that versions decide most histories of counters in which outcomes are
// unknown, and that no add counts twice.
func TestClaimedCounter(t *testing.T) {
	t.Parallel()
	decided := 0
	for seed := range uint64(20) {
		h, err := synth.History(synth.Options{Model: "counter", Ops: 200, Processes: 60, Keys: 1, Versions: true, Info: 0.1, Seed: seed})
		if err != nil {
			t.Fatal(err)
		}
		if check(t.Context(), h, Options{Model: model.Counter(), Engine: Fast}).Verdict == checker.Valid {
			decided++
		}
	}
	if decided < 18 {
		t.Errorf("versions decided only %d of 20 histories", decided)
	}
	h := checkertest.History([]checkertest.Row{
		{Invoke: 1, Type: history.Info, F: "add", In: int64(1)},
		{Invoke: 2, Type: history.Info, F: "add", In: int64(5)},
		{Invoke: 3, Return: 4, Type: history.OK, F: "read", Out: int64(1), Version: 1},
		{Invoke: 5, Return: 6, Type: history.OK, F: "read", Out: int64(2), Version: 2},
	})
	if r := check(t.Context(), h, Options{Model: model.Counter()}); r.Verdict != checker.Invalid {
		t.Errorf("an add that counts twice: %v by %s", r.Verdict, r.Engine)
	}
}
