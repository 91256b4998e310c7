package linear

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// mutant is a change to one condition of the checker. The tests must notice each of them;
// otherwise they do not test that condition.
type mutant struct {
	what, file, from, to string
}

// also is the separator between the edits of one mutant.
const also = "\n\n"

func mutants() []mutant {
	return []mutant{
		// The algorithm of register.go.
		{"a read may come before the invocation of its write", "blocks.go", "if b.writer >= 0 && r < inv[b.writer] {", "if false && r < inv[b.writer] {"},
		{"a read of a value that was never written is accepted", "blocks.go", "z.found = append(z.found, conflict{kind: kindPhantom, a: k})", ""},
		{"a compare-and-set may expect a value that was never written", "blocks.go", "if !ok {\n\t\t\treturn conflict{kind: kindPhantom", "if !ok {\n\t\t\tcontinue\n\t\t}\n\t\tif false {\n\t\t\treturn conflict{kind: kindPhantom"},
		{"two compare-and-sets may replace the same value", "blocks.go", "if o := x.next; o != 0 {", "if o := x.next; o < 0 {"},
		{"compare-and-sets may form a cycle", "register.go", "if seen < kept {", "if false {"},
		{"rule 2 is not checked", "register.go", "if x.minRet < after && c.kind == kindNone {", "if false && x.minRet < after {"},
		{"rule 2 compares an operation only with the block before it", "register.go", "if x.last > g {", "if true {"},
		{"the returns of reads are ignored", "blocks.go", "b.minRet = min(b.minRet, r)", ""},
		{"rule 3 finds overlaps of chains that do not overlap", "register.go", "if o.f >= g {", "if o.f >= g+3 {"},
		{"rule 3 misses chains that overlap only a little", "register.go", "if o.f >= g {", "if o.f >= g-3 {"},
		{"rule 3 misses a chain whose operations were all concurrent", "register.go", "if f < o.g {", "if f < g && f < o.g {"},
		{"rule 3 misses chains that overlap unless the operations of one were all concurrent", "register.go", "if f < o.g {", "if f > g && f < o.g {"},
		{"the initial value may come at any time", "blocks.go", "block{writer: -1, minRet: -1,", "block{writer: -1, minRet: never,"},
		{"events with equal times are ordered as in the file", "columns.go", "if !h.Tied() && !byKey {", "if true {"},
		{"all keys use the same columns", "plan.go", "p.columns.part(pt.from, pt.from+pt.v.len())", "p.columns.part(0, pt.v.len())"},
		// Operations that are ignored, and those that are not.
		{"writes with an unknown outcome always took effect", "blocks.go", "flags = flagMay", "flags = flagKept"},
		{"operations with an unknown outcome ended when the client gave up", "columns.go", "if all&open == 0 {", "if true {"},
		{"writes with an unknown outcome did not take effect, although their value was read", "blocks.go", "z.blocks[b].flags&(flagRead|flagReplaced) != 0", "z.blocks[b].flags&flagReplaced != 0"},
		{"writes with an unknown outcome did not take effect, although a compare-and-set replaced their value", "blocks.go", "z.blocks[b].flags&(flagRead|flagReplaced) != 0", "z.blocks[b].flags&flagRead != 0"},
		{"a compare-and-set took effect, but not the one whose value it expected", "blocks.go", "b = x.prev\n", "break\n"},
		{"the algorithm of register.go accepts a value that was written twice", "blocks.go", "if !z.table.put(written[z.blocks[i].writer], int32(i)) {", "if !z.table.put(written[z.blocks[i].writer], int32(i)) && false {"},
		{"the algorithm of register.go accepts a write of the initial value", "blocks.go", "if to == history.Nil {", "if false {"},
		{"a failed compare-and-set that recorded the value it saw is ignored", "columns.go", "c.code[k], c.read[k] = reading, o", "c.code[k] = dropped"},
		{"a failed compare-and-set that proves the absence of a value is ignored", "columns.go", "case excluding && h.Error(i) == \"\":", "case false:"},
		// This changes both the schedule and its verification, because one would detect errors of the other.
		{
			"the schedule ignores failed compare-and-sets", "schedule.go",
			"return b == s.cur && s.start[b] < s.z.col.inv[k]" + also + "c == failing && from < inv && to > ret", "return b < 0" + also + "false",
		},
		{"the search ignores a write with an unknown outcome, although its value was read", "view.go", "want(p.must[i].op)", "_ = want"},
		{"the search ignores a write with an unknown outcome, although another operation with an unknown outcome needs it", "view.go", "want(needed[i])", "_ = i"},
		{"the search ignores a write with an unknown outcome, although a failed compare-and-set needs it", "view.go", "if p.must[i].op.Code == model.CodeNot {", "if i < 0 {"},
		{"a witness ignores other writes of the same value", "weaken.go", "return own(saw, from, e.ret) == all(saw, from, e.ret)", "return true || own(saw, from, e.ret) == all(saw, from, e.ret)"},
		// The search.
		{
			"the search places a write at once if it does not change the value", "search.go",
			"!op.Pure || !s.placeRead(k, op)" + also + "!e.op.Pure || !s.placeRead(k, &e.op)" + also + "if ok {\n\t\ts.state = to",
			"!s.placeRead(k, op)" + also + "!s.placeRead(k, &e.op)" + also + "if ok = ok && to == s.state; ok {\n\t\ts.state = to",
		},
		{"a dead end is recognized without comparing the used operations", "exhausted.go", "if s.subset(s.dead.entries[e].used) {", "if true {"},
		{"a dead end is recognized without comparing the state", "exhausted.go", "k.add(int64(s.state))", ""},
		{"a dead end is recognized without comparing the open operations", "exhausted.go", "k.add(recent)", ""},
		{"a write that comes later cannot rescue a read", "search.go", "later[0].inv <= read.ret", "later[0].inv < 0"},
		{"a write with an unknown outcome cannot rescue a read", "search.go", "s.available(c, read.ret) && rescues(c.op)", "c == nil"},
		{"operations with an unknown outcome may take effect before their invocation", "indeterminate.go", "u.may[c.items[c.taken]].inv <= at", "at >= 0"},
		{"the search never tries a write that only an operation with an unknown outcome needs", "indeterminate.go", "s.want(c.op)", ""},
		{"a return comes before an invocation at the same time", "search.go", "must[k].inv <= deadline", "must[k].inv < deadline"},
		{"the search uses up an append that a read needs", "../model/kv.go", "return t.unread", "return true"},
		// Keys whose operations rarely overlap.
		{"a burst ignores the order in real time", "sparse.go", "if e.inv > deadline {", "if false {"},
		{"a burst uses an unknown operation before its invocation", "sparse.go", " || e.inv > deadline", ""},
		{"bursts use an unknown operation twice", "sparse.go", "from.used | 1<<i", "from.used"},
		{"the last burst is not checked", "sparse_pass.go", "followed[i].endBurst()", ""},
		// The dead ends of queues that the search sees early.
		{"the search places a dequeue at once, although another one may have returned the same element", "line.go", "return x.times == 1 && x.taken == 1", "return x.taken > 0"},
		{"a dequeue with an unknown result never takes an element", "line.go", "len(l.held) > 0 && l.spans[l.held[0]].by != forever", "len(l.held) > 0"},
		{"the search for dead ends ignores dequeues with an unknown result", "line.go", "if blind--; blind < 0 {", "if blind = -1; blind < 0 {"},
		{"enqueues with an unknown outcome are ignored", "line.go", "s.taken > 0 && s.taken < s.times:", "false:"},
		{"an enqueue with an unknown outcome ended at its invocation", "line.go", "e.ret = s.by + 1", "e.ret = e.inv"},
		{"all copies of an element were dequeued", "line.go", "if s.taken < s.times {", "if false {"},
		// The rules of sets, and the order of version numbers.
		{"an element may be seen before it was added", "../sets/element.go", "if p.ret < first.inv {\n\t\t\tj.add", "if false {\n\t\t\tj.add"},
		{"an element that was added may be missing", "../sets/element.go", "if len(missed) == 0 {\n\t\treturn", "if true {\n\t\treturn"},
		{"an element may be missing before its remove", "../sets/element.go", "a.ret >= first })", "first < history.Forever })"},
		{"the order of the version numbers is not checked", "claimed.go", "return replay(pr, claimed)", "return true"},
		// Counters.
		{"a counter with negative adds never decreases", "counter.go", "c.rising && n >= 0", "true"},
		{"the adds during a read come before it", "counter.go", "case o.ret < from:", "case o.inv < from:"},
		{"only one of the adds that can come next is tried", "counter_search.go", "s.push(i, j+1 == len(next))", "s.push(i, j >= 0)"},
		// Locks and queues.
		{"holds may overlap", "objects.go", "if b.f < a.g && a.f < b.g {", "if false {"},
		{"holds that meet at one time overlap", "objects.go", "if b.f < a.g && a.f < b.g {", "if b.f <= a.g && a.f <= b.g {"},
		{"an owner may acquire twice", "objects.go", "if open >= 0 {\n\t\t\t\treturn", "if false {\n\t\t\t\treturn"},
		{"an element may be dequeued twice", "../queues/queues.go", "case e.out != nil:\n", "case false:\n"},
		{"an element may be dequeued before it was enqueued", "../queues/queues.go", "case t.ret < e.in.inv:", "case false:"},
		{"elements may overtake each other", "../queues/queues.go", "if b == nil || b.out.ret >= a.out.inv {", "if true {"},
		{"elements dequeued at one time overtake each other", "../queues/queues.go", "b.out.ret >= a.out.inv", "b.out.ret > a.out.inv"},
		{"an element may be missing although later ones were dequeued", "../queues/queues.go", "if e.out != nil && !o.Unordered {", "if false {"},
		{"a dequeue with an unknown outcome took nothing", "../queues/queues.go", "for takers < len(k.unknown) && k.unknown[takers].inv <= g.gone {", "for takers < 0 && k.unknown[takers].inv <= g.gone {"},
		{"an enqueue with an unknown outcome always took effect", "../queues/queues.go", "ends, e.in.ret, func", "ends, e.in.inv, func"},
	}
}

// TestMutants runs short tests against each mutant, through an
// overlay. It takes minutes; with -short it only checks that the code to change still
// exists.
func TestMutants(t *testing.T) {
	t.Parallel()
	others := otherMutants()
	for _, m := range slices.Concat(mutants(), others) {
		src, err := os.ReadFile(m.file)
		if err != nil {
			t.Fatal(err)
		}
		bent, to := string(src), strings.Split(m.to, also)
		for i, from := range strings.Split(m.from, also) {
			if n := strings.Count(bent, from); n != 1 {
				t.Fatalf("%s: %q occurs %d times in %s", m.what, from, n, m.file)
			}
			bent = strings.Replace(bent, from, to[i], 1)
		}
		if !testing.Short() {
			t.Run(m.what, func(t *testing.T) {
				t.Parallel()
				if slices.Contains(others, m) {
					m.run(t, bent, filepath.Dir(m.file), ".*")
				} else { // the fastest first
					m.run(t, bent, ".", "TestHistories", "TestSparse.*", "TestAppendsAgreeWithPorcupine", "TestWorkersAgreeOnManyKeys", "TestAgreeWithBrute", "TestCounterAgreesWithSearch", "TestExhaustive")
				}
			})
		}
	}
}

// run runs tests of the package in a folder, until one fails.
func (m mutant) run(t *testing.T, src, folder string, tests ...string) {
	t.Helper()
	dir := t.TempDir()
	here, err := filepath.Abs(m.file)
	if err != nil {
		t.Fatal(err)
	}
	bent, overlay := filepath.Join(dir, "mutant.go"), filepath.Join(dir, "overlay.json")
	replace, err := json.Marshal(map[string]any{"Replace": map[string]string{here: bent}})
	if err != nil {
		t.Fatal(err)
	}
	for path, data := range map[string][]byte{bent: []byte(src), overlay: replace} {
		if err := os.WriteFile(path, data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	binary := filepath.Join(dir, "mutant.test")
	if out, err := exec.CommandContext(t.Context(), "go", "test", "-c", "-o", binary, "-vet=off", "-ldflags=-s -w", "-overlay", overlay, folder).CombinedOutput(); err != nil {
		t.Fatalf("it does not build:\n%s", out)
	}
	for _, test := range tests {
		cmd := exec.CommandContext(t.Context(), binary, "-test.short", "-test.failfast", "-test.timeout=10m", "-test.run=^"+test+"$")
		cmd.Dir = folder
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Logf("%s: %.200s", test, out)
			return
		}
	}
	t.Errorf("no test noticed that %s", m.what)
}
