package consistency

import (
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/checkertest"
)

// Replicas may resolve an add and a remove in any way, but a remove that has failed is none.
func TestOnlyARemoveExcusesAMissingElement(t *testing.T) {
	t.Parallel()
	for remove, want := range map[string]checker.Verdict{"|-|": checker.Valid, "|-!": checker.Invalid} {
		h, err := checkertest.Parse("p0 add 1    |-|\n" +
			"p0 add 2        |-|\n" +
			"p1 add 3        |-|\n" +
			"p0 remove 1         " + remove + "\n" +
			"p0 read 2 3             |-|\n")
		if err != nil {
			t.Fatal(err)
		}
		s := Subject{Data: Set, Imported: true, Promise: checker.Promise{Checked: checker.Guarantee{Model: Eventual}}}
		if got := s.Checker().Check(t.Context(), h); got.Verdict != want {
			t.Errorf("with the remove %s: got %v, want %v", remove, got, want)
		}
	}
}
