// Package longfork is the workload that looks for long forks. Example: one transaction writes x,
// another one writes y. One read sees the new x, but the old y; another read sees the new y, but
// the old x. So the two reads see the writes in opposite order. Some transactions write one key of
// a group, others read the whole group.
package longfork

import (
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/internal/txns"
)

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "long-fork",
		Doc:  "transactions that write one key or read a group of keys; checks that no two reads see two writes in opposite order",
		Options: []options.Option{
			txns.Level(),
			{Name: "keys-per-group", Kind: options.Int, Advanced: true, Default: "2", Min: "2", Max: "100", Vary: []string{"2", "5"}, Doc: "number of keys that are written at the same time and read together"},
			{Name: "reads-per-pair", Kind: options.Int, Advanced: true, Default: "8", Min: "2", Max: "1000", Vary: []string{"2", "20"}, Doc: "number of transactions that read a group of keys while other transactions write it"},
		},
		New:   build,
		Check: txns.Check,
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	promise, err := txns.Promise("long-fork", p)
	if err != nil {
		return nil, err
	}
	write := func(keys []string, i int) []history.Mop {
		return []history.Mop{{F: history.MopWrite, Key: keys[i], Value: int64(1)}}
	}
	return txns.WithFinal(&workloads.Instance{
		Promise: promise, Main: txns.Groups{Keys: p.Options.Int("keys-per-group"), Write: write, Reads: p.Options.Int("reads-per-pair")},
		Perform: txns.Perform(false), Pure: txns.ReadOnly, Sometimes: []string{txns.F, txns.Read},
	}, txns.FinalGroup), nil
}
