package tests_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/hunt"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/render"
)

func TestAllOutputsHaveTheLimitsOfRemovedRuns(t *testing.T) {
	t.Parallel()
	runs := 0
	warns := func(job.Job) string {
		runs++
		return fmt.Sprintf("%s:The clock of node %d was off.", warned, min(runs, 5))
	}
	var hunts []hunt.Summary // each was resumed
	for seed := range uint64(2) {
		test := spec.Test{System: "etcd", Workload: "set", Nemesis: "kill", Seed: 1 + seed}
		hunts = append(hunts, examined(t, test, hunt.Options{}, 6, warns))
	}
	merged, err := hunt.Merge(hunts[0].Folder, hunts[1].Folder)
	if err != nil {
		t.Fatal(err)
	}
	for others, s := range map[string]hunt.Summary{"3 more limits": hunts[0], "9 more limits": merged} {
		var log, xml, page bytes.Buffer
		if err := errors.Join(s.WriteText(&log), s.WriteJUnit(&xml), s.WriteHTML(&page, ".")); err != nil {
			t.Fatal(err)
		}
		for _, output := range []string{s.Brief(render.Log()).Text(render.Screen{}), log.String(), xml.String(), page.String()} {
			for _, want := range []string{"The clock of node 1 was off. [1 run]", others, "Not tested: ", "crash states"} {
				if !strings.Contains(strings.Join(strings.Fields(output), " "), want) {
					t.Errorf("%q is missing in\n%s", want, output[max(0, len(output)-4000):])
				}
			}
		}
	}
}

func TestPipedTextHasTheVerdictOnce(t *testing.T) {
	t.Parallel()
	s := examined(t, spec.Test{System: "etcd", Workload: "set", Nemesis: "kill", Seed: 1}, hunt.Options{Replays: -1}, 1, always("lost"))
	for want, screen := range map[int]render.Screen{1: render.Log(), 2: {Width: 100}} {
		if text := s.Brief(screen).Text(screen); strings.Count(text, "INVALID  ") != want {
			t.Errorf("want the verdict %d times in\n%s", want, text)
		}
	}
}
