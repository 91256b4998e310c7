package zookeeper

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/bulk"
)

// bulkDepth is the number of transactions in progress. The writes of other clients wait behind them, and a
// request that times out can block a lock for a whole session.
const bulkDepth = 4

// writeBulk implements bulk.Writer with the children of one znode.
func writeBulk(ctx context.Context, t clients.Target, prefix, value string, n int) (stored int, err error) {
	p, err := openPipeline(ctx, t, new(ticket))
	if err != nil {
		return 0, err
	}
	defer p.Close()
	parent := path(prefix)
	calls := []call{{op: opCreate, path: parent, acl: openACL()}}
	for first := 0; first < n; first += bulk.Batch {
		batch := call{op: opMulti}
		for i := first; i < min(n, first+bulk.Batch); i++ {
			batch.parts = append(batch.parts, call{op: opCreate, path: fmt.Sprint(parent, "/", i), data: &value, acl: openACL()})
		}
		calls = append(calls, batch)
	}
	for some := range slices.Chunk(calls, bulkDepth) {
		if err := p.applyAll(ctx, some); err != nil {
			return 0, err
		}
	}
	replies, err := p.ask(ctx, []call{{op: opExists, path: parent}, {op: opCloseSession}})
	if err != nil {
		return 0, err
	}
	return int(replies[0].stat().NumChildren), nil
}

// applyAll sends writes at once, and fails if the server refuses one.
func (p *pipeline) applyAll(ctx context.Context, writes []call) error {
	replies, err := p.ask(ctx, writes)
	for i, r := range replies {
		code := r.code
		if code == 0 && writes[i].op == opMulti {
			_, _, code = r.results()
		}
		err = cmp.Or(err, refusal(code))
	}
	return err
}
