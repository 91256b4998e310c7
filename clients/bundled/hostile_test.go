package bundled

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
)

// read reads a register from a fake node that is served by the given handler.
func read(t *testing.T, answer http.HandlerFunc) (history.Reply, error) {
	t.Helper()
	s := httptest.NewServer(answer)
	defer s.Close()
	c := New(clients.Target{
		Node: cluster.Node{Name: "n1", Ports: map[string]string{ClientPort: strings.TrimPrefix(s.URL, "http://")}}, Timeout: 10 * time.Second,
	})
	defer func() { _ = c.Close() }()
	return c.Read(t.Context(), "k")
}

// TestRedirectsAreNotFollowed checks that a node cannot make the harness send requests to others.
func TestRedirectsAreNotFollowed(t *testing.T) {
	var visits atomic.Int64
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		visits.Add(1)
		_, _ = w.Write([]byte(`{"ok":true,"value":1}`))
	}))
	defer other.Close()
	for _, code := range []int{http.StatusFound, http.StatusTemporaryRedirect} {
		r, err := read(t, func(w http.ResponseWriter, q *http.Request) { http.Redirect(w, q, other.URL, code) })
		if err == nil || history.TypeOf(err) != history.Info {
			t.Errorf("status %d: %v, %v", code, r, err)
		}
	}
	if n := visits.Load(); n > 0 {
		t.Errorf("the other server got %d requests", n)
	}
}

// TestStrangeValuesAreRecorded checks that an unexpected value does not stop the history from being
// recorded.
func TestStrangeValuesAreRecorded(t *testing.T) {
	deep := strings.Repeat("[", 1000) + strings.Repeat("]", 1000)
	r, err := read(t, func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte(`{"ok":true,"value":` + deep + `}`))
	})
	if err != nil || r.Value != deep {
		t.Errorf("%.20v, %v", r.Value, err)
	}
	if _, err := history.AppendJSON(nil, history.Event{Type: history.OK, Value: r.Value}); err != nil {
		t.Error(err)
	}
}
