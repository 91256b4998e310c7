package redis

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/options"
)

func TestSettingsOfARunningServer(t *testing.T) {
	config := func(words ...string) string {
		reply := fmt.Sprintf("*%d\r\n", len(words))
		for _, word := range words {
			reply += fmt.Sprintf("$%d\r\n%s\r\n", len(word), word)
		}
		return reply
	}
	for reply, want := range map[string]options.Values{
		config("appendonly", "no", "appendfsync", "everysec"): {"appendonly": "no", "fsync": ""},
		config("appendonly", "yes", "appendfsync", "always"):  {"appendonly": "yes", "fsync": "always"},
		config():                   {},
		"-ERR unknown command\r\n": nil,
	} {
		server := serving(t, nil, clients.Access{}, func(word string) string {
			if word != "config" {
				return ""
			}
			return reply
		})
		got, err := serverSettings(t.Context(), server)
		if !maps.Equal(got, want) || (err != nil) != (want == nil) {
			t.Errorf("%q: got %v, %v; want %v", reply, got, err, want)
		}
	}
	level, note := promise("set", options.Values{"mode": single, "appendonly": "no"})
	if level != "linearizable:until-crash" || strings.Contains(note, "appendfsync") {
		t.Errorf("without an append-only file, the promise is %s: %s", level, note)
	}
}
