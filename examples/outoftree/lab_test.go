package main

import (
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/all"
	"github.com/faultline-dev/faultline/checker"
)

// Programs can do what the command line does. This test tries seeds until one shows a planted bug,
// and then shrinks that run.
func TestSweepAndShrink(t *testing.T) {
	lab := all.Lab()
	lab.Folder = t.TempDir()
	for run, err := range lab.Seeds(t.Context(), faultline.Test{On: "sim", Bug: "stale-read"}, 1, 100) {
		if err != nil {
			t.Fatal(err)
		}
		if run.Verdict == checker.Invalid {
			small, err := lab.Shrink(t.Context(), run)
			if err != nil || small.Verdict != checker.Invalid || small.Ops.Total >= run.Ops.Total {
				t.Fatalf("got %v with %d operations, %v", small, small.Ops.Total, err)
			}
			return
		}
	}
	t.Fatal("no seed showed the bug")
}
