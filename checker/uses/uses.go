// Package uses lists the keys that each operation read or wrote. A transaction can use several
// keys; any other operation uses one.
package uses

import (
	"iter"
	"slices"

	"github.com/faultline-dev/faultline/history"
)

const (
	// Txn is the kind (history.Event.F) of transactions.
	Txn = "txn"
	// Read is the kind that this package gives to transactions that write nothing.
	Read = "read"
)

// Kind returns op.F. For a transaction that writes nothing it returns Read, or in a log "poll".
func Kind(op history.Event) string {
	if op.F != Txn {
		return op.F
	}
	mops, err := history.MopsIn(make([]history.Mop, 0, 20), op.Value)
	switch {
	case err != nil || slices.ContainsFunc(mops, func(m history.Mop) bool { return m.F != history.MopRead && m.F != history.MopPoll }):
		return op.F
	case len(mops) > 0 && mops[0].F == history.MopPoll:
		return history.MopPoll
	}
	return Read
}

// Use records that an operation read or wrote a key.
type Use struct {
	Op  int
	Key int // index in Table.Keys
	// Row is the index of the micro-operation in Table.Txns, or -1 if the operation is not a
	// transaction.
	Row   int
	Write bool
}

// Table lists the key accesses of all operations in a history.
type Table struct {
	Keys []string
	// Txns are the transactions of the history; nil if there are none.
	Txns *history.Txns

	h     *history.History
	log   *history.Txns // the sends and polls if the history is that of a log; otherwise nil
	reads []bool        // per kind of operation: whether it reads without writing
	txn   int           // index of Txn in h.Fs(), or -1 if the history has no transactions
}

// Of lists the keys that the operations of h use. isRead reports whether operations of kind f only
// read. Transactions are split into their micro-operations, unless h contains sends, polls or a
// malformed transaction.
func Of(h *history.History, isRead func(f string) bool) Table {
	t := Table{Keys: h.Keys(), h: h, txn: slices.Index(h.Fs(), Txn)}
	for _, f := range h.Fs() {
		t.reads = append(t.reads, isRead(f))
	}
	if t.txn < 0 && !slices.Contains(h.Fs(), "send") && !slices.Contains(h.Fs(), "poll") {
		return t
	}
	x, err := h.Txns()
	if err == nil && slices.ContainsFunc(x.Kind, func(k history.MopKind) bool { return k > history.KindRead }) {
		t.log = x
	}
	if t.txn < 0 || err != nil || t.log != nil {
		t.txn = -1
		return t
	}
	t.Txns, t.Keys = x, slices.Concat(h.Keys(), x.Keys)
	return t
}

// All yields all key accesses, in operation order.
func (t Table) All() iter.Seq[Use] {
	return func(yield func(Use) bool) {
		for i := range t.h.Len() {
			f := t.h.FID(i)
			if f != t.txn {
				if !yield(Use{Op: i, Key: t.h.KeyID(i), Row: -1, Write: !t.reads[f] && (t.log == nil || t.sends(i))}) {
					return
				}
				continue
			}
			for row := int(t.Txns.From[i]); row < int(t.Txns.From[i+1]); row++ {
				key := len(t.h.Keys()) + int(t.Txns.Key[row])
				if !yield(Use{Op: i, Key: key, Row: row, Write: t.Txns.Kind[row] != history.KindRead}) {
					return
				}
			}
		}
	}
}

// sends reports whether operation i of a log sends a message.
func (t Table) sends(i int) bool {
	return slices.Contains(t.log.Kind[t.log.From[i]:t.log.From[i+1]], history.KindSend)
}

// Value returns the value that an operation read from a key.
func (t Table) Value(u Use) any {
	switch x := t.Txns; {
	case u.Row < 0:
		return t.h.Go(t.h.Out(u.Op))
	case x.List[u.Row] < 0:
		return t.h.Go(x.Value[u.Row])
	default:
		list := make([]any, x.Length[u.Row])
		for i := range list {
			list[i] = t.h.Go(x.Lists[x.List[u.Row]][i])
		}
		return list
	}
}

// Kind is like the function Kind, for operation i.
func (t Table) Kind(i int) string {
	if t.log != nil && t.h.F(i) == Txn && !t.sends(i) {
		return history.MopPoll
	}
	if t.h.FID(i) != t.txn || slices.ContainsFunc(t.Txns.Kind[t.Txns.From[i]:t.Txns.From[i+1]], func(k history.MopKind) bool { return k != history.KindRead }) {
		return t.h.F(i)
	}
	return Read
}
