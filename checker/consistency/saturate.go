package consistency

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
)

// graph is a precedence graph over operations. It stores the predecessors of each node. Node i is
// operation i. For writes-follow-reads, each read i has a second node, n+i, where n is the number
// of operations. Node n+i stands for everything that the process had read when read i returned.
type graph struct {
	first []int32 // predecessors of node v are preds[first[v]:first[v+1]]
	preds []int32
	extra map[int32][]int32 // predecessors that follow from the reads of one process
}

func build(nodes int, edges [][2]int32) *graph {
	g := &graph{first: make([]int32, nodes+1), preds: make([]int32, len(edges))}
	for _, e := range edges {
		g.first[e[1]+1]++
	}
	for v := range nodes {
		g.first[v+1] += g.first[v]
	}
	at := slices.Clone(g.first)
	for _, e := range edges {
		g.preds[at[e[1]]] = e[0]
		at[e[1]]++
	}
	return g
}

func (g *graph) nodes() int { return len(g.first) - 1 }

func (g *graph) each(v int32, visit func(u int32)) {
	for _, u := range g.preds[g.first[v]:g.first[v+1]] {
		visit(u)
	}
	for _, u := range g.extra[v] {
		visit(u)
	}
}

// cycle returns a cycle among the roots and their transitive predecessors, or nil if there is none.
func (g *graph) cycle(roots []int32) []int32 {
	const grey, black = 1, 2
	color := make([]uint8, g.nodes())
	type frame struct {
		v    int32
		next int
	}
	pred := func(v int32, i int) (int32, bool) {
		n := int(g.first[v+1] - g.first[v])
		if i < n {
			return g.preds[int(g.first[v])+i], true
		}
		if x := g.extra[v]; i-n < len(x) {
			return x[i-n], true
		}
		return 0, false
	}
	for _, r := range roots {
		if color[r] != 0 {
			continue
		}
		stack := []frame{{r, 0}}
		color[r] = grey
		for len(stack) > 0 {
			f := &stack[len(stack)-1]
			u, ok := pred(f.v, f.next)
			f.next++
			switch {
			case !ok:
				color[f.v] = black
				stack = stack[:len(stack)-1]
			case color[u] == grey:
				var c []int32
				for _, s := range slices.Backward(stack) {
					c = append(c, s.v)
					if s.v == u {
						return c
					}
				}
			case color[u] == 0:
				color[u] = grey
				stack = append(stack, frame{u, 0})
			}
		}
	}
	return nil
}

// shortened returns the shortest cycle through one of a few nodes of the cycle c.
func (g *graph) shortened(c []int32) []int32 {
	const tries = 8
	best := c
	for k := 0; k < len(c); k += 1 + len(c)/tries {
		next := map[int32]int32{} // per node: its successor on a shortest path to c[k]
		closed := false
		for queue := []int32{c[k]}; len(queue) > 0 && !closed; queue = queue[1:] {
			g.each(queue[0], func(u int32) {
				if _, seen := next[u]; !seen {
					next[u], closed, queue = queue[0], closed || u == c[k], append(queue, u)
				}
			})
		}
		found := []int32{c[k]}
		for u := next[c[k]]; u != c[k]; u = next[u] {
			found = append(found, u)
		}
		if len(found) < len(best) {
			best = found
		}
	}
	return best
}

// causes has an entry for each edge that follows from a read.
type causes map[[2]int32]cause

type cause struct {
	read  int32
	round int32 // of view.check, in which the edge was added
}

// base returns the graph of the named model's ordering constraints that all processes share.
func (t *table) base(name string) *graph {
	n := int32(len(t.kind)) //nolint:gosec // fewer than 2^31 events
	var edges [][2]int32
	nodes := int(n)
	if name == WritesFollowReads {
		nodes = 2 * int(n)
	}
	linked := make([]bool, n) // sessions can share operations
	for _, ops := range t.sessions {
		last := int32(-1)
		for _, i := range ops {
			before := len(edges)
			switch name {
			case Causal, Sequential:
				if last >= 0 {
					edges = append(edges, [2]int32{last, i})
				}
				if t.reads(i) && t.from[i] >= 0 {
					edges = append(edges, [2]int32{t.from[i], i})
				}
				last = i
			case PRAM, MonotonicWrites:
				if t.writes(i) {
					if last >= 0 {
						edges = append(edges, [2]int32{last, i})
					}
					last = i
				}
			case WritesFollowReads: // node n+i: everything the process has read up to and including read i
				if t.reads(i) {
					if last >= 0 {
						edges = append(edges, [2]int32{last, n + i})
					}
					if t.from[i] >= 0 {
						edges = append(edges, [2]int32{t.from[i], n + i})
					}
					last = n + i
				}
				if t.writes(i) && last >= 0 {
					edges = append(edges, [2]int32{last, i})
				}
			}
			if linked[i] {
				edges = edges[:before]
			}
			linked[i] = true
		}
	}
	return build(nodes, edges)
}

// saturate checks the models causal, pram, monotonic-writes and writes-follow-reads.
//
// For each process, it starts with the order that the model requires, and adds what follows from
// the reads. For example, let A and B be writes to the same key, and let A precede a read that
// returned B's value. Then A must also come before B, because otherwise the read would have
// returned A's value. New edges can imply further edges, so saturate iterates to a fixed point. The
// model is violated if the result has a cycle, or if a write must come before a read that returned
// the initial value (Bouajjani et al., §5).
//
// Each iteration takes O(n) per process, because only the first read after each write is tracked. A
// process is skipped if a candidate write order (see orders) already explains all its reads.
func (t *table) saturate(ctx context.Context, name string) Outcome {
	g := t.base(name)
	all := make([]int32, g.nodes())
	for v := range all {
		all[v] = int32(v) //nolint:gosec // fewer than 2^31 events
	}
	if c := g.cycle(all); c != nil {
		return t.cyclic(name, g.shortened(c), -1, nil)
	}
	enter := make([]int32, g.nodes())
	for s, ops := range t.sessions {
		if ctx.Err() != nil {
			return Outcome{Reason: fmt.Sprintf("the time limit was reached; no violation found for the first %d of %d processes", s, len(t.sessions))}
		}
		if t.fitsCausal(ops) {
			continue
		}
		v := view{t: t, g: g, enter: enter, name: name, causes: causes{}}
		if r := v.check(ctx, ops); r.Verdict != checker.Valid {
			return r
		}
	}
	g.extra = nil
	return Outcome{Verdict: checker.Valid}
}

// view is the order in which one process saw all writes and its own reads.
type view struct {
	t       *table
	g       *graph
	name    string
	reads   []int32
	enter   []int32 // per node: 1-based index of the first read that must follow it, or 0
	visited []int32
	causes  causes
	round   int32 // of check, from 1
}

func (v *view) check(ctx context.Context, ops []int32) Outcome {
	t := v.t
	v.g.extra = map[int32][]int32{}
	last := int32(-1)
	for _, i := range ops {
		r := t.reads(i)
		if r {
			v.reads = append(v.reads, i)
			if t.from[i] >= 0 && v.name != Causal {
				v.g.extra[i] = append(v.g.extra[i], t.from[i])
			}
		}
		if v.name == PRAM || r && v.name != Causal {
			if last >= 0 {
				v.g.extra[i] = append(v.g.extra[i], last)
			}
			last = i
		}
	}
	if len(v.reads) == 0 {
		return Outcome{Verdict: checker.Valid}
	}
	for v.round = 1; ; v.round++ {
		v.walk()
		added, r := v.add()
		v.clear()
		if r.Verdict == checker.Invalid {
			return r
		}
		if c := v.g.cycle(v.reads); c != nil { // later rounds would blame innocent operations
			c = v.g.shortened(c)
			chains := v.prove(v.premisesOf(slices.Concat(c, c[:1]))...)
			return t.cyclic(v.name, c, int(v.reads[0]), v.causes, chains...)
		}
		if !added {
			return Outcome{Verdict: checker.Valid}
		}
		if ctx.Err() != nil {
			return Outcome{Reason: checker.TimeLimit}
		}
	}
}

func (v *view) clear() {
	for _, u := range v.visited {
		v.enter[u] = 0
	}
	v.visited = v.visited[:0]
}

// walk finds, for each node of the graph, the first read that must come after the node.
func (v *view) walk() {
	for n, r := range v.reads {
		if v.enter[r] != 0 {
			continue
		}
		v.enter[r] = int32(n + 1) //nolint:gosec // fewer than 2^31 events
		from := len(v.visited)
		v.visited = append(v.visited, r)
		for from < len(v.visited) {
			u := v.visited[from]
			from++
			v.g.each(u, func(w int32) {
				if v.enter[w] == 0 {
					v.enter[w] = int32(n + 1) //nolint:gosec // fewer than 2^31 events
					v.visited = append(v.visited, w)
				}
			})
		}
	}
}

// add adds the edges between writes that the reads imply. It reports whether any edge was new, and
// returns a violation if it found one.
func (v *view) add() (bool, Outcome) {
	t := v.t
	byKey := map[int][]int32{} // the writes that must precede some read, sorted by that read
	for _, u := range v.visited {
		if int(u) < len(t.kind) && t.writes(u) {
			k := t.h.KeyID(int(u))
			byKey[k] = append(byKey[k], u)
		}
	}
	next, top := map[int]int{}, map[int]int32{}
	added := false
	edge := func(a, b, read int32) {
		if a != b && !slices.Contains(v.g.extra[b], a) && !v.known(a, b) {
			v.g.extra[b] = append(v.g.extra[b], a)
			v.causes[[2]int32{a, b}], added = cause{read, v.round}, true
		}
	}
	for n, r := range v.reads {
		k, w := t.h.KeyID(int(r)), t.from[r]
		list := byKey[k]
		for ; next[k] < len(list) && int(v.enter[list[next[k]]]) <= n+1; next[k]++ {
			u := list[next[k]]
			if u == r { // a compare-and-set: its read comes before its own write
				if w != initial {
					edge(w, u, r)
				}
				continue
			}
			if w == initial {
				return false, v.missed(r, u, "%s, but earlier reads show that %s before that.")
			}
			edge(u, w, r)
		}
		o, seen := top[k]
		switch {
		case seen && w == initial:
			return false, v.missed(r, o, "%s, but before that, %s.")
		case seen:
			edge(o, w, r)
		}
		if w == initial {
			if t.writes(r) {
				top[k] = r
			}
			continue
		}
		top[k] = w
		if t.writes(r) {
			top[k] = r
		}
	}
	return added, Outcome{}
}

func (v *view) known(a, b int32) bool {
	return slices.Contains(v.g.preds[v.g.first[b]:v.g.first[b+1]], a)
}

// cyclic returns the outcome for a model that is violated because of cycle c. Each operation in c
// must come before the next one. The explanation abbreviates a run of operations by one process to
// its first and last. viewer is an operation of the session in whose view the cycle is, or -1.
func (t *table) cyclic(name string, c []int32, viewer int, why causes, chains ...[]int) Outcome {
	var ops, shown []int
	var list []string
	n := int32(len(t.kind)) //nolint:gosec // fewer than 2^31 events
	op := func(k int) int { return int(c[k%len(c)] % n) }
	inOrder := func(a, b int) bool { return a < b && t.session[a] == t.session[b] }
	omitted := 0
	for k := range c {
		i, before := op(k), op(k+len(c)-1)
		ops = append(ops, i)
		if by, ok := why[[2]int32{c[k], c[(k+1)%len(c)]}]; ok && !slices.Contains(c, by.read) {
			shown = append(shown, int(by.read))
		}
		switch {
		case k > 0 && (i == before || i == op(0)), inOrder(before, i) && inOrder(i, op(k+1)):
		case len(list) < 8:
			list = append(list, t.say(i))
		default:
			omitted++
		}
		if t.reads(int32(i)) && t.from[i] >= 0 { //nolint:gosec // fewer than 2^31 operations
			ops = append(ops, int(t.from[i]))
		}
	}
	more := ""
	if omitted > 0 {
		more = fmt.Sprintf(" (and %d more)", omitted)
	}
	if len(shown) > 0 {
		more += ". These reads show it: " + listed(shown, t.say)
	}
	whose := ""
	if viewer != -1 {
		whose = fmt.Sprintf("as %s %d saw it, ", t.noun(), t.of(t.origin(viewer)).number)
	}
	return t.proven(name, whose+fmt.Sprintf("each of these operations must come before the next one, and the last one before the first: %s%s.", strings.Join(list, "; "), more), chains, append(ops, shown...)...)
}
