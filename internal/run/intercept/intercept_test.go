package intercept_test

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/run/intercept"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/sequence"
)

// converse shows an interceptor the traffic of two clients, and returns the messages that it has stopped.
func converse(x *intercept.Interceptor) (stopped []string) {
	send := func(worker int, text string) {
		name, _, _ := strings.Cut(text, " ")
		p := &gateway.Passage{Message: wire.Message{Kind: wire.Request, Name: name, Text: text, Heartbeat: name == "PING"}}
		if x.See(worker, p) != nil {
			stopped = append(stopped, text)
		}
		if x.See(worker, &gateway.Passage{Message: wire.Message{Kind: wire.Reply, Text: "OK"}, Note: p.Note}) != nil {
			stopped = append(stopped, "reply to "+text)
		}
	}
	operate := func(worker int, f string, outcome history.Type, requests ...string) {
		op := history.Event{F: f, Key: "k", Type: outcome}
		x.Begin(worker, op)
		for _, text := range requests {
			send(worker, text)
		}
		x.End(worker, op)
	}
	operate(0, "acquire", history.OK, "SET 1")
	operate(1, "acquire", history.Fail, "SET 2")
	operate(1, "acquire", history.Fail, "SET 3")
	send(0, "SET 4")
	send(0, "SET 4")
	operate(0, "release", history.OK, "GET 5", "PING", "DEL <6>")
	return stopped
}

func start(plan nemesis.Plan) *intercept.Interceptor {
	x := intercept.New(intercept.Config{Plan: plan, Now: func() time.Duration { return 0 }})
	x.Watch(true)
	return x
}

func TestATriggerStopsOneMessage(t *testing.T) {
	for _, c := range []struct {
		scenario string
		when     nemesis.Trigger
		want     string
	}{
		{"", nemesis.Trigger{Request: "set", Count: 2}, "[SET 2]"},
		{"free", nemesis.Trigger{Request: "set", Count: 2}, "[SET 4]"},
		{"", nemesis.Trigger{Request: "*", Op: "release", Count: 2}, "[DEL <6>]"},
		{"", nemesis.Trigger{Reply: "GET"}, "[reply to GET 5]"},
		{"", nemesis.Trigger{Request: "PING", Op: nemesis.InBackground}, "[PING]"},
		{"", nemesis.Trigger{Request: "DEL", Op: "acquire"}, "[]"},
		{"", nemesis.Trigger{Holder: true}, "[]"},
	} {
		synctest.Test(t, func(t *testing.T) {
			x := start(nemesis.Plan{Scenario: c.scenario, Steps: []nemesis.Step{{ID: "s", When: &c.when}}})
			go func() { _, _, _ = x.Await(t.Context(), "s", c.when) }()
			synctest.Wait()
			if got := fmt.Sprint(converse(x)); got != c.want {
				t.Errorf("%v: stopped %s, want %s", &c.when, got, c.want)
			}
		})
	}
}

func TestTheDiagramCountsRepetitions(t *testing.T) {
	x := start(nemesis.Plan{Scenario: "free"})
	converse(x)
	exchanges := x.Exchanges("k", strings.Clone)
	want := []string{
		"          A  B  server",
		" 0.000 s  ├─────▶  SET 1 → OK",
		" 0.000 s  ●  │  │  A's acquire succeeds",
		" 0.000 s  │  ├──▶  SET 2 → OK",
		" 0.000 s  │  ●  │  B's acquire fails (2 times)",
		" 0.000 s  ├─────▶  SET 4 → OK (2 times)",
		" 0.000 s  ├─────▶  GET 5 → OK",
		" 0.000 s  ├─────▶  DEL <6> → OK",
		" 0.000 s  ●  │  │  A's release succeeds",
	}
	if got := sequence.Lines(exchanges); !slices.Equal(got, want) {
		t.Errorf("got\n%s", strings.Join(got, "\n"))
	}
	page := sequence.HTML(append(exchanges, rundir.Exchange{Client: "<6>", Fault: "<6>"}))
	if strings.Contains(string(page), "<6") || !strings.Contains(string(page), "DEL &lt;6&gt;") {
		t.Errorf("a request has not stayed text:\n%s", page)
	}
}

// unconnected is a client that has no connection at the moment.
type unconnected struct{ intercept.Clients }

func (unconnected) Gateway(int) *gateway.Gateway { return gateway.New() }

func TestNoScenarioWaitsForAResetWithoutConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		when := nemesis.Trigger{Holder: true}
		plan := nemesis.Plan{Scenario: "free", Steps: []nemesis.Step{{ID: "s", When: &when}}}
		x := intercept.New(intercept.Config{Plan: plan, Clients: unconnected{}, Now: func() time.Duration { return 1 }})
		x.Watch(true)
		go func() { _, _, _ = x.Await(t.Context(), "s", when) }()
		synctest.Wait()
		go x.Holding(t.Context(), intercept.Victim)
		synctest.Wait()
		err := x.Strike(t.Context(), "s", nemesis.ResetConnection)
		if felt, _ := x.Struck("s"); err != nil || felt || x.Faults()[0].Active() {
			t.Errorf("%+v, felt: %t, %v", x.Faults(), felt, err)
		}
	})
}

func TestALateHandshakeLastsUntilItsClientGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		when, until := nemesis.Trigger{Reply: nemesis.Handshake, Op: "get", Count: 2}, nemesis.Trigger{Returned: true}
		x := start(nemesis.Plan{Scenario: "miss", Steps: []nemesis.Step{{ID: "s", When: &when, Until: &until}}})
		go func() { _, _, _ = x.Await(t.Context(), "s", when) }()
		var ended atomic.Bool
		go func() { ended.Store(x.AwaitEnd(t.Context(), "s", until) == nil) }()
		stops := func(worker int, m wire.Message) bool {
			defer synctest.Wait()
			return x.See(worker, &gateway.Passage{Message: m}) != nil
		}
		synctest.Wait()
		x.Begin(0, history.Event{F: "get"})
		x.Begin(1, history.Event{F: "get"})
		if stops(0, wire.Message{Handshake: 1}) || stops(1, wire.Message{Handshake: 1}) || !stops(0, wire.Message{Handshake: 2}) {
			t.Fatal("the trigger has not stopped the second answer to A")
		}
		stops(1, wire.Message{Kind: wire.Request, Name: "SET"})
		stops(0, wire.Message{Kind: wire.Request, Name: "PING", Heartbeat: true})
		if ended.Load() {
			t.Error("the fault has ended while A still waits")
		}
		stops(0, wire.Message{Kind: wire.Request, Name: "GET"})
		if !ended.Load() {
			t.Error("the fault goes on after A has stopped waiting")
		}
	})
}
