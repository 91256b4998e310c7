package history

import (
	"cmp"
	"fmt"
)

// operationSize is the memory of one operation in the columns that every History has.
const operationSize = 52

// memory estimates the size of the history so far.
func (l *loader) memory() int64 {
	h, c := l.h, &l.h.txns
	return l.held + l.b.held + c.held + h.keys.bytes + h.errs.bytes + h.forms.bytes + h.nodes.bytes + h.fs.bytes + c.keys.bytes +
		int64(operationSize*h.Len()+4*(len(h.origin.lines)+len(h.origin.inLine))+8*(len(h.observed)+len(h.version))+4*(len(h.errors)+len(h.form))+16*len(h.pairs)+
			4*len(c.From)+21*len(c.Kind)+24*len(c.Messages))
}

// measure returns ErrMemory if the history so far exceeds the limit.
func (l *loader) measure() error {
	if l.measured = l.offset; l.memory() > l.Memory {
		return fmt.Errorf("%w of %d bytes; raise it with --memory", ErrMemory, l.Memory)
	}
	return nil
}

// grow makes room for more operations. Once enough text has shown how long an operation is, it makes
// room for all at once: columns that grow step by step leave as much garbage as they hold.
func (l *loader) grow() {
	h := l.h
	n := max(2*h.Len(), 64)
	size := l.size - l.fileSize + l.text.Size(l.fileSize)
	if done := l.consumed + l.offset; done > 1<<17 && size > done {
		n = max(h.Len()+h.Len()/8, int(1.05*float64(h.Len())*float64(size)/float64(done)))
	}
	if h.Len() >= maxReserved {
		return
	}
	// The size of a file can be a lie, so the room stays within the limit.
	if limit := cmp.Or(l.Memory, 1<<30); h.Len() > 0 {
		n = min(n, max(int(limit/(l.memory()/int64(h.Len()))), h.Len()+h.Len()/4+1))
	}
	scale := func(size int) int {
		return int(float64(size) * float64(min(n, maxReserved)) / float64(max(h.Len(), 1)))
	}
	h.reserve(n)
	if o := &h.origin; o.lines != nil {
		o.lines = withRoom(o.lines, scale(len(o.lines)))
	}
	if c := &h.txns; len(c.Kind) > 0 {
		rows := scale(len(c.Kind))
		c.Kind, c.Key, c.Value = withRoom(c.Kind, rows), withRoom(c.Key, rows), withRoom(c.Value, rows)
		c.List, c.Length = withRoom(c.List, rows), withRoom(c.Length, rows)
	}
	if len(h.pairs) > 0 {
		h.pairs = withRoom(h.pairs, scale(len(h.pairs)))
	}
}
