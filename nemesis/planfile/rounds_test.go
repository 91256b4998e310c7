package planfile_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/nemesis"
)

func TestRoundsAreReadAndStored(t *testing.T) {
	const text = `leader: n2
rounds:
  - {away: leader, last-writes: nobody, silent: true, writes: 3}
  - away: [follower1]
    interrupt: {fault: kill, when: {node: absent1, message: 4, half: true}}
  - {away: [n1], fault: kill, end: ready}
  - {}
`
	when := nemesis.Trigger{Node: "absent1", Message: 4, Half: true}
	want := []nemesis.Round{
		{Away: []string{"leader"}, LastWrites: nemesis.Nobody, Silent: true, Writes: 3},
		{Away: []string{"follower1"}, Interrupt: &nemesis.Interruption{Fault: "kill", When: when}},
		{Away: []string{"n1"}, Fault: "kill", End: nemesis.WhenReady},
		{},
	}
	stored, err := json.Marshal(nemesis.Plan{Format: 1, Leader: "n2", Rounds: want})
	if err != nil || !strings.Contains(string(stored), `"format":2`) {
		t.Fatalf("older releases must refuse %s: %v", stored, err)
	}
	fromWindows := "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n")
	for _, form := range []string{text, fromWindows, string(stored)} {
		got, err := read("p.yaml", form)
		if err != nil || got.Leader != "n2" || !reflect.DeepEqual(got.Rounds, want) {
			t.Errorf("%s: got %+v, %v", form, got, err)
		}
	}
}

func TestImpossibleRoundsNameTheirLine(t *testing.T) {
	for round, want := range map[string]string{
		"{away: absent2}":                      `there is no "absent2"`,
		"{away: follower2}":                    `there is no "follower2"`,
		"{away: [n1, n1]}":                     "twice",
		"{away: n1, fault: kil}":               "kil",
		"{fault: kill}":                        `name these in "away"`,
		"{away: leader, last-writes: all}":     "expected nobody or minority",
		"{end: ready, writes: 1}":              "omit it",
		"{writes: 1000000}":                    "at most",
		"{write: 1}":                           "writes",
		"{interrupt: {when: {node: absent1}}}": "message",
		"{interrupt: {}}":                      "expected a node",
	} {
		_, err := read("p.yaml", "rounds:\n  - {away: leader}\n  - "+round)
		if err == nil || !strings.HasPrefix(err.Error(), "p.yaml:3:") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", round, err, want)
		}
	}
}
