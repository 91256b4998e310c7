package exceptions_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/judge"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/rundir"
)

func TestOnlyAnUnsafeConfigExplainsALoss(t *testing.T) {
	for _, c := range []struct {
		system       clients.System
		config, want string
	}{
		{etcd.System(), "--unsafe-no-fsync", "--unsafe-no-fsync"},
		{etcd.System(), "--unsafe-no-fsync=false", ""},
		{etcd.System(), "--max-txn-ops=16", ""},
		{zookeeper.System(), "a=b; forceSync = no", "forceSync=no"},
		{zookeeper.System(), "forceSync=no;forceSync=yes", ""},
		{redis.System(), `APPENDFSYNC "no"`, "appendfsync"},
		{redis.System(), "appendfsync no;appendonly no", "appendonly no"},
		{redis.System(), "appendfsync always", ""},
	} {
		risks := job.Risks(c.system, "", options.Values{"config": c.config, "fsync": "everysec"}, "")
		risks = slices.DeleteFunc(risks, func(r rundir.Risk) bool { return r.Bug || !r.Bound.RollsBack })
		explained := len(risks) == 1 && strings.Contains(risks[0].Text, c.want)
		if c.want == "" && len(risks) > 0 || c.want != "" && !explained {
			t.Errorf("%s: got %+v", c.config, risks)
		}
	}
}

func TestTheFailureOfSeveralWorkloadsNamesItsCauseOnce(t *testing.T) {
	own := rundir.Results{
		Verdict: checker.Invalid, Anomalies: []rundir.Anomaly{{Anomaly: checker.Anomaly{Name: "lost"}}},
		Explanations: []rundir.Explanation{{Anomaly: "lost", Text: "The setting."}},
	}
	whole := judge.Combine(rundir.Test{}, []rundir.Results{own, own})
	if got := reports.FailureOf(reports.Source{Results: whole}).Cause; got != "The setting." {
		t.Errorf("got %q", got)
	}
}
