package hunt

import (
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/storedfields"
)

func TestStoredFields(t *testing.T) {
	storedfields.Check(t, "hunt.jsonl", format, entry{})
	storedfields.Check(t, "hunt.json", format, Summary{})
	storedfields.Check(t, "known.yaml", 1, []Accepted{})
}
