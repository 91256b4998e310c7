package clientprogram

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/history"
)

// scripted is a client program that prints the given lines, whatever it is asked.
type scripted struct {
	lines []string
	sent  []string
}

func (s *scripted) Send(_ context.Context, line []byte) error {
	s.sent = append(s.sent, strings.TrimSpace(string(line)))
	return nil
}

func (s *scripted) Receive(context.Context) ([]byte, error) {
	if len(s.lines) == 0 {
		return nil, errors.New("the program ended")
	}
	line := s.lines[0]
	s.lines = s.lines[1:]
	return []byte(line), nil
}

func (*scripted) Close() error { return nil }

const all = `{"operations":["read","write","cas","increment","count","add","contains","remove","elements","enqueue","dequeue","acquire","release","load","store","txn"]}`

// open returns a client whose program prints these lines after its first one.
func open(t *testing.T, lines ...string) (*Client, *scripted) {
	t.Helper()
	p := &scripted{lines: append([]string{all}, lines...)}
	c, err := Connect(t.Context(), p, "n1", "127.0.0.1:1")
	if err != nil {
		t.Fatal(err)
	}
	return c, p
}

// TestAnswers checks which outcome each answer to a compare-and-set has.
func TestAnswers(t *testing.T) {
	for line, want := range map[string]history.Type{
		`{"id":1,"type":"ok"}`:                     history.OK,
		`{"id":1,"type":"fail"}`:                   history.Fail,
		`{"id":1,"type":"fail","observed":7}`:      history.Fail,
		`{"id":1,"type":"info","error":"timeout"}`: history.Info,
		`{"id":2,"type":"fail"}`:                   history.Info, // of another operation
		`{"id":0,"type":"fail"}`:                   history.Info,
		`{"type":"fail"}`:                          history.Info,
		`{"id":1}`:                                 history.Info,
		`{"id":1,"type":"failed"}`:                 history.Info,
		`{"id":1,"type":"fail"`:                    history.Info,
		`{"id":1,"type":"fail"} {"id":1}`:          history.Info,
		`Traceback (most recent call last):`:       history.Info,
		``:                                         history.Info,
		`null`:                                     history.Info,
		`[1]`:                                      history.Info,
		`{"id":"1","type":"fail"}`:                 history.Info,
		strings.Repeat("[", 5000):                  history.Info,
		`{"id":1,"type":"ok","value":` + strings.Repeat("[", 99999): history.Info,
	} {
		c, _ := open(t, line, `{"id":2,"type":"ok"}`)
		s, err := c.For("register")
		if err != nil {
			t.Fatal(err)
		}
		swap := func() (history.Reply, error) { return s.(swapper).CAS(t.Context(), "k", int64(1), int64(2)) }
		r, err := swap()
		if got := history.TypeOf(err); got != want {
			t.Errorf("%.60s: %v (%v), want %v", line, got, err, want)
		}
		if strings.Contains(line, "observed") != (r.Observed != nil) {
			t.Errorf("%s: observed %v", line, r.Observed)
		}
		// After an unknown outcome the session is over, since a late answer could follow.
		if _, err := swap(); history.IsSessionLost(err) != (want == history.Info) {
			t.Errorf("%.60s: the next operation returned %v", line, err)
		}
	}
}

// TestValues checks how the values of reads are recorded.
func TestValues(t *testing.T) {
	for value, want := range map[string]any{
		`null`: nil, `5`: int64(5), `"5"`: int64(5), `"x"`: "x", `[1, 2]`: []any{int64(1), int64(2)},
		`1.5`: "1.5", `5.0`: int64(5), `9223372036854775808`: "9223372036854775808",
	} {
		c, _ := open(t, fmt.Sprintf(`{"id":1,"type":"ok","value":%s}`, value))
		r, err := register{c}.Read(t.Context(), "k")
		if err != nil || !reflect.DeepEqual(r.Value, want) {
			t.Errorf("%s: %#v, %v; want %#v", value, r.Value, err, want)
		}
	}
	c, _ := open(t, `{"id":1,"type":"ok"}`)
	if r, err := (register{c}).Read(t.Context(), "k"); history.TypeOf(err) != history.Info {
		t.Errorf("a read without a value: %v, %v; it may not count as a read of null", r, err)
	}
	c, _ = open(t, `{"id":1,"type":"ok","value":null}`)
	if r, err := (lister{set{c}}).Elements(t.Context(), "k"); err != nil || !reflect.DeepEqual(r.Value, []any{}) {
		t.Errorf("a set that does not exist: %#v, %v; want an empty list", r.Value, err)
	}
}

// TestQuestions checks what programs are asked, in the form that docs/reference/system-files.md shows.
func TestQuestions(t *testing.T) {
	ctx := t.Context()
	for want, ask := range map[string]func(c *Client) error{
		`{"id":1,"f":"read","key":"k","value":null}`: func(c *Client) error { _, err := register{c}.Read(ctx, "k"); return err },
		`{"id":1,"f":"cas","key":"k","value":[1,2]}`: func(c *Client) error {
			_, err := swapper{register{c}}.CAS(ctx, "k", int64(1), int64(2))
			return err
		},
		`{"id":1,"f":"increment","key":"k","value":-3}`: func(c *Client) error { _, err := counter{c}.Increment(ctx, "k", -3); return err },
		`{"id":1,"f":"acquire","key":"k","value":{"owner":"o","ttl":0.5}}`: func(c *Client) error {
			_, err := lock{Client: c}.Acquire(ctx, "k", "o", 5e8)
			return err
		},
		`{"id":1,"f":"store","key":"k","value":{"owner":"o","token":7,"value":3}}`: func(c *Client) error {
			_, err := lock{Client: c}.Store(ctx, "k", int64(3), "o", 7)
			return err
		},
	} {
		c, p := open(t, `{"id":1,"type":"ok","value":null}`)
		if err := ask(c); err != nil {
			t.Errorf("%s: %v", want, err)
		}
		if got := p.sent[1]; got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestTransactions(t *testing.T) {
	mops := []history.Mop{{F: history.MopAppend, Key: "a", Value: int64(1)}, {F: history.MopRead, Key: "b"}}
	for answer, want := range map[string]history.Type{
		`[["append","a",1],["r","b",[2, 3]]]`: history.OK,
		`[["append","a",1],["r","b",null]]`:   history.OK,
		`[["append","a",2],["r","b",null]]`:   history.Info,
		`[["append","a",1]]`:                  history.Info,
		`null`:                                history.Info,
		`[[]]`:                                history.Info,
	} {
		c, _ := open(t, `{"id":1,"type":"ok","value":`+answer+`}`)
		r, err := transactor{c}.Txn(t.Context(), mops)
		if history.TypeOf(err) != want {
			t.Errorf("%s: %v, %v", answer, r, err)
		}
	}
}

// TestGreetings checks the errors about a program's first line.
func TestGreetings(t *testing.T) {
	for line, want := range map[string]string{
		`hello`:                  `the client program printed "hello"; expected {"operations": ["read", …]}`,
		`{"operations":[]}`:      `expected {"operations": ["read", …]}`,
		`{"operations":["put"]}`: `an operation that faultline does not know: "put"; expected one of read, write, cas`,
		`{"operations":["acquire"],"lock":"fenced"}`: `"lock" is "fenced"; expected one of exclusion, `,
		`{"operations":["get"],"expiry":"soon"}`:     `"expiry" is "soon"; expected one of not-late, `,
		`{"operations":["acquire","store"]}`:         `only one of load and store`,
	} {
		_, err := Connect(t.Context(), &scripted{lines: []string{line}}, "n1", "")
		if err == nil || !strings.Contains(err.Error(), want) || history.TypeOf(err) != history.Fail {
			t.Errorf("%s: %v", line, err)
		}
	}
}

func TestWorkloads(t *testing.T) {
	c := &Client{greeting: greeting{Operations: []string{"read", "write"}}}
	if x, err := c.For("register"); err != nil {
		t.Error(err)
	} else if _, ok := x.(register); !ok {
		t.Errorf("without cas, the client is a %T", x)
	}
	for workload, want := range map[string]string{
		"counter": "the workload counter needs a client with the operations increment, count; the client has only read, write; try --workload register",
		"watch":   "the workload watch needs a client in Go",
	} {
		if _, err := c.For(workload); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", workload, err)
		}
	}
}

// FuzzAnswer checks that an outcome is known only if the answer says so.
func FuzzAnswer(f *testing.F) {
	f.Add([]byte(`{"id":1,"type":"ok","value":5}`))
	f.Add([]byte(`{"id":1,"type":"fail","observed":[1,2],"error":"x"}`))
	f.Fuzz(func(t *testing.T, line []byte) {
		c, err := Connect(t.Context(), &scripted{lines: []string{all, string(line)}}, "n1", "")
		if err != nil {
			t.Fatal(err)
		}
		r, err := register{c}.Read(t.Context(), "k")
		if history.TypeOf(err) == history.Info {
			return
		}
		var a struct {
			ID   int64
			Type string
		}
		if json.Unmarshal(line, &a) != nil || a.ID != 1 || a.Type != history.TypeOf(err).String() {
			t.Errorf("%q is recorded as %v", line, history.TypeOf(err))
		}
		if _, err := history.AppendJSON(nil, history.Event{Type: history.OK, Value: r.Value}); err != nil {
			t.Errorf("%q cannot be recorded: %v", line, err)
		}
	})
}
