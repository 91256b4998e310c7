package orders_test

import (
	"cmp"
	"context"
	"errors"
	"math"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/porcupine/orders"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/scope"
)

// A machine is a random model with some calls. Each kind of call leads from some states to others, as a table says.
type machine struct {
	spans []orders.Span
	kinds []int
	table [][]int // the next state for each kind and state, or illegal
	// forks, if set, makes the model nondeterministic. It has a second next state, or illegal.
	forks [][]int
}

const illegal = -1

func randomTable(rng *rand.Rand, states int) (table [][]int) {
	for range 2 * states {
		next := make([]int, states)
		style := rng.IntN(6)
		written := rng.IntN(states)
		for state := range next {
			switch {
			case style == 0: // a write
				next[state] = written
			case style%4 == 1 && state == written: // a read
				next[state] = state
			case style%4 == 1:
				next[state] = illegal
			case style == 2: // an addition, so that different calls add up to the same state
				next[state] = (state + written) % states
			default:
				next[state] = rng.IntN(states+1) - 1
			}
		}
		table = append(table, next)
	}
	return append(table, make([]int, states)) // so that some call is legal in each state
}

// counterTable has additions and reads of a counter that is reset only at its top. Different additions give the same sum,
// so orders merge. And even many of them cannot explain a low read, so wrong histories stay wrong.
func counterTable(states int) (table [][]int) {
	for value := range states {
		read, add := slices.Repeat([]int{illegal}, states), make([]int, states)
		read[value] = value
		for state := range add {
			add[state] = min(state+1+value%3, states-1)
		}
		table = append(table, read, read, read, read)
		if value < 9 {
			table = append(table, add)
		}
	}
	reset := slices.Repeat([]int{illegal}, states)
	reset[states-1] = 0
	return append(table, reset)
}

// randomForks lets some kinds of calls have no effect, and others have a second one.
func randomForks(rng *rand.Rand, table [][]int) (forks [][]int) {
	for _, row := range table {
		style, second := rng.IntN(4), slices.Repeat([]int{illegal}, len(row))
		for state, next := range row {
			if next != illegal && style < 2 {
				second[state] = []int{state, rng.IntN(len(row))}[style]
			}
		}
		forks = append(forks, second)
	}
	return forks
}

// after returns the sorted states that a kind of call can leave after any of some states.
func (m machine) after(states []any, kind int) (all []any) {
	for _, table := range [][][]int{m.table, m.forks} {
		for i := 0; table != nil && i < len(states); i++ {
			if next := table[kind][states[i].(int)]; next != illegal {
				all = append(all, next)
			}
		}
	}
	slices.SortFunc(all, func(a, b any) int { return a.(int) - b.(int) })
	return slices.Compact(all)
}

// randomMachine performs calls one after another, and then stretches their spans. Some get a wrong kind, or an unknown
// outcome in either of its two forms.
func randomMachine(rng *rand.Rand) machine {
	states := 2 + rng.IntN(7)
	m := machine{table: randomTable(rng, states)}
	if rng.IntN(2) == 0 {
		m.table = counterTable(4 * states)
	}
	if rng.IntN(3) == 0 {
		m.forks = randomForks(rng, m.table)
	}
	calls, stretch := 1+rng.IntN([]int{8, 14, 14, 20, 40}[rng.IntN(5)]), 1+rng.IntN(5)
	state, unknown := 0, rng.IntN(9)
	left := 8 // unknown outcomes, each of which doubles Porcupine's time
	for now := range calls {
		kind := rng.IntN(len(m.table))
		for m.table[kind][state] == illegal {
			kind = rng.IntN(len(m.table))
		}
		span := orders.Span{From: time.Duration(now - rng.IntN(stretch)), To: time.Duration(now + rng.IntN(stretch))}
		isUnknown := rng.IntN(calls) < unknown && left > 0
		if isUnknown {
			left--
			span.To = []time.Duration{history.Forever, time.Hour}[rng.IntN(2)]
		}
		if !isUnknown || rng.IntN(2) == 0 {
			next := m.after([]any{state}, kind)
			state = next[rng.IntN(len(next))].(int)
		}
		if rng.IntN(calls) < 3 {
			kind = rng.IntN(len(m.table))
		}
		m.spans, m.kinds = append(m.spans, span), append(m.kinds, kind)
	}
	rng.Shuffle(calls, func(a, b int) {
		m.spans[a], m.spans[b] = m.spans[b], m.spans[a]
		m.kinds[a], m.kinds[b] = m.kinds[b], m.kinds[a]
	})
	return m
}

// A form is a way to write the states of a machine in Go.
type form struct {
	write func(state, call int) any
	read  func(any) int
	equal func(a, b any) bool
	hash  func(any) uint64
}

type boxed struct{ value any }

func first(state any) int { return state.([]int)[0] }

var forms = []form{
	{write: func(state, _ int) any { return state }, read: func(state any) int { return state.(int) }},
	{write: func(state, _ int) any { return []int{state} }, read: first},
	{write: func(state, _ int) any { return boxed{[]int{state}} }, read: func(state any) int { return first(state.(boxed).value) }},
	{ // equal states differ in their structure
		write: func(state, call int) any { return []int{state, call} }, read: first,
		equal: func(a, b any) bool { return first(a) == first(b) },
	},
	{
		write: func(state, _ int) any { return map[string]int{"value": state} },
		read:  func(state any) int { return state.(map[string]int)["value"] },
		equal: func(a, b any) bool { return a.(map[string]int)["value"] == b.(map[string]int)["value"] },
		hash:  func(state any) uint64 { return uint64(state.(map[string]int)["value"] / 2) },
	},
}

func (m machine) problem(f form) orders.Problem {
	p := orders.Problem{
		Spans: m.spans, Init: f.write(0, 0), Equal: f.equal, Hash: f.hash,
		AreTwins: func(a, b int) bool { return m.kinds[a] == m.kinds[b] },
		Step: func(state any, call int, _ orders.Upcoming) (any, bool) {
			next := m.table[m.kinds[call]][f.read(state)]
			return f.write(next, call), next != illegal
		},
	}
	if m.forks != nil {
		p.Init, p.HasSets, p.Equal, p.Hash = []any{0}, true, areEqualSets, nil
		p.Step = func(states any, call int, _ orders.Upcoming) (any, bool) {
			next := m.after(states.([]any), m.kinds[call])
			return next, next != nil
		}
	}
	return p
}

func areEqualSets(a, b any) bool { return slices.Equal(a.([]any), b.([]any)) }

// statesOf returns the possible states in a state of the machine's problem.
func (m machine) statesOf(f form, state any) []any {
	if m.forks != nil {
		return state.([]any)
	}
	return []any{f.read(state)}
}

// byPorcupine checks some calls from some possible states with nothing but Porcupine. A call that never returns is ordered last if
// it has no effect, and must be legal there.
func (m machine) byPorcupine(states []any, calls []orders.Call) bool {
	const end, afterEnd = -1, -2
	ops := []porcupine.Operation{{Input: end, Call: math.MaxInt64 - 1, Return: math.MaxInt64 - 1}}
	for _, c := range calls {
		ops = append(ops, porcupine.Operation{Input: c.Call, Call: int64(c.From), Return: int64(c.To)})
	}
	return porcupine.CheckOperations(porcupine.Model{
		Init: func() any { return states }, Equal: areEqualSets,
		Hash: func(states any) (hash uint64) {
			for _, state := range states.([]any) {
				hash |= 1 << (state.(int) - afterEnd)
			}
			return hash * 0x9e3779b97f4a7c15
		},
		Step: func(states, call, _ any) (bool, any) {
			if call == end || states.([]any)[0] == afterEnd {
				return true, []any{afterEnd}
			}
			next := m.after(states.([]any), m.kinds[call.(int)])
			return next != nil, next
		},
	}, ops)
}

// until returns the calls as they were known at a time.
func (m machine) until(now time.Duration) (calls []orders.Call) {
	for i, span := range m.spans {
		if span.To > now {
			span.To = history.Forever
		}
		if span.From <= now {
			calls = append(calls, orders.Call{Span: span, Call: i})
		}
	}
	return calls
}

// agreeWithPorcupine checks each history twice: as users do, and with another search first. The cheaper proof is first
// for half of the histories. Short time slices let the searches interrupt each other even in a small history.
func agreeWithPorcupine(t *testing.T, histories uint64) {
	t.Helper()
	counts := map[checker.Verdict]uint64{}
	var merged, unconfirmed uint64
	for seed := range histories {
		rng := rand.New(rand.NewPCG(seed, 0))
		m := randomMachine(rng)
		f := forms[rng.IntN(len(forms))]
		p := m.problem(f).WithHorizon(rng.IntN(6))
		p.KeepsOrder, p.PrefersBatches = rng.IntN(4) == 0, rng.IntN(4) == 0
		first := orders.Merging
		if rng.IntN(2) == 0 {
			first = []orders.Strategy{orders.Diving, orders.Tracing, orders.Sweeping, orders.AskingPorcupine}[rng.IntN(4)]
		}
		isLegal := m.byPorcupine([]any{0}, m.until(history.Forever))
		for _, p := range []orders.Problem{p, p.Beginning(first, []int{0, 0, 2, 100}[rng.IntN(4)])} {
			r := p.Find(t.Context(), 0)
			counts[r.Verdict]++
			if r.Verdict == checker.Unknown || isLegal != (r.Verdict == checker.Valid) {
				t.Fatalf("seed %d: got %v, but Porcupine says %v for %+v", seed, r.Verdict, isLegal, m)
			}
			if isLegal && p.KeepsOrder && !r.IsByPorcupine && !p.Accepts(r.Order) {
				t.Fatalf("seed %d: the order %v is illegal for %+v", seed, r.Order, m)
			}
			if isLegal {
				continue
			}
			w := p.Witness(t.Context(), r)
			if flaw := m.flawOf(f, w); flaw != "" {
				t.Fatalf("seed %d: the witness %+v %s for %+v", seed, w, flaw, m)
			}
			if w.IsMerged {
				merged++
			}
			if w.Porcupine == checker.Unknown { // flawOf has asked Porcupine without limits
				unconfirmed++
			}
		}
	}
	if unconfirmed > 1+histories/1000 {
		t.Errorf("Porcupine has reached the limits of %d witnesses", unconfirmed)
	}
	t.Logf("verdicts %v, of which %d are refutations by merged orders", counts, merged)
	if min(counts[checker.Valid], counts[checker.Invalid]) < 2*histories/5 || merged < histories/100 {
		t.Error("want many of each")
	}
}

// tightMachine is a correct counter whose timeouts all take effect, some of them late. So an order fails in the end if it
// has explained an early read with the wrong timeouts, and a merge must not forget the right ones.
func tightMachine(rng *rand.Rand) (m machine) {
	const calls, states = 14, 80
	addKind := func(row func(state int) int, span orders.Span) {
		next := make([]int, states)
		for state := range next {
			next[state] = row(state)
		}
		kind := slices.IndexFunc(m.table, func(other []int) bool { return slices.Equal(other, next) })
		if kind < 0 {
			kind, m.table = len(m.table), append(m.table, next)
		}
		m.spans, m.kinds = append(m.spans, span), append(m.kinds, kind)
	}
	sum := 0
	for now := range time.Duration(calls) {
		span := orders.Span{From: now - time.Duration(rng.IntN(3)), To: now + time.Duration(rng.IntN(3))}
		if rng.IntN(3) == 0 || now == calls-1 {
			addKind(func(state int) int { return map[bool]int{true: state, false: illegal}[state == sum] }, span)
			continue
		}
		if rng.IntN(5) > 0 {
			span = orders.Span{From: now - time.Duration(rng.IntN(calls)), To: history.Forever}
		}
		delta := 1 + rng.IntN(5)
		sum += delta
		addKind(func(state int) int { return min(state+delta, states-1) }, span)
	}
	return m
}

func neverRefuteTightHistories(t *testing.T, histories uint64) {
	t.Helper()
	var merged uint64
	for seed := range histories {
		m := tightMachine(rand.New(rand.NewPCG(seed, 0)))
		switch m.problem(forms[0]).Only(orders.Merging).Find(t.Context(), 0).Verdict {
		case checker.Invalid:
			t.Fatalf("seed %d: merged orders refute the correct history %+v", seed, m)
		case checker.Unknown:
			merged++
		default:
		}
	}
	if merged < histories/2 {
		t.Errorf("orders were merged in only %d of %d histories", merged, histories)
	}
}

// flawOf says what is wrong with a witness. Merged orders may pass a few returns that no real order passes.
func (m machine) flawOf(f form, w orders.Witness) string {
	switch now := m.spans[w.Culprit].To; {
	case w.Porcupine == checker.Valid || m.byPorcupine(m.statesOf(f, w.Init), w.Calls):
		return "is legal"
	case m.byPorcupine([]any{0}, m.until(now)):
		return "has a culprit whose return is legal"
	case !w.IsMerged && !m.byPorcupine([]any{0}, m.until(now-1)):
		return "has a culprit that is not the first illegal return"
	}
	return ""
}

func TestTheSearchAgreesWithPorcupine(t *testing.T) {
	t.Parallel()
	agreeWithPorcupine(t, 2000)
	neverRefuteTightHistories(t, 2000)
}

// `make agree` sets FAULTLINE_HISTORIES.
func TestTheSearchAgreesWithPorcupineOnManyHistories(t *testing.T) {
	scope.Slow(t)
	histories, _ := strconv.ParseUint(os.Getenv("FAULTLINE_HISTORIES"), 10, 64)
	t.Run("random", func(t *testing.T) { agreeWithPorcupine(t, cmp.Or(histories, 10_000)) })
	t.Run("tight", func(t *testing.T) { neverRefuteTightHistories(t, cmp.Or(histories, 10_000)) })
}

// tickets returns calls that all overlap. Each is legal only after the one before it, except that of `wrong`.
func tickets(calls, wrong int) orders.Problem {
	p := orders.Problem{Init: 0, Step: func(state any, call int, _ orders.Upcoming) (any, bool) {
		return call + 1, state == call && call != wrong
	}}
	for call := range calls {
		p.Spans = append(p.Spans, orders.Span{From: 0, To: time.Duration(calls - call/2*2)})
	}
	return p
}

func TestHundredsOfCallsMayOverlap(t *testing.T) {
	t.Parallel()
	for _, calls := range []int{64, 65, 512, 513} {
		valid := tickets(calls, -1).Find(t.Context(), 0)
		invalid := tickets(calls, calls/2).Find(t.Context(), 0)
		if valid.Verdict != checker.Valid || invalid.Verdict != checker.Invalid {
			t.Errorf("%d calls: got %v and %v", calls, valid, invalid)
		}
	}
}

// appends returns rounds of calls that overlap. The state is a list of the calls, and one last call is never legal.
func appends(rounds, clients int, equal func(a, b any) bool) orders.Problem {
	p := orders.Problem{Init: []int{}, Equal: equal}
	for call := range rounds*clients + 1 {
		round := time.Duration(2 * (call / clients))
		p.Spans = append(p.Spans, orders.Span{From: round, To: round + 1})
	}
	p.Step = func(state any, call int, _ orders.Upcoming) (any, bool) {
		return append(slices.Clone(state.([]int)), call), call < rounds*clients
	}
	return p
}

func TestManyStatesWithoutAHashNeedFewComparisons(t *testing.T) {
	t.Parallel()
	const states = 6 * 6 * 6 * 6 * 6 // after five rounds of three calls
	comparisons := 0
	r := appends(5, 3, func(a, b any) bool {
		comparisons++
		return slices.Equal(a.([]int), b.([]int))
	}).Only(orders.Diving).Find(t.Context(), 0)
	if r.Verdict != checker.Invalid || comparisons > 10*states {
		t.Errorf("got %v after %d comparisons; want only a few for each of %d states", r.Verdict, comparisons, states)
	}
}

// The first rounds leave many states, so that the search begins to use fingerprints. Equal ignores the order of the others.
func TestFingerprintsThatHideEqualStatesAreGivenUp(t *testing.T) {
	t.Parallel()
	const ordered = 9
	r := appends(12, 3, func(a, b any) bool {
		x, y := a.([]int), b.([]int)
		return len(x) == len(y) && slices.Equal(x[:min(len(x), ordered)], y[:min(len(y), ordered)])
	}).Find(t.Context(), 100<<20)
	if r.Verdict != checker.Invalid {
		t.Errorf("got %v: %v", r.Verdict, r.Err)
	}
}

func TestALimitGivesNoVerdict(t *testing.T) {
	t.Parallel()
	if r := appends(12, 3, nil).Find(t.Context(), 1<<20); r.Verdict != checker.Unknown || !errors.Is(r.Err, orders.ErrMemory) {
		t.Errorf("with little memory, got %v: %v", r.Verdict, r.Err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	refusing := orders.Problem{Spans: []orders.Span{{From: 0, To: 1}}, Step: func(state any, _ int, _ orders.Upcoming) (any, bool) {
		cancel()
		return state, false
	}}
	if r := refusing.Find(ctx, 0); r.Verdict != checker.Unknown || !errors.Is(r.Err, context.Canceled) {
		t.Errorf("after the end of the context, got %v: %v", r.Verdict, r.Err)
	}
}

// The state is a set of possible lists, as with porcupine.NondeterministicModel. A timeout may or may not append to each.
func TestTimeoutsDoNotMultiplyTheStatesOfANondeterministicModel(t *testing.T) {
	t.Parallel()
	const calls, callsPerTimeout, mostStates = 400, 20, 4
	p := orders.Problem{Init: 1} // the size of the set
	for call := range time.Duration(calls) {
		span := orders.Span{From: 2 * call, To: 2*call + 1}
		if call%callsPerTimeout == 0 {
			span.To = time.Hour
		}
		p.Spans = append(p.Spans, span)
	}
	largest := 0
	p.Step = func(states any, call int, _ orders.Upcoming) (any, bool) {
		if call%callsPerTimeout != 0 { // a read of the empty list
			return 1, true
		}
		largest = max(largest, 2*states.(int))
		return 2 * states.(int), true
	}
	if r := p.Find(t.Context(), 0); r.Verdict != checker.Valid || largest > mostStates {
		t.Errorf("got %v with up to %d states", r.Verdict, largest)
	}
}

// The first two calls have the wrong order in the first guess. That shows only after millions of orders of the others.
func TestADiveReturnsToAnEarlyChoice(t *testing.T) {
	t.Parallel()
	const later, mostSteps = 11, 100_000
	p := orders.Problem{Init: "", Spans: []orders.Span{{From: 0, To: 1}, {From: 0, To: 2}}}
	for call := range time.Duration(later) {
		p.Spans = append(p.Spans, orders.Span{From: 3, To: 4 + call})
	}
	read := len(p.Spans)
	p.Spans = append(p.Spans, orders.Span{From: 100, To: 101})
	steps := 0
	p.Step = func(list any, call int, _ orders.Upcoming) (any, bool) {
		if steps++; call == read || steps > mostSteps {
			return list, steps <= mostSteps && strings.HasPrefix(list.(string), "ba")
		}
		return list.(string) + string(rune('a'+call)), true
	}
	if r := p.Find(t.Context(), 0); r.Verdict != checker.Valid {
		t.Errorf("got %v after %d steps", r.Verdict, steps)
	}
}
