package requests

import (
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/nemesis"
)

const (
	// handshakeStepsMax covers a greeting, a login and two rounds of settings.
	handshakeStepsMax = 4
	// driverTimeoutMax outlasts the default read timeouts of drivers, which are 3 to 5 s if they have any.
	driverTimeoutMax = 6 * time.Second
)

// handshakes returns the cases in which A's first request is lost in a reset, and an answer in the handshake of A's
// next connection is late or lost.
func (s *programSearch) handshakes(baselines []*attempt) (all []faultCase) {
	const hold, reset = "request:" + nemesis.HoldMessage, "request:" + nemesis.ResetConnection
	breaks := variant{fault: reset, side: atRequest, words: "%s is lost in a reset", lasts: moment}
	lost := variant{fault: reset, side: atReply, words: "the reply to %s is lost in a reset", lasts: moment}
	late := variant{fault: hold, side: atReply, until: untilReturned, lasts: max(driverTimeoutMax, s.timeout*5/4)}
	late.words = "the reply to %s arrives after A has stopped waiting for it"
	ofOperation := func(m intercept.Entry) bool { return m.Op != nemesis.InBackground }
	for _, b := range baselines {
		messages := s.usual[b.scenario.Name]
		first := slices.IndexFunc(messages, ofOperation)
		if !b.scenario.Reconnects || first < 0 {
			continue
		}
		for step := range min(b.HandshakeAnswers, handshakeStepsMax) {
			answer := intercept.Entry{Message: wire.Message{Name: nemesis.Handshake}, Op: messages[first].Op, Count: step + 1}
			for _, v := range []variant{late, lost} {
				all = append(all, faultCase{scenario: b.scenario, injections: []injection{{breaks, messages[first]}, {v, answer}}})
			}
		}
	}
	return all
}
