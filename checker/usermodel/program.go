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
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/usermodel/declared"
)

// This file has the two forms in which a program answers steps. docs/reference/own-workloads.md describes both.

const (
	// stepTimeout is how long the program may take for one step. A step usually needs microseconds.
	stepTimeout = 10 * time.Second
	// sliceTime is how long a program may work on a list of steps before it begins the last one that it answers.
	sliceTime = time.Second
	// A program that does not number its states may not know that it can answer a part of a list. It gets
	// stepTimeout for each stepsPerTimeout steps.
	stepsPerTimeout = 128
	// lineBytes limits a line to the program, unless one step or operation is longer.
	lineBytes = 128 << 10
	// A state's text counts stateCopies times for the memory, since the program keeps the state too.
	stateCopies = 8
)

// A question asks what an operation does in a state. Both are numbers.
type question struct{ state, op int32 }

// A step is the model's answer to a question: the number of the next state, or illegal.
type step int32

// illegal means that the operation cannot have its recorded result in that state.
const illegal step = -1

// cutSteps reads the field "next" of an answer, and returns the answer with an empty list in its place. encoding/json
// would need longer for each number than most models for a step. It returns any unusual answer unchanged.
func cutSteps(answer []byte) (next []step, rest []byte) {
	before, after, _ := bytes.Cut(answer, []byte(`"next":`))
	numbers, after, _ := bytes.Cut(after, []byte("]"))
	numbers, isList := bytes.CutPrefix(bytes.TrimSpace(numbers), []byte("["))
	if isNested := bytes.Count(before, []byte("{")) != 1; isNested || !isList {
		return nil, answer
	}
	next = make([]step, 0, 1+bytes.Count(numbers, []byte(",")))
	for number := range strings.SplitSeq(string(numbers), ",") {
		n, err := strconv.ParseInt(strings.TrimSpace(number), 10, 32)
		if err != nil {
			return nil, answer
		}
		next = append(next, step(n))
	}
	return next, slices.Concat(before, []byte(`"next":[]`), after)
}

// An operation stands for all operations of a history with the same name, argument and result.
type operation struct {
	f string
	// text has these as the elements of a JSON list. The result is missing if the outcome is unknown.
	text []byte
	// result is nil if the outcome is unknown.
	result []byte
	// number is the operation's number in a program that numbers its states. It is valid if isSent is set.
	number int32
	isSent bool
}

// A program is the process that has the model. Only one goroutine may use it at a time.
type program struct {
	// call sends one line. A search that ends early must not interrupt it, so it has the context of the whole check.
	call     func(f string, value any, timeout time.Duration) (json.RawMessage, error)
	numbered bool
	ops      []operation
	// bytes is about the memory of the states.
	bytes int64

	// If the program numbers its states, sent counts the operations that it has got.
	sent int32
	// Otherwise these have the states as JSON.
	states  []string
	numbers map[string]step
}

var errSlow = errors.New("the program has not answered in time")

// newProgram returns a program that can be asked after attach.
func newProgram(d declared.Declaration) *program {
	p := &program{numbered: d.Numbered, numbers: map[string]step{}}
	if len(d.Initial) == 0 {
		d.Initial = json.RawMessage("null")
	}
	p.number(d.Initial) // the state 0
	return p
}

func (p *program) attach(ctx context.Context, process declared.Process) {
	p.call = func(f string, value any, timeout time.Duration) (json.RawMessage, error) {
		limited, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		text, err := process.Call(limited, f, value)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case limited.Err() != nil:
			return nil, errSlow
		case err != nil:
			return nil, fmt.Errorf("the model has failed: %w", err)
		}
		return text, nil
	}
}

// number returns the number of a state that the program has sent as JSON.
func (p *program) number(text []byte) step {
	n, known := p.numbers[string(text)]
	if !known {
		n = step(len(p.states)) //nolint:gosec // the memory ends long before
		p.states = append(p.states, string(text))
		p.numbers[p.states[n]] = n
		p.bytes += stateCopies * int64(len(text))
	}
	return n
}

// ask returns the answers to the first few of some questions, and at least one.
func (p *program) ask(questions []question) ([]step, error) {
	if p.numbered {
		return p.askByNumber(questions)
	}
	answers, err := p.askInFull(questions)
	steps := make([]step, len(answers))
	for i := 0; i < len(answers) && err == nil; i++ {
		var legal bool
		legal, err = p.ops[questions[i].op].allows(answers[i][1])
		steps[i] = illegal
		if legal {
			steps[i] = p.number(answers[i][0])
		}
	}
	return steps, err
}

// askInFull returns the next state and the right result for the first few of some questions.
func (p *program) askInFull(questions []question) (answers [][]json.RawMessage, _ error) {
	list, count := p.spell(questions)
	timeout := sliceTime + stepTimeout*time.Duration(1+(count-1)/stepsPerTimeout)
	text, err := p.call(declared.CallStep, json.RawMessage(list), timeout)
	if err != nil {
		return nil, p.blame(err, questions[:count])
	}
	isMalformed := json.Unmarshal(text, &answers) != nil
	for _, answer := range answers {
		isMalformed = isMalformed || len(answer) < 2
	}
	if isMalformed {
		return nil, fmt.Errorf("the model has answered %.100s; expected a next state and a result for each step", text)
	}
	return answers, checkCount(len(answers), count)
}

// spell returns the JSON for the first few of some questions, and their number.
func (p *program) spell(questions []question) (list []byte, count int) {
	list = []byte{'['}
	for ; count < len(questions) && len(list) < lineBytes; count++ {
		q := questions[count]
		if p.numbered {
			list = fmt.Appendf(list, "[%d,%s],", q.state, p.ops[q.op].text)
		} else {
			list = fmt.Appendf(list, "[%s,%s],", p.states[q.state], p.ops[q.op].text)
		}
	}
	list[len(list)-1] = ']'
	return list, count
}

func checkCount(answered, sent int) error {
	if answered == 0 || answered > sent {
		return fmt.Errorf("the model has answered %d of %d steps; expected a next state and a result for each", answered, sent)
	}
	return nil
}

// blame adds the steps to the error of a program that has not answered them.
func (p *program) blame(err error, questions []question) error {
	if !errors.Is(err, errSlow) {
		return err
	}
	list, _ := p.spell(questions)
	return fmt.Errorf("the model has not answered within %v; does it hang in one of these steps? %.200s", stepTimeout, list)
}

func (p *program) askByNumber(questions []question) ([]step, error) {
	request, count := p.spellByNumber(questions)
	text, err := p.call(declared.CallSteps, json.RawMessage(request), sliceTime+stepTimeout)
	if err != nil {
		return nil, p.blame(err, questions[:count])
	}
	var answer struct {
		Next []step `json:"next"`
		// Results has the right results that the program has not compared itself, by the position of their step.
		Results map[int]json.RawMessage `json:"results"`
		Bytes   int64                   `json:"bytes"`
	}
	steps, rest := cutSteps(text)
	isMalformed := json.Unmarshal(rest, &answer) != nil
	if steps != nil {
		answer.Next = steps
	}
	for _, next := range answer.Next {
		isMalformed = isMalformed || next < illegal
	}
	for i := range answer.Results {
		isMalformed = isMalformed || i < 0 || i >= len(answer.Next)
	}
	if isMalformed {
		return nil, fmt.Errorf(`the model has answered %.100s; expected {"next": [1, -1, …]}`, text)
	}
	if err := checkCount(len(answer.Next), count); err != nil {
		return nil, err
	}
	p.bytes += min(max(answer.Bytes, 0), math.MaxInt64/2-p.bytes)
	for i, right := range answer.Results {
		legal, err := p.ops[questions[i].op].allows(right)
		if err != nil {
			return nil, err
		}
		if !legal {
			answer.Next[i] = illegal
		}
	}
	return answer.Next, nil
}

// spellByNumber is like spell. It adds the operations that the program does not know yet.
func (p *program) spellByNumber(questions []question) (request []byte, count int) {
	first := p.sent
	var ops []byte
	pairs := make([]byte, 0, len(",1000000,100")*len(questions))
	for ; count < len(questions) && len(ops) < lineBytes; count++ {
		q := questions[count]
		op := &p.ops[q.op]
		if !op.isSent {
			op.number, op.isSent = p.sent, true
			p.sent++
			ops = append(append(append(ops, ",["...), op.text...), ']')
		}
		pairs = strconv.AppendInt(append(pairs, ','), int64(q.state), 10)
		pairs = strconv.AppendInt(append(pairs, ','), int64(op.number), 10)
	}
	return fmt.Appendf(nil, `{"first":%d,"operations":[%s],"steps":[%s]}`, first, ops[min(1, len(ops)):], pairs[1:]), count
}

// describe returns some states for people. A helper may send its language's own notation as a string.
func (p *program) describe(states []any) ([]string, error) {
	texts := make([]string, len(states))
	if !p.numbered {
		for i, s := range states {
			number, _ := s.(step)
			texts[i] = p.states[number]
			_ = json.Unmarshal([]byte(texts[i]), &texts[i]) // changes only a string
		}
		return texts, nil
	}
	text, err := p.call(declared.CallDescribe, states, sliceTime+stepTimeout)
	if err == nil && (json.Unmarshal(text, &texts) != nil || len(texts) != len(states)) {
		err = fmt.Errorf("the model has described %d states as %.100s; expected a text for each", len(states), text)
	}
	return texts, err
}
