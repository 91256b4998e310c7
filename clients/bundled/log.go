package bundled

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/history"
)

// Assign selects the logs that the client polls. Logs that were already assigned keep their offset;
// new ones start at 0.
func (c TxnClient) Assign(_ context.Context, keys []string) error {
	at := make(map[string]int64, len(keys))
	for _, k := range keys {
		at[k] = c.at[k]
	}
	c.at = at
	return nil
}

// Send appends a message to a log.
func (c TxnClient) Send(ctx context.Context, key string, value int64) (history.Reply, error) {
	a, err := c.txn(ctx, []step{{F: history.MopSend, Key: key, Value: value}})
	if err != nil {
		return history.Reply{}, err
	}
	return history.Reply{Value: a.Steps[0].Value.any}, nil
}

// Poll returns the next messages of the assigned logs. The option "reads" decides how the store
// reads them; see Client.Read.
func (c TxnClient) Poll(ctx context.Context) (history.Reply, error) {
	r, err := c.Exchange(ctx, []history.Mop{{F: history.MopPoll}})
	if err != nil {
		return r, err
	}
	return history.Reply{Value: r.Value.([]history.Mop)[0].Value}, nil
}

// Exchange performs sends and polls as one transaction. A poll becomes one step for each assigned
// log.
func (c TxnClient) Exchange(ctx context.Context, mops []history.Mop) (history.Reply, error) {
	keys := slices.Sorted(maps.Keys(c.at))
	var steps []step
	polled := false
	for _, m := range mops {
		if m.F == history.MopSend {
			steps = append(steps, step{F: m.F, Key: m.Key, Value: m.Value})
		} else if !polled { // later polls of the same transaction return nothing new
			steps, polled = append(steps, c.polls(keys)...), true
		}
	}
	if len(steps) == 0 {
		return history.Reply{Value: emptied(mops)}, nil
	}
	a, err := c.txn(ctx, steps)
	if err != nil {
		return history.Reply{}, err
	}
	done, results := emptied(mops), a.Steps
	polled = false
	for i, m := range mops {
		if m.F == history.MopSend {
			done[i].Value, results = []any{results[0].Value.any, m.Value}, results[1:]
		} else if !polled {
			if done[i].Value, err = c.received(keys, results[:len(keys)]); err != nil {
				return history.Reply{}, err
			}
			results, polled = results[len(keys):], true
		}
	}
	return history.Reply{Value: done}, nil
}

// emptied returns a copy of mops in which every poll has an empty result.
func emptied(mops []history.Mop) []history.Mop {
	done := slices.Clone(mops)
	for i := range done {
		if done[i].F == history.MopPoll {
			done[i].Value = map[string]any{}
		}
	}
	return done
}

func (c TxnClient) polls(keys []string) []step {
	steps := make([]step, len(keys))
	for i, k := range keys {
		steps[i] = step{F: history.MopPoll, Key: k, Version: c.at[k]}
	}
	return steps
}

var errMessages = errors.New("a poll returned something other than messages")

// received decodes the messages of a poll and advances the client's offsets.
func (c TxnClient) received(keys []string, results []seen) (map[string]any, error) {
	all, at := map[string]any{}, maps.Clone(c.at)
	for i, k := range keys {
		list, ok := results[i].Value.any.([]any)
		if !ok || len(list)%2 != 0 {
			return nil, errMessages
		}
		if len(list) == 0 {
			continue
		}
		messages := make([]any, 0, len(list)/2)
		for pair := range slices.Chunk(list, 2) { // each pair is an offset and a value
			messages = append(messages, pair)
		}
		offset, _ := list[len(list)-2].(int64)
		all[k], at[k] = messages, offset+1
	}
	c.at = at
	return all, nil
}

// Lag returns how many messages of each log the client has not read yet.
func (c TxnClient) Lag(ctx context.Context) (history.Reply, error) {
	keys := slices.Sorted(maps.Keys(c.at))
	left := map[string]any{}
	if len(keys) == 0 {
		return history.Reply{Value: left}, nil
	}
	a, err := c.do(ctx, "txn", request{Steps: c.polls(keys), Reads: "linearizable"})
	if err != nil {
		return history.Reply{}, err
	}
	for i, k := range keys {
		list, _ := a.Steps[i].Value.any.([]any)
		left[k] = int64(len(list)/2) + a.Steps[i].Version
	}
	return history.Reply{Value: left}, nil
}
