package nemesis_test

import (
	"testing"

	"github.com/faultline-dev/faultline/internal/base/fileformat"
	"github.com/faultline-dev/faultline/internal/tests/storedfields"
	"github.com/faultline-dev/faultline/nemesis"
)

func TestStoredFields(t *testing.T) {
	storedfields.Check(t, "plan.json", fileformat.Schedule, nemesis.Plan{})
}
