package gate_test

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/clients/wire"
	"github.com/faultline-dev/faultline/internal/run/intercept/gate"
	"github.com/faultline-dev/faultline/internal/run/interleave"
)

// A server speaks Redis' protocol, and notes each command that it gets. SETNX and DEL are those of one lock. All other
// commands return 1.
type server struct {
	mu       sync.Mutex
	executed []string
	locked   bool
}

func (s *server) serve(c net.Conn) {
	defer c.Close()
	for in := bufio.NewReader(c); ; {
		var command, client string
		var length int
		_, err := fmt.Fscanf(in, "*2\r\n$%d\r\n%s\r\n$1\r\n%s\r\n", &length, &command, &client)
		if err != nil {
			return
		}
		fmt.Fprintf(c, ":%d\r\n", s.execute(command, client))
	}
}

func (s *server) execute(command, client string) int {
	s.mu.Lock()
	defer s.mu.Unlock()
	if command == "SETNX" && s.locked {
		return 0
	}
	s.executed = append(s.executed, client+":"+command)
	s.locked = command == "SETNX" || s.locked && command != "DEL"
	return 1
}

// perform sends the commands of a script, and repeats each until it returns 1. "GET+SET" is a pipeline.
func perform(c net.Conn, client, script string) (failed bool) {
	in := bufio.NewReader(c)
	for steps := strings.Fields(script); len(steps) > 0; {
		var requests, reply string
		commands := strings.Split(steps[0], "+")
		for _, command := range commands {
			requests += fmt.Sprintf("*2\r\n$%d\r\n%s\r\n$1\r\n%s\r\n", len(command), command, client)
		}
		_, err := io.WriteString(c, requests)
		for i := 0; i < len(commands) && err == nil; i++ {
			reply, err = in.ReadString('\n')
		}
		if err != nil {
			return true
		}
		if reply == ":1\r\n" {
			steps = steps[1:]
		}
	}
	return false
}

// noStores has neither locks nor keys that expire.
type noStores struct{}

func (noStores) Blocked(uint32) bool       { return false }
func (noStores) Expirable() []string       { return nil }
func (noStores) Expire(string) bool        { return false }
func (noStores) Rested(int, gate.Standing) {}

// play lets A and B perform a script, and returns the commands that the server has executed.
func play(t *testing.T, script, decisions string) (string, gate.Played) {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer listener.Close()
	s := &server{}
	g := gate.New(map[string]string{listener.Addr().String(): "redis"})
	setup := gate.Setup{Stores: noStores{}}
	for client, name := range []string{"A", "B"} {
		relay := gateway.New()
		t.Cleanup(relay.Close)
		relay.Tap = g.Tap(client)
		address, err := relay.Listen(listener.Addr().String())
		check(t, err)
		c, err := net.Dial("tcp", address)
		check(t, err)
		t.Cleanup(func() { c.Close() })
		check(t, c.SetDeadline(time.Now().Add(time.Minute)))
		accepted, err := listener.Accept()
		check(t, err)
		go s.serve(accepted)
		setup.Clients = append(setup.Clients, gate.Client{
			Perform: func() bool { return perform(c, name, script) },
			Kill:    func() { c.Close() },
			Usual:   gate.Habits{Duration: time.Minute}, // a busy machine must not look like waiting
		})
	}
	schedule, err := interleave.ParseSchedule(decisions)
	check(t, err)
	g.Begin()
	played := g.Play(t.Context(), setup, schedule)
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Join(s.executed, " "), played
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestTheServerGetsWhatTheScheduleSays(t *testing.T) {
	for decisions, want := range map[string]string{
		"":                                     "A:GET A:SET A:DEL B:GET B:SET B:DEL",
		"switch at A SET 1":                    "A:GET B:GET B:SET B:DEL A:SET A:DEL",
		"switch at A SET 1, switch at B DEL 1": "A:GET B:GET B:SET A:SET A:DEL B:DEL",
		"lose-request at A SET 1":              "A:GET B:GET B:SET B:DEL",
		"lose-reply at A SET 1":                "A:GET A:SET B:GET B:SET B:DEL",
		"kill at A DEL 1":                      "A:GET A:SET B:GET B:SET B:DEL",
	} {
		got, played := play(t, "GET SET DEL", decisions)
		if got != want || !played.Followed || played.TimedOut {
			t.Errorf("%s: got %s and %+v, want %s", decisions, got, played, want)
		}
	}
}

func TestADecisionThatIsNeverReachedIsReported(t *testing.T) {
	_, played := play(t, "GET SET", "switch at A SET 2")
	if played.Followed {
		t.Error("the schedule counts as followed")
	}
}

func TestAPipelineIsOneStep(t *testing.T) {
	got, played := play(t, "GET GET+SET", "switch at A GET 2")
	steps := played.Steps[interleave.A]
	if got != "A:GET B:GET B:GET B:SET A:GET A:SET" || len(steps) != 2 || !steps[0].ReadOnly || steps[1].ReadOnly {
		t.Fatalf("got %s in the steps %+v", got, steps)
	}
	if steps[0].Concurrent || !steps[1].Concurrent || !slices.Equal(steps[1].Requests(), []string{"GET A", "SET A"}) {
		t.Errorf("got the steps %+v", steps)
	}
}

func TestRequestsOnTwoConnectionsAreConcurrent(t *testing.T) {
	g := gate.New(nil)
	tap := g.Tap(interleave.A)
	// send sends all commands before it lets the first one have its reply.
	send := func(commands ...string) {
		catches := map[*gateway.Passage]*gateway.Catch{}
		for _, c := range commands {
			p := &gateway.Passage{Message: wire.Message{Kind: wire.Request, Text: c, Access: wire.Access{Shape: c}}}
			catches[p] = tap(p)
		}
		for p, catch := range catches {
			<-catch.Decided()
			p.Kind = wire.Reply
			tap(p)
		}
	}
	client := gate.Client{Perform: func() bool {
		send("GET")
		send("TTL", "TYPE")
		send("SET")
		send("SUBSCRIBE")
		return false
	}}
	var got []string
	for _, step := range g.Play(t.Context(), gate.Setup{Clients: []gate.Client{client}}, nil).Steps[interleave.A] {
		if step.Concurrent {
			got = append(got, step.Request)
		}
	}
	if !slices.Equal(got, []string{"TTL", "TYPE", "SUBSCRIBE"}) {
		t.Errorf("got %q", got)
	}
}

func TestAClientThatPollsLetsTheOtherOneGoOn(t *testing.T) {
	got, played := play(t, "SETNX SET DEL", "switch at A SET 1")
	if got != "A:SETNX A:SET A:DEL B:SETNX B:SET B:DEL" || !played.Followed || !played.Waited[interleave.B] {
		t.Errorf("got %s and %+v", got, played)
	}
}

func TestOnlyFaultsThatCanChangeTheDataAreOffered(t *testing.T) {
	_, played := play(t, "GET SET GET", "")
	var got []string
	for _, d := range played.Options {
		if d.At.Client == interleave.A && d.Action != interleave.Switch {
			got = append(got, interleave.Schedule{d}.String())
		}
	}
	want := []string{
		"lose-request at A GET 1", "lose-request at A SET 1", "lose-reply at A SET 1",
		"lose-request at A GET 2", "kill at A GET 2",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestAHeldMessageArrivesAfterItsCallerHasGivenUp(t *testing.T) {
	for decision, want := range map[string]string{
		"cancel-request at A SET 1": "canceled, executed, answered, cleaned up",
		"cancel-reply at A SET 1":   "executed, canceled, answered, cleaned up",
	} {
		synctest.Test(t, func(t *testing.T) {
			g := gate.New(nil)
			tap := g.Tap(interleave.A)
			events, canceled := make(chan string, 4), make(chan struct{})
			request := func(command string) *gateway.Passage {
				return &gateway.Passage{Message: wire.Message{Kind: wire.Request, Text: command, Access: wire.Access{Shape: command}}}
			}
			connection := func() {
				p := request("SET")
				<-tap(p).Decided()
				events <- "executed"
				p.Kind = wire.Reply
				if held := tap(p); held != nil {
					<-held.Decided()
				}
				events <- "answered"
				time.Sleep(time.Millisecond)
				tap(request("DEL"))
				events <- "cleaned up"
			}
			client := gate.Client{
				Perform: func() bool { go connection(); <-canceled; return true },
				Cancel:  func() { events <- "canceled"; close(canceled) },
			}
			schedule, err := interleave.ParseSchedule(decision)
			check(t, err)
			played := g.Play(t.Context(), gate.Setup{Clients: []gate.Client{client}}, schedule)
			close(events)
			var got []string
			for e := range events {
				got = append(got, e)
			}
			if strings.Join(got, ", ") != want || !played.Followed || played.TimedOut || g.Background() {
				t.Errorf("%s: got %q and %+v, background: %t", decision, got, played, g.Background())
			}
		})
	}
}

func TestAClientThatCannotGiveUpFollowsNoSuchSchedule(t *testing.T) {
	if _, played := play(t, "GET SET", "cancel-reply at A SET 1"); played.Followed {
		t.Error("the schedule counts as followed")
	}
}
