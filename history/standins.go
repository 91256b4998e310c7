package history

import (
	"errors"
	"strconv"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// Checkers of transactions only compare values, so Txns holds integers alone. Any other value gets a
// stand-in: one of the lowest integers that a Value holds. These integers get stand-ins too.
const (
	firstStandIn = -1 << 60
	lastStandIn  = firstStandIn + 1<<40
)

// oneValue is a list that is the value of a register, and not the contents of a list.
type oneValue []any

var (
	errNullWritten    = errors.New("a transaction cannot write null, since a read of a missing key returns it")
	errListInRegister = errors.New("a register of a transaction holds a list")
)

// smallInteger returns v if it is an integer that stands for itself.
func smallInteger(v any) (Value, bool) {
	if f, ok := v.(float64); ok {
		v = syntax.Integral(f)
	}
	n, ok := v.(int64)
	if i, isInt := v.(int); isInt {
		n, ok = int64(i), true
	}
	if !ok || n<<2>>2 != n || n <= lastStandIn {
		return Nil, false
	}
	return Int(n), true
}

// integer returns the integer that is v or stands for it.
func (c *txnColumns) integer(v any) (Value, error) {
	if n, ok := smallInteger(v); ok {
		return n, nil
	}
	if list, ok := v.(oneValue); ok {
		v = []any(list)
	}
	if v == nil {
		return None, errNullWritten
	}
	text, err := syntax.AppendValue(make([]byte, 0, 64), v, 0)
	if err != nil {
		return None, err
	}
	n, ok := c.standIns[string(text)]
	if !ok {
		if c.standIns == nil {
			c.standIns = map[string]Value{}
		}
		n = Int(firstStandIn + int64(len(c.originals)))
		c.standIns[string(text)], c.originals = n, append(c.originals, v)
		c.held += footprint(text)
	}
	return n, nil
}

// original returns the value for which the integer v stands. c may be nil.
func (c *txnColumns) original(v Value) any {
	n, _ := v.IsInt()
	if c == nil || n > lastStandIn {
		return n
	}
	return c.originals[n-firstStandIn]
}

// Text returns a value of t as the history spells it. A transaction may contain any value. In t,
// each value that is not an integer of up to 60 bits is replaced by an integer that stands for it.
func (t *Txns) Text(v Value) string {
	n, ok := v.IsInt()
	if !ok {
		return "null"
	}
	if n-firstStandIn >= int64(len(t.originals)) {
		return strconv.FormatInt(n, 10)
	}
	return syntax.Spell(t.originals[n-firstStandIn])
}

// registersWithLists returns the keys to which a transaction writes a list with w.
func (h *History) registersWithLists() map[string]bool {
	keys := map[string]bool{}
	for i := range h.Len() {
		for _, v := range []Value{h.in[i], h.out[i]} {
			if _, _, stored := v.txn(); stored || !hasMops(h.F(i)) {
				continue
			}
			mops, _ := MopsOf(h.Go(v)) // Txns reports the error
			for _, m := range mops {
				if _, list := m.Value.([]any); list && m.F == MopWrite {
					keys[m.Key] = true
				}
			}
		}
	}
	return keys
}
