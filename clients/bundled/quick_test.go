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

func quickAnswers() map[string]bool {
	return map[string]bool{
		`{"ok":false,"value":5,"version":3}`: true,
		`{"ok":true,"value":null,"version":3,"steps":[{"value":[1,2],"version":2},{"value":null},{"value":[]}]}`: true,
		`{"ok":true,"value":"5 6","owner":"p1.2","token":1,"lease_ns":9}`:                                        true,
		`{"error":"not the leader","definite":true}`:                                                             true,
		`{"error":"a \"b\"","definite":true}`:                                                                    false,
		`{"ok":false,"value":-5}`:                                                                                false,
		`{"ok":true,"value":null,"steps":[{"value":[{"value":1},{"value":2}]}]}`:                                 false,
		`{"ok":true,"value":null,"steps":[{"value":1}],"token":1}`:                                               false,
	}
}

func TestQuickAnswers(t *testing.T) {
	for text, quick := range quickAnswers() {
		if new(answer).usual([]byte(text+"\n")) != quick {
			t.Errorf("%s: expected %v from the fast path", text, quick)
		}
	}
}

// FuzzQuickAnswers compares the fast path with encoding/json.
func FuzzQuickAnswers(f *testing.F) {
	for text := range quickAnswers() {
		f.Add([]byte(text + "\n"))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		var got, want answer
		if !got.usual(text) {
			return
		}
		if err := json.Unmarshal(text, &want); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s becomes %+v; expected %+v, %v", text, got, want, err)
		}
	})
}

const someStatus = `{"node":"n2","role":"leader","term":3,"leader":"n2","commit":9,"applied":8,"ready":true,"now":12,"voters":["n1","n2"]}` + "\n"

// FuzzQuickStatus compares the fast path with encoding/json.
func FuzzQuickStatus(f *testing.F) {
	f.Add([]byte(someStatus))
	f.Add([]byte(`{"node":"n2","role":"leader","voters":null}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		var got, want Status
		if !got.usual(text) && string(text) != someStatus {
			return
		}
		if err := json.Unmarshal(text, &want); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s becomes %+v; expected %+v, %v", text, got, want, err)
		}
	})
}
