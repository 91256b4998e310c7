package schedules

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/hunt/schedules/operations"
	"github.com/faultline-dev/faultline/internal/run/intercept/gate"
)

// A world has the instances of a program and their store in memory. Its requests are SQL, and pass the real
// parser and the real gate. It implements operations.Instances.
type world struct {
	program

	gate  *gate.Gate
	later sync.WaitGroup

	mu        sync.Mutex
	rng       *rand.Rand
	data      data
	instances map[int]instance
	parsed    map[string]wire.Message
	calls     int
}

type instance struct {
	name   string
	killed chan struct{}
}

func newWorld(p program, seed uint64) *world {
	return &world{
		program: p, gate: gate.New(nil), rng: rand.New(rand.NewPCG(seed, 1)),
		instances: map[int]instance{}, parsed: map[string]wire.Message{},
	}
}

func (w *world) target() operations.Target {
	d := appdata.Declaration{
		Operations: w.names(), Observers: []string{observer}, HasSetup: true, HasInvariant: w.invariant != nil,
	}
	for _, o := range w.operations {
		if o.retried {
			d.Retried = append(d.Retried, o.name)
		}
	}
	d.IgnoredData = w.ignored
	if w.view == asOrderedObject {
		d.Ordered = d.Observers
	}
	if w.feature == recovery {
		d.Recovery, d.AtLeastOnce, d.Final = string(recovery), []string{w.operations[0].name}, d.Observers
	}
	control := func(context.Context, clients.Target) (appdata.Store, error) {
		if w.store != nil {
			return w.store(&snapshot{world: w}), nil
		}
		return &snapshot{world: w}, nil
	}
	return operations.Target{
		Program: d, Gate: w.gate, Instances: w,
		Stores: []clients.Store{{Name: "memory", Control: control}}, Server: clients.Target{Timeout: time.Second},
	}
}

func (w *world) locked(do func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	do()
}

// newName returns random letters. The caller holds the lock.
func (w *world) newName() string {
	name := make([]byte, 20)
	for i := range name {
		name[i] = "abcdefghijklmnop"[w.rng.IntN(16)]
	}
	return string(name)
}

func (w *world) Start(ctx context.Context, client int) error {
	w.locked(func() { w.instances[client] = instance{w.newName(), make(chan struct{})} })
	_, err := operation{requests: w.connect}.perform(w.begin(ctx, client))
	return err
}

func (w *world) Kill(client int) error {
	w.locked(func() {
		if running, ok := w.instances[client]; ok {
			close(running.killed)
			delete(w.instances, client)
		}
	})
	return nil
}

func (*world) Cancel(context.Context, int) error { return errors.ErrUnsupported }

func (w *world) Close() error {
	w.later.Wait()
	return nil
}

func (*world) Load(int, bool)             {}
func (*world) Trace(bool)                 {}
func (*world) TakeStderr() map[int]string { return nil }
func (*world) WithHint(err error) error   { return err }

func (w *world) Call(ctx context.Context, client int, c appdata.Call) (appdata.Answer, error) {
	w.locked(func() { w.calls++ })
	switch c.F {
	case appdata.Setup:
		time.Sleep(time.Millisecond) // so that no two runs have the same time
		w.locked(func() { w.data.until = time.Now() })
		return appdata.Answer{Type: "ok"}, nil
	case appdata.Invariant:
		return w.checkInvariant(), nil
	}
	f, send := w.begin(ctx, client)
	f.value, f.key = int(c.Value), c.Key
	if strings.HasPrefix(c.Key, "k9") {
		f.user = 1
	}
	result, err := w.call(c.F, f, send, w.show)
	if w.background != nil && c.F != observer {
		f, send := w.begin(context.WithoutCancel(ctx), client)
		w.later.Go(func() {
			if w.idleFor == 0 {
				time.Sleep(time.Millisecond / 2)
			} else if !w.staysIdle() {
				return
			}
			_, _ = operation{requests: w.background}.perform(f, send)
		})
	}
	if errors.Is(err, errRefused) {
		return appdata.Answer{Type: "fail", Error: err.Error()}, nil
	}
	if errors.Is(err, errBroken) || errors.Is(err, errConflict) {
		return appdata.Answer{Type: "info", Error: err.Error()}, nil
	}
	return appdata.Answer{Type: "ok", Value: []byte(result)}, err
}

// staysIdle waits for the program's timer, and reports whether no call has begun in its second half.
func (w *world) staysIdle() (idle bool) {
	var before int
	time.Sleep(w.idleFor / 2)
	w.locked(func() { before = w.calls })
	time.Sleep(w.idleFor / 2)
	w.locked(func() { idle = w.calls == before })
	return idle
}

// sleep returns when a call has had its wake-up.
func (w *world) sleep(ctx context.Context, f *frame) error {
	for f.sleeps {
		if err := wait.Sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
		w.locked(func() { f.sleeps = w.data.wakeUps == f.heard })
	}
	return nil
}

func (w *world) checkInvariant() appdata.Answer {
	w.mu.Lock()
	defer w.mu.Unlock()
	holds := w.invariant(w.data)
	if !holds && w.invariantRaises {
		return appdata.Answer{Type: "info", Error: "KeyError"}
	}
	return appdata.Answer{Type: "ok", Value: fmt.Append(nil, holds)}
}

// begin returns the variables and the connection for a new call.
func (w *world) begin(ctx context.Context, client int) (frame, sender) {
	w.mu.Lock()
	defer w.mu.Unlock()
	self, tap := w.instances[client], w.gate.Tap(client)
	pass := func(p *gateway.Passage, executeEarly func()) error {
		catch := tap(p)
		if catch == nil {
			return nil
		}
		for early := catch.MustExecute(); ; early = nil {
			select {
			case <-ctx.Done():
				return ctx.Err()
			case <-self.killed:
				return errKilled
			case <-early:
				w.locked(executeEarly)
				catch.Executed()
			case <-catch.Decided():
				if catch.Dropped() {
					return errBroken
				}
				return nil
			}
		}
	}
	send := func(position int, r request, f *frame) error {
		passage := &gateway.Passage{Message: w.spell(position, r, *f)}
		passage.Access.Waits = strings.Contains(r.name(), subscribe.name)
		passage.Access.Autocommits, passage.Access.Keys = w.canHoldCommit(r), r.onlyKey(*f)
		after := *f
		commit := func(d *data) { r.execute(d, &after) }
		if err := pass(passage, func() { commit = r.executeUncommitted(w.data, &after) }); err != nil {
			return err
		}
		w.locked(func() { commit(&w.data) })
		passage.Message = wire.Message{Kind: wire.Reply, Text: "OK"}
		if err := pass(passage, nil); err != nil {
			return err
		}
		if *f = after; f.restarts {
			return wait.Sleep(ctx, 10*time.Millisecond)
		}
		return w.sleep(ctx, f)
	}
	return frame{shard: w.rng.IntN(2), id: w.newName(), worker: self.name}, send
}

// spell returns a request as the relay sees it.
func (w *world) spell(position int, r request, f frame) wire.Message {
	w.mu.Lock()
	defer w.mu.Unlock()
	table, alias, row := r.name(), "t", position
	if strings.Contains(table, "Shard") {
		row += 100 * f.shard
	}
	if r.spelling == varyingText {
		alias = w.newName()
	}
	sql := fmt.Sprintf("SELECT n FROM %s %s WHERE id = %d", table, alias, row)
	if r.spelling == storedFunction {
		sql = fmt.Sprintf("SELECT n FROM %s(%d, now())", table, row)
	} else if r.writes() {
		sql = fmt.Sprintf("UPDATE %s %s SET n = 1 WHERE id = %d", table, alias, row)
	}
	if strings.Contains(table, oncePerUser.name) {
		sql += " AND key = '" + f.key + "'"
	}
	if _, known := w.parsed[sql]; !known {
		w.parsed[sql] = parseQuery(sql)
	}
	return w.parsed[sql]
}

func parseQuery(sql string) wire.Message {
	startup := pgproto3.StartupMessage{ProtocolVersion: pgproto3.ProtocolVersion30}
	startup.Parameters = map[string]string{"user": "u"}
	login, _ := startup.Encode(nil) // only huge messages fail
	query, _ := (&pgproto3.Query{String: sql}).Encode(nil)
	var c wire.Conversation
	c.Next(wire.Client, login)
	return c.Next(wire.Client, query)
}

// A snapshot implements appdata.Store.
type snapshot struct {
	world *world
	saved data
}

func (s *snapshot) Save(context.Context) error {
	s.world.locked(func() { s.saved = s.world.data.clone() })
	return nil
}

func (s *snapshot) Restore(context.Context) error {
	s.world.locked(func() { s.world.data = s.saved.clone() })
	return nil
}

func (s *snapshot) Changes(context.Context) (all []appdata.Change, _ error) {
	s.world.locked(func() {
		d := s.world.data
		for table, content := range d.tables() {
			all = append(all, appdata.Change{Table: table, Content: content})
		}
	})
	return all, nil
}

func (s *snapshot) Age(context.Context, time.Duration) (appdata.Aging, error) {
	s.world.locked(func() { s.world.data.old = true })
	return appdata.Aging{Moved: s.world.feature == oldData}, nil
}

func (*snapshot) Close() error { return nil }
