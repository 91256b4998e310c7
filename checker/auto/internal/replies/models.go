package replies

import (
	"encoding/json"
	"strconv"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
)

// The models in this file expect the result of an update to be [meaning, reply], or null.

// refused is the meaning for a conditional update whose condition did not hold.
const refused = "refused"

func replyOf(result any) (meaning string, reply any) {
	if pair, _ := result.([]any); len(pair) == 2 {
		meaning, _ = pair[0].(string)
		return meaning, pair[1]
	}
	return "", nil
}

// encode returns a text that is equal for equal values. A missing value is the empty string, and the
// texts of strings can be appended to each other.
func encode(v any) string {
	if text, isText := v.(string); isText || v == nil {
		return text
	}
	if n, isNumber := v.(int64); isNumber { // most values are, and this is much faster
		return "\xff" + strconv.FormatInt(n, 10)
	}
	text, _ := json.Marshal(v) //nolint:errchkjson // the values of a history can be encoded
	return "\xff" + string(text)
}

// sequential is like model.New, and tells the search which operations only read.
func sequential[S comparable](initial S, step func(S, history.Operation) (S, bool)) model.Spec {
	spec := model.New("replies", initial, step)
	plain := spec.New
	spec.New = func(h *history.History) model.Machine { return withReads{plain(h), h} }
	return spec
}

type withReads struct {
	model.Machine

	h *history.History
}

func (m withReads) Decode(i int) (model.Op, model.Effect, error) {
	op, effect, err := m.Machine.Decode(i)
	meaning, _ := replyOf(m.h.Go(m.h.Out(i)))
	op.Pure = m.h.F(i) == "read" || m.h.F(i) == "get" || meaning == refused
	if op.Pure && effect == model.May {
		effect = model.Drop
	}
	return op, effect, err
}

func (s *Subject) replyModel() model.Spec {
	if s.Data == Counter {
		initial, _ := s.Initial.(int64)
		return sequential(initial, stepCounter)
	}
	if s.Data == Set {
		return model.Spec{Name: "replies", New: func(h *history.History) model.Machine {
			return answeringSet{model.Set().New(h), h}
		}}
	}
	return sequential(encode(s.Initial), stepRegister)
}

func stepCounter(sum int64, op history.Operation) (int64, bool) {
	if op.F == "read" {
		n, _ := op.Out.(int64)
		return sum, n == sum
	}
	amount, _ := op.In.(int64)
	meaning, reply := replyOf(op.Out)
	return sum + amount, meaning == "" || meaning == New && reply == sum+amount || meaning == Previous && reply == sum
}

func stepRegister(value string, op history.Operation) (next string, ok bool) {
	meaning, reply := replyOf(op.Out)
	switch op.F {
	case "read", "get":
		return value, value == encode(op.Out)
	case "cas":
		pair, _ := op.In.([]any) // the model's checker has refused other arguments
		if meaning == refused {
			return value, value != encode(pair[0])
		}
		return encode(pair[1]), value == encode(pair[0])
	case "append":
		next = value + encode(op.In)
	case "write", "put":
		next = encode(op.In)
	}
	switch meaning {
	case Previous:
		return next, value == encode(reply)
	case New:
		return next, next == encode(reply)
	case Changed:
		return next, isYes(reply) == (next != value)
	}
	return next, true
}

// answeringSet is a set whose add and remove may say in Op.B whether they changed it.
type answeringSet struct {
	model.Machine

	h *history.History
}

func (m answeringSet) Decode(i int) (model.Op, model.Effect, error) {
	op, effect, err := m.Machine.Decode(i)
	if meaning, reply := replyOf(m.h.Go(m.h.Out(i))); meaning == Changed && !op.Pure {
		op.B = history.False
		if isYes(reply) {
			op.B = history.True
		}
	}
	return op, effect, err
}

func (m answeringSet) Step(s model.State, op model.Op) (model.State, bool) {
	next, ok := m.Machine.Step(s, op)
	return next, ok && (op.Pure || op.B == history.Nil || (op.B == history.True) == (next != s))
}
