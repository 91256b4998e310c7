package history

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/history/internal/guess"
	"github.com/faultline-dev/faultline/history/internal/syntax"
)

// Input is a file or stream with a history, or with one client's part of it.
type Input struct {
	Name   string // for errors and History.Position
	Reader io.Reader
}

// LoadOptions configure Load. All fields are optional.
type LoadOptions struct {
	// Format is one of Formats. If it is "" or "auto", Load detects the format of each input.
	Format string
	// TimeUnit is the unit of times that are plain numbers. If it is 0, Load infers it.
	TimeUnit time.Duration
	// Order says what orders the events if their times and lines disagree: "time" or "file". If it
	// is "" or "auto", Load decides, and says so in History.Notes.
	Order string
	// Names says what the fields, operations and outcomes of the inputs mean.
	Names Names
	// Verbatim is set if the history is for a model that faultline does not know.
	Verbatim *Verbatim
	// Memory limits the size of the history in memory, in bytes. 0 means no limit.
	Memory int64
	// Zstd returns a reader that decompresses r, using a window of at most maxWindow bytes. The
	// standard library has none, so Load refuses zstd without it.
	Zstd func(r io.Reader, maxWindow uint64) (io.ReadCloser, error)
}

// ErrMemory means that a history does not fit into LoadOptions.Memory.
var ErrMemory = errors.New("the history does not fit into the memory limit")

// Load reads a history in any supported form. Several inputs are joined into one history, in the
// order of their times. History.Notes says what Load assumed or ignored.
//
// The history may lack times, invocations or processes. Before you rely on them, call HasTimes,
// HasInvocations and HasProcesses.
func Load(o LoadOptions, inputs ...Input) (*History, error) {
	l := &loader{LoadOptions: o}
	return l.load(inputs)
}

// Formats returns the names of all formats that Load and Decode can read.
func Formats() []string {
	return []string{guess.FormatOwn, guess.FormatEDN, guess.FormatLog, guess.FormatKV, guess.FormatJSON, guess.FormatCSV}
}

// Decode reads a history in the given format, and returns the name of the format too. With "auto"
// or "", it detects the format.
//
// Unlike Load, it keeps the names of operations, takes whole numbers as nanoseconds, and refuses a
// history without invocations. If the events have no times, Decode uses their positions as times.
func Decode(r io.Reader, name, format string) (*History, string, error) {
	l := &loader{LoadOptions: LoadOptions{Format: format}, literal: true}
	h, err := l.load([]Input{{name, r}})
	return h, cmp.Or(l.format, format), err
}

// loader is the one way from any file to a History. Package syntax turns bytes into records, record
// turns these into events, and invoke and complete store them as operations, in the order of the
// file. What only the whole history shows, such as its order in time, finish then settles in place.
type loader struct {
	LoadOptions
	literal bool // for Decode

	b      Builder
	h      *History // of b
	joined bool

	input
	fields  *guess.Fields
	kept    []keptField // by the ID of a column
	values  values
	keys    keyNames
	clients clients
	times   times
	indexes indexes

	endLine   bool  // every input ends with endLine, so faultline wrote it
	whole     bool  // some input has one record for each operation
	cut       error // where an input is cut off
	size      int64 // length of the texts that were read, plus that of the other files
	consumed  int64 // length of the texts before the current one
	held      int64 // estimated memory of the faults and the loader's own tables
	renamed   []string
	finishing bool
	keyed     bool // some operation has the field key
}

// input is the loader's state for one input.
type input struct {
	name     string
	format   string
	text     *syntax.Text
	fileSize int64 // 0 if it is unknown
	measured int64 // the offset at which the memory was last measured
	line     int   // of the current record
	inLine   int   // which record of that line it is; 0 for the first, since no other is known yet
	lineFrom int   // the index of the first event in that line
	offset   int64 // in the text
	plain    bool  // some lines were as faultline writes them
	ended    bool  // endLine was read
	begun    bool  // some record was read
	// heading is why the first record is no operation, until the next one shows that it is metadata.
	heading *Error
	// calls has the calls in progress by their ids, if the records are Porcupine's events.
	calls map[string]*client
}

func (l *loader) load(inputs []Input) (*History, error) {
	switch {
	case len(inputs) == 0 || len(inputs) > syntax.MaxInputs:
		return nil, fmt.Errorf("history: expected 1 to %d inputs, found %d", syntax.MaxInputs, len(inputs))
	case l.Format != "" && l.Format != "auto" && !slices.Contains(Formats(), l.Format):
		return nil, fmt.Errorf("history: unknown format %q; expected auto or one of %s", l.Format, strings.Join(Formats(), ", "))
	case !slices.Contains([]string{"", "auto", byTime, byFile}, l.Order):
		return nil, fmt.Errorf("history: unknown order %q; expected auto, time or file", l.Order)
	case l.TimeUnit < 0:
		return nil, fmt.Errorf("history: the time unit %v is negative", l.TimeUnit)
	}
	if err := l.Names.Validate(); err != nil {
		return nil, err
	}
	here := func(err error) error { return &Error{l.name, l.line, inRecord(l.inLine, err)} }
	l.fields = guess.NewFields(guess.Options{
		Given: guess.Names(l.Names), Literal: l.literal, Verbatim: (*guess.Verbatim)(l.Verbatim), Note: l.note, Here: here,
	})
	l.h, l.joined, l.endLine = &l.b.h, len(inputs) > 1, true
	l.times = times{last: noTime, rising: true, steady: true}
	l.values.steps.of, l.values.spellings = &l.h.txns, map[any]string{}
	for _, in := range inputs {
		l.size += int64(sizeOf(in.Reader))
	}
	for _, in := range inputs {
		if err := l.read(in); err != nil {
			return nil, err
		}
	}
	if err := l.finish(); err != nil {
		return nil, err
	}
	h := *l.h // without the loader's memory
	return &h, nil
}

func (l *loader) read(in Input) error {
	size, before, o := int64(sizeOf(in.Reader)), l.h.events, &l.h.origin
	text := syntax.OpenText(in.Reader, l.Zstd)
	defer text.Close()
	l.consumed += l.offset
	l.input = input{name: in.Name, text: text, fileSize: size}
	l.fields.File = guess.File{}
	l.clients.nextInput()
	o.files = append(o.files, in.Name)
	err := l.readText(text)
	if failed := text.Err(); failed != nil {
		return fmt.Errorf("history: %s: %w", in.Name, failed)
	}
	if err != nil {
		return err
	}
	if l.size += l.offset - size; l.h.events == before && l.joined {
		l.note("%s contains no operations", in.Name)
		return nil
	}
	if l.endLine = l.endLine && l.ended; before == 0 || l.format == guess.FormatLog {
		o.format = l.format
	}
	return nil
}

func (l *loader) readText(text *syntax.Text) error {
	head := text.Head()
	if err := l.chooseFormat(head); err != nil {
		return &Error{l.name, 1, err}
	}
	var rest io.Reader = text
	if !l.joined && l.format == guess.FormatOwn && l.Names.IsZero() &&
		bytes.HasPrefix(head, []byte(`{"index":`)) && bytes.Contains(head, []byte(`"type":"invoke"`)) {
		if err := l.readPlain(&rest); err != nil {
			return err
		}
	}
	r := syntax.NewReader(rest, l.fields.Syntax, l.line, l.fields.IsField)
	defer r.Close()
	for start, previous := l.offset, 0; ; {
		err := r.Next()
		if err == nil {
			l.line, l.offset = r.Line(), start+r.Offset()
			l.countRecord(l.line == previous)
			previous = l.line
			if err = l.record(&r.Tape); err == nil {
				continue
			}
			if placed, ok := errors.AsType[*Error](err); ok { // it is about an earlier line
				return placed
			}
			err = r.At(err)
		}
		for _, note := range r.Notes {
			if l.joined {
				note = l.name + ": " + note
			}
			l.note("%s", note)
		}
		at, ok := errors.AsType[syntax.Error](err)
		switch {
		case !ok && l.heading != nil && !l.joined:
			return l.heading
		case !ok: // io.EOF
			return nil
		case errors.Is(err, syntax.ErrCut) && l.h.events > 0 && !l.ended:
			l.cut = &Error{l.name, at.Line, syntax.ErrCut}
			return nil
		}
		return &Error{l.name, at.Line, err}
	}
}

// readPlain reads the lines at the beginning of the text that are as faultline writes them, on all
// processors. It leaves the other lines in text.
func (l *loader) readPlain(text *io.Reader) error {
	for events, err := range scan(*text, l.name, scanning{pieceSize, true, text}) {
		if err != nil {
			return err
		}
		length := int64(pieceSize / max(len(events), 1)) // roughly that of a line
		for i := range events {
			l.line, l.offset = l.line+1, l.offset+length
			if err := l.plainEvent(&events[i]); err != nil {
				return &Error{l.name, l.line, err}
			}
		}
	}
	return nil
}

// chooseFormat sets the format and the syntax of the input that begins with head.
func (l *loader) chooseFormat(head []byte) error {
	switch l.format = l.Format; l.format {
	case guess.FormatOwn, guess.FormatJSON:
		l.fields.Syntax = syntax.JSON
	case guess.FormatEDN, guess.FormatKV:
		l.fields.Syntax = syntax.EDN
	case guess.FormatLog:
		l.fields.Syntax = syntax.Log
	case guess.FormatCSV:
		l.fields.Syntax = syntax.CSV
	default:
		l.fields.Syntax = syntax.Detect(head, l.fields.IsField)
		l.format = guess.FormatOf(l.fields.Syntax, head)
	}
	if l.fields.Syntax == syntax.Unknown {
		return guess.NotText(head)
	}
	return nil
}
