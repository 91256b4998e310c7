package compat_test

import (
	"archive/zip"
	"bufio"
	"io"
	"maps"
	"net/http"
	"os"
	"path"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/storedfields"
)

const (
	// firstBuild precedes the releases. It had another simulator, and no shards.
	firstBuild = "5c06ade"
	// firstRelease had no hunts and no triggers.
	firstRelease = "ac59a769"
	// secondRelease had no search of requests, no crash states, no Compose files and no known.yaml.
	secondRelease = "d0e5dea0"
)

// forEachBuild runs a test in a copy of the files that each earlier build wrote; see testdata/record.sh.
func forEachBuild(t *testing.T, test func(u user, build string), except ...string) {
	t.Helper()
	t.Parallel()
	for _, build := range storedBuilds(except...) {
		t.Run(build, func(t *testing.T) {
			t.Parallel()
			test(unpack(t, build), build)
		})
	}
}

// storedBuilds returns the names of the builds that have an archive.
func storedBuilds(except ...string) (builds []string) {
	for _, archive := range (user{dir: "testdata"}).glob("*.zip") {
		build := strings.TrimSuffix(archive, ".zip")
		if !slices.Contains(except, build) {
			builds = append(builds, build)
		}
	}
	return builds
}

func unpack(t *testing.T, build string) user {
	t.Helper()
	u := unzip(t, build+".zip")
	if len(u.glob("runs/*")) == 0 {
		t.Fatalf("%s has no runs", build)
	}
	return u
}

// unzip returns a user whose folder has the files of an archive in testdata.
func unzip(t *testing.T, archive string) user {
	t.Helper()
	u := newUser(t)
	z, err := zip.OpenReader("testdata/" + archive)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = z.Close() }()
	if err := os.CopyFS(u.dir, z); err != nil {
		t.Fatal(err)
	}
	return u
}

// results has fields of results.json. The last two are only in the runs of scenarios and crash states.
type results struct {
	Verdict, Workload, On string
	Anomalies             []struct{ Name string }
	Faults                []struct{ Fault string }
	Ops                   struct{ Total int }
	Exchanges             []struct{ Client, Request, Reply, Fault string }
	CrashState            struct {
		Needs   string
		Folders []struct{ Node, Path, Archive string }
	} `json:"crash_state"`
}

func (r results) code() int { return slices.Index([]string{"valid", "invalid", "unknown"}, r.Verdict) }

func TestStoredRuns(t *testing.T) {
	scope.Slow(t)
	forEachBuild(t, func(u user, _ string) {
		runs := slices.Concat(u.glob("runs/*"), runsOfHunts(u))
		checked := slices.Collect(strings.Lines(u.run(1, "check --json "+strings.Join(runs, " "))))
		if len(checked) != len(runs) {
			u.Fatalf("check prints %d results for %d runs", len(checked), len(runs))
		}
		_, stderr, _ := u.try("report --quiet " + strings.Join(runs, " "))
		compared := u.run(0, "compare --json --baseline runs runs")
		for i, run := range runs {
			want, got := parse[results](u, u.read(run+"/results.json")), parse[results](u, checked[i])
			if got.Verdict != want.Verdict || got.Ops != want.Ops || len(got.Faults) != len(want.Faults) {
				u.Errorf("%s: check gives %+v, but the run has %+v", run, got, want)
			}
			if !slices.Equal(got.Exchanges, want.Exchanges) || !reflect.DeepEqual(got.CrashState, want.CrashState) {
				u.Errorf("%s: check gives other requests or another crash state: %+v, not %+v", run, got, want)
			}
			if len(want.Anomalies) > 0 && !slices.Contains(got.Anomalies, want.Anomalies[0]) {
				u.Errorf("%s: check finds %v, but not %v", run, got.Anomalies, want.Anomalies[0])
			}
			for _, file := range []string{"summary.md", "index.html"} {
				if word := verdict.FindString(title.FindString(u.read(run + "/" + file))); !strings.EqualFold(word, want.Verdict) || stderr != "" {
					u.Errorf("%s/%s says %q, but the run is %s; %s", run, file, word, want.Verdict, stderr)
				}
			}
			if path.Dir(run) == "runs" && !strings.Contains(compared, want.Workload) {
				u.Errorf("the comparison lacks %s:\n%.2000s", run, compared)
			}
		}
	})
}

var (
	title   = regexp.MustCompile(`^#.*|<title>.*`)
	verdict = regexp.MustCompile(`(?i)\b(valid|invalid|unknown)\b`)
)

// TestFieldsOfEachStoredFileAreGuarded notices a file of a release for which no test calls storedfields.Check.
func TestFieldsOfEachStoredFileAreGuarded(t *testing.T) {
	forEachBuild(t, func(u user, _ string) {
		for _, file := range u.glob("*/*/*.json*") {
			name := strings.TrimPrefix(path.Base(file), "crash-") // crash-history.jsonl is a history
			if !storedfields.Guards(name) {
				u.Errorf("the fields of %s are not recorded", file)
			}
		}
	})
}

func TestCheckNamesNewerRules(t *testing.T) {
	forEachBuild(t, func(u user, build string) {
		out, _, _ := u.try("check " + u.glob("runs/raft-queue-*")[0])
		if strings.Contains(out, "the newest also require: enqueue operations succeed again") != (build == firstBuild) {
			u.Errorf("check prints\n%s", out)
		}
	})
}

func TestOldRunOfAnUnknownSystem(t *testing.T) {
	t.Parallel()
	u := unpack(t, firstBuild)
	for pattern, code := range map[string]int{"runs/raft-lock-*": 254, "runs/raft-counter-*": 0} {
		file := u.glob(pattern)[0] + "/test.json"
		u.write(file, strings.Replace(u.read(file), `"system": "raft"`, `"system": "mine"`, 1))
		u.run(code, "check "+file)
	}
}

// TestStoredRunsReplay checks that a replay never contradicts the recorded verdict. The first build
// had another simulator, so its seeds give other histories, in which an anomaly may be missing.
func TestStoredRunsReplay(t *testing.T) {
	scope.Slow(t)
	forEachBuild(t, func(u user, build string) {
		for _, run := range u.glob("runs/*") {
			want := parse[results](u, u.read(run+"/results.json"))
			if want.On != "sim" {
				continue
			}
			out, stderr, code := u.try("replay --quiet --runs again " + run)
			switch {
			case code > 2 || want.code()+code == 1 && want.Workload != "cache-aside": // which even a correct store fails by chance
				u.Errorf("%s was %s, but its replay has exit code %d:\n%s%s", run, want.Verdict, code, out, stderr)
			case build == firstBuild:
			case !slices.Equal(operations(u, run), operations(u, "again/latest")):
				u.Errorf("the replay of %s has other operations", run)
			case code != want.code(): // a replay is a new run, for which the newest coverage rules apply
				if checked, _, _ := u.try("check " + run); code != 2 || !strings.Contains(checked, "older coverage rules") {
					u.Errorf("%s was %s, but its replay has exit code %d:\n%s%s", run, want.Verdict, code, out, checked)
				}
			}
		}
	})
}

// operations returns the clients' events in a run's history.
func operations(u user, run string) []string {
	return slices.DeleteFunc(strings.Split(u.read(run+"/history.jsonl"), "\n"), func(line string) bool { return strings.Contains(line, `"nemesis"`) })
}

func TestStoredSchedules(t *testing.T) {
	scope.Slow(t)
	forEachBuild(t, func(u user, _ string) { runSchedule(u, "schedule.json") })
}

func TestStoredTriggers(t *testing.T) {
	forEachBuild(t, func(u user, _ string) { runSchedule(u, "triggers.json") }, firstBuild, firstRelease)
}

func runSchedule(u user, file string) {
	got := parse[results](u, u.run(0, "run --on sim --opt vary=false --nodes 3 --rate 100 --seed 8 --json --quiet --plan "+file))
	want := parse[struct{ Steps []struct{ Fault string } }](u, u.read(file)).Steps
	byName := func(a, b struct{ Fault string }) int { return strings.Compare(a.Fault, b.Fault) }
	slices.SortFunc(want, byName) // a step with a trigger can start after later ones
	slices.SortFunc(got.Faults, byName)
	if len(want) == 0 || !slices.Equal(got.Faults, want) {
		u.Errorf("the run has the faults %v, expected %v", got.Faults, want)
	}
}

// TestStoredJournals resumes a suite that was interrupted after its first run.
func TestStoredJournals(t *testing.T) {
	scope.Slow(t)
	forEachBuild(t, func(u user, _ string) {
		journal := u.glob("suite/suite-*/suite.jsonl")[0]
		adoptJournal(u, journal)
		lines := slices.Collect(strings.Lines(u.read(journal)))
		u.write(journal, lines[0]+lines[1])
		u.run(0, "suite suite.yaml --resume --runs suite --quiet")
		if now := slices.Collect(strings.Lines(u.read(journal))); len(now) != len(lines) || now[1] != lines[1] {
			u.Errorf("the journal had %d lines when it was complete, and has %d now: a run was repeated or is missing", len(lines), len(now))
		}
	})
}

func TestStoredShards(t *testing.T) {
	scope.Slow(t)
	forEachBuild(t, mergeShards, firstBuild)
}

func mergeShards(u user, _ string) {
	u.run(0, "merge suite.json")
	type sweep struct {
		Seeds, Operations int
		Failed            []any
	}
	a, b := parse[sweep](u, u.read("shard-1.json")), parse[sweep](u, u.read("shard-2.json"))
	got := parse[struct {
		Runs, Operations int
		Cases            []struct{ Groups []struct{ Count int } }
	}](u, u.run(1, "merge --json shard-1.json shard-2.json"))
	if got.Runs != a.Seeds+b.Seeds || got.Operations != a.Operations+b.Operations || got.Cases[0].Groups[0].Count != len(a.Failed)+len(b.Failed) {
		u.Errorf("%+v and %+v are merged into %+v", a, b, got)
	}
}

// TestRoutesOfServe requests each route, and the page of each stored run.
func TestRoutesOfServe(t *testing.T) {
	scope.Slow(t)
	forEachBuild(t, func(u user, _ string) {
		runs, server := u.glob("runs/*"), serve(u)
		first, second := "/"+runs[0], "/"+runs[1]
		routes := map[string]string{ // with a text that the answer must contain
			"GET /?q=raft&verdict=valid&sort=seed&down=1&page=1": "raft",
			"GET /trends":    "register",
			"GET /style.css": "{",
			"GET /compare?run=" + path.Base(first) + "&run=" + path.Base(second): "<table",
			"GET " + first + "/download.zip":                                     "history.jsonl",
			"GET " + first + "/history.jsonl":                                    `"invoke"`,
			"POST " + first + "/check?model=auto&engine=auto":                    "coverage",
			"POST " + first + "/report":                                          "index.html",
		}
		for _, run := range runs {
			routes["GET /"+run+"/"] = ">" + parse[results](u, u.read(run+"/results.json")).Verdict + "<"
		}
		for _, route := range slices.Sorted(maps.Keys(routes)) {
			method, target, _ := strings.Cut(route, " ")
			request, _ := http.NewRequestWithContext(u.Context(), method, server+target, nil)
			request.Header.Set("Origin", server)
			response, err := http.DefaultClient.Do(request)
			if err != nil {
				u.Fatal(err)
			}
			body, err := io.ReadAll(response.Body)
			response.Body.Close()
			if err != nil || response.StatusCode != http.StatusOK || !strings.Contains(string(body), routes[route]) {
				u.Errorf("%s: %s, expected %q in the answer; %v\n%.300s", route, response.Status, routes[route], err, body)
			}
		}
	})
}

// serve starts `faultline serve` and returns its URL.
func serve(u user) string {
	cmd := u.command("serve", "--listen", "127.0.0.1:0", "--write", "runs")
	out, err := cmd.StdoutPipe()
	if cmd.Stderr = cmd.Stdout; err == nil {
		err = cmd.Start()
	}
	if err != nil {
		u.Fatal(err)
	}
	u.Cleanup(func() { _ = cmd.Wait() }) // the end of the test has killed it
	line, _ := bufio.NewReader(out).ReadString('\n')
	url := regexp.MustCompile(`http://[\d.:]+`).FindString(line)
	if url == "" {
		u.Fatalf("serve prints %q", line)
	}
	return url
}
