package deployment

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/clients/userbuild"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/explain/examine"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	faults "github.com/faultline-dev/faultline/nemesis/all"
	"github.com/faultline-dev/faultline/reports/rundir"
	workloads "github.com/faultline-dev/faultline/workloads/all"
)

const ownFile = "appendonly yes\nappendfsync everysec\nhz 20\ntimeout 5\ndatabases 4\ntcp-backlog 64\nmaxmemory 1kb\n"

// meetsLimit stands for a run without an outage that has no verdict for another reason.
const meetsLimit = -2

// lacksLines stands for a run whose servers do not report the added lines.
const lacksLines = -3

// advice returns the sentences about a model of Redis with ownFile. `loses` says how many writes a run loses if its
// server has the settings in a text, or -1 if it refuses all. `blames` is a part of the documented behaviour that the reports name, or "".
// rehearsed is the result of following any steps.
func advice(t *testing.T, blames string, loses func(settings string) int, rehearsed error) string {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := os.WriteFile("redis.conf", []byte(ownFile), 0o600); err != nil {
		t.Fatal(err)
	}
	parts := spec.Parts{
		Systems: []clients.System{redis.System()}, Workloads: workloads.All(), Faults: faults.All(),
		Environments: []clients.Environment{{Name: "docker", Build: userbuild.Files, Runs: func(clients.System) error { return nil }}},
	}
	var why []rundir.Explanation
	for _, r := range redis.System().Guide.Risks {
		if blames != "" && why == nil && strings.Contains(r.Text, blames) {
			why = append(why, rundir.Explanation{Text: r.Text, Settings: strings.Join(r.Options, " ")})
		}
	}
	perform := func(_ context.Context, _ string, j job.Job) (runner.Outcome, error) {
		s, o := j.System()
		pod, err := s.Pod(cluster.Launch{Node: "n1", Options: o})
		if err != nil {
			return runner.Outcome{}, err
		}
		lost := loses(fmt.Sprint(pod.Containers[0].Configs))
		if lost == lacksLines {
			return runner.Outcome{}, clients.ErrUnchanged
		}
		r := rundir.Results{Verdict: checker.Valid}
		if lost > 0 {
			r = showing("set", "lost", append([]rundir.Explanation{}, why...)...)
			r.Workloads[0].Totals = map[string]checker.Total{"lost": {Count: lost}}
		}
		if lost < 0 {
			r = showing("set", "outage")
		}
		if lost == meetsLimit {
			r = rundir.Results{Verdict: checker.Unknown}
		}
		r.Ops.Total = 1000
		return runner.Outcome{Results: r, Folder: t.TempDir()}, nil
	}
	j, err := job.Resolve(parts, spec.Test{System: "redis", Config: "redis.conf", On: "docker", Workload: "set", Nemesis: "none", Seed: 1})
	if err != nil {
		t.Fatal(err)
	}
	from, _ := perform(t.Context(), t.TempDir(), j)
	lab := examine.Lab{Parts: parts, Perform: perform}
	judge := func(r rundir.Results, _ string) Row {
		row := calm(t, r)
		row.Loss.Time = time.Duration(row.Loss.Writes) * time.Second / 10
		return row
	}
	rehearse := func(context.Context, spec.Parts, conffile.Edit) error { return rehearsed }
	c := Case{Judge: judge, Rehearse: rehearse, Job: j, From: from}
	record, err := Advise(t.Context(), lab, c, Limits{Time: time.Hour, AtOnce: 2})
	if err != nil {
		t.Fatal(err)
	}
	return record.Summary.Advice + " " + strings.Join(record.Summary.Sentences, " ")
}

const documented = "Unless appendfsync is always"

func withLine(line string, with, without int) func(string) int {
	return func(settings string) int {
		if strings.Contains(settings, line) {
			return with
		}
		return without
	}
}

func TestAnEditWhoseStepsLoseDataIsNotAdvised(t *testing.T) {
	got := advice(t, documented, withLine("always", 0, 100), errors.New("following its steps on running servers left only 0 of 100 keys"))
	if strings.Contains(got, "That prevents it") || !strings.Contains(got, "does not advise that: following its steps on running servers left only 0 of 100 keys") {
		t.Errorf("got %q", got)
	}
}

func TestOnlyWhatExperimentsHaveShownIsAdvised(t *testing.T) {
	for name, c := range map[string]struct {
		blames string
		loses  func(string) int
		want   []string
	}{
		"the fix prevents it": {documented, withLine("always", 0, 100), []string{
			"First back up each running server", "Send “CONFIG SET appendfsync always” to each running server",
			"Change redis.conf:2 “appendfsync everysec” to “appendfsync always”. That prevents it.", "all 100 keys were left",
			"Each write then waits for the disk", "Lost writes: nothing.",
		}},
		"the fix does not arrive":            {documented, withLine("always", lacksLines, 100), []string{"has not tested “appendfsync always”"}},
		"the fix limits it":                  {documented, withLine("always", 10, 100), []string{"That limits the loss", "Lost writes: 1 s."}},
		"the fix hardly matters":             {documented, withLine("always", 90, 100), []string{"No setting that faultline knows helps"}},
		"another line is to blame":           {documented, withLine("timeout 5", 100, 0), []string{"Remove redis.conf:4 “timeout 5” on each node. That prevents it."}},
		"no cause is known":                  {"", withLine("databases 4", 100, 0), []string{"Remove redis.conf:5 “databases 4” on each node. That prevents it."}},
		"an essential line stops all writes": {"", withLine("maxmemory", -1, 0), []string{"Remove redis.conf:7 “maxmemory 1kb” on each node. That prevents it."}},
		"only the outage has a verdict":      {"", withLine("hz 20", -1, meetsLimit), []string{"Remove redis.conf:3"}},
		"durability is never given up":       {"", withLine("appendonly", -1, 0), []string{"No setting that faultline knows helps"}},
		"no line is to blame":                {"", withLine("", 100, 0), []string{"No setting that faultline knows helps", "without your 4 optional lines"}},
	} {
		t.Run(name, func(t *testing.T) {
			got := advice(t, c.blames, c.loses, nil)
			for _, want := range c.want {
				if !strings.Contains(got, want) {
					t.Errorf("got %q; want %q", got, want)
				}
			}
		})
	}
}

func TestStepsThatWereNotFollowedAreNotGiven(t *testing.T) {
	got := advice(t, documented, withLine("always", 0, 100), errUnrehearsed)
	if !strings.HasPrefix(got, "First back up each running server") || !strings.Contains(got, "no tested steps") || strings.Contains(got, "CONFIG SET") {
		t.Errorf("got %q", got)
	}
	s := Situation{subject: Subject{About: conffile.Deployment{Backup: "Back up."}}}
	if got := s.Untried([]Risk{{Flaws: []conffile.Flaw{{Remedy: "Add a member."}}}}); got != "Back up. Add a member." {
		t.Errorf("a remedy: got %q", got)
	}
}

// The servers of a rehearsal hold the same data, so it cannot show what is lost when servers join.
func TestAnEditThatCanJoinServersGetsNoSteps(t *testing.T) {
	about := conffile.Deployment{Backup: "Back up.", RestorePage: "https://vendor.example/restore", Key: strings.TrimSpace}
	for damage, hasSteps := range map[conffile.Damage]bool{conffile.NoStart: false, conffile.LostRedundancy: false, conffile.LongOutage: true} {
		a := &adviser{rate: &examine.Series{}, damage: damage}
		a.system.Config.Deployment = &about
		got := a.adviceFor(&trial{Edit: conffile.Edit{Lines: []string{"masterauth x"}}})
		if !strings.HasPrefix(got, "Back up.") || strings.Contains(got, "keys were left") != hasSteps || strings.Contains(got, about.RestorePage) == hasSteps {
			t.Errorf("%s: got %q", damage, got)
		}
	}
}

// Faultline's restarts keep the disks, but a new pod has a new emptyDir.
func TestNoRestartIsAdvisedIfTheDataEndWithThePod(t *testing.T) {
	s := three(time.Second)
	s.About.EndsWithPod, s.About.Backup, s.About.RestorePage = true, "Back up.", "https://vendor.example/restore"
	s.About.Key = func(line string) string { return line }
	a := &adviser{rate: &examine.Series{}}
	a.system.Config.Deployment = &s.About
	got := a.adviceFor(&trial{Edit: conffile.Edit{Lines: []string{"forceSync=yes"}}})
	if !strings.HasPrefix(got, "Back up.") || !strings.Contains(got, s.About.RestorePage) || strings.Contains(got, "restart") {
		t.Errorf("got %q", got)
	}
}
