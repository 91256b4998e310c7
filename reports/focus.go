package reports

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker/durability"
	"github.com/faultline-dev/faultline/checker/elections"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/sessions"
	"github.com/faultline-dev/faultline/checker/sets"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// focus puts into words those results of a witness that are long lists or short codes. Of a list, it
// keeps what concerns the witness's other operations.
func (w *witness) focus() {
	originals := slices.Clone(w.spans)
	for i := range w.spans {
		o := &w.spans[i].Operation
		out, _ := o.Out.(map[string]any)
		switch {
		case len(w.anomaly.Excerpts) > 0: // the checker has chosen the words
		case w.who.Clients > 0 && slices.Contains([]string{locks.Acquire, locks.Update, locks.Release}, o.F):
			o.In, o.Out = lockFields(o.In, out), lockFields(o.Out, nil)
		case mopsOf(*o) != nil:
			w.focusTransaction(o, originals)
		case o.Type != history.OK:
		case o.F == sessions.List:
			entries, _ := out["entries"].(map[string]any)
			text := w.members(o.Key, sessions.Create, len(entries), "entry", func(v any) bool { _, ok := entries[value(v)]; return ok })
			o.Out = excerpt(text + ", at version " + value(out["version"]))
		case o.F == durability.Read && out[durability.Boot] != nil:
			elements, _ := out[durability.Elements].([]any)
			text := w.members(o.Key, durability.Append, len(elements), "element", func(v any) bool {
				n, ok := v.(int64)
				return ok && slices.Contains(elements, any(n))
			})
			o.Out = excerpt(text + ", boot " + value(out[durability.Boot]))
		case o.F == sets.Read:
			o.Out = w.elements(*o)
		case o.F == elections.List:
			o.Out = excerpt(candidateWords(out))
		}
	}
}

// lockFields returns the value of an operation on a lock without the owner, which the client's name stands for,
// without the client's own bookkeeping, and without what the operation's result says again.
func lockFields(v any, result map[string]any) any {
	fields, ok := v.(map[string]any)
	if !ok {
		return v
	}
	fields = maps.Clone(fields)
	maps.DeleteFunc(fields, func(name string, value any) bool {
		switch name {
		case "token":
			return value == nil || value == int64(0)
		case "write":
			return result["wrote"] != nil
		case "ttl_ns":
			return result["lease_ns"] != nil || fields["lease_ns"] != nil
		}
		return slices.Contains([]string{"owner", "until_ns", "lost_ns", "resumed_ns"}, name)
	})
	return fields
}

// members says which of the things that the witness's operations of kind f have added to a key are
// among the n in a list: "has 16, lacks 17".
func (w *witness) members(key, f string, n int, noun string, contains func(any) bool) string {
	var parts []string
	for _, s := range w.spans {
		added := s.In
		if fields, ok := added.(map[string]any); ok {
			added = fields[noun]
		}
		if s.F == f && s.Key == key {
			parts = append(parts, map[bool]string{true: "has ", false: "lacks "}[contains(added)]+value(added))
		}
	}
	if len(parts) == 0 {
		return phrase.Plural(n, noun)
	}
	return strings.Join(parts, ", ")
}

// elements says whether the read of a set has the element that the witness adds: "4 elements; 6 is missing".
func (w *witness) elements(read history.Operation) any {
	all, ok := read.Out.([]any)
	i := slices.IndexFunc(w.spans, func(s span) bool { return s.F == sets.Add && s.Key == read.Key })
	if !ok || i < 0 || w.anomaly.Name == sets.Duplicated {
		return read.Out
	}
	added, relation := compact(w.spans[i].In), "is missing"
	has := func(list any) bool {
		elements, _ := list.([]any)
		return slices.ContainsFunc(elements, func(v any) bool { return compact(v) == added })
	}
	if w.anomaly.Checker == "batch" { // a read returns one list for each table that a batch writes
		lacking := slices.DeleteFunc(slices.Clone(all), has)
		return excerpt(fmt.Sprintf("%s is in %d of %d tables", value(w.spans[i].In), len(all)-len(lacking), len(all)))
	}
	if has(all) {
		relation = "is among them"
	}
	return excerpt(fmt.Sprintf("%s; %s %s", phrase.Plural(len(all), "element"), value(w.spans[i].In), relation))
}

// candidateWords lists the candidates of an election: "c6 in term 8, c2 in term 9".
func candidateWords(out map[string]any) string {
	terms, _ := out["terms"].([]any)
	who, _ := out["who"].([]any)
	var parts []string
	for i := range min(len(terms), len(who), maxFields) {
		parts = append(parts, fmt.Sprintf("%s in term %s", value(who[i]), value(terms[i])))
	}
	if len(parts) == 0 {
		return "no candidates"
	}
	return strings.Join(parts, ", ")
}
