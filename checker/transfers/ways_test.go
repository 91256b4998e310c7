package transfers_test

import (
	"context"
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/checker/faults/nodestates"
	"github.com/faultline-dev/faultline/checker/transfers"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/internal/tests/timeline"
)

// runOf returns a run whose logs have lines such as "snapshot n2 5s". A way without a node is one that they could show.
func runOf(t *testing.T, text string, lines ...string) transfers.Run {
	t.Helper()
	h, _ := timeline.Parse(t, text)
	run := transfers.Run{History: h, Logged: map[string][]transfers.Line{}}
	var elections []replication.Election
	for _, line := range lines {
		words := strings.Fields(line)
		logged := run.Logged[words[0]]
		if len(words) > 1 {
			at, _ := time.ParseDuration(words[2])
			logged = append(logged, transfers.Line{Node: words[1], At: at})
		}
		run.Logged[words[0]] = logged
	}
	for _, line := range run.Logged[way.Election] {
		elections = append(elections, replication.Election(line))
	}
	run.Nodes = nodestates.Of(h, timeline.Nodes(), elections)
	return run
}

func wordsOf(tested []way.Tested) string {
	var words []string
	for _, w := range tested {
		if w.Led {
			w.Way += "+"
		}
		words = append(words, w.Way)
	}
	return strings.Join(words, " ")
}

func TestAWayCountsOnlyIfItsStateIsReadAtItsNode(t *testing.T) {
	const (
		early    = "1 n1 write k 1; "
		cutOff   = early + "2-4 partition n2; "
		missed   = "2-4 partition n2; 3 n1 write k 1; "
		snapshot = "snapshot n2 5s"
	)
	for _, c := range []struct {
		name, text string
		lines      []string
		want       string
	}{
		{"read after a snapshot", cutOff + "6 n2 read k 1", []string{snapshot}, "snapshot"},
		{"read at another node", cutOff + "6 n3 read k 1", []string{snapshot}, ""},
		{"read before it", cutOff + "4.5 n2 read k 1", []string{snapshot}, ""},
		{"replaced before the read", cutOff + "5.5 n1 write k 2; 6 n2 read k 2", []string{snapshot}, ""},
		{"failed read", cutOff + "6 n2 read! k 1", []string{snapshot}, ""},
		{"unknown write", "1 n1 write? k 1; 2-4 partition n2; 6 n2 read k 1", []string{snapshot}, ""},
		{"no fault took effect", early + "2-4 partition? n2; 6 n2 read k 1", []string{snapshot}, ""},
		{"the receiver leads", cutOff + "7 n2 read k 1", []string{snapshot, "election n2 6s"}, "election+ snapshot+"},
		{"it has led", cutOff + "8 n2 read k 1", []string{snapshot, "election n2 6s", "election n1 7s"}, "election snapshot"},
		{"it led before", cutOff + "7 n2 read k 1", []string{snapshot, "election n2 0.5s"}, "snapshot"},

		{"no snapshot was logged", missed + "6 n2 read k 1", []string{"snapshot"}, "log"},
		{"the logs cannot tell", missed + "6 n2 read k 1", nil, ""},
		{"it got a snapshot instead", missed + "4.5-6 n2 read k 1", []string{snapshot}, ""},
		{"it had missed nothing", cutOff + "6 n2 read k 1", []string{"snapshot"}, ""},
		{"a logged catch-up", missed + "6 n2 read k 1", []string{"snapshot", "log n2 5s"}, "log"},
		{"no catch-up was logged", missed + "6 n2 read k 1", []string{"snapshot", "log n3 5s"}, ""},

		{"restart", early + "2-4 kill n2; 6 n2 read k 1", nil, "restart reconnect"},
		{"power cut", early + "2-4 disk n2; 6 n2 read k 1", nil, "restart power-cut reconnect"},
		{"a snapshot replaces its files", early + "2-4 kill n2; 6 n2 read k 1", []string{snapshot}, "snapshot reconnect"},
		{"erased", early + "2-4 erase n2; 6 n2 read k 1", nil, ""},

		{"a request while cut off", cutOff + "3 n2 read! k null", nil, "partition"},
		{"a logged truncation", cutOff + "6 n2 read k 1", []string{"truncation n2 5s"}, "truncation"},
		{"a deposed primary", cutOff + "3 n2 write j 2; 6 n2 read k 1", []string{snapshot}, "truncation snapshot partition"},
		{"it had only answered reads", cutOff + "3 n2 read k 1; 6 n2 read k 1", []string{snapshot}, "snapshot partition"},

		{"a key has moved", early + "2-4 admin:reshard n1; 6 n2 read k 1", nil, "migration"},
		{"it has stayed", early + "2-4 admin:reshard n1; 6 n1 read k 1", nil, ""},
		{"a replica was promoted", early + "2-4 admin:reshard n1; 6 n2 read k 1", []string{"election n2 5s"}, "election+"},
	} {
		if got := wordsOf(runOf(t, c.text, c.lines...).Tested(t.Context())); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

// On a busy machine, a lock can expire before the harness has seen that its node is back.
func TestANodeCanServeBeforeItsRestartIsConfirmed(t *testing.T) {
	kill := func(kind history.Type, phase string, at time.Duration) history.Event {
		e := evidence.Event{ID: "kill-1", Phase: phase, Targets: []string{"n2"}, TookEffect: true, Effect: history.Restarts}
		return history.Event{Time: at, Process: history.Nemesis, Type: kind, F: "kill", Value: e.Value()}
	}
	h, err := history.Of(
		kill(history.Invoke, evidence.Start, 2*time.Second), kill(history.OK, evidence.Start, 2*time.Second),
		kill(history.OK, evidence.Probe, 3*time.Second),
		kill(history.Invoke, evidence.Heal, 4*time.Second), kill(history.OK, evidence.Heal, 6*time.Second))
	if err != nil {
		t.Fatal(err)
	}
	for read, want := range map[string]string{"2.5": "", "5": "restart reconnect"} {
		run := runOf(t, "1 n1 write k 1; "+read+" n2 read k 1")
		run.Nodes = nodestates.Of(h, timeline.Nodes(), nil)
		if got := wordsOf(run.Tested(t.Context())); got != want {
			t.Errorf("a read at %s s: got %q, want %q", read, got, want)
		}
	}
}

func TestEachWorkloadHasItsOwnState(t *testing.T) {
	for text, want := range map[string]bool{
		`1 n1 set k {"v":1,"ttl_ns":9}; 6 n2 get k 1`:                                    true,
		`1 n1 set k {"v":1,"ttl_ns":0}; 6 n2 get k 1`:                                    false,
		`1 n1 add k 1; 6 n2 read k [1]`:                                                  true,
		`1 n1 create-entry k {"entry":"a"}; 6 n2 list-entries k {"entries":{"a":"s"}}`:   true,
		`5.5 n1 create-entry k {"entry":"a"}; 6 n2 list-entries k {"entries":{"a":"s"}}`: false,
		`6 n2 receive k "event"`:                                                         true,
		`6 n2 receive k null`:                                                            false,
		`6 n2 exists k {"events":["deleted_k"]}`:                                         true,
		`6 n2 exists k {"events":["reconnected"]}`:                                       false,
		`6 n2 ping k {"invalidated":["k"]}`:                                              true,
	} {
		got := wordsOf(runOf(t, "2-4 partition n2;"+text, "snapshot n2 5s").Tested(t.Context()))
		if (got == way.Snapshot) != want {
			t.Errorf("%s: got %q", text, got)
		}
	}
}

func TestALockIsReadByARefusalOrByItsRelease(t *testing.T) {
	for _, c := range []struct {
		then history.Event
		want bool
	}{
		{history.Event{Process: 1, F: "acquire", Type: history.Fail, Error: "another client holds the lock"}, true},
		{history.Event{Process: 1, F: "acquire", Type: history.Fail, Error: "the lock k is held by a"}, true},
		{history.Event{Process: 1, F: "acquire", Type: history.Fail, Error: "no leader"}, false},
		{history.Event{Process: 1, F: "acquire", Type: history.OK}, false},
		{history.Event{F: "release", Type: history.OK}, true},
		{history.Event{Process: 1, F: "release", Type: history.OK}, false},
	} {
		run := runOf(t, "2-4 partition n2", "snapshot n2 5s")
		c.then.Node, c.then.Time = "n2", 6*time.Second
		h, err := history.Of(
			history.Event{F: "acquire", Node: "n1"}, history.Event{F: "acquire", Node: "n1", Type: history.OK},
			history.Event{Process: c.then.Process, F: c.then.F, Node: "n2", Time: c.then.Time}, c.then)
		if err != nil {
			t.Fatal(err)
		}
		run.History = h
		if got := wordsOf(run.Tested(t.Context())); (got == way.Snapshot) != c.want {
			t.Errorf("%+v: got %q", c.then, got)
		}
	}
}

func TestOnlyWhatANodeWentThroughCounts(t *testing.T) {
	const early = "1 n1 write k 1; "
	for text, want := range map[string]string{
		"2-4 partition n1+n2+n3; 3 n1 write k 1; 3.5 n2 read k 1; 6 n2 read k 1": "", // no link is cut
		"2-4 partition n2; 2-4 kill n2; 3 n2 read! k null":                       "",
		"2-4 partition n2; 2-4 client:cut clients; 3 n2 read! k null":            "",
		"2-9 restart n2; 3 n1 write k 1; 10 n2 read k 1":                         "", // it was back at once
		"2-4 partition n2; 3 n1 write k 1; 3.5-5 kill n2; 6 n2 read k 1":         "log reconnect",
		early + "2-4 partition:clients n2; 6 n3 read k 1":                        "",
		early + "2-4 partition:clients n2; 6 n2>n3 read k 1":                     "reconnect",
	} {
		if got := wordsOf(runOf(t, text, "snapshot").Tested(t.Context())); got != want {
			t.Errorf("%s: got %q, want %q", text, got, want)
		}
	}
}

func TestAReadThatIsPassedOnShowsNothingAboutItsNode(t *testing.T) {
	const early, read = "1 n1 write k 1; ", "; 6 n2 read k 1"
	for _, c := range []struct {
		answers           transfers.Answers
		fault, line, want string
	}{
		{transfers.ByAnyNode, "2-4 kill n2", "election", "reconnect"},
		{transfers.ByAnyNode, "2-4 kill n1+n2+n3", "election", "restart reconnect"},
		{transfers.ByAnyNode, "2-4 kill n1+n3; 3-4 restart n2", "election", "restart reconnect"},
		{transfers.ByAnyNode, "2-4 rolling n1+n2+n3", "election", "reconnect"},
		{transfers.ByLeader, "2-4 kill n2", "election n1 0.5s", "reconnect"},
		{transfers.ByLeader, "2-4 kill n3", "election n3 5s", "election+ restart+"},
	} {
		run := runOf(t, early+c.fault+read, c.line)
		run.Answers = c.answers
		if got := wordsOf(run.Tested(t.Context())); got != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestTheSearchEndsWithItsContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if got := runOf(t, "1 n1 write k 1; 2-4 kill n2; 6 n2 read k 1").Tested(ctx); got != nil {
		t.Errorf("got %v", got)
	}
}

func TestEachEventIsCountedIfItWasTested(t *testing.T) {
	const text = "1 n1 write k 1; 2-3 kill n2; 4-5 kill n2; 6 n2 read k 1; 7-8 kill n2;" +
		"10-11 partition n3; 10.5 n3 read! k null; 12-13 partition n3; 14-15 partition n1; 14.5 n1 read! k null"
	run := runOf(t, text)
	run.Interrupts = []transfers.Line{{Node: "n2", At: 4 * time.Second}, {Node: "n3", At: 4 * time.Second}}
	got := map[string]int{}
	for _, w := range run.Tested(t.Context()) {
		got[w.Way] = w.Times
	}
	// Nobody has read after the third restart, in the second partition, or at n3 after its interrupt.
	want := map[string]int{way.Restart: 2, way.Reconnect: 2, way.Partition: 2, way.Interrupt: 1}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
