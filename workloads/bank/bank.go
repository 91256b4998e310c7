// Package bank implements a workload of bank accounts. Transfers move money from one account to
// another. Reads return the balances of all accounts, and their sum must always be the same.
package bank

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/banks"
	"github.com/faultline-dev/faultline/checker/health/diverged"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
	"github.com/faultline-dev/faultline/workloads/internal/txns"
)

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "bank",
		Doc:  "transfers between bank accounts; checks that every read of all accounts shows the same total",
		Options: []options.Option{
			txns.Level(),
			{Name: "accounts", Kind: options.Int, Default: "8", Min: "2", Max: "100", Vary: []string{"2", "20"}, Doc: "number of accounts; with only 2 accounts, the total does not reveal lost transfers"},
			{Name: "total", Kind: options.Int, Default: "100", Min: "1", Max: "1000000", Vary: []string{"20", "1000000"}, Doc: "sum of all balances"},
			{Name: "max-transfer", Kind: options.Int, Advanced: true, Default: "5", Min: "1", Max: "1000000", Vary: []string{"1", "100"}, Doc: "maximum amount of a transfer"},
			{Name: "read-only", Kind: options.Int, Advanced: true, Default: "50", Min: "1", Max: "99", Vary: []string{"5", "90"}, Doc: "percentage of operations that read all accounts; the others are transfers"},
		},
		New: build,
		Check: func(p checker.Promise, _ checker.Budget) []checker.Checker {
			return []checker.Checker{banks.New(p.Level), diverged.New()}
		},
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	promise, err := txns.ComputedPromise("bank", p)
	if teller, ok := p.Opened.(Teller); ok {
		promise, err = txns.PromiseOf(teller.Isolation(p.System), p)
	}
	if err != nil {
		return nil, err
	}
	b := bank{most: int64(p.Options.Int("max-transfer")), reads: p.Options.Int("read-only"), balances: map[string]any{}}
	n, total := p.Options.Int("accounts"), p.Options.Int("total")
	for i := range n {
		a := fmt.Sprintf("a%02d", i)
		b.accounts, b.balances[a] = append(b.accounts, a), int64(total/n)
	}
	b.balances[b.accounts[0]] = int64(total/n + total%n)
	return &workloads.Instance{
		Promise:   promise,
		Main:      b,
		Final:     func([]string) generator.Generator { return workloads.Agreeing([]history.Event{{F: banks.Read}}) },
		Perform:   b.perform,
		Repeat:    repeat,
		Pure:      func(op history.Event) bool { return op.F == banks.Read },
		Sometimes: []string{banks.Transfer, banks.Read},
	}, nil
}

// bank generates the operations. The first one creates the accounts; it is repeated until it
// succeeds. Then come transfers and reads.
type bank struct {
	accounts      []string
	balances      map[string]any // the balances at the start
	most          int64          // maximum amount of a transfer
	reads         int            // percentage of reads
	opening, open bool
}

// Next implements generator.Generator.
func (b bank) Next(c generator.Context) (generator.Step, generator.Generator) {
	op := history.Event{F: banks.Read}
	switch {
	case !b.open && b.opening:
		return generator.Step{Kind: generator.Wait}, b
	case !b.open:
		b.opening = true
		op = history.Event{F: banks.Open, Value: b.balances}
	case c.Rand.IntN(100) >= b.reads:
		from, to := c.Rand.IntN(len(b.accounts)), c.Rand.IntN(len(b.accounts)-1)
		if to >= from {
			to++
		}
		op = history.Event{F: banks.Transfer, Value: map[string]any{"from": b.accounts[from], "to": b.accounts[to], "amount": 1 + c.Rand.Int64N(b.most)}}
	}
	return generator.Step{Kind: generator.Do, Op: op, At: c.Now}, b
}

// Update implements generator.Generator.
func (b bank) Update(_ generator.Context, e history.Event) generator.Generator {
	if e.F == banks.Open && e.Type != history.Invoke {
		b.opening, b.open = false, b.open || e.Type == history.OK
	}
	return b
}

// repeat implements workloads.Instance.Repeat. It skips reads and transfers until the accounts have
// been created.
func repeat(op history.Event, done iter.Seq[history.Event]) (history.Event, bool) {
	for e := range done {
		if e.Type == history.OK {
			return op, true
		}
	}
	return op, op.F == banks.Open
}

var errNoMoney = errors.New("the balance is less than the amount")

func (b bank) perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	if teller, ok := client.(Teller); ok {
		return b.performAt(ctx, teller, op)
	}
	computer, ok := client.(workloads.Computer)
	if !ok {
		return history.Reply{}, history.Definite(fmt.Errorf("bank: the client %T has no method Compute", client))
	}
	v, _ := op.Value.(map[string]any)
	switch op.F {
	case banks.Open:
		return txns.Compute(ctx, computer, op, b.accounts, func(found []any) (map[string]any, error) {
			if slices.ContainsFunc(found, func(x any) bool { return x != nil }) {
				return nil, nil // an earlier attempt created the accounts
			}
			return v, nil
		})
	case banks.Transfer:
		from, _ := v["from"].(string)
		to, _ := v["to"].(string)
		amount, _ := v["amount"].(int64)
		return txns.Compute(ctx, computer, op, []string{from, to}, func(found []any) (map[string]any, error) {
			x, _ := found[0].(int64)
			y, exists := found[1].(int64)
			if x < amount || !exists {
				return nil, errNoMoney
			}
			return map[string]any{from: x - amount, to: y + amount}, nil
		})
	case banks.Read:
		read := txns.Reads(b.accounts...)
		r, err := txns.Do(ctx, client, op.Key, read, false)
		if err != nil {
			return r, err
		}
		balances := map[string]any{}
		for _, m := range read {
			balances[m.Key] = m.Value
		}
		r.Value = balances
		return r, nil
	}
	return history.Reply{}, history.Definite(fmt.Errorf("bank: unknown operation %q", op.F))
}
