package hunt

import (
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"slices"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/options"
)

const (
	// Clusters get one in clusterShare parts of the time, after the first recordings of single nodes. Their states
	// take much longer.
	clusterShare = 3
	// recordedKeys keeps the data small, and lets writes replace each other.
	recordedKeys = 2
	// recordedClients is enough for writes to share a sync.
	recordedClients = 3
	// recordedTime is stored as the duration of a recording, which really ends after its last round.
	recordedTime = 10 * time.Second
)

// recordingTurns lets the workloads and the modes take turns in recordings.
type recordingTurns struct {
	number         int // of the latest recording
	alone, cluster turns
	// The time of all ended recordings, and that of clusters. clusters counts those in progress.
	spent, inClusters time.Duration
	clusters          int
}

func newRecordingTurns() recordingTurns { return recordingTurns{alone: turns{}, cluster: turns{}} }

func (r *recordingTurns) of(nodes int) turns {
	if nodes > 1 {
		return r.cluster
	}
	return r.alone
}

func (r *recordingTurns) charge(workload string, nodes int, values map[string]string) {
	n := r.of(nodes)
	n[workload]++
	for name, value := range values {
		n[name+"="+value]++
	}
}

// ended notes how long a recording of next and its states have taken.
func (r *recordingTurns) ended(nodes int, took time.Duration) {
	if r.spent += took; nodes > 1 {
		r.clusters--
		r.inClusters += took
	}
}

// next returns the job of the next recording. It has the settings that promise most.
func (r *recordingTurns) next(s *space, start header) (j job.Job, err error) {
	r.number++
	name := fnv.New64a()
	_, _ = fmt.Fprint(name, start.Shard, " recording ", r.number)
	rng := rand.New(rand.NewPCG(start.Test.Seed, name.Sum64()))
	nodes := 1
	if r.number >= clusterShare && r.clusters == 0 && r.inClusters*clusterShare <= r.spent {
		nodes = replicated
	}
	uses := slices.DeleteFunc(slices.Clone(s.uses), func(u use) bool { return !u.workload.Replayable })
	for range drawsMax {
		u := inTurn(rng, uses, func(u use) (int, float64) {
			return r.of(nodes)[u.workload.Name], recordedShare(u.workload.Name)
		})
		if j, err = r.draw(rng, s, u, nodes); err == nil {
			t := j.Test()
			r.charge(t.Workload, t.Nodes, t.Options)
			r.clusters += min(1, t.Nodes-1)
			return j, nil
		}
	}
	return j, fmt.Errorf("found no test that can be recorded: %w", err)
}

// draw returns a job for a workload. A known bug of a setting can hide all others, so every other recording takes
// the one with the fewest known bugs among several.
func (r *recordingTurns) draw(rng *rand.Rand, s *space, u use, nodes int) (job.Job, error) {
	best, err := job.Resolve(s.parts, s.recording(rng, u, nodes, r.of(nodes)))
	if err != nil || r.number%2 == 0 {
		return best, err
	}
	for range candidates {
		j, err := job.Resolve(s.parts, s.recording(rng, u, nodes, r.of(nodes)))
		if err == nil && j.Test().Nodes == best.Test().Nodes && knownRisks(j) < knownRisks(best) {
			best = j
		}
	}
	return best, nil
}

func knownRisks(j job.Job) (bugs int) {
	for _, risk := range j.About().Risks {
		if risk.Bug {
			bugs++
		}
	}
	return bugs
}

// recordedShare returns a workload's share of the recordings. Three of them have all basic kinds of writes
// between them: inserts and deletes, overwrites, and transactions.
func recordedShare(workload string) float64 {
	if slices.Contains([]string{"set", "register", "append"}, workload) {
		return favored
	}
	return 1
}

// recording returns a test with few keys and random settings, and with the given number of nodes if a mode
// allows that. Most of the system's limits have their lowest values, so that rare code runs at once.
func (s *space) recording(rng *rand.Rand, u use, nodes int, n turns) spec.Test {
	needsMore := func(m mode) bool { return spec.FitNodes(s.system, s.test(u, m.values).Options, 1) > 1 }
	if alone := slices.DeleteFunc(slices.Clone(u.modes), needsMore); nodes == 1 && len(alone) > 0 {
		u.modes = alone
	}
	t := s.test(u, s.mode(rng, choice{use: u}, nodes, n))
	t.Seed, t.Nemesis, t.Time = 1+rng.Uint64N(spec.SeedLimit-1), "none", recordedTime
	if t.Nodes == 0 {
		t.Nodes = spec.FitNodes(s.system, t.Options, nodes)
	}
	if t.Keys == 0 {
		t.Keys = recordedKeys
	}
	if t.Concurrency == "" {
		t.Concurrency = strconv.Itoa(max(recordedClients, t.Nodes))
	}
	open := s.open(u.workload)
	for _, o := range open {
		if o.Alone != "" && t.Nodes == 1 {
			setDefault(t.Options, o.Name, o.Alone)
		}
		if o.Name == options.ValueSize { // some writes span pages, but none fills the recording
			setDefault(t.Options, o.Name, oneOf(rng, o.Default, "0..4KiB"))
		}
	}
	if _, given := t.Options[spec.VaryOption]; !given && t.Client == "" {
		t.Options[spec.VaryOption] = "true"
		s.tighten(rng, open, t.Options)
	}
	return t
}

// replayable returns the names of the workloads that can check crash states.
func (s *space) replayable() (names []string) {
	for _, w := range s.parts.Workloads {
		if w.Replayable {
			names = append(names, w.Name)
		}
	}
	return names
}
