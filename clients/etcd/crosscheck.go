package etcd

import (
	"context"
	"fmt"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/proto"

	"github.com/faultline-dev/faultline/history/replies"
	"github.com/faultline-dev/faultline/options"
)

// lookAhead is how far the revision in a comparison may be above the last one that the client has seen. A comparison
// can contradict a read only if its result changes in between, and other clients have usually written a few times since.
const lookAhead = 16

func crossCheckOption() options.Option {
	return options.Option{
		Name: "check-replies", Kind: options.Bool, Advanced: true, Default: "false",
		Doc:   "whether a read in a transaction also compares its key, and reads it twice; all three must see the same revision (see form)",
		Fixed: "the workload api compares the replies of many more requests",
	}
}

// findChecked is like find for one key in a transaction. That transaction writes nothing, so it does not go through the
// log, and runs while the member applies the writes of other clients.
func (c *Client) findChecked(ctx context.Context, form, key string, weak bool) ([]*mvccpb.KeyValue, error) {
	get := clientv3.OpGet(key)
	if weak {
		get = clientv3.OpGet(key, clientv3.WithSerializable())
	}
	limit := c.lastChecked.Load() + 1 + int64(c.style.Pick(lookAhead))
	isOlder := clientv3.Compare(clientv3.ModRevision(key), "<", limit)
	twice := []clientv3.Op{get, get}
	r, err := c.txn(ctx, form, !weak, []clientv3.Cmp{isOlder}, twice, twice)
	if err != nil {
		return nil, err
	}
	if len(r.Responses) != len(twice) {
		return nil, fmt.Errorf("etcd: the server returned %d results for two reads", len(r.Responses))
	}
	c.lastChecked.Store(r.Header.GetRevision())
	found := r.Responses[0].GetResponseRange().GetKvs()
	first, second := onlyOf(found), onlyOf(r.Responses[1].GetResponseRange().GetKvs())
	if !proto.Equal(first, second) || r.Succeeded != (first.GetModRevision() < limit) {
		return nil, replies.Impossible(fmt.Sprintf(
			"the results of one transaction contradict each other: the comparison mod(%s) < %d was %t, and two reads found the revisions %d and %d",
			key, limit, r.Succeeded, first.GetModRevision(), second.GetModRevision()))
	}
	return found, nil
}

// onlyOf returns the result of a read of one key, or nil if the key is missing.
func onlyOf(found []*mvccpb.KeyValue) *mvccpb.KeyValue {
	if len(found) == 0 {
		return nil
	}
	return found[0]
}
