package shrink

import (
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/storedfields"
)

func TestStoredFields(t *testing.T) {
	// The other fields of the file have no Go type.
	type content struct {
		Trials []trial `json:"trials"`
	}
	storedfields.Check(t, "shrink.json", shrinkFormat, content{})
}
