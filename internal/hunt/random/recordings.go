package random

import (
	"cmp"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/base/seeds"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/options"
)

const (
	// basicTurns is how many recordings a basic workload gets for each recording of another one.
	basicTurns = 4
	// recordedKeys keeps the data small, and lets writes replace each other.
	recordedKeys = 2
	// recordedClients is enough for writes to share a sync.
	recordedClients = 3
	// paddedValues lets some writes span pages, but none fills the recording.
	paddedValues = "0..4KiB"
	// recordedTime is stored as the duration of a recording, which really ends after its last round.
	recordedTime = 10 * time.Second
)

// Recordings draws the short runs whose crash states a hunt searches. Their workloads and modes take turns.
type Recordings struct {
	tests          *Tests
	header         search.Header
	number         int // of the latest recording
	alone, cluster turns
}

// NewRecordings returns the recordings of a hunt.
func NewRecordings(tests *Tests, header search.Header) *Recordings {
	return &Recordings{tests: tests, header: header, alone: turns{}, cluster: turns{}}
}

// Recall notes a recording of an earlier part of the hunt.
func (r *Recordings) Recall(number int, workload string, nodes int, values map[string]string) {
	r.charge(workload, nodes, values)
	r.number = max(r.number, number)
}

func (r *Recordings) of(nodes int) turns {
	if nodes > 1 {
		return r.cluster
	}
	return r.alone
}

func (r *Recordings) charge(workload string, nodes int, values map[string]string) {
	n := r.of(nodes)
	n[workload]++
	for name, value := range values {
		n[name+"="+value]++
		n[workload+" "+name+"="+value]++
	}
}

// Next returns the job of the next recording, and its number. It has the settings that promise most.
func (r *Recordings) Next(inCluster bool) (j job.Job, number int, err error) {
	s, start := r.tests, r.header
	r.number++
	name := fnv.New64a()
	_, _ = fmt.Fprint(name, start.Shard, " recording ", r.number)
	rng := rand.New(rand.NewPCG(start.Test.Seed, name.Sum64()))
	nodes := 1
	if inCluster {
		nodes = replicated
	}
	uses := slices.DeleteFunc(slices.Clone(s.uses), func(u use) bool { return !u.workload.Replayable })
	for range drawsMax {
		u := inTurn(rng, uses, func(u use) (int, float64) {
			return r.of(nodes)[u.workload.Name], recordedShare(u.workload.Name)
		})
		if j, err = s.recording(rng, u, nodes, r.of(nodes)); err == nil {
			t := j.Test()
			r.charge(t.Workload, t.Nodes, t.Options)
			return j, r.number, nil
		}
	}
	return j, 0, fmt.Errorf("found no test that can be recorded: %w", err)
}

// recordedShare returns a workload's share of the recordings.
func recordedShare(workload string) float64 {
	if traits.OfWorkload(workload).BasicWrites {
		return basicTurns
	}
	return 1
}

// recording returns a job with few keys and random settings, and with the given number of nodes if a mode
// allows that.
func (s *Tests) recording(rng *rand.Rand, u use, nodes int, n turns) (job.Job, error) {
	g := s.sized(group{u}, nodes)
	if nodes > 1 { // a mode that needs more nodes has files of its own
		g = group{u}.preferring(func(_ use, m mode) bool { return m.most >= nodes })
	}
	t, _ := s.testOf(rng, g, false, n)
	t.Seed, t.Nemesis, t.Time = 1+rng.Uint64N(seeds.Limit-1), "none", recordedTime
	if t.Nodes == 0 {
		t.Nodes = spec.FitNodes(s.system, t.Options, nodes)
	}
	if t.Keys == 0 {
		t.Keys = recordedKeys
	}
	if t.Concurrency == "" {
		t.Concurrency = strconv.Itoa(max(recordedClients, t.Nodes))
	}
	t = s.withTimeout(t)
	open := s.open(u.workload)
	for _, o := range open {
		if o.Alone != "" && t.Nodes == 1 {
			setDefault(t.Options, o.Name, o.Alone)
		}
		if o.Name == options.ValueSize && n.isDue(rng, t.Workload, o.Name, paddedValues) {
			setDefault(t.Options, o.Name, paddedValues)
		} else if o.Name == options.ValueSize {
			setDefault(t.Options, o.Name, o.Default)
		}
	}
	if _, given := t.Options[spec.VaryOption]; given || t.Client != "" {
		return job.Resolve(s.parts, t)
	}
	return s.varied(rng, t, s.limits(open), n)
}

// varied returns the job of a test with random settings. Each limit alternates between its lowest value and its
// default. With the former rare code runs at once, but other code may not run at all, such as that for a batch.
func (s *Tests) varied(rng *rand.Rand, t spec.Test, limits []options.Option, n turns) (job.Job, error) {
	t.Options[spec.VaryOption] = "true"
	j, err := job.Resolve(s.parts, t)
	if err != nil {
		return j, err
	}
	drawn := j.Test()
	for _, o := range limits {
		switch _, given := t.Options[o.Name]; {
		case given:
		case n.isDue(rng, t.Workload, o.Name, o.Vary[0]):
			drawn.Options[o.Name] = o.Vary[0]
		default:
			delete(drawn.Options, o.Name)
		}
	}
	return job.Resolve(s.parts, drawn)
}

// isDue reports whether an option gets a value that it has in every other recording of a workload.
func (n turns) isDue(rng *rand.Rand, workload, name, value string) bool {
	with := n[workload+" "+name+"="+value]
	without := n[workload] - with
	return with < without || with == without && rng.IntN(2) == 0
}

// ClusterModes returns the number of modes in which clusters are recorded besides single nodes. That may be 0.
func (s *Tests) ClusterModes() int {
	if s.base.Nodes != 0 || s.needsOrder() {
		return 0
	}
	most := 1
	for _, u := range group(s.uses).allowing(replicated) {
		for _, o := range s.system.Options {
			values := group{u}.values(o)
			if u.workload.Replayable && len(values) > 0 {
				most = max(most, len(strongest(o, values)))
			}
		}
	}
	return most
}

// needsOrder reports whether the nodes of a cluster must start one after the other.
func (s *Tests) needsOrder() bool {
	return s.system.Startup.InOrder || s.parts.Examined != nil && s.parts.Examined.InOrder
}

// WhyNoRecordings returns why the tests have no crash states, or "".
func (s *Tests) WhyNoRecordings() string {
	if !s.on.Images || s.on.Creates != "" {
		return "they need nodes in Docker"
	}
	if !s.survives(kill) {
		return "the store is not built to survive a kill"
	}
	if s.needsOrder() && spec.FitNodes(s.system, s.base.Options, cmp.Or(s.base.Nodes, 1)) > 1 {
		return "they restart all nodes at once, and these must start in order"
	}
	if slices.ContainsFunc(s.uses, func(u use) bool { return u.workload.Replayable }) {
		return ""
	}
	var names []string
	for _, w := range s.parts.Workloads {
		if w.Replayable {
			names = append(names, w.Name)
		}
	}
	return "they need one of the workloads " + phrase.List(names)
}
