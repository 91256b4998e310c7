package auto_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

const declaredRevision = "field rev=version "

// The cases have the form of those in TestNothingIsDropped.
func TestVersionsInAnswers(t *testing.T) {
	t.Parallel()
	const (
		two      = "op:put value:a rev:3; op:put value:b rev:5; "
		getB     = "; op:get value:b"
		twice    = "op:put value:a rev:1; op:put value:b rev:2; op:delete; op:put value:c rev:1; "
		guarded  = "op:put value:a want:0 rev:4; "
		required = "field want=if-version "
	)
	for ops, want := range map[string]string{
		two + "op:get value:b rev:5": "> valid",
		two + "op:get value:b rev:9": "> valid",
		two + "op:get value:b rev:3": "> invalid: version-conflict",
		two + "op:get value:b rev:4": "> invalid: version-conflict",
		two + "op:get value:b rev:2": "> invalid: only at a later version",

		"op:put value:a rev:3; op:get value:a rev:6; op:put value:b rev:5" + getB: "> invalid",
		"op:put value:b rev:3; op:put value:b rev:5; op:get value:b rev:3":        "> invalid: version-regression",
		"op:put value:a rev:3; op:put value:b status:info; op:get value:b rev:4":  "> valid",
		"op:put value:a rev:3; op:put value:b status:info; op:get value:b rev:3":  "> invalid: version-conflict",
		"op:put value:a rev:3; op:append value:b rev:4; op:get value:ab rev:4":    "> valid",

		two + "op:cas old:a new:c swapped:false rev:5" + getB:                       "> valid",
		two + "op:cas old:a new:c swapped:false rev:8" + getB + " rev:5":            "> valid",
		two + "op:cas old:a new:c swapped:false rev:3" + getB:                       "> invalid: version-regression",
		two + "op:cas old:a new:c status:fail observed:b rev:4" + getB:              "> invalid: version-conflict",
		two + "op:cas old:a new:c swapped:false rev:8; op:put value:b rev:7" + getB: "> invalid: version-regression",

		two + "op:delete rev:6; op:delete rev:6; op:get rev:6":                               "> valid",
		two + "op:delete rev:6; op:delete rev:9; op:get rev:6":                               "> valid",
		two + "op:delete rev:6; op:delete rev:0; op:get rev:0":                               "> valid",
		two + "op:delete rev:6 deleted:1; op:delete rev:6 deleted:0; op:get rev:6 deleted:0": "> valid",
		two + "op:delete rev:6 existed:true; op:delete rev:6 existed:false; op:get":          "> valid",
		two + "op:delete rev:6 deleted:0; op:delete rev:6 deleted:1; op:get":                 "> invalid",
		two + "op:delete rev:5; op:get":                                                      "> invalid: version-conflict",
		two + "op:delete rev:4; op:get":                                                      "> invalid: version-regression",
		two + "op:delete rev:6; op:get rev:5":                                                "> invalid: version-conflict",
		two + "op:delete rev:6; op:put value:b rev:6" + getB:                                 "> invalid",

		twice + "op:get value:c rev:1":                       "> valid: begin again",
		twice + "op:put value:d rev:2; op:get value:d rev:1": "> invalid",

		"op:add value:7 rev:3; op:remove value:7 rev:4; op:remove value:7 rev:4; op:read value:[]": "> valid",
		"op:add value:7 rev:3; op:add value:8 rev:3; op:read value:[7 8]":                          "> invalid: version-conflict",

		guarded + "op:get value:a rev:6; op:put value:b want:4 rev:7" + getB:   required + "> valid",
		guarded + "op:get value:a rev:3":                                       required + "> invalid",
		guarded + "op:put value:b want:2 err:ErrVersion rev:3; op:get value:a": required + "> invalid",
	} {
		expectResult(t, ops, records(ops), declaredRevision+want)
	}
	nested := func(read int) string {
		return records(fmt.Sprintf("op:put value:a header:{revision:3}; op:put value:b header:{revision:5}; "+
			"op:get value:b header:{revision:%d}", read))
	}
	expectResult(t, "nested", nested(6), "> valid")
	expectResult(t, "nested", nested(3), "> unknown: --field header.revision=version")
	expectResult(t, "nested", nested(3), "field header.revision=version > invalid")
	expectResult(t, "tokens", records(two+"op:delete rev:6; op:delete rev:6; op:get value:null"), "field rev=token > valid")
	expectResult(t, "tokens", records(two+"op:delete rev:5; op:get value:null"), "field rev=token > invalid")
	undeclared := strings.ReplaceAll(two+"op:get value:b rev:3", "rev:", "revision:")
	expectResult(t, undeclared, records(undeclared), "> unknown: --field revision=version")
}

// A numbering says what a correct store returns as the version of an operation.
type numbering int

const (
	storeRevision numbering = iota // the current revision of the store
	lastChange                     // the revision of the key's last change
	keyCounter                     // the number of changes since the key was created
)

// correctStore returns random operations of a store with three keys. Some of their replies are lost.
func correctStore(r *rand.Rand, n numbering) string {
	var values, changes, counters [3]int
	ops, revision := []string{"op:put key:other value:1", "op:get key:other value:1"}, 0
	for range 30 {
		key, value, old := r.IntN(len(values)), 1+r.IntN(3), 1+r.IntN(3)
		var op, reply string
		isChange := true
		switch r.IntN(4) {
		case 0:
			op = fmt.Sprintf("op:put value:%d", value)
		case 1:
			isChange = values[key] == old
			op, reply = fmt.Sprintf("op:cas old:%d new:%d", old, value), fmt.Sprintf(" swapped:%v", isChange)
		case 2:
			op, value, isChange = "op:delete", 0, values[key] != 0
		default:
			op, reply, isChange = "op:get", strings.Replace(fmt.Sprintf(" value:%d", values[key]), ":0", ":null", 1), false
		}
		if isChange {
			revision++
			values[key], changes[key] = value, revision
			counters[key] = min(value, 1) * (counters[key] + 1)
		}
		reply += fmt.Sprintf(" rev:%d", []int{revision, changes[key], counters[key]}[n])
		if r.IntN(8) == 0 {
			reply = " err:timeout"
		}
		ops = append(ops, fmt.Sprintf("%s key:k%d%s", op, key, reply))
	}
	return strings.Join(ops, "; ")
}

func TestVersionsOfCorrectStoresAreValid(t *testing.T) {
	t.Parallel()
	for seed := range uint64(100) {
		for _, n := range []numbering{storeRevision, lastChange, keyCounter} {
			ops := correctStore(rand.New(rand.NewPCG(seed, 0)), n)
			expectResult(t, ops, records(ops), declaredRevision+"> valid")
		}
	}
}
