// Package declared describes a workload that a client program brings along: its operations, and the model or the
// function that judges them. docs/reference/client-protocol.md has the messages.
package declared

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"strings"
)

// Workload is the name under which such a workload runs.
const Workload = "custom"

// The values of Declaration.Check.
const (
	ByModel   = "model"
	ByHistory = "history"
)

// The calls that a program answers without a connection to the nodes.
const (
	CallDraw   = "(draw)"
	CallStep   = "(step)"
	CallRecord = "(record)"
	CallCheck  = "(check)"
)

// ErrOtherWorkload means that a program has a workload of its own, but the run names another workload.
var ErrOtherWorkload = errors.New("the client program brings its own workload")

// Declaration is the field "custom" of a program's first answer.
type Declaration struct {
	Check string `json:"check"`
	// ByKey is set if the operations on different keys never affect each other.
	ByKey bool `json:"by_key"`
	// Reads are the operations that change nothing. Final are those that read each key at the end of a run.
	Reads []string `json:"reads"`
	Final []string `json:"final"`
	// Initial is the model's first state.
	Initial json.RawMessage `json:"initial"`
}

// OnlyReads reports whether an operation changes nothing.
func (d Declaration) OnlyReads(f string) bool {
	return slices.Contains(d.Reads, f) || slices.Contains(d.Final, f)
}

// Program is a client program with its own workload.
type Program struct {
	Declaration

	// First has the first operations of a run.
	First Batch
	// Start starts an instance that does not connect to the nodes. It is nil for a stored run, which must not
	// start a program.
	Start func(context.Context) (Process, error)
}

// A Client performs the operations of a Program.
type Client interface {
	Program() Program
	// Perform returns the result of an operation in the form of Value.
	Perform(ctx context.Context, f, key string, argument any) (result any, server string, _ error)
}

// A Process is a running program that draws operations and judges histories. It answers one call at a time, and none
// after an error.
type Process interface {
	Call(ctx context.Context, f string, value any) (json.RawMessage, error)
	Close() error
}

// Value converts JSON to the types of histories. An integer beyond 64 bits becomes text, so that it keeps its digits.
func Value(text json.RawMessage) (any, error) {
	if len(text) == 0 {
		return nil, nil //nolint:nilnil // an answer without a value is null
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	var value any
	err := decoder.Decode(&value)
	return withNumbers(value), err
}

// exactFloats is the number from which on a float may be a rounded integer.
const exactFloats = 1 << 53

func withNumbers(value any) any {
	switch v := value.(type) {
	case []any:
		for i := range v {
			v[i] = withNumbers(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = withNumbers(v[name])
		}
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return n
		}
		f, err := v.Float64()
		switch {
		case err != nil, !strings.ContainsAny(v.String(), ".eE"):
			return v.String()
		case f == math.Trunc(f) && math.Abs(f) < exactFloats:
			return int64(f)
		}
		return f
	}
	return value
}

// A Trace has the steps of a model around a violation, so that Porcupine can draw them without the program.
type Trace struct {
	// States describes the states. The first is that before the calls.
	States []string `json:"states"`
	// Calls has the event index of each operation. Those in Optional need not take effect.
	Calls    []int `json:"calls"`
	Optional []int `json:"optional,omitempty"`
	// Steps lists the legal steps as a state, a position in Calls, and the next state.
	Steps [][3]int `json:"steps"`
	// Note says how the calls relate to the whole history.
	Note string `json:"note"`
}
