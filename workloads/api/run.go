package api

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	check "github.com/faultline-dev/faultline/checker/api"
	"github.com/faultline-dev/faultline/workloads/api/dataapi"
)

const (
	// keptMax is the number of spaces that wait for a recheck.
	keptMax = 256
	// repeatShare is the share of the clients' time, as its inverse, up to which they shrink findings
	// that a known cause fits. Some of these have another cause.
	repeatShare = 20
)

// run is what the operations of a run share.
type run struct {
	choice

	clients int
	seed    atomic.Int64 // of a recent operation
	gate    gate
	spaces  atomic.Int64 // how many were created

	mu        sync.Mutex
	api       *dataapi.API
	accepted  map[string]bool // by the name of the request
	copies    int             // the most nodes that were compared at once
	kept      []*trial        // the oldest first
	steps     map[string]int  // how often each has succeeded
	causes    []check.Cause   // of the minimal findings
	shrinking time.Duration   // the time of all clients that shrinking has taken
}

func newRun(c choice, clients int) *run {
	return &run{choice: c, clients: clients, accepted: map[string]bool{}, steps: map[string]int{}}
}

// describe returns the system's API, for which it asks a client until one has answered.
func (r *run) describe(ctx context.Context, store dataapi.Store) (*dataapi.API, error) {
	r.mu.Lock()
	api := r.api
	r.mu.Unlock()
	if api != nil {
		return api, nil
	}
	api, err := store.DescribeAPI(ctx)
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(api.Sent, r.wanted) {
		return nil, errors.New("the options requests and skip leave no request of this system; see docs/design/workloads.md#api for their names")
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.api == nil {
		r.api = api
	}
	return r.api, nil
}

func (r *run) description(api *dataapi.API) check.Description {
	r.mu.Lock()
	defer r.mu.Unlock()
	d := check.Description{Omitted: api.Omitted, Masks: map[string]string{}}
	d.Accepted = slices.Sorted(maps.Keys(r.accepted))
	d.Unaccepted = slices.DeleteFunc(slices.Clone(api.Sent), func(name string) bool { return r.accepted[name] })
	for _, m := range api.Masks {
		d.Masks[m.Aspect] = m.Why + " (" + m.Source + ")"
	}
	for _, s := range api.Steps {
		d.Steps = append(d.Steps, s.Name)
	}
	return d
}

// count notes which requests of a trial were accepted, and returns the number of the others.
func (r *run) count(t *trial) (refused int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, request := range t.requests[:min(len(t.requests), len(t.answer.Refused))] {
		if t.answer.Refused[i] {
			refused++
		} else {
			r.accepted[request.Name] = true
		}
	}
	return refused
}

// complete reports whether no comparison of the run has had more nodes.
func (r *run) complete(nodes []string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.copies = max(r.copies, len(nodes))
	return len(nodes) == r.copies
}

// keep stores a trial for a recheck, if there is room. Only one that all nodes have is safe from
// fail-overs.
func (r *run) keep(t *trial) bool {
	if !r.complete(t.nodes) || len(t.findings) > 0 {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.kept) >= keptMax {
		return false
	}
	r.kept = append(r.kept, t)
	return true
}

// take removes the oldest kept trial, or returns nil.
func (r *run) take() *trial {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.kept) == 0 {
		return nil
	}
	t := r.kept[0]
	r.kept = r.kept[1:]
	return t
}

// nextStep returns one of the steps that have succeeded least often, or "" if there are none.
func (r *run) nextStep(steps []dataapi.Step, seed int64) (next string) {
	for i := range steps {
		name := steps[(seed+int64(i))%int64(len(steps))].Name
		if i == 0 || r.successes(name) < r.successes(next) {
			next = name
		}
	}
	return next
}

func (r *run) successes(step string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.steps[step]
}

func (r *run) stepped(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.steps[name]++
}

// suspects returns the requests of the known causes that fit f.
func (r *run) suspects(f check.Finding) (names []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range r.causes {
		if c.Fits(f) {
			names = append(names, c.Request)
		}
	}
	return names
}

// spare reports whether there is time to shrink a finding that is probably known.
func (r *run) spare(now time.Duration) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.shrinking*repeatShare < now*time.Duration(r.clients)
}

// shrunk notes the result of shrinking, and how long it took.
func (r *run) shrunk(f check.Finding, took time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if f.Anomaly == check.Changed { // its steps have stopped all clients
		took *= time.Duration(r.clients)
	}
	r.shrinking += took
	if f.Minimal && !slices.Contains(r.causes, f.Cause()) {
		r.causes = append(r.causes, f.Cause())
	}
}
