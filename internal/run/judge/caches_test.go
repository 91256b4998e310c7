package judge

import (
	"testing"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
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
		e, system := evidenceOf(t, set+c.miss+later), systems[c.system]
		e.Test.System, e.Test.Promise.NotEarly = system.Name, true
		e.Test.About.Risks = job.Risks(system, "", spec.Subset(system.Options, map[string]string{"reads": c.reads}), "")
		res := judged(t, cache.Workload(), e)
		if classes(res) != c.want || res.Totals["early-eviction"].Count != 1 {
			t.Errorf("%+v: got %v", c, res.Classes)
		}
	}
}

func TestACacheCountsEachLostWriteOnce(t *testing.T) {
	t.Parallel()
	const (
		lost     = `11 n1 set a {"v":1}; 14 n2 get a null; 15 n2 get a null; 25 n2 set a {"v":2}; 26 n2 get a 2;`
		onlyLate = `14 n2 set b {"v":3}; 15 n1 get b null; 25 n2 set b {"v":4}; 26 n2 get b 4;`
		atEnd    = `11.5 n1 set c {"v":5}; 60 n1 get c null; 60 n2 get c null; 60 n3 get c null;`
	)
	for text, want := range map[string]int{lost: 1, onlyLate: 0, atEnd: 1, lost + onlyLate + atEnd: 2} {
		e := ofRedis(t, "mode=sentinel", cutOff+text)
		e.Test.Promise.NotEarly = true
		if got := judged(t, cache.Workload(), e).Consistency.Lost.Count; got != want {
			t.Errorf("%s: %d lost writes, want %d", text, got, want)
		}
	}
}
