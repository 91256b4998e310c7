package bank

import (
	"context"
	"fmt"

	"github.com/faultline-dev/faultline/checker/banks"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
)

// Teller is a client that has the transactions of a bank itself. Other clients need workloads.Computer.
type Teller interface {
	// OpenAccounts creates the accounts in one transaction, unless they exist. The balances are int64.
	OpenAccounts(ctx context.Context, balances map[string]any) (history.Reply, error)
	// Transfer moves money in one transaction. It fails if `from` has less than the amount.
	Transfer(ctx context.Context, from, to string, amount int64) (history.Reply, error)
	// Balances reads the accounts in one transaction. The reply's value is a []any with nil or int64 for each.
	Balances(ctx context.Context, accounts []string) (history.Reply, error)
	// Isolation is that of workloads.Transactor.
	Isolation(options.Values) string
}

// performAt performs an operation with a teller. The operation's key is a prefix for the accounts.
func (b bank) performAt(ctx context.Context, t Teller, op history.Event) (r history.Reply, err error) {
	v, _ := op.Value.(map[string]any)
	switch op.F {
	case banks.Open:
		balances := map[string]any{}
		for account, balance := range v {
			balances[op.Key+account] = balance
		}
		r, err = t.OpenAccounts(ctx, balances)
	case banks.Transfer:
		amount, _ := v["amount"].(int64)
		r, err = t.Transfer(workloads.Stall(ctx), fmt.Sprint(op.Key, v["from"]), fmt.Sprint(op.Key, v["to"]), amount)
	case banks.Read:
		return b.readAt(ctx, t, op.Key)
	default:
		return r, history.Definite(fmt.Errorf("bank: unknown operation %q", op.F))
	}
	r.Value = op.Value
	return r, err
}

func (b bank) readAt(ctx context.Context, t Teller, prefix string) (history.Reply, error) {
	accounts := make([]string, len(b.accounts))
	for i, account := range b.accounts {
		accounts[i] = prefix + account
	}
	r, err := t.Balances(ctx, accounts)
	found, _ := r.Value.([]any)
	if r.Value = nil; err != nil {
		return r, err
	}
	if len(found) != len(accounts) {
		return r, fmt.Errorf("the client %T returned %d balances for %d accounts", t, len(found), len(accounts))
	}
	balances := map[string]any{}
	for i, account := range b.accounts {
		balances[account] = found[i]
	}
	r.Value = balances
	return r, nil
}
