package history

import "fmt"

// keyNames assigns string names to the keys of an imported history, where a key can be any value.
// Keys that look alike, such as 1 and "1", get different names.
type keyNames struct {
	names map[string]string // keyed by the JSON of the key
	taken map[string]bool
	text  []byte
}

// of returns the name of a key. A nil key has the name "".
func (k *keyNames) of(key any) string {
	if key == nil {
		return ""
	}
	k.text, _ = appendValue(k.text[:0], key, 0) // the readers return only values that appendValue accepts
	if name, known := k.names[string(k.text)]; known {
		return name
	}
	name := fmt.Sprint(key)
	if k.taken[name] {
		name = string(k.text)
	}
	for k.taken[name] {
		name += "'"
	}
	k.names[string(k.text)], k.taken[name] = name, true
	return name
}

// apply sets op.Key or, for a transaction, the keys of its micro-operations. A key on the
// transaction itself identifies one of several independent tests, so it is used to namespace those
// keys.
func (k *keyNames) apply(op *Event, key any) {
	if !hasMops(op.F) {
		op.Key = k.of(key)
		return
	}
	mops, err := MopsOf(op.Value)
	if err != nil {
		return // History.Txns reports the error
	}
	list, _ := op.Value.([]any)
	for i, x := range list {
		switch m, _ := x.([]any); {
		case mops[i].F == MopPoll:
		case key == nil || key == "":
			mops[i].Key = k.of(m[1])
		default:
			mops[i].Key = k.of([]any{key, m[1]})
		}
	}
	op.Value = MopsValue(mops) // also replaces names such as :append with those that faultline uses
}
