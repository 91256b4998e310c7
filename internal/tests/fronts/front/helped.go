package main

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients/helpers/go/faultline"
	"github.com/faultline-dev/faultline/internal/tests/fronts/habits"
)

// helped is a client program that uses faultline's helper. It builds ids, tickets and accounts on the registers.
type helped struct {
	http    *http.Client
	address string
}

func serveHelped(h habits.Habits) {
	c := &helped{http: newHTTPClient()}
	connect := func(cluster faultline.Cluster) error {
		c.address = cluster.Address
		return nil
	}
	tickets := faultline.Workload[int64]{
		Connect: connect, ByKey: true, Final: []string{"last"},
		Generate: func(random *faultline.Random) (string, any) { return []string{"take", "last"}[random.IntN(2)], nil },
		Operations: map[string]faultline.Operation{
			"take": c.take,
			"last": func(ctx context.Context, r faultline.Request) (any, error) { return c.number(ctx, r.Key) },
		},
	}
	if h.JudgesHistory {
		tickets.Check = checkTickets
	} else {
		tickets.Step = stepTickets
	}
	bank := faultline.Bank{Connect: connect, Open: c.open, Transfer: c.transfer, Balances: c.balances}
	faultline.Serve(tickets, faultline.UniqueIDs{Connect: connect, Generate: c.take}, bank)
}

func stepTickets(last int64, op faultline.Op) (int64, any) {
	if op.F == "take" {
		last++
	}
	return last, last
}

// checkTickets finds an answer that lacks a ticket which was taken before it began.
func checkTickets(history []faultline.Op) []faultline.Anomaly {
	taken := map[string][]faultline.Op{}
	for _, op := range history {
		if op.Type != "ok" {
			continue
		}
		for _, earlier := range taken[op.Key] {
			if earlier.End < op.Start && earlier.Result.Int() > op.Result.Int() {
				explain := fmt.Sprintf("%s returned %v after the ticket %v", op.F, op.Result, earlier.Result)
				return []faultline.Anomaly{{Name: "old-ticket", Explain: explain, Ops: []faultline.Op{earlier, op}}}
			}
		}
		if op.F == "take" {
			taken[op.Key] = append(taken[op.Key], op)
		}
	}
	return nil
}

func (c *helped) send(ctx context.Context, q request) (answer, error) {
	status, a, err := send(ctx, c.http, c.address, q)
	switch {
	case err != nil && typeOfError(err) == "fail", status == http.StatusServiceUnavailable:
		return a, fmt.Errorf("%w: the node is unavailable", faultline.ErrRefused)
	case err == nil && a.Error != "":
		err = fmt.Errorf("status %d: %s", status, a.Error)
	}
	return a, err
}

// number returns the value of a register, or 0.
func (c *helped) number(ctx context.Context, key string) (int64, error) {
	a, err := c.send(ctx, request{operation: "read", key: key})
	if err != nil {
		return 0, fmt.Errorf("%w: %w", faultline.ErrRefused, err)
	}
	text, _ := a.Value.(json.Number)
	return cmp.Or(text, "0").Int64()
}

// update changes a register in one atomic step, unless change returns the same value.
func (c *helped) update(ctx context.Context, key string, change func(int64) int64) (int64, error) {
	for { // the deadline ends it
		old, err := c.number(ctx, key)
		if err != nil {
			return 0, err
		}
		q := request{operation: "cas", key: key, value: change(old)}
		if q.value == old {
			return old, nil
		}
		if old != 0 {
			q.old = &old
		}
		if a, err := c.send(ctx, q); err != nil || a.Rows == 1 {
			return q.value, err
		}
	}
}

func (c *helped) take(ctx context.Context, r faultline.Request) (any, error) {
	return c.update(ctx, r.Key, func(last int64) int64 { return last + 1 })
}

// The accounts a00 to a07 share one register. Each has a part of it that is large enough for the total of 100.
const bankKey, accountBits = "k777", 7

// placeOf returns the register of an account, and the account's bits in it.
func placeOf(account string) (key string, shift int, mask int64) {
	number, err := strconv.Atoi(strings.TrimPrefix(account, "a"))
	if err != nil { // a probe has its own register
		return account, 0, -1
	}
	return bankKey, accountBits * number, 1<<accountBits - 1
}

func (c *helped) open(ctx context.Context, balances map[string]int64) error {
	var key string
	var all int64
	for account, balance := range balances {
		var shift int
		key, shift, _ = placeOf(account)
		all |= balance << shift
	}
	_, err := c.update(ctx, key, func(old int64) int64 { return cmp.Or(old, all) })
	return err
}

func (c *helped) transfer(ctx context.Context, from, to string, amount int64) (moved bool, err error) {
	key, source, mask := placeOf(from)
	_, target, _ := placeOf(to)
	_, err = c.update(ctx, key, func(all int64) int64 {
		if moved = all>>source&mask >= amount; !moved {
			return all
		}
		return all - amount<<source + amount<<target
	})
	return moved, err
}

func (c *helped) balances(ctx context.Context, accounts []string) (map[string]int64, error) {
	key, _, _ := placeOf(accounts[0])
	all, err := c.number(ctx, key)
	balances := map[string]int64{}
	for _, account := range accounts {
		if _, shift, mask := placeOf(account); all != 0 {
			balances[account] = all >> shift & mask
		}
	}
	return balances, err
}
