package systemfile_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
)

// scriptedProgram is a client program with prepared answers.
type scriptedProgram struct {
	request string // the latest one
	answers []string
}

func (p *scriptedProgram) Send(_ context.Context, line []byte) error {
	p.request = string(line)
	return nil
}

func (p *scriptedProgram) Receive(context.Context) ([]byte, error) {
	if len(p.answers) == 0 {
		return nil, os.ErrClosed
	}
	line := p.answers[0]
	p.answers = p.answers[1:]
	return []byte(line), nil
}

func (*scriptedProgram) Close() error { return nil }

// Programs of users rely on these requests and answers, so none of them may change.
func TestClientProtocol(t *testing.T) {
	t.Parallel()
	const greeting = `{"lock": "fenced-data", "isolation": "serializable", "operations": ["read", "write", "cas", "increment", "count", "add",
		"remove", "contains", "elements", "enqueue", "dequeue", "acquire", "release", "load", "store", "txn"]}`
	ctx, n := t.Context(), int64(7)
	for _, c := range []struct {
		workload, method      string
		args                  []any
		request, answer, want string
	}{
		{"register", "Read", []any{ctx, "k"}, `"f": "read", "key": "k", "value": null`, `"type": "ok", "value": 7`, "ok 7"},
		{"register", "Write", []any{ctx, "k", n}, `"f": "write", "key": "k", "value": 7`, `"type": "info", "error": "no reply"`, "info <nil> write: no reply"},
		{"register", "CAS", []any{ctx, "k", n, n + 1}, `"f": "cas", "key": "k", "value": [7, 8]`, `"type": "fail", "observed": 5, "error": "other"`, "fail <nil> 5 other"},
		{"counter", "Increment", []any{ctx, "k", n}, `"f": "increment", "key": "k", "value": 7`, `"type": "ok"`, "ok <nil>"},
		{"counter", "Count", []any{ctx, "k"}, `"f": "count", "key": "k"`, `"type": "ok", "value": "7"`, "ok 7"},
		{"set", "AddElement", []any{ctx, "k", n}, `"f": "add", "key": "k", "value": 7`, `"type": "ok"`, "ok <nil>"},
		{"set", "RemoveElement", []any{ctx, "k", n}, `"f": "remove", "key": "k", "value": 7`, `"type": "ok"`, "ok <nil>"},
		{"set", "HasElement", []any{ctx, "k", n}, `"f": "contains", "key": "k", "value": 7`, `"type": "ok", "value": true`, "ok true"},
		{"set", "Elements", []any{ctx, "k"}, `"f": "elements", "key": "k"`, `"type": "ok", "value": [1, 2]`, "ok [1 2]"},
		{"queue", "Enqueue", []any{ctx, "k", n}, `"f": "enqueue", "key": "k", "value": 7`, `"type": "ok"`, "ok <nil>"},
		{"queue", "Dequeue", []any{ctx, "k"}, `"f": "dequeue", "key": "k"`, `"type": "ok", "value": 7`, "ok 7"},
		{
			"lock", "Acquire",
			[]any{ctx, "k", "me", time.Second},
			`"f": "acquire", "key": "k", "value": {"owner": "me", "ttl": 1}`,
			`"type": "ok", "value": 7`, "ok map[lease_ns:1000000000 owner:me token:7]",
		},
		{"lock", "Release", []any{ctx, "k", "me", n}, `"f": "release", "key": "k", "value": {"owner": "me", "token": 7}`, `"type": "ok"`, "ok <nil>"},
		{"lock", "Load", []any{ctx, "k"}, `"f": "load", "key": "k"`, `"type": "ok", "value": 7`, "ok 7"},
		{"lock", "Store", []any{ctx, "k", n + 1, "me", n}, `"f": "store", "key": "k", "value": {"owner": "me", "token": 7, "value": 8}`, `"type": "ok"`, "ok <nil>"},
		{"lock", "LockPromise", []any{options.Values{}}, "", "", "fenced-data"},
		{"append", "Isolation", []any{options.Values{}}, "", "", "serializable"},
		{
			"append", "Txn",
			[]any{ctx, []history.Mop{{F: "append", Key: "a", Value: n}, {F: "r", Key: "b"}}},
			`"f": "txn", "value": [["append", "a", 7], ["r", "b", null]]`,
			`"type": "ok", "value": [["append", "a", 7], ["r", "b", [1]]]`, "ok [[append a 7] [r b [1]]]",
		},
	} {
		p := &scriptedProgram{answers: []string{greeting, `{"id": 1, ` + c.answer + "}"}}
		client, err := clientprogram.Connect(ctx, p, "n1", "")
		if err != nil {
			t.Fatal(err)
		}
		typed, err := client.For(c.workload)
		if err != nil {
			t.Fatal(err)
		}
		if got := call(typed, c.method, c.args); got != c.want {
			t.Errorf("%s: the answer {%s} means %q, expected %q", c.method, c.answer, got, c.want)
		}
		if c.request == "" {
			continue
		}
		sent := fieldsOf(t, p.request)
		for field, want := range fieldsOf(t, `{"id": 1, `+c.request+"}") {
			if got, ok := sent[field]; !ok || !reflect.DeepEqual(got, want) {
				t.Errorf("%s: the request is %s, expected %s", c.method, p.request, c.request)
			}
		}
	}
}

func fieldsOf(t *testing.T, line string) (fields map[string]any) {
	t.Helper()
	if err := json.Unmarshal([]byte(line), &fields); err != nil {
		t.Fatalf("%v in %s", err, line)
	}
	return fields
}

// Call calls a method. For an operation, it returns the outcome, the values and the error.
func call(client any, method string, args []any) string {
	var in []reflect.Value
	for _, a := range args {
		in = append(in, reflect.ValueOf(a))
	}
	out := reflect.ValueOf(client).MethodByName(method).Call(in)
	reply, ok := reflect.TypeAssert[history.Reply](out[0])
	if !ok {
		return out[0].String()
	}
	err, _ := reflect.TypeAssert[error](out[1])
	if mops, ok := reply.Value.([]history.Mop); ok {
		var steps [][]any
		for _, m := range mops {
			steps = append(steps, []any{m.F, m.Key, m.Value})
		}
		reply.Value = steps
	}
	text := fmt.Sprintf("%v %v", history.TypeOf(err), reply.Value)
	if reply.Observed != nil {
		text += fmt.Sprint(" ", reply.Observed.Value)
	}
	if err != nil {
		text += " " + err.Error()
	}
	return text
}
