package clientprogram

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// The values of greeting.Lock.
const (
	exclusion   = "exclusion"
	withinLease = "exclusion-within-lease"
	fencedData  = "fenced-data"
)

// holder is the value of operations on locks. Token is the fencing token that the store returned
// for acquire, or 0 if the store has no such tokens.
type holder struct {
	Owner  string  `json:"owner"`
	TTL    float64 `json:"ttl,omitempty"`  // in seconds
	Wait   float64 `json:"wait,omitempty"` // in seconds
	Token  int64   `json:"token,omitempty"`
	Value  any     `json:"value,omitempty"`
	Shared bool    `json:"shared,omitempty"`
	Nested bool    `json:"nested,omitempty"`
}

// hold is the lock that a client has acquired last.
type hold struct {
	owner     string
	token     int64
	confirmed time.Time // the program believed at this time or later that it held the lock
	denied    bool      // the program has not confirmed it since
	garbled   error     // its answer to held was neither true nor false
	exposed   bool      // faults had their chance to strike this holder
}

type lock struct {
	*Client

	reads bool // it takes the lock for reading
}

// LockSharing implements lock.Sharer.
func (c lock) LockSharing() (permits int, reader any) {
	c.reads = true
	switch {
	case !c.Shared:
		return c.Permits, nil
	case c.Waits:
		return 1, waiter{c}
	}
	return 1, c
}

// LockRenews implements lock.Renewer.
func (c lock) LockRenews() bool { return c.Renews != nil && *c.Renews }

// Confirm implements lock.Renewer.
func (c lock) Confirm(ctx context.Context, key string) { c.check(ctx, key) }

// LockPromise implements lock.Locker. It returns what the client program promises, or "exclusion"
// if the program does not say.
func (c lock) LockPromise(options.Values) (promise string, clocks time.Duration) {
	if c.Lock == "" {
		return exclusion, 0
	}
	return c.Lock, 0
}

// LocksExpire implements lock.Expirer.
func (lock) LocksExpire() {}

// OwnsData implements lock.DataOwner.
func (lock) OwnsData() {}

// MayBlock implements lock.Blocker.
func (c lock) MayBlock() bool { return c.Keep }

func (c lock) Acquire(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	return c.acquire(ctx, key, holder{Owner: owner, TTL: ttl.Seconds()}, ttl)
}

func (c lock) acquire(ctx context.Context, key string, h holder, ttl time.Duration) (history.Reply, error) {
	h.Shared = c.reads
	r, err := c.Call(ctx, "acquire", key, h)
	if busy, ok := errors.AsType[busyError](err); ok {
		earlier, _ := busy.earlier.Value.(holder)
		return history.Reply{Value: map[string]any{"owner": h.Owner, "waiting": earlier.Owner}}, err
	}
	if err != nil {
		return failedAcquire(h.Owner, r, err), err
	}
	v := map[string]any{"owner": h.Owner}
	token, ok := r.Value.(int64)
	if ok {
		v["token"] = token
	} else if c.Lock == fencedData && !c.has("store") && !c.reads {
		return history.Reply{}, c.mistake(fmt.Errorf("acquire: %s needs an integer token as the value, found %.80v", fencedData, r.Value))
	}
	if c.leased() {
		v["lease_ns"] = int64(ttl)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hold = hold{owner: h.Owner, token: token, confirmed: time.Now()}
	return history.Reply{Value: v, Node: r.Node}, nil
}

// failedAcquire returns the reply to an acquire that did not succeed. It marks the errors that the program itself
// has caused. The end of the deadline that the helper for Go gives to each operation is not one of them.
func failedAcquire(owner string, r Reply, err error) history.Reply {
	_, reported := errors.AsType[reportedError](err)
	ended, isProgramError := errors.AsType[*ProgramError](err)
	crashed := isProgramError && !ended.Fatal
	overdue := strings.Contains(err.Error(), context.DeadlineExceeded.Error())
	if history.TypeOf(err) == history.Info && (crashed || reported && !overdue) {
		return history.Reply{Value: map[string]any{"owner": owner, "raised": true}, Node: r.Node}
	}
	return history.Reply{Node: r.Node}
}

// leased reports whether holders must stop when the first lease ends.
func (c lock) leased() bool {
	if c.Renews == nil || c.Lock == withinLease {
		return c.Lock != "" && c.Lock != exclusion
	}
	return !*c.Renews
}

func (c lock) Release(ctx context.Context, key, owner string, token int64) (history.Reply, error) {
	if h := c.check(ctx, key); h.garbled != nil {
		return history.Reply{}, h.garbled
	}
	return c.do(ctx, "release", key, holder{Owner: owner, Token: token, Shared: c.reads})
}

func (c lock) Load(ctx context.Context, key string) (history.Reply, error) {
	h := c.check(ctx, key)
	if c.has("load") {
		return c.whileHeld(func() (history.Reply, error) { return c.get(ctx, "load", key, nil) })
	}
	if err := c.alive(); err != nil {
		return history.Reply{}, err
	}
	return history.Reply{Value: c.data.Read(key, h.token)}, nil
}

func (c lock) Store(ctx context.Context, key string, value any, owner string, token int64) (history.Reply, error) {
	if c.has("store") {
		return c.whileHeld(func() (history.Reply, error) {
			return c.do(ctx, "store", key, holder{Owner: owner, Token: token, Value: value})
		})
	}
	if err := c.alive(); err != nil {
		return history.Reply{}, err
	}
	if newest, ok := c.data.Write(key, value, token, c.Lock == fencedData); !ok {
		return history.Reply{Observed: &history.Seen{Value: newest}}, history.Definite(errors.New("a newer fencing token has been used"))
	}
	return history.Reply{}, nil
}

// whileHeld performs an operation on the guarded data. If that ends the session, nothing shows that the
// program has relied on its lock since: it may hang.
func (c lock) whileHeld(do func() (history.Reply, error)) (history.Reply, error) {
	asked := time.Now()
	r, err := do()
	c.mu.Lock()
	defer c.mu.Unlock()
	if history.IsSessionLost(err) && !c.hold.denied {
		c.hold.confirmed, c.hold.denied = asked, true
	}
	return r, err
}

// check lets a waiting fault strike the holder, and asks the program whether it still holds its lock.
func (c lock) check(ctx context.Context, key string) hold {
	c.mu.Lock()
	h := c.hold
	c.mu.Unlock()
	if !h.exposed && c.seat != nil {
		c.seat.expose(ctx)
	}
	if h.exposed = true; c.has("held") && !h.denied {
		asked := time.Now()
		r, err := c.Call(ctx, "held", key, holder{Owner: h.owner, Token: h.token, Shared: c.reads})
		if _, understood := r.Value.(bool); err == nil && !understood {
			h.garbled = c.mistake(fmt.Errorf("held: expected true or false, found %.80v", r.Value))
		}
		if err == nil && r.Value == true {
			h.confirmed = asked
		} else {
			h.denied = true
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.hold = h
	return h
}

// Lost implements lock.Watcher.
func (c lock) Lost(_, owner string, _ int64) (ago time.Duration, lost bool) {
	var at time.Time
	if c.program != nil {
		at = c.program.lostAt(owner)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if h := c.hold; h.denied && h.owner == owner && (at.IsZero() || h.confirmed.Before(at)) {
		at = h.confirmed
	}
	return time.Since(at), !at.IsZero()
}

// CutOff implements lock.Isolable.
func (c lock) CutOff() bool { return c.seat != nil && c.seat.cuts.Load() > 0 }

// waiter is a lock whose acquire can block.
type waiter struct{ lock }

// AcquireWait implements lock.Waiter. It leaves the program half of its time to give up.
func (c waiter) AcquireWait(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	wait := ttl
	if deadline, ok := ctx.Deadline(); ok {
		wait = max(time.Millisecond, time.Until(deadline)/2)
	}
	return c.acquire(ctx, key, holder{Owner: owner, TTL: ttl.Seconds(), Wait: wait.Round(time.Millisecond).Seconds()}, ttl)
}

// LockNesting implements lock.Nester.
func (c lock) LockNesting() any {
	if !c.Reentrant {
		return nil
	}
	return nested{c}
}

// nested is a lock as its holder takes it again.
type nested struct{ lock }

func (c nested) Acquire(ctx context.Context, key, owner string, ttl time.Duration) (history.Reply, error) {
	r, err := c.Call(ctx, "acquire", key, holder{Owner: owner, TTL: ttl.Seconds(), Nested: true})
	if err != nil {
		return failedAcquire(owner, r, err), err
	}
	return history.Reply{Node: r.Node}, nil
}

func (c nested) Release(ctx context.Context, key, owner string, token int64) (history.Reply, error) {
	return c.do(ctx, "release", key, holder{Owner: owner, Token: token, Nested: true})
}
