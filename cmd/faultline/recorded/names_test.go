package recorded

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestColumnsAreNamedByWhatDiffers(t *testing.T) {
	t.Parallel()
	of := func(system, version, workload, reads string, seed uint64) rundir.Results {
		return rundir.Results{System: system, Version: version, Workload: workload, On: "docker", Seed: seed, Options: map[string]string{"cas": "0", "reads": reads}}
	}
	local, sync := of("etcd", "3.6", "register", "local", 1), of("etcd", "3.6", "register", "sync", 1)
	plain := local
	plain.Options, plain.Settings = map[string]string{"cas": "0"}, map[string]string{"reads": "linearizable", "form": "alone"}
	planted, killed := of("raft", "", "register", "local", 1), local
	planted.Bug, planted.Nemesis, killed.Nemesis = "stale-read", []string{"partition"}, []string{"kill"}
	for want, runs := range map[string][]rundir.Results{
		"reads=linearizable; reads=local":                         {plain, local},
		"reads=local; reads=sync":                                 {local, sync},
		"etcd 3.5; etcd 3.6":                                      {of("etcd", "3.5", "register", "local", 1), local},
		"etcd; redis":                                             {local, of("redis", "7", "register", "local", 1)},
		"etcd seed 1; etcd seed 2; folder":                        {local, of("etcd", "3.6", "register", "local", 2), local},
		"register: reads=local; lock: etcd; register: reads=sync": {local, of("etcd", "3.6", "lock", "local", 1), sync},
		"etcd; raft bug=stale-read":                               {local, planted},
		"under no faults; under kill":                             {local, killed},
		"folder; folder":                                          {{}, {}},
	} {
		var groups []reports.Group
		for _, r := range runs {
			groups = append(groups, reports.Group{Name: "folder", Runs: []rundir.Results{r}})
		}
		nameColumns(groups)
		var names []string
		for _, g := range groups {
			names = append(names, g.Name)
		}
		if got := strings.Join(names, "; "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestClustersOfDifferentSizesStayApart(t *testing.T) {
	t.Parallel()
	var runs []rundir.Results
	for _, nodes := range []int{3, 5, 3} {
		runs = append(runs, rundir.Results{System: "raft", Workload: "lock", Nodes: nodes})
	}
	groups := reports.GroupByCluster(reports.Group{Runs: runs})
	nameColumns(groups)
	if len(groups) != 2 || len(groups[0].Runs) != 2 || groups[0].Row != "nodes=3" || groups[1].Name != "nodes=5" {
		t.Errorf("got %+v", groups)
	}
}

func TestFaultsShareARowButClientProgramsDoNot(t *testing.T) {
	t.Parallel()
	var runs []rundir.Results
	for _, client := range []string{"python3 a.py", "python3 b.py"} {
		for _, fault := range []string{"client:cut", "pause:clients"} {
			runs = append(runs, rundir.Results{System: "redis", Workload: "lock", Client: client, Nemesis: []string{fault}})
		}
	}
	groups := reports.GroupByCluster(reports.Group{Runs: runs})
	nameColumns(groups)
	var rows []string
	for _, g := range groups {
		rows = append(rows, g.Row)
	}
	if got := strings.Join(rows, "; "); got != "python3 a.py; python3 b.py; python3 a.py; python3 b.py" {
		t.Errorf("got the rows %q", got)
	}
}
