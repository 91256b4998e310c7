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
	// Final lists the observers that count only at the end of a run.
	Final []string
	// AtLeastOnce lists the operations that run again and again, so that a later call finishes an interrupted one.
	AtLeastOnce []string
	// Recovery names the call that does what the program's timers do after a fault. Clock names the call that sets
	// by how many seconds the program's own clock is ahead. Either may be "".
	Recovery, Clock string
	// IgnoredData names the tables and kinds of keys that may differ from those of serial runs. * stands for any text.
	IgnoredData []string
	// Cancels is set if the caller of an operation can give up in the middle of it.
	Cancels bool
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
