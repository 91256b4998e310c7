package sim

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/stores/kv"
	"github.com/faultline-dev/faultline/stores/replica"
)

// repeat starts a task that calls f at random intervals, at roughly the given rate per second. The
// task ends when the last fault has been reverted or the cluster stops.
func (w *World) repeat(ctx context.Context, rate float64, f func()) {
	if rate <= 0 {
		return
	}
	mean := time.Duration(min(float64(time.Second)/rate, float64(time.Hour)))
	w.Go(func() {
		for w.Sleep(ctx, w.exponential(0, mean)) == nil && w.up && !w.healed {
			f()
		}
	})
}

func oneOf[T any](w *World, all ...T) T { return all[w.rng.IntN(len(all))] }

// leader returns the index of a node that considers itself the leader, or else of any node.
func (w *World) leader() int {
	order := w.rng.Perm(len(w.nodes))
	for _, i := range order {
		if n := w.nodes[i]; n.state == cluster.Running && n.r.Status().Role == "leader" {
			return i
		}
	}
	return order[0]
}

// transfer asks a leader to hand over to a random node.
func (w *World) transfer() {
	w.ask(w.leader(), replica.Request{Admin: &replica.Admin{Transfer: oneOf(w, w.cfg.Names...)}})
}

// burst is called when a fault begins. With probability Config.Bursts, it sends up to 64 writes to
// a leader without waiting for replies. This produces long queues and widely diverging logs, which
// clients that wait for each reply never do.
func (w *World) burst() {
	if !w.chance(w.cfg.Bursts) {
		return
	}
	to, q := w.leader(), replica.Request{Command: kv.Command{Op: kv.OpWrite, Key: "~burst", Value: []byte("1")}}
	for range 4 << w.rng.IntN(5) {
		w.after(w.exponential(0, time.Millisecond), &request{to: to, q: q, done: true})
	}
}

// tester is the simulator's built-in client, which covers cases that the workloads miss. It mixes
// all kinds of commands on one key, for example incrementing a value that has a TTL, and retries
// commands on other nodes. It sends one command at a time and checks each result against a model.
type tester struct {
	w            *World
	keys         int     // number of the current key
	ops          []kv.Op // the kinds of commands for this key
	session, seq uint64
	possible     []model  // the states that the key may have; empty if they are unknown
	log          []string // the commands on this key, with their results
}

const (
	// testerCommands is the number of commands per key. It is 16 because the Paxos store
	// deduplicates only the last 16 commands of a key.
	testerCommands = 16
	// testerTries is the maximum number of attempts for a command that has a session.
	testerTries = 4
)

// next performs a command and checks its result.
func (t *tester) next() {
	if len(t.possible) == 0 || len(t.log) == testerCommands {
		t.newKey()
	}
	w, q := t.w, t.request()
	from := w.now
	x, node := t.send(q)
	c, r := &q.Command, &x.Result
	switch {
	case x.Err != "" && (x.Definite || c.Op.ReadOnly()), q.Reads == replica.Local, q.Reads == replica.Lease && w.skewed:
		t.log = append(t.log, c.Op.String()+" without a reliable result")
		return
	case x.Err != "":
		t.possible = nil
		return
	}
	t.log = append(t.log, fmt.Sprintf("%v %s%s →%s", from.Round(time.Millisecond), c.Op,
		fields("value", string(c.Value), "old", string(c.Expect), "delta", c.Delta, "ttl", time.Duration(c.TTL), "owner", c.Owner, "token", c.Token),
		fields("ok", r.OK, "value", string(r.Value), "version", r.Version, "owner", r.Owner, "token", r.Token)))
	if t.possible = advance(t.possible, w.clocksSince(from), c, r); len(t.possible) == 0 {
		w.violated(cluster.Violation{Name: "wrong-result", Nodes: []string{node.name}, Explain: fmt.Sprintf(
			"%s returned an impossible result to the simulator's built-in client; see the last of these commands: %s", node.name, strings.Join(t.log, "; "))})
	}
}

// fields formats name-value pairs, omitting empty strings and zeros.
func fields(pairs ...any) string {
	var b []byte
	for i := 0; i < len(pairs); i += 2 {
		if v := pairs[i+1]; v != "" && v != int64(0) && v != time.Duration(0) {
			b = fmt.Appendf(b, " %s=%v", pairs[i], v)
		}
	}
	return string(b)
}

// clocksSince returns bounds on what any node's clock has shown since the given time.
func (w *World) clocksSince(from time.Duration) interval {
	if w.skewed {
		return interval{0, math.MaxInt64 / 2}
	}
	return interval{int64(float64(from) * (1 - w.cfg.Drift)), int64(float64(w.now) * (1 + w.cfg.Drift))}
}

// newKey switches to a fresh key and a new random mix of commands, and sometimes to a new session.
func (t *tester) newKey() {
	w := t.w
	t.keys++
	t.possible, t.log, t.ops = []model{{}}, nil, []kv.Op{kv.OpRead}
	for range 2 + w.rng.IntN(4) {
		t.ops = append(t.ops, oneOf(w, kv.OpWrite, kv.OpCAS, kv.OpDelete, kv.OpAdd, kv.OpAcquire, kv.OpRelease, kv.OpUpdate, kv.OpTxn, kv.OpReadTxn))
	}
	if slices.Contains(t.ops, kv.OpRelease) || slices.Contains(t.ops, kv.OpUpdate) {
		t.ops = append(t.ops, kv.OpAcquire) // they need a lock
	}
	switch w.rng.IntN(4) {
	case 0:
		t.session = 0
	case 1, 2:
		x, _ := t.send(replica.Request{Command: kv.Command{Op: kv.OpOpenSession}})
		t.session, t.seq = uint64(x.Result.Token), 0 //nolint:gosec // not negative
	}
}

// send sends a request to a random node. A command with a session is retried if its outcome is
// unknown. It is sometimes retried after a success too, to simulate a lost reply.
func (t *tester) send(q replica.Request) (replica.Reply, *node) {
	for try := 1; ; try++ {
		n := oneOf(t.w, t.w.nodes...)
		x := t.w.ask(n.i, q)
		x.Definite = x.Definite && try == 1
		if q.Command.Session == 0 || try == testerTries || x.Definite || x.Err == "" && t.w.chance(0.8) {
			return x, n
		}
	}
}

// request returns a random request for the current key.
func (t *tester) request() replica.Request {
	w, known := t.w, t.possible[0]
	c := kv.Command{Op: oneOf(w, t.ops...), Key: "~" + strconv.Itoa(t.keys)}
	ttl := int64(w.spread(10*time.Millisecond, 2*time.Second))
	switch c.Op {
	case kv.OpWrite:
		c.Value, c.TTL = t.value(), oneOf(w, 0, ttl)
	case kv.OpCAS:
		c.Value, c.TTL, c.Expect = t.value(), oneOf(w, 0, ttl), oneOf(w, t.value(), bytesOf(known.value))
	case kv.OpUpdate:
		c.Value, c.TTL, c.Token = t.value(), oneOf(w, 0, ttl), w.rng.Int64N(known.token+1)
	case kv.OpAdd:
		c.Delta = oneOf[int64](w, 1, 2, 5, -3, 0, math.MaxInt64)
	case kv.OpAcquire, kv.OpRelease:
		c.Owner, c.TTL = oneOf(w, "a", "b"), oneOf(w, ttl, ttl, ttl, ttl, 0)
	case kv.OpTxn, kv.OpReadTxn:
		steps := make([]kv.Step, 1+w.rng.IntN(3))
		for i := range steps {
			if steps[i] = (kv.Step{F: kv.StepRead}); c.Op == kv.OpTxn {
				steps[i] = oneOf(w, steps[i], kv.Step{F: kv.StepWrite, Value: t.value()},
					kv.Step{F: kv.StepAppend, Value: []byte("7")}, kv.Step{F: kv.StepCheck, Version: oneOf(w, 0, known.version)})
			}
			steps[i].Key = c.Key
		}
		c.Value, _ = json.Marshal(steps) // the values are JSON
	default:
	}
	if c.Op.ReadOnly() {
		return replica.Request{Command: c, Reads: oneOf(w, replica.Linearizable, replica.Linearizable, replica.Lease, replica.Lease, replica.Local)}
	}
	t.seq++
	c.Session, c.Seq = t.session, t.seq
	return replica.Request{Command: c}
}

// value returns a number, a list, or nil for no value.
func (t *tester) value() []byte {
	number := strconv.Itoa(100 * (1 + len(t.log)))
	return bytesOf(oneOf(t.w, number, number, number, number, "[]", ""))
}

func bytesOf(value string) []byte {
	if value == "" {
		return nil
	}
	return []byte(value)
}
