package reports

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	faultevents "github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports/internal/story"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
)

type values = map[string]any

// A sketch is a short history with anomalies. Times are in milliseconds, and each operation takes 5.
type sketch struct {
	synthetic.Run

	anomalies []checker.Anomaly // their Ops are the times of the invocations
	faultIDs  int
}

func millis(n int) time.Duration { return time.Duration(n) * time.Millisecond }

func (s *sketch) call(at int, node, f, key string, in, out any) {
	s.Do(at, node, at, at+5, f, key, in, out)
}

func (s *sketch) set(at int, key string, v int64, ttl int) {
	entry := values{"v": v, "ttl_ns": int64(millis(ttl))}
	s.call(at, "n1", "set", key, entry, entry)
}

func (s *sketch) inject(from, to int, fault, node string) {
	s.Length, s.faultIDs = 10*time.Second, s.faultIDs+1
	s.Fault(s.faultIDs, fault, float64(from)/10_000, float64(to)/10_000, []any{node}, nil)
}

// shows adds an anomaly that the last of some operations has shown.
func (s *sketch) shows(name, key, form string, ops ...int) {
	s.anomalies = append(s.anomalies, checker.Anomaly{Name: name, Key: key, Form: form, Ops: ops, Time: millis(ops[len(ops)-1] + 5)})
}

// source returns the run. examined is the content of its shrink.json, or "".
func (s *sketch) source(t *testing.T, examined string) Source {
	t.Helper()
	slices.SortStableFunc(s.Events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	h, err := history.Of(s.Events...)
	if err != nil {
		t.Fatal(err)
	}
	run := Source{History: h, Dir: t.TempDir(), Results: rundir.Results{System: "store", Verdict: checker.Invalid}}
	for _, a := range s.anomalies {
		a.Ops = slices.Clone(a.Ops)
		for n, at := range a.Ops {
			a.Ops[n] = slices.IndexFunc(s.Events, func(e history.Event) bool { return e.Type == history.Invoke && e.Time == millis(at) })
		}
		run.Results.Anomalies = append(run.Results.Anomalies, rundir.Anomaly{Anomaly: a})
	}
	if examined == "" {
		return run
	}
	if err := os.WriteFile(filepath.Join(run.Dir, experiments.File), []byte(examined), 0o600); err != nil {
		t.Fatal(err)
	}
	return run
}

// requireStory checks that a run's story has some texts in their order, and lacks those that begin with "not ".
func requireStory(t *testing.T, run Source, texts ...string) {
	t.Helper()
	a := accountOf(run)
	var lines []string
	for _, e := range a.story.Events {
		lines = append(lines, clock(e.Facts[0].At)+" "+e.Text())
	}
	whole := strings.Join(append(lines, a.story.OtherFaults(), a.story.Remark, a.shared), "\n")
	rest := whole
	for _, text := range texts {
		var found bool
		if lacking, isNot := strings.CutPrefix(text, "not "); isNot {
			found = !strings.Contains(whole, lacking)
		} else {
			_, rest, found = strings.Cut(rest, text)
		}
		if !found {
			t.Fatalf("want %q in:\n%s", text, whole)
		}
	}
	if len(lines) > story.MaxEvents {
		t.Errorf("the story is too long:\n%s", whole)
	}
}

// lateLoss has an element that n2 keeps through several faults, and loses in a power cut.
func lateLoss() *sketch {
	s := &sketch{}
	s.call(100, "n1", "add", "k", int64(4), int64(4))
	for at := 500; at < 5000; at += 500 {
		s.inject(at, at+200, "pause", "n3")
	}
	s.call(6000, "n2", "read", "k", nil, []any{int64(4)})
	s.inject(6500, 7000, "disk:lose-unsynced", "n2")
	s.call(8000, "n2", "read", "k", nil, []any{})
	s.shows("lost", "k", "", 100, 8000)
	return s
}

func TestStoryHasTheFaultAfterTheLastGoodAnswer(t *testing.T) {
	t.Parallel()
	requireStory(t, lateLoss().source(t, ""), "add 4", "4 is among them. This is its last good answer.", "n2 loses power", "4 is missing",
		"Other faults before that: n3 paused at 0.500 s;")
}

func TestStoryHasEachOfManyFaultsDuringTheDamage(t *testing.T) {
	t.Parallel()
	s := lateLoss()
	for at := 7100; at < 7900; at += 100 {
		s.inject(at, at+50, "kill", "n1")
	}
	run := s.source(t, "")
	told := 0
	for _, e := range accountOf(run).story.Events {
		for _, f := range e.Facts {
			if f.Kind == story.Fault && f.At > 6*time.Second {
				told++
			}
		}
	}
	if told != 9 {
		t.Errorf("the story has %d of 9 faults", told)
	}
	requireStory(t, run, "last good answer", "4 is missing")
}

func TestStoryOmitsWhatExperimentsFoundUnnecessary(t *testing.T) {
	t.Parallel()
	with := func(needs string) Source {
		return lateLoss().source(t, `{"format": 2, "anomaly": "lost", "needs": [`+needs+`]}`)
	}
	const (
		noPause    = `{"faults": ["partition-or-pause"], "answer": "unnecessary"}`
		noPowerCut = `{"faults": ["power-cut"], "answer": "unnecessary"}`
		noCrash    = `{"faults": ["power-cut", "crash"], "answer": "unnecessary"}`
		either     = `{"faults": ["partition-or-pause", "power-cut", "crash"], "answer": "necessary"}`
	)
	requireStory(t, with(noPause), "loses power", "not paused")
	requireStory(t, with(noPowerCut), "loses power") // the experiment had a kill in its place
	requireStory(t, with(noCrash), "not loses power")
	requireStory(t, with(noPause+","+noCrash+","+either), "paused", "loses power")
}

func TestStoryKeepsTheFaultsOfAShrunkSimulation(t *testing.T) {
	t.Parallel()
	run := lateLoss().source(t, `{"format": 2, "anomaly": "lost", "needs": [{"faults": ["power-cut", "crash"], "answer": "unnecessary"}]}`)
	if err := os.WriteFile(filepath.Join(run.Dir, experiments.ScriptFile), []byte("[]"), 0o600); err != nil {
		t.Fatal(err)
	}
	requireStory(t, run, "loses power")
}

func TestStoryOfATokenHasItsLastHolder(t *testing.T) {
	t.Parallel()
	s := &sketch{}
	grant := func(at int, token int64) {
		s.call(at, "n1", "acquire", "k", values{"owner": "a"}, values{"owner": "a", "lease_ns": int64(millis(500)), "token": token})
	}
	grant(100, 1)
	grant(700, 2)
	grant(1300, 3)
	s.Do(1300, "n1", 1400, 1900, "release", "k", values{"owner": "a"}, "?")
	grant(3000, 1)
	s.shows("fence-regression", "k", "", 100, 3000)
	requireStory(t, s.source(t, ""), "(token 1)", "(token 3)", "1.805 s The lease of", "(token 1)", "not (token 2)")
}

func TestStoryOmitsTheEffectsOfUnnecessaryFaults(t *testing.T) {
	t.Parallel()
	f, s := truncationRun(t, "x")
	examined := `{"format": 2, "anomaly": "lost", "needs": [{"faults": ["crash", "partition-or-pause"], "answer": "unnecessary"}],
		"rate": {"tries": 2, "shown": 0}, "summary": {"sentences": ["It needs no fault."], "command": "faultline run", "takes": "9 s"}}`
	if err := os.WriteFile(filepath.Join(f.Path, experiments.File), []byte(examined), 0o600); err != nil {
		t.Fatal(err)
	}
	requireStory(t, s, "add 1", "1 is missing", "each fault before it unnecessary", "not killed", "not becomes the leader", "not truncates")
	var page strings.Builder
	if err := WriteHTML(&page, s); err != nil {
		t.Fatal(err)
	}
	above, _, _ := strings.Cut(page.String(), `<section class="story"`)
	if !strings.Contains(above, "It needs no fault.") || strings.Contains(page.String(), "shows it in") {
		t.Error("the experiments are not above the picture, or a command that has not shown the anomaly is offered")
	}
}

func TestStoryEndsTheDamageAtTheFirstBadAnswer(t *testing.T) {
	t.Parallel()
	s := &sketch{}
	s.call(100, "n1", "write", "k", int64(1), int64(1))
	s.call(200, "n1", "write", "k", int64(2), int64(2))
	s.inject(300, 400, "kill", "n1")
	s.call(500, "n1", "read", "k", nil, int64(1))
	s.inject(600, 700, "pause", "n2")
	s.call(900, "n1", "read", "k", nil, int64(1))
	s.shows("lost-write", "k", "", 100, 200, 900)
	requireStory(t, s.source(t, ""), "write 2", "n1 is killed", "0.505 s", "first bad answer", "0.905 s", "not n2 is paused")
}

// Each key is deleted and set again. Only the second one vanishes just when its old time to live ends.
func TestStoryLeadsWithTheValueThatVanishesWithItsOldLease(t *testing.T) {
	t.Parallel()
	s := &sketch{}
	for n, key := range []string{"a", "b", "c"} {
		at := 3000 * n
		s.set(at+10, key, 1, []int{300, 1000, 300}[n])
		s.call(at+100, "n1", "delete", key, nil, nil)
		s.set(at+400, key, 2, 0)
		s.call(at+900, "n1", "get", key, nil, int64(2))
		s.call(at+1100, "n1", "get", key, nil, nil)
		s.shows("early-eviction", key, "", at+400, at+1100)
	}
	for at := 9000; at < 9200; at += 10 { // most values are replaced, so three deletes are no coincidence
		s.set(at, "other", int64(at), 0)
	}
	s.inject(3200, 3300, "partition", "n3")
	requireStory(t, s.source(t, ""), "set 1 for 1 s on b", "delete on b", "set 2 on b", "last good answer",
		"4.015 s The time to live of the old value 1 would end now.", "read of b: nothing",
		"In each of the 3 early evictions, an earlier value of the key was deleted", "not partition")
}

// Only one of three keys has had a time to live that ends at its eviction, so that is a coincidence.
func TestStoryOmitsAnOldValueThatOtherEvictionsLack(t *testing.T) {
	t.Parallel()
	s := &sketch{}
	s.set(10, "a", 1, 1000)
	for n, key := range []string{"a", "b", "c"} {
		s.set(400+10*n, key, 2, 0)
		s.call(900+10*n, "n1", "get", key, nil, int64(2))
		s.call(1100+10*n, "n1", "get", key, nil, nil)
		s.shows("early-eviction", key, "", 400+10*n, 1100+10*n)
	}
	requireStory(t, s.source(t, ""), "set 2 on a", "read of a: nothing", "not set 1", "not time to live of")
}

func TestStoryFindsTheKeyOfAnImpossibleReply(t *testing.T) {
	t.Parallel()
	s := &sketch{}
	s.set(100, "k", 6, 1000)
	s.call(1102, "n1", "get", "k", nil, nil)
	s.Events[len(s.Events)-1].Type = history.Fail
	s.anomalies = []checker.Anomaly{{Name: "impossible-reply", Time: millis(1108)}}
	requireStory(t, s.source(t, ""), "set 6 for 1 s on k", "k expires while the next request is under way", "the reply is impossible")
}

func TestStoryHasTheCompactionAtTheRevisionOfItsChange(t *testing.T) {
	t.Parallel()
	s := &sketch{}
	s.inject(10, 9000, "admin:compact", "n2")
	for n, revision := range []int64{8, 9, 12} {
		task := faultevents.Task{ID: "1", Name: "compact", Node: "n2", Facts: values{"revision": revision}}
		for i, outcome := range []history.Type{history.Invoke, history.OK} {
			e := task.Event(outcome, nil)
			e.Time = millis(200 + 100*n + i)
			s.Events = append(s.Events, e)
		}
	}
	s.call(100, "n1", "write", "", "delete k0", "r9; n1 k0=4 r6 c2 v3")
	for _, at := range []int{600, 700} {
		s.call(at, "n1", "watch", "", "w1 k0 from 9", nil)
		s.call(at+50, "n1", "receive", "", nil, "w1 put k0=11 r10 c10 v1")
		s.shows("lost-event", "k0", "delete", 100, at, at+50)
	}
	requireStory(t, s.source(t, ""), "delete of k0 at revision 9", "compacts the history at revision 9, which is exactly",
		"the change is a delete; a compaction at exactly its revision", "not revision 8", "not revision 12")
}

func TestStoryHasTheEndOfALease(t *testing.T) {
	t.Parallel()
	lease := int64(millis(500))
	lock := &sketch{}
	lock.call(100, "n1", "acquire", "k", values{"owner": "a"}, values{"owner": "a", "lease_ns": lease})
	lock.call(700, "n1", "acquire", "k", values{"owner": "b"}, values{"owner": "b", "lease_ns": lease})
	lock.Do(100, "n1", 200, 805, "update", "k", values{"owner": "a"}, values{"owner": "a", "wrote": int64(1)})
	lock.shows("lost-update-under-lock", "k", "", 100, 700, 200)
	requireStory(t, lock.source(t, ""), "acquires", "0.605 s The lease of", "acquires", "at 0.200 s, before its lease ended")

	session := &sketch{}
	own, granted := values{"session": "s1"}, values{"session": "s1", "lease_ns": lease}
	session.call(100, "n1", "open-session", "k", own, granted)
	session.call(300, "n1", "renew-session", "k", own, granted)
	session.call(400, "n1", "renew-session", "k", values{"session": "s2"}, values{"session": "s2", "lease_ns": lease})
	session.call(5000, "n1", "use-session", "k", own, values{"accepted": true})
	session.shows("late-expiry", "k", "", 100, 5000)
	requireStory(t, session.source(t, ""), "open-session", "renew-session s1", "0.805 s The lease of the session ends", "not s2")
}

// Two wrong answers of one node may be chance, and five are not.
func TestAnomaliesShareOnlyWhatIsNoCoincidence(t *testing.T) {
	t.Parallel()
	for count, want := range map[int]string{2: "not comes from", 5: "the wrong answer comes from n2"} {
		s := &sketch{}
		s.call(10, "n1", "write", "k", int64(1), int64(1))
		for n := range count {
			at := 100 * (n + 1)
			s.call(at, "n2", "read", "k", nil, nil)
			s.call(at+10, "n1", "read", "k", nil, int64(1))
			s.call(at+20, "n3", "read", "k", nil, int64(1))
			s.shows("stale-read", "k", "", 10, at)
		}
		requireStory(t, s.source(t, ""), want)
	}
}

// The witness of a search also has the operations that were in progress when its last answer came.
func TestStoryOfAContradictionHasTheAnswerThatNoOrderExplains(t *testing.T) {
	t.Parallel()
	s := &sketch{}
	s.call(100, "n1", "take", "k", int64(1), int64(1))
	for process := range 4 {
		s.Do(process, "n1", 190+process, 900, "take", "k", int64(1), int64(2+process))
	}
	s.call(200, "n2", "last", "k", nil, int64(77))
	s.shows("nonlinearizable", "k", "", 100, 190, 191, 192, 193, 200)
	requireStory(t, s.source(t, ""), "take 1", "77")
}
