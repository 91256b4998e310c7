package redis

import (
	"context"
	"slices"
	"strconv"
	"time"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// This file has the sets of a cache that write the value and the time to live with separate commands, as the renewal
// of a lock or a counter with an expiry does. Replicas and the append-only file then get other commands than for a SET
// with an expiry. Each such set is one transaction or script, so it is atomic.

func renewOption() options.Option {
	return options.Option{
		Name: "renew-keys", Kind: options.Bool, Advanced: true, Default: "false", Only: []string{"cache"}, Since: "6.0",
		Doc: "whether most cache writes use two commands: they change the time to live of an existing key, as PEXPIRE does, " +
			"or the value of a key with a time to live, as INCRBY does",
		Fixed: "the workload api sends these commands",
	}
}

// A step is a command, and the result that it must have. The result is nil if it depends on the key's old state.
type step struct {
	command []any
	result  any
}

// stepsOfSet returns one of the ways to set a key, or nil for a plain SET. pick returns a number below its argument.
func stepsOfSet(key, text string, ttl time.Duration, pick func(int) int) []step {
	var ways [][]step
	switch pick(4) { // renewals are the most frequent, since only they meet a key's old expiry
	case 0:
		return nil
	case 1:
		ways = changesInPlace(key, text, ttl)
	default:
		ways = renewals(key, text, ttl)
	}
	return ways[pick(len(ways))]
}

// renewals returns the ways to replace the time to live that a key may have.
func renewals(key, text string, ttl time.Duration) [][]step {
	keep := step{[]any{"SET", key, text, "KEEPTTL"}, "OK"}
	if ttl <= 0 {
		return [][]step{
			{keep, {[]any{"PERSIST", key}, nil}},
			{keep, {[]any{"GETEX", key, "PERSIST"}, text}},
			{{[]any{"GETSET", key, text}, nil}},
			{{[]any{"MSET", key, text}, "OK"}},
		}
	}
	ways := [][]step{
		{keep, {[]any{"PEXPIRE", key, milliseconds(ttl)}, int64(1)}},
		{keep, {[]any{"GETEX", key, "PX", milliseconds(ttl)}, text}},
	}
	if ttl%time.Second == 0 {
		ways = append(ways, []step{keep, {[]any{"EXPIRE", key, int64(ttl / time.Second)}, int64(1)}})
	}
	return ways
}

// changesInPlace returns the ways to create a key with its time to live, and then to give it its value. The second
// command must keep the time to live.
func changesInPlace(key, text string, ttl time.Duration) [][]step {
	create := func(value string) step {
		switch {
		case ttl <= 0:
			return step{[]any{"SET", key, value}, "OK"}
		case ttl%time.Second == 0:
			return step{[]any{"SETEX", key, int64(ttl / time.Second), value}, "OK"}
		}
		return step{[]any{"PSETEX", key, milliseconds(ttl), value}, "OK"}
	}
	ways := [][]step{
		{create(""), {[]any{"APPEND", key, text}, int64(len(text))}},
		{create(""), {[]any{"SETRANGE", key, 0, text}, int64(len(text))}},
		{create(""), {[]any{"SET", key, text, "KEEPTTL"}, "OK"}},
	}
	if n, err := strconv.ParseInt(text, 10, 64); err == nil { // a padded value is no number
		ways = append(ways,
			[]step{create("0"), {[]any{"INCRBY", key, n}, n}},
			[]step{create("0"), {[]any{"INCRBYFLOAT", key, n}, text}})
	}
	return ways
}

// milliseconds rounds a time to live up.
func milliseconds(ttl time.Duration) int64 { return (ttl + time.Millisecond - 1).Milliseconds() }

// setInSteps performs the steps of a set atomically.
func (c *Client) setInSteps(ctx context.Context, key string, steps []step) (history.Reply, error) {
	var commands [][]any
	for _, s := range steps {
		commands = append(commands, s.command)
	}
	// Redis 6.0 lacks GETEX. It then refuses a whole transaction, but a script would break off after its SET.
	mayBeUnknown := slices.ContainsFunc(commands, func(command []any) bool { return command[0] == "GETEX" })
	return c.change(ctx, key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		r.Form = inScript
		if mayBeUnknown || c.style.Pick(2) == 0 {
			r.Form = forms.Transaction
		}
		_, err := c.together(ctx, rdb, r.Form, crossCheck{commands, func(x exchange) bool {
			return slices.EqualFunc(steps, x.results, func(s step, result any) bool { return s.result == nil || s.result == result })
		}})
		return err
	})
}
