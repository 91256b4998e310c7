// Package bulk has the maintenance task that gives a server more records than its own batches and
// buffers hold. A server restores, copies and rewrites its data in parts, and the workloads alone
// write too little to reach a second part.
package bulk

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// name is the name of the task, and of its option.
const name = "bulk"

const (
	// Batch is the number of records in one transaction. It is below etcd's default limit of 128.
	Batch = 100
	// valueSize makes 10,000 records exceed 1 MiB, which is a common limit for one message between servers.
	valueSize = 120
	// requestTimeout limits one transaction. A server that has just started is slow.
	requestTimeout = 5 * time.Second
)

// Option returns the option that enables the task.
func Option() options.Option {
	return options.Option{
		Name: name, Kind: options.Int, Advanced: true, Default: "0", Min: "0", Max: "100000",
		Doc:   "number of new keys that the fault admin:bulk writes each time; 0 leaves out that fault",
		Fixed: "the keys slow down all later starts of the servers",
	}
}

// A Writer creates n new keys with one value, whose names begin with the prefix. It returns the number of
// these keys that the server has afterwards.
type Writer func(ctx context.Context, t clients.Target, prefix, value string, n int) (stored int, err error)

// Task returns the task of a system.
func Task(write Writer) cluster.Task {
	return cluster.Task{
		Name: name, Doc: "another application writes many new keys, so that the data exceed the server's batches",
		Scope: cluster.ThroughAny,
		Every: 10 * time.Second, // nothing deletes the keys
		Check: func(o map[string]string, _ int) error {
			if options.Values(o).Int(name) == 0 {
				return errors.New("the number of keys is not set; add --opt bulk=12000")
			}
			return nil
		},
		Run: func(ctx context.Context, a cluster.Attempt) (map[string]any, error) {
			n := options.Values(a.Options).Int(name)
			prefix := fmt.Sprintf("faultline-bulk-%x", a.Rand.Uint64())
			a.Announce(nil)
			stored, err := write(ctx, clients.TargetOf(a, requestTimeout), prefix, strings.Repeat("x", valueSize), n)
			if err == nil && stored != n {
				err = fmt.Errorf("the server has %d of the %d keys that it has acknowledged", stored, n)
			}
			return map[string]any{"keys": stored}, err
		},
	}
}
