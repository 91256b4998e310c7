//go:build short

package gotest_test

import (
	"regexp"
	"testing"

	"github.com/faultline-dev/faultline/internal/base/gotest"
)

func TestTheCommandHasTheBuildTags(t *testing.T) {
	if got := gotest.Command(t); !regexp.MustCompile(` -tags \S*short`).MatchString(got) {
		t.Errorf("%s would not build this test", got)
	}
}
