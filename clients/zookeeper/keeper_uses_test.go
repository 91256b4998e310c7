package zookeeper_test

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads/session/sessionuse"
)

func TestAnswersToAnEndedSession(t *testing.T) {
	const connectionLoss, expired = -4, -112
	for name, c := range map[string]struct {
		refusesLogin bool
		code         int32
		accepted     bool
		outcome      history.Type
	}{
		"the server refuses the connection": {true, 0, false, history.OK},
		"the server refuses the request":    {false, expired, false, history.OK},
		"the server answers":                {false, 0, true, history.OK},
		"the outcome is unknown":            {false, connectionLoss, false, history.Info},
	} {
		t.Run(name, func(t *testing.T) {
			var s sessionServer
			_, second, session := keeperAt(t, &s)
			s.change(func() { s.expired, s.code = c.refusesLogin, c.code })
			read := sessionuse.Use{Request: sessionuse.Request{Name: "reconnect-and-read"}, Key: "k"}
			a, err := second.UseSession(t.Context(), session, read)
			if a.Accepted != c.accepted || history.TypeOf(err) != c.outcome || a.Accepted && a.Version != 40 {
				t.Errorf("got %+v, %v", a, err)
			}
		})
	}
}

// A server closes a session's older connection itself, so that a write there would test nothing.
func TestASessionThatStaysAtItsServerHasNoFormerConnection(t *testing.T) {
	var s sessionServer
	_, second, session := keeperAt(t, &s)
	if m, alive, err := second.MoveSession(t.Context(), session, "k"); m != (sessionuse.Move{}) || !alive || err != nil {
		t.Errorf("got %+v, %v, %v", m, alive, err)
	}
}

func TestWritesFollowTheCloseOfTheirSession(t *testing.T) {
	const create, multi, closeSession = 1, 14, -11
	var s sessionServer
	first, _, session := keeperAt(t, &s)
	s.change(func() { s.opcodes = nil })
	if alive, err := first.CloseAmid(t.Context(), session, "k", []string{"a", "b", "c"}); !alive || err != nil {
		t.Fatalf("got %v, %v", alive, err)
	}
	want := []int32{multi, closeSession, create, multi}
	var got []int32
	for began := time.Now(); !slices.Equal(got, want); time.Sleep(time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatalf("the server has got the requests %v, want %v", got, want)
		}
		s.change(func() { got = slices.Clone(s.opcodes) })
	}
}
