package guess

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// Class is what the name of an operation says about its values.
type Class uint8

// The classes.
const (
	Unclassed Class = iota
	Reads           // has no argument, and returns a value
	Writes          // has an argument, and returns nothing of interest
	Swaps           // compare-and-set
	Locks           // needs no argument, and returns nothing of interest
)

// ClassOf returns the class of the operations with a name.
func ClassOf(f string) Class {
	switch fold(f) {
	case "read", "r", "get", "load", "fetch", "lookup", "select", "query", "count", "elements", "members", "list", "scan", "finalread",
		"readall", "dequeue", "deq", "pop", "take", "receive", "recv", "consume", "drain", "generate":
		return Reads
	case "write", "w", "put", "set", "store", "add", "insert", "append", "enqueue", "enq", "push", "offer", "produce", "publish", "broadcast":
		return Writes
	case "cas", "compareandset", "compareandswap", "cmpxchg":
		return Swaps
	case "acquire", "release", "lock", "unlock", "delete", "del":
		return Locks
	}
	return Unclassed
}

// OperationName is what is known about one spelling of the name of an operation.
type OperationName struct {
	spelling, F string
	Class       Class
	// IsRead is set for the class Reads, and for the reads that a user's own model declares, which have no class.
	IsRead bool
	// For these operations, the reply false is an answer about the key or element, and no failure.
	asksPresence, adds bool
	deletes            bool
}

// OnLock reports whether the operation acquires or releases a lock.
func (n *OperationName) OnLock() bool { return n.Class == Locks && !n.asksPresence }

// NameOf returns the name of the record's operation, or nil.
func (f *Fields) NameOf(t *syntax.Tape) (*OperationName, error) {
	at := f.Take(t, RoleF)
	switch {
	case at == 0:
		return nil, nil //nolint:nilnil // the value or the invocation may show it
	case t.Nodes[at].Kind == syntax.String && f.Syntax == syntax.EDN:
		return f.OperationName(t.Text(at)), nil
	case t.IsText(at):
		return f.OperationName(t.Name(at)), nil
	case t.Nodes[at].Kind >= syntax.List && f.operations.Of(f.Label(at)) == "":
		return nil, f.wholeOperation(t, f.Placed(RoleF))
	}
	return f.codedName(t, at)
}

// OperationName returns what is known about the operations whose name has this spelling.
func (f *Fields) OperationName(spelling []byte) *OperationName {
	slot := &f.names[(len(spelling)+syntax.SlotOf(spelling))%len(f.names)]
	if *slot != nil && (*slot).spelling == string(spelling) {
		return *slot
	}
	if *slot = f.allNames[string(spelling)]; *slot == nil {
		name := strings.ToValidUTF8(string(spelling), "\uFFFD")
		given := f.operations.Of(name)
		if f.Verbatim == nil {
			given = strings.ToLower(given)
		}
		name = cmp.Or(given, name)
		if !f.Literal {
			name = strings.ToLower(strings.TrimSpace(name))
		}
		*slot = f.newName(string(spelling), name)
		f.locking = f.locking || (*slot).OnLock()
		if len(f.allNames) < syntax.MaxKinds {
			f.allNames[string(spelling)] = *slot
		}
	}
	return *slot
}

func (f *Fields) newName(spelling, name string) *OperationName {
	if f.Verbatim != nil {
		return &OperationName{spelling: spelling, F: name, IsRead: slices.Contains(f.Verbatim.Reads, name)}
	}
	class := ClassOf(name)
	return &OperationName{
		spelling: spelling, F: name, Class: class, IsRead: class == Reads, adds: name == "add" || name == "insert",
		asksPresence: slices.Contains([]string{"contains", "has", "remove", "delete", "del"}, fold(name)),
		deletes:      slices.Contains([]string{"remove", "delete", "del"}, fold(name)),
	}
}

// Argument returns the node of the operation's argument, or 0.
func (f *Fields) Argument(t *syntax.Tape) int {
	if at := f.Take(t, RoleValue); at != 0 {
		return at
	}
	return f.Take(t, RoleInput)
}

// codedName returns the operation for which the number or boolean at a node stands.
func (f *Fields) codedName(t *syntax.Tape, at int) (*OperationName, error) {
	if len(f.Given.Operations) > 0 {
		if code := f.Label(at); f.operations.Of(code) != "" {
			return f.OperationName([]byte(code)), nil
		}
	} else if name := Coded(t, at, f.At[RoleInput], f.At[RoleOutput]); name != "" && f.Structs && f.Verbatim == nil {
		if !f.coded {
			f.Note("the codes of the operations are taken as in Porcupine's examples: " +
				"0 or true get, 1 or false put, 2 append; --op CODE=NAME sets others")
		}
		f.coded = true
		in, out := t.Nodes[f.At[RoleInput]], t.Nodes[f.At[RoleOutput]]
		f.ReadsZero = f.ReadsZero || name == "get" && in.Kind == syntax.Int && out.Kind == syntax.Int && out.N == 0
		return f.OperationName([]byte(name)), nil
	}
	return nil, fmt.Errorf("expected the name of an operation, such as \"read\", found %s; "+
		"name each code with --op, as in --op 0=get,1=put", f.Describe(at))
}
