// Package writeskew looks for write skew with pairs of transactions. Both transactions read the
// same two rows. If neither row exists, each transaction inserts a different one. Under
// serializability, at most one of them can succeed.
package writeskew

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/internal/txns"
)

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name:    "write-skew",
		Doc:     "pairs of transactions that each insert a row if there is none; checks that only one of each pair succeeds",
		Options: []options.Option{txns.Level()},
		New:     build,
		Check:   txns.Check,
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	promise, err := txns.ComputedPromise("write-skew", p)
	if err != nil {
		return nil, err
	}
	insert := func(keys []string, i int) []history.Mop {
		return append(txns.Reads(keys...), history.Mop{F: history.MopWrite, Key: keys[i], Value: int64(1)})
	}
	return txns.WithFinal(&workloads.Instance{
		Promise: promise, Main: txns.Groups{Keys: 2, Write: insert},
		Perform: perform, Pure: txns.ReadOnly, Sometimes: []string{txns.F},
	}, txns.FinalGroup), nil
}

var errExists = errors.New("the row exists")

// perform performs a transaction that either only reads, or inserts a row. Before an insert, the
// transaction reads both rows. If one of them exists, the operation fails.
func perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	mops, err := history.MopsOf(op.Value)
	computer, ok := client.(workloads.Computer)
	switch {
	case err != nil || txns.ReadOnly(op):
		return txns.Perform(false)(ctx, client, op)
	case !ok || len(mops) != 3:
		return history.Reply{}, history.Definite(fmt.Errorf("write-skew: the client %T cannot perform %v", client, op.Value))
	}
	rows, row := []string{mops[0].Key, mops[1].Key}, mops[2]
	return txns.Compute(ctx, computer, op, rows, func(found []any) (map[string]any, error) {
		if slices.ContainsFunc(found, func(x any) bool { return x != nil }) {
			return nil, errExists
		}
		return map[string]any{row.Key: row.Value}, nil
	})
}
