package endtoend_test

import (
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
)

func TestEachTestWithoutASeedGetsANewOne(t *testing.T) {
	t.Parallel()
	var seeds []uint64
	for range 3 {
		resolved, err := newLab(t).Resolve(faultline.Test{On: "sim"})
		if err != nil || slices.Contains(seeds, resolved.Seed) {
			t.Fatalf("after the seeds %v came %d, %v", seeds, resolved.Seed, err)
		}
		seeds = append(seeds, resolved.Seed)
	}
}

func TestTheSeedZeroCanBeChosenAndRepeated(t *testing.T) {
	t.Parallel()
	lab, test := newLab(t), faultline.Test{On: "sim", Time: time.Second, Nemesis: "none"}
	run, err := lab.Run(t.Context(), test.WithSeed(0))
	if err != nil {
		t.Fatal(err)
	}
	stored, err := faultline.Open(run.Folder)
	if err != nil {
		t.Fatal(err)
	}
	var decoded faultline.Test
	text, err := json.Marshal(run.Test)
	if err := errors.Join(err, json.Unmarshal(text, &decoded)); err != nil {
		t.Fatal(err)
	}
	flagged := test
	for _, f := range flagged.Fields() {
		if f.Name == "seed" && f.Set("0") != nil {
			t.Fatal("--seed 0 is refused")
		}
	}
	for name, again := range map[string]faultline.Test{"the run's": run.Test, "the stored": stored.Test, "the decoded": decoded, "the flag's": flagged} {
		if resolved, err := lab.Resolve(again); err != nil || resolved.Seed != 0 {
			t.Errorf("%s test gets the seed %d, %v", name, resolved.Seed, err)
		}
	}
	if replayed, err := lab.Replay(t.Context(), stored); err != nil || replayed.Seed != 0 || !reflect.DeepEqual(replayed.Ops, run.Ops) {
		t.Errorf("the replay has the seed %d and %+v instead of %+v, %v", replayed.Seed, replayed.Ops, run.Ops, err)
	}
	var swept []uint64
	for run, err := range lab.Seeds(t.Context(), test, 0, 2) {
		if err != nil {
			t.Fatal(err)
		}
		swept = append(swept, run.Test.Seed)
	}
	if !slices.Equal(swept, []uint64{0, 1, 2}) {
		t.Errorf("the range 0..2 has the seeds %v", swept)
	}
}

func TestLevelStandsForItsOption(t *testing.T) {
	t.Parallel()
	test := faultline.Test{On: "sim", Workload: "register", Level: "sequential"}
	resolved, err := newLab(t).Resolve(test)
	if err != nil || resolved.Options["level"] != "sequential" || resolved.Level != "" {
		t.Errorf("got %+v, %v", resolved, err)
	}
	test.Options = map[string]string{"level": "causal"}
	if _, err := newLab(t).Resolve(test); !errors.Is(err, faultline.ErrInput) {
		t.Errorf("two different levels give %v", err)
	}
}

func TestASystemFileNeedsAnEnvironmentThatRunsIt(t *testing.T) {
	t.Parallel()
	lab := newLab(t)
	lab.Environments = []clients.Environment{clients.Running("a")}
	_, err := lab.Resolve(faultline.Test{System: "./store.yaml"})
	if !errors.Is(err, faultline.ErrInput) || !strings.Contains(err.Error(), "use all.Lab()") {
		t.Errorf("got %v", err)
	}
}
