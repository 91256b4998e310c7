package history

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// keyNames assigns string names to keys, which can be any value. Keys that look alike, such as 1 and
// "1", get different names.
type keyNames struct {
	owners map[string]owner  // by name
	others map[string]string // the names of the keys that are in no owner, by their JSON
	recent []integerKey      // a cache, which only files with integer keys need
	text   []byte
}

type integerKey struct {
	n    int64
	name string
}

// owner is the key that has a name. A string or an integer is spelled like the name.
type owner struct {
	name string
	kind syntax.Kind // String, Int, or Null for any other key
}

// keyAt returns the name of the key at a node, or "" for node 0.
func (l *loader) keyAt(t *syntax.Tape, at int) string {
	switch n := &t.Nodes[at]; {
	case at == 0:
		return ""
	case n.Kind == syntax.Int:
		return l.keys.ofInt(l, n.N)
	case l.isFractionInCSV(t, at): // the releases 1.1 and 1.10 are different keys
		return l.keys.of(l, string(t.Text(at)))
	case t.IsText(at):
		if o := l.keys.owners[string(t.Text(at))]; o.kind == syntax.String && !l.fields.Latin {
			return o.name
		}
	}
	return l.keys.of(l, l.fields.Plain(at))
}

// stepKey returns the name of the key of a micro-operation.
func (l *loader) stepKey(t *syntax.Tape, at int, group string) string {
	if group == "" || at == 0 {
		return l.keyAt(t, at)
	}
	return l.keys.inGroup(l, group, l.keyAt(t, at))
}

func (k *keyNames) ofInt(l *loader, n int64) string {
	const slots = 1 << 10
	if k.recent == nil {
		k.recent = make([]integerKey, slots)
	}
	slot := &k.recent[n&(slots-1)]
	if slot.n != n || slot.name == "" {
		k.text = strconv.AppendInt(k.text[:0], n, 10)
		o := k.owners[string(k.text)]
		if slot.n, slot.name = n, o.name; o.kind != syntax.Int {
			slot.name = k.name(l, string(k.text), string(k.text), syntax.Int)
		}
	}
	return slot.name
}

// of returns the name of a key. A nil key has the name "".
func (k *keyNames) of(l *loader, key any) string {
	switch key := key.(type) {
	case nil:
		return ""
	case int64:
		return k.ofInt(l, key)
	case string:
		return k.name(l, key, "", syntax.String)
	}
	text, _ := syntax.AppendValue(nil, key, 0) // the loader makes only values that appendValue accepts
	return k.name(l, fmt.Sprint(key), string(text), syntax.Null)
}

// inGroup returns the name of a key of one of several independent tests.
func (k *keyNames) inGroup(l *loader, group, key string) string {
	if group == "" {
		return key
	}
	k.text = append(append(append(append(k.text[:0], '('), group...), 0), key...)
	if name, ok := k.others[string(k.text)]; ok {
		return name
	}
	return k.name(l, "["+group+" "+key+"]", string(k.text), syntax.Null)
}

// name returns the name of the key with the given identity, which is its JSON, or "" for a string. A
// new key gets the name want if that is free.
func (k *keyNames) name(l *loader, want, identity string, kind syntax.Kind) string {
	if k.owners == nil {
		k.owners, k.others = map[string]owner{}, map[string]string{}
		if l.plain { // the keys of those lines are strings
			for _, name := range slices.Concat(l.h.keys.names, l.h.txns.keys.names) {
				k.owners[name] = owner{name, syntax.String}
			}
		}
	}
	o, taken := k.owners[want]
	if taken && o.kind == kind && kind != syntax.Null {
		return want
	}
	if !taken && kind != syntax.Null {
		k.owners[want] = owner{want, kind}
		l.held += 64
		return want
	}
	if identity == "" {
		identity = string(syntax.AppendString(nil, want))
	}
	if name, ok := k.others[identity]; ok {
		return name
	}
	if taken && identity[0] != '(' {
		want = identity
	}
	for k.owners[want].name != "" {
		want += "'"
	}
	k.owners[want], k.others[identity] = owner{want, syntax.Null}, want
	l.held += 128 + int64(len(identity))
	return want
}
