package exceptions_test

import (
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/history/traits"
)

// A damageKind says when and where a store loses writes without a cause that explains it.
type damageKind string

// The kinds of damage.
const (
	undamaged    damageKind = "none"
	beforeCause  damageKind = "before the cause"
	longAfter    damageKind = "long after the cause"
	elsewhere    damageKind = "at an uninvolved node"
	beyondBound  damageKind = "beyond the bound"
	atOldPrimary damageKind = "at the old primary, while it is alone"
)

// storeConfig describes a run.
type storeConfig struct {
	Seed uint64
	// Workload is register, set, counter, cache or queue.
	Workload string
	// Fault hits n1. With Failover, n2 takes over. Otherwise n1 loses its latest writes.
	Fault    string
	Failover bool
	Damage   damageKind
}

// storeNodes returns the nodes: the primary n1 with the replica n2, and n3 with n4 for other keys.
func storeNodes() []string { return []string{"n1", "n2", "n3", "n4"} }

// A store is a model of asynchronous replication. Each node has a log of writes, from which it answers. A correct
// run loses only what its crash or fail-over may lose. A damaged run loses more.
type store struct {
	storeConfig
	rng    *rand.Rand
	now    time.Duration
	events []history.Event
	logs   map[string][]history.Event
	keys   map[string]bool
	// primaries answer for the first shard.
	primaries []string
}

// simulate returns the history of a run, and what the nodes have said about their roles.
func simulate(c storeConfig) (*history.History, *replication.Observed, error) {
	s := &store{storeConfig: c, logs: map[string][]history.Event{}, keys: map[string]bool{}, primaries: []string{"n1"}}
	s.rng = rand.New(rand.NewPCG(c.Seed, 0))
	s.work(3 * time.Second)
	s.damage(beforeCause, "n1")
	s.work(8 * time.Second)
	seen := s.fault()
	s.work(2 * time.Second)
	s.now += time.Minute
	s.work(3 * time.Second)
	s.damage(longAfter, s.primaries[0])
	s.now += 5 * time.Second
	s.readAll()
	h, err := history.Of(s.events...)
	if err != nil {
		return nil, nil, err
	}
	h.Ended = true
	return h, seen, nil
}

// fault lets the cause happen, and returns what the nodes say about it.
func (s *store) fault() *replication.Observed {
	s.write("n1", "a-lost")
	safe := s.now - 300*time.Millisecond - time.Duration(s.rng.Int64N(int64(500*time.Millisecond)))
	kept := before(s.logs["n1"], safe)
	if s.Damage == beyondBound {
		kept = before(kept, safe-6*time.Second)
	}
	seen := &replication.Observed{Promotions: []replication.Promotion{}, Followings: []replication.Following{
		{Node: "n2", Primary: "n1", Received: safe},
		{Node: "n4", Primary: "n3", Received: time.Hour},
	}}
	s.record(evidence.Start, evidence.Probe)
	if traits.Of(s.Fault).Has(traits.Down) {
		s.primaries = nil
	}
	s.work(time.Second)
	winner, loser := "n1", "n2"
	if s.Failover {
		winner, loser = loser, winner
		seen.Promotions = append(seen.Promotions, replication.Promotion{Node: winner, After: s.now, By: s.now})
		s.primaries = append(s.primaries, winner)
	}
	s.logs[winner] = kept
	s.work(time.Second)
	s.damage(elsewhere, "n3")
	s.damage(atOldPrimary, "n1")
	s.work(time.Second)
	s.record(evidence.Heal, evidence.Gone)
	s.primaries = []string{winner}
	rejoined := replication.Following{Node: loser, Primary: winner, Since: s.now + 1, Received: time.Hour}
	seen.Followings = append(seen.Followings, rejoined)
	return seen
}

// record adds phases of the fault to the history.
func (s *store) record(phases ...string) {
	name, variant, _ := strings.Cut(s.Fault, ":")
	does := traits.Of(s.Fault)
	e := evidence.Event{ID: name, Arg: variant, Targets: []string{"n1"}, TookEffect: true, Reverted: true}
	e.Background = does.Has(traits.Maintenance)
	if does.Has(traits.Down) {
		e.Effect = history.Restarts
		e.Evidence = evidence.Facts{States: map[string]any{"n1": "dead"}}.Into(nil)
	}
	for _, e.Phase = range phases {
		s.add(history.Event{Process: history.Nemesis, Type: history.OK, F: name, Value: e.Value()})
	}
}

// damage lets a node forget a write that it has just acknowledged, if the run is to have this kind of damage.
func (s *store) damage(kind damageKind, node string) {
	if s.Damage != kind {
		return
	}
	key := s.keyAt(node) + "-damaged"
	s.write(node, key)
	s.logs[node] = s.logs[node][:len(s.logs[node])-1]
	s.read(node, key)
	s.write(node, s.keyAt(node))
}

func before(log []history.Event, at time.Duration) []history.Event {
	return slices.DeleteFunc(slices.Clone(log), func(write history.Event) bool { return write.Time > at })
}

func (s *store) add(e history.Event) {
	s.now += time.Millisecond
	e.Time = s.now
	s.events = append(s.events, e)
}
