package crosscheck

import (
	"context"
	"iter"
	"slices"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/actors"
)

// Names of the models that package model lacks.
const (
	lockModel       = "lock"
	guardedModel    = "guarded-data"
	cacheModel      = "cache"
	cacheAsideModel = "cache-aside"
)

// Subject is a history with the sequential model that it must satisfy.
type Subject struct {
	History *history.History
	// Model is "lock", "cache", "cache-aside" or a name that model.Named knows.
	Model   string
	Promise checker.Promise
	Names   actors.Names
}

// Knows reports whether Porcupine has a model for the workload of a run, given the name that the run has stored.
func Knows(model string) bool {
	return Decides(model) || slices.Contains([]string{"set", "counter", "queue"}, model)
}

// Decides reports whether Porcupine can be expected to decide each key of a run. In sets, counters and queues,
// the order of early operations still matters much later, so it often reaches its limits.
func Decides(model string) bool {
	return slices.Contains([]string{"cas-register", lockModel, cacheModel, cacheAsideModel}, model)
}

// key is what Porcupine can check of one key.
type key struct {
	// whole is legal if the key has kept the promise.
	whole Object
	// parts returns small objects around a witness. Each is sound: if a part is illegal, then so is the whole.
	// So the witness is only a hint. A wrong witness gives legal parts, and never a violation.
	parts func(w witness) []Object
	// excuses is nil unless the promise is weaker than a legal whole. Then the key has also kept the
	// promise if all these objects are legal.
	excuses iter.Seq[Object]
}

// witness has the indexes of the operations that prove an anomaly.
type witness map[int]bool

// keys makes the keys of a subject on demand, since Porcupine may have no time for most of them.
type keys struct {
	model string
	ops   [][]int // of each key
	make  func(id int) (key, error)
}

// keys prepares the subject. violated says that faultline has found anomalies.
func (s Subject) keys(ctx context.Context, violated bool) (keys, error) {
	h := s.History
	all := keys{model: s.Model, ops: make([][]int, len(h.Keys()))}
	for i := range h.Len() {
		all.ops[h.KeyID(i)] = append(all.ops[h.KeyID(i)], i)
	}
	var of func(ops []int) (key, error)
	var err error
	switch s.Model {
	case lockModel:
		of = s.lockKeys(ctx)
		if locks.Promise(s.Promise.Lock) == locks.FencedData {
			all.model = guardedModel
		}
	case cacheModel:
		of, err = s.cacheKeys(ctx, violated)
	case cacheAsideModel:
		of = s.cacheAsideKey
	default:
		var spec model.Spec
		spec, err = model.Named(s.Model)
		of = func(ops []int) (key, error) { return s.modelKey(spec, ops) }
	}
	all.make = func(id int) (key, error) { return of(all.ops[id]) }
	return all, err
}

// witnesses splits the witness of an anomaly by key, and returns the keys in the order of its operations.
func (s Subject) witnesses(events []int) (ids []int, of map[int]witness) {
	of = map[int]witness{}
	for _, index := range events {
		i := s.History.At(index)
		if i < 0 {
			continue
		}
		id := s.History.KeyID(i)
		if of[id] == nil {
			ids, of[id] = append(ids, id), witness{}
		}
		of[id][i] = true
	}
	return ids, of
}

// modelKey returns a key for a model of package model.
func (s Subject) modelKey(spec model.Spec, ops []int) (key, error) {
	h, m := s.History, spec.New(s.History)
	o := Object{Machine: m, Describe: s.describe}
	for _, i := range ops {
		op, effect, err := m.Decode(i)
		if err != nil {
			return key{}, err
		}
		switch effect {
		case model.Must:
			o.Calls = append(o.Calls, Call{op, i, h.Invoke(i), h.Done(i)})
		case model.May:
			o.Calls = append(o.Calls, Call{op, i, h.Invoke(i), history.Forever})
		case model.Drop:
		}
	}
	switch {
	case slices.Contains([]string{"register", "cas-register", "excluding-register"}, spec.Name):
		return cellKey(o), nil
	case spec.Name == "set":
		return s.setKey(o), nil
	}
	return key{whole: o, parts: func(w witness) []Object { return []Object{o.until(w)} }}, nil
}

// until returns the calls up to the end of a witness, without the reads that are not in the witness.
//
// This part is sound for every model. Take a legal order of the whole, and cut it at that time. What is left
// has all calls that had returned, and some of those that were in progress, which the part makes optional.
// The order also stays legal without a read, since a read does not change the state.
func (o Object) until(w witness) Object {
	end := history.Forever
	for _, c := range o.Calls {
		if w[c.Source] && !c.Optional() && (end == history.Forever || c.To > end) {
			end = c.To
		}
	}
	part := o.only(func(c Call) bool { return c.From <= end && (!c.Op.Pure || w[c.Source]) })
	for i, c := range part.Calls {
		if c.To > end {
			part.Calls[i].To = history.Forever
		}
	}
	return part
}

// describe returns the text of a call that is an operation of the history, such as "read 39".
func (s Subject) describe(c Call) string {
	h, i := s.History, c.Source
	switch {
	case h.F(i) == "contains" && h.Out(i) == history.True:
		return "found " + s.text(h.In(i))
	case h.F(i) == "contains":
		return "did not find " + s.text(h.In(i))
	case h.F(i) != "delete":
		return model.Describe(h, i)
	case h.Type(i) == history.OK:
		return "deleted the value"
	}
	return "tried to delete the value"
}

// text formats a value of the history.
func (s Subject) text(v history.Value) string { return model.Text(s.History, v) }
