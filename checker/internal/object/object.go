// Package object simulates a correct register, set, counter, queue or lock. The generators of
// synthetic histories use it. It shares no code with the models that check these histories.
package object

import (
	"maps"
	"slices"
)

// State is the state of one object. The zero value is an empty object.
type State struct {
	Value    any            // of a register
	Elements map[int64]bool // of a set
	Count    int64          // of a counter
	Queue    []int64
	Owner    any // of a lock; nil if it is free
}

// Apply performs operation f on an object of the given model and returns the result. For locks, the
// operation's argument is the owner. ok is false if the object refuses the operation.
func (s *State) Apply(model, f string, in any) (out any, ok bool) {
	n, _ := in.(int64)
	switch model {
	case "set":
		return s.set(f, n), true
	case "counter":
		return s.counter(f, n), true
	case "queue":
		return s.queue(f, n), true
	case "mutex", "owner-mutex":
		return nil, s.lock(f, in)
	}
	return s.register(f, in)
}

func (s *State) register(f string, in any) (out any, ok bool) {
	switch f {
	case "read", "get":
		return s.Value, true
	case "write", "put":
		s.Value = in
	case "append":
		old, _ := s.Value.(string)
		more, _ := in.(string)
		s.Value = old + more
	case "delete":
		s.Value = nil
	case "cas":
		pair, _ := in.([]any)
		if s.Value != pair[0] {
			return nil, false
		}
		s.Value = pair[1]
	}
	return nil, true
}

func (s *State) set(f string, e int64) any {
	switch f {
	case "add":
		if s.Elements == nil {
			s.Elements = map[int64]bool{}
		}
		s.Elements[e] = true
	case "remove":
		delete(s.Elements, e)
	case "contains":
		return s.Elements[e]
	case "read":
		all := []any{}
		for _, e := range slices.Sorted(maps.Keys(s.Elements)) {
			all = append(all, e)
		}
		return all
	}
	return nil
}

func (s *State) counter(f string, n int64) any {
	if f == "read" {
		return s.Count
	}
	s.Count += n
	return nil
}

func (s *State) queue(f string, e int64) (out any) {
	if f == "enqueue" {
		s.Queue = append(s.Queue, e)
	} else if len(s.Queue) > 0 {
		out, s.Queue = s.Queue[0], s.Queue[1:]
	}
	return out
}

func (s *State) lock(f string, owner any) bool {
	switch {
	case f == "acquire" && s.Owner == nil:
		s.Owner = owner
	case f == "release" && s.Owner == owner:
		s.Owner = nil
	default:
		return false
	}
	return true
}
