package appdata

import (
	"encoding/json"
	"slices"
)

// The calls that a program can offer besides its operations.
const (
	Setup     = "setup"
	Invariant = "invariant"
)

// A Declaration is what a program says about its own operations in its first answer.
type Declaration struct {
	// Operations lists all of them. Observers are those that show the state, and Retried those that their caller
	// repeats after an unknown outcome.
	Operations, Observers, Retried []string
	HasSetup, HasInvariant         bool
	// Ordered lists the operations in whose results the order of a list matters.
	Ordered []string
}

// Observes reports whether an operation is an observer.
func (d Declaration) Observes(f string) bool { return slices.Contains(d.Observers, f) }

// A Call is one call of such a program.
type Call struct {
	F, Key string
	Value  int64
	// Fixture is the result of the setup, or nil.
	Fixture json.RawMessage
}

// An Answer is the program's answer to a call. Type is "ok", "fail" or "info".
type Answer struct {
	Type, Error string
	Value       json.RawMessage
}
