// Package netd implements the network agent: the process that injects network faults at a node. It
// runs in the node's container, or on a user's own machine. The agent reads requests as JSON lines
// from its standard input. When its standard input ends, for example because the harness died, it
// reverts all faults and exits.
package netd

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

// rules controls the packet filter of one network namespace.
type rules interface {
	// apply atomically replaces the filter.
	apply(f filter) error
	// counted returns the number of the system's packets in each flow since the last apply.
	counted() (map[flow]uint64, error)
	features() map[string]string
	close() error
}

// filter describes the combined effect of all active faults on packets.
type filter struct {
	peers []string
	// The filter drops packets from the addresses in `in`, and packets to the addresses in `out`.
	// An address may be the constant Clients.
	in, out []string
	// `shapeIn` and `shapeOut` list how to degrade packets from and to certain addresses.
	shapeIn, shapeOut []shaped
	// The filter counts the packets of all addresses that have a fault.
	countIn, countOut []string
	// refused lists those of `in` whose TCP packets get a reset.
	refused []string
	trap    *trap // the latest one, or nil
}

// empty reports whether no packets are affected.
func (f filter) empty() bool {
	return f.trap == nil && len(f.in)+len(f.out)+len(f.shapeIn)+len(f.shapeOut)+len(f.countIn)+len(f.countOut) == 0
}

type shaped struct {
	addr  string
	shape agent.Shape
}

// fault is an active network fault.
type fault struct {
	in, out []string
	shape   *agent.Shape // nil if packets are dropped
	resets  bool
	trap    *trap // if set, the fault has no other fields
}

// Agent drops and degrades the packets of a node while faults are active.
type Agent struct {
	rules rules
	// broken is the error from setting up the packet filter, or nil.
	broken error
	probe  *probe
	on     *Machine // nil in a container

	mu      sync.Mutex
	peers   []string
	harness string   // address of the harness; only on a Machine
	ids     []string // ids of the active faults, in order of arrival, so that the filter is deterministic
	faults  map[string]fault
	traffic traffic
	// aliases, listeners and names are those of the node's Home.
	aliases   []agent.Alias
	listeners []io.Closer
	names     directory
}

// Machine configures an agent that runs on a user's own machine or pod, rather than in a container
// that faultline created. There, faults on Clients affect only the harness's traffic.
type Machine struct {
	// SSH is the port of the SSH server. No fault affects it, since the harness sends its requests to the agent there.
	SSH uint16
	// Processes, if set, handles OpProcesses requests.
	Processes func(body json.RawMessage) (json.RawMessage, error)
}

// Run handles requests until the input ends or ctx is done. Then it reverts all faults. machine is
// nil in a container.
func Run(ctx context.Context, in io.Reader, out io.Writer, machine *Machine) error {
	a := &Agent{faults: map[string]fault{}, on: machine}
	var err error
	// The port also serves as a lock: only one agent at a time may change the rules of a machine.
	if a.probe, err = listen(); err != nil {
		return fmt.Errorf("agent: cannot listen for datagrams: %w", err)
	}
	defer a.probe.close()
	defer a.closeRelays()
	a.rules, a.broken = newRules(machine)
	err = a.serve(ctx, in, out)
	if a.rules != nil {
		err = errors.Join(err, a.rules.close())
	}
	return err
}

// serve answers requests line by line until the input ends or ctx is done.
func (a *Agent) serve(ctx context.Context, in io.Reader, out io.Writer) error {
	ctx, cancel := context.WithCancel(ctx)
	lines, failed := make(chan []byte), make(chan error, 1)
	go func() {
		s := bufio.NewScanner(in)
		s.Buffer(nil, agent.MaxLine)
		for s.Scan() {
			select {
			case lines <- slices.Clone(s.Bytes()):
			case <-ctx.Done():
				return
			}
		}
		failed <- s.Err()
	}()
	to := &answers{out: out}
	var forwarded sync.WaitGroup // requests to helper processes can take long, so they run concurrently
	defer forwarded.Wait()
	defer cancel()
	var silent <-chan time.Time
	for {
		if a.on != nil {
			silent = time.After(agent.Silence)
		}
		select {
		case <-silent:
			return fmt.Errorf("agent: received no request for %v", agent.Silence)
		case <-ctx.Done():
			return nil
		case err := <-failed:
			return err
		case line := <-lines:
			var q agent.Request
			if json.Unmarshal(line, &q) == nil && q.Op == agent.OpForward {
				forwarded.Go(func() { _ = to.write(answerForward(ctx, q)) })
				continue
			}
			if err := to.write(a.answer(line)); err != nil {
				return err
			}
		}
	}
}

func (a *Agent) answer(line []byte) agent.Response {
	var q agent.Request
	if err := json.Unmarshal(line, &q); err != nil {
		return agent.Response{Error: "cannot parse the request: " + err.Error()}
	}
	r := agent.Response{N: q.N}
	err := a.do(q, &r)
	if err != nil {
		r.Error = err.Error()
	}
	return r
}

// introduce adds the nodes' names and addresses to /etc/hosts, which the pod's containers share.
// The entries go first, so that a reverse lookup of a node's own address returns the name its peers
// use. They replace the engine's entry for the same name.
func introduce(addrs, names []string) error {
	if len(addrs) != len(names) {
		return fmt.Errorf("the request has %d addresses, but %d names", len(addrs), len(names))
	}
	old, err := os.ReadFile("/etc/hosts")
	if err != nil || len(addrs) == 0 {
		return err
	}
	var added []byte
	for i, addr := range addrs {
		added = fmt.Appendf(added, "%s\t%s\n", addr, names[i])
	}
	known := strings.Fields(strings.Join(names, " "))
	for line := range strings.Lines(string(old)) {
		if fields := strings.Fields(line); len(fields) != 2 || !slices.Contains(known, fields[1]) {
			added = append(added, line...)
		}
	}
	return os.WriteFile("/etc/hosts", added, 0o644)
}

func (a *Agent) do(q agent.Request, r *agent.Response) error {
	switch q.Op {
	case agent.OpSend:
		return a.probe.send(q.Token, q.Addrs, q.Probes)
	case agent.OpCount:
		r.Counts = a.probe.count(q.Token)
		return nil
	case agent.OpFeatures:
		r.Features = a.features()
		return nil
	case agent.OpNames:
		if a.on != nil {
			return errors.New("the agent must not change /etc/hosts on a user's machine")
		}
		return introduce(q.Addrs, q.Names)
	case agent.OpHide, agent.OpReveal:
		a.names.hide(q.Names, q.Op == agent.OpHide)
		return nil
	case agent.OpProcesses:
		if a.on == nil || a.on.Processes == nil {
			return errors.New("this agent controls no processes")
		}
		var err error
		r.Body, err = a.on.Processes(q.Body)
		return err
	case agent.OpTime:
		r.Time = time.Now().UnixNano()
		return nil
	}
	return a.doLocked(q, r)
}

// doLocked handles the requests that concern the faults and the rules.
func (a *Agent) doLocked(q agent.Request, r *agent.Response) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	switch q.Op {
	case agent.OpPeers, agent.OpNeighbors:
		return a.setPeers(q)
	case agent.OpHome:
		return a.settle(q.Home)
	case agent.OpCut:
		a.put(q.ID, fault{in: a.resolve(q.In), out: a.resolve(q.Out)})
	case agent.OpReset:
		a.put(q.ID, fault{in: a.resolve(q.In), out: a.resolve(q.Out), resets: true})
	case agent.OpTrap:
		if a.on != nil {
			return errors.New("the agent does not trap the messages of a user's machine")
		}
		a.put(q.ID, fault{trap: newTrap(q.Trap, a.resolve(q.In))})
	case agent.OpTrapped:
		r.Message = a.faults[q.ID].trap.message()
		return nil
	case agent.OpShape:
		a.put(q.ID, fault{in: a.resolve(q.In), out: a.resolve(q.Out), shape: &q.Shape})
	case agent.OpMend:
		if !a.drop(q.ID) {
			return nil
		}
	case agent.OpHeld:
		r.IDs = slices.Clone(a.ids)
		return nil
	case agent.OpIdle:
		if a.rules == nil {
			return a.broken
		}
		err := a.traffic.note(a.rules)
		r.Idle = a.traffic.idle(a.resolve(q.In), a.resolve(q.Out))
		return err
	case agent.OpHeal:
		if len(a.ids) == 0 {
			return nil
		}
		a.ids, a.faults = nil, map[string]fault{}
	default:
		return fmt.Errorf("unknown operation %q", q.Op)
	}
	if a.rules == nil {
		return a.broken
	}
	_ = a.traffic.note(a.rules) // new rules have new counters; without the old ones, links can only seem unused
	a.traffic.packets = nil
	err := a.rules.apply(a.filter())
	if err != nil || q.Op != agent.OpReset {
		return err
	}
	a.traffic.aborted, err = resetConnections(a.resolve(q.In))
	for _, f := range a.faults {
		if f.trap.message() != "" { // it has reset them already
			a.traffic.aborted = append(a.traffic.aborted, f.trap.peers...)
		}
	}
	return err
}

// setPeers handles OpPeers and OpNeighbors.
func (a *Agent) setPeers(q agent.Request) error {
	a.peers = q.Addrs
	a.probe.setPeers(q.Addrs)
	switch {
	case a.on != nil:
		return a.meet()
	case q.Op == agent.OpPeers:
		return enclose(a.probe.harnessAddr(), q.Addrs, a.rules != nil)
	case !a.probe.harnessAddr().IsValid():
		return errors.New(agent.NoHarness)
	}
	return nil
}

// meet stores the address of the harness.
func (a *Agent) meet() error {
	addr := a.probe.harnessAddr()
	if !addr.IsValid() {
		return errors.New(agent.NoHarness)
	}
	a.harness = addr.String()
	a.peers = append(a.peers, a.harness)
	return nil
}

// resolve adds the aliases of nodes. It replaces Clients by the address of the harness if the agent runs on a Machine.
func (a *Agent) resolve(addrs []string) []string {
	if i := slices.Index(addrs, agent.Clients); i >= 0 && a.on != nil {
		addrs[i] = a.harness
	}
	return withAliases(addrs, a.aliases)
}

func (a *Agent) features() map[string]string {
	if a.rules == nil {
		why := a.broken.Error()
		return map[string]string{
			agent.FeatureCut: why, agent.FeatureLoss: why, agent.FeatureQueue: why, agent.FeatureCopy: why, agent.FeatureNetem: why,
			agent.FeatureReset: why, agent.FeatureRefuse: why,
		}
	}
	return a.rules.features()
}

func (a *Agent) put(id string, h fault) {
	a.drop(id)
	a.ids = append(a.ids, id)
	a.faults[id] = h
}

func (a *Agent) drop(id string) bool {
	if _, ok := a.faults[id]; !ok {
		return false
	}
	delete(a.faults, id)
	a.ids = slices.DeleteFunc(a.ids, func(s string) bool { return s == id })
	return true
}

// filter returns the effects of all active faults together.
func (a *Agent) filter() filter {
	f := filter{peers: a.peers}
	for _, id := range a.ids {
		h := a.faults[id]
		f.countIn, f.countOut = union(f.countIn, h.in), union(f.countOut, h.out)
		f.trap = cmp.Or(h.trap, f.trap)
		if h.resets {
			f.refused = union(f.refused, h.in)
		}
		if h.shape == nil {
			f.in, f.out = union(f.in, h.in), union(f.out, h.out)
			continue
		}
		for _, addr := range h.in {
			f.shapeIn = append(f.shapeIn, shaped{addr, *h.shape})
		}
		for _, addr := range h.out {
			f.shapeOut = append(f.shapeOut, shaped{addr, *h.shape})
		}
	}
	return f
}

func union(a, b []string) []string {
	for _, s := range b {
		if !slices.Contains(a, s) {
			a = append(a, s)
		}
	}
	return a
}
