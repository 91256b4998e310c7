package redis

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"time"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/replies"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

// This file has the gets and deletes of a cache. With the option check-replies, they report all that a reply says.

const (
	// expiryAwaited is how long a transaction waits for its watched key to expire. Longer waits would slow the clients.
	expiryAwaited = 100 * time.Millisecond
	// justExpired is how long after that expiry the transaction is sent. A key lives through its last millisecond.
	justExpired = 2 * time.Millisecond
)

// Get reads a key from the primary or from a replica, depending on the option "reads".
func (c *Client) Get(ctx context.Context, key string) (history.Reply, error) {
	if !c.checksReplies {
		return c.Read(ctx, key)
	}
	return c.fetch(ctx, func(server *conn) (history.Reply, error) {
		// Redis does not notice all changes of a watched key at a replica, and ASKING does not outlast WATCH.
		mayWatch := c.router == nil && server == c.write
		return c.perform(ctx, server, key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
			r.Form = c.style.Next()
			if mayWatch && r.Form == forms.Transaction && c.style.Pick(2) == 0 {
				return c.getWatched(ctx, rdb, r, key)
			}
			x, err := c.sendAs(ctx, rdb, r.Form, []any{"GET", key})
			if err != nil {
				return err
			}
			return reportGet(r, x)
		})
	})
}

// reportGet sets the value of a reply, and its remaining time to live if the exchange has that.
func reportGet(r *history.Reply, x exchange) (err error) {
	r.Value, err = decoded("GET", x.first("GET"))
	if err != nil || r.Value == nil || x.of("PTTL") == nil {
		return err
	}
	left := history.Forever
	if millis := integer(x.first("PTTL")); millis != noExpiry {
		left = time.Duration(millis) * time.Millisecond
	}
	r.Observed = replies.Left(left)
	return nil
}

// getWatched reads a key after WATCH, and again in a transaction. The server must refuse that transaction if the value
// has changed or expired in between.
func (c *Client) getWatched(ctx context.Context, rdb *driver.Client, r *history.Reply, key string) error {
	watched, left, err := watchAndGet(ctx, rdb, key)
	if err == nil && left >= 0 && left <= expiryAwaited {
		err = wait.Sleep(ctx, left+justExpired)
	}
	if err != nil {
		return history.SessionLost(history.Definite(err)) // the key may still be watched
	}
	x, err := c.sendAs(ctx, rdb, forms.Transaction, []any{"GET", key})
	switch {
	case errors.Is(err, errUnequal):
		r.Value, err = decoded("GET", watched)
		return err
	case err != nil:
		return err
	case watched != nil && !reflect.DeepEqual(x.first("GET"), watched):
		return replies.Impossible(fmt.Sprintf("%s was %s after WATCH, but EXEC succeeded although it had changed or expired: %s",
			key, brief(watched), x))
	}
	return reportGet(r, x)
}

// watchAndGet watches a key, and returns its value and its remaining time to live. That time is negative if there is none.
func watchAndGet(ctx context.Context, rdb *driver.Client, key string) (value any, left time.Duration, err error) {
	p := rdb.Pipeline()
	watch, get, ttl := p.Do(ctx, "WATCH", key), p.Do(ctx, "GET", key), p.Do(ctx, "PTTL", key)
	sendAll(ctx, p)
	value, err = resultOf(get)
	return value, time.Duration(integer(ttl.Val())) * time.Millisecond, errors.Join(watch.Err(), err, ttl.Err())
}

// Delete removes a key.
func (c *Client) Delete(ctx context.Context, key string) (history.Reply, error) {
	return c.change(ctx, key, func(ctx context.Context, rdb *driver.Client, r *history.Reply) error {
		count, err := c.send(ctx, rdb, r, "DEL", key)
		if err != nil || !c.checksReplies {
			return err
		}
		if count != int64(0) && count != int64(1) {
			return replies.Impossible(fmt.Sprintf("DEL of the one key %s returned %s", key, brief(count)))
		}
		r.Observed = replies.Found(count == int64(1))
		return nil
	})
}
