package all_test

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/all"
	"github.com/faultline-dev/faultline/checker"
)

// Run a test in the simulator. The same test runs on local processes with On: "local", and in
// containers with On: "docker". The bundled stores then also need the program faultline, in the PATH or
// at the path in FAULTLINE_BIN.
func ExampleLab_run() {
	lab := all.Lab()
	lab.Folder, _ = os.MkdirTemp("", "runs-")
	defer func() { _ = os.RemoveAll(lab.Folder) }() // with the evidence and the reports
	run, err := lab.Run(context.Background(), faultline.Test{
		System: "raft", Workload: "register", On: "sim", Nemesis: "partition,kill", Time: 10 * time.Second, Seed: 1,
		Options: map[string]string{"vary": "false"}, // otherwise the seed chooses all other settings
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(run)
	// Output: valid
}

// Sweep seeds until one finds the planted bug, and shrink that run.
func ExampleLab_seeds() {
	ctx, lab := context.Background(), all.Lab()
	lab.Folder, _ = os.MkdirTemp("", "runs-")
	defer func() { _ = os.RemoveAll(lab.Folder) }()
	for run, err := range lab.Seeds(ctx, faultline.Test{On: "sim", Bug: "stale-read"}, 1, 1000) {
		if err != nil || run.Verdict != checker.Invalid {
			continue
		}
		fmt.Println("found:", run.Anomalies[0].Name)
		break
	}
	// Output: found: stale-read
}

// Find the smallest run that shows the same anomaly.
func ExampleLab_shrink() {
	ctx, lab := context.Background(), all.Lab()
	lab.Folder, _ = os.MkdirTemp("", "runs-")
	defer func() { _ = os.RemoveAll(lab.Folder) }()
	run, err := lab.Run(ctx, faultline.Test{On: "sim", Bug: "stale-read", Seed: 3})
	if err != nil {
		fmt.Println(err)
		return
	}
	small, err := lab.Shrink(ctx, run)
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(small.Anomalies[0].Name, "with at most 8 operations:", small.Ops.Total <= 8)
	// Output: stale-read with at most 8 operations: true
}
