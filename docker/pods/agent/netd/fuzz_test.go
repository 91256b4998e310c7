package netd

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

// FuzzAnswer: no request crashes an agent.
func FuzzAnswer(f *testing.F) {
	f.Add([]byte(`{"n":1,"op":"shape","id":"a","in":["10.0.0.1"],"shape":{"delay":5,"loss":0.5}}`))
	f.Add([]byte(`{"n":1,"op":"cut","id":"a","out":["clients"]}`))
	f.Add([]byte(`{"n":1,"op":"count","token":"x"}`))
	f.Fuzz(func(t *testing.T, line []byte) {
		var q agent.Request
		if json.Unmarshal(line, &q) == nil && q.Op == agent.OpSend {
			return // it would send datagrams
		}
		a := &Agent{faults: map[string]fault{}, broken: errors.New("no rules here"), probe: &probe{counts: map[string]map[string]*agent.Tally{}}}
		_ = a.answer(line)
	})
}

// FuzzDatagram: no datagram crashes an agent; anybody can send them.
func FuzzDatagram(f *testing.F) {
	f.Add(agent.Datagram{Token: "t", Seq: 3, Sent: 17}.Encode(100))
	f.Fuzz(func(t *testing.T, b []byte) {
		d, ok := agent.DecodeDatagram(b)
		if !ok {
			return
		}
		var y agent.Tally
		y.Add(d, len(b), time.Unix(100, 0))
		y.Quality()
	})
}
