// Package guess says what the records of other tools mean: their format, and their fields, operations,
// outcomes and times. What a user has declared comes first, then the conventions that are common.
// The package sees one record at a time, and stores no history.
package guess

import (
	"fmt"
	"strings"

	"github.com/faultline-dev/faultline/history/internal/syntax"
	"github.com/faultline-dev/faultline/history/vocabulary"
)

// Column is a field that occurs in the records.
type Column struct {
	meaning
	Name     string // as in the file
	ID       int    // counts the columns from 0
	Used     bool
	misspelt Role // the role whose name differs from this one by a slip
	Node     int  // its value in the current record
	Inner    bool // it occurs inside an input or output
	Declared bool // Names.Fields has it
	Nested   bool // it occurs inside an unknown field or the value of a lock; Name is its path
	KeepAll  bool // it may hold tokens or replies, so each of its values counts
	skipped  bool // some record has a value in it that is not used

	// undecided is set for a flag such as "unknown", and certain for its opposite, such as "definite".
	undecided, certain bool
	// removal is set for a field such as "removed", which says whether a delete found its key.
	removal bool

	// For findNested.
	nested  map[string]*Column
	leaf    string // the last part of the path
	matters bool   // a field of this name could change the verdict at the top of a record
	listed  bool   // it is in Fields.all

	// Signal is the meaning of a field without a role: one of Signals, or "". If Only is set,
	// it applies only to that operation.
	Signal, Only string

	// For WatchForKeys.
	seen        map[string]bool
	invocations int
}

// Placed is a field with its node in the current record.
type Placed struct {
	Column *Column
	At     int
}

// Flag is a field that has told the outcome of the current record. Its Column is nil if there is none.
type Flag struct {
	Column *Column
	Set    bool
}

// remarks are what the current record says beside the fields of an Event.
type remarks struct {
	Condition Placed  // a version in the input
	Problem   Placed  // an error that came without an outcome
	Contrary  *Column // a field that contradicts the type ok
	Displaced Placed  // an output whose place a flag such as "swapped" took
	Effect    Flag    // a field such as "swapped"
	Success   Flag    // a field such as "ok"
	whole     int     // the node of an output that a user's own model gets unopened, or 0
	absent    bool    // a read found nothing
	applied   bool    // a flag says that the update took effect
	Answered  bool    // a compare-and-set returned something other than its outcome
	Settled   bool    // Names.Outcomes gave the outcome, or a field says that it is unknown
	basis     basis   // of the outcome Fail or Absent
}

// Options configure Fields.
type Options struct {
	Given Names
	// Literal keeps the names of operations, and takes no value for an answer such as {"found": true}.
	Literal bool
	// Verbatim is set if the history is for a user's own model. It implies Literal.
	Verbatim *Verbatim
	// Note receives what was assumed or ignored.
	Note func(format string, args ...any)
	// Here adds the position of the current record to an error.
	Here func(error) error
}

// Shape is how a file spreads operations over records. Its first record of a client shows it.
type Shape uint8

// The shapes.
const (
	Undecided   Shape = iota
	Pairs             // an invocation and a completion
	Intervals         // one record with the times of both
	Completions       // only the completion
)

// File is what the records of one file have shown so far.
type File struct {
	Syntax  syntax.Syntax
	Shape   Shape
	Structs bool // the inputs of the operations are structs that name them
	Events  bool // the records are Porcupine's events
}

// Fields finds the fields of records, and says what they mean.
type Fields struct {
	Options
	File
	// ReadsZero is set if a get, named by a code of Porcupine's examples, has returned 0, and the values are Go's integers.
	ReadsZero bool

	decoded
	remarks

	operations, outcomes Words // of the given names
	coded                bool  // the meaning of a code of an operation was guessed
	locking              bool  // some operation acquires or releases a lock
	Doubtful             int   // operations whose outcome is taken as unknown
	Contested            int   // operations that seemed to have failed, until another field left their outcome open

	names    [61]*OperationName // the recent ones of allNames
	allNames map[string]*OperationName
	types    *[syntax.Slots]typeWord // the recent ones; faultline's own lines need none

	At    [roles]int     // the node of each role in the current record, or 0
	From  [roles]*Column // valid where At is not 0
	Extra []*Column      // the fields of the current record that have no role, or lost it to another
	Marks []*Column      // those of them that are true

	recent  [64]*Column // the fields of the last record; the next one usually has the same
	byName  map[string]*Column
	all     []*Column
	columns int // how many were made
	// nestedColumns counts those of them that findNested made.
	nestedColumns int

	innerRoles       map[string]Role // a cache for rolesIn
	errorMeanings    map[string]Type // a cache
	Conditional      bool            // some update has a condition on the version
	noError          string          // the last text that stood for the lack of an error
	BareReads        []int32         // reads with the output "ok" and no value
	OutputsAreValues bool            // the output of some read is no outcome

	// A history that lacks values was probably written with another name for them.
	HasValues, HasResults bool
	noValue, noResult     error

	// For Verbatim. HasStructs is set if some input has the name or the key of its operation.
	HasStructs      bool
	Inputs, Outputs Struct
}

// NewFields returns the fields of a history of which no record was read.
func NewFields(o Options) *Fields {
	o.Literal = o.Literal || o.Verbatim != nil
	return &Fields{
		decoded: decoded{isExact: o.Verbatim != nil},
		Options: o, operations: NewWords(o.Given.Operations), outcomes: NewWords(o.Given.Outcomes),
		allNames: map[string]*OperationName{}, innerRoles: map[string]Role{}, errorMeanings: map[string]Type{},
	}
}

// Begin makes the record on the tape the current one.
func (f *Fields) Begin(t *syntax.Tape) {
	f.At, f.Extra, f.Marks = [roles]int{}, f.Extra[:0], f.Marks[:0]
	f.remarks = remarks{}
	f.tape, f.Err = t, nil
	f.locate(t)
	f.unwrap(t)
	if len(f.Extra) > 0 || IsMap(t, f.At[RoleValue]) || f.At[RoleInput]|f.At[RoleOutput] != 0 {
		f.findNested(t)
	}
}

// maxColumns is the number of different fields that get a Column of their own.
const maxColumns = 1 << 10

// columnAt returns the field whose name is at node key. n is its position in the record.
func (f *Fields) columnAt(t *syntax.Tape, key, n int) *Column {
	slot := &f.recent[n%len(f.recent)]
	if name := t.Name(key); *slot == nil || (*slot).Name != string(name) {
		*slot = f.column(name)
	}
	return *slot
}

// Ordinary reports whether the record has only fields that every event has, and needs no closer look.
func (f *Fields) Ordinary() bool {
	return len(f.Extra)|f.At[RoleOutput]|f.At[RoleStatus]|f.At[RoleOK]|f.At[RoleError]|f.At[RoleVersion]|
		f.At[RoleFound]|f.At[RoleExpected]|f.At[RoleNew] == 0
}

// IsMetadata reports whether the record has only fields that describe no operation. The rows of a table are all alike.
func (f *Fields) IsMetadata() bool {
	operation := f.At[RoleType] | f.At[RoleF] | f.At[RoleProcess] | f.At[RoleValue] | f.At[RoleInput] | f.At[RoleOutput]
	return operation == 0 && len(f.Extra) > 0 && f.Syntax != syntax.CSV
}

// HasDetails reports whether the record has a field that only a completion needs.
func (f *Fields) HasDetails() bool {
	return f.At[RoleObserved]|f.At[RoleServer]|f.At[RoleVersion]|f.At[RoleForm]|f.At[RoleError] != 0
}

// addExtra adds a field that has no role in the current record.
func (f *Fields) addExtra(t *syntax.Tape, c *Column) {
	f.Extra = append(f.Extra, c)
	if c.role == RoleNone && t.Nodes[c.Node].Kind == syntax.True {
		f.Marks = append(f.Marks, c)
	}
}

// locate finds the fields of the record.
func (f *Fields) locate(t *syntax.Tape) {
	for key, end, n := 1, t.After(0), 0; key < end; n++ {
		value := t.After(key)
		c := f.recent[n%len(f.recent)]
		if c == nil || c.Name != string(t.Name(key)) { // saves the call for nearly all fields
			c = f.columnAt(t, key, n)
		}
		switch c.Node = value; {
		case c.role == RoleNone:
			f.addExtra(t, c)
		case f.At[c.role] == 0:
			f.At[c.role], f.From[c.role] = value, c
		case c.rank <= f.From[c.role].rank:
			f.Extra = append(f.Extra, f.From[c.role])
			f.At[c.role], f.From[c.role] = value, c
		default:
			f.Extra = append(f.Extra, c)
		}
		key = t.After(value)
	}
}

func (f *Fields) column(name []byte) *Column {
	if c, ok := f.byName[string(name)]; ok {
		return c
	}
	if len(name) > MaxName || len(f.all) >= maxColumns && !isField(name) {
		if name = []byte("…"); f.byName["…"] != nil {
			return f.byName["…"]
		}
	}
	c := &Column{Name: string(name), ID: f.columns}
	f.columns++
	folded := fold(c.Name)
	c.meaning = meanings()[folded]
	switch first, _, _ := strings.Cut(roleNames[c.role], " "); {
	case c.role == RoleNone:
		c.Used = folded == "final" || folded == "seektobeginning" // checkers ask History.Marked
		if c.misspelt = RoleValue; !slip(folded, "value") {
			if c.misspelt = RoleKey; !slip(folded, "key") {
				c.misspelt = RoleNone
			}
		}
	case c.Name == first:
		c.rank = 0
	case c.role == RoleTime && folded != first && c.Unit == 0 && f.Syntax == syntax.EDN:
		c.meaning = meaning{} // in Jepsen's histories, this is a time stamp of the database
	}
	c.Signal, c.Only = Signal(c.Name, folded)
	c.KeepAll = mayBeData(c.Name)
	c.undecided, c.certain = vocabulary.Undecided(c.Name), vocabulary.Certain(c.Name)
	c.removal = vocabulary.Removal(c.Name)
	if c.Used || c.role == RoleProcess || c.role == RoleTime {
		c.Signal = Ignore
	}
	f.declare(c)
	if f.byName == nil {
		f.byName = map[string]*Column{}
	}
	if len(f.all) < 2*maxColumns {
		f.byName[c.Name], f.all = c, append(f.all, c)
	}
	return c
}

// Take returns the node of a role, or 0 if the record lacks it or has null there.
func (f *Fields) Take(t *syntax.Tape, r Role) int {
	at := f.At[r]
	if at == 0 {
		return 0
	}
	if f.From[r].Used = true; t.Nodes[at].Kind == syntax.Null {
		return 0
	}
	return at
}

// Placed returns the field that has a role in the current record. Its node is 0 if there is none.
func (f *Fields) Placed(r Role) Placed { return Placed{f.From[r], f.At[r]} }

// Skip notes that the record's value for a role is not used, although that of other records may be.
func (f *Fields) Skip(t *syntax.Tape, r Role) {
	if f.At[r] != 0 {
		f.From[r].Skip(t, f.At[r])
	}
}

// Skip notes that the field's value at a node is not used. What a struct has in an unused field does not count.
func (c *Column) Skip(t *syntax.Tape, at int) { c.skipped = c.skipped || !Zero(t, at) }

// Has reports whether the record has something other than null for a role.
func (f *Fields) Has(t *syntax.Tape, r Role) bool {
	return f.At[r] != 0 && t.Nodes[f.At[r]].Kind != syntax.Null
}

// Denies reports whether the record has false for a role.
func (f *Fields) Denies(t *syntax.Tape, r Role) bool {
	return f.At[r] != 0 && t.Nodes[f.At[r]].Kind <= syntax.True && f.Take(t, r) != 0 && t.Nodes[f.At[r]].Kind == syntax.False
}

// Missing returns the error for a record that lacks a field.
func (f *Fields) Missing(name string) error {
	if len(f.Extra) == 0 {
		return fmt.Errorf("the field %q is missing", name)
	}
	return fmt.Errorf("the field %q is missing; the unknown fields are %s; name it with --field NAME=%[1]s",
		name, Enumerate(names(f.Extra)))
}

func names(columns []*Column) (all []string) {
	for _, c := range columns {
		all = append(all, fmt.Sprintf("%q", c.Name))
	}
	return all
}

// Enumerate joins the first few items.
func Enumerate(items []string) string {
	const most = 8
	if len(items) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(items[:most], ", "), len(items)-most)
	}
	return strings.Join(items, ", ")
}

// NoteColumns notes the fields that were renamed or ignored.
func (f *Fields) NoteColumns() {
	var renamed []string
	var ignored, skipped []*Column
	for _, c := range f.all {
		if c.Used && c.skipped {
			skipped = append(skipped, c)
		}
		first, _, _ := strings.Cut(roleNames[c.role], " ")
		switch {
		case !c.Used && c.Name != "", f.Verbatim != nil && (c.role == RoleVersion || c.role == RoleObserved):
			ignored = append(ignored, c)
		case c.Used && c.Signal != "" && c.Signal != Ignore && c.Name != Owner:
			renamed = append(renamed, fmt.Sprintf("%q as %s", c.Name, c.Signal))
		case c.Used && c.role != RoleNone && c.role <= RoleError && fold(c.Name) != first:
			renamed = append(renamed, fmt.Sprintf("%q as %s", c.Name, first))
		}
	}
	if len(renamed) > 0 {
		f.Note("read the fields %s", Enumerate(renamed))
	}
	if len(ignored) > 0 {
		advice := ""
		if f.Verbatim != nil {
			advice = "; if the model needs one, record it inside the argument or the result"
		}
		f.Note("ignored fields: %s%s", strings.Join(names(ignored), ", "), advice)
	}
	if len(skipped) > 0 {
		f.Note("fields that are ignored in some places: %s", strings.Join(names(skipped), ", "))
	}
}
