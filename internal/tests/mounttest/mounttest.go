// Package mounttest is for tests that mount a file system, which not every machine allows.
package mounttest

import (
	"os"
	"testing"
)

// Impossible ends a test that cannot mount. It skips the test on a developer's machine, but fails in CI, which sets
// FAULTLINE_REQUIRE_DOCKER. There nobody would notice a skip.
func Impossible(tb testing.TB, why any) {
	tb.Helper()
	if os.Getenv("FAULTLINE_REQUIRE_DOCKER") == "1" {
		tb.Fatalf("FAULTLINE_REQUIRE_DOCKER=1, but this test cannot mount its file system: %v", why)
	}
	tb.Skipf("this test cannot mount its file system: %v", why)
}
