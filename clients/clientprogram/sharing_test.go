package clientprogram

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
)

func TestWorkloadsThatShareAClusterGetDifferentKeys(t *testing.T) {
	usual := regexp.MustCompile(`^k(\d+)$`)
	owners := map[string]string{}
	for _, w := range workloads() {
		alone := NewDriver(clients.System{}, Settings{Workload: w.workload})
		for _, key := range []string{"k0", "k1", "k9000001", "k90000010", "k1~stored", "spare3-1", "r2-k1"} {
			if got := alone.ownKey(key); got != key {
				t.Errorf("%s alone: %s became %s", w.workload, key, got)
			}
			own := alone.Sharing().ownKey(key)
			if other, taken := owners[own]; taken {
				t.Errorf("%s of %s and %s both became %s", key, w.workload, other, own)
			}
			owners[own] = key + " of " + w.workload
			if _, err := strconv.ParseInt(own[1:], 10, 32); usual.MatchString(key) && (own[0] != 'k' || err != nil) {
				t.Errorf("%s of %s became %s, which is not a k and a small number", key, w.workload, own)
			}
		}
	}
}

// echoPool returns a pool whose programs answer each operation with its value. They send its text to asked, if that has room.
func echoPool(t *testing.T, workload string, asked chan<- string) *Pool {
	t.Helper()
	serve := func(_ context.Context, in io.Reader, out io.Writer) error {
		lines := json.NewDecoder(in)
		err := lines.Decode(&hello{})
		fmt.Fprintln(out, `{"operations":["txn","read","write","acquire","release"],"keep":true}`)
		for err == nil {
			var q question
			if err = lines.Decode(&q); err != nil {
				break
			}
			select {
			case asked <- fmt.Sprint(q.Value):
			default:
			}
			err = json.NewEncoder(out).Encode(map[string]any{"id": q.ID, "type": "ok", "value": q.Value})
		}
		return err
	}
	p := NewDriver(clients.System{
		Drivers: clients.Drivers{Program: &clients.Program{Serve: serve}},
	}, Settings{Workload: workload}).Sharing().NewPool(false)
	t.Cleanup(func() { _ = p.Close() })
	return p
}

func clientOf(t *testing.T, p *Pool, worker int) *Client {
	t.Helper()
	c, err := p.Open(t.Context(), worker, clients.Target{})
	if err != nil {
		t.Fatal(err)
	}
	return c.(*Client)
}

func TestTransactionsKeepTheirKeysInTheHistory(t *testing.T) {
	asked := make(chan string, 1)
	c := transactor{clientOf(t, echoPool(t, "rmw", asked), 0)}
	reply, err := c.Txn(t.Context(), []history.Mop{{F: history.MopWrite, Key: "k7", Value: int64(1)}})
	if err != nil {
		t.Fatal(err)
	}
	if sent, done := <-asked, reply.Value.([]history.Mop); sent != "[[w k900000007 1]]" || done[0].Key != "k7" {
		t.Errorf("the program got %s, and the workload %v", sent, done)
	}
}

func TestAFaultKillsTheSameClientOfEachWorkload(t *testing.T) {
	ctx := t.Context()
	registers, locks := echoPool(t, "register", nil), echoPool(t, "lock", nil)
	all := locks.Join(registers.Join(nil))
	write := func(worker int) error {
		_, err := register{clientOf(t, registers, worker)}.Write(ctx, "k0", 1)
		return err
	}
	expect := func(when string, wantClient int, want bool) {
		t.Helper()
		if client, inEffect, err := all.Struck(ctx, "f"); client != wantClient || inEffect != want || err != nil {
			t.Fatalf("%s: client %d, in effect: %v, %v", when, client, inEffect, err)
		}
	}
	all.Strike("f", cluster.KillClient)
	if err := write(1); err != nil {
		t.Fatal(err)
	}
	expect("before a lock is held", -1, false)

	holder := lock{Client: clientOf(t, locks, 1)}
	if _, err := holder.Acquire(ctx, "k0", "owner", 0); err != nil {
		t.Fatal(err)
	}
	holder.Confirm(ctx, "k0")
	if err := write(0); err != nil {
		t.Fatal(err)
	}
	expect("after only the holder was killed", 1, false)

	if write(1) == nil {
		t.Error("the register's client 1 has survived")
	}
	expect("after both were killed", 1, true)

	if err := all.Spare(ctx, "f"); err != nil {
		t.Fatal(err)
	}
	expect("after the fault", 1, false)
}
