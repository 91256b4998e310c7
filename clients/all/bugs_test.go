package all_test

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/all"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/release"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestEachBugHasAReferenceATriggerAndARange(t *testing.T) {
	for _, s := range all.All(nil) {
		byReference := map[string]clients.Risk{}
		for _, r := range s.Guide.Risks {
			if !r.IsBug() {
				continue
			}
			if r.Reference == "" || strings.ContainsAny(r.Reference, " \t") {
				t.Errorf("%s: %q needs a reference of one word", s.Name, r.Text)
			}
			needsEvent := slices.ContainsFunc(r.Needs, func(e cause.Event) bool { return e != cause.SeveralNodes })
			hasTrigger := needsEvent || len(r.Options) > 0 || len(r.Forms) > 0 || cmp.Or(r.Fault, r.Quote, r.Command, r.Error) != ""
			if !hasTrigger || len(r.Anomalies) == 0 && r.Unknown == "" {
				t.Errorf("%s: %s lacks a trigger or a symptom", s.Name, r.Reference)
			}
			if err := release.CheckRanges(r.Affected); err != nil {
				t.Errorf("%s: %s: %v", s.Name, r.Reference, err)
			}
			other, seen := byReference[r.Reference]
			if seen && (!slices.Equal(other.Affected, r.Affected) || other.Text != r.Text) {
				t.Errorf("%s: the entries of %s differ in their releases or their text", s.Name, r.Reference)
			}
			byReference[r.Reference] = r
		}
	}
}

func system(t *testing.T, name string) clients.System {
	t.Helper()
	systems := all.All(nil)
	i := slices.IndexFunc(systems, func(s clients.System) bool { return s.Name == name })
	if i < 0 {
		t.Fatalf("there is no system %s", name)
	}
	return systems[i]
}

func TestWhichReleasesHaveABug(t *testing.T) {
	const unaffected, unfixed = "unaffected", ""
	for bug, fixes := range map[string]map[string]string{
		"zookeeper ZOOKEEPER-2332": {
			"3.5.10": "3.9.3", "3.8.4": "3.9.3", "3.9.2": "3.9.3", "3.9.3": unaffected, "": unaffected,
		},
		"zookeeper ZOOKEEPER-4643": {"3.8.0": "3.8.5", "3.8.5": unaffected, "3.9.1": "3.9.2", "3.9.2": unaffected},
		"zookeeper ZOOKEEPER-4925": {"3.9.2": unaffected, "3.9.3": "3.9.4", "3.9.4": unaffected},
		"zookeeper ZOOKEEPER-2354": {"3.9.6": unfixed, "": unfixed},
		"etcd etcd-io/etcd#18667": {
			"3.4.23": "3.7.0", "3.5.17": "3.7.0", "3.6.16": "3.7.0", "3.7.3": unaffected, "": unaffected,
		},
		"etcd etcd-io/etcd#18089":  {"3.4.23": "3.4.34", "3.5.15": "3.5.16", "3.5.16": unaffected},
		"etcd etcd-io/etcd#13766":  {"3.4.23": unaffected, "3.5.2": "3.5.3", "3.5.3": unaffected},
		"redis redis/redis#14963":  {"7.0.15": "8.6.4", "8.6.2": "8.6.4", "8.8.0": unaffected},
		"redis redis/redis#12898":  {"7.0.15": "7.4.0", "7.2": "7.4.0", "7.4.0": unaffected},
		"redis redis/redis#13793":  {"7.2.4": unaffected, "7.4.0": "7.4.3", "7.4.7": unaffected},
		"valkey redis/redis#13793": {"7.2.7": unaffected, "9.1.0": unfixed},
		"valkey redis/redis#14963": {"9.1.0": unfixed},
		"valkey redis/redis#14224": {"8.0.1": unaffected},

		"redis redis-xadd-approximate-trim":    {"8.8.0": "8.12.0", "8.12.0": unaffected},
		"redis redis-hpersist-at-late-replica": {"8.8.0": "8.12.0", "8.12.0": unaffected},

		"valkey redis/redis#6744": {"9.1.0": unfixed},
		"redis redis/redis#6744":  {"7.0.15": unaffected, "7.2.0": "8.12.0", "8.12.0": unaffected},
		"redis redis/redis#15599": {"8.8.0": "8.12.0", "8.12.0": unaffected},
		"etcd etcd-io/etcd#14899": {"3.4.22": "3.4.23", "3.4.23": unaffected, "3.5.6": "3.5.7"},

		"valkey valkey-io/valkey#4342": {"9.1.0": "9.1.2", "9.1.2": unaffected},
		"redis valkey-io/valkey#4342":  {"8.8.0": unfixed},

		"redis redis/redis#8752":  {"7.0.15": unfixed, "8.8.0": unfixed},
		"valkey redis/redis#8752": {"9.1.0": unaffected},
	} {
		name, reference, _ := strings.Cut(bug, " ")
		for version, want := range fixes {
			got := unaffected
			values := options.Values{"fsync": "everysec", "mode": "cluster"}
			for _, r := range job.Risks(system(t, name), version, values, "promised") {
				if r.Reference == reference && r.Bug {
					got = r.Fixed
				}
			}
			if got != want {
				t.Errorf("%s in %q: got %q; want %q", bug, version, got, want)
			}
		}
	}
}

// An example is an anomaly in a run. Its witness is a write at n1, and then a read at n2.
type example struct {
	release  string // such as "etcd 3.5.17"
	anomaly  checker.Anomaly
	settings options.Values
	nodes    int             // 0 stands for 3
	faults   []string        // that took effect as the witness began
	earlier  []history.Event // the completions of operations before the witness
	refusal  string          // the error of the write
	pause    time.Duration   // between the write and the read
}

// reference returns the reference of the first bug that fits the example, or "".
func (e example) reference(t *testing.T) string {
	t.Helper()
	write := history.Event{Type: history.OK, F: "write", Node: "n1", Time: first, Error: e.refusal}
	if e.refusal != "" {
		write.Type = history.Fail
	}
	read := history.Event{Type: history.OK, F: "read", Node: "n2", Time: first + e.pause}
	var events []history.Event
	for i, done := range slices.Concat(e.earlier, []history.Event{write, read}) {
		done.Process = history.Process(i)
		events = append(events, history.Event{Process: done.Process, F: done.F, Node: done.Node, Time: done.Time}, done)
	}
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	for i, spec := range e.faults {
		name, arg, _ := strings.Cut(spec, ":")
		fault := evidence.Event{ID: spec, Arg: arg, TookEffect: true, Background: name == "admin"}
		if name == "kill" {
			fault.Effect = history.Restarts
		}
		for _, fault.Phase = range []string{evidence.Probe, evidence.Heal} {
			h.Faults = append(h.Faults, history.Event{F: name, Time: first - time.Duration(len(e.faults)-1-i), Value: fault.Value()})
		}
	}
	e.anomaly.Ops = []int{h.Index(h.Len() - 2), h.Index(h.Len() - 1)}
	name, version, _ := strings.Cut(e.release, " ")
	s := system(t, name)
	values, err := options.Resolve(s.Options, nil)
	if err != nil {
		t.Fatal(err)
	}
	maps.Copy(values, e.settings)
	for _, risk := range job.Risks(s, version, values, "") {
		r := rundir.Results{Verdict: checker.Invalid, Nodes: cmp.Or(e.nodes, 3)}
		r.Anomalies = []rundir.Anomaly{{Anomaly: e.anomaly}}
		rundir.About{Risks: []rundir.Risk{risk}}.Explain(&r, h, nil)
		if risk.Bug && len(r.Causes) > 0 {
			return risk.Reference
		}
	}
	return ""
}

// expect checks examples by the reference that they must get. "" means that no known bug may fit.
func expect(t *testing.T, examples map[string][]example) {
	t.Helper()
	for want, list := range examples {
		for _, e := range list {
			if got := e.reference(t); got != want {
				t.Errorf("got %q; want %q for %+v", got, want, e)
			}
		}
	}
}

// TestOnlyTheServerIdentifiesAKnownBug uses a bug whose quote is a word that a sentence of faultline can have too.
func TestOnlyTheServerIdentifiesAKnownBug(t *testing.T) {
	const text = "the cluster recovered"
	cut := func(a checker.Anomaly) example {
		settings := map[string]string{"mode": "cluster"}
		return example{release: "redis 8.0.0", anomaly: a, faults: []string{"disk:lose-unsynced"}, settings: settings}
	}
	expect(t, map[string][]example{
		"redis-unsynced-nodes-conf": {cut(saying("no-recovery", text)), cut(checker.Anomaly{Name: "fatal", LogLine: text})},
		"":                          {cut(checker.Anomaly{Name: "no-recovery", Explain: text})},
	})
}

func named(name string) checker.Anomaly { return checker.Anomaly{Name: name} }

func saying(name, text string) checker.Anomaly {
	return checker.Anomaly{Name: name, Quotes: []string{text}}
}

func mismatch(form string, commands ...string) checker.Anomaly {
	return checker.Anomaly{Name: "replica-mismatch", Form: form, Commands: commands}
}

func TestTriggersOfEtcd(t *testing.T) {
	result := map[string]any{"events": []any{string(cause.RefusedRevision)}}
	inSequence := []history.Event{{Type: history.Info, F: "sequence", Value: result}}
	refusedWrite := []history.Event{{Type: history.Fail, F: "write", Value: "compacted"}}
	refusedRead := []history.Event{{Type: history.Fail, F: "range", Value: "compacted"}}
	progress := []history.Event{{Type: history.OK, F: "progress"}}
	lost := func(form string) checker.Anomaly { return checker.Anomaly{Name: "lost-event", Form: form} }
	compaction, kill := []string{"admin:compact"}, []string{"kill"}
	expect(t, map[string][]example{
		"etcd-io/etcd#18667": {
			{release: "etcd 3.5.17", anomaly: mismatch("Put: create revision"), earlier: inSequence},
			{release: "etcd 3.5.17", anomaly: mismatch("version"), earlier: inSequence},
			{release: "etcd 3.5.17", anomaly: named("digest-mismatch"), earlier: inSequence},
			{release: "etcd 3.6.16", anomaly: named("aborted-read"), earlier: refusedWrite},
			{
				release: "etcd 3.6.16", anomaly: named("digest-mismatch"),
				settings: options.Values{"api-beside": "true"},
			},
		},
		"etcd-io/etcd#18089": {{release: "etcd 3.5.12", anomaly: lost("delete"), faults: compaction}},
		"etcd-io/etcd#17529": {{release: "etcd 3.5.12", anomaly: lost("put"), faults: compaction}},
		"etcd-io/etcd#15220": {{release: "etcd 3.5.7", anomaly: named("early-progress"), earlier: progress}},
		"etcd-io/etcd#15271": {
			{release: "etcd 3.5.7", anomaly: named("duplicate-event"), faults: []string{"partition"}},
		},
		"etcd-io/etcd#14370": {
			{release: "etcd 3.5.4", anomaly: named("lost"), faults: kill, nodes: 1},
			{release: "etcd 3.5.2", anomaly: named("duplicated"), faults: kill, nodes: 1},
		},
		"etcd-io/etcd#13766": {{release: "etcd 3.5.2", anomaly: named("diverged"), faults: kill}},
		"etcd-io/etcd#14685": {
			{release: "etcd 3.5.2", anomaly: named("diverged"), faults: []string{"admin:defragment", "kill"}},
		},
		"etcd-io/etcd#17780": {
			{release: "etcd 3.5.13", anomaly: named("version-regression"), faults: []string{"admin:compact", "kill"}},
		},

		"etcd-io/etcd#19179": {{release: "etcd 3.5.17", anomaly: lost("delete"), faults: compaction}},
		"etcd-io/etcd#18055": {{release: "etcd 3.6.16", anomaly: saying("panic", "failed to open snapshot backend")}},
		"etcd-io/etcd#20271": {{
			release: "etcd 3.6.0", anomaly: saying("panic", "Page expected to be: 5"), faults: []string{"admin:defragment"},
		}},
		"etcd-io/etcd#20418": {{
			release: "etcd 3.5.17", anomaly: named("stale-read"),
			settings: options.Values{"reads": "linearizable"}, faults: []string{"pause:leader"},
		}},

		"etcd-paused-leader-revokes-leases": {
			{release: "etcd 3.7.3", anomaly: named("early-expiry"), faults: []string{"pause:leader"}},
		},
		"": {
			{release: "etcd 3.5.17", anomaly: named("digest-mismatch")},
			{release: "etcd 3.5.17", anomaly: named("aborted-read"), earlier: refusedRead},
			{release: "etcd 3.7.3", anomaly: named("aborted-read"), earlier: refusedWrite},
			{release: "etcd", anomaly: named("aborted-read"), earlier: refusedWrite},
			{release: "etcd 3.5.15", anomaly: lost("put"), faults: compaction},
			{release: "etcd 3.5.12", anomaly: lost("delete")},
			{release: "etcd 3.5.7", anomaly: named("early-progress")},
			{release: "etcd 3.5.7", anomaly: named("duplicate-event")},
			{release: "etcd 3.5.4", anomaly: named("lost"), faults: []string{"disk:lose-unsynced"}},
			{release: "etcd 3.6.16", anomaly: named("diverged"), faults: []string{"disk:lose-unsynced"}},
			{release: "etcd 3.7.3", anomaly: named("early-expiry"), faults: []string{"pause:clients"}},
		},
	})
}

func TestTriggersOfRedis(t *testing.T) {
	const overflow = "BITFIELD a OVERFLOW FAIL INCRBY u4 0 100"
	changed := func(form string) checker.Anomaly { return checker.Anomaly{Name: "changed-state", Form: form} }
	expect(t, map[string][]example{
		"redis/redis#14963": {
			{release: "redis 7.0.15", anomaly: mismatch("XREADGROUP: consumer")},
			{release: "valkey 9.1.0", anomaly: changed("XREADGROUP: consumer after the replay of the log")},
		},
		"redis/redis#12898": {{release: "redis 7.0.15", anomaly: mismatch("XREADGROUP: group's entries-read")}},
		"redis-xreadgroup-history": {
			{release: "redis 7.0.15", anomaly: mismatch("XREADGROUP: delivery count", overflow)},
		},
		"redis/redis#6744":  {{release: "redis 8.8.0", anomaly: mismatch("XAUTOCLAIM: consumer")}},
		"redis/redis#15599": {{release: "redis 7.0.15", anomaly: mismatch("BITFIELD: type", overflow)}},
		"redis/redis#15569": {{release: "redis 8.8.0", anomaly: mismatch("XDELEX: pending entry", "XDELEX a DELREF IDS 1 1-0")}},
		"redis/redis#15489": {
			{release: "redis 8.10.0", anomaly: saying("no-recovery", "entries_read inconsistent with entries_added")},
		},
		"redis/redis#15815": {{release: "redis 8.8.0", anomaly: saying("no-recovery", "Stream listpack bad entry count")}},
		"redis-sort-store-order": {
			{release: "redis 7.2.4", anomaly: mismatch("SORT: list", "SORT b BY * ALPHA STORE b")},
		},
		"valkey-io/valkey#4342": {
			{release: "redis 8.8.0", anomaly: named("G1b"), faults: []string{"disk:torn", "kill"}},
			{release: "redis 7.0.15", anomaly: named("G1c"), faults: []string{"disk:torn", "kill"}},
		},
		"redis/redis#11263": {{release: "redis 7.0.4", anomaly: saying("fatal", "'n != myself' is not true")}},
		"redis-aof-with-zeros": {
			{
				release: "redis 7.0.15", anomaly: saying("no-recovery", "# Bad file format"),
				faults: []string{"disk:torn"},
			},
		},
		"": {
			{release: "redis 7.0.5", anomaly: saying("fatal", "'n != myself' is not true")},
			{release: "redis 7.0.15", anomaly: named("G1c"), faults: []string{"kill"}},
			{release: "redis 7.2.4", anomaly: mismatch("SETBIT: value", overflow, "SETBIT a 1 1")},
			{release: "redis 7.2.4", anomaly: mismatch("SORT: list", "SORT a STORE b")},
			{release: "redis 7.2.4", anomaly: mismatch("BITFIELD: value", "BITFIELD a SET u4 0 1")},
			{release: "redis 7.2.4", anomaly: mismatch("XCLAIM: delivery count")},
			{release: "redis 7.2.4", anomaly: changed("XCLAIM: consumer after the snapshot")},
			{release: "redis 8.8.0", anomaly: mismatch("XREADGROUP: consumer")},
			{release: "valkey 9.1.0", anomaly: mismatch("HPERSIST: field")},
			{release: "redis 8.8.0", anomaly: named("lost-write"), faults: []string{"disk:torn"}},
			{release: "redis 7.0.15", anomaly: saying("no-recovery", "# Bad file format"), faults: []string{"kill"}},
		},
	})
}

func TestTriggersOfZooKeeperAndNATS(t *testing.T) {
	emptyLog := saying("no-recovery", "java.io.EOFException")
	synced, kill, partition := options.Values{"reads": "sync"}, []string{"kill"}, []string{"partition"}
	deleted := checker.Anomaly{Name: "changed-state", Form: "messages", Commands: []string{"STREAM.MSG.DELETE.S"}}
	expect(t, map[string][]example{
		"ZOOKEEPER-2332": {{release: "zookeeper 3.8.4", anomaly: emptyLog, faults: kill}},
		"ZOOKEEPER-4643": {{release: "zookeeper 3.9.1", anomaly: named("lost"), faults: kill}},
		"ZOOKEEPER-1675": {
			{release: "zookeeper 3.9.6", anomaly: named("stale-read"), settings: synced, pause: time.Millisecond},
		},
		"ZOOKEEPER-4925": {
			{
				release: "zookeeper 3.9.3", anomaly: named("stale-read"),
				settings: synced, pause: time.Second, faults: partition,
			},
		},
		"nats-refused-delete-is-replayed": {{release: "nats 2.15.3", anomaly: deleted, faults: kill}},
		"nats-refused-publish-is-stored": {
			{
				release: "nats 2.15.3", anomaly: named("aborted-read"),
				faults: partition, refusal: "nats: wrong last sequence",
			},
		},
		"": {
			{release: "zookeeper 3.8.4", anomaly: emptyLog},
			{release: "zookeeper 3.9.1", anomaly: named("lost"), faults: kill, nodes: 1},
			{release: "zookeeper 3.9.6", anomaly: named("stale-read"), settings: synced, pause: time.Second},
			{release: "nats 2.15.3", anomaly: deleted},
			{release: "nats 2.15.3", anomaly: named("aborted-read"), faults: partition, refusal: "nats: no leader"},
		},
	})
}
