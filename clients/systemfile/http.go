package systemfile

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/placeholder"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/internal/base/strictyaml"
	"github.com/faultline-dev/faultline/options"
)

const (
	// maxAnswer is the maximum size of an HTTP answer's body in bytes.
	maxAnswer = 1 << 20
	// wholeAnswer, as the field "value" of a request, stands for the whole body.
	wholeAnswer = "."
)

// request is the template of the HTTP request for one operation. path, body and value may contain
// placeholders.
type request struct {
	method, path, body string
	value              string // position of the value in a JSON answer, such as "result.value"; "" for the whole body
	absent             []int  // status codes that mean that the key does not exist
	fail               []int  // status codes that mean that the operation certainly had no effect
	// means translates the texts of answers to true, false or nil.
	means   map[string]any
	headers map[string]string
}

// invocation is an operation and its arguments, which fill the placeholders of a request template.
type invocation struct {
	f, key  string
	value   any
	options options.Values
}

// placeholder returns the value of the placeholder {{.name}} or {{.Options.field}}.
func (a invocation) placeholder(name, field string) (string, error) {
	if name == "Options" {
		return place{options: a.options}.value(name, field)
	}
	v, known := a.value, []string{"Key", "Value"}
	switch a.f {
	case "cas":
		known = []string{"Key", "Old", "New"}
	case "read", "count", "elements", "dequeue", "generate", clientprogram.LocalRead: // have no argument
		known = []string{"Key"}
	}
	if field != "" {
		name += "." + field
	}
	if !slices.Contains(known, name) {
		return "", fmt.Errorf("the operation %s has no placeholder %q; expected one of %s, Options.NAME", a.f, name, strings.Join(known, ", "))
	}
	if pair, ok := a.value.([]any); ok && len(pair) == 2 {
		v = pair[0]
		if name == "New" {
			v = pair[1]
		}
	}
	if name == "Key" {
		return a.key, nil
	}
	return clients.Encode(v)
}

func unchanged(s string) string { return s }

// requests reads the templates of a client's HTTP requests.
func (r *reader) requests(n *yaml.Node) error {
	r.d.client.http = map[string]request{}
	var known []string
	for _, f := range clientprogram.AllOperations() {
		if !slices.Contains(strings.Fields("acquire release load store held txn get set delete campaign proclaim resign candidates "+
			"open transfer balances"), f) {
			known = append(known, f)
		}
	}
	return r.Fields(n, "HTTP requests", known, func(f string, v *yaml.Node) error {
		q, err := r.request(f, v)
		r.d.client.http[f] = q
		return err
	})
}

func (r *reader) request(f string, n *yaml.Node) (q request, err error) {
	fields := []string{"request", "body", "headers", "value", "absent", "fail", "means"}
	err = r.Fields(n, "an HTTP request", fields, func(key string, v *yaml.Node) error {
		return r.requestField(&q, f, key, v)
	})
	if err != nil {
		return q, err
	}
	if q.path == "" {
		return q, r.Errorf(n, "the field \"request\" is missing; expected a method and a path, like GET /keys/{{.Key}}")
	}
	reads := clientprogram.OnlyReads(f)
	switch safe := []string{http.MethodGet, http.MethodHead, http.MethodOptions, http.MethodTrace}; {
	case slices.Contains(safe, q.method) && !reads && f != "generate":
		return q, r.Errorf(n, "%s changes data, but HTTP clients may repeat a %s; use another method", f, q.method)
	case q.absent != nil && !reads && f != "dequeue":
		return q, r.Errorf(n, "%s returns no value, so it cannot have the field \"absent\"; if its status codes mean that the operation had no effect, list them in the field \"fail\"", f)
	}
	r.later = append(r.later, func() error { // the options may follow in the file
		trial := invocation{f: f, key: "k", value: int64(1), options: sample(nil, r.d.options).options}
		if _, err := placeholder.ExpandAll(q.texts(), trial.placeholder); err != nil {
			return r.Errorf(n, "%w", err)
		}
		return nil
	})
	return q, nil
}

// requestField reads a field of the request for the operation f.
func (r *reader) requestField(q *request, f, key string, v *yaml.Node) (err error) {
	switch key {
	case "request":
		var s string
		s, err = r.Text(v)
		q.method, q.path, _ = strings.Cut(s, " ")
		hasMethod := q.method != "" && strings.ToUpper(q.method) == q.method
		if err == nil && (!hasMethod || !strings.HasPrefix(q.path, "/") || strings.ContainsAny(s, "\r\n")) {
			err = r.Errorf(v, "expected a method and a path, like GET /keys/{{.Key}}, found %s", strictyaml.Kind(v))
		}
	case "absent":
		q.absent, err = r.codes(v, http.StatusBadRequest)
	case "fail":
		q.fail, err = r.codes(v, http.StatusMultipleChoices)
	case "means":
		q.means, err = r.meanings(f, v)
	case "body":
		q.body, err = r.Text(v)
	case "headers":
		q.headers, err = r.headers(v)
	case "value":
		q.value, err = r.Text(v)
	}
	return err
}

// meanings reads what the answers to the operation f mean.
func (r *reader) meanings(f string, n *yaml.Node) (map[string]any, error) {
	possible, example := map[string]any{"true": true, "false": false}, "{done: true, conflict: false}"
	if f == "dequeue" || clientprogram.OnlyReads(f) && f != "contains" {
		possible, example = map[string]any{"null": nil}, `{"": null}`
	}
	n = strictyaml.Resolve(n)
	if n.Kind != yaml.MappingNode || len(n.Content) == 0 {
		return nil, r.Errorf(n, "expected answers and their meanings, like %s, found %s", example, strictyaml.Kind(n))
	}
	means := map[string]any{}
	for pair := range slices.Chunk(n.Content, 2) {
		text, word := strictyaml.Resolve(pair[0]), strictyaml.Resolve(pair[1])
		_, repeated := means[text.Value]
		if text.Kind != yaml.ScalarNode || repeated || anyPlaceholder.MatchString(text.Value) {
			return nil, r.Errorf(text, "expected each answer once, as a text without placeholders")
		}
		meaning, ok := possible[word.Value]
		if !ok {
			words := strings.Join(sortedKeys(possible), " or ")
			return nil, r.Errorf(word, "an answer to %s can mean %s, found %s", f, words, strictyaml.Kind(word))
		}
		means[text.Value] = meaning
	}
	return means, nil
}

// codes reads a list of status codes from lowest to 599.
func (r *reader) codes(n *yaml.Node, lowest uint64) ([]int, error) {
	items, err := r.List(n, "status codes", maxItems)
	if err != nil {
		return nil, err
	}
	var all []int
	for _, i := range items {
		c, err := r.Number(i)
		if err != nil || c < lowest || c > 599 {
			return nil, r.Errorf(i, "expected a status code from %d to 599, found %s", lowest, strictyaml.Kind(i))
		}
		all = append(all, int(c))
	}
	return all, nil
}

// newHTTPClient returns a client for the node at addr, and its base URL, such as
// "http://127.0.0.1:8080". The client does not follow redirects, since they could lead to any
// server.
func newHTTPClient(a clients.Access, addr string) (*http.Client, string) {
	base := "http://" + addr
	if a.TLS != nil {
		base = "https://" + addr
	}
	return &http.Client{
		Transport:     &http.Transport{MaxIdleConnsPerHost: 1, MaxResponseHeaderBytes: 64 << 10, DisableCompression: true, TLSClientConfig: a.Config(addr)},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, base
}

// requester performs operations by HTTP requests.
type requester struct {
	requests map[string]request
	route    httpRoute
	access   clients.Access
	// secrets has the texts that must not appear in the history. basicAuth has those that no value equals by chance.
	secrets, basicAuth *secrets.Set
	options            options.Values
	follow             []int // see client.follow
}

func (d *declaration) openHTTP(t clients.Target) *clientprogram.Client {
	access := clients.AccessTo(t.Cluster)
	route := newHTTPRoute(t, d.ports[0].Name, &d.badGuesses)
	requests := map[string]request{}
	for f, q := range d.client.http {
		requests[f] = q.withHeaders(d.client.headers)
	}
	passwords := access.Passwords()
	basicAuth := secrets.Passwords(passwords[:min(2, len(passwords))]...)
	caller := &requester{requests, route, access, access.Secrets(), basicAuth, t.Options, d.client.follow}
	return clientprogram.NewClient(caller, sortedKeys(d.client.http)...)
}

// Close implements Caller.
func (c *requester) Close() error {
	for _, e := range c.route.endpoints {
		e.http.CloseIdleConnections()
	}
	return nil
}

// Call implements Caller. Its errors contain no credentials.
func (c *requester) Call(ctx context.Context, f, key string, value any) (clientprogram.Reply, error) {
	to := c.route.next(clients.IsFinal(ctx))
	for tried := []string{to.node}; ; tried = append(tried, to.node) {
		r, err := c.attempt(ctx, to, f, key, value)
		r.Node = to.node
		refused, again := errors.AsType[redirectError](err)
		switch {
		case again:
			to, again = c.route.redirected(refused.location, tried)
		case err != nil:
			c.route.failed(to)
		}
		if !again {
			return r, c.secrets.Error(err)
		}
	}
}

// redirectError is the error of a request that had no effect, and that another node may serve.
type redirectError struct {
	error

	location string
}

// attempt sends one request.
func (c *requester) attempt(ctx context.Context, to endpoint, f, key string, value any) (clientprogram.Reply, error) {
	q := c.requests[f]
	a := invocation{f: f, key: key, value: value, options: c.options}
	req, err := q.fill(ctx, to.base, c.access, a.placeholder)
	if err != nil {
		return clientprogram.Reply{}, history.Definite(err)
	}
	r, err := to.http.Do(req)
	if err != nil {
		if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "dial" {
			err = history.SessionLost(history.Definite(err)) // nothing was sent
		}
		return clientprogram.Reply{}, err
	}
	defer r.Body.Close()
	if slices.Contains(c.follow, r.StatusCode) {
		_, _ = io.Copy(io.Discard, io.LimitReader(r.Body, maxAnswer)) // keeps the connection
		problem := fmt.Errorf("%s %s: HTTP status %s, and no other node serves it", q.method, req.URL.Path, r.Status)
		if clientprogram.OnlyReads(f) {
			problem = fmt.Errorf("%s: %w", evidence.Declined, problem)
		}
		return clientprogram.Reply{}, history.Definite(redirectError{problem, r.Header.Get("Location")})
	}
	c.route.answered(f, r.StatusCode)
	body, err := io.ReadAll(io.LimitReader(r.Body, maxAnswer+1))
	text := c.secrets.Hide(string(body)) // redact before truncating, which could split a password
	switch {
	case r.StatusCode < 200 || r.StatusCode > 299:
		problem := fmt.Errorf("%s %s: HTTP status %s%s", q.method, req.URL.Path, r.Status, detail(text))
		return q.byStatus(f, r.StatusCode, problem)
	case err != nil:
		return clientprogram.Reply{}, err
	case len(body) > maxAnswer || r.StatusCode == http.StatusPartialContent:
		return clientprogram.Reply{}, clientprogram.NotUnderstood(f, "it is partial, or longer than %d bytes; use more --keys", maxAnswer)
	}
	// Redact only the basic auth forms here. A short password such as "1" could also occur in a
	// legitimate value.
	result, err := q.byBody(a, c.basicAuth.Hide(string(body)), text)
	mayBeCutOff := len(body) == 0 && r.ContentLength < 0 && r.TransferEncoding == nil && r.Close
	if mayBeCutOff && err != nil && strings.Contains(err.Error(), evidence.NotUnderstood) {
		return clientprogram.Reply{}, fmt.Errorf("%s %s: the connection has ended before the body of the answer", q.method, req.URL.Path)
	}
	return result, err
}

// fill returns the request with the values of its placeholders.
func (q request) fill(ctx context.Context, base string, a clients.Access, values placeholder.Values) (*http.Request, error) {
	path, err := placeholder.Expand(q.path, func(name, field string) (string, error) {
		value, err := values(name, field)
		return url.PathEscape(value), err
	})
	if err != nil {
		return nil, err
	}
	body, err := placeholder.Expand(q.body, values)
	if err != nil {
		return nil, err
	}
	req, err := http.NewRequestWithContext(ctx, q.method, base+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	if json.Valid([]byte(body)) {
		req.Header.Set("Content-Type", "application/json")
	}
	if a.User != "" {
		req.SetBasicAuth(a.User, a.Password)
	}
	return req, q.setHeaders(req, values)
}

// detail returns the first line of an error response, prefixed with ": ". It returns "" for HTML
// pages.
func detail(text string) string {
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	if line == "" || line[0] == '<' {
		return ""
	}
	return fmt.Sprintf(": %.200s", line)
}
