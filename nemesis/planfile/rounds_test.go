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
		"{away: absent2}":                            `there is no "absent2"`,
		"{away: follower2}":                          `there is no "follower2"`,
		"{away: [n1, n1]}":                           "twice",
		"{away: n1, fault: kil}":                     "kil",
		"{fault: kill}":                              `name these in "away"`,
		"{away: leader, last-writes: all}":           "expected nobody or minority",
		"{end: ready, writes: 1}":                    "omit it",
		"{writes: 1000000}":                          "at most",
		"{write: 1}":                                 "writes",
		"{quiet: 3}":                                 "quiet is",
		"{for: 4m, quiet: 2m}":                       "at most 1m",
		"{interrupt: {when: {node: absent1}}}":       "message",
		"{away: leader, fault: delay}":               "does not keep a node away",
		"{away: leader, fault: clock}":               "does not keep a node away",
		"{away: leader, fault: restart}":             "does not keep a node away",
		"{away: leader, fault: 'disk:enospc'}":       "does not keep a node away",
		"{away: leader, fault: 'partition:one-way'}": "does not keep a node away",
		"{away: follower1, fault: 'kill:leader'}":    "chooses the nodes",
		"{then: rolling}":                            "all nodes in turn",
		"{away: absent1, fault: kill}":               "would hit no node",
		"{away: absent1, silent: true}":              "none begins",
		"{away: [n1, n2, n3], writes: 4}":            "cannot serve",
		"{away: [n1, n2], then: kill}":               "cannot serve",
		"{interrupt: {}}":                            "expected a node",
	} {
		_, err := read("p.yaml", "rounds:\n  - {away: leader}\n  - "+round)
		if err == nil || !strings.HasPrefix(err.Error(), "p.yaml:3:") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", round, err, want)
		}
	}
}

// Earlier releases have shrunk runs to such rounds.
func TestTheRoundsOfAStoredRunStayReadable(t *testing.T) {
	const rounds = "rounds: [{away: n1}, {away: n1, fault: kill}]\n"
	if _, err := read("p.yaml", rounds); err == nil {
		t.Error("a kill that hits no node was accepted")
	}
	if _, err := read("p.yaml", rounds+"steps: [{fault: partition, done: {}}]"); err != nil {
		t.Error(err)
	}
}
