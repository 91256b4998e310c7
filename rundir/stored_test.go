package rundir

import (
	"testing"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/tests/storedfields"
)

func TestStoredFields(t *testing.T) {
	storedfields.Check(t, "test.json", testFormat, Test{})
	storedfields.Check(t, "results.json", resultsFormat, Results{})
	storedfields.Check(t, "trace.json", 1, Trace{})
	// A list has no place for a number, so these have the format of the test.json in their folder.
	storedfields.Check(t, "nodes.json", testFormat, []Node{})
	storedfields.Check(t, "requests.json", testFormat, []Exchange{})
	storedfields.Check(t, "history.jsonl", testFormat, historyLine{})
}

// historyLine is an event that is encoded as in history.jsonl.
type historyLine history.Event

func (l historyLine) MarshalJSON() ([]byte, error) { return history.AppendJSON(nil, history.Event(l)) }
