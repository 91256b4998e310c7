// Package story tells how an anomaly came about: which node did what, and in which order. It puts
// the course of the damaged key, the faults and the nodes' log lines on one clock, and selects the few
// that matter. Each statement comes from a record of the run; none claims a cause.
//
// An operation stands at the time of its reply, and a fault lasts from the end of its injection to the start of its
// revert. Only an answer of the same node counts as the last good one, since another node may never have had the
// change. An anomaly without a time or a node has no story, and logs of more than 256 MiB are not used.
package story

import (
	"cmp"
	"iter"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/internal/course"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
)

// Input is what a run has recorded. Only History, Anomaly and ClientName are required.
type Input struct {
	History *history.History
	Anomaly checker.Anomaly
	// Course is what has happened to the anomaly's key, and Witness has its steps in words.
	Course  course.Course
	Witness []Op
	// Peers are the courses of the run's anomalies of the same kind, including this one.
	Peers []course.Course
	// HasOneNode is set if one node has given all wrong answers of that kind. The peers are only examples of them.
	HasOneNode bool
	// Experiments says what the anomaly needs. It is empty unless the anomaly was examined.
	Experiments experiments.Summary
	// Versions is set if the anomaly is about the versions of the operations.
	Versions bool
	Test     rundir.Test
	Plan     []byte         // the content of plan.json
	Logs     iter.Seq[Line] // the lines of each file are in order
	// WallTime returns the time that a server has written into a line of its log.
	WallTime func(line string) (time.Time, bool)
	// ClientName returns the name of the client with a number, such as "client 2".
	ClientName func(int) string
	// Raw returns the events of an operation as the history stores them.
	Raw func(history.Operation) []string
}

// Kind says what a fact is about.
type Kind string

// The kinds of facts.
const (
	Operation Kind = "op"
	Deadline  Kind = "deadline" // the end of a lease or of a time to live
	Fault     Kind = "fault"
	Elected   Kind = "elected"
	Deposed   Kind = "deposed"
	Path      Kind = "path"
	Finding   Kind = "finding" // an anomaly that has no operations
)

// Fact is one thing that the run has recorded.
type Fact struct {
	Kind  Kind
	At    time.Duration
	Until time.Duration // when a fault ended; 0 if that is unknown
	Lanes []string
	Text  string // a sentence
	Label string // a few words for the picture
	// Wrong is set for a wrong answer, and for an anomaly that was observed inside the nodes.
	Wrong bool
	// Source names the file and the place of the evidence. Evidence is its text.
	Source   string
	Evidence []string

	// ID is that of a fault's step in the schedule.
	ID string

	// fault names a fault as in --nemesis. task is set for one run of a maintenance task, and compacts is the revision
	// up to which that run discards the history.
	fault, task string
	compacts    int64
	// burst names a fault that affects many messages at about the same time. atKey is set if this one names the damaged key.
	burst string
	atKey bool
	// optional is set for an operation that a long story omits.
	optional bool
	// since is when the injection of a fault began, or when a write was invoked. It is 0 for other facts.
	since time.Duration
	// began is when an operation was invoked, if the picture shows its duration.
	began time.Duration
	// isolated is set for an operation at a node that was cut off, and discards if a node has thrown data away.
	isolated, discards bool
	// catchUp is set if a node gets the data that it lacks, or sends it. leads is set if that node is the leader.
	catchUp, leads bool
	// way says how the fact moves a node's state, or is "". rare is set for a path that its node has seldom taken.
	way  string
	rare bool
}

// Story is the course of one anomaly.
type Story struct {
	Events []Event
	// Others are the facts between the first and the last event that have no number.
	Others []Fact
	// Lanes cover the whole run.
	Lanes []*Lane
	// Ways are those in which state has travelled in the events, such as a snapshot.
	Ways []string
	// Unnumbered are the faults before the wrong answer that have no number, in order. Of a task, it has only one run.
	Unnumbered []Fact
	// Remark is a sentence about the faults as a whole, or "".
	Remark string
	// Spared is set if the story omits something because experiments have found it unnecessary.
	Spared bool
	// Shared has clauses that hold for each of the Input's peers.
	Shared []string
}

// teller collects the facts of a run.
type teller struct {
	Input
	steps map[string]step
	lanes []*Lane
	// context has all facts except those of the witness.
	context []Fact
}

// Tell returns the story of an anomaly. It returns nil if the run does not show when or at which
// node the anomaly happened.
func Tell(in Input) *Story {
	if in.History == nil || !in.History.HasTimes() {
		return nil
	}
	t := newTeller(in)
	if len(t.Course.Past) > 0 && !t.pastMatters() {
		t.forgetPast()
	}
	if !t.placed() {
		return nil
	}
	_, end := t.period()
	for _, peer := range t.Peers {
		end = max(end, peer.To)
	}
	faults := t.drawLanes(end)
	witness := t.witness()
	if witness == nil {
		return nil
	}
	t.addContext(faults)
	spared := t.dropSpared()
	s := t.choose(witness)
	s.Lanes, s.Remark, s.Spared, s.Shared = t.lanes, t.remark(faults), spared, t.shared()
	if t.isCacheAside() && len(t.Witness) > 0 {
		s.Lanes = t.layerLanes(s.Events)
	}
	return s
}

func newTeller(in Input) *teller {
	t := &teller{Input: in, steps: readPlan(in.Plan)}
	t.inferLogOrigin()
	return t
}

// addContext adds the faults to the facts from the logs, and puts all in order.
func (t *teller) addContext(faults []fault) {
	for _, f := range faults {
		t.addFault(f)
	}
	t.addPauses(faults)
	t.addClientCompactions()
	slices.SortStableFunc(t.context, byTime)
	markRare(t.context)
}

// forgetPast removes the earlier value of the key from the course.
func (t *teller) forgetPast() {
	isPast := func(o Op) bool { return slices.Contains(t.Course.Past, t.History.At(o.Index)) }
	t.Witness = slices.DeleteFunc(slices.Clone(t.Witness), isPast)
	t.Course.Old = course.None
}

// remark says so if the faults before the end of the story seem to have no part in it.
func (t *teller) remark(faults []fault) string {
	from, to := t.period()
	faults = slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return f.Start > to })
	none := func(matches func(fault) bool) bool { return !slices.ContainsFunc(faults, matches) }
	switch {
	case len(faults) == 0 || len(t.Witness) == 0:
		return ""
	case none(func(f fault) bool { return !t.Experiments.SparesFault(f.Spec()) }):
		return "The experiments have found each fault before it unnecessary."
	case none(func(f fault) bool { return !f.Ended || f.End >= from }):
		return "No fault was active during these operations."
	case t.Course.VanishesWithOldValue() && none(func(f fault) bool { return f.Start >= t.Course.From }):
		return "No fault began after the last good answer, and the old time to live had just ended."
	}
	return ""
}

// drawLanes gives each node its lane, with its roles and the faults that began before the end. It returns those faults.
func (t *teller) drawLanes(end time.Duration) []fault {
	if len(t.Test.Nodes) == 0 {
		t.Test.Nodes = slices.DeleteFunc(slices.Sorted(slices.Values(t.History.Nodes())), func(n string) bool { return n == "" })
	}
	for _, node := range t.Test.Nodes {
		t.lane(node)
	}
	faults := t.faults(end)
	for _, f := range faults {
		t.drawFault(f)
	}
	t.readLogs(faults)
	return faults
}

// Leaders reads the logs of a run. It returns a function that returns the nodes whose logs say that they lead at a time.
func Leaders(in Input) func(time.Duration) []string {
	t := newTeller(in)
	t.drawLanes(history.Forever)
	return func(at time.Duration) (leaders []string) {
		for _, l := range t.lanes {
			if role, known := l.role(at); known && role.State == Leader {
				leaders = append(leaders, l.Name)
			}
		}
		return leaders
	}
}

// placed reports whether the anomaly has a place in the run.
func (t *teller) placed() bool {
	if len(t.Witness) == 0 {
		return len(t.Anomaly.Ops) == 0 && t.Anomaly.Time > 0 && len(t.Test.Nodes) > 0
	}
	return !slices.ContainsFunc(t.Witness, func(o Op) bool { return o.At() == "" })
}

func byTime(a, b Fact) int { return cmp.Compare(a.At, b.At) }

// Clock formats a time of the run: "2.249 s".
func Clock(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', 3, 64) + " s" }

// eventSource names an event of the history as a source.
func eventSource(index int) string { return rundir.HistoryFile + ", event " + strconv.Itoa(index) }

// RawEvent returns an event as the history stores it.
func RawEvent(e history.Event) string {
	b, err := history.AppendJSON(nil, e)
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(string(b))
}
