package schedules

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/explain/findings"
)

// only returns a program with the one operation f.
func only(requests ...request) program {
	return program{operations: []operation{{name: "f", requests: requests}}}
}

func (p program) with(change func(*program)) program {
	p.operations = slices.Clone(p.operations)
	change(&p)
	return p
}

func spelled(s spelling, onError reaction, statements ...statement) request {
	return request{statements, s, onError}
}

var (
	lock   = statement{"lock", true, func(d *data, f *frame) { f.restarts, d.locked = d.locked, true }}
	unlock = statement{"unlock", true, func(d *data, _ *frame) { d.locked = false }}

	register       = statement{"register", true, func(d *data, f *frame) { d.workers = append(d.workers, f.worker) }}
	stopIfStranger = statement{"stopIfStranger", false, func(d *data, f *frame) {
		f.stopped = !slices.Contains(d.workers, f.worker)
	}}

	lostUpdate = only(oneByOne(read(0), writeNext(0))...)
	counter    = only(atomically(add(0)))
	// wrongPlace tells a client that it is second in the line, and puts it first.
	wrongPlace = only(oneByOne(length, insert)...).with(func(p *program) { p.operations[0].returnsNumber = true })
)

func TestEachBugIsOneFinding(t *testing.T) {
	const race = "race-condition in f"
	manyReads := slices.Repeat([]statement{read(1)}, roundsMax)
	lateRead := statement{read(1).name, false, func(d *data, f *frame) { f.stopped = d.counts[0] != f.number }}
	for name, c := range map[string]struct {
		program program
		want    string
	}{
		"a function writes":      {only(atomically(read(0)), spelled(storedFunction, raise, writeNext(0))), race},
		"the text varies":        {only(atomically(read(0)), spelled(varyingText, raise, writeNext(0))), race},
		"a long gap":             {only(oneByOne(slices.Concat([]statement{readDate}, manyReads, []statement{extendDate})...)...), race},
		"a late round of a loop": {only(oneByOne(slices.Concat(manyReads, []statement{read(0), lateRead})...)...).beside(add(0)), race},
		"a random shard":         {only(oneByOne(readShard, writeShard)...), race},
		"order in a text":        {wrongPlace.with(func(p *program) { p.view = asDocument }), race},
		"a declared order":       {wrongPlace.with(func(p *program) { p.view = asOrderedObject }), race},
		"two partners":           {lostUpdate.beside(add(0)), race},
		"resent in other words":  {only(spelled(varyingText, resend, add(0))), "repeated-request in f"},
		"resent, and then refused": {
			only(spelled(varyingText, resend, once), atomically(push)), "repeated-request in f",
		},
		"a retry pays twice": {
			counter.with(func(p *program) { p.operations[0].retried = true }), "repeated-request in f",
		},
		"the invariant raises": {
			counter.with(func(p *program) {
				p.invariant, p.invariantRaises = func(d data) bool { return d.counts[0] == 0 }, true
			}),
			"broken-invariant in f",
		},
		"an observer fills a cache": {
			counter.with(func(p *program) { p.fill = oneByOne(stopIfCached, addToCache) }), "race-condition in show",
		},
		"only a later operation shows it": {
			only(oneByOne(readStock, writeStock)...).beside(publishStock), race,
		},
		"a lock is kept": {only(atomically(lock, stopAt(0, 1), add(0), unlock)), "hanging-operation in f"},
		"workers register": {
			only(oneByOne(stopIfStranger, read(0), writeNext(0))...).
				with(func(p *program) { p.connect = oneByOne(register) }),
			race,
		},
	} {
		got := hunt{program: c.program}.run(t)
		if got.Verdict != checker.Invalid || !slices.Equal(got.causes(), []string{c.want}) {
			t.Errorf("%s: got %v with %q, want %q", name, got.Verdict, got.causes(), c.want)
		}
	}
}

// beside adds the operation g.
func (p program) beside(s statement) program {
	return p.with(func(p *program) { p.operations = append(p.operations, operation{name: "g", requests: oneByOne(s)}) })
}

func TestResultSaysWhatWasNotTested(t *testing.T) {
	inBackground := func(p *program) { p.background = oneByOne(register) }
	onTimer := func(p *program) { p.background, p.idleFor = oneByOne(register), time.Second/2 }
	returnsNumber := func(p *program) { p.operations[1].returnsNumber = true }
	ignoring := func(name string) func(*program) { return func(p *program) { p.ignored = []string{name} } }
	lostStock := only(oneByOne(readStock, writeStock)...)
	used := false
	firstUse := statement{"firstUse", true, func(_ *data, f *frame) { f.stopped, used = used, true }}
	struck := false
	rareLoss := statement{"rareLoss", true, func(d *data, f *frame) {
		if d.counts[0] != f.number && !struck {
			f.stopped, struck = true, true
			d.counts[0] = 0
		}
	}}
	for _, c := range []struct {
		hunt    hunt
		verdict checker.Verdict
		says    string
	}{
		{hunt{program: wrongPlace}, checker.Valid, "declare show as ordered"},
		{hunt{program: counter.beside(read(0))}, checker.Unknown, "g never changed the stores"},
		{hunt{program: counter.beside(read(0)).with(returnsNumber)}, checker.Valid, "Not tested: any write of g"},
		{hunt{program: counter.beside(zero(1))}, checker.Unknown, "the setup probably lacks"},
		{hunt{program: counter.beside(refuseBelow(1, 1))}, checker.Unknown, "g never succeeded"},
		{hunt{program: counter.beside(refuseBelow(0, 7))}, checker.Valid, overlapRow + " safe"},
		{hunt{program: counter.with(onTimer)}, checker.Valid, backgroundRow + " not tested"},
		{hunt{program: lostStock}, checker.Valid, overlapRow + " not tested no serial order leaves such data in stock"},
		{hunt{program: lostStock.with(ignoring("st*"))}, checker.Valid, overlapRow + " safe"},
		{hunt{program: counter.with(inBackground)}, checker.Valid, backgroundRow + " not tested"},
		{hunt{program: only(atomically(read(0)))}, checker.Unknown, "f never changed the stores"},
		{hunt{program: only(atomically(read(0))).with(inBackground)}, checker.Unknown, "f never changed the stores"},
		{hunt{program: only(atomically(add(0), firstUse))}, checker.Unknown, "repetition of the first serial run"},
		{hunt{program: only(atomically(read(0)), atomically(rareLoss, add(0)))}, checker.Unknown, "race-condition"},
		{hunt{program: lostUpdate, interrupts: true}, checker.Unknown, "race-condition"},
	} {
		got := c.hunt.run(t)
		if text := fmt.Sprint(got.Conclusion, fmt.Sprint(got.report.Reach())); got.Verdict != c.verdict || !strings.Contains(text, c.says) {
			t.Errorf("want %v and %q, got %s", c.verdict, c.says, text)
		}
	}
}

// The first operation that follows the pair shows the damage, and the second one would cover it up, or the reverse.
func TestNoLaterOperationCoversUpDamage(t *testing.T) {
	reset := statement{"reset", true, func(d *data, _ *frame) { d.stock, d.counts[1] = 0, 0 }}
	for _, later := range [][2]statement{{publishStock, reset}, {reset, publishStock}} {
		p := only(oneByOne(readStock, writeStock)...).beside(later[0])
		p.operations = append(p.operations, operation{name: "h", requests: oneByOne(later[1])})
		got := hunt{program: p, options: Options{RequiredOnly: true, Only: []string{"f", "f"}}}.run(t)
		if !slices.Equal(got.causes(), []string{"race-condition in f"}) {
			t.Errorf("%s first: got %q, %+v", later[0].name, got.causes(), got.Rows)
		}
	}
}

func TestAcceptedRaceHidesNoOther(t *testing.T) {
	f := hunt{program: lostUpdate}.run(t).findings[0]
	accepted := []findings.Accepted{accept(f)}
	got := hunt{program: lostUpdate, accepted: accepted}.run(t)
	if got.ExitCode != 0 || !got.report.Bounds[similarState].Complete || got.report.Bounds[similarState].Of == 0 {
		t.Errorf("the accepted race gives %+v after %+v", got.Conclusion, got.report.Bounds)
	}
	if got := (hunt{program: lostUpdate.beside(set(0)), accepted: accepted}).run(t); got.Verdict != checker.Invalid {
		t.Errorf("a race with another operation gives %+v", got.Conclusion)
	}
}

func TestErrorBelongsToTheOperationThatRaisesIt(t *testing.T) {
	check := statement{"check", false, func(d *data, f *frame) { f.conflicts = d.counts[0] != f.number }}
	got := hunt{program: only(oneByOne(read(0), check)...).beside(add(0)), deep: true}.run(t)
	if !slices.Equal(got.causes(), []string{"unexpected-error in f"}) {
		t.Errorf("got %q", got.causes())
	}
}

func TestTwoRacesOfOneOperationAreTwoFindings(t *testing.T) {
	got := hunt{program: only(oneByOne(read(0), writeNext(0), readDate, extendDate)...)}.run(t)
	want := []string{"race-condition in f", "race-condition in f", "partial-operation in f"}
	if !slices.Equal(got.causes(), want) {
		t.Errorf("got %q", got.causes())
	}
}

func TestWaitingWithAVaryingRequestIsNoHang(t *testing.T) {
	got := hunt{program: only(spelled(varyingText, raise, lock), atomically(add(0), unlock))}.run(t)
	if !strings.Contains(fmt.Sprint(got.Rows), overlapRow+" safe") {
		t.Errorf("got %+v", got.Conclusion)
	}
}

func TestAcceptedBugsDoNotReturnInDeeperSchedules(t *testing.T) {
	h := hunt{program: only(atomically(stopAt(0, 1), add(0)), atomically(add(1))), deep: true}
	for _, f := range h.run(t).findings {
		h.accepted = append(h.accepted, accept(f))
	}
	if got := h.run(t); len(h.accepted) == 0 || got.ExitCode != 0 || got.report.Bounds[switchAndFault].Tried == 0 {
		t.Errorf("got %+v after %+v", got.Conclusion, got.report.Bounds)
	}
}

func accept(f findings.Finding) findings.Accepted {
	return findings.Accepted{Signature: f.Signature, Guarantee: f.Guarantee, Format: findings.KnownFormat}
}

func TestAnInterruptedSearchCountsWhatRemains(t *testing.T) {
	got := hunt{program: lostUpdate.beside(add(0)), interrupts: true}.run(t)
	left := 0
	for _, b := range got.report.Bounds {
		if b.Required {
			left += b.Of - b.Tried
		}
	}
	want := phrase.Plural(left, Name) + " remained untried: the search ended before them."
	if left < 10 || !slices.Contains(got.Missing, want) || got.report.Ended {
		t.Errorf("want %q, got %q after %+v", want, got.Missing, got.report.Bounds)
	}
}

func TestSimilarStatesOfARandomChoiceAreSearched(t *testing.T) {
	got := hunt{program: only(atomically(read(0)), atomically(readShard, writeShard))}.run(t)
	if bounds := got.report.Bounds; !got.report.Ended || !bounds[oneSwitch].Complete || !bounds[similarState].Complete {
		t.Errorf("got %+v", bounds)
	}
}
