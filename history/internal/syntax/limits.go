package syntax

import "fmt"

// These are all limits on the size and nesting of a history. docs/reference/history-format.md lists them.
const (
	// MaxRecord is the length of a record or line in bytes, and of the gap between two records.
	MaxRecord = 16 << 20
	// MaxLogGap is the length of the other lines between two operations of a log, in bytes, and
	// MaxLogLines is their number.
	MaxLogGap   = 128 << 20
	MaxLogLines = 1 << 22
	// MaxValues is the number of values in a record. In memory, they take far more space than in the
	// file.
	MaxValues = 1 << 20
	// ObjectValues is what an object counts toward MaxValues, in addition to one.
	ObjectValues = 3
	// MaxDepth is how deeply arrays and objects may be nested.
	MaxDepth = 64
	// MaxSets is how deeply sets may be nested. Each level encodes its whole contents again for
	// sorting.
	MaxSets = 3
	// MaxDigits is the length of a number that is not a plain integer, in bytes.
	MaxDigits = 1 << 12

	// A compressed file may expand to FreeExpansion bytes plus MaxExpansion times its size.
	FreeExpansion = 64 << 20
	MaxExpansion  = 1000
	// MaxWindow is the memory for decompressing zstd, in bytes. It is the zstd command's default.
	MaxWindow = 128 << 20

	// MaxEvents is the number of events, MaxKinds of kinds of operation, MaxNodes of nodes, and
	// MaxInputs of joined files.
	MaxEvents = 1<<31 - 1
	MaxKinds  = 1 << 8
	MaxNodes  = 1 << 16
	MaxInputs = 1 << 16
	// MaxUnpaired is the number of operations without process and id that may be in progress at once.
	MaxUnpaired = 1 << 8
)

// ErrValues means that a record has more than MaxValues values.
var ErrValues = fmt.Errorf("the event has more than %d values", MaxValues)

var errDepth = fmt.Errorf("the value is nested deeper than %d levels", MaxDepth)
