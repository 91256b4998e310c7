package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
)

// This file decides what the results of probes say about the nodes. It performs no operation, and reads no clock.

// leastRefusal is how long a node must refuse while another one serves, in order to count as a follower that always
// does. A follower that forwards hears of its leader sooner.
const leastRefusal = 400 * time.Millisecond

// A Formation says how a healthy cluster serves.
type Formation struct {
	// Writers are the nodes at which a write and a read succeed, and Readers those at which a read does.
	Writers, Readers []string
	// Leader is the node that has performed all writes, or "". LeaderReads is set if it has also answered all reads.
	Leader      string
	LeaderReads bool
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

// isSettled reports whether further waiting would add no node that serves. The first node began to serve after
// `unserved`, and has served for `served` since. A silent node may still be starting, so it gets the time `join`.
func (f Formation) isSettled(nodes int, unserved, served, join time.Duration) bool {
	switch {
	case len(f.Writers) == 0:
		return false
	case len(f.Writers) == nodes:
		return true
	case f.Silent:
		return served >= join
	}
	return served >= max(leastRefusal, unserved/2)
}

// unusual returns the error of an attempt, unless followers failed like that in the healthy cluster too.
func (f Formation) unusual(nodes int, a *attempt) error {
	switch {
	case len(f.Writers) == nodes, a.silent && !f.Silent:
		return a.err()
	case len(f.Readers) == nodes:
		return a.read
	}
	return nil
}

// formationOf returns what one attempt at each node has shown.
func formationOf(nodes []string, attempts []*attempt) (f Formation) {
	for i, a := range attempts {
		if a.read == nil {
			f.Readers = append(f.Readers, nodes[i])
			f.Latency = max(f.Latency, a.answer.Took)
		}
		if a.err() == nil {
			f.Writers = append(f.Writers, nodes[i])
			continue
		}
		f.Refusal, f.Silent = cmp.Or(f.Refusal, a.write, a.read), f.Silent || a.silent
	}
	writer, reader := performers(attempts)
	f.Leader, f.LeaderReads = writer, writer != "" && reader == writer
	return f
}

// whyNoService returns the most telling error of some attempts that have all failed, and whether it is the client's own.
func whyNoService(nodes []string, attempts []*attempt) (ofClient bool, _ error) {
	i := slices.IndexFunc(attempts, func(a *attempt) bool { return isClientBug(cmp.Or(a.write, a.read)) })
	ofClient = i >= 0
	if !ofClient {
		i = max(0, slices.IndexFunc(attempts, func(a *attempt) bool { return a.write == nil }))
	}
	if attempts[i].write != nil {
		return ofClient, fmt.Errorf("a write at %s fails: %w", nodes[i], attempts[i].write)
	}
	return ofClient, fmt.Errorf("a read at %s fails: %w", nodes[i], attempts[i].read)
}

// isClientBug reports whether waiting for the nodes cannot end an error. A program that crashes may only be unable
// to connect yet.
func isClientBug(err error) bool {
	bug, ofProgram := errors.AsType[*clientprogram.ProgramError](err)
	unexplained := strings.Contains(err.Error(), evidence.NotUnderstood)
	return ofProgram && bug.Fatal || unexplained || errors.Is(err, errLacksMethods)
}

// isSilence reports whether an operation has failed without an answer of the node.
func isSilence(a Answer, err error, timeout time.Duration) bool {
	_, notSent := errors.AsType[sessionError](err)
	return err != nil && (notSent || errors.Is(err, context.DeadlineExceeded) || a.Took > timeout*2/5)
}
