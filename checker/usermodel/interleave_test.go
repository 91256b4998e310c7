package usermodel_test

import (
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/tickets"
)

// The history has more keys than are searched at once.
func TestInterleavedKeysAgreeWithBruteForce(t *testing.T) {
	shape := tickets.Shape{Ops: 2400, Keys: 300, Clients: 3, Unknown: 0.1, Wrong: 0.05}
	h := tickets.History(rand.New(rand.NewPCG(1, 0)), shape)
	keys := make([][]int, len(h.Keys()))
	for i := range h.Len() {
		if h.Type(i) != history.Fail {
			keys[h.KeyID(i)] = append(keys[h.KeyID(i)], i)
		}
	}
	legal := 0
	for _, ops := range keys {
		if isLegal(h, 0, ops, func(i int) bool { return h.Type(i) == history.Info }) {
			legal++
		}
	}
	_, d := check(t, modelOf(tickets.Step), checker.Budget{}, h)
	if d.Legal != legal || d.Illegal != len(keys)-legal || d.Legal == 0 || d.Illegal == 0 {
		t.Errorf("got %d legal and %d illegal keys; want %d of %d legal", d.Legal, d.Illegal, legal, len(keys))
	}
}

// The search of the key "hard" soon knows all its steps, and then needs 2^40 of them without waiting for the program.
func TestAHardKeyLetsTheOthersGoOn(t *testing.T) {
	const lost, changes = 40, 100
	var events []history.Event
	record := func(e history.Event) {
		e.Time = time.Duration(len(events))
		events = append(events, e)
	}
	for client := range history.Process(lost) {
		record(history.Event{Process: client + 1, Key: "hard", F: "take", Value: int64(client + 1)})
		record(history.Event{Process: client + 1, Type: history.Info, Key: "hard", F: "take"})
	}
	record(history.Event{Key: "hard", F: tickets.Last})
	record(history.Event{Type: history.OK, Key: "hard", F: tickets.Last, Value: int64(-1)})
	for before := range int64(changes) {
		record(history.Event{Key: "easy", F: "take", Value: int64(1)})
		record(history.Event{Type: history.OK, Key: "easy", F: "take", Value: min(before+1, changes-1)})
	}
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	r, _ := check(t, modelOf(tickets.Step), checker.Budget{Time: 20 * time.Second}, h)
	if r.Verdict != checker.Invalid || !strings.Contains(r.Reason, "another key already has an anomaly") {
		t.Errorf("got %v, since %q; want the easy key's anomaly before the time limit", r.Verdict, r.Reason)
	}
}
