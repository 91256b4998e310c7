package job

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// Op is an operation that a worker performs at the given time. If the worker is busy at that
// time, it performs the operation later.
type Op struct {
	Worker int           `json:"worker"`
	At     time.Duration `json:"at_ns"`
	F      string        `json:"f"`
	Key    string        `json:"key"`
	Value  any           `json:"value"`
}

// script is a generator that issues the operations of a list, ordered by time. Each operation
// belongs to a worker. The script skips operations that the workload does not allow, such as the
// release of a lock that was not acquired.
type script struct {
	ops      []Op
	workload *workloads.Instance
	next     []int // for each worker, the position from which to search for its next operation
	done     *completion
}

// completion is an element of a linked list of completed operations.
type completion struct {
	event  history.Event
	before *completion
}

// all yields the events, newest first.
func (c *completion) all(yield func(history.Event) bool) {
	for x := c; x != nil && yield(x.event); x = x.before {
	}
}

// Next implements generator.Generator.
func (s script) Next(c generator.Context) (generator.Step, generator.Generator) {
	next := make([]int, max(len(s.next), c.Worker+1))
	copy(next, s.next)
	s.next = next
	for i := next[c.Worker]; i < len(s.ops); i++ {
		x := s.ops[i]
		if x.Worker != c.Worker {
			continue
		}
		if x.At > c.Now {
			return generator.Step{Kind: generator.Wait, At: x.At}, s
		}
		next[c.Worker] = i + 1
		op, allowed := history.Event{Process: c.Process, F: x.F, Key: x.Key, Value: x.Value}, true
		if s.workload.Repeat != nil {
			op, allowed = s.workload.Repeat(op, s.done.all)
		}
		if allowed {
			return generator.Step{Kind: generator.Do, Op: op, At: c.Now}, s
		}
	}
	return generator.Step{Kind: generator.Done}, s
}

// Update implements generator.Generator.
func (s script) Update(_ generator.Context, e history.Event) generator.Generator {
	if e.Type != history.Invoke {
		s.done = &completion{e, s.done}
	}
	return s
}

// recording wraps a generator and records the operations that it issues. The history is not enough
// for this, because it omits the time that a worker spent connecting.
type recording struct {
	inner generator.Generator
	ops   *[]Op
	round int           // how often the workers have moved to other nodes
	at    time.Duration // the time of the latest step
}

// record makes a workload append all its operations to ops.
func record(w *workloads.Instance, ops *[]Op) {
	w.Main = recording{inner: w.Main, ops: ops}
	if final, rounds := w.Final, 0; final != nil {
		w.Final = func(keys []string) generator.Generator {
			rounds++
			return recording{inner: final(keys), ops: ops, round: rounds - 1}
		}
	}
}

// Next implements generator.Generator.
func (r recording) Next(c generator.Context) (generator.Step, generator.Generator) {
	step, inner := r.inner.Next(c)
	r.inner, r.at = inner, max(step.At, c.Now)
	return step, r
}

// Update implements generator.Generator.
func (r recording) Update(c generator.Context, e history.Event) generator.Generator {
	if e.Type == history.Invoke {
		*r.ops = append(*r.ops, Op{c.Worker + r.round*c.Workers, r.at, e.F, e.Key, e.Value})
	}
	r.inner = r.inner.Update(c, e)
	return r
}

// readScript reads the list of operations from a run's folder. It returns nil if
// there is no such file.
func readScript(f *rundir.Folder) ([]Op, error) {
	b, err := f.Read(experiments.ScriptFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	var ops []Op
	if err == nil {
		err = json.Unmarshal(b, &ops)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(f.Path, experiments.ScriptFile), err)
	}
	for i := range ops {
		ops[i].Value = historyValue(ops[i].Value)
	}
	return ops, nil
}

// historyValue converts a value from JSON to the types used in histories. Integers become int64.
func historyValue(v any) any {
	switch v := v.(type) {
	case float64:
		if n := int64(v); float64(n) == v {
			return n
		}
	case []any:
		for i := range v {
			v[i] = historyValue(v[i])
		}
	case map[string]any:
		for k := range v {
			v[k] = historyValue(v[k])
		}
	}
	return v
}

// WriteFiles stores what a replay needs besides test.json and plan.json: the system file and the list of
// operations, if the job has them.
func (j Job) WriteFiles(f *rundir.Folder) (err error) {
	if j.system.File.Source != "" {
		err = f.WriteFile(systemFile, func(w io.Writer) error { _, err := io.WriteString(w, j.storedSource()); return err })
	}
	if err == nil && j.crash != nil {
		err = j.crash.write(f, j.system.File.Secrets)
	}
	if err != nil || j.script == nil {
		return err
	}
	return f.WriteFile(experiments.ScriptFile, func(w io.Writer) error {
		e := json.NewEncoder(w)
		e.SetIndent("", "  ")
		return e.Encode(j.script)
	})
}

// storedSource returns the system file without its passwords, since people send run folders to others.
func (j Job) storedSource() string { return new(secrets.Set).Marked(j.system.File.Source) }
