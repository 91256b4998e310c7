package requests

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/internal/hunt/requests/scenario"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/internal/run/interleave"
	"github.com/faultline-dev/faultline/nemesis"
)

const (
	// repeatsTried is how often the same request of one operation counts. More are the rounds of a loop.
	repeatsTried = 2
	// namesTried limits the requests of one operation that differ only in their arguments or nodes.
	namesTried = 7
	// moment is the duration of a fault of which only the beginning matters.
	moment = 10 * time.Millisecond
	// cancelTime is how long a message is held for a driver that ignores that its caller has given up.
	cancelTime = 200 * time.Millisecond
)

// A faultCase is one or two faults at requests of a scenario. Without faults it is the scenario's baseline.
type faultCase struct {
	scenario   scenario.Scenario
	injections []injection
	// schedule replaces the injections in a case of the explorer, which extends baseline.
	schedule interleave.Schedule
	baseline *attempt
	servers  serverFault
	// primaryCutOff is how long the primary is cut off from the start on, or 0.
	primaryCutOff time.Duration
}

// faultless reports whether the case is a baseline.
func (c faultCase) faultless() bool { return len(c.injections) == 0 && len(c.schedule) == 0 }

// An injection is a fault at a message. The zero message stands for a holder that is about to write.
type injection struct {
	variant

	message intercept.Entry
}

// The sides of a message, as triggers name them.
const atRequest, atReply, atHolder = "request", "reply", "holder"

// The ends of a fault, as YAML.
const (
	untilHolds    = "rival: " + nemesis.RivalHolds
	untilLeft     = "rival: " + nemesis.RivalLeft
	untilDone     = "rival: " + nemesis.RivalDone
	untilReturned = "returned: true"
)

// A variant is a fault that can be injected at a message.
type variant struct {
	fault, side, until string
	// words describes it; %s stands for the request.
	words     string
	at, lasts time.Duration
	delayed   bool // the message does not wait for the fault
}

// variants returns the faults of clients, those with the clearest findings first.
func (s *programSearch) variants() []variant {
	// A fault that waits for another client gives up when the lease is long over. One that waits for A outlasts the
	// timeout that the program was given.
	forRival, forTimeout := 2*cmp.Or(s.workload.Lease, s.timeout), s.timeout*5/4
	var all []variant
	add := func(applies bool, action, side, until, words string) {
		lasts := map[string]time.Duration{"": moment, untilReturned: forTimeout}[until]
		if side == atHolder && (until == untilHolds || until == untilLeft) {
			lasts = locks.Patience(s.workload.Lease) // a server may have made the lease longer
		}
		if action == nemesis.CancelCall {
			lasts = cancelTime
		}
		if applies {
			all = append(all, variant{fault: "request:" + action, side: side, until: until, words: words, lasts: cmp.Or(lasts, forRival)})
		}
	}
	lock := s.isLock()
	add(lock, nemesis.PauseSender, atHolder, untilHolds, "A is paused %s, until another client has the lock")
	add(lock, nemesis.KillSender, atHolder, "", "A is killed %s")
	add(lock, nemesis.HoldMessage, atRequest, untilHolds, "%s is held until another client has the lock")
	add(true, nemesis.HoldMessage, atRequest, untilDone, "%s is held while other operations go on")
	add(true, nemesis.KillSender, atReply, "", "A is killed after %s")
	add(true, nemesis.ResetConnection, atReply, "", "the reply to %s is lost in a reset")
	add(true, nemesis.ResetConnection, atRequest, "", "%s is lost in a reset")
	add(s.renews, nemesis.ResetConnection, atHolder, "", "A's connections are reset %s")
	add(s.cancels, nemesis.CancelCall, atReply, untilReturned, "the caller gives up before the reply to %s arrives")
	add(s.cancels, nemesis.CancelCall, atRequest, untilReturned, "the caller gives up before %s arrives")
	add(true, nemesis.LoseMessage, atReply, untilReturned, "the reply to %s is lost")
	add(true, nemesis.LoseMessage, atRequest, untilReturned, "%s is lost")
	add(true, nemesis.HoldMessage, atRequest, untilReturned, "%s arrives after A has given up")
	add(s.renews, nemesis.DelayMessage, atRequest, untilReturned, "%s times out while A's other requests work")
	add(true, nemesis.HoldMessage, atReply, untilDone, "the reply to %s is held while other operations go on")
	add(lock, nemesis.HoldMessage, atReply, untilHolds, "the reply to %s is held until another client has the lock")
	add(lock, nemesis.PauseSender, atReply, untilHolds, "A is paused after %s, until another client has the lock")
	add(!lock, nemesis.PauseSender, atReply, untilDone, "A is paused after %s")
	add(s.renews, nemesis.CutSender, atRequest, untilHolds, "A is cut off from %s on, until another client has the lock")
	const visit = "until another client has taken and released the lock"
	add(s.renews, nemesis.PauseSender, atHolder, untilLeft, "A is paused %s, "+visit)
	add(s.renews, nemesis.HoldMessage, atRequest, untilLeft, "%s is held "+visit)
	add(s.renews, nemesis.CutSender, atRequest, untilLeft, "A is cut off from %s on, "+visit)
	return all
}

// delays returns the cases in which a message of A's acquire is delayed while the other clients keep the lock.
func (s *programSearch) delays(baseline faultCase) []faultCase {
	delay := baseline.scenario.Delay
	if delay == 0 {
		return nil
	}
	const fault = "request:" + nemesis.HoldMessage
	words := "%s is delayed by " + delay.String()
	variants := []variant{
		{fault: fault, side: atRequest, words: words, lasts: delay},
		{fault: fault, side: atReply, words: "the reply to " + words, lasts: delay},
	}
	messages := slices.Clone(s.usual[baseline.scenario.Name])
	messages = slices.DeleteFunc(messages, func(m intercept.Entry) bool { return m.Op != locks.Acquire })
	return baseline.with(variants, messages)
}

// explored reports whether a decision of the explorer has the effect of this variant at a message.
func (v variant) explored(s scenario.Scenario, m intercept.Entry) bool {
	switches := v.side == atRequest && v.until == untilDone
	takesNoTime := v.until == "" && strings.HasPrefix(v.fault, "request:")
	return s.Explored && m.Op != nemesis.InBackground && (switches || takesNoTime)
}

// fits reports whether a variant can be injected at a message of a scenario.
func (v variant) fits(s scenario.Scenario, m intercept.Entry) bool {
	delays := v.fault == "request:"+nemesis.DelayMessage
	switch {
	case delays && !m.Independent, v.fault == "request:"+nemesis.CancelCall && m.Op == nemesis.InBackground:
		return false
	case s.Behind: // it only adds what A does after an error, since each run costs a program and a lease
		fails := delays || v.fault == "request:"+nemesis.ResetConnection
		return fails && v.side == atRequest && m.Kind == wire.Request && m.Op == locks.Acquire
	case s.Again:
		return v.side == atRequest && v.until == untilDone && m.Kind == wire.Request
	case v.side == atHolder || m.Name == "":
		return v.side == atHolder && m.Name == ""
	case v.until == untilLeft: // it tests a renewal
		return m.Kind == wire.Request && m.Op == nemesis.InBackground && s.Long
	case v.side == atRequest:
		return m.Kind == wire.Request
	}
	return m.Answered || m.Kind == wire.Push
}

// with returns a case for each variant that fits one of the messages, after the injections of c.
func (c faultCase) with(variants []variant, messages []intercept.Entry) (all []faultCase) {
	for _, v := range variants {
		for _, m := range messages {
			left := c.faultless() && v.explored(c.scenario, m)
			if v.fits(c.scenario, m) && !left {
				next := c
				next.injections = append(slices.Clone(c.injections), injection{v, m})
				all = append(all, next)
			}
		}
	}
	return all
}

// waits returns the number of the case's faults that last until a lease or a timeout has ended. A late handshake
// does not count, so that it begins early. It can take longest, and would otherwise prolong the search.
func (c faultCase) waits() (n int) {
	for _, s := range c.injections {
		if s.side != atHolder && s.message.Name != nemesis.Handshake && (s.until == untilHolds || s.until == untilLeft || s.until == untilReturned) {
			n++
		}
	}
	return n
}

// plan returns the case's schedule, as a user would write it.
func (c faultCase) plan() string {
	if len(c.schedule) > 0 {
		return fmt.Sprintf("{scenario: %s}", strconv.QuoteToASCII(scenario.Text(c.scenario.Name, c.schedule)))
	}
	var steps []string
	if c.primaryCutOff > 0 {
		steps = append(steps, fmt.Sprintf(`{fault: "partition:leader", for: %v}`, c.primaryCutOff))
	}
	for _, s := range c.injections {
		steps = append(steps, s.step())
	}
	if steps == nil {
		return fmt.Sprintf("{scenario: %s}", c.scenario.Name)
	}
	return fmt.Sprintf("{scenario: %s, steps: [%s]}", c.scenario.Name, strings.Join(steps, ", "))
}

func (s injection) step() string {
	when := atHolder + ": true"
	if m := s.message; s.side != atHolder {
		when = fmt.Sprintf("%s: %s, op: %s", s.side, strconv.QuoteToASCII(m.Name), m.Op)
	}
	if s.message.Count > 1 {
		when += fmt.Sprint(", count: ", s.message.Count)
	}
	if s.delayed {
		when += fmt.Sprint(", delay: ", moment)
	}
	step := fmt.Sprintf("fault: %q, when: {%s}", s.fault, when)
	if s.at > 0 {
		step += fmt.Sprint(", at: ", s.at)
	}
	if s.until != "" {
		step += ", until: {" + s.until + "}"
	}
	return fmt.Sprintf("{%s, for: %v}", step, s.lasts)
}

// String describes the case, such as "A takes a free lock; DEL in release is lost".
func (c faultCase) String() string {
	parts := []string{c.scenario.Doc}
	for _, s := range c.injections {
		m := s.message
		name := m.Name
		if m.Count > 1 {
			name += fmt.Sprint(" no. ", m.Count)
		}
		switch {
		case s.side == atHolder:
			name = "during its hold"
		case m.Name == nemesis.Handshake:
			name = fmt.Sprintf("step %d of the next handshake", m.Count)
		case m.Op == nemesis.InBackground:
			name += " in the background"
		default:
			name += " in " + m.Op
		}
		words := s.words
		if m.Kind == wire.Push {
			words = strings.Replace(words, "the reply to ", "the message ", 1)
		}
		parts = append(parts, fmt.Sprintf(words, name))
	}
	for _, d := range c.schedule {
		parts = append(parts, d.Words())
	}
	if c.faultless() && !c.scenario.Kills {
		parts = append(parts, "no fault")
	}
	return strings.Join(parts, "; ")
}

// place identifies a message in the runs of one scenario, as a trigger does.
type place struct {
	op, name string
	count    int
}

func placeOf(m intercept.Entry) place { return place{m.Op, m.Name, m.Count} }

// targets returns the messages of a run that are worth a fault, and the number of those left out for the limit.
func targets(s scenario.Scenario, messages []intercept.Entry) (worth []intercept.Entry, omitted int) {
	seen := map[[3]string]int{}
	for _, m := range messages {
		same := [3]string{m.Op, m.Node, m.Text}
		seen[same]++
		switch {
		case m.Heartbeat && !s.Long, seen[same] > repeatsTried:
		case m.Count > namesTried:
			omitted++
		default:
			worth = append(worth, m)
		}
	}
	return worth, omitted
}

// unlike removes the operations whose requests have the same names in another scenario.
func unlike(messages, other []intercept.Entry) []intercept.Entry {
	names := func(all []intercept.Entry, op string) (list []string) {
		for _, m := range all {
			if m.Op == op {
				list = append(list, m.Name)
			}
		}
		return list
	}
	return slices.DeleteFunc(slices.Clone(messages), func(m intercept.Entry) bool {
		return slices.Equal(names(messages, m.Op), names(other, m.Op))
	})
}
