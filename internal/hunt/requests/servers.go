package requests

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/internal/run/judge/classify"
	"github.com/faultline-dev/faultline/nemesis"
)

// A serverFault is a fault of the servers at a client's request.
type serverFault string

const (
	restart      serverFault = "restart"
	lossyRestart serverFault = "restart that loses data"
	powerCut     serverFault = "power cut"
	failover     serverFault = "fail-over"
)

func (f serverFault) situation() string {
	return map[serverFault]string{
		restart: serversRestart, lossyRestart: serversForget, powerCut: powerFails, failover: serversFail,
	}[f]
}

// restartKind returns what it means for these servers to be killed and started again.
func (s *programSearch) restartKind() serverFault {
	if classify.LossyRestart(s.servers) {
		return lossyRestart
	}
	return restart
}

// outageLeases is the duration of an outage in which every session ends, and in which a client that counts its
// retries by the lease gives up.
const outageLeases = 2

// failoverTime returns how long the nodes need to replace their leader, or 0 if they never do.
func (s *programSearch) failoverTime() time.Duration {
	system, values := s.job.System()
	if system.Leader.Failover == nil || system.Leader.Find == nil || s.job.Test().Nodes < 3 {
		return 0
	}
	return system.Leader.Failover(values)
}

// serverFaults returns the cases that restart the servers, and that kill their leader, after each request. Those
// in one list have the same faults.
func (s *programSearch) serverFaults(baselines []*attempt) (all [][]*attempt) {
	add := func(cases []faultCase) {
		if len(cases) > 0 && s.possible(cases[0]) {
			all = append(all, s.add(serverFaults, cases))
		}
	}
	add(s.atRequests(baselines, s.restartKind(), "kill:all", "all servers restart", moment))
	if s.renews {
		const words = "all servers stay down beyond a lease"
		add(s.atRequests(baselines, s.restartKind(), "kill:all", words, outageLeases*s.workload.Lease))
	}
	takes := s.failoverTime()
	if takes == 0 {
		return all
	}
	add(s.atRequests(baselines, failover, "kill:leader", "the leader dies", takes))
	if classify.LossyFailover(s.job.About()) && len(baselines) > 0 {
		add(s.deposed(baselines[0], takes))
	}
	return all
}

// possible reports whether the cluster allows the faults of a case.
func (s *programSearch) possible(c faultCase) bool {
	j, err := s.job.WithPlan(c.plan())
	if err == nil {
		err = j.Fits(s.cluster.Settings().Cluster)
	}
	if err != nil {
		s.noteImpossible(c.servers, cmp.Or(errors.Unwrap(err), err)) // the row names the fault already
	}
	return err == nil
}

// noteImpossible lets the row of a fault say why it was not tried.
func (s *programSearch) noteImpossible(f serverFault, why error) {
	text := search.OneLine(why.Error())
	if s.impossible[f.situation()] == "" {
		s.omitted = append(s.omitted, fmt.Sprintf("a %s: %s", f, text))
	}
	s.impossible[f.situation()] = text
}

// atRequests returns a fault of nodes after each distinct request of the basic scenarios. The others reach
// their requests too late to share a fault.
func (s *programSearch) atRequests(baselines []*attempt, kind serverFault, fault, words string, lasts time.Duration) (all []faultCase) {
	variants := []variant{
		{fault: fault, side: atHolder, words: words + " %s", lasts: lasts},
		{fault: fault, side: atReply, words: words + " after %s", lasts: lasts},
	}
	seen := map[place]bool{}
	for _, b := range baselines {
		if b.scenario.Like != nil || b.scenario.Again {
			continue
		}
		messages := slices.DeleteFunc(s.messages(b.scenario), func(m intercept.Entry) bool {
			return seen[placeOf(m)] || m.Op == nemesis.InBackground
		})
		for _, m := range messages {
			seen[placeOf(m)] = true
		}
		all = append(all, faultCase{scenario: b.scenario, servers: kind}.with(variants, messages)...)
	}
	return all
}

// deposed returns the worst fail-over of asynchronous replication. The primary is cut off and replaced, but A
// still uses it. It dies after A's first operation, so that the other clients move to its successor.
func (s *programSearch) deposed(b *attempt, takes time.Duration) []faultCase {
	messages := s.usual[b.scenario.Name]
	last := slices.IndexFunc(messages, func(m intercept.Entry) bool { return m.Op != messages[0].Op }) - 1
	if last < 0 {
		last = len(messages) - 1
	}
	if last < 0 {
		return nil
	}
	replaced := takes * 3 / 2 // with room for a second round of votes
	v := variant{
		fault: "kill", side: atReply, at: replaced, lasts: takes, delayed: true,
		words: "the primary is cut off and replaced, still answers %s, and dies",
	}
	return faultCase{scenario: b.scenario, servers: failover, primaryCutOff: replaced + takes}.with([]variant{v}, messages[last:last+1])
}
