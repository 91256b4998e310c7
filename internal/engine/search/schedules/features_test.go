package schedules

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
)

// A feature is a part of the search that the verdict of a generated program may need.
type feature string

const (
	twoKeys      feature = "two keys"
	heldCommits  feature = "held commits"
	oldData      feature = "old data"
	recovery     feature = "recovery"
	threeClients feature = "three clients"
	// bookkeeping adds requests to a key of the call's own, at which the search skips switches.
	bookkeeping feature = "bookkeeping"
)

func generateWith(f feature, seed uint64) program {
	g := generator{rand.New(rand.NewPCG(seed, 2))}
	p := program{feature: f, view: pick(g, asObject, asRow)}
	k := g.IntN(2)
	update := pick(g, [][]statement{
		{read(k), writeNext(k)}, {stopAt(k, 1), add(k)}, {length, insert}, {readDate, extendDate},
	}...)
	o := operation{name: "f", returnsNumber: g.oneIn(2)}
	switch f {
	case twoKeys:
		o.requests = append(oneByOne(oncePerUser), g.split(update)...)
	case oldData:
		o.requests = g.split(slices.Insert(update, 0, stopIfFresh))
	case heldCommits:
		o.requests = []request{atomically(pick(g, stopIfLine, length, read(k)), pick(g, push, push, add(k)))}
	case threeClients:
		o.requests = oneByOne(read(k), compareAndSetUpTo(k, 1+g.IntN(4)))
		o.returnsNumber = false
	case recovery:
		claim, finish := []statement{stopAt(0, jobs), add(0), addToCache}, []statement{add(1), unclaim}
		o.requests = slices.Concat(g.mostlyAtomic(claim), g.mostlyAtomic(finish))
		p.recovers = []request{atomically(stopIfFresh, pick(g, requeue, requeue, requeue, read(0)))}
	case bookkeeping:
		for _, r := range g.split(update) {
			o.requests = append(o.requests, slices.Repeat(oneByOne(keepBooks), g.IntN(4))...)
			o.requests = append(o.requests, r)
		}
	}
	p.operations = []operation{o}
	return p
}

func (g generator) mostlyAtomic(statements []statement) []request {
	if g.oneIn(3) {
		return g.split(statements)
	}
	return []request{atomically(statements...)}
}

// jobs is the length of a queue. The counts have its jobs that were handed out and done, and the cache the claims.
const jobs = 2

var (
	unclaim     = statement{"unclaim", true, func(d *data, _ *frame) { d.cache-- }}
	requeue     = statement{"requeue", true, func(d *data, _ *frame) { d.counts[0], d.cache = d.counts[0]-d.cache, 0 }}
	stopIfFresh = statement{"stopIfFresh", false, func(d *data, f *frame) { f.stopped = !d.old }}
	stopIfLine  = statement{"stopIfLine", false, func(d *data, f *frame) { f.stopped = len(d.line) > 0 }}
	keepBooks   = statement{"keepBooks", true, func(*data, *frame) {}}
	oncePerUser = statement{"oncePerUser", true, func(d *data, f *frame) {
		f.stopped, d.served[f.user] = d.served[f.user], true
	}}
)

// compareAndSetUpTo reports success even if its last try has failed.
func compareAndSetUpTo(k, tries int) statement {
	s := compareAndSet(k)
	return statement{s.name, true, func(d *data, f *frame) {
		s.do(d, f)
		f.tries++
		f.restarts = f.restarts && f.tries < tries
	}}
}

// onlyKey returns what wire.Access.Keys would be on Redis.
func (r request) onlyKey(f frame) string {
	switch name := r.name(); {
	case name == keepBooks.name:
		return f.id
	case len(r.statements) == 1 && strings.ContainsAny(name, "XY"):
		return name[len(name)-1:]
	}
	return ""
}

// canHoldCommit is true for an insert. Other writes lock their rows, so two of them do not overlap.
func (p program) canHoldCommit(r request) bool {
	return p.feature == heldCommits && strings.HasSuffix(r.name(), push.name)
}

// executeUncommitted runs an insert on a snapshot.
func (r request) executeUncommitted(d data, f *frame) (commit func(*data)) {
	snapshot := d.clone()
	r.execute(&snapshot, f)
	inserted := snapshot.line[len(d.line):]
	return func(d *data) { d.line = append(d.line, inserted...) }
}

func TestEqualSwitchesAreSkipped(t *testing.T) {
	switches := func(ownRequests int) int {
		requests := append(slices.Repeat(oneByOne(keepBooks), ownRequests), atomically(add(0)))
		p := program{operations: []operation{{name: "f", requests: requests}}}
		got := hunt{program: p, options: Options{RequiredOnly: true, Only: []string{"f", "f"}}}.run(t)
		if got.Verdict != checker.Valid {
			t.Fatal(got.Conclusion)
		}
		return got.report.Bounds[oneSwitch].Tried
	}
	if few, many := switches(1), switches(8); few != many {
		t.Errorf("tried %d switches with one request to an own key, and %d with eight", few, many)
	}
}
