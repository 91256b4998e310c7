package systemfile

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
)

// outcomeOf returns the value of a successful read, or else a word for the outcome.
func outcomeOf(f string, r clientprogram.Reply, err error) string {
	switch {
	case err == nil && (clientprogram.OnlyReads(f) || f == "dequeue" || f == "held"):
		return fmt.Sprint(r.Value)
	case err != nil && strings.Contains(err.Error(), evidence.NotUnderstood):
		return "unclear"
	case err != nil && strings.Contains(err.Error(), evidence.Declined):
		return "declined"
	}
	return history.TypeOf(err).String()
}

func TestAnswersOfServers(t *testing.T) {
	for _, c := range []struct{ f, fields, answer, want string }{
		{"contains", "", "200 false", "false"},
		{"contains", "", "200 True\n", "true"},
		{"contains", "", "200 0", "false"},
		{"contains", "", "200 ", "unclear"},
		{"contains", "", `200 {"member":false}`, "unclear"},
		{"contains", "", "404 ", "unclear"},
		{"contains", "value: member", `200 {"member":"false"}`, "false"},
		{"contains", "means: {yes: true, no: false}", "200 no", "false"},
		{"contains", "absent: [404]", "404 ", "false"},
		{"contains", "absent: [404]", "204 ", "true"},
		{"contains", "absent: [404]", `200 {"id":7}`, "true"},
		{"contains", "absent: [404]", "200 false", "false"},
		{"contains", "absent: [404]", "200 null", "unclear"},
		{"contains", "absent: [404]", `200 {"member":false}`, "unclear"},

		{"read", `value: "{{.Key}}"`, `200 {"a.b":5}`, "5"},
		{"read", `value: "rows.0.{{ .Key }}"`, `200 {"rows":[{"a.b":null}]}`, "<nil>"},
		{"read", "", "200 5.0", "5"},
		{"read", "", "200 5x#", "5x#"}, // damaged data must reach the checker
		{"read", "", `200 {"value":5}`, "unclear"},
		{"read", "", "200 [5]", "unclear"},
		{"read", "", "200 None", "unclear"},
		{"read", "", "200 key not found", "unclear"},
		{"read", "", "200 <html>", "unclear"},
		{"read", "", "200 " + strings.Repeat("1", maxAnswer+1), "unclear"},
		{"read", "", "307 ", "declined"},
		{"read", "", "500 ", "info"},
		{"read", "fail: [500]", "500 ", "declined"},
		{"read", "value: v", `200 {"v":""}`, "unclear"},
		{"read", "value: v", `200 {}`, "unclear"},
		{"read", "value: v", `200 {"v":5,"error":null}`, "5"},
		{"read", "value: v", `200 {"v":null,"error":"no quorum"}`, "info"},
		{"read", "value: v", `200 {"v":null,"error":"key not found"}`, "<nil>"},
		{"read", "value: v", `200 {"v":null,"error":"leader not found"}`, "unclear"},
		{"read", "value: v", `200 {"v":0,"error":"key not found"}`, "unclear"},
		{"read", `value: v, means: {"": null}`, `200 {"v":""}`, "<nil>"},
		{"read", `value: v, means: {"": null}`, `200 {}`, "<nil>"},
		{"read", `value: v, means: {"": null}`, `200 {"error":"no quorum"}`, "info"},
		{"read", `value: v, means: {"": null}`, `200 starting`, "unclear"},
		{"read", "value: v", `200 {"v":null,"meta":{"status":{"error":"lease lost"}}}`, "info"},
		{"read", "value: v", `200 {"v":null,"details":[{"errorCode":14}]}`, "info"},
		{"read", "value: v", `200 {"v":null,"result":{"state":"NOT_LEADER"}}`, "info"},
		{"read", "value: v", `200 {"v":null,"meta":{"error":"leader not found"}}`, "unclear"},
		{"read", "value: v", `200 {"v":null,"meta":{"error":"key k1 not found"}}`, "<nil>"},
		{"read", "value: v", `200 {"v":null,"meta":{"leader":"n1","error":null}}`, "<nil>"},
		{"read", "value: v", `200 {"v":5,"stats":{"errors":3,"mode":"failover"}}`, "5"},
		{"write", "value: ok", `200 {"ok":true,"meta":{"exception":"lease lost"}}`, "info"},
		{"write", "", `200 {"meta":{"error":"lease lost"}}`, "info"},
		{"write", "", `200 {"stats":{"errors":3}}`, "ok"},
		{"elements", "", `200 ["1", 2.0]`, "[1 2]"},
		{"dequeue", "", "200 false", "unclear"},
		{"dequeue", `means: {"": null}`, "204 ", "<nil>"},

		{"write", "", `200 {"index":7}`, "ok"},
		{"write", "", `200 {"result":{"stored":false}}`, "info"},
		{"write", "", `200 {"error":"read only"}`, "info"},
		{"write", "", "200 NOT_STORED", "info"},
		{"write", "value: ok", `200 {"ok":false,"error":"leadership lost"}`, "info"},
		{"write", "value: ok", `200 {"ok":false}`, "fail"},
		{"write", "value: r.0.ok", `200 {"r":[{"ok":true,"error":"timeout"}]}`, "info"},
		{"cas", "value: ok", `200 {"ok":false,"error":"value mismatch"}`, "fail"},
		{"cas", `value: rows, means: {1: true, "": false}`, `200 {"error":"leadership lost"}`, "info"},
		{"cas", `value: rows, means: {1: true, "": false}`, `200 {}`, "fail"},
		{"write", "value: ok", `200 {"ok":0}`, "info"},
		{"write", "value: ok", `200 {"ok":true,"created":false}`, "ok"},
		{"write", "means: {done: true}", "200 queued", "info"},
		{"remove", "", "200 false", "info"},
		{"remove", "means: {false: true}", "200 false", "ok"},
		{"cas", "", "200 False", "fail"},
		{"cas", "", "200 0", "info"},
		{"cas", "", `200 {"current":3}`, "info"},
		{"cas", "", `200 {"swapped":false}`, "info"},
		{"cas", "", `200 {"swapped":true}`, "ok"},
		{"cas", "fail: [409]", `200 {"current":3}`, "ok"},
		{"cas", "value: swapped", `200 {"swapped":null}`, "info"},
		{"cas", "means: {1: true, 0: false}", "200 0", "fail"},
		{"cas", "means: {1: true, 0: false}", "200 1", "ok"},
	} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			code, body, _ := strings.Cut(c.answer, " ")
			status, _ := strconv.Atoi(code)
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body)
		}))
		d, err := parse(fmt.Appendf(nil, "name: x\nclient: {http: {%s: {request: POST /, %s}}}", c.f, c.fields), "x")
		if err != nil {
			t.Fatal(err)
		}
		node := cluster.Node{Ports: map[string]string{"client": server.Listener.Addr().String()}}
		r, err := d.openHTTP(clients.Target{Node: node}).Call(t.Context(), c.f, "a.b", int64(1))
		if got := outcomeOf(c.f, r, err); got != c.want {
			t.Errorf("%s {%s}, %.50s: got %.50s (%v), want %s", c.f, c.fields, c.answer, got, err, c.want)
		}
		server.Close()
	}
}

// A node that is killed after its headers seems to give an empty answer, unless it has announced a length.
func TestAnAnswerThatIsCutOffHasAnUnknownOutcome(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		connection, _, _ := http.NewResponseController(w).Hijack()
		_, _ = io.WriteString(connection, "HTTP/1.0 200 OK\r\n\r\n")
		connection.Close()
	}))
	defer server.Close()
	d, err := parse([]byte("name: x\nclient: {http: {read: {request: GET /}}}"), "x")
	if err != nil {
		t.Fatal(err)
	}
	node := cluster.Node{Ports: map[string]string{"client": server.Listener.Addr().String()}}
	r, err := d.openHTTP(clients.Target{Node: node}).Call(t.Context(), "read", "k", nil)
	if got := outcomeOf("read", r, err); got != "info" {
		t.Errorf("got %s (%v)", got, err)
	}
}

func TestUnusablePlaceholdersAndMeaningsAreRefused(t *testing.T) {
	const program = "\nclient: {command: [c]}"
	for _, c := range [][2]string{
		{`client: {http: {read: {request: GET /, value: "{{.Node}}"}}}`, `no placeholder "Node"`},
		{`client: {http: {read: {request: "GET /{{.Key.id}}"}}}`, `no placeholder "Key.id"`},
		{`client: {http: {read: {request: GET /, means: {x: true}}}}`, "can mean null"},
		{`client: {http: {cas: {request: PUT /, means: {"{{.New}}": true}}}}`, "without placeholders"},
		{`ready: {http: "/{{.Key}}"}` + program, "unknown placeholder"},
		{`ready: {command: [ls, "{{.Data}}"]}` + program, "runs outside"},
		{`options: {id: "{{.Node}}"}` + program, "cannot contain placeholders"},
		{`paths: {up: {log: "{{.Node}} leads"}}` + program, "cannot contain placeholders"},
		{`nodes: {image: "db:{{.Options.v}}", ports: {c: 1}}` + program, "no placeholder other than"},
		{`nodes: {image: db, data: "/{{.Node}}", ports: {c: 1}}` + program, "cannot contain placeholders"},
	} {
		_, err := parse([]byte("name: x\n"+c[0]), "x.yaml")
		if err == nil || !strings.HasPrefix(err.Error(), "x.yaml:2:") || !strings.Contains(err.Error(), c[1]) {
			t.Errorf("%s: got %v, want %s", c[0], err, c[1])
		}
	}
}
