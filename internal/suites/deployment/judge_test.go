package deployment

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// A store says which node acknowledges a write to a key at some second, or "" if none does, and whether it is lost.
type store func(second float64, key int) (by string, lost bool)

func always(node string) store { return func(float64, int) (string, bool) { return node, false } }

// between returns a store in which n1 serves until one second, and another node from a later one.
func between(from, to float64, next string) store {
	return func(at float64, _ int) (string, bool) {
		switch {
		case at < from:
			return "n1", false
		case at < to:
			return "", false
		}
		return next, false
	}
}

// injected returns the events of a fault that is in place a second after its step has begun.
func injected(name string, from, to time.Duration, targets ...string) (events []history.Event) {
	kind, arg, _ := strings.Cut(name, ":")
	add := func(at time.Duration, typ history.Type, phase string) {
		e := evidence.Event{ID: fmt.Sprint(name, from), Arg: arg, Phase: phase, Targets: targets, TookEffect: true}
		if len(targets) > 1 { // only a cut of all nodes finds one that writes
			e.Evidence = map[string]any{"damage": map[string]any{"cut": 1}}
		}
		events = append(events, history.Event{Process: history.Nemesis, Time: at, Type: typ, F: kind, Value: e.Value()})
	}
	add(from-time.Second, history.Invoke, evidence.Start)
	add(from, history.OK, evidence.Start)
	add(from, history.OK, evidence.Probe)
	add(to, history.Invoke, evidence.Heal)
	add(to, history.OK, evidence.Heal)
	return events
}

// writesOf returns the history of a run that adds to two sets ten times a second, and reads them in the end.
func writesOf(t *testing.T, lasts time.Duration, s store, events ...history.Event) *history.History {
	t.Helper()
	for key := range 2 {
		kept := []any{}
		op := history.Event{Process: history.Process(key), Key: fmt.Sprint("k", key), Node: "n3"}
		perform := func(outcome history.Type, by string, result any) {
			op.Type, op.Server = history.Invoke, ""
			events = append(events, op)
			op.Type, op.Server, op.Value = outcome, by, result
			events = append(events, op)
		}
		for at := time.Duration(0); at < lasts; at += 100 * time.Millisecond {
			op.F, op.Time, op.Value = "add", at, at.Milliseconds()
			op.Process += 2 // a process ends with an unknown outcome
			by, lost := s(at.Seconds(), key)
			perform(map[bool]history.Type{true: history.Info, false: history.OK}[by == ""], by, op.Value)
			if by != "" && !lost {
				kept = append(kept, op.Value)
			}
		}
		op.Process += 2
		op.F, op.Time, op.Value = "read", lasts, nil
		perform(history.OK, "", kept)
	}
	slices.SortStableFunc(events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

// summary returns the damages of a row, its outage, and a question mark if it has a doubt.
func summary(row Row) (text string) {
	for _, risk := range row.Risks {
		text += string(risk.Damage) + ", "
	}
	if text += row.Cells[len(row.Cells)-1].Text; row.Doubt != "" {
		text += "?"
	}
	return text
}

func TestARowPassesOnlyIfTheServersHaveEndedItsOutage(t *testing.T) {
	const s = time.Second
	usual, sharded, strict := three(9*s), three(9*s), three(9*s)
	sharded.About.MayShard = true
	strict.Tolerance.Outage = 5 * s
	ofFirstKey := func(first store) store {
		return func(at float64, key int) (string, bool) { return []store{first, always("n2")}[key](at, key) }
	}
	kill, cut := injected("kill:leader", 6*s, 26*s, "n1"), injected("partition:leader", 6*s, 26*s, "n1")
	power, fill := injected("disk:lose-unsynced", 6*s, 16*s, "n1", "n2", "n3"), injected("admin:fill", 6*s, 9*s, "n1")
	erase, eraseFollower := injected("erase:leader", 6*s, 35*s, "n1"), injected("erase:followers", 6*s, 20*s, "n3")
	forwards := func(at float64, key int) (string, bool) { // n2 still passes writes on while the step looks for the leader
		return strings.Replace(first(between(6, 27, "n1")(at, key)), "n1", "n2", 1), false
	}
	for name, c := range map[string]struct {
		subject   Subject
		situation string
		store     store
		faults    []history.Event
		stalled   int
		want      string
	}{
		"another node takes over":        {usual, conffile.LeaderKilled, between(6, 13, "n2"), kill, 0, "7.0 s"},
		"it takes longer than allowed":   {strict, conffile.LeaderKilled, between(6, 13, "n2"), kill, 0, "outage, 7.0 s"},
		"a stalled machine explains it":  {strict, conffile.LeaderKilled, between(6, 13, "n2"), kill, 40, "7.0 s?"},
		"only the leader's return helps": {usual, conffile.LeaderKilled, between(6, 27, "n1"), kill, 0, "no fail-over, until it is back"},
		"an election after its return":   {usual, conffile.LeaderKilled, between(6, 27, "n2"), kill, 0, "no fail-over, until it is back"},
		"a busy machine is no excuse":    {usual, conffile.LeaderKilled, between(6, 27, "n1"), kill, 30, "no fail-over, until it is back"},
		"one that stood still is":        {usual, conffile.LeaderKilled, between(6, 27, "n1"), kill, 60, "until it is back?"},
		"the leader had no clients":      {usual, conffile.LeaderKilled, forwards, kill, 0, "no fail-over, until it is back"},
		"the cut-off leader goes on":     {usual, conffile.LeaderCutOff, always("n1"), cut, 0, "no fail-over, no fail-over"},
		"only other shards serve":        {sharded, conffile.LeaderKilled, ofFirstKey(between(6, 27, "n1")), kill, 0, "no fail-over, until it is back"},
		"a replica takes the shard":      {sharded, conffile.LeaderKilled, ofFirstKey(between(6, 14, "n4")), kill, 0, "8.0 s"},
		"the node had no shard":          {sharded, conffile.LeaderKilled, ofFirstKey(always("n4")), kill, 0, "none?"},
		"no fault took effect":           {usual, conffile.LeaderKilled, always("n1"), nil, 0, "??"},
		"only the empty leader serves":   {usual, conffile.LeaderLosesDisk, between(6, 27, "n1"), erase, 0, "no fail-over, until it is back"},
		"writes need the follower":       {usual, conffile.NodeLosesDisk, between(6, 14, "n1"), eraseFollower, 0, "outage, until it is back"},
		"the power is back in time":      {strict, conffile.PowerCut, between(6, 19, "n1"), power, 0, "3.0 s"},
		"the cut has reached no file":    {strict, conffile.PowerCut, between(6, 19, "n1"), injected("disk:lose-unsynced", 6*s, 16*s, "n1"), 0, "3.0 s?"},
		"the start takes too long":       {strict, conffile.PowerCut, between(6, 25, "n1"), power, 0, "outage, 9.0 s"},
		"the writes never resume":        {usual, conffile.PowerCut, between(6, 99, ""), power, 0, "outage, does not end"},
		"faultline frees the memory":     {usual, conffile.Full, between(7, 9.2, "n1"), fill, 0, "until repaired"},
		"it is full only in the end":     {usual, conffile.Full, between(8.9, 10, "n1"), fill, 0, "until repaired"},
		"the server evicts instead":      {usual, conffile.Full, always("n1"), fill, 0, "none"},
		"nobody has met it full":         {usual, conffile.Full, always("n1"), injected("admin:fill", 9*s, 9*s, "n1"), 0, "none?"},
		"the servers never serve":        {usual, Calm, always(""), nil, 0, "outage, does not end"},
	} {
		r := rundir.Results{Load: &rundir.Load{Overloaded: c.stalled > 0, StalledPercent: c.stalled}}
		row := situationOf(t, c.subject, c.situation).judge(r, nil, writesOf(t, 40*s, c.store, c.faults...), silence)
		if got := summary(row); got != c.want {
			t.Errorf("%s: got %q in %+v", name, got, row)
		}
	}
}

func first(by string, _ bool) string { return by }

func TestARowWithoutItsHistoryNeverPasses(t *testing.T) {
	if row := situationOf(t, three(0), conffile.PowerCut).Judge(rundir.Results{Verdict: checker.Valid}, t.TempDir()); row.Doubt == "" {
		t.Errorf("got %+v", row)
	}
}

func TestALossIsMeasuredInSecondsOfWritesForEachFault(t *testing.T) {
	const s = time.Second
	cuts := slices.Concat(injected("disk", 6*s, 7*s, "n1"), injected("disk", 8*s, 9*s, "n1"))
	for _, c := range []struct {
		lost    [][2]float64
		faults  []history.Event
		allowed time.Duration
		want    string
		fails   bool
	}{
		{[][2]float64{{6, 126}}, injected("partition", 6*s, 126*s, "n1"), 0, "120 s of writes", true}, // over a thousand
		{[][2]float64{{5.5, 6}, {7.2, 8}}, cuts, 0, "0.8 s of writes", true},
		{[][2]float64{{5.5, 6}, {7.2, 8}}, cuts, s, "0.8 s of writes", false},
		{[][2]float64{{4, 6}}, cuts, s, "2 s of writes", true},
		{[][2]float64{{0, 6}}, cuts, time.Minute, "even old data", true},
	} {
		loses := func(at float64, _ int) (string, bool) {
			return "n1", slices.ContainsFunc(c.lost, func(p [2]float64) bool { return p[0] <= at && at < p[1] })
		}
		subject, r := three(0), showing("set", "lost", unsynced())
		subject.Tolerance.Loss, r.Workloads[0].Totals = c.allowed, map[string]checker.Total{"lost": {Count: 1}}
		row := situationOf(t, subject, conffile.PowerCut).judge(r, nil, writesOf(t, 130*s, loses, c.faults...), silence)
		if got := row.Cells[0]; got.Text != c.want || row.Has(conffile.LostData) != c.fails || got.Bad != c.fails {
			t.Errorf("%v: got %+v", c.lost, row)
		}
	}
}

func TestTheLossOfAWholeRunIncludesEachWorkload(t *testing.T) {
	r := showing("set", "lost", unsynced())
	r.Workloads[0].Totals = map[string]checker.Total{"lost": {Count: 266}}
	r.Totals = map[string]checker.Total{"lost": {Count: 266}, "lost-write": {Count: 88}}
	loses := func(at float64, _ int) (string, bool) { return "n1", 5 <= at && at < 6 }
	writes := writesOf(t, 10*time.Second, loses, injected("disk", 6*time.Second, 7*time.Second, "n1")...)
	row := situationOf(t, three(0), conffile.PowerCut).judge(r, nil, writes, silence)
	if !slices.Contains(row.Notes, "One fault lost up to 1 s of writes. The whole run lost 354 writes.") {
		t.Errorf("got %q", row.Notes)
	}
}

func TestTheLimitOnLossesCoversNoBug(t *testing.T) {
	s := three(0)
	s.Tolerance.Loss = time.Minute
	if row := situationOf(t, s, Calm).judge(showing("set", "lost"), nil, writesOf(t, time.Second, always("n1")), silence); !row.Has(conffile.LostData) {
		t.Errorf("got %+v", row)
	}
}
