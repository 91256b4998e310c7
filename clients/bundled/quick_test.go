package bundled

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestQuickRequests(t *testing.T) {
	for _, q := range []request{
		{},
		{Key: "k1/2", Value: int64(0), Old: "", New: []any{int64(1)}, Delta: -1, TTL: 2, Lease: 3, Owner: `"<é`, Token: 4, Reads: "local", Timeout: 5},
		{Steps: []step{{F: "w", Key: "a", Value: int64(7)}, {F: "check", Key: "b", Version: 2}}},
		{Add: []string{"n1"}},
	} {
		want, _ := json.Marshal(q)
		if got, err := q.encode(); err != nil || string(got) != string(want) {
			t.Errorf("got %s, %v; expected %s", got, err, want)
		}
	}
}

func TestQuickAnswers(t *testing.T) {
	for text, quick := range map[string]bool{
		`{"ok":false,"value":-5,"version":3}`:                                                       true,
		`{"ok":true,"value":null,"version":3,"steps":[{"value":[1,2],"version":2},{"value":null}]}`: true,
		`{"ok":true,"value":null,"steps":[{"value":[{"value":1},{"value":2}]}]}`:                    false,
		`{"ok":true,"value":null,"steps":[{"value":1}],"token":1}`:                                  false,
		`{"ok":true,"value":null,"token":1}`:                                                        false,
		`{"ok":true,"value":"5"}`:                                                                   false,
	} {
		var want answer
		err := json.Unmarshal([]byte(text), &want)
		if got, ok := usual([]byte(text + "\n")); err != nil || ok != quick || ok && !reflect.DeepEqual(got, want) {
			t.Errorf("%s becomes %+v, %v; expected %+v, %v", text, got, ok, want, err)
		}
	}
}
