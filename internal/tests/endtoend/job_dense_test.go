package endtoend_test

import (
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

func TestWhichRunsAreDense(t *testing.T) {
	option := func(name, value string) map[string]string { return map[string]string{name: value} }
	for name, c := range map[string]struct {
		test    spec.Test
		isDense bool
	}{
		"raft":                 {spec.Test{}, true},
		"three workloads":      {spec.Test{System: "zookeeper", Workload: "lock,register,cache"}, true},
		"a given time":         {spec.Test{System: "etcd", Time: time.Minute}, true},
		"sentinels":            {spec.Test{System: "redis"}, true},
		"several primaries":    {spec.Test{System: "redis", Options: option("mode", "cluster")}, false},
		"slow fail-overs":      {spec.Test{System: "redis", Options: option("down-after", "30s")}, false},
		"the simulator":        {spec.Test{On: "sim", Workload: "register", Options: option("vary", "false")}, false},
		"another workload":     {spec.Test{Workload: "register,set"}, false},
		"another fault":        {spec.Test{Nemesis: "partition,kill"}, false},
		"a variant":            {spec.Test{Nemesis: "partition:leader"}, false},
		"an interval":          {spec.Test{Interval: time.Second}, false},
		"a given length":       {spec.Test{Options: option("partition.for", "1s")}, false},
		"turns":                {spec.Test{Options: option("plan", "turns")}, false},
		"no majority would do": {spec.Test{Nodes: 2}, false},
	} {
		if c.test.Nemesis == "" {
			c.test.Nemesis = "partition"
		}
		j, err := job.Resolve(parts(newLab(t)), c.test)
		if plan, _ := j.Plan(); err != nil || (plan.Pace != nil) != c.isDense {
			t.Errorf("%s: got %+v, %v", name, plan.Pace, err)
		}
		if isTuned := j.Test().Options["timeout"] != ""; isTuned != c.isDense {
			t.Errorf("%s: got the options %v", name, j.Test().Options)
		}
	}
}

func TestADenseRunIsNotPlannedLongerThanOneInTurns(t *testing.T) {
	for _, system := range []string{"zookeeper", "redis", "etcd", "raft"} {
		for _, workload := range []string{"lock", "register", "cache"} {
			test := spec.Test{System: system, Workload: workload, Nemesis: "partition"}
			dense, err := job.Resolve(parts(newLab(t)), test)
			if err != nil {
				t.Fatal(err)
			}
			test.Options = map[string]string{"plan": "turns"}
			turns, err := job.Resolve(parts(newLab(t)), test)
			if err != nil || dense.Test().Time > turns.Test().Time {
				t.Errorf("%s, %s: %v instead of %v, %v", system, workload, dense.Test().Time, turns.Test().Time, err)
			}
		}
	}
}

func TestADenseRunRecordsItsOptionsAndKeepsTheUsers(t *testing.T) {
	test := spec.Test{
		System: "zookeeper", Workload: "lock,cache", Nemesis: "partition",
		Options: map[string]string{"timeout": "2s", "readers": "2", "session": "10s"},
	}
	j, err := job.Resolve(parts(newLab(t)), test)
	if err != nil {
		t.Fatal(err)
	}
	got := j.Record().Options
	if got["timeout"] != "2s" || got["cache:readers"] != "2" || got["lock:long-holders"] != "1" || got["tick"] != "" {
		t.Errorf("got the options %v", got)
	}
	if command := j.Reproduce("faultline", ""); strings.Contains(command, "--time ") || strings.Contains(command, "long-holders") {
		t.Errorf("the command %q has more than the user has given", command)
	}
}
