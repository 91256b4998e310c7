package nats

import (
	"bufio"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/framing"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
	"github.com/faultline-dev/faultline/internal/tests/clienttest/conformancetest"
)

func kit() clienttest.Kit {
	return clienttest.Kit{System: System(), Options: map[string]string{"reads": readLeader}}
}

func TestOpen(t *testing.T) { clienttest.Open(t, kit()) }

func TestIntegrationConformance(t *testing.T) { conformancetest.Run(t, kit()) }

// delay is long, because a poll must end within twice this time on a busy machine.
const delay = 3 * time.Second

// answering returns a client whose server answers its requests with the given texts, in turn. TO
// stands for the subject and subscription of the answer, and the prefix SLOW delays it.
func answering(t *testing.T, answers ...string) *Client {
	t.Helper()
	c, err := Open(t.Context(), clienttest.Fake(t, kit(), func(conn net.Conn) {
		defer conn.Close()
		fmt.Fprint(conn, `INFO {"headers":true,"max_payload":1000}`+"\r\n")
		subscriptions := map[string]string{}
		for s := bufio.NewScanner(conn); s.Scan(); {
			switch f := append(strings.Fields(s.Text()), ""); f[0] {
			case "PING":
				fmt.Fprint(conn, "PONG\r\n")
			case "SUB":
				subscriptions[strings.Split(f[1], ".")[1]] = f[2]
			case "PUB":
				if len(answers) == 0 {
					return
				}
				answer, slow := strings.CutPrefix(answers[0], "SLOW")
				if slow {
					time.Sleep(delay)
				}
				fmt.Fprint(conn, strings.ReplaceAll(answer, "TO", "faultline.k "+subscriptions[strings.Split(f[2], ".")[1]]))
				answers = answers[1:]
			}
		}
	}))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	if err := c.Assign(t.Context(), []string{"k"}); err != nil {
		t.Fatal(err)
	}
	return c
}

func message(text string) string { return fmt.Sprintf("MSG TO %d\r\n%s\r\n", len(text), text) }
func refusal(code int) string    { return message(fmt.Sprintf(`{"error":{"err_code":%d}}`, code)) }
func onlyStatus(s string) string { return "HMSG TO 16 16\r\nNATS/1.0 " + s + "\r\n\r\n\r\n" }

func delivery(number, seq int) string {
	return fmt.Sprintf("MSG TO $JS.ACK.faultline.c.1.%d.%d.0.0 1\r\n7\r\n", seq, number)
}

func TestOutcomes(t *testing.T) {
	for answer, want := range map[string]history.Type{
		message(`{"seq":3}`): history.OK,
		onlyStatus("503"):    history.Fail,
		refusal(10008):       history.Fail,
		refusal(10071):       history.Fail,
		refusal(10164):       history.Fail,
		refusal(10077):       history.Info, // storing failed, perhaps only at the leader
		message(`{}`):        history.Info,
		message(`[`):         history.Info,
		"-ERR 'no'\r\n":      history.Info,

		"MSG TO 99999999999999999\r\n1": history.Info, // would end the driver with a panic
	} {
		if _, err := answering(t, answer).Send(t.Context(), "k", 1); history.TypeOf(err) != want {
			t.Errorf("%q: got %v, want %v", answer, err, want)
		}
	}
}

func TestLostDeliveriesAreNoLostMessages(t *testing.T) {
	end := onlyStatus(endOfBatch)
	c := answering(t, message("{}"), delivery(1, 4)+delivery(3, 6)+end, message("{}"), delivery(1, 4)+delivery(2, 5)+end)
	if r, err := c.Poll(t.Context()); err == nil {
		t.Fatalf("a poll with a gap returned %v", r.Value)
	}
	if r, err := c.Poll(t.Context()); fmt.Sprint(r.Value) != "map[k:[[4 7] [5 7]]]" {
		t.Errorf("the next poll returned %v, %v", r.Value, err)
	}
}

func TestAFailedPollKeepsThePosition(t *testing.T) {
	seven := message(`{"message":{"seq":4,"data":"Nw=="}}`)
	c := answering(t, seven, refusal(10008), seven, refusal(10037))
	c.target.Options["polls"] = pollGet
	if _, err := c.Poll(t.Context()); err == nil || c.assigned["k"] != (position{}) {
		t.Errorf("got %v at %v", err, c.assigned)
	}
	if r, err := c.Poll(t.Context()); fmt.Sprint(r.Value) != "map[k:[[4 7]]]" || c.assigned["k"].last != 4 {
		t.Errorf("got %v, %v at %v", r.Value, err, c.assigned)
	}
}

// TestLag has a leader with 3 messages, and a replica that has lost the first two.
func TestASlowPollReturnsWhatItHas(t *testing.T) {
	c := answering(t, "SLOW"+message(`{"message":{"seq":4,"data":"Nw=="}}`))
	c.target.Options["polls"], c.target.Timeout = pollGet, 2*delay-time.Millisecond
	if r, err := c.Poll(t.Context()); fmt.Sprint(r.Value) != "map[k:[[4 7]]]" {
		t.Errorf("got %v and %v", r.Value, err)
	}
}

func TestLag(t *testing.T) {
	ack, end := message(`{"seq":3}`), onlyStatus(endOfBatch)
	info := message(`{"state":{"last_seq":3,"subjects":{"faultline.k":3}}}`)
	c := answering(t, message("{}"), end, ack, info, end, ack, info, delivery(1, 3)+end, ack, info, message(`{"seq":9}`), info)
	for _, want := range []string{"map[k:3]", "map[k:3]", "map[k:0]"} {
		if _, err := c.Poll(t.Context()); err != nil {
			t.Fatal(err)
		}
		if r, err := c.Lag(t.Context()); fmt.Sprint(r.Value) != want {
			t.Errorf("got %v, %v; want %s", r.Value, err, want)
		}
	}
	if _, err := c.Lag(t.Context()); err == nil {
		t.Error("the answer of a former leader counts")
	}
}

func TestAMissingStreamIsLostOnlyAfterAWhile(t *testing.T) {
	c := answering(t, onlyStatus("503"), refusal(10059), onlyStatus("503"), refusal(10059))
	if r, err := c.Lag(t.Context()); err == nil {
		t.Errorf("at first: got %v", r.Value)
	}
	c.missing = time.Now().Add(-missingGrace)
	if r, err := c.Lag(t.Context()); fmt.Sprint(r.Value) != "map[k:0]" {
		t.Errorf("later: got %v, %v", r.Value, err)
	}
}

func TestLongAnswersAreRefused(t *testing.T) {
	for text, valid := range map[string]bool{
		"PING\r\nMSG a 1 0\r\n\r\n" + message("\nMSG a 1 999999999\r\n") + onlyStatus("404"): true,

		"MSG a 1 1048577\r\n":                          false,
		"HMSG a 1 2 1048577\r\n":                       false,
		"msg a 1 1048577\r\n":                          false,
		"MSG a 1\t1048577\r\n":                         false,
		"MSG a 1 0\r\nMSG a 1 30\r\n":                  false, // the driver skips the second line
		"INFO " + strings.Repeat("x", framing.MaxLine): false,
	} {
		for _, size := range []int{1, len(text)} {
			inspect := framing.Lines(new(protocol).next)
			var err error
			for i := 0; i < len(text) && err == nil; i += size {
				err = inspect([]byte(text[i : i+size]))
			}
			if (err == nil) != valid {
				t.Errorf("%.40q in parts of %d bytes: %v", text, size, err)
			}
		}
	}
}

func TestFormed(t *testing.T) {
	server := func(answer string) clients.Target { return answering(t, answer).target }
	clienttest.Separate(t, System(), server(message("{}")), server(refusal(10059)), "the stream faultline, created through n1, is missing at n2")
	if err := System().Startup.Formed(t.Context(), []clients.Target{server(message("{}")), server(message("{}"))}); err != nil {
		t.Error(err)
	}
}
