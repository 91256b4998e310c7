package clientprogram

import (
	"fmt"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
)

// outcomeOf returns the value of a successful read, or else a word for the outcome.
func outcomeOf(f string, r Reply, err error) string {
	switch {
	case err == nil && (OnlyReads(f) || f == "dequeue" || f == "held"):
		return fmt.Sprint(r.Value)
	case err != nil && strings.Contains(err.Error(), evidence.NotUnderstood):
		return "unclear"
	case err != nil && strings.Contains(err.Error(), evidence.Declined):
		return "declined"
	}
	return history.TypeOf(err).String()
}

func TestAnswersOfPrograms(t *testing.T) {
	for _, c := range []struct{ f, fields, want string }{
		{"cas", `"ok","value":false`, "fail"},
		{"cas", `"ok","value":0`, "info"},
		{"cas", `"ok","value":true`, "ok"},
		{"acquire", `"ok","value":false`, "fail"},
		{"write", `"ok","value":false`, "info"},
		{"write", `"ok","error":"timeout"`, "info"},
		{"delete", `"ok","value":false`, "ok"},
		{"read", `"ok","value":null,"error":"timeout"`, "info"},
		{"read", `"ok","value":null,"error":"no such key"`, "<nil>"},
		{"read", `"fail"`, "declined"},
		{"held", `"ok","value":1`, "true"},
		{"contains", `"ok","value":0`, "false"},
	} {
		client, _ := open(t, `{"id":1,"type":`+c.fields+`}`)
		r, err := client.Call(t.Context(), c.f, "k", nil)
		if got := outcomeOf(c.f, r, err); got != c.want {
			t.Errorf("%s, %s: got %s (%v), want %s", c.f, c.fields, got, err, c.want)
		}
	}
	for _, value := range []string{`true`, `""`, `{"a":1}`} {
		client, _ := open(t, `{"id":1,"type":"ok","value":`+value+`}`)
		_, err := register{client}.Read(t.Context(), "k")
		if outcomeOf("read", Reply{}, err) != "unclear" {
			t.Errorf("a read of %s: %v", value, err)
		}
	}
}

func TestNamesOfServers(t *testing.T) {
	known := map[string]string{"n1": "n1", "127.0.0.1:80": "n2"}
	for server, want := range map[string]string{
		"": "", "n1": "n1", "127.0.0.1:80": "n2", "http://localhost:80/k": "n2", "db://me:secret@other": "other",
	} {
		if got := nodeNamed(server, known); got != want {
			t.Errorf("%q is %q, want %q", server, got, want)
		}
	}
}
