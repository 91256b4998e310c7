package usermodel

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/checker/porcupine/orders"
	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
)

const (
	// lineSteps is the most steps in one line. With more, a search that needs one step would wait long for the others.
	lineSteps = 4096
	// lineTime is how long a line should take. A slow model gets fewer steps at once.
	lineTime = sliceTime / 4
	// stepBytes is about what a remembered step needs.
	stepBytes = 48
	// repeatedSteps is how many steps the program must compute a second time, for at most repeatTime.
	repeatedSteps, repeatTime = 1000, 2 * time.Second
)

// A request has the questions of one search that the program has yet to answer.
type request struct {
	questions []question
	// answers is set before the request is sent to done. After an error, it is shorter than questions.
	answers []step
	done    chan *request
	// resume continues the search if that is a coroutine, and reports whether it waits again.
	resume func() (struct{}, bool)
}

// An oracle performs the steps of the program's model, and remembers each. Many searches use it at once, so that one
// line can carry the questions of all of them.
type oracle struct {
	declared.Declaration

	h     *history.History
	bytes int64 // for the oracle and the searches together
	// stop ends the searches, before any of them takes a step without an answer for an illegal one.
	stop      func()
	opNumbers map[string]int32
	// quoted has the JSON with which the text of each name's operations begins, and text is the buffer for the next one.
	quoted map[string][]byte
	text   []byte

	// Only the goroutine that has put a token into turn may use the program and lineLength.
	turn       chan struct{}
	program    *program
	lineLength int

	mu      sync.Mutex
	steps   memo
	pending []*request
	// searches counts the keys that are being searched.
	searches int
	// writers has the declared reads that have changed a state.
	writers map[string]bool
	// hasStates is set once a step has left the first state.
	hasStates bool
	err       error
}

func newOracle(p *program, d declared.Declaration, h *history.History, bytes int64, stop func()) *oracle {
	if bytes <= 0 {
		bytes = math.MaxInt64
	}
	return &oracle{
		Declaration: d, h: h, bytes: bytes, stop: stop, opNumbers: map[string]int32{}, quoted: map[string][]byte{},
		turn: make(chan struct{}, 1), program: p, lineLength: 1, steps: newMemo(), writers: map[string]bool{},
	}
}

// operation returns the number of operation i of the history. No search may be in progress.
func (o *oracle) operation(i int) int32 {
	h := o.h
	f := h.F(i)
	if o.quoted[f] == nil {
		o.quoted[f] = append(appendJSON(nil, f), ',')
	}
	o.text = appendJSON(append(o.text[:0], o.quoted[f]...), h.Go(h.In(i)))
	resultAt := len(o.text) + 1
	if h.Type(i) == history.OK {
		o.text = appendJSON(append(o.text, ','), h.Go(h.Out(i)))
	}
	if n, known := o.opNumbers[string(o.text)]; known {
		return n
	}
	op := operation{f: f, text: slices.Clone(o.text)}
	if h.Type(i) == history.OK {
		op.result = op.text[resultAt:]
	}
	n := int32(len(o.program.ops)) //nolint:gosec // a history has fewer than 2^31 operations
	o.opNumbers[string(op.text)] = n
	o.program.ops = append(o.program.ops, op)
	return n
}

// await implements waiter.
func (o *oracle) await(missing []question) step {
	r := &request{questions: missing, done: make(chan *request, 1)}
	o.submit(r)
	for {
		select {
		case <-r.done:
			return r.first()
		case o.turn <- struct{}{}:
			o.serve()
			<-o.turn
		}
	}
}

func (o *oracle) submit(r *request) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.pending = append(o.pending, r)
}

// serveAll lets the program answer until no request is pending.
func (o *oracle) serveAll() {
	for served := 1; served > 0; {
		o.turn <- struct{}{}
		served = o.serve()
		<-o.turn
	}
}

// first returns the answer to the first question. After an error, no new step is legal.
func (r *request) first() step {
	if len(r.answers) == 0 {
		return illegal
	}
	return r.answers[0]
}

// recall returns the answer to a question if it is known. Otherwise it returns the questions for the program: this one,
// and the upcoming ones that are not known either, since a wait costs as much as dozens of steps.
func (o *oracle) recall(q question, ops []int32, upcoming orders.Upcoming) (_ step, missing []question) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if answer, known := o.steps.get(q); known {
		return answer, nil
	}
	const usualQuestions = 8
	missing = append(make([]question, 0, usualQuestions), q)
	if upcoming == nil {
		return illegal, missing
	}
	for state, call := range upcoming {
		other := questionOf(state, ops[call])
		if _, known := o.steps.get(other); !known && other != q {
			missing = append(missing, other)
		}
		if len(missing) == lineSteps {
			break
		}
	}
	slices.SortFunc(missing[1:], func(a, b question) int { return cmp.Or(cmp.Compare(a.state, b.state), cmp.Compare(a.op, b.op)) })
	return illegal, slices.Compact(missing)
}

// questionOf takes a state as the search has it.
func questionOf(state any, op int32) question {
	number, _ := state.(step)
	return question{int32(number), op}
}

// countSearch notes that a search has begun, with 1, or ended, with -1.
func (o *oracle) countSearch(change int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.searches += change
}

// serve lets the program answer some pending requests, and returns how many.
// The short ones come first, since their searches are advancing.
// A line serves at most half of the searches, so that these can go on while the program works for the others.
func (o *oracle) serve() int {
	var questions []question
	o.mu.Lock()
	slices.SortStableFunc(o.pending, func(a, b *request) int { return cmp.Compare(len(a.questions), len(b.questions)) })
	count := 0
	fits := func(r *request) bool {
		return count == 0 || 2*count < o.searches && len(questions)+len(r.questions) <= lineSteps
	}
	for ; count < len(o.pending) && fits(o.pending[count]); count++ {
		questions = append(questions, o.pending[count].questions...)
	}
	served, err := slices.Clone(o.pending[:count]), o.err
	o.pending = slices.Delete(o.pending, 0, count)
	o.mu.Unlock()
	all := make([]step, 0, len(questions))
	for len(all) < len(questions) && err == nil {
		rest := questions[len(all):]
		var answers []step
		if answers, err = o.ask(rest); err == nil {
			all, err = append(all, answers...), o.remember(rest, answers)
		}
	}
	o.fail(err)
	for _, r := range served {
		own := min(len(all), len(r.questions))
		r.answers, all = all[:own], all[own:]
		r.done <- r
	}
	return count
}

// ask returns the answers to the first few of some questions. The caller must have the turn.
func (o *oracle) ask(questions []question) ([]step, error) {
	began := time.Now()
	answers, err := o.program.ask(questions[:min(len(questions), o.lineLength)])
	fitting := int64(len(answers)) * int64(lineTime) / max(1, int64(time.Since(began)))
	o.lineLength = int(max(1, min(fitting, 2*int64(o.lineLength), lineSteps)))
	return answers, err
}

func (o *oracle) remember(questions []question, answers []step) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	for i, answer := range answers {
		q := questions[i]
		o.steps.add(q, answer)
		o.hasStates = o.hasStates || answer > 0
		if f := o.program.ops[q.op].f; answer != illegal && answer != step(q.state) && o.OnlyReads(f) {
			o.writers[f] = true
		}
	}
	if o.program.bytes+stepBytes*int64(o.steps.count) > o.bytes/2 {
		return orders.ErrMemory
	}
	return nil
}

// fail ends the searches if there is an error.
func (o *oracle) fail(err error) {
	if err == nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.err = cmp.Or(o.err, err)
	o.stop()
}

// The following methods may be called only while no other goroutine searches.

// canAsk reports whether the program still answers. The memory limit only forbids further states.
func (o *oracle) canAsk() bool { return o.err == nil || errors.Is(o.err, orders.ErrMemory) }

// describe returns some states for people.
func (o *oracle) describe(states ...any) []string {
	if !o.canAsk() {
		return make([]string, len(states))
	}
	texts, err := o.program.describe(states)
	if err != nil {
		o.fail(err)
		return make([]string, len(states))
	}
	return texts
}

// rightResult returns the model's result for people, or "". It asks twice: to verify, two wrong results look alike.
func (o *oracle) rightResult(q question) string {
	first, second := o.askResult(q), o.askResult(q)
	if first != second && o.canAsk() {
		o.fail(o.inconstant(q, "the result "+first, "the result "+second))
	}
	return first
}

func (o *oracle) askResult(q question) string {
	if !o.canAsk() {
		return ""
	}
	answers, err := o.program.askInFull([]question{q})
	if err != nil {
		o.fail(err)
		return ""
	}
	right, err := declared.Value(answers[0][1])
	if err != nil {
		return ""
	}
	right = withoutSets(right)
	text := checker.Short(model.TextOf(right))
	if recorded, err := declared.Value(o.program.ops[q.op].result); err == nil && differInForm(right, recorded) {
		text += " (a value of another type, so check how the model's result becomes JSON)"
	}
	return text
}

// verify asks for some steps again, in another order. They begin with `needed`.
func (o *oracle) verify(needed []question) error {
	questions := slices.Clone(needed)
	answered := o.steps.count
	count := min(answered, repeatedSteps)
	for i := range count {
		questions = append(questions, o.steps.at((count-1-i)*answered/count).question)
	}
	for began, spare := time.Now(), count; len(questions) > 0; {
		if len(questions) < spare && time.Since(began) > repeatTime {
			break
		}
		answers, err := o.ask(questions)
		for i := 0; i < len(answers) && err == nil; i++ {
			err = o.compare(questions[i], answers[i])
		}
		if err != nil {
			return err
		}
		questions = questions[len(answers):]
	}
	return nil
}

// compare returns an error if the model has answered a question differently before.
func (o *oracle) compare(q question, now step) error {
	before, _ := o.steps.get(q)
	if now == before {
		return nil
	}
	outcome := func(s step) string {
		if s == illegal {
			return "another result"
		}
		return "the state " + o.describe(s)[0]
	}
	first, second := outcome(before), outcome(now)
	if first == second { // a helper that is in doubt gives two equal states different numbers
		return nil
	}
	return o.inconstant(q, first, second)
}

func (o *oracle) inconstant(q question, first, second string) error {
	return fmt.Errorf("the model is not deterministic: in the state %.80s, the step [%.80s] gave %.90s, and later %.90s; "+
		"let it depend only on its parameters", o.describe(step(q.state))[0], o.program.ops[q.op].text, first, second)
}
