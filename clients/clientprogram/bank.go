package clientprogram

import (
	"context"
	"encoding/json"

	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// This file has the clients of the workloads bank and unique-ids.

type teller struct{ *Client }

// Isolation is that of transactions.
func (c teller) Isolation(o options.Values) string { return transactor(c).Isolation(o) }

// account returns the name of an account as the program gets it. Only those of probes can be another workload's keys.
func (c teller) account(name string) string {
	if c.seat == nil || !numberedKey.MatchString(name) {
		return name
	}
	return c.seat.pool.driver.ownKey(name)
}

func (c teller) OpenAccounts(ctx context.Context, balances map[string]any) (history.Reply, error) {
	sent := map[string]any{}
	for name, balance := range balances {
		sent[c.account(name)] = balance
	}
	return c.do(ctx, "open", "", sent)
}

func (c teller) Transfer(ctx context.Context, from, to string, amount int64) (history.Reply, error) {
	return c.do(ctx, "transfer", "", map[string]any{"from": from, "to": to, "amount": amount})
}

func (c teller) Balances(ctx context.Context, accounts []string) (history.Reply, error) {
	sent := make([]string, len(accounts))
	for i, name := range accounts {
		sent[i] = c.account(name)
	}
	r, err := c.Call(ctx, "balances", "", sent)
	if err != nil {
		return history.Reply{}, err
	}
	var found map[string]json.RawMessage
	understood := json.Unmarshal(r.Raw, &found) == nil && found != nil
	balances := make([]any, len(sent))
	for i, name := range sent {
		balances[i] = Decode(found[name])
		understood = understood && (balances[i] == nil || is[int64](balances[i]))
	}
	if !understood {
		const expected = `expected an integer for each account that exists, like {"a00": 12}, found %s`
		return history.Reply{}, c.mistake(NotUnderstood("balances", expected, excerpt(r.Raw)))
	}
	return history.Reply{Value: balances, Node: r.Node}, nil
}

type issuer struct{ *Client }

// Generate keeps the whole id. Other values of a client are shortened, which could make two ids equal.
func (c issuer) Generate(ctx context.Context, key string) (history.Reply, error) {
	r, err := c.Call(ctx, "generate", key, nil)
	if err != nil {
		return history.Reply{}, err
	}
	id, err := declared.Value(r.Raw)
	if err != nil || id == nil || id == "" || is[bool](id) {
		return history.Reply{}, c.mistake(NotUnderstood("generate", "expected the new id, found %s", excerpt(r.Raw)))
	}
	return history.Reply{Value: id, Node: r.Node}, nil
}
