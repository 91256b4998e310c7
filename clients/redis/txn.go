package redis

import (
	"context"
	"errors"
	"fmt"
	"time"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/replies"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/options"
)

// Isolation returns the isolation level of transactions. Reads from replicas are serializable, but
// may be outdated.
func (*Client) Isolation(o options.Values) string {
	if o.String("reads") == replicaReads {
		return "serializable"
	}
	return "strict-serializable"
}

// txnTag is the prefix of all keys used in transactions. Because of its braces, a Redis cluster
// stores all these keys in one slot, as transactions require.
const txnTag = "{txn}"

// Txn performs the operations of one transaction between MULTI and EXEC, or in a script.
func (c *Client) Txn(ctx context.Context, mops []history.Mop) (history.Reply, error) {
	own, writes := c.read, false
	commands := make([][]any, len(mops))
	for i, m := range mops {
		key := txnTag + m.Key
		switch {
		case m.F == history.MopAppend, m.F == history.MopWrite:
			var err error
			if commands[i], err = c.writing(m); err != nil {
				return history.Reply{}, err
			}
		case m.List:
			commands[i] = []any{"LRANGE", key, 0, -1}
		default:
			commands[i] = []any{"GET", key}
		}
		if m.F != history.MopRead {
			own, writes = c.write, true
		}
	}
	return c.perform(ctx, own, txnTag, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		results, err := c.atomically(ctx, rdb, r, commands)
		if err != nil {
			return err
		}
		done := make([]history.Mop, len(mops))
		for i, m := range mops {
			if m.F == history.MopRead {
				m.Value = valueOf(results[i])
			}
			done[i] = m
		}
		r.Value = done
		if !writes {
			return nil
		}
		return c.acknowledged(ctx, rdb)
	})
}

// writing returns the command for an append or a write in a transaction.
func (c *Client) writing(m history.Mop) ([]any, error) {
	name, limit := "SET", forms.InTxn
	if m.F == history.MopAppend {
		name, limit = "RPUSH", forms.InCollection
	}
	text, err := c.style.EncodeUpTo(m.Value, limit)
	return []any{name, txnTag + m.Key, text}, err
}

// Compute sends WATCH before it reads the keys. So EXEC refuses the writes if another client
// changed one of the keys.
func (c *Client) Compute(ctx context.Context, keys []string, f func(values []any) []history.Mop) (history.Reply, error) {
	return c.perform(ctx, c.write, txnTag, func(ctx context.Context, rdb *driver.Client, _ *history.Reply) error {
		tagged := make([]string, len(keys))
		watch := []any{"WATCH"}
		for i, key := range keys {
			tagged[i] = txnTag + key
			watch = append(watch, tagged[i])
		}
		if err := rdb.Do(ctx, watch...).Err(); err != nil {
			return err
		}
		values, err := rdb.MGet(ctx, tagged...).Result()
		if err != nil {
			return err
		}
		for i := range values {
			values[i] = valueOf(values[i])
		}
		var sets [][]any
		for _, m := range f(values) {
			set, err := c.writing(m)
			if err != nil {
				return history.SessionLost(err) // the keys are still watched
			}
			sets = append(sets, set)
		}
		if _, err = exec(ctx, rdb, sets); err != nil || len(sets) == 0 {
			return err
		}
		return c.acknowledged(ctx, rdb)
	})
}

// exec performs commands as one transaction and returns their results. If EXEC itself returns an
// error, no command was executed.
func exec(ctx context.Context, rdb *driver.Client, commands [][]any) ([]any, error) {
	return execAfter(ctx, rdb, commands, 0)
}

// execAfter is like exec, but waits for some time between the last command and EXEC.
func execAfter(ctx context.Context, rdb *driver.Client, commands [][]any, delay time.Duration) ([]any, error) {
	p := rdb.Pipeline()
	begin := p.Do(ctx, "MULTI")
	queued := make([]*driver.Cmd, len(commands))
	for i, c := range commands {
		queued[i] = p.Do(ctx, c...)
	}
	if delay > 0 {
		sendAll(ctx, p)
		_ = wait.Sleep(ctx, delay) // EXEC fails if ctx has ended
	}
	end := p.Do(ctx, "EXEC")
	sendAll(ctx, p)
	if err := begin.Err(); err != nil {
		// If MULTI failed, the server executed each command separately.
		return nil, fmt.Errorf("MULTI: %v", err) //nolint:errorlint // an error reply that is not definite
	}
	results, err := end.Slice()
	if errors.Is(err, driver.Nil) {
		return nil, errUnequal // a watched key has changed
	}
	if codeOf(err) == "EXECABORT" {
		for _, c := range queued {
			if refusal(c.Err()) { // the cause, such as a redirection
				return nil, fmt.Errorf("%w; %w", c.Err(), err)
			}
		}
	}
	if err != nil {
		return nil, err
	}
	for i, c := range queued {
		if _, err := resultOf(c); codeOf(err) != "" {
			return nil, replies.Impossible(fmt.Sprintf("EXEC succeeded, although %s in its transaction had been refused with %.100q",
				commands[i][0], c.Err().Error()))
		}
	}
	for _, x := range results {
		if err, failed := x.(error); failed {
			return nil, fmt.Errorf("a part of the transaction failed: %v", err) //nolint:errorlint // likewise
		}
	}
	if len(results) != len(commands) {
		return nil, fmt.Errorf("EXEC returned %d results for %d commands", len(results), len(commands))
	}
	return results, nil
}

// valueOf converts a result to a value of the history: an integer, a list of integers, or nil.
func valueOf(result any) any {
	switch x := result.(type) {
	case string:
		return clients.Decode(x)
	case []any:
		if len(x) == 0 {
			return nil // in Redis, an empty list means a missing key
		}
		for i := range x {
			x[i] = valueOf(x[i])
		}
		return x
	}
	return nil
}
