package exceptions_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/judge"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestOnlyAnUnsafeSettingThatTheServerReportsExplainsALoss(t *testing.T) {
	for _, c := range []struct {
		system   clients.System
		reported options.Values
		want     string
	}{
		{etcd.System(), options.Values{"unsafe-no-fsync": "true"}, "--unsafe-no-fsync"},
		{etcd.System(), options.Values{"unsafe-no-fsync": "false", "config": "--unsafe-no-fsync"}, ""},
		{zookeeper.System(), options.Values{"forceSync": "no"}, "forceSync=no"},
		{zookeeper.System(), options.Values{"forceSync": "yes", "config": "forceSync=no"}, ""},
		{redis.System(), options.Values{"fsync": "no"}, "appendfsync"},
		{redis.System(), options.Values{"appendonly": "no"}, "appendonly no"},
		{redis.System(), options.Values{"fsync": "always", "config": "appendfsync no"}, ""},
	} {
		risks := job.Risks(c.system, "", c.reported, "")
		risks = slices.DeleteFunc(risks, func(r rundir.Risk) bool { return r.Bug || !r.Bound.RollsBack })
		explained := len(risks) == 1 && strings.Contains(risks[0].Text, c.want)
		if c.want == "" && len(risks) > 0 || c.want != "" && !explained {
			t.Errorf("%v: got %+v", c.reported, risks)
		}
	}
}

func TestTheFailureOfSeveralWorkloadsNamesItsCauseOnce(t *testing.T) {
	own := rundir.Results{
		Verdict: checker.Invalid, Anomalies: []rundir.Anomaly{{Anomaly: checker.Anomaly{Name: "lost"}}},
		Explanations: []rundir.Explanation{{Anomaly: "lost", Text: "The setting."}},
	}
	whole := judge.Combine(rundir.Test{}, []rundir.Results{own, own})
	if got, _ := reports.FailureOf(reports.Source{Results: whole}).Statements.Split(render.Cause); len(got) != 1 || got[0].Text != "The setting." {
		t.Errorf("got %+v", got)
	}
}

func TestAnEvictedLockIsNotBlamedOnItsLease(t *testing.T) {
	var events []history.Event
	for i := range 2 {
		e := history.Event{Process: history.Process(i), F: "acquire", Key: "k", Time: time.Duration(i+1) * time.Minute, Type: history.Invoke}
		events = append(events, e)
		e.Type, e.Value = history.OK, map[string]any{"lease_ns": int64(time.Second)}
		events = append(events, e)
	}
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	risks := job.Risks(redis.System(), "", options.Values{"evicts": "all"}, "")
	for evicted, want := range map[time.Duration]string{time.Second: guarantee.Setting, time.Hour: guarantee.LeaseEnd} {
		found := checker.Anomaly{Name: "lost-update-under-lock", Key: "k", Ops: []int{h.Index(0), h.Index(1)}}
		r := rundir.Results{Verdict: checker.Invalid, Nodes: 1, Anomalies: []rundir.Anomaly{{Anomaly: found}}}
		rundir.About{Risks: risks, Evictions: []cause.Evicted{{After: evicted, By: history.Forever, Keys: 1}}}.Explain(&r, h, nil)
		if got := r.Anomalies[0].Cause; got != want {
			t.Errorf("first eviction at %v: got the cause %q", evicted, got)
		}
	}
}
