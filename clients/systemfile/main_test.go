package systemfile

import (
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/goroutines"
)

func TestMain(m *testing.M) { goroutines.MustEnd(m) }
