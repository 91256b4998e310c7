package scenario

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/nemesis"
)

// Times of the scripts for locks, in leases.
const (
	// longHold needs several renewals, and shows one that works only once. It ends between the usual
	// times of renewals, so that none looks like a part of the release.
	longHold = 2.13
	// expiry is when a lease has certainly ended. Servers look for ended sessions only now and then.
	expiry = 1.5
	// renewal is the time within which a library renews a lease at least once.
	renewal = 0.5
	// notice is how long A keeps a lock that a rival holds too. The checker allows it one lease.
	notice = 1.2
	// fresh is the lease that rivals have left when a fault ends. spent is too little to test anything.
	fresh, spent = 0.7, 0.1
	// insist is how long rivals keep the lock from an A that may still be reconnecting, or may give up.
	insist = 0.6
	// shortWait is how long A waits for rivals that insist, if its acquire takes a time limit.
	shortWait = 0.4
	// shortDelay is shorter than the usual timeouts of drivers. longDelay lets a request outlast shortWait.
	shortDelay, longDelay = 0.15, 0.45
)

// maxPermits limits the clients of a scenario, which needs a rival for each permit.
const maxPermits = 10

var errRefused = errors.New("the clients could not acquire a new lock")

// A lockScript says how a scenario differs from the one with a free lock.
type lockScript struct {
	Scenario

	taken     bool // the rivals hold the lock when A asks for it
	insists   bool // they keep it until A may have given up
	abandoned bool // a client that held the lock was killed, and its lease has ended
	// own, if set, replaces the usual course of a script.
	own func(*lockPlay, context.Context) error
	// modes has a letter for A and one for its rivals: r to read, w to write.
	modes string
}

func lockScenarios(p checker.Promise, lease time.Duration) (all []Scenario) {
	if p.Permits > maxPermits {
		return nil
	}
	free, contended := []string{"free"}, []string{"contended"}
	short, long := time.Duration(shortDelay*float64(lease)), time.Duration(longDelay*float64(lease))
	scripts := []lockScript{
		{Scenario: Scenario{Name: "free", Doc: "A takes a free lock", Holds: true}},
		{Scenario: Scenario{Name: "contended", Doc: "A asks for a lock that B holds", Delay: short, Reconnects: true}, taken: true},
		{
			Scenario: Scenario{Name: "refused", Doc: "A asks for a lock that B keeps", Like: contended, Delay: long},
			taken:    true, insists: true,
		},
		{Scenario: Scenario{Name: "long", Doc: "A works for several leases", Like: free, Long: true}},
		{Scenario: Scenario{Name: "abandoned", Doc: "A takes the lock of a dead holder", Like: free}, abandoned: true},
		{Scenario: Scenario{Name: "again", Doc: "A takes a lock twice", Again: true}},
	}
	modes := []struct{ letters, doc string }{
		{"ww", ""}, {"rw", ", to read"}, {"wr", ", among readers"}, {"rr", ", to read, among readers"},
	}
	if !p.Shared {
		modes = modes[:1]
	}
	for i, m := range modes {
		for _, s := range scripts {
			s.modes, s.Doc = m.letters, s.Doc+m.doc
			if i > 0 {
				s.Scenario = s.withReaders(m.letters)
			}
			s.play = s.run
			all = append(all, s.Scenario)
		}
	}
	more := []lockScript{
		{Scenario: Scenario{Name: "long-wait", Doc: longWaitDoc, Lengthy: true}, taken: true},
		{Scenario: AcrossRestart(), own: (*lockPlay).holdAcrossRestart},
	}
	if p.Renews { // otherwise no holder outlasts the place of a waiter
		behind := Scenario{Name: "behind", Doc: "A waits behind a waiter that was killed", Like: contended}
		behind.Behind, behind.Kills = true, true
		lateDeath := Scenario{Name: "late-death", Doc: lateDeathDoc, Lengthy: true, Kills: true}
		more = append(more,
			lockScript{Scenario: behind, taken: true},
			lockScript{Scenario: lateDeath, own: (*lockPlay).dieLate},
			lockScript{Scenario: Scenario{Name: "latency", Doc: latencyDoc, Lengthy: true}, own: (*lockPlay).holdWithLatency})
	}
	if p.Reentrant {
		nested := Scenario{Name: "nested", Doc: "A takes its lock again while it holds it", Like: free, Nests: true}
		more = append(more, lockScript{Scenario: nested})
	}
	for _, s := range more {
		s.modes = "ww"
		s.play = s.run
		all = append(all, s.Scenario)
	}
	return all
}

// withReaders returns the scenario for other modes. A reader's requests may have the names of a writer's but
// run other scripts, so they are searched again in the basic scenarios.
func (s Scenario) withReaders(modes string) Scenario {
	plain := s.Name
	s.Name, s.Reconnects = s.Name+"-"+modes, false
	if !slices.Contains([]string{"free-rw", "contended-rw", "free-rr"}, s.Name) {
		s.Like, s.Holds, s.Delay = []string{plain, "free-rw", "contended-rw"}, false, 0
	}
	return s
}

// lockPlay is the state of a script for locks.
type lockPlay struct {
	*play

	script lockScript
	// The rivals take all permits. Then c must not get the lock.
	a, c        *locker
	rivals, all []*locker
	keeping     atomic.Bool // A works under its last lock
	// visited is set once the rivals have come and gone during a fault. They then leave the lock free.
	visited atomic.Bool
	// waitEnd is when A's long wait is over. takenAt is the last time in it at which the rivals certainly held the lock.
	waitEnd, takenAt atomic.Int64
	delays           delays
	naps             naps
	// placeEnd is when the place of the dead waiter ahead of A has expired, or 0.
	placeEnd time.Duration
}

func (s lockScript) run(ctx context.Context, p *play) error {
	l := &lockPlay{play: p, script: s}
	for _, c := range p.clients {
		l.all = append(l.all, &locker{client: c, play: l})
	}
	used, _ := Workers(p.Workload)
	l.a, l.rivals, l.c = l.all[intercept.Victim], l.all[1:used-1], l.all[used-1]
	l.a.shared = s.modes[0] == 'r'
	for _, r := range l.rivals {
		r.shared = s.modes[1] == 'r'
	}
	warmUp := func(ctx context.Context, worker int, key string) error { return l.all[worker].warmUp(ctx, key) }
	if err := p.begin(ctx, warmUp); err != nil {
		return err
	}
	defer l.measureDelays(ctx)()
	if err := l.prepare(ctx); err != nil {
		return err
	}
	l.requests.Watch(!s.Lengthy)
	if s.own != nil {
		return s.own(l, ctx)
	}
	l.waitEnd.Store(int64(l.now() + longWait))
	l.a.start(func() { l.victim(ctx) })
	if s.Lengthy {
		l.outlast(ctx)
	}
	l.oppose(ctx)
	l.requests.Watch(false)
	if err := l.awaitNodes(ctx); err != nil {
		return err
	}
	if l.a.idle() && l.occupy(ctx) {
		faultEnd, _ := l.lastFaultEnd()
		if s.Long && faultEnd == 0 {
			_ = wait.Sleep(ctx, l.leases(renewal)) // A may have forgotten to stop its renewals
		}
		if s.taken && l.outcome.Renews && l.killed(l.a) {
			l.waitBehindDeadWaiter(ctx)
		}
		l.challenge(ctx)
	}
	return l.free(ctx)
}

func (l *lockPlay) leases(n float64) time.Duration {
	return time.Duration(n * float64(l.Workload.Lease))
}

// prepare brings the lock into the state in which A finds it.
func (l *lockPlay) prepare(ctx context.Context) error {
	switch {
	case l.script.taken && !l.occupy(ctx):
		return errRefused
	case l.script.Behind:
		return l.killWaiter(ctx)
	case l.script.abandoned:
		return l.abandon(ctx, l.all[len(l.all)-1], 0)
	}
	return nil
}

// victim is what A does.
func (l *lockPlay) victim(ctx context.Context) {
	a := l.a
	if !l.ask(ctx) {
		return
	}
	granted := l.now()
	if l.script.Nests && !a.nest(ctx) {
		a.release(ctx)
		return
	}
	if l.script.insists || l.script.Nests {
		l.requests.Watch(false) // other scenarios inject faults into the renewals and the release
	}
	l.keeping.Store(true)
	a.work(ctx)
	for l.now() < l.keepUntil(granted) && ctx.Err() == nil {
		if !a.relies(ctx) {
			l.overstay(ctx)
			break
		}
		_ = wait.Sleep(ctx, retryEvery/2)
	}
	l.keeping.Store(false)
	l.outcome.Ousted = (l.rivalsHold(0) || l.visited.Load()) && l.script.modes != "rr"
	a.release(ctx)
}

// ask lets A acquire the lock that it will keep, and reports whether it has got it.
func (l *lockPlay) ask(ctx context.Context) bool {
	if l.script.Lengthy {
		return l.askForLong(ctx)
	}
	if l.script.Again {
		l.a.visit(ctx, Key, nil)
		l.requests.Watch(false)
	}
	waits := queued(l.script.taken)
	if l.script.insists {
		waits["wait_ns"] = int64(l.leases(shortWait))
	}
	for began := l.now(); !l.a.acquire(ctx, Key, waits); {
		// In its second turn, A waits for the end of its own first lease.
		retries := l.script.Again || l.a.unsure.Load() && l.awaitsHandshake()
		if !retries || l.now() > began+l.leases(expiry) || wait.Sleep(ctx, retryEvery) != nil {
			return false
		}
	}
	return true
}

// contested reports whether the rivals try to get the lock during A's hold even without a fault.
func (s lockScript) contested() bool { return s.Long || s.insists || s.Lengthy || s.Nests }

// overstay delays A's release of a lost lock until the rivals hold it. A wrong release then frees their lock.
func (l *lockPlay) overstay(ctx context.Context) {
	switch {
	case l.outcome.Renews:
		l.requests.Note(l.a.worker, "A stops relying on its lock")
	case l.a.hold.Load() == nil: // an operation has ended without a reply
		l.requests.Note(l.a.worker, "A gives up")
	default:
		l.requests.Note(l.a.worker, "A's lease is over")
	}
	l.visited.Store(false)
	l.await(ctx, l.leases(expiry), func() bool { return l.rivalsHold(fresh) })
}

// keepUntil returns how long A keeps its lock, so that the effects of the faults so far can show.
func (l *lockPlay) keepUntil(granted time.Duration) (until time.Duration) {
	faults := l.requests.Faults()
	if l.script.Long && (len(faults) == 0 || !faults[len(faults)-1].Fired) {
		until = granted + l.leases(longHold)
	}
	if l.script.contested() && len(faults) == 0 {
		until = max(until, granted+blockedAfter)
		if l.outcome.Renews { // the renewals must go on after a wait or a nested hold, so keep it beyond one lease
			until = max(until, granted+l.leases(notice))
		}
	}
	for _, f := range faults {
		end := f.To
		if f.Active() {
			end = l.now()
		}
		switch {
		case !f.Fired:
		case f.OfNodes():
			until = max(until, max(end, granted)+l.leases(expiry))
		case rival(f) == nemesis.RivalLeft:
			until = max(until, end+l.leases(notice)) // a renewal must tell A that others have had the lock
		case f.From >= granted && (l.script.Long || l.script.Nests):
			until = max(until, end+l.leases(notice)) // the renewals may have stopped for good
		case f.From >= granted || l.script.Again:
			until = max(until, end+blockedAfter)
		case f.Step.Arg == nemesis.ResetConnection && f.Step.When.Reply != "" && l.outcome.Renews:
			// A lock acquired by a retry must be renewed too, so hold it for longer than one lease.
			until = max(until, granted+l.leases(notice))
		default:
			until = max(until, granted+blockedAfter)
		}
	}
	faultEnd, _ := l.lastFaultEnd()
	if !l.outcome.Renews || l.script.modes == "rr" || faultEnd == 0 || !l.rivalsHold(0) {
		return until
	}
	for _, r := range l.rivals {
		if h := r.hold.Load(); h != nil {
			until = max(until, max(h.since, granted, faultEnd)+l.leases(notice))
		}
	}
	return until
}

func (l *lockPlay) rivalsHold(left float64) bool {
	return !slices.ContainsFunc(l.rivals, func(r *locker) bool { return !r.holds(l.leases(left)) })
}

func (l *lockPlay) rivalsIdle() bool {
	return !slices.ContainsFunc(l.rivals, func(r *locker) bool { return !r.idle() })
}

// contend lets the rivals try to get the lock, and reports whether they have it.
func (l *lockPlay) contend(ctx context.Context, left float64) bool {
	got := l.rivalsHold(left) && l.rivalsIdle()
	for _, r := range l.rivals {
		r.contend(ctx, l.leases(left))
	}
	return got
}

// occupy lets the rivals get the lock, which may have to expire first.
func (l *lockPlay) occupy(ctx context.Context) bool {
	return l.await(ctx, l.leases(expiry), func() bool { return l.contend(ctx, spent) })
}

// leave lets the rivals release the lock, and reports whether they have.
func (l *lockPlay) leave(ctx context.Context) bool {
	for _, r := range l.rivals {
		r.leave(ctx)
	}
	return !slices.ContainsFunc(l.rivals, func(r *locker) bool { return !r.idle() || r.hold.Load() != nil })
}

// oppose is what the rivals do, until A has finished or hangs, and no fault is active.
func (l *lockPlay) oppose(ctx context.Context) {
	answered := map[string]bool{} // the faults to which the rivals have reacted
	progress := l.now()           // when there last was a reason to expect more of A
	yielding, follows := false, l.script.insists
	for wait.Sleep(ctx, tick) == nil {
		done := l.a.idle()
		faultEnd, active := l.lastFaultEnd()
		switch {
		case active:
			yielding = false
			l.react(ctx, answered)
		case done, l.now() > max(progress, faultEnd)+l.leases(expiry):
			return
		case l.keeping.Load():
			progress = l.now()
			if (faultEnd > 0 || l.script.contested()) && !l.visited.Load() {
				l.contend(ctx, fresh)
			}
		case l.now() < l.placeEnd:
			progress = l.now()
		case yielding:
			l.leave(ctx)
		case follows && l.now() > progress+retryEvery/2: // C waits behind an A that may give up
			follows = false
			l.c.start(func() { l.c.visit(ctx, Key, queued(true)) })
		case l.blocked(faultEnd):
			l.challenge(ctx)
			yielding, progress = true, l.now()
		}
	}
}

// blocked reports whether A has waited long enough for a lock that its rivals hold.
func (l *lockPlay) blocked(faultEnd time.Duration) bool {
	enough := blockedAfter
	if faultEnd > 0 || l.script.insists {
		enough = l.leases(insist)
	}
	asking := time.Duration(l.a.asking.Load())
	return asking > 0 && l.now() > max(asking, faultEnd)+enough && l.rivalsHold(0)
}

// react lets the rivals use the time of the active faults, and ends those that have waited for that.
func (l *lockPlay) react(ctx context.Context, answered map[string]bool) {
	for _, f := range l.requests.Faults() {
		if !f.Started || f.Over {
			continue
		}
		id := f.Step.ID
		first := !answered[id]
		answered[id] = true
		switch {
		case l.script.Again:
			if l.keeping.Load() || l.a.idle() {
				l.requests.Finish(id)
			}
		case rival(f) == nemesis.RivalDone && first:
			if b := l.rivals[0]; b.hold.Load() == nil {
				b.start(func() { b.visit(ctx, Key, nil) })
			}
			l.await(ctx, blockedAfter, func() bool { return l.leave(ctx) })
			l.requests.Finish(id)
		case rival(f) == nemesis.RivalLeft:
			l.comeAndGo(ctx, id)
		case rival(f) == nemesis.RivalHolds && first && l.script.taken:
			l.await(ctx, blockedAfter, func() bool { return l.leave(ctx) }) // so that the lock changes hands
		case rival(f) == nemesis.RivalHolds:
			if l.contend(ctx, fresh) {
				l.requests.Finish(id)
			}
		case f.Step.Arg == nemesis.LoseMessage, f.Step.When.AtHandshake(), l.keeping.Load():
			l.contend(ctx, fresh)
		}
	}
}

// comeAndGo takes one step of the rivals' visit during a fault: they get the lock, release it, and end the fault.
func (l *lockPlay) comeAndGo(ctx context.Context, fault string) {
	if !l.visited.Load() {
		if !l.rivalsHold(0) || !l.rivalsIdle() {
			l.contend(ctx, spent)
			return
		}
		l.visited.Store(true)
		for _, r := range l.rivals {
			r.start(func() { r.releaseWith(ctx, map[string]any{locks.Visits: true}) })
		}
	}
	if l.leave(ctx) {
		l.requests.Finish(fault)
	}
}

// challenge lets C ask for the lock that the rivals hold. So does A, which may be confused by a fault.
func (l *lockPlay) challenge(ctx context.Context) {
	for _, x := range []*locker{l.c, l.a} {
		if l.killed(x) {
			continue
		}
		if l.a.idle() { // only a slow run would record its second acquire, and no fault would find that again
			l.requests.Watch(false)
		}
		queues := queued(!l.a.idle())
		if x.start(func() { x.visit(ctx, Key, queues) }) || x == l.c {
			l.await(ctx, blockedAfter, x.idle)
		}
	}
}

// killed reports whether a fault has killed a client. Its successor would know nothing of this scenario.
func (l *lockPlay) killed(x *locker) bool {
	kills := func(f intercept.Fault) bool { return f.Fired && f.Step.Arg == nemesis.KillSender }
	return x == l.a && slices.ContainsFunc(l.requests.Faults(), kills)
}
