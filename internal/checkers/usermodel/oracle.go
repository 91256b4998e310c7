package usermodel

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/facts/declared"
)

const (
	// stepTimeout is how long the program may take for one list of steps. A step usually needs microseconds.
	stepTimeout = 10 * time.Second
	// batchBytes limits a list of questions, so that its answer fits into a line even if the states grow.
	batchBytes = 128 << 10
	// stepBytes is about what a remembered step needs. A state's text counts stateCopies times, since the program
	// keeps the state too.
	stepBytes, stateCopies = 150, 8
	// repeatedSteps is how many steps the program must compute a second time.
	repeatedSteps = 1000
)

var errMemory = errors.New("the memory limit was reached")

// A question asks what an operation does in a state.
type question struct {
	state model.State
	op    *operation
}

// An operation stands for all operations of a history with the same name, argument and result.
type operation struct {
	// text has these as the elements of a JSON list. The result is missing if the outcome is unknown.
	text []byte
	// result is nil if the outcome is unknown.
	result []byte
}

// A step is the model's answer to a question. Its other fields are valid once done is closed.
type step struct {
	question

	done  chan struct{}
	next  model.State
	right string // the right result, as JSON
	legal bool
}

// An oracle performs the steps of the program's model, and remembers each. Many searches use it at once, so that one
// line can carry the questions of all of them.
type oracle struct {
	declared.Declaration

	process declared.Process
	h       *history.History
	bytes   int64 // for the oracle and the searches together

	mu       sync.Mutex
	ops      map[[3]history.Value]*operation
	states   []string // as JSON
	stateIDs map[string]model.State
	steps    map[question]*step
	answered []*step
	pending  []*step
	batch    chan struct{} // is closed when the pending steps are done
	used     int64
	err      error

	wake chan struct{}
}

func newOracle(p declared.Process, d declared.Declaration, h *history.History, bytes int64) *oracle {
	if bytes <= 0 {
		bytes = math.MaxInt64
	}
	o := &oracle{
		Declaration: d, process: p, h: h, bytes: bytes,
		ops: map[[3]history.Value]*operation{}, stateIDs: map[string]model.State{}, steps: map[question]*step{},
		batch: make(chan struct{}), wake: make(chan struct{}, 1),
	}
	if len(d.Initial) == 0 {
		d.Initial = json.RawMessage("null")
	}
	o.stateOf(d.Initial) // the state 0
	return o
}

// stateOf returns the number of a state. The caller must hold o.mu.
func (o *oracle) stateOf(text []byte) model.State {
	id, known := o.stateIDs[string(text)]
	if !known {
		id = model.State(len(o.states))
		o.states = append(o.states, string(text))
		o.stateIDs[o.states[id]] = id
		o.used += stateCopies * int64(len(text))
	}
	return id
}

// describe returns a state for people. A helper may send its language's own notation as a string.
func (o *oracle) describe(s model.State) string {
	o.mu.Lock()
	text := o.states[s]
	o.mu.Unlock()
	_ = json.Unmarshal([]byte(text), &text) // changes only a string
	return text
}

// operation returns operation i of the history.
func (o *oracle) operation(i int) *operation {
	h := o.h
	id := [3]history.Value{history.Value(h.FID(i)), h.In(i), history.None}
	if h.Type(i) == history.OK {
		id[2] = h.Out(i)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	op := o.ops[id]
	if op == nil {
		op = &operation{text: appendJSON(append(appendJSON(nil, h.F(i)), ','), h.Go(h.In(i)))}
		if h.Type(i) == history.OK {
			op.text = append(op.text, ',')
			start := len(op.text)
			op.text = appendJSON(op.text, h.Go(h.Out(i)))
			op.result = op.text[start:]
		}
		o.ops[id] = op
	}
	return op
}

func appendJSON(to []byte, value any) []byte {
	if n, ok := value.(int64); ok {
		return strconv.AppendInt(to, n, 10)
	}
	text, err := json.Marshal(value)
	if err != nil { // only a float that is no number
		text, _ = json.Marshal(fmt.Sprint(value))
	}
	return append(to, text...)
}

// step returns what an operation does in a state. After an error, no step is legal.
func (o *oracle) step(s model.State, op *operation) *step {
	q := question{s, op}
	o.mu.Lock()
	found := o.steps[q]
	if found == nil && o.err != nil {
		o.mu.Unlock()
		return &step{}
	}
	if found == nil {
		found = &step{question: q, done: o.batch}
		o.steps[q], o.pending = found, append(o.pending, found)
		select {
		case o.wake <- struct{}{}:
		default:
		}
	}
	o.mu.Unlock()
	<-found.done
	return found
}

// serve answers the pending steps until stop is closed. After an error it calls cancel, which ends the searches.
func (o *oracle) serve(ctx context.Context, stop <-chan struct{}, cancel func()) {
	for {
		select {
		case <-stop:
			return
		case <-o.wake:
		}
		o.mu.Lock()
		steps, done, err := o.pending, o.batch, o.err
		o.pending, o.batch = nil, make(chan struct{})
		o.mu.Unlock()
		if err == nil {
			err = o.ask(ctx, steps)
		}
		o.mu.Lock()
		o.used += stepBytes * int64(len(steps))
		if err == nil {
			o.answered = append(o.answered, steps...)
		}
		if err == nil && o.used > o.bytes/2 {
			err = errMemory
		}
		o.err = err
		o.mu.Unlock()
		if err != nil {
			cancel() // before any search takes a step without an answer for an illegal one
		}
		close(done)
	}
}

// ask lets the program compute some steps.
func (o *oracle) ask(ctx context.Context, steps []*step) error {
	for len(steps) > 0 {
		list, count := o.questions(steps)
		answers, err := o.call(ctx, list)
		if err != nil {
			return err
		}
		if len(answers) != count {
			return fmt.Errorf("the model has answered %d of %d steps; expected a next state and a result for each",
				len(answers), count)
		}
		o.mu.Lock()
		for i, s := range steps[:count] {
			s.next, s.right = o.stateOf(answers[i][0]), string(answers[i][1])
			s.legal = s.op.result == nil || isSame(answers[i][1], s.op.result)
		}
		o.mu.Unlock()
		steps = steps[count:]
	}
	return nil
}

// questions returns the JSON for the first of some steps, and their number.
func (o *oracle) questions(steps []*step) (list []byte, count int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	list = []byte{'['}
	for ; count < len(steps) && len(list) < batchBytes; count++ {
		list = append(append(list, '['), o.states[steps[count].state]...)
		list = append(append(append(list, ','), steps[count].op.text...), ']', ',')
	}
	list[len(list)-1] = ']'
	return list, count
}

func (o *oracle) call(ctx context.Context, questions []byte) (answers [][2]json.RawMessage, _ error) {
	limited, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	text, err := o.process.Call(limited, declared.CallStep, json.RawMessage(questions))
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case limited.Err() != nil:
		return nil, fmt.Errorf("the model has not answered within %v; does it hang in one of these steps? %.200s",
			stepTimeout, questions)
	case err != nil:
		return nil, fmt.Errorf("the model has failed: %w", err)
	}
	isShort := func(answer [2]json.RawMessage) bool { return answer[1] == nil }
	if json.Unmarshal(text, &answers) != nil || slices.ContainsFunc(answers, isShort) {
		return nil, fmt.Errorf("the model has answered %.100s; expected a next state and a result for each step", text)
	}
	return answers, nil
}

// isSame reports whether the model's result means the same as one that appendJSON has written.
func isSame(models, recorded []byte) bool {
	if bytes.Equal(models, recorded) {
		return true
	}
	if len(models) < len("9223372036854775807") && len(bytes.Trim(models, "0123456789")) == 0 {
		return false // a small integer has only one spelling
	}
	value, err := declared.Value(models)
	return err == nil && bytes.Equal(appendJSON(nil, value), recorded)
}

// verify asks for some steps again, in the opposite order. They include all of `needed`. No search may be in progress.
func (o *oracle) verify(ctx context.Context, needed []*step) error {
	earlier := slices.Clone(needed)
	count := min(len(o.answered), repeatedSteps)
	for i := range count {
		earlier = append(earlier, o.answered[i*len(o.answered)/count])
	}
	slices.Reverse(earlier)
	again := make([]*step, len(earlier))
	for i, s := range earlier {
		again[i] = &step{question: s.question}
	}
	if err := o.ask(ctx, again); err != nil {
		return err
	}
	for i, s := range earlier {
		if now := again[i]; now.next != s.next || now.legal != s.legal {
			return fmt.Errorf("the model is not deterministic: in the state %.80s, the step [%.80s] gave the state %.80s "+
				"and the result %.80s, and later %.80s and %.80s; let it depend only on its parameters",
				o.describe(s.state), s.op.text, o.describe(s.next), s.right, o.describe(now.next), now.right)
		}
	}
	return nil
}
