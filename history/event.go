// Package history records operations and their outcomes. The checker packages analyze such
// histories.
//
// ReadFile reads a history that faultline or another tool recorded. NewRecorder records the
// operations of your own program. To see what a History contains, use its methods Operations and
// Events.
//
// The package imports only the standard library. So you can write checkers for it without importing
// the rest of faultline.
package history

import (
	"errors"
	"fmt"
	"time"
)

// Type is the type of an event.
type Type uint8

const (
	// Invoke is recorded just before an operation is sent.
	Invoke Type = iota
	// OK means that the operation took effect and its result is known.
	OK
	// Fail means that the operation did not take effect and never will.
	Fail
	// Info means that the outcome is unknown: the operation may have taken effect, may take effect
	// later, or may never take effect.
	Info
)

// String returns Jepsen's name for t.
func (t Type) String() string {
	switch t {
	case Invoke:
		return "invoke"
	case OK:
		return "ok"
	case Fail:
		return "fail"
	case Info:
		return "info"
	}
	return fmt.Sprintf("type(%d)", uint8(t))
}

// parseType returns the type with the given name.
func parseType(s string) (Type, error) {
	for t := Invoke; t <= Info; t++ {
		if t.String() == s {
			return t, nil
		}
	}
	return 0, fmt.Errorf("type %q is not one of invoke, ok, fail, info", s)
}

// Process identifies a client's session with one node. Fault events use the special value Nemesis.
// After an operation with an unknown outcome, the client opens a new session. With 10 clients,
// process 3 then continues as process 13.
type Process int

// Nemesis is the process of the events that describe faults.
const Nemesis Process = -1

// Effects of faults. They are recorded when a fault starts, as in {"effect": "silences"}.
const (
	Silences = "silences" // the targets may stop responding
	Restarts = "restarts" // the targets stop responding and start again
)

// Forever is the return time of an operation whose outcome is unknown.
const Forever = time.Duration(1<<63 - 1)

// Event is one line of a history: the invocation of an operation, or its completion.
//
// Value and Observed contain only types that JSON has: nil, bool, int64, float64, string, and []any
// and map[string]any with such values.
type Event struct {
	Index   int           // position in the history, starting at 0
	Time    time.Duration // since the start of the run, on one monotonic clock
	Process Process
	Type    Type
	F       string // read, write, cas, acquire, ...
	Key     string
	Value   any
	// Observed is the value that a failed compare-and-set found instead of the expected value. It
	// is nil if the system does not compare and return the value in one atomic step. Workloads of caches keep
	// other parts of a reply here, such as the remaining time to live: see docs/reference/history-format.md.
	Observed *Seen
	// Node is the node to which the process is connected.
	Node string
	// Server is the node that handled the operation, if the system redirected the client from Node
	// to another node. Only completions have it.
	Server string
	Error  string
	// Version is the system's sequence number for a change, such as etcd's revision, ZooKeeper's
	// zxid or a log index. It is 0 if the system returns none. It has at most 53 bits, because some
	// JSON readers round larger numbers.
	Version int64
	// Form says how the client sent the operation, such as "script" or "pipeline". Only completions
	// have it, and only if the run asked for other forms than the client's usual one.
	Form string
}

// Seen contains an observed value. Value is nil if the key was missing.
type Seen struct{ Value any }

// Reply is the system's reply to a successful operation, or to a failed compare-and-set that
// observed a value.
type Reply struct {
	Value    any
	Observed *Seen
	Version  int64
	// Node is the node to which the system redirected the client, or "".
	Node string
	// Form is recorded as Event.Form, also after an error.
	Form string
}

// Sequence specifies what a system guarantees about the versions in its replies. Later changes have
// higher versions. A read returns the version of the change that set the value.
type Sequence string

const (
	// Unordered means that the system returns no versions, or guarantees nothing about them.
	Unordered Sequence = ""
	// PerKey means that versions are ordered only among changes of the same key.
	PerKey Sequence = "key"
	// PerStore means that versions are ordered among the changes of all keys.
	PerStore Sequence = "store"
)

// mark is an error that says more about another error.
type mark string

func (m mark) Error() string { return string(m) }

const (
	errDefinite mark = "definite"
	errSession  mark = "session lost"
)

type marked struct {
	err  error
	mark mark
}

func (m marked) Error() string        { return m.err.Error() }
func (m marked) Unwrap() error        { return m.err }
func (m marked) Is(target error) bool { return target == m.mark }

// Definite marks err as proof that the operation did not take effect and never will. Use it only if
// that is certain: otherwise, checkers report false anomalies.
func Definite(err error) error {
	if err == nil {
		return nil
	}
	return marked{err, errDefinite}
}

// SessionLost marks err to record that the client's session has ended. The mark does not change the
// outcome of the operation (see TypeOf).
func SessionLost(err error) error {
	if err == nil {
		return nil
	}
	return marked{err, errSession}
}

// TypeOf returns the outcome of an operation that returned err. The outcome is OK if err is nil,
// Fail if err was marked by Definite, and Info (unknown) for all other errors.
func TypeOf(err error) Type {
	switch {
	case err == nil:
		return OK
	case errors.Is(err, errDefinite):
		return Fail
	default:
		return Info
	}
}

// IsSessionLost reports whether err was marked by SessionLost.
func IsSessionLost(err error) bool { return errors.Is(err, errSession) }
