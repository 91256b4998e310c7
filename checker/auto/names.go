package auto

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker/internal/when"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// own returns the kind's own name of the operation f, or "" if it has no such operation.
func (k kind) own(f string) string {
	f = fold(f)
	for _, op := range k.ops {
		if !strings.Contains(op, f) && !strings.Contains(op, "-") { // saves splitting most entries
			continue
		}
		for name := range strings.SplitSeq(op, " ") {
			if name == f || sameEnds(name, f) && strings.ReplaceAll(name, "-", "") == f {
				own, _, _ := strings.Cut(op, " ")
				return own
			}
		}
	}
	return ""
}

// usage sums up the operations that have one name.
type usage struct {
	f            string
	first, count int  // first is an operation that did not fail, if there is one
	effective    bool // one of them did not fail
}

func usages(h *history.History) []usage {
	all := make([]usage, len(h.Fs()))
	for i := range h.Len() {
		u := &all[h.FID(i)]
		if did := h.Type(i) != history.Fail; u.count == 0 || did && !u.effective {
			u.f, u.first, u.effective = h.F(i), i, did
		}
		u.count++
	}
	return all
}

// harmless reports whether f is an operation of Jepsen or Maelstrom that touches no data.
func harmless(f string) bool {
	return slices.Contains([]string{"crash", "debug-topic-partitions", "topology"}, fold(f))
}

// hasArguments reports whether f is a known operation followed by more, such as "put x 1" or "get(x)".
func hasArguments(f string) bool {
	end := strings.IndexAny(f, " (")
	return end > 0 && slices.ContainsFunc(kinds(), func(k kind) bool { return k.own(f[:end]) != "" })
}

// named reports whether the caller asked to leave out the operation f.
func (j *job) named(f string) bool {
	return slices.ContainsFunc(j.IgnoreOps, func(name string) bool { return fold(name) == fold(f) })
}

// guessKind returns the kind of object that knows most of the operations. Among equals, it prefers
// the one with the most operations under their own names.
func (j *job) guessKind(h *history.History, all []usage) kind {
	all = slices.DeleteFunc(slices.Clone(all), func(u usage) bool { return j.named(u.f) })
	has := func(f string) bool { return slices.ContainsFunc(all, func(u usage) bool { return fold(u.f) == f }) }
	switch {
	case has("send") && has("poll") || has(Transactions) && hasMessages(h):
		return kindOf(log)
	case has(Transactions):
		return kindOf(Transactions)
	case len(all) == 1 && has("read") && balances(h, all[0].first) && (j.Initial == "" || j.total() != nil):
		return kindOf(bank)
	}
	var best kind
	most := []int{-1}
	for _, k := range kinds() {
		score := []int{0, 0, 0}
		for _, u := range all {
			own := k.own(u.f)
			if own != "" && u.effective {
				score[0]++
			}
			if own != "" {
				score[1]++
			}
			if own == fold(u.f) {
				score[2]++
			}
		}
		if slices.Compare(score, most) > 0 {
			best, most = k, score
		}
	}
	return best
}

// hasMessages reports whether the transactions of h send or poll messages.
func hasMessages(h *history.History) bool {
	x, err := h.Txns()
	return err == nil && len(x.Kind) > 0 && x.Kind[0] > history.KindRead
}

// balances reports whether the first successful read from operation i on returned several accounts
// with whole numbers.
func balances(h *history.History, i int) bool {
	for ; i < h.Len() && h.Type(i) != history.OK; i++ {
	}
	if i == h.Len() {
		return false
	}
	accounts, _ := h.Go(h.Out(i)).(map[string]any)
	for _, v := range accounts {
		if _, whole := v.(int64); !whole {
			return false
		}
	}
	return len(accounts) > 1
}

// listsWrites reports whether all writes are single values, all reads return lists, and one of these
// has a written value among others.
func listsWrites(h *history.History) bool {
	own := make([]string, len(h.Fs()))
	for id, f := range h.Fs() {
		own[id] = cmp.Or(kindOf(register).own(f), fold(f))
	}
	written := map[uint64]bool{}
	var lists [][]any
	for i := range h.Len() {
		list, isList := h.Go(h.Out(i)).([]any)
		_, writesList := h.Go(h.In(i)).([]any)
		switch f := own[h.FID(i)]; {
		case (f == "write" || f == "put") && !writesList:
			written[model.HashValue(h, h.In(i))] = true
		case f != "read" && f != "get":
			return false
		case h.Type(i) != history.OK || h.Out(i) == history.Nil:
		case !isList:
			return false
		default:
			lists = append(lists, list)
		}
	}
	return slices.ContainsFunc(lists, func(list []any) bool {
		if len(list) == 2 { // it could be a value and its version
			a, b := model.HashAny(list[0]), model.HashAny(list[1])
			return a != b && written[a] && written[b]
		}
		return len(list) > 2 && slices.ContainsFunc(list, func(v any) bool { return written[model.HashAny(v)] })
	})
}

// chooseModel sets the model. It returns v with that model's names of operations, and without the
// operations that the model lacks.
func (j *job) chooseModel(ctx context.Context, v view) (view, error) {
	all := usages(v.h)
	switch {
	case customModel(j.Model):
		j.kind = kind{levels: []string{linearizable}}
		return v, nil
	case j.guessed:
		j.kind = j.guessKind(v.h, all)
	default:
		j.kind = kindOf(j.Model.Name)
	}
	if j.guessed && (j.kind.name == register || j.kind.name == kv) && len(all) == 2 && listsWrites(v.h) {
		j.kind = kindOf(set)
		j.note("the reads return lists of the written values, so the object is a set")
	}
	if j.kind.name == set {
		j.kind.ops = slices.Clone(j.kind.ops) // all checks share the original
		j.kind.ops[0] += " write w put"
	}
	names, drop, err := j.sortOps(v.h, all)
	if err != nil {
		return v, err
	}
	if len(drop) > 0 {
		h := v.h
		v, err = j.rewrite(ctx, v, func(i int, e history.Event, add func(history.Event)) {
			if !drop[h.F(i)] {
				add(e)
			}
		})
		if err != nil {
			return v, err
		}
	}
	if v, err = j.rename(ctx, v, names); err != nil || !j.guessed {
		return v, err
	}
	return v, j.guessModel(v.h)
}

// sortOps returns the new names of the operations that need one, and the operations to leave out.
func (j *job) sortOps(h *history.History, all []usage) (names map[string]string, drop map[string]bool, err error) {
	names, drop = map[string]string{}, map[string]bool{}
	for _, u := range all {
		own, why := j.kind.own(u.f), ""
		if j.guessed && fold(u.f) == "pop" {
			return nil, nil, fmt.Errorf("%s: pop may be that of a stack, for which there is no model; for a queue, pass --model queue", when.Event(h, h.Index(u.first)))
		}
		switch {
		case j.named(u.f):
			why = "as --ignore-op says"
		case own != "":
			if own != u.f {
				names[u.f] = own
			}
			continue
		case harmless(u.f):
			why = "which touch no data"
		case !u.effective:
			why = "which all failed"
		case j.kind.name == Transactions:
			continue // the checker of transactions knows more of them, and refuses the others
		case j.guessed && hasArguments(u.f):
			return nil, nil, fmt.Errorf("%s: the operation %.64q seems to include its arguments; "+
				`give each part its own field, as in {"f":"put","key":"x","value":1}; `+
				"if it is only a name, pass --op or --ignore-op",
				when.Event(h, h.Index(u.first)), u.f)
		case j.guessed:
			return nil, nil, fmt.Errorf("%s: no model supports all of these operations: %s; "+
				"say what %s does, for example with --op %[3]s=write; `faultline list models` shows all operations; "+
				"if it changes no data, pass --ignore-op %[3]s", when.Event(h, h.Index(u.first)), strings.Join(h.Fs(), ", "), u.f)
		default:
			j.doubts = append(j.doubts, fmt.Sprintf("the %s model has no operation %q (%s); if it changes no data, pass --ignore-op %[2]s; "+
				"if it is another name of an operation, --op %[2]s=NAME",
				j.Model.Name, u.f, when.Event(h, h.Index(u.first))))
		}
		drop[u.f] = true
		if j.dropped += u.count; why != "" {
			j.note("ignored the operations %q (%d, the first at %s), %s", u.f, u.count, when.Event(h, h.Index(u.first)), why)
		}
	}
	return names, drop, nil
}

// guessModel chooses among the models of the kind. The operations of h have the kind's own names.
func (j *job) guessModel(h *history.History) (err error) {
	switch j.kind.name {
	case register, mutex, kv, set, counter:
		if j.kind.name == counter && !slices.Contains(h.Fs(), "read") { // only the names tell it from a set
			j.Model = model.Counter()
			return nil
		}
		if j.Model, err = model.Guess(h); err != nil {
			return err
		}
		// In Jepsen's text logs, a failed compare-and-set proves that the register had another value.
		if j.Model.Name == "cas-register" && j.Format == "jepsen-log" {
			j.Model = model.ExcludingRegister()
		}
		j.kind = kindOf(j.Model.Name)
	case queue:
		j.Model = model.Queue()
	default:
		j.Model = model.Spec{Name: j.kind.name}
	}
	return nil
}

// rename gives the operations of v other names.
func (j *job) rename(ctx context.Context, v view, names map[string]string) (view, error) {
	var said []string
	for _, f := range slices.Sorted(maps.Keys(names)) {
		if fold(f) != names[f] && fold(f) != broadcast {
			said = append(said, f+" as "+names[f])
		}
	}
	if len(said) > 0 {
		j.note("read the operations %s", strings.Join(said, ", "))
	}
	h := v.h
	switch {
	case len(names) == 0:
		return v, nil
	case j.kind.name != counter && j.kind.name != Transactions && j.kind.name != log && names["set"] == "" && names["poll"] == "":
		v.h = h.Renamed(names)
		return v, nil
	}
	expires := -1
	v, err := j.rewrite(ctx, v, func(i int, e history.Event, add func(history.Event)) {
		if own := names[e.F]; own != "" {
			if entry, ok := cacheEntry(h, e.F, e.Value); ok {
				if e.Value = entry["v"]; len(entry) > 1 {
					expires = i
				}
			} else if own == "add" && j.kind.name == counter {
				e.Value = amount(fold(e.F), h.Go(h.In(i)))
			}
			e.F = own
		}
		add(e)
	})
	if expires >= 0 {
		err = fmt.Errorf("%s: the value has a time to live, and only a run records what its system promises about that; check the run's folder", when.Event(h, h.Index(expires)))
	}
	return v, err
}

// cacheEntry returns the value of a set in faultline's cache workload: v, and possibly ttl_ns.
func cacheEntry(h *history.History, f string, value any) (map[string]any, bool) {
	m, _ := value.(map[string]any)
	_, ttl := m["ttl_ns"]
	_, v := m["v"]
	return m, f == "set" && v && (ttl || len(m) == 1 && h.Format() == "faultline")
}

// amount returns what an operation such as increment or decrement adds to a counter.
func amount(f string, value any) any {
	if value == nil && f != "add" {
		value = int64(1)
	}
	if n, ok := value.(int64); ok && strings.Contains(f, "dec") {
		return -n
	}
	return value
}

// sameEnds reports whether two names have the same first and last letter. It spares most comparisons a new string.
func sameEnds(a, b string) bool {
	return a != "" && b != "" && a[0] == b[0] && a[len(a)-1] == b[len(b)-1]
}
