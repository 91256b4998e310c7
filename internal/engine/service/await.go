package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/wait"
	"github.com/faultline-dev/faultline/internal/facts/evidence"
)

const (
	// pause is the time between two looks at nodes that are starting.
	pause = 50 * time.Millisecond
	// leastRefusal is how long a node must refuse while another one serves, in order to count as a follower that always
	// does. A follower that forwards hears of its leader sooner.
	leastRefusal = 400 * time.Millisecond
	// clientBugsMax is the number of looks in a row in which the client may fail by itself.
	clientBugsMax = 3
)

var (
	// ErrNoService means that no operation has succeeded at any node.
	ErrNoService = errors.New("no node serves")
	// ErrClient means that the client cannot perform the probes, so that they say nothing about the nodes.
	ErrClient = errors.New("the client does not work")
	// ErrGarbled means that reads never return what was written, but something else.
	ErrGarbled = errors.New("the client does not read what it writes")
)

// A Formation says how a healthy cluster serves.
type Formation struct {
	// Writers are the nodes at which a write and a read succeed, and Readers those at which a read does.
	Writers, Readers []string
	// Refusal is the error of a write at another node. Silent is set if such a node gave no answer.
	Refusal error
	Silent  bool
	// Unserved is for how long the new nodes responded, but none of them served.
	Unserved time.Duration
	// Latency is the time of the slowest read.
	Latency time.Duration

	// Linked are the nodes that have shown a write of Writers[0], or the reverse. Lag is the longest time that took.
	Linked []string
	Lag    time.Duration
	// Forgets is set if no node has shown any write, not even the one that has acknowledged it.
	Forgets bool
	// Initial is not nil if the client ignores keys. It has the operation that explains the data that the probes have
	// left, if they have left any.
	Initial []history.Event
}

// Patience limits the waits of Await.
type Patience struct {
	// Serve is for the first node that serves. Join is then for the other nodes.
	Serve, Join time.Duration
	// Hopeless is called with each reason why no node serves yet. An error ends the wait.
	Hopeless func(reason error) error
}

// Await waits until the new nodes serve, and learns how they do.
func (p *Prober) Await(ctx context.Context, patience Patience) error {
	began, clientBugs := time.Now(), 0
	var servedAt time.Time
	var unserved time.Duration
	for {
		attempts := p.tryEach(ctx, true)
		f := p.formationOf(attempts)
		if len(f.Writers) > 0 && servedAt.IsZero() {
			servedAt = time.Now()
		}
		if servedAt.IsZero() {
			unserved = time.Since(began)
		}
		refusalTime := max(leastRefusal, servedAt.Sub(began)/2)
		if f.Silent {
			refusalTime = patience.Join
		}
		if len(f.Writers) == len(p.nodes) || len(f.Writers) > 0 && time.Since(servedAt) >= refusalTime {
			p.usual, p.usual.Unserved = f, unserved
			return nil
		}
		if len(f.Writers) == 0 && ctx.Err() == nil {
			ofClient, reason := p.whyNoService(attempts)
			if clientBugs++; !ofClient {
				clientBugs = 0
			}
			if err := patience.Hopeless(reason); err != nil {
				return err
			}
			if clientBugs == clientBugsMax {
				return fmt.Errorf("%w: %w", ErrClient, reason)
			}
			if time.Since(began) >= patience.Serve {
				return fmt.Errorf("%w after %v: %w", ErrNoService, patience.Serve.Round(time.Second), reason)
			}
		}
		if err := wait.Sleep(ctx, max(pause, time.Since(began)/20)); err != nil {
			return err
		}
	}
}

func (p *Prober) formationOf(attempts []*attempt) (f Formation) {
	for i, a := range attempts {
		if a.read == nil {
			f.Readers = append(f.Readers, p.nodes[i])
			f.Latency = max(f.Latency, a.answer.Took)
		}
		if a.err() == nil {
			f.Writers = append(f.Writers, p.nodes[i])
			continue
		}
		f.Refusal, f.Silent = cmp.Or(f.Refusal, a.write, a.read), f.Silent || a.silent
	}
	return f
}

// whyNoService returns the most telling error of some attempts that have all failed, and whether it is the client's own.
func (p *Prober) whyNoService(attempts []*attempt) (ofClient bool, _ error) {
	i := slices.IndexFunc(attempts, func(a *attempt) bool { return isClientBug(cmp.Or(a.write, a.read)) })
	ofClient = i >= 0
	if !ofClient {
		i = max(0, slices.IndexFunc(attempts, func(a *attempt) bool { return a.write == nil }))
	}
	if attempts[i].write != nil {
		return ofClient, fmt.Errorf("a write at %s fails: %w", p.nodes[i], attempts[i].write)
	}
	return ofClient, fmt.Errorf("a read at %s fails: %w", p.nodes[i], attempts[i].read)
}

// isClientBug reports whether waiting for the nodes cannot end an error. A program that crashes may only be unable
// to connect yet.
func isClientBug(err error) bool {
	bug, ofProgram := errors.AsType[*systemfile.ProgramError](err)
	unexplained := strings.Contains(err.Error(), evidence.NotUnderstood)
	return ofProgram && bug.Fatal || unexplained || errors.Is(err, errLacksMethods)
}
