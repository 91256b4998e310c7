package clientprogram

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/history"
)

// slow is a program whose answers the test supplies. Without one, Receive times out.
type slow struct{ sent, answers []string }

func (s *slow) Send(_ context.Context, line []byte) error {
	s.sent = append(s.sent, strings.TrimSpace(string(line)))
	return nil
}

func (s *slow) Receive(context.Context) ([]byte, error) {
	if len(s.answers) == 0 {
		return nil, context.DeadlineExceeded
	}
	line := s.answers[0]
	s.answers = s.answers[1:]
	return []byte(line), nil
}

func (*slow) Close() error { return nil }

func TestKeptProgramReleasesALockThatItGotTooLate(t *testing.T) {
	p := &slow{}
	s := &session{pipe: p, keep: true}
	expired, cancel := context.WithDeadline(t.Context(), time.Unix(1, 0))
	defer cancel()
	acquire := func(owner string, want history.Type, answers ...string) {
		t.Helper()
		p.answers = answers
		_, err := s.Call(expired, "acquire", "k", holder{Owner: owner})
		if history.TypeOf(err) != want || err != nil && (!history.IsSessionLost(err) || !s.abandon(nil)) {
			t.Fatalf("%s: %v, want %v and a program that stays", owner, err, want)
		}
	}
	acquire("a", history.Info)
	acquire("b", history.Fail) // the program is busy
	acquire("c", history.Fail, `{"id":1,"type":"ok","value":7}`, `{"id":2,"type":"info"}`)
	acquire("d", history.OK, `{"id":3,"type":"ok"}`, `{"id":4,"type":"ok"}`)
	want := []string{
		`{"id":1,"f":"acquire","key":"k","value":{"owner":"a"}}`,
		`{"id":2,"f":"release","key":"k","value":{"owner":"a","token":7}}`,
		`{"id":3,"f":"release","key":"k","value":{"owner":"a","token":7}}`,
		`{"id":4,"f":"acquire","key":"k","value":{"owner":"d"}}`,
	}
	if !slices.Equal(p.sent, want) {
		t.Errorf("the program got\n%s", strings.Join(p.sent, "\n"))
	}
	p.answers = []string{"oops"}
	_, err := s.Call(expired, "release", "k", holder{Owner: "d"})
	if bug, ok := errors.AsType[*ProgramError](err); !ok || !bug.Fatal || history.TypeOf(err) != history.Info || s.abandon(nil) {
		t.Errorf("after garbage: %v", err)
	}
}

func TestEachNestedHoldGetsOneRelease(t *testing.T) {
	const outer, inner = `"value":{"owner":"a"}}`, `"value":{"owner":"a","nested":true}}`
	for _, releasesInner := range []bool{false, true} {
		p := &slow{answers: []string{
			`{"id":1,"type":"ok"}`, `{"id":2,"type":"ok"}`, `{"id":3,"type":"ok"}`, `{"id":4,"type":"ok"}`,
		}}
		s := &session{pipe: p, keep: true}
		_, _ = s.Call(t.Context(), "acquire", "k", holder{Owner: "a"})
		_, _ = s.Call(t.Context(), "acquire", "k", holder{Owner: "a", Nested: true})
		if releasesInner {
			p.answers[0] = `{"id":3,"type":"info"}`
			_, _ = s.Call(t.Context(), "release", "k", holder{Owner: "a", Nested: true})
		}
		s.abandon(nil)
		want := []string{`{"id":3,"f":"release","key":"k",` + inner, `{"id":4,"f":"release","key":"k",` + outer}
		if err := s.catchUp(t.Context()); err != nil || !slices.Equal(p.sent[2:], want) {
			t.Errorf("%v; the program got\n%s", err, strings.Join(p.sent, "\n"))
		}
	}
}

func TestOnlyTheErrorsOfTheProgramMarkAnAcquire(t *testing.T) {
	for answer, want := range map[string]bool{
		`{"id":1,"type":"info","error":"too long"}`:                  true,
		`{"id":1,"type":"info","error":"context deadline exceeded"}`: false,
		`{"id":1,"type":"fail","error":"taken"}`:                     false,
		"":                                                           false,
	} {
		p := &slow{answers: []string{`{"operations":["acquire","release"]}`}}
		if answer != "" {
			p.answers = append(p.answers, answer)
		}
		c, err := Connect(t.Context(), p, "n1", "")
		if err != nil {
			t.Fatal(err)
		}
		reply, err := lock{Client: c}.Acquire(t.Context(), "k", "a", time.Second)
		value, _ := reply.Value.(map[string]any)
		if err == nil || (value["raised"] == true) != want {
			t.Errorf("%s: %v, %v", answer, reply.Value, err)
		}
	}
}

func TestDeniedLockEndsWhenItWasLastConfirmed(t *testing.T) {
	p := &slow{answers: []string{`{"operations":["acquire","release","held"]}`, `{"id":1,"type":"ok"}`, `{"id":2,"type":"ok","value":true}`, `{"id":3,"type":"ok","value":false}`}}
	c, err := Connect(t.Context(), p, "n1", "")
	if err != nil {
		t.Fatal(err)
	}
	l := lock{Client: c}
	_, errAcquire := l.Acquire(t.Context(), "k", "a", time.Second)
	_, errLoad := l.Load(t.Context(), "k")
	if _, lost := l.Lost("k", "a", 0); lost || errors.Join(errAcquire, errLoad) != nil {
		t.Fatal(lost, errAcquire, errLoad)
	}
	confirmed := time.Now()
	_, _ = l.Load(t.Context(), "k")
	least := time.Since(confirmed)
	if ago, lost := l.Lost("k", "a", 0); !lost || ago < least {
		t.Errorf("lost: %v, %v ago; want at least %v", lost, ago, least)
	}
}
