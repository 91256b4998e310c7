package history

import (
	"math"
	"time"
	"unicode/utf8"
)

// canonical is the fast path of decode. It parses only the exact format that AppendJSON writes. For
// any other line it returns false and may leave op partly filled.
func (d *decoder) canonical(line []byte, op *Event) bool {
	d.b, d.i = line, 0
	var index, at, process int64
	ok := d.skip(`{"index":`) && d.readInt(&index) &&
		d.skip(`,"time":`) && d.readInt(&at) && at >= 0 &&
		d.skip(`,"process":`) && d.readInt(&process) && process >= -1 && process <= math.MaxInt32 &&
		d.skip(`,"type":"`) && d.readType(&op.Type) &&
		d.skip(`,"f":`) && d.readString(&op.F) &&
		(!d.skip(`,"key":`) || d.readString(&op.Key)) &&
		d.skip(`,"value":`) && (d.readSteps(op) || d.readValue(&op.Value)) &&
		(!d.skip(`,"observed":`) || d.readObserved(op)) &&
		(!d.skip(`,"node":`) || d.readString(&op.Node)) &&
		(d.end() || // most events have no other fields
			(!d.skip(`,"server":`) || d.readString(&op.Server)) &&
				(!d.skip(`,"version":`) || d.readInt(&op.Version)) &&
				(!d.skip(`,"form":`) || d.readString(&op.Form)) &&
				(!d.skip(`,"error":`) || d.readString(&op.Error)) &&
				d.end())
	op.Index, op.Time, op.Process = int(index), time.Duration(at), Process(process)
	return ok
}

// skip consumes text if it comes next in the input, and reports whether it did.
func (d *decoder) skip(text string) bool {
	if len(d.b)-d.i < len(text) || string(d.b[d.i:d.i+len(text)]) != text {
		return false
	}
	d.i += len(text)
	return true
}

func (d *decoder) take(c byte) bool {
	if d.i < len(d.b) && d.b[d.i] == c {
		d.i++
		return true
	}
	return false
}

func (d *decoder) end() bool { return d.i == len(d.b)-1 && d.b[d.i] == '}' }

func (d *decoder) readInt(n *int64) (ok bool) {
	*n, ok = d.int()
	return ok
}

// readSteps reads the value of a transaction into columns, if it can.
func (d *decoder) readSteps(op *Event) bool {
	if d.txns == nil || !hasMops(op.F) {
		return false
	}
	s := d.transaction()
	if s != nil {
		op.Value = s
	}
	return s != nil
}

func (d *decoder) readObserved(op *Event) bool {
	op.Observed = new(Seen)
	return d.readValue(&op.Observed.Value)
}

// readValue reads the usual values itself, and all others through the tape.
func (d *decoder) readValue(v *any) bool {
	if d.readScalar(v) {
		return true
	}
	start := d.i
	var a, b any
	if d.take('[') && d.readScalar(&a) && d.take(',') && d.readScalar(&b) && d.take(']') {
		*v = []any{a, b}
		return true
	}
	length, err := d.tape.ParseJSON(d.b[start:])
	if err == nil {
		*v, err = d.valueAt(0)
	}
	d.i = start + length
	return err == nil
}

// readScalar reads an integer, null or a string. If it finds none, it reads nothing.
func (d *decoder) readScalar(v *any) bool {
	if n, ok := d.int(); ok {
		*v = d.boxed(n)
		return true
	}
	if d.skip("null") {
		*v = nil
		return true
	}
	var s string
	ok := d.readString(&s)
	if ok {
		*v = s
	}
	return ok
}

// readType reads a type up to its closing quote. The opening quote has been read.
func (d *decoder) readType(t *Type) bool {
	switch {
	case d.skip(`ok"`):
		*t = OK
	case d.skip(`invoke"`):
		*t = Invoke
	case d.skip(`fail"`):
		*t = Fail
	case d.skip(`info"`):
		*t = Info
	default:
		return false
	}
	return true
}

// isPlain reports whether Load would leave the name and the value of op as they are.
func isPlain(op *Event) bool {
	list, isList := op.Value.([]any)
	if op.Process == Nemesis || !isList && (op.F == "read" || op.F == "write" || op.F == "txn") {
		return true
	}
	for i := range len(op.F) {
		if c := op.F[i]; c-'A' <= 'Z'-'A' || c == ':' || c == ' ' || c >= utf8.RuneSelf {
			return false
		}
	}
	if len(list) == 0 {
		return op.F != ""
	}
	step, _ := list[0].([]any)
	if len(step) == 0 {
		return !hasMops(op.F)
	}
	_, named := step[0].(string)
	return !named
}
