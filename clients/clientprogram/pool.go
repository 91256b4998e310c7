package clientprogram

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/workloads/lock/ownstore"
)

const (
	// crowded is how many times longer than Settings.Start a program may take during a run, when several
	// start at once and connect to busy nodes.
	crowded = 4
	// openMost is how long Open waits for a start, which then goes on in the background.
	openMost = 5 * time.Second
	// maxNotes limits what Notes returns, since programs choose the texts.
	maxNotes = 10
)

// Pool contains the client programs of one run, one for each worker. A program can outlive the sessions
// that Open returns. Pool implements cluster.Programs.
type Pool struct {
	driver  *Driver
	data    *ownstore.Store
	cuts    bool                                 // programs may be cut off
	prepare func(worker int, g *gateway.Gateway) // see OnStart; may be nil
	single  bool                                 // the pool ends with its only session
	tracing atomic.Bool

	ctx    context.Context //nolint:containedctx // the lifetime of the starts
	stop   context.CancelFunc
	starts sync.WaitGroup

	mu    sync.Mutex
	seats map[int]*seat
	notes []string
	// granted has the time of the latest grant of each lock.
	granted map[string]time.Time

	strikes strikes
}

// seat is the place of one worker's program.
type seat struct {
	pool    *Pool
	number  int
	cuts    atomic.Int32            // number of faults that cut it off now
	running atomic.Pointer[program] // the latest program, from its start on
	launch  *instance               // nil if a new program is needed; guarded by Pool.mu
	stderr  stderrLog
	// hasErred is set once a program was replaced because it kept failing, as it does while its node is down.
	hasErred atomic.Bool
}

// instance is one program, from its start on. The fields after done are valid when that is closed.
type instance struct {
	// The program gets its first line only when admit has closed admitted.
	admit    func()
	admitted chan struct{}

	done     chan struct{}
	err      error
	program  *program
	session  *session
	greeting greeting
}

// NewPool returns a pool without programs, which the caller must close. cuts must be true if the run
// has the fault cluster.CutClient.
func (d *Driver) NewPool(cuts bool) *Pool {
	ctx, stop := context.WithCancel(context.Background())
	return &Pool{driver: d, data: &ownstore.Store{}, cuts: cuts, ctx: ctx, stop: stop, seats: map[int]*seat{}, granted: map[string]time.Time{}}
}

// Close ends all programs.
func (p *Pool) Close() error {
	p.mu.Lock()
	p.stop()
	p.mu.Unlock()
	p.starts.Wait()
	var running []*program
	p.mu.Lock()
	for _, s := range p.seats {
		if program := s.running.Load(); program != nil {
			running = append(running, program)
		}
	}
	p.mu.Unlock()
	return wait.All(len(running), func(i int) error { return running[i].Close() })
}

// Start starts the program of worker i for targets[i], and waits until all are ready.
func (p *Pool) Start(ctx context.Context, targets []clients.Target) error {
	launches := make([]*instance, len(targets))
	for i, t := range targets {
		_, launches[i] = p.launch(i, t)
	}
	for _, l := range launches {
		select {
		case <-l.done:
		case <-ctx.Done():
			return ctx.Err()
		}
		if l.err != nil {
			return l.err
		}
	}
	return nil
}

// Open returns a session with the worker's program, which it starts if necessary. Its errors are marked
// with history.Definite.
func (p *Pool) Open(ctx context.Context, worker int, t clients.Target) (clients.Client, error) {
	s, l := p.launch(worker, t)
	limit := openMost
	if p.single {
		limit = p.driver.settings.Start
	}
	select {
	case <-l.done:
	case <-ctx.Done():
		return nil, history.Definite(ctx.Err())
	case <-time.After(limit):
		return nil, history.Definite(errors.New("the client program is still starting"))
	}
	if l.err != nil {
		s.vacate(l)
		return nil, history.Definite(l.err)
	}
	return &Client{Caller: &lease{seat: s, launch: l}, greeting: l.greeting, program: l.program, seat: s, data: p.data}, nil
}

// launch returns the worker's seat, and the start of its present program.
func (p *Pool) launch(worker int, t clients.Target) (*seat, *instance) {
	s, l := p.load(worker, t)
	l.admit()
	return s, l
}

// load is like launch, but a new program does not connect yet.
func (p *Pool) load(worker int, t clients.Target) (*seat, *instance) {
	p.mu.Lock()
	defer p.mu.Unlock()
	s := p.seats[worker]
	if s == nil {
		s = &seat{pool: p, number: worker}
		p.seats[worker] = s
	}
	if s.launch != nil {
		return s, s.launch
	}
	l := &instance{admitted: make(chan struct{}), done: make(chan struct{}), err: p.ctx.Err()}
	l.admit = sync.OnceFunc(func() { close(l.admitted) })
	if s.launch = l; l.err != nil {
		close(l.done)
		return s, l
	}
	p.starts.Add(1)
	clients.Go(func() error {
		defer p.starts.Done()
		defer close(l.done)
		if l.err = <-clients.Go(func() error { return s.start(l, t) }); l.err != nil && l.program != nil {
			l.err = errors.Join(l.err, l.program.Close())
		}
		return nil
	})
	return s, l
}

// start starts a program, and waits until it is ready for operations.
func (s *seat) start(l *instance, t clients.Target) error {
	p, d := s.pool, s.pool.driver
	ctx, cancel := context.WithTimeout(p.ctx, crowded*d.settings.Start)
	defer cancel()
	isGoroutine := d.system.Drivers.Program.Serve != nil // only its gateway can pause or kill it
	r, err := d.route(t, p.cuts || isGoroutine)
	if err != nil {
		r.gateway.Close()
		return err
	}
	if p.prepare != nil {
		p.prepare(s.number, r.gateway)
	}
	lines := &tracer{on: &p.tracing, folder: d.system.Drivers.Program.Dir}
	if r.gateway.Tap != nil {
		r.gateway.Tap = lines.before(r.gateway.Tap)
	}
	s.stderr.flush()
	if l.program, err = d.start(ctx, t.Cluster, t.Options, r.gateway, r.hosts, &s.stderr); err != nil {
		return err
	}
	if err := p.strikes.admit(ctx, s, l.program); err != nil {
		return err
	}
	select {
	case <-l.admitted:
	case <-p.ctx.Done():
	}
	ctx, cancel = context.WithTimeout(p.ctx, crowded*d.settings.Start) // the wait does not count
	defer cancel()
	if l.greeting, err = greet(ctx, l.program, d.hello(r.addresses, r.names, t)); err != nil {
		return err
	}
	p.note("Library", l.greeting.Library)
	version := func(v string) { p.note("The client reports the server version", v) }
	l.session = &session{pipe: l.program, keep: l.greeting.Keep, servers: r.servers, version: version, tracer: lines}
	l.session.custom = l.greeting.Custom != nil
	if l.greeting.Stacks {
		defer lines.attach(l.program)
	}
	if !l.greeting.Connects {
		return nil
	}
	var ready struct {
		Ready         bool   `json:"ready"`
		ServerVersion string `json:"server_version"`
	}
	switch line, err := l.program.Receive(ctx); {
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf(`the client program did not connect and print {"ready":true} within %v, %d times --opt client-start%s`, crowded*d.settings.Start, crowded, d.system.File.Secrets.Hide(words(l.program.stderr)))
	case err != nil && s.hasErred.Load(): // its first connection has worked, so this is no bug in the program
		return errors.New("the client program cannot connect again")
	case err != nil:
		return d.WithNetworkHint(fmt.Errorf("while it connected, %w", err))
	case json.Unmarshal(line, &ready) != nil || !ready.Ready:
		return &ProgramError{Err: fmt.Errorf(`the client program printed %s; expected {"ready":true}, and messages on standard error`, excerpt(line)), Fatal: true}
	}
	version(ready.ServerVersion)
	return nil
}

// vacate lets the next session start a new program, unless that has happened since l.
func (s *seat) vacate(l *instance) {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	if s.launch == l {
		s.launch = nil
	}
}

func (p *Pool) note(what, value string) {
	if value == "" {
		return
	}
	text := fmt.Sprintf("%s: %.100s.", what, value)
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.notes) < maxNotes && !slices.Contains(p.notes, text) {
		p.notes = append(p.notes, text)
	}
}

// Notes returns what the programs have said about their library and the servers, as sentences.
func (p *Pool) Notes() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Sorted(slices.Values(p.notes))
}

// lease is one session's use of a program. It implements Caller.
type lease struct {
	seat   *seat
	launch *instance
	closed atomic.Bool
}

// Call implements Caller.
func (l *lease) Call(ctx context.Context, f, key string, value any) (Reply, error) {
	if l.closed.Load() {
		return Reply{}, history.SessionLost(history.Definite(errOver))
	}
	if !l.locks() && f != "candidates" { // locks expose only their holders
		l.seat.expose(ctx)
	}
	key = l.seat.pool.driver.ownKey(key)
	r, err := l.launch.session.Call(ctx, f, key, value)
	if f == "acquire" && err == nil {
		p := l.seat.pool
		p.mu.Lock()
		defer p.mu.Unlock()
		p.granted[key] = time.Now()
	}
	return r, err
}

// mayEnd reports whether a program that hangs on a key may be replaced. Its end could free a stuck lock,
// so every lock on which it might sit must have been granted in the second half of its time.
func (l *lease) mayEnd(key string, since time.Time) bool {
	p := l.seat.pool
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, at := range p.granted {
		if at.Before(since.Add(busyMost / 2)) {
			return false
		}
	}
	return !l.locks() || !p.granted[key].IsZero()
}

func (l *lease) locks() bool { return l.seat.pool.locks() }

func (p *Pool) locks() bool { return traits.OfWorkload(p.driver.settings.Workload).Locks }

// Close implements Caller. A program with locks stays even if it is not kept, unless an outcome is
// unknown: it must release its lock, which might never expire.
func (l *lease) Close() error {
	switch p := l.seat.pool; {
	case l.closed.Swap(true):
		return nil
	case p.single:
		return p.Close()
	case p.driver.settings.OfStore && !l.locks() && l.launch.session.keepsErring():
		l.seat.hasErred.Store(true)
		p.note("Client programs were restarted", fmt.Sprintf("each had answered only with errors for %v", erringMost))
	case (l.launch.greeting.Keep || l.locks()) && l.launch.session.abandon(l.mayEnd) && l.launch.program.gone() == nil:
		return nil
	}
	defer l.seat.vacate(l.launch)
	return l.launch.program.Close()
}
