package bundled

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/history"
)

// elementKey returns the key that stores an element of a set.
func elementKey(set string, element any) string { return fmt.Sprintf("%s/%v", set, element) }

// AddElement adds an element to a set.
func (c *Client) AddElement(ctx context.Context, key string, element any) (history.Reply, error) {
	return c.Write(ctx, elementKey(key, element), int64(1))
}

// RemoveElement removes an element of a set.
func (c *Client) RemoveElement(ctx context.Context, key string, element any) (history.Reply, error) {
	return c.Delete(ctx, elementKey(key, element))
}

// HasElement reports whether an element is in a set. The option "reads" selects the read
// consistency.
func (c *Client) HasElement(ctx context.Context, key string, element any) (history.Reply, error) {
	r, err := c.Read(ctx, elementKey(key, element))
	r.Value, r.Version = r.Value != nil, 0
	return r, err
}

// A queue is a register that holds the elements as a string, for example "3 1 7". Each change reads
// the register and replaces its value by compare-and-set.

// Enqueue adds an element to the end of a queue.
func (c *Client) Enqueue(ctx context.Context, key string, e any) (history.Reply, error) {
	all, err := c.queued(ctx, key)
	if err != nil {
		return history.Reply{}, err
	}
	return c.requeue(ctx, key, all, append(strings.Fields(all.text), fmt.Sprint(e)))
}

// Dequeue removes and returns the first element of a queue.
func (c *Client) Dequeue(ctx context.Context, key string) (history.Reply, error) {
	all, err := c.queued(ctx, key)
	elements := strings.Fields(all.text)
	if err != nil || len(elements) == 0 {
		return history.Reply{}, err
	}
	first, err := strconv.ParseInt(elements[0], 10, 64)
	if err != nil {
		return history.Reply{}, history.Definite(fmt.Errorf("the queue returned %q, which was never enqueued: %w", elements[0], err))
	}
	r, err := c.requeue(ctx, key, all, elements[1:])
	r.Value = first
	return r, err
}

// queue is the value of a queue's register.
type queue struct {
	text string
	held any // the register's value as returned; nil if it was never written
}

// queued reads a queue. A read changes nothing, so all errors are marked with history.Definite.
func (c *Client) queued(ctx context.Context, key string) (queue, error) {
	a, err := c.do(ctx, "read", request{Key: key, Reads: "linearizable"})
	if err != nil {
		return queue{}, history.Definite(fmt.Errorf("nothing was changed: %w", err))
	}
	text, _ := a.Value.any.(string)
	return queue{text, a.Value.any}, nil
}

// errRaced means that another client changed the queue after it was read.
var errRaced = errors.New("another client changed the value at the same time")

// requeue replaces the queue's elements with a compare-and-set. It fails if the queue no longer
// equals `old`.
func (c *Client) requeue(ctx context.Context, key string, old queue, elements []string) (history.Reply, error) {
	r, err := c.CAS(ctx, key, old.held, strings.Join(elements, " "))
	if r.Observed != nil {
		err = history.Definite(errRaced)
	}
	return history.Reply{Version: r.Version}, err
}

// Increment adds n to a counter.
func (c *Client) Increment(ctx context.Context, key string, n int64) (history.Reply, error) {
	a, err := c.do(ctx, "add", request{Key: key, Delta: n})
	return history.Reply{Version: a.Version}, err
}

// Count reads a counter. The option "reads" selects the read consistency.
func (c *Client) Count(ctx context.Context, key string) (history.Reply, error) {
	return c.Read(ctx, key)
}
