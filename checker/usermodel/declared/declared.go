// Package declared describes a workload that a client program brings along: its operations, and the model or the
// function that judges them. docs/reference/client-protocol.md has the messages.
package declared

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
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
	CallDraw     = "(draw)"
	CallStep     = "(step)"
	CallSteps    = "(steps)"
	CallDescribe = "(describe)"
	CallRecord   = "(record)"
	CallCheck    = "(check)"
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
	// Numbered is set if the program keeps its states, and answers CallSteps and CallDescribe. Its first state is 0.
	Numbered bool `json:"numbered"`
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

// A Trace has the steps of a model around a violation, so that Porcupine can draw them without the program.
type Trace struct {
	// States describes the states. The first is that before the calls.
	States []string `json:"states"`
	// Calls has the event index of each operation. Those in Optional need not take effect.
	Calls    []int `json:"calls"`
	Optional []int `json:"optional,omitempty"`
	// Steps lists the legal steps as a state, a position in Calls, and the next state.
	Steps [][3]int `json:"steps"`
	// Labels has the model's own text for each call, if it has one.
	Labels []string `json:"labels,omitempty"`
	// Note says how the calls relate to the whole history.
	Note string `json:"note"`
}
