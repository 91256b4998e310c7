package exceptions_test

import (
	"fmt"
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/internal/tests/timeline"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads/cache"
)

func TestOnlyAnotherServerMayMissANewEntry(t *testing.T) {
	t.Parallel()
	const set, later = `1 n1 set k {"v":1};`, `;5 n1 set k {"v":2}; 6 n2 get k 2`
	systems := map[string]clients.System{"zookeeper": zookeeper.System(), "etcd": etcd.System()}
	for _, c := range []struct{ system, reads, miss, want string }{
		{"zookeeper", "local", "2 n2 get k null", "documented"},
		{"zookeeper", "local", "2 n1 get k null", "bug"},
		{"zookeeper", "quorum", "2 n2 get k null", "bug"},
		{"etcd", "serializable", "2 n2 get k null", "documented"},
		{"etcd", "serializable", "2 n1 get k null", "bug"},
		{"etcd", "linearizable", "2 n2 get k null", "bug"},
	} {
		system := systems[c.system]
		h, seen := timeline.Parse(t, set+c.miss+later)
		e := judge.Evidence{History: h, Test: rundir.Test{Nodes: timeline.Nodes(), Replication: &seen}}
		e.Test.System, e.Test.Promise.NotEarly = system.Name, true
		e.Test.About.Risks = job.Risks(system, "", spec.Subset(system.Options, map[string]string{"reads": c.reads}), "")
		res, err := judge.Check(t.Context(), cache.Workload(), e)
		if err != nil {
			t.Fatal(err)
		}
		if len(res.Classes) != 1 || fmt.Sprint(res.Classes[0].Class) != c.want || res.Totals["early-eviction"].Count != 1 {
			t.Errorf("%+v: got %v", c, res.Classes)
		}
	}
}
