package story

import (
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/checker/watches/revisions"
	"github.com/faultline-dev/faultline/history"
)

// This file chooses the facts that get a number. The course of the key and the faults during its damage always do.
// Then follows what has moved the data of the node with the wrong answer, and then the background, while there is room.

// The numbers of facts up to which a story takes decisive facts, and background. Twelve facts still fit into MaxEvents.
const (
	decisiveRoom   = 12
	backgroundRoom = 8
	// earlierFaults is how many faults before the course can get a number.
	earlierFaults = 3
)

// A chooser has the course of the key, and the facts around it. Both are in order of time.
type chooser struct {
	course, context []Fact
	// The damage has happened between from and to.
	from, to time.Duration
	suspects []suspect
	// revision is that of the damaged change, or 0.
	revision int64
	// readsOld is set if the workload asks for old revisions, so that a compaction matters for good.
	readsOld bool

	told  []bool // by position in context
	count int    // of all facts so far
}

// choose selects the events of a story.
func (t *teller) choose(course []Fact) *Story {
	c := t.newChooser(course)
	c.take(len(c.context)+len(course), c.faultsBetween(c.from, c.to)...)
	c.take(decisiveRoom, c.decisive()...)
	c.keepTouches()
	c.take(backgroundRoom, c.background()...)

	s, facts := &Story{}, slices.Clone(c.course)
	for i, f := range c.context {
		if c.told[i] {
			facts = append(facts, f)
		}
	}
	slices.SortStableFunc(facts, byTime)
	for i, f := range c.context {
		if !c.told[i] && f.At >= facts[0].At {
			s.Others = append(s.Others, f)
		}
	}
	s.Unnumbered = c.unnumbered()
	s.Events, s.Ways = numbered(hedged(facts)), waysOf(c.suspects, facts)
	return s
}

func (t *teller) newChooser(course []Fact) *chooser {
	c := &chooser{course: course, from: t.Course.From, to: t.Course.To, revision: t.Course.Event.Revision}
	if course[0].Kind == Finding { // the nodes were wrong by the first of these facts
		c.from, c.to = course[0].At, course[0].At
	}
	c.suspects, c.readsOld = t.suspects(course), slices.Contains(t.History.Fs(), revisions.Watch)
	end := course[len(course)-1].At
	if wrong := slices.IndexFunc(course, func(f Fact) bool { return f.Wrong }); wrong >= 0 {
		end = course[wrong].At
	}
	for _, f := range t.context {
		if f.Kind == Fault && f.since <= end && end < f.At {
			f.At, f.Text = f.since, f.Text+" Its injection is complete only at "+Clock(f.At)+"."
		}
		if f.At <= end {
			c.context = append(c.context, f)
		}
	}
	slices.SortStableFunc(c.context, byTime)
	if t.Course.VanishesWithOldValue() && len(t.Peers) > 1 {
		c.keepCommon(t.commonWays())
	}
	c.told = make([]bool, len(c.context))
	for _, f := range course {
		if !f.optional {
			c.count++
		}
	}
	return c
}

// keepCommon is for an anomaly that the past of its key explains. Apart from the faults that begin during the damage,
// it keeps only the ways that all anomalies of the run have gone through.
func (c *chooser) keepCommon(ways []string) {
	c.context = slices.DeleteFunc(c.context, func(f Fact) bool {
		return !slices.Contains(ways, f.way) && (f.Kind != Fault || f.At < c.from)
	})
}

// take numbers the facts at some positions, while the story has fewer facts than room. A position may be -1.
func (c *chooser) take(room int, positions ...int) {
	for _, i := range positions {
		if i >= 0 && !c.told[i] && c.count < room {
			c.told[i] = true
			c.count++
		}
	}
}

// keepTouches removes the earliest optional facts of the course for which there is no room.
func (c *chooser) keepTouches() {
	for i, f := range slices.Backward(c.course) {
		switch {
		case !f.optional:
		case c.count < backgroundRoom:
			c.count++
		default:
			c.course = slices.Delete(c.course, i, i+1)
		}
	}
}

// where returns the positions of the facts that match, beginning with the last.
func (c *chooser) where(matches func(Fact) bool) (positions []int) {
	for i, f := range slices.Backward(c.context) {
		if matches(f) {
			positions = append(positions, i)
		}
	}
	return positions
}

// faultsBetween returns the faults that have held at some time of a period. A maintenance task may run many times a
// second, so one run stands for all of its kind. So does one step of a burst.
func (c *chooser) faultsBetween(from, to time.Duration) (positions []int) {
	runs := map[string]int{} // by series, its place in positions
	for _, i := range c.where(func(f Fact) bool { return f.holdsBetween(from, to) }) {
		f := c.context[i]
		place, isKnown := runs[f.series()]
		switch {
		case f.series() == "" || !isKnown:
			runs[f.series()] = len(positions)
			positions = append(positions, i)
		case c.saysMore(f, c.context[positions[place]]):
			positions[place] = i
		}
	}
	return positions
}

// saysMore reports whether a run of a task is more telling than a later one: the first compaction that has reached
// the damaged revision, or else the last run at a suspect. Of a burst, it is a step at the damaged key, or else at a
// client of the witness, or else the longest.
func (c *chooser) saysMore(run, later Fact) bool {
	atWitness := func(f Fact) bool { return !slices.Contains(f.Lanes, allClients) }
	switch {
	case run.burst == "":
	case run.atKey != later.atKey:
		return run.atKey
	case atWitness(run) != atWitness(later):
		return atWitness(run)
	default:
		return run.Until-run.At > later.Until-later.At
	}
	if c.revision > 0 && run.compacts >= c.revision {
		return true
	}
	return run.compacts == 0 && c.isAtSuspect(run) && !c.isAtSuspect(later)
}

func (c *chooser) isAtSuspect(f Fact) bool {
	return slices.ContainsFunc(c.suspects, func(s suspect) bool { return s.has(f) })
}

// decisive returns what has changed the data of a suspect or has made it the leader, the most telling first.
func (c *chooser) decisive() (positions []int) {
	for _, s := range c.suspects {
		received := s.catchUp(c.context)
		if received >= 0 {
			positions = append(positions, received, senderOf(c.context, received))
		}
		positions = append(positions, s.lastSince(c.context, s.receives), s.lastSince(c.context, Fact.restarts))
		positions = append(positions, s.leadersCatchUp(c.context), s.compaction(c.context))
	}
	elections := c.where(func(f Fact) bool { return f.Kind == Elected && c.from < f.At && f.At < c.to })
	if len(elections) > 0 {
		positions = append(positions, elections[0])
	}
	return append(positions, c.loss())
}

// loss returns when a node that has acknowledged a write of the course has first thrown data away, or -1.
func (c *chooser) loss() int {
	write := lastIndex(c.course, func(f Fact) bool { return f.since > 0 && f.At <= c.to && !f.optional && !f.Wrong })
	if write < 0 {
		return -1
	}
	return slices.IndexFunc(c.context, func(f Fact) bool {
		return f.discards && f.At > c.course[write].At && slices.Equal(f.Lanes, c.course[write].Lanes)
	})
}

// background returns what else has happened during the course and before it, the most telling first.
func (c *chooser) background() []int {
	first := c.course[0].At
	for i, f := range c.context {
		if c.told[i] && f.task == "" {
			first = min(first, f.At)
		}
	}
	during := c.faultsBetween(min(c.course[0].At, c.from), c.to)
	during = slices.DeleteFunc(during, c.isTaskTold)
	earlier := slices.DeleteFunc(c.earlier(), func(i int) bool { return slices.Contains(during, i) })
	if len(earlier) > 0 {
		first = min(first, c.context[earlier[0]].At)
	}
	compaction := lastIndex(c.context, func(f Fact) bool { return c.readsOld && f.compacts > 0 })
	if compaction >= 0 && !c.isTaskTold(compaction) && !slices.ContainsFunc(during, c.compacts) {
		during = append(during, compaction)
	}
	var received []int
	for _, s := range c.suspects {
		received = append(received, lastIndex(c.context, s.receives))
	}
	since := func(matches func(Fact) bool) []int {
		return c.where(func(f Fact) bool { return f.At >= first && f.At < c.to && matches(f) })
	}
	elections := since(func(f Fact) bool { return f.Kind == Elected || f.way == way.Election })
	discards := since(func(f Fact) bool { return f.discards && c.isAtSuspect(f) })
	last := min(1, len(earlier))
	deposed := since(func(f Fact) bool { return f.Kind == Deposed && c.isInCourse(f) })
	return slices.Concat(during, earlier[:last], received, elections, discards, earlier[last:], deposed)
}

// earlier returns the last faults before the course, since damage can stay hidden for a while. Operations show when
// their key was still right, so for them a fault counts only if it has just ended, and if the story has no other.
func (c *chooser) earlier() []int {
	first := c.course[0]
	if first.Kind != Finding && len(c.faultsBetween(c.from, c.to)) > 0 {
		return nil
	}
	earlier := c.where(func(f Fact) bool {
		isRecent := first.Kind == Finding || f.holdsBetween(first.At-aftermath, first.At)
		return f.Kind == Fault && f.task == "" && isRecent && !f.holdsBetween(c.from, c.to)
	})
	return earlier[:min(len(earlier), earlierFaults)]
}

// unnumbered returns the faults that the story has not taken.
func (c *chooser) unnumbered() (faults []Fact) {
	for _, i := range c.faultsBetween(0, history.Forever) {
		if !c.told[i] && !c.isTaskTold(i) {
			faults = append(faults, c.context[i])
		}
	}
	slices.SortStableFunc(faults, byTime)
	return faults
}

func (c *chooser) compacts(i int) bool { return c.context[i].compacts > 0 }

// isTaskTold reports whether a fact belongs to a series of which the story has another fact.
func (c *chooser) isTaskTold(i int) bool {
	series := c.context[i].series()
	others := c.where(func(f Fact) bool { return f.series() == series })
	return series != "" && slices.ContainsFunc(others, func(other int) bool { return c.told[other] })
}

// series names the task or the burst to which a fact belongs, or is "".
func (f Fact) series() string { return f.task + f.burst }

// isInCourse reports whether an operation of the course was at the node of a fact.
func (c *chooser) isInCourse(f Fact) bool {
	return slices.ContainsFunc(c.course, func(o Fact) bool { return slices.Equal(o.Lanes, f.Lanes) })
}

// holdsBetween reports whether f is a fault that has held at some time of a period.
func (f Fact) holdsBetween(from, to time.Duration) bool {
	return f.Kind == Fault && f.At <= to && (f.Until == 0 || from <= f.Until)
}
