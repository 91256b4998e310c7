package nemesis

import (
	"bufio"
	"context"
	"errors"
	"io"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/cluster"
)

// eventPause is the time between two looks for an event.
const eventPause = 20 * time.Millisecond

// event is what has fired a trigger.
type event struct {
	nodes []string // where it happened
	what  string   // the file or the log line, if any
}

// triggered waits for the trigger of a step, and returns the step with the targets that follow from the
// event. If a trap holds a call, release lets it continue. armed is called when the traps are set.
func (x *executor) triggered(waiting context.Context, s *Step, armed func()) (_ Step, release func(), err error) {
	rt, step := x.env.Runtime, *s
	release = func() {}
	var e event
	switch trap, file := s.When.Trap(); {
	case file:
		e, release, err = x.awaitCall(waiting, step, trap, armed)
	case s.When.Message > 0:
		e, release, err = x.awaitMessage(waiting, step, armed)
	case s.When.AtClient():
		e, release, err = x.awaitRequest(waiting, step)
	case s.When.Log != "":
		e, err = x.awaitLine(waiting, step)
	case s.When.Leader:
		e, err = x.awaitLeader(waiting, step)
	default:
		e, err = x.awaitStep(waiting, step, s.When)
	}
	if delay, _ := s.When.delay(); err == nil && delay > 0 {
		release()
		err = rt.Sleep(waiting, delay)
	}
	if err != nil && waiting.Err() != nil {
		err = Skip(step, "its trigger never fired ("+s.When.String()+")")
	}
	if err != nil {
		return step, release, err
	}
	s.Done.Event = e.what
	f, _ := Find(x.env.Faults, s.Fault)
	if free := f.Calls || f.Names && s.Arg == "" || f.Disks && s.Opts["on"] == ""; free && len(s.Targets) == 0 {
		step.Targets = e.nodes
	}
	return step, release, nil
}

// observed returns the nodes at which a trigger looks for its event.
func (x *executor) observed(ctx context.Context, s Step) ([]string, error) {
	if s.When.Node == "" {
		return x.env.Nodes(), nil
	}
	c, err := x.env.Choose(ctx, Step{ID: s.ID, Fault: s.Fault, Arg: s.When.Node})
	return c.Nodes, err
}

// first calls look for all nodes at the same time, again and again, until it finds something at one.
func (x *executor) first(ctx context.Context, nodes []string, look func(ctx context.Context, node string) (string, error)) (event, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var (
		once  sync.Once
		found event
		err   error
	)
	_ = x.env.Each(nodes, func(node string) error { // only the first outcome counts
		for {
			what, failed := look(ctx, node)
			if failed != nil || what != "" {
				once.Do(func() { found, err = event{[]string{node}, what}, failed })
				cancel()
				return failed
			}
		}
	})
	return found, err
}

// awaitCall sets a trap at each observed node, and waits until one springs. It clears the others.
func (x *executor) awaitCall(ctx context.Context, s Step, trap cluster.Trap, armed func()) (e event, release func(), err error) {
	traps, ok := x.env.Cluster.(cluster.Traps)
	if !ok {
		return e, func() {}, cluster.Missing(x.env.Cluster, "see the file operations of nodes")
	}
	remove := func(nodes []string) {
		c, cancel := x.env.deadline(context.WithoutCancel(ctx))
		defer cancel()
		x.fail(x.env.Each(nodes, func(n string) error { return traps.ClearTrap(c, s.ID, n, false) }))
	}
	nodes, err := x.observed(ctx, s)
	if err == nil {
		err = x.env.Each(nodes, func(n string) error { return traps.SetTrap(ctx, s.ID, n, trap) })
	}
	if err == nil {
		armed()
		e, err = x.first(ctx, nodes, func(ctx context.Context, n string) (string, error) { return traps.Sprung(ctx, s.ID, n) })
	}
	remove(slices.DeleteFunc(slices.Clone(nodes), func(n string) bool { return slices.Contains(e.nodes, n) }))
	return e, func() { remove(e.nodes) }, err
}

// awaitLine reads the logs of the observed nodes until a new line matches.
func (x *executor) awaitLine(ctx context.Context, s Step) (event, error) {
	logs, ok := x.env.Cluster.(cluster.Logs)
	if !ok {
		return event{}, cluster.Missing(x.env.Cluster, "read the logs of nodes")
	}
	pattern, badPattern := regexp.Compile(s.When.Log)
	nodes, err := x.observed(ctx, s)
	if err := errors.Join(badPattern, err); err != nil {
		return event{}, err
	}
	tails := map[string]*tail{}
	for _, n := range nodes {
		tails[n] = &tail{pattern: pattern, left: max(1, s.When.Count)}
	}
	return x.first(ctx, nodes, func(ctx context.Context, n string) (string, error) {
		start := x.env.Runtime.Now()
		if files, err := logs.Logs(ctx, n); err == nil { // the node may be being replaced
			if line := tails[n].read(files); line != "" {
				return line, nil
			}
		}
		return "", x.env.Runtime.Sleep(ctx, max(eventPause, 3*(x.env.Runtime.Now()-start))) // long logs must not slow the nodes down
	})
}

// tail looks for new lines in the logs of a node.
type tail struct {
	pattern *regexp.Regexp
	left    int              // number of matching lines still to see
	seen    map[string]int64 // bytes of each log; nil before the first reading
}

// lineMax is the length to which a matching line is cut.
const lineMax = 200

// read closes the files, and returns the line that fires the trigger, or "".
func (t *tail) read(files map[string]io.ReadCloser) (found string) {
	begins := t.seen == nil
	if begins {
		t.seen = map[string]int64{}
	}
	for name, file := range files {
		_, _ = io.CopyN(io.Discard, file, t.seen[name])
		for lines := bufio.NewReader(file); found == ""; {
			line, err := lines.ReadString('\n')
			if err != nil {
				break
			}
			if t.seen[name] += int64(len(line)); !begins && t.pattern.MatchString(line[:len(line)-1]) {
				if t.left--; t.left == 0 {
					found = line[:min(len(line), lineMax)]
				}
			}
		}
		_ = file.Close() // only read
	}
	return found
}

// awaitLeader waits until another node leads.
func (x *executor) awaitLeader(ctx context.Context, s Step) (event, error) {
	last := ""
	for left := max(1, s.When.Count); ; {
		if now, err := x.env.LeaderNow(ctx); err == nil {
			if last != "" && now != last {
				if left--; left == 0 {
					return event{nodes: []string{now}}, nil
				}
			}
			last = now
		}
		if err := x.env.Runtime.Sleep(ctx, probePause); err != nil {
			return event{}, err
		}
	}
}

// awaitStep waits until another step has reached the event t. The event happens at that step's targets.
func (x *executor) awaitStep(ctx context.Context, s Step, t *Trigger) (event, error) {
	for id := t.step(); ; {
		x.mu.Lock()
		targets, started := x.started[id]
		ended := x.ended[id]
		x.mu.Unlock()
		switch {
		case started && (ended || t.Started != ""):
			e := event{nodes: slices.DeleteFunc(slices.Clone(targets), func(n string) bool { return n == cluster.Clients })}
			if t.Recovered != "" {
				return e, x.awaitResponse(ctx, e.nodes)
			}
			return e, nil
		case ended:
			return event{}, Skip(s, "its trigger never fired, because "+id+" has not started")
		}
		if err := x.env.Runtime.Sleep(ctx, eventPause/4); err != nil {
			return event{}, err
		}
	}
}

// awaitResponse waits until each of the nodes has responded.
func (x *executor) awaitResponse(ctx context.Context, nodes []string) error {
	for _, n := range nodes {
		for x.env.Responds != nil && !x.env.Responds(ctx, n) {
			if err := x.env.Runtime.Sleep(ctx, probePause); err != nil {
				return err
			}
		}
	}
	return nil
}

// until returns a context that ends at the event s.Until. The caller must call stop.
func (x *executor) until(ctx context.Context, s Step) (_ context.Context, stop func()) {
	if s.Until == nil {
		return ctx, func() {}
	}
	rt := x.env.Runtime
	ctx, cancel := rt.WithTimeout(ctx, s.For)
	wait := rt.Go(func() {
		delay, _ := s.Until.delay() // the schedule was checked
		if x.awaitUntil(ctx, s) == nil && rt.Sleep(ctx, delay) == nil {
			cancel()
		}
	})
	return ctx, func() { cancel(); wait() }
}

// begin notes the targets of a step that has started.
func (x *executor) begin(s *Step) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.started[s.ID] = s.Done.Targets
}

// poll waits until a condition holds, and reports whether it did within the limit.
func (x *executor) poll(ctx context.Context, limit time.Duration, holds func(context.Context) bool) bool {
	rt := x.env.Runtime
	ctx, cancel := rt.WithTimeout(ctx, limit)
	defer cancel()
	for !holds(ctx) {
		if rt.Sleep(ctx, probePause) != nil {
			return false
		}
	}
	return true
}
