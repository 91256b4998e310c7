package endtoend_test

import (
	"context"
	"flag"
	"fmt"
	"hash/crc32"
	"os"
	"runtime"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/env/sim"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

var update = flag.Bool("update", false, "rewrite testdata/seeds.txt")

// given returns what the user sets for a seed. Most seeds choose everything.
func given(seed uint64) faultline.Test {
	t := faultline.Test{On: "sim", System: []string{"raft", "paxos"}[seed%2], Seed: seed}
	switch seed / 2 % 10 {
	case 1:
		t.Options = map[string]string{"model": "outside"}
	case 2:
		t.Workload, t.Nodes = "lock", 5
	case 3:
		t.Nemesis = "partition,disk,clock"
	case 4:
		t.System, t.Bug = "", "stale-read"
		if seed%2 == 1 {
			t.Options = map[string]string{"vary": "true"}
		}
	}
	return t
}

// TestSeedsKeepTheirMeaning compares what 1,000 seeds resolve to, and the hashes of their traces,
// with testdata/seeds.txt. People keep seeds that show a bug, so a seed must change only on purpose:
// then run the test with -update. With -short, only the first 40 seeds are simulated.
func TestSeedsKeepTheirMeaning(t *testing.T) {
	t.Parallel()
	const seeds, file = 1000, "testdata/seeds.txt"
	stored, err := os.ReadFile(file)
	if err != nil && !*update {
		t.Fatal(err)
	}
	want := append(strings.Split(string(stored), "\n"), make([]string, seeds)...)
	var world *sim.World
	lab, env := testlab.Lab(), sim.Environment()
	lab.Folder, lab.Environments = t.TempDir(), []clients.Environment{env}
	lab.Environments[0].New = func(ctx context.Context, s clients.Setup) (cluster.Cluster, error) {
		c, err := env.New(ctx, s)
		world, _ = c.(*sim.World)
		return c, err
	}
	var lines strings.Builder
	for seed := uint64(1); seed <= seeds; seed++ {
		full, err := lab.Resolve(given(seed))
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		got := fmt.Sprintf("%d %08x ", seed, crc32.ChecksumIEEE([]byte(strings.Join(full.Args(), " "))))
		// Other processors round some floating-point expressions differently.
		if *update || runtime.GOARCH == "amd64" && (seed <= 40 || !testing.Short()) {
			for run, err := range lab.Seeds(t.Context(), given(seed), seed, seed) {
				if err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
				got += fmt.Sprintf("%016x %d", world.Hash(), run.Ops.Total)
			}
		}
		if fmt.Fprintln(&lines, got); !*update && !strings.HasPrefix(want[seed-1], got) {
			t.Errorf("got %q, want %q (seed, settings, trace, operations) for %s", got, want[seed-1], full.Command("faultline"))
		}
	}
	if *update {
		if err := os.WriteFile(file, []byte(lines.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}
