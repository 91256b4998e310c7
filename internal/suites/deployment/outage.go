package deployment

import (
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/health/recovery"
	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Ending says what has ended an outage that did not end by itself.
type Ending string

// The endings, as the table spells them, the least harmful first.
const (
	ByRepair Ending = "until repaired"
	ByReturn Ending = "until it is back"
	Never    Ending = "does not end"
)

// An Outage is the longest time of a run in which some shard took no write.
type Outage struct {
	// Length leaves out the time in which faultline kept all servers down, or the memory full.
	Length time.Duration
	// Ending is "" if the servers have ended each outage themselves.
	Ending Ending
}

// String returns the text of the outage's cell.
func (o Outage) String() string {
	switch {
	case o.Ending != "":
		return string(o.Ending)
	case o.Length < outages.Shortest:
		return "none"
	}
	return phrase.Seconds(o.Length)
}

// endsBy keeps the most harmful ending.
func (j *judgement) endsBy(e Ending) {
	o, order := &j.row.Outage, []Ending{ByRepair, ByReturn, Never}
	if slices.Index(order, e) > slices.Index(order, o.Ending) {
		o.Ending = e
	}
}

// lasting is the length from which a gap that has not ended by itself is more than a few slow requests.
const lasting = 4 * time.Second

// judgeOutages finds the longest outage, and those that only faultline has ended.
func (j *judgement) judgeOutages() {
	for _, s := range j.shards {
		for _, g := range s.gaps() {
			j.judgeGap(g)
		}
	}
	for _, f := range j.faults {
		if f.Traits().Has(traits.Fills) {
			j.judgeFill(f)
		}
	}
	length, limit := j.row.Outage.Length, j.subject.Tolerance.outage()
	if length > limit && j.row.Outage.Ending != ByReturn && j.row.Outage.Ending != Never {
		note := fmt.Sprintf("No write succeeded for %s, and --max-outage allows %s.", seconds(length), seconds(limit))
		j.addTimed(Risk{Damage: conffile.LongOutage, Size: length, Note: note}, length, limit, j.away == 0)
	}
}

// judgeFill tells servers that refuse writes when they are full from those that evict keys.
func (j *judgement) judgeFill(f fault) {
	isRefused := func(w write) bool { return w.isRefused && w.done >= f.Start }
	switch {
	case slices.ContainsFunc(slices.Concat(j.shards...), isRefused):
		j.endsBy(ByRepair)
	case f.Reverting()-f.proved < time.Second:
		j.doubt("it took so long to fill the servers that the clients have hardly met them full")
	}
}

func (j *judgement) judgeGap(g gap) {
	for _, f := range j.faults {
		back := j.returnOf(f)
		if back <= g.From || back > g.To {
			continue
		}
		switch waited := back - g.From; {
		case j.away == 0:
			g.From = back
		case waited >= lasting && j.row.Outage.Ending != ByReturn:
			j.endsBy(ByReturn)
			note := fmt.Sprintf("No write succeeded until faultline brought %s back.", phrase.List(f.Targets))
			j.addTimed(Risk{Damage: conffile.LongOutage, Size: Unlimited, Note: note}, waited, lasting, false)
		}
	}
	j.row.Outage.Length = max(j.row.Outage.Length, g.Length())
	if g.isLast && g.Length() >= lasting {
		j.endsBy(Never)
		note := fmt.Sprintf("No write succeeded in the last %s of the run, although no fault was active.", seconds(g.Length()))
		j.addTimed(Risk{Damage: conffile.LongOutage, Size: Unlimited, Note: note}, g.Length(), lasting, true)
	}
}

// returnOf returns when faultline has begun to give the servers back what a fault has taken.
func (j *judgement) returnOf(f fault) time.Duration {
	if f.Traits().Has(traits.Erases) { // it goes on while its node runs again
		return f.injected + j.away
	}
	return f.Reverting()
}

// judgeFailovers requires that other nodes have taken over each shard of a node that was away.
func (j *judgement) judgeFailovers() {
	lostLeaders := 0
	for _, f := range j.faults {
		hadShard := false
		for _, s := range j.shards {
			hasServed := slices.ContainsFunc(s, func(w write) bool { return w.done < f.Start && slices.Contains(f.Targets, w.by) })
			if leadsAll := j.leaders > 0 && len(j.shards) == 1; hasServed || leadsAll { // a leader need not serve clients
				hadShard = true
				j.judgeFailover(f, s)
			}
		}
		if hadShard {
			lostLeaders++
		}
	}
	switch {
	case lostLeaders < j.leaders:
		j.doubt(fmt.Sprintf("only %d of %s took away a node that had taken writes", lostLeaders, phrase.Plural(j.leaders, "fault")))
	case j.leaders > 0 && j.leaders < len(j.shards):
		j.note("Only %d of the %d shards lost its leader.", j.leaders, len(j.shards))
	}
}

// judgeFailover looks for a write to a shard that another node has acknowledged while a fault kept its node away.
func (j *judgement) judgeFailover(f fault, s shard) {
	from, until, lost := f.injected, j.returnOf(f), phrase.List(f.Targets)
	var lastAttempt time.Duration
	for _, w := range s {
		if w.invoked < from || w.invoked > until {
			continue
		}
		if w.by != "" && !slices.Contains(f.Targets, w.by) && w.done <= until {
			if j.leaders > 0 {
				j.note("%s took writes %s after %s was lost.", w.by, seconds(w.done-from), lost)
			}
			return
		}
		lastAttempt = w.invoked
	}
	note := fmt.Sprintf("No fail-over: no other node took writes in the %s in which %s was away.", seconds(until-from), lost)
	switch {
	case j.subject.Failover > 0:
		note += fmt.Sprintf(" With your timers, a fail-over takes up to %s.", seconds(j.subject.Failover))
	case j.subject.Test.Config != "":
		note += " This deployment never fails over, so an operator must promote a replica."
	}
	if !slices.ContainsFunc(s, func(w write) bool { return w.by != "" && w.invoked > until-lasting && w.done < until }) {
		j.endsBy(ByReturn) // a leader that is only cut off may go on taking writes
	}
	const reconnect = 2 * time.Second // a client's request times out, and it asks for the new leader
	j.addTimed(Risk{Damage: conffile.NoFailover, Note: note}, max(0, lastAttempt-from), j.subject.Failover+reconnect, false)
}

// An election and the start of a server may take as long as this many slow writes. An election needs a few messages and
// syncs in a row. A JVM's start needs about a hundred times the processor time of its first write.
const writesPerElection, writesPerStart = 10, 100

// slack returns how much longer than usual an election or a restart may take because of the machine's load. The share of time
// in which tasks wait is 100 % on any busy machine, so the measure is the slowest write that ended before the first fault.
func (j *judgement) slack(afterRestart bool) (slowest time.Duration) {
	for _, w := range slices.Concat(j.shards...) {
		if j.results.Overloaded() && (j.faults == nil || w.done < j.faults[0].Start) {
			slowest = max(slowest, w.done-w.invoked)
		}
	}
	if afterRestart && j.faults != nil {
		return writesPerStart * slowest
	}
	return writesPerElection * slowest
}

// addTimed adds a risk whose evidence is that clients have tried in vain for longer than a limit. The time in which the
// machine stood still does not count.
func (j *judgement) addTimed(risk Risk, tried, limit time.Duration, afterRestart bool) {
	if load := j.results.Load; load != nil {
		tried -= tried * time.Duration(load.StalledPercent) / 100
	}
	risk.mayBeLoad = tried < limit+j.slack(afterRestart)
	j.add(risk)
}

// areOnlyLate reports whether the nodes that did not come back may still have been starting.
func (j *judgement) areOnlyLate() bool {
	isBroken := func(n faults.Recovery) bool {
		return n.Ended > 0 || evidence.BlamesNodes(n.Error) || n.Waited >= j.slack(true)
	}
	isOtherAnomaly := func(c rundir.ClassCount) bool {
		return c.Anomaly != recovery.Anomaly && damageOf(c.Anomaly) == conffile.LostRedundancy
	}
	return j.late != nil && !slices.ContainsFunc(j.late, isBroken) && !slices.ContainsFunc(j.results.Classes, isOtherAnomaly)
}

// excuseLoad takes back the risks that the load can explain, unless a flaw shows that they occur on any machine. The nodes
// must have logged that flaw, or it must prevent the start or the fail-over that the situation needs.
func (j *judgement) excuseLoad() {
	var proved []Risk
	for _, risk := range j.row.Risks {
		isProof := func(f conffile.Flaw) bool {
			return f.Sign != "" || risk.Damage == conffile.NoStart || j.leaders > 0 && slices.Contains(f.Harms, conffile.NoFailover)
		}
		if !risk.mayBeLoad || slices.ContainsFunc(risk.Flaws, isProof) {
			proved = append(proved, risk)
			continue
		}
		risk.Note += " That has no verdict, since an overloaded machine can explain it."
		j.row.Suspected = append(j.row.Suspected, risk)
		j.doubt("the machine was overloaded, so the servers may only have been slow")
	}
	j.row.Risks = proved
}

// seconds returns a text such as "0.4 s" or "20 s".
func seconds(d time.Duration) string {
	const precise = 10 * time.Second // the tenths of longer times are chance
	if d = d.Round(time.Second / 10); d < precise && d%time.Second != 0 {
		return phrase.Seconds(d)
	}
	return fmt.Sprintf("%.0f s", d.Seconds())
}
