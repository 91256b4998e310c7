package nemesis

import (
	"testing"

	"github.com/faultline-dev/faultline/internal/base/fileformat"
	"github.com/faultline-dev/faultline/internal/tests/storedfields"
)

func TestStoredFields(t *testing.T) {
	storedfields.Check(t, "plan.json", fileformat.Schedule, Plan{})
}
