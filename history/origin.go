package history

import (
	"fmt"
	"slices"
	"strconv"
)

// origin describes the files from which a history was read. The zero value describes a history that
// was recorded or built in memory.
type origin struct {
	format string
	notes  []string
	doubt  string
	files  []string
	file   []uint16           // per event: its index in files; nil if there is only one
	lines  []int32            // per event: its line; nil if event i is in line i+1
	inLine []int32            // per event: see PositionInLine; nil if no line has several records
	marks  map[string][]int32 // the sorted operations that have each mark
	extras []*Extra

	name    func(Process) string // nil unless the processes belong to clients with names
	meaning func(any) any        // nil unless the values were renamed

	untimed, uninvoked, anonymous, oneRecord, startsAtZero bool
}

// Format returns the format from which Load or Decode read h, or "".
func (h *History) Format() string { return h.origin.format }

// Notes returns what Load assumed or ignored, one sentence each. The caller must not change the
// slice.
func (h *History) Notes() []string { return h.origin.notes }

// Doubt returns why the values of h may not be those that its file means, or "".
func (h *History) Doubt() string { return h.origin.doubt }

// StartsAtZero reports whether h has the form of Porcupine's example of a register, whose initial value is 0.
func (h *History) StartsAtZero() bool { return h.origin.startsAtZero }

// HasTimes reports whether the times of h were measured. If not, they only order the events, and
// must not be shown as times.
func (h *History) HasTimes() bool { return !h.origin.untimed }

// HasInvocations reports whether h shows when its operations began. If not, h has no real-time
// order: the operations stand one after another as in the file, but any two of different processes
// may have run in either order.
func (h *History) HasInvocations() bool { return !h.origin.uninvoked }

// HasProcesses reports whether h shows the process of every operation. If not, h has no session
// order: each operation whose process is unknown has a number of its own.
func (h *History) HasProcesses() bool { return !h.origin.anonymous }

// WithNames returns a copy of h in which Who calls each process by the name of its client. The copy shares its
// memory with h.
func (h *History) WithNames(name func(Process) string) *History {
	c := *h
	c.origin.name = name
	return &c
}

// HasNames reports whether Who returns the names of clients.
func (h *History) HasNames() bool { return h.origin.name != nil }

// Who returns what an explanation calls the performer of operation i: "client 8" in a run, and otherwise "process 18".
func (h *History) Who(i int) string {
	if h.HasNames() {
		return h.origin.name(h.Process(i))
	}
	return "process " + strconv.Itoa(int(h.Process(i)))
}

// WithMeanings returns a copy of a history whose values stand for others. meaning returns the original of a value.
// The copy shares its memory with h.
func (h *History) WithMeanings(meaning func(any) any) *History {
	c := *h
	c.origin.meaning = meaning
	return &c
}

// Meaning is like Go, but returns the value as an explanation must show it. See WithMeanings.
func (h *History) Meaning(v Value) any {
	if h.origin.meaning == nil || v == None {
		return h.Go(v)
	}
	return h.origin.meaning(h.Go(v))
}

// OneRecordPerOperation reports whether the file of h has each operation in one record. Then an argument
// and a result may stand in the same field.
func (h *History) OneRecordPerOperation() bool { return h.origin.oneRecord }

// Position returns the file and the line of the event with the given index; see Index and Ret. It
// returns "" and 0 if h was not read from a file, or has no such event.
func (h *History) Position(index int) (file string, line int) {
	o := &h.origin
	if len(o.files) == 0 || index < 0 || index >= h.events || o.lines != nil && index >= len(o.lines) {
		return "", 0
	}
	file, line = o.files[0], index+1
	if o.file != nil {
		file = o.files[o.file[index]]
	}
	if o.lines != nil {
		line = int(o.lines[index])
	}
	if line == 0 {
		return "", 0
	}
	return file, line
}

// PositionInLine says which record of its line has the event with the given index, counting from 1.
// It returns 0 if the line has only one record, or if the event is from no file.
func (h *History) PositionInLine(index int) int {
	if index < 0 || index >= len(h.origin.inLine) {
		return 0
	}
	return int(h.origin.inLine[index])
}

// inRecord adds the number of a record to an error, if its line has several.
func inRecord(record int, err error) error {
	if record == 0 {
		return err
	}
	return fmt.Errorf("%w (record %d of this line)", err, record)
}

// ErrorAt wraps err with the position of the event with the given index. If the history was read
// from a file, the result is an *Error with the file and line.
func (h *History) ErrorAt(index int, err error) error {
	if file, line := h.Position(index); file != "" {
		return &Error{file, line, inRecord(h.PositionInLine(index), err)}
	}
	return fmt.Errorf("event %d: %w", index, err)
}

// Marked reports whether an event of operation i has an extra field with the value true, such as
// Jepsen's :final?. Pass the name in lower case and without a question mark: "final".
func (h *History) Marked(i int, mark string) bool {
	_, found := slices.BinarySearch(h.origin.marks[mark], int32(i)) //nolint:gosec // fewer than 2^31 events
	return found
}

// mark adds a mark to operation i.
func (o *origin) mark(name string, i int32) {
	if o.marks == nil {
		o.marks = map[string][]int32{}
	}
	if at, found := slices.BinarySearch(o.marks[name], i); !found {
		o.marks[name] = slices.Insert(o.marks[name], at, i)
	}
}

// AddFrom is like Add, for a history that is derived from h. e.Index is the event of h from which e
// was made, or -1 if there is none. The new event gets the next index, and that event's position and
// marks. The new history has the format and the notes of h, and lacks what h lacks, such as times.
func (b *Builder) AddFrom(h *History, e Event) error {
	from, index, o := e.Index, b.h.events, &b.h.origin
	e.Index = index
	if err := b.add(&e); err != nil {
		return err
	}
	if o.lines == nil {
		*o = h.origin
		o.lines, o.inLine, o.file, o.marks, o.extras = make([]int32, 0, h.events), nil, nil, nil, nil
	}
	_, line := h.Position(from)
	o.lines = append(append(o.lines, make([]int32, index-len(o.lines))...), int32(line)) //nolint:gosec // it was stored as an int32
	if h.origin.inLine != nil {
		o.inLine = append(o.inLine, make([]int32, index+1-len(o.inLine))...)
		o.inLine[index] = int32(h.PositionInLine(from)) //nolint:gosec // it was stored as an int32
	}
	if h.origin.file != nil {
		if o.file = append(o.file, make([]uint16, index+1-len(o.file))...); line > 0 {
			o.file[index] = h.origin.file[from]
		}
	}
	if len(h.origin.marks) > 0 && e.Type == Invoke && e.Process != Nemesis {
		i := h.At(from)
		if i < 0 && from >= 0 { // a completion became an operation of its own
			i = h.completedBy(from)
		}
		for name := range h.origin.marks {
			if h.Marked(i, name) {
				o.mark(name, int32(b.h.Len()-1)) //nolint:gosec // fewer than 2^31 events
			}
		}
	}
	return nil
}

// completedBy returns the operation that the event with the given index completes, or -1.
func (h *History) completedBy(index int) int {
	i, _ := slices.BinarySearch(h.invIdx, int32(index)) //nolint:gosec // fewer than 2^31 events
	for i--; i >= 0 && h.Ret(i) != index; i-- {
	}
	return i
}

// Renamed returns a copy of h in which the kinds of operations have other names. Several kinds may
// get the same name. Transactions keep theirs, and no other kind can become one. The copy shares
// most of its memory with h.
func (h *History) Renamed(names map[string]string) *History {
	c := *h
	c.fs, c.kind = table{}, make([]uint8, h.Len())
	ids := make([]uint8, len(h.fs.names))
	for i, f := range h.fs.names {
		if to, ok := names[f]; ok && !hasMops(f) && !hasMops(to) {
			f = to
		}
		ids[i] = uint8(c.fs.of(f)) //nolint:gosec // no more kinds than h has
	}
	for i, k := range h.kind {
		c.kind[i] = ids[k]
	}
	return &c
}
