package objects

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
)

// A journal has the Go values of the operations in a run's history.
type journal struct {
	mu  sync.Mutex
	all map[moment]values
	// lastOrdinary is when the last operation before the final ones was invoked.
	lastOrdinary time.Duration
}

// A moment identifies an operation, since a process invokes one at a time.
type moment struct {
	process history.Process
	invoked time.Duration
}

type values struct {
	key           string // as the generator has named it
	input, output any
	// isUnexplained is set for an error that is no timeout, and of which the user has not said that it has no effect.
	isOK, hasNoEffect, isUnexplained bool
}

func (j *journal) note(op history.Event, v values, isFinal bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.all == nil {
		j.all = map[moment]values{}
	}
	j.all[moment{op.Process, op.Time}] = v
	if !isFinal {
		j.lastOrdinary = max(j.lastOrdinary, op.Time)
	}
}

// of returns the values of an operation. They are zero if its client could not connect.
func (j *journal) of(h *history.History, op int) values {
	j.mu.Lock()
	defer j.mu.Unlock()
	return j.all[moment{h.Process(op), h.Invoke(op)}]
}

// finalFrom returns the time from which on all operations are final ones.
func (j *journal) finalFrom() int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return int64(j.lastOrdinary) + 1
}

// byKey returns the keys in the order of their first use, with the operations that may have taken effect.
func (j *journal) byKey() (keys []string, performed map[string][]values) {
	j.mu.Lock()
	defer j.mu.Unlock()
	performed = map[string][]values{}
	byTime := func(a, b moment) int {
		return cmp.Or(cmp.Compare(a.invoked, b.invoked), cmp.Compare(a.process, b.process))
	}
	for _, at := range slices.SortedFunc(maps.Keys(j.all), byTime) {
		v := j.all[at]
		if v.hasNoEffect {
			continue
		}
		if performed[v.key] == nil {
			keys = append(keys, v.key)
		}
		performed[v.key] = append(performed[v.key], v)
	}
	return keys, performed
}

// operations returns those of a history that may have taken effect. The Metadata of each is its position in the history.
func (j *journal) operations(h *history.History) (all []porcupine.Operation, _ error) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for i := range h.Len() {
		if h.Type(i) == history.Fail {
			continue
		}
		v, found := j.all[moment{h.Process(i), h.Invoke(i)}]
		if !found {
			return nil, fmt.Errorf("this test has not performed the operation of %s at %s", h.Who(i), checker.At(h.Invoke(i)))
		}
		all = append(all, porcupine.Operation{
			ClientId: int(h.Process(i)), Input: v.input, Output: v.output, Call: int64(h.Invoke(i)), Return: int64(h.Return(i)), Metadata: i,
		})
	}
	return all, nil
}
