package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/history"
)

// Further values of the option "form".
const (
	inPipeline = "pipeline"
	inScript   = "script"
)

func offer() forms.Offer {
	return forms.Offer{
		Forms: []string{forms.Alone, forms.Transaction, inPipeline, inScript},
		Doc:   "alone, between MULTI and EXEC, in a pipeline with other commands, or in a Lua script",
		For:   forDurability(forms.Mixed),
		// Redis allows 512 MiB, but clients accept no longer reply than this.
		Largest: clients.AnswerMost,
		Padded:  []string{"register", "cache", "set", "queue", "append", "rmw", "long-fork", "write-skew", "bank", "durability"},
	}
}

// send sends a command with one key in the next form, which it records in r. A missing value is nil.
func (c *Client) send(ctx context.Context, rdb *driver.Client, r *history.Reply, name, key string, args ...any) (any, error) {
	r.Form = c.style.Next()
	x, err := c.sendAs(ctx, rdb, r.Form, append([]any{name, key}, args...))
	if err != nil {
		return nil, err
	}
	return x.first(name), nil
}

// sendAs sends a command in a form. With the option check-replies, a transaction or script has further reads.
func (c *Client) sendAs(ctx context.Context, rdb *driver.Client, form string, command []any) (exchange, error) {
	check := unchecked(command)
	var sent *driver.Cmd
	switch form {
	case forms.Transaction, inScript:
		if c.checksReplies {
			check = crossCheckOf(command, c.style.Pick)
		}
		return c.together(ctx, rdb, form, check)
	case inPipeline:
		sent = pipelined(ctx, rdb, command[1], command)
	default:
		sent = rdb.Do(ctx, command...)
	}
	result, err := resultOf(sent)
	return exchange{check.commands, []any{result}}, err
}

// together performs commands in a script or in a transaction, and checks their results.
func (c *Client) together(ctx context.Context, rdb *driver.Client, form string, check crossCheck) (x exchange, err error) {
	x.commands = check.commands
	if form == inScript {
		x.results, err = eval(ctx, rdb, x.commands)
	} else {
		x.results, err = execAfter(ctx, rdb, x.commands, c.hesitation())
	}
	if err == nil && !check.agree(x) {
		err = x.contradiction()
	}
	return x, err
}

func resultOf(cmd *driver.Cmd) (any, error) {
	result, err := cmd.Result()
	if errors.Is(err, driver.Nil) {
		return nil, nil //nolint:nilnil // a missing value
	}
	return result, err
}

// pipelined sends a command in one write with others that change nothing. Their replies show that the
// server has kept the order.
func pipelined(ctx context.Context, rdb *driver.Client, key any, command []any) *driver.Cmd {
	p := rdb.Pipeline()
	first := p.Do(ctx, "ECHO", "first")
	p.Do(ctx, "EXISTS", key)
	own := p.Do(ctx, command...)
	last := p.Do(ctx, "ECHO", "last")
	sendAll(ctx, p)
	if first.Val() != "first" || last.Val() != "last" {
		// Even an error reply proves nothing now, since it may belong to another command.
		cause := errors.Join(first.Err(), last.Err())
		if cause == nil {
			cause = errors.New("the replies are out of order")
		}
		own.SetErr(fmt.Errorf("pipeline: %v", cause)) //nolint:errorlint // not definite
	}
	return own
}

// callEach is a Lua script that performs one command for each key. The arguments of each are its name,
// the number of further arguments, and these.
const callEach = `local results, at = {}, 1
for i, key in ipairs(KEYS) do
  local last = at + 1 + tonumber(ARGV[at+1])
  results[i] = redis.call(ARGV[at], key, unpack(ARGV, at + 2, last))
  at = last + 1
end
return results`

// eval performs commands in one script and returns their results. Each command has one key, its first
// argument.
func eval(ctx context.Context, rdb *driver.Client, commands [][]any) ([]any, error) {
	head, args := []any{"EVAL", callEach, len(commands)}, []any{}
	for _, c := range commands {
		head, args = append(head, c[1]), append(append(args, c[0], len(c)-2), c[2:]...)
	}
	results, err := rdb.Do(ctx, append(head, args...)...).Slice()
	if err == nil && len(results) != len(commands) {
		err = fmt.Errorf("the script returned %d results for %d commands", len(results), len(commands))
	}
	return results, scriptError(err)
}

// scriptError returns the error of a script, which has an unknown outcome if it can have written before.
func scriptError(err error) error {
	if refused := driver.Error(nil); errors.As(err, &refused) && !refusedBeforeWrites(err) {
		return fmt.Errorf("the script failed: %v", err) //nolint:errorlint // Redis keeps its earlier writes
	}
	return err
}

// refusedBeforeWrites reports whether a script's error is due to the server's state. Redis returns such
// errors at the latest for the script's first write.
func refusedBeforeWrites(err error) bool {
	code, _, _ := strings.Cut(err.Error(), " ")
	return slices.Contains([]string{"READONLY", "LOADING", "MASTERDOWN", "CLUSTERDOWN", "MOVED", "ASK", "TRYAGAIN", "NOREPLICAS", "MISCONF", "BUSY"}, code)
}

// swapWatched is a compare-and-set with WATCH and MULTI. Its results are those of the script
// compareAndSet. If another client changes the key in between, it returns errUnequal.
func swapWatched(ctx context.Context, rdb *driver.Client, key, old, next string) ([]any, error) {
	if err := rdb.Do(ctx, "WATCH", key).Err(); err != nil {
		return nil, history.SessionLost(history.Definite(err))
	}
	current, err := resultOf(rdb.Do(ctx, "GET", key))
	if err != nil {
		return nil, history.SessionLost(history.Definite(err)) // the key is still watched
	}
	if text, _ := current.(string); text != old {
		if err := rdb.Do(ctx, "UNWATCH").Err(); err != nil {
			return nil, history.SessionLost(history.Definite(err))
		}
		return []any{int64(0), current}, nil
	}
	_, err = exec(ctx, rdb, [][]any{{"SET", key, next}})
	return []any{int64(1)}, err
}

// swap sends a compare-and-set in the next form, which it records in r. Redis has no such command, so
// it is a script unless the form is a transaction.
func (c *Client) swap(ctx context.Context, rdb *driver.Client, r *history.Reply, key, old, next string) ([]any, error) {
	command := []any{"EVAL", compareAndSet, 1, key, old, next}
	if r.Form = c.style.Next(); c.isForeign() && c.router.server.noEval.Load() {
		r.Form = forms.Transaction
	}
	switch r.Form {
	case forms.Transaction:
		return swapWatched(ctx, rdb, key, old, next)
	case inPipeline:
		return pipelined(ctx, rdb, key, command).Slice()
	case forms.Alone:
		r.Form = inScript
	}
	results, err := rdb.Do(ctx, command...).Slice()
	if c.isForeign() && unknownCommand(err) {
		c.router.server.noEval.Store(true)
		r.Form = forms.Transaction
		return swapWatched(ctx, rdb, key, old, next)
	}
	return results, err
}

// atomically performs the commands of a transaction in the next form, which it records in r: in a
// script, or else between MULTI and EXEC.
func (c *Client) atomically(ctx context.Context, rdb *driver.Client, r *history.Reply, commands [][]any) ([]any, error) {
	switch r.Form = c.style.Next(); r.Form {
	case inScript:
		return eval(ctx, rdb, commands)
	case forms.Alone, inPipeline:
		r.Form = forms.Transaction
	}
	return exec(ctx, rdb, commands)
}
