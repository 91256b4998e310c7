package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"time"

	"github.com/faultline-dev/faultline/internal/tests/fronts/habits"
)

// answer is the body of each HTTP response. Like many servers in Go, a front leaves out empty
// fields. So an error has as few rows as a compare-and-set that has changed nothing.
type answer struct {
	Value  any    `json:"value,omitempty"`
	Rows   int    `json:"rows,omitempty"`
	Error  string `json:"error,omitempty"`
	Leader string `json:"leader,omitempty"`
}

// routes serves requests like POST /cas/k1?old=3&value=4.
func (s *service) routes() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/{operation}/{key...}", s.answerHTTP)
	return mux
}

func (s *service) answerHTTP(w http.ResponseWriter, h *http.Request) {
	q := request{
		operation: h.PathValue("operation"),
		key:       h.PathValue("key"),
		old:       integerIn(h.FormValue("old")),
	}
	if s.habits.NeedsToken && h.Header.Get(habits.TokenHeader) == "" {
		http.Error(w, "no token", http.StatusUnauthorized)
		return
	}
	r := reply{outcome: wrongType}
	if value := integerIn(h.FormValue("value")); value != nil {
		q.value = *value
		r = s.handle(h.Context(), q)
	} else if !h.Form.Has("value") {
		r = s.handle(h.Context(), q)
	}
	if r.outcome == redirected {
		w.Header().Set("Location", "http://"+s.launch.api[r.leader]+h.URL.RequestURI())
	}
	w.WriteHeader(s.statusOf(r.outcome))
	_ = json.NewEncoder(w).Encode(s.bodyOf(r)) // an error means that the client has gone
}

func (s *service) statusOf(o outcome) int {
	if o == unknown && s.habits.HiddenErrors {
		return http.StatusOK
	}
	return map[outcome]int{
		done:        http.StatusOK,
		unknown:     http.StatusGatewayTimeout,
		unavailable: http.StatusServiceUnavailable,
		starting:    http.StatusInternalServerError,
		refused:     http.StatusMisdirectedRequest,
		redirected:  http.StatusTemporaryRedirect,
		badKey:      http.StatusBadRequest,
		wrongType:   http.StatusBadRequest,
		unsupported: http.StatusNotImplemented,
	}[o]
}

func (s *service) bodyOf(r reply) answer {
	switch {
	case r.outcome != done:
		return answer{Error: s.explain(r.outcome), Leader: r.leader}
	case r.changed:
		return answer{Rows: 1}
	}
	return answer{Value: r.value}
}

// headerTimeout closes a connection that never sends a request. It outlasts each fault.
const headerTimeout = time.Minute

func serveHTTP(listener net.Listener, handler http.Handler) error {
	server := http.Server{Handler: handler, ReadHeaderTimeout: headerTimeout}
	return server.Serve(listener)
}

// idleConnections is more than the number of faultline's clients, so no request must connect again.
const idleConnections = 32

// newHTTPClient returns a client that uses no proxy and follows no redirection.
func newHTTPClient() *http.Client {
	return &http.Client{
		Transport:     &http.Transport{MaxIdleConnsPerHost: idleConnections},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// send sends a request to a front.
func send(ctx context.Context, client *http.Client, address string, q request) (status int, a answer, err error) {
	method := http.MethodPost // which net/http never repeats
	if habits.OnlyReads(q.operation) {
		method = http.MethodGet
	}
	path := q.operation + "/" + url.PathEscape(q.key)
	target := fmt.Sprintf("http://%s/%s?value=%d", address, path, q.value)
	if q.old != nil {
		target += fmt.Sprintf("&old=%d", *q.old)
	}
	h, err := http.NewRequestWithContext(ctx, method, target, nil)
	if err != nil {
		return 0, a, err
	}
	h.Header.Set(habits.TokenHeader, "front")
	response, err := client.Do(h)
	if err != nil {
		return 0, a, err
	}
	defer response.Body.Close()
	decoder := json.NewDecoder(response.Body)
	decoder.UseNumber() // a float would round large integers
	err = decoder.Decode(&a)
	return response.StatusCode, a, err
}
