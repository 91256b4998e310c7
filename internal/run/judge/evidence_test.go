package judge

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/tests/recorded"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/cache"
	"github.com/faultline-dev/faultline/workloads/register"
)

// evidenceFormat is the first format of test.json that counts evictions, and whose promise rests on no assumed default.
const evidenceFormat = 8

// withSettings returns a run of Redis in which some nodes have reported the settings.
func withSettings(t *testing.T, settings options.Values, nodes []string, text string) Evidence {
	t.Helper()
	e := evidenceOf(t, text)
	e.Test.Format, e.Test.About.Risks = evidenceFormat, job.Risks(recorded.Redis(), "", settings, "")
	for i := range e.Test.About.Risks {
		e.Test.About.Risks[i].Bound.Nodes = nodes
	}
	return e
}

func TestASettingExplainsOnlyWhatTheCrashOfItsNodeCanLose(t *testing.T) {
	const (
		before    = "0-10 n2 follows n1; 1 n1 write k 1; "
		lostAtOld = "; 13-40 n2 follows n1; 14 n1 read k null"
	)
	for _, c := range []struct{ name, unsafe, text, want string }{
		{"the primary has it", "n1", "10-11 kill n1" + lostAtOld, "documented"},
		{"a replica has it, and the primary crashes", "n2", "10-11 kill n1" + lostAtOld, "bug"},
		{"a replica has it, and both crash", "n2", "10-11 kill n1+n2" + lostAtOld, "bug"},
		{"the replica is promoted without its data", "n2", "10-11 kill n2; 12 promoted n2; 13-20 n3 follows n2; 14 n2 read k null", "documented"},
		{"the replica is promoted with its data", "n2", "10-11 kill n2; 12-20 n2 follows n1; 21 promoted n2; 24 n2 read k null", "bug"},
	} {
		for _, file := range []string{"", "compose.yaml"} {
			e := withSettings(t, options.Values{"appendonly": "no"}, []string{c.unsafe}, before+c.text)
			e.Test.SystemFile, e.Test.About.Recognized = file, true
			if got := classes(judged(t, register.Workload(), e)); got != c.want {
				t.Errorf("%s, with the file %q: got %q, want %q", c.name, file, got, c.want)
			}
		}
	}
}

func TestAFailOverExplainsALossOnlyAtAPrimaryWithTheSetting(t *testing.T) {
	for unsafe, want := range map[string]string{"n1": "documented", "n3": "bug"} {
		e := withSettings(t, options.Values{"mode": "sentinel"}, []string{unsafe}, cutOff+"11 n1 write k 1; 30 n2 read k null")
		if got := classes(judged(t, register.Workload(), e)); got != want {
			t.Errorf("%s has it: got %q, want %q", unsafe, got, want)
		}
	}
}

func TestLastingDamageNeedsACrashOfANodeWithTheSetting(t *testing.T) {
	for killed, want := range map[string]string{"n2": "documented", "n1": "bug"} {
		e := evidenceOf(t, "1 n1 write k 1; 2-3 kill "+killed+"; 4 n1 read k null")
		e.Test.About.Risks = []rundir.Risk{{
			Needs: []cause.Event{cause.Crash}, Anomalies: []string{"lost-write", "stale-read"}, Lasting: true, Bound: cause.Bound{Nodes: []string{"n2"}},
		}}
		if got := classes(judged(t, register.Workload(), e)); got != want {
			t.Errorf("%s is killed: got %q, want %q", killed, got, want)
		}
	}
}

func TestAnEvictionExplainsOnlyWhatItCanHaveRemoved(t *testing.T) {
	const (
		oneKey  = "10 n1 write a 1; 20 n1 read a null;"
		twoKeys = oneKey + "11 n1 write b 1; 21 n1 read b null"
	)
	evicted := func(node string, second, keys int) cause.Evicted {
		at := time.Duration(second) * time.Second
		return cause.Evicted{Node: node, After: at, By: at + time.Second, Keys: keys}
	}
	registers, caches := register.Workload(), cache.Workload()
	for _, c := range []struct {
		name, policy string
		workload     workloads.Workload
		text         string
		eviction     cause.Evicted
		want         string
	}{
		{"enough keys", "all", registers, twoKeys, evicted("n1", 15, 2), "documented"},
		{"too few keys", "all", registers, twoKeys, evicted("n1", 15, 1), "bug documented"},
		{"before the write", "all", registers, oneKey, evicted("n1", 5, 9), "bug"},
		{"after the read", "all", registers, oneKey, evicted("n1", 25, 9), "bug"},
		{"at another node", "all", registers, oneKey, evicted("n2", 15, 9), "bug"},
		{"an older value", "all", registers, "9 n1 write a 1; 10 n1 write a 2; 20 n1 read a 1", evicted("n1", 15, 9), "bug"},
		{"a key that expires", "expiring", caches, `10 n1 set a {"v":1,"ttl_ns":99000000000}; 20 n1 get a null`, evicted("n1", 15, 9), "documented"},
		{"a key that never expires", "expiring", caches, `10 n1 set a {"v":1}; 20 n1 get a null`, evicted("n1", 15, 9), "bug"},
	} {
		e := withSettings(t, options.Values{"evicts": c.policy}, nil, c.text)
		e.Test.Promise.NotEarly, e.Test.About.Evictions = true, []cause.Evicted{c.eviction}
		if got := classes(judged(t, c.workload, e)); got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
	old := withSettings(t, options.Values{"evicts": "all"}, nil, twoKeys)
	old.Test.About.Elsewhere = map[string]time.Duration{string(cause.Eviction): time.Second}
	old.Test.Format = evidenceFormat - 1
	opened, err := stored(t, old, "").Test()
	if err != nil {
		t.Fatal(err)
	}
	old.Test = opened
	if got := classes(judged(t, registers, old)); got != "documented" {
		t.Errorf("a run that has not counted its evictions: got %q", got)
	}
}

func TestAnAssumedSettingWidensNoRollback(t *testing.T) {
	e := ofRedis(t, "mode=single", "9 n1 write k 1; 10-15 kill n1")
	e.Test.About.Assumed = []string{"down-after"} // the run is not stored, so it has no format
	e.Test.Promise.Checked = e.Test.Promise.Documented
	rollbacks := judged(t, register.Workload(), e).Rollbacks
	if len(rollbacks) == 0 || slices.ContainsFunc(rollbacks, func(r replication.Rollback) bool { return r.Windows[0].From == 0 }) {
		t.Errorf("got %v", rollbacks)
	}
}
