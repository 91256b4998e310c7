package history

import (
	"errors"
	"maps"
	"slices"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// Message is a message in a log, as a send or a poll returned it.
type Message struct {
	Key    int32 // the partition, as an index in Txns.Keys
	Offset Value // Nil if unknown
	Value  Value
}

// message is a Message whose key has no index yet.
type message struct {
	key           string
	offset, value Value
}

// hasMops reports whether the value of operations of kind f is a list of micro-operations.
func hasMops(f string) bool { return f == "txn" || f == MopSend || f == MopPoll }

var errMessage = errors.New(`expected messages such as {"k0":[[0,17],[1,18]]}, where each pair is [offset,value]`)

// addMessages appends a send or poll to the micro-operations.
func (s *steps) addMessages(m Mop) error {
	kind, v, known := KindSend, Nil, len(s.messages)
	var err error
	switch x := m.Value.(type) {
	case []any: // a send that has returned
		err = s.message(m.Key, x)
	case map[string]any: // a poll that has returned
		for _, k := range slices.Sorted(maps.Keys(x)) {
			list, ok := x[k].([]any)
			if !ok {
				return errMessage
			}
			for _, e := range list {
				pair, _ := e.([]any)
				if err = s.message(k, pair); err != nil {
					return err
				}
			}
		}
	default:
		if m.F == MopSend {
			v, err = s.of.integer(x)
		} else if x != nil {
			err = errMessage
		}
	}
	if m.F == MopPoll {
		kind = KindPoll
	}
	if _, isMap := m.Value.(map[string]any); isMap != (m.F == MopPoll && m.Value != nil) {
		err = errMessage
	}
	if n := len(s.messages) - known; n > 0 || kind == KindPoll && m.Value != nil {
		v = Value(n<<2 | tagOther)
	}
	s.kind, s.key, s.value = append(s.kind, kind), append(s.key, m.Key), append(s.value, v)
	return err
}

func (s *steps) message(key string, pair []any) error {
	if len(pair) != 2 {
		return errMessage
	}
	offset, ok := smallInteger(pair[0])
	if !ok && pair[0] != nil {
		return errMessage
	}
	v, err := s.of.integer(pair[1])
	s.messages = append(s.messages, message{key, offset, v})
	return err
}

// sent returns the value of a micro-operation, given its entry v in steps.value. It consumes the
// micro-operation's messages from the front of the slice and returns the rest.
func sent(kind MopKind, v Value, messages []message) (Value, []message) {
	if kind < KindSend || v&3 != tagOther {
		return v, messages
	}
	n := v >> 2
	if kind == KindSend {
		v = messages[0].value
	}
	return v, messages[n:]
}

// recordedMessages returns a completed send or poll in its Event.Value form, such as ["send", "k0",
// [3, 17]].
func (s *steps) recordedMessages(kind MopKind, key string, of []message) []any {
	pair := func(m message) []any {
		v := s.of.original(m.value)
		if offset, known := m.offset.IsInt(); known {
			return []any{offset, v}
		}
		return []any{nil, v}
	}
	if kind == KindSend {
		return []any{MopSend, key, pair(of[0])}
	}
	all := map[string]any{}
	for _, m := range of {
		list, _ := all[m.key].([]any)
		all[m.key] = append(list, pair(m))
	}
	return []any{MopPoll, all}
}

// exact reports whether m, which was parsed from x, converts back to x without loss.
func exact(x []any, m Mop) bool {
	if m.F != MopPoll {
		return len(x) == 3 && x[0] == m.F && x[1] == m.Key
	}
	all, _ := m.Value.(map[string]any)
	for _, list := range all {
		if l, _ := list.([]any); len(l) == 0 {
			return false
		}
	}
	return x[0] == m.F && (len(x) == 1) == (m.Value == nil)
}

// keepMessages stores the messages returned by the micro-operation in the given row.
func (c *txnColumns) keepMessages(row int, of []message) {
	c.List[row], c.Length[row] = int32(len(c.Messages)), int32(len(of)) //nolint:gosec // bounded by memory
	if c.Kind[row] == KindPoll {
		c.Value[row] = Nil
	}
	key := int32(-1)
	for i, m := range of {
		if i == 0 || m.key != of[i-1].key {
			key = c.keyOf(m.key)
		}
		c.Messages = append(c.Messages, Message{key, m.offset, m.value})
	}
}

// messages returns the messages of the micro-operation in the given row.
func (c *txnColumns) messages(row int32) []message {
	from := c.List[row]
	all := make([]message, c.Length[row])
	for i, m := range c.Messages[from : from+c.Length[row]] {
		all[i] = message{c.Keys[m.Key], m.Offset, m.Value}
	}
	return all
}

// messages reads the result of a completed send or poll, up to its closing bracket.
func (d *decoder) messages(kind MopKind, key string) bool {
	if kind == KindSend {
		return d.message(key)
	}
	if !d.take('{') {
		return false
	}
	for last, first := "", true; !d.take('}'); first = false {
		if !first && !d.take(',') {
			return false
		}
		var k string
		if !d.readString(&k) || !first && k <= last || !d.skip(":[") {
			return false // AppendJSON sorts the keys, so the line was written by something else
		}
		for last = k; ; {
			if !d.message(k) {
				return false
			}
			if d.take(']') {
				break
			}
			if !d.take(',') {
				return false
			}
		}
	}
	return true
}

func (d *decoder) message(key string) bool {
	if !d.take('[') {
		return false
	}
	offset := Nil
	if !d.skip("null") {
		n, ok := d.int()
		if offset = Int(n); !ok {
			return false
		}
	}
	if !d.take(',') {
		return false
	}
	v, ok := d.int()
	d.txns.all.messages = append(d.txns.all.messages, message{key, offset, Int(v)})
	return ok && d.take(']') && len(d.txns.all.messages) <= syntax.MaxValues
}
