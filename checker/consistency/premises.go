package consistency

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/history"
)

// maxPremises limits the chains in a witness, since each needs a search of the whole graph.
const maxPremises = 64

// premise says that a write precedes a read, by edges that were known before a round of view.check.
type premise struct {
	write, read int32
	round       int32
}

// premisesOf returns the premises of those edges of a path that follow from reads.
func (v *view) premisesOf(path []int32) (all []premise) {
	for k := 1; k < len(path); k++ {
		edge := [2]int32{path[k-1], path[k]}
		if by, ok := v.causes[edge]; ok {
			all = append(all, premise{edge[0], by.read, by.round})
		}
	}
	return all
}

// prove returns chains of operations that show the premises, and the premises of these chains.
// Without them, the operations of a witness can be consistent.
func (v *view) prove(todo ...premise) (chains [][]int) {
	for n := 0; n < len(todo) && n < maxPremises; n++ { // todo grows
		path := v.path(todo[n])
		chains = append(chains, v.turns(path))
		for _, p := range v.premisesOf(path) {
			if !slices.Contains(todo, p) {
				todo = append(todo, p)
			}
		}
	}
	return chains
}

// path returns a shortest path from the write of a premise to its read.
func (v *view) path(p premise) []int32 {
	next := map[int32]int32{p.read: p.read}
	for queue := []int32{p.read}; len(queue) > 0; queue = queue[1:] {
		to := queue[0]
		if to == p.write {
			path := []int32{to}
			for ; to != p.read; to = next[to] {
				path = append(path, next[to])
			}
			return path
		}
		v.g.each(to, func(from int32) {
			if _, seen := next[from]; !seen && v.causes[[2]int32{from, to}].round < p.round {
				next[from], queue = to, append(queue, from)
			}
		})
	}
	return nil
}

// turns returns the operations of a path, except those that it only passes within a session.
func (v *view) turns(path []int32) (ops []int) {
	t := v.t
	op := func(k int) int { return int(path[k]) % len(t.kind) }
	passes := func(k int) bool { // from step k to the next
		a, b := op(k), op(k+1)
		if v.name != Causal && v.name != PRAM && (t.kind[a] != t.kind[b] || t.kind[a] == both) {
			return false // the other models do not order all operations of a session
		}
		return a < b && t.session[a] == t.session[b] && v.causes[[2]int32{path[k], path[k+1]}].round == 0
	}
	for k := range path {
		if k == 0 || k == len(path)-1 || !passes(k-1) || !passes(k) {
			ops = append(ops, op(k))
		}
	}
	return slices.Compact(ops)
}

// missed returns the outcome for a read that returned the initial value, although a write precedes it.
func (v *view) missed(read, write int32, format string) Outcome {
	explain := fmt.Sprintf(format, v.t.say(int(read)), v.t.say(int(write)))
	return v.t.proven(v.name, explain, v.prove(premise{write, read, v.round}), int(read), int(write))
}

// proven is like anomaly, but adds chains from prove to the witness.
func (t *table) proven(name, explain string, chains [][]int, ops ...int) Outcome {
	sentences := []string{explain}
	for _, chain := range chains {
		if slices.ContainsFunc(chain, func(i int) bool { return !slices.Contains(ops, i) }) {
			sentences = append(sentences, "Each of these precedes the next: "+listed(chain, t.say)+".")
		}
		for _, i := range chain {
			ops = append([]int{i, int(t.from[i])}, ops...) // the last operation names the key
		}
	}
	return t.anomaly(name, strings.Join(sentences, " "), ops...)
}

// readersOf returns the reads that a witness needs for its compare-and-sets: one that shows that an
// operation of unknown outcome took effect, or that a session read a value before it wrote it.
func (t *table) readersOf(ops []int) (readers []int) {
	readerOf := map[int]int{}
	for i, from := range t.from {
		w := int(from)
		if w == initial || t.kind[w] != both {
			continue
		}
		_, known := readerOf[w]
		early := i < w && t.session[i] == t.session[w]
		if early || !known && t.h.Type(w) == history.Info {
			readerOf[w] = i
		}
	}
	for todo := slices.Clone(ops); len(todo) > 0; todo = todo[1:] {
		if reader, ok := readerOf[todo[0]]; ok {
			delete(readerOf, todo[0])
			readers, todo = append(readers, reader), append(todo, reader)
		}
	}
	return readers
}
