package requests

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/run/interleave"
	"github.com/faultline-dev/faultline/internal/run/judge/classify"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// The tables of a program. People read the one with a row for each situation. Report has the other.
const (
	Situations = "situations"
	Guarantees = "guarantees"
)

// The situations. Each case is in one of them.
const (
	withoutFaults  = "no faults"
	requestsLost   = "requests are lost or delayed"
	callerGivesUp  = "a caller gives up"
	clientDies     = "a client dies"
	holderStalls   = "a holder is slower than its lease"
	clientPaused   = "a client is paused"
	serversRestart = "the servers restart with their data"
	// This one takes its place if a kill can make the servers lose any number of writes.
	serversForget = "the servers restart and lose data"
	powerFails    = "the servers lose power"
	serversFail   = "the servers fail over"
	// Only random runs are in this one, so it has a row only if one of them violates it.
	serversStall = "servers are cut off, paused or slow"
)

// A program is the kind of code that is tested. It is the name of its workload.
type program string

func (p program) isLock() bool  { return traits.OfWorkload(string(p)).Locks }
func (p program) isCache() bool { return traits.OfWorkload(string(p)).Caches }

// stalled returns the situation of a client that is paused or cut off.
func (p program) stalled() string {
	if p.isLock() {
		return holderStalls
	}
	return clientPaused
}

func (s *programSearch) situations() []string {
	all := []string{withoutFaults, requestsLost, clientDies, s.stalled(), s.restartKind().situation()}
	if s.cancels {
		all = slices.Insert(all, slices.Index(all, clientDies), callerGivesUp)
	}
	if s.isLock() && s.restartKind() == restart { // otherwise the restart loses as much
		all = append(all, powerFails)
	}
	return append(all, serversFail)
}

func (p program) guarantees() (all []string) {
	switch {
	case p.isLock():
		return []string{
			guarantee.WithoutFaults, guarantee.WithinLease, guarantee.FreeAgain, guarantee.LearnsOfLoss,
			guarantee.PausedHolder, guarantee.InRestart, guarantee.InFailover,
			guarantee.AcquireWorks, guarantee.KeepsLock,
		}
	case p.isCache():
		all = []string{guarantee.OwnWrites, guarantee.HowStale, guarantee.StaleForEver, guarantee.AtomicOnce}
	default:
		all = []string{guarantee.AtomicOnce}
	}
	return append(all, guarantee.InRestart, guarantee.InFailover)
}

// rows returns the rows of both tables, with what the search knows about them so far.
func (s *programSearch) rows() (all []verdict.Row) {
	for _, name := range s.situations() {
		all = append(all, verdict.Row{Table: Situations, Name: name})
	}
	for _, name := range s.guarantees() {
		all = append(all, verdict.Row{Table: Guarantees, Name: name})
	}
	for i := range all {
		all[i].Detail, all[i].Untestable = s.detail(all[i].Name), s.untestableRow(all[i].Name)
	}
	return all
}

// detail returns what a reader must know about a row besides its answer, or "".
func (s *programSearch) detail(row string) string {
	var ended, endless time.Duration // the longest times for which reads were stale
	for _, a := range s.attempts {
		if a.StillStale {
			endless = max(endless, a.Stale)
		} else if a.servers == "" {
			ended = max(ended, a.Stale)
		}
	}
	switch {
	case row == guarantee.HowStale && ended > 0:
		return fmt.Sprint("stale for up to ", ended.Round(time.Millisecond))
	case row == guarantee.StaleForEver && endless > 0:
		return fmt.Sprint("still stale after ", endless.Round(time.Second))
	}
	return ""
}

// untestableRow returns why the cases cannot show that a row is safe, or "".
func (s *programSearch) untestableRow(row string) string {
	ousted := func(a *attempt) bool { return a.Ousted && a.pausesHolder() }
	neverOusted := slices.ContainsFunc(s.attempts, (*attempt).pausesHolder) && !slices.ContainsFunc(s.attempts, ousted)
	failsOver := row == serversFail || row == guarantee.InFailover
	restarts := row == serversRestart || row == serversForget || row == guarantee.InRestart
	switch {
	case s.impossible[row] != "":
		return s.impossible[row]
	case failsOver && s.failoverTime() == 0:
		return "this cluster has none"
	case restarts && classify.LossyRestart(s.servers):
		return "no harm was seen, but the system documents that a restart can lose writes"
	case (row == powerFails || row == guarantee.InRestart && s.isLock()) && classify.LossyPowerCut(s.servers):
		return "no harm was seen, but the system documents that a power cut can lose writes"
	case restarts && s.isLock() && !slices.ContainsFunc(s.attempts, (*attempt).outlastsRestart):
		return "no lock was held across a restart"
	case failsOver && classify.LossyFailover(s.job.About()):
		return "no harm was seen, but the system documents that a fail-over can lose writes"
	case row == guarantee.PausedHolder && s.workload.Promise.Permits > 1:
		return "a semaphore guards no data"
	case (row == guarantee.PausedHolder || row == holderStalls) && neverOusted:
		return "no other client got the lock of a paused holder"
	case row == guarantee.LearnsOfLoss && !s.renews, row == guarantee.KeepsLock && !s.workload.Promise.Renews:
		return "the lease is not renewed"
	}
	return ""
}

func (s injection) pausesHolder() bool { return s.side == atHolder && s.until == untilHolds }

func (a *attempt) pausesHolder() bool {
	return a.Folder != "" && slices.ContainsFunc(a.injections, injection.pausesHolder)
}

// situation returns that of the case's last fault. A second fault follows only a first one that did no harm.
func (c faultCase) situation(p program) string {
	switch {
	case c.servers != "":
		return c.servers.situation()
	case c.faultless() && c.scenario.Kills:
		return clientDies
	case c.faultless():
		return withoutFaults
	case len(c.schedule) > 0 && c.schedule[len(c.schedule)-1].Action == interleave.Kill:
		return clientDies
	case len(c.schedule) > 0:
		return requestsLost
	}
	switch strings.TrimPrefix(c.injections[len(c.injections)-1].fault, "request:") {
	case nemesis.KillSender:
		return clientDies
	case nemesis.CancelCall:
		return callerGivesUp
	case nemesis.PauseSender, nemesis.CutSender:
		return p.stalled()
	}
	return requestsLost
}

// mainFault names the kind of the case's last fault, or returns "". Each kind must take effect for a valid verdict.
func (c faultCase) mainFault() string {
	if c.faultless() {
		return ""
	}
	return map[string]string{
		requestsLost: "a lost or delayed request", clientDies: "the kill of a client", clientPaused: "the pause of a client",
		serversRestart: "a restart of the servers", serversForget: "a restart of the servers",
		powerFails: "a power cut", serversFail: "a fail-over", callerGivesUp: "a caller that gives up",
	}[c.situation("")]
}

// needs returns the fault of a case in a few words. It returns "" for a fault at a request, which its operation names.
func (c faultCase) needs() string {
	switch {
	case c.servers != "":
		return c.mainFault()
	case !c.faultless():
		return ""
	case c.scenario.Kills:
		return "a client that dies"
	}
	return "no fault"
}

// tests returns the rows that a case puts to the test. For some, only its run can tell.
func (p program) tests(a *attempt) []string {
	rows := []string{a.situation(p)}
	for _, name := range p.guarantees() {
		var tested bool
		switch name {
		case guarantee.InRestart:
			tested = a.servers != "" && a.servers != failover
		case guarantee.InFailover:
			tested = a.servers == failover
		case guarantee.WithoutFaults, guarantee.AcquireWorks, guarantee.KeepsLock:
			tested = a.faultless()
		case guarantee.OwnWrites:
			tested = a.servers == "" && a.scenario.Alone
		case guarantee.LearnsOfLoss:
			tested = a.servers == "" && a.Renews && a.Ousted
		case guarantee.PausedHolder:
			tested = a.pausesHolder() && a.Ousted
		default:
			tested = a.servers == "" && !a.faultless()
		}
		if tested {
			rows = append(rows, name)
		}
	}
	return rows
}

// outlastsLease reports whether an anomaly needed a lease to end before its holder was done.
func outlastsLease(o findings.Occurrence) bool {
	return o.Limitation == guarantee.LeaseEnd || o.Limitation == guarantee.LateNotice
}

// violated returns the rows that an anomaly violates in a situation.
func (p program) violated(o findings.Occurrence, situation string) []string {
	if outlastsLease(o) { // any fault that delays a holder for that long has this effect
		situation = holderStalls
	}
	rows := []string{situation}
	if o.Guarantee != "" {
		rows = append(rows, o.Guarantee)
	}
	switch {
	case o.Anomaly == locks.DoubleHold && !outlastsLease(o):
		rows = append(rows, guarantee.WithinLease)
	case o.Guarantee == guarantee.StaleForEver && o.Limitation == "":
		rows = append(rows, guarantee.HowStale)
	}
	return rows
}

// RowsOfRun returns the rows that an anomaly in a random run of a program violates. known has those of the hunt so far.
func RowsOfRun(o findings.Occurrence, r rundir.Results, known []verdict.Row) []string {
	p := program(r.Workload)
	situation := map[string]string{guarantee.Failover: serversFail, guarantee.Crash: serversRestart}[o.Limitation]
	if situation == "" {
		situation = p.situationBefore(o.Example.Time, r.Faults)
	}
	o.Guarantee = p.guaranteeOf(o, situation)
	forgets := slices.ContainsFunc(known, func(row verdict.Row) bool { return row.Name == serversForget })
	if situation == serversRestart && forgets {
		situation = serversForget
	}
	return p.violated(o, situation)
}

// situationBefore returns that of the last fault that took effect before a time. 0 means the end of the run.
func (p program) situationBefore(at time.Duration, faults []rundir.Fault) string {
	for _, f := range slices.Backward(faults) {
		name := strings.TrimSuffix(f.Fault+":"+f.Task, ":")
		does := evidence.Traits(name, "", f.Evidence)
		switch {
		case !f.Bit || at > 0 && f.Start > at:
		case does.Has(traits.Failover):
			return serversFail
		case does.Has(traits.Maintenance):
		case does.Has(traits.KillsClient):
			return clientDies
		case does.Has(traits.Clients), slices.Contains(f.Targets, cluster.Clients):
			return p.stalled()
		case does.Any(traits.Down | traits.Membership):
			return serversRestart
		default:
			return serversStall
		}
	}
	return withoutFaults
}

// guaranteeOf returns the guarantee that an anomaly in a random run breaks, or "" if it concerns the servers.
func (p program) guaranteeOf(o findings.Occurrence, situation string) string {
	switch {
	case o.Example.Key == "" && len(o.Example.Ops) == 0:
		return ""
	case o.Limitation == guarantee.LeaseEnd:
		return guarantee.PausedHolder
	case o.Anomaly == locks.StuckLock:
		return guarantee.FreeAgain
	case o.Anomaly == locks.UnnoticedLoss:
		return guarantee.LearnsOfLoss
	case situation == serversFail:
		return guarantee.InFailover
	case situation == serversRestart:
		return guarantee.InRestart
	case p.isLock() && situation == withoutFaults:
		return guarantee.WithoutFaults
	case p.isLock():
		return guarantee.WithinLease
	case p.isCache():
		return guarantee.HowStale
	}
	return guarantee.AtomicOnce
}
