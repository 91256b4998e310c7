package reports

import (
	"strings"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/rundir"
)

// crashWidth is the width of the paragraph on a crash state.
const crashWidth = 92

// crashState says on which data folders the nodes were started. c may be nil.
func (t *texter) crashState(c *rundir.CrashState) {
	if c == nil {
		return
	}
	t.printf("\ncrash state\n")
	for _, line := range phrase.Wrap(strings.Join(c.Story, " "), crashWidth) {
		t.printf("  %s\n", plain.Clean(line))
	}
	for _, line := range c.Operations {
		t.printf("%s\n", plain.Clean(line))
	}
	for _, f := range c.Folders {
		t.printf("  %s\n", plain.Clean(f.Archive+" has "+f.Path+" of "+f.Node+"."))
	}
}
