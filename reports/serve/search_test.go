package serve

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// variedRuns serves three runs, two of them in subfolders, and a suite. It returns the server's URL.
func variedRuns(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for name, r := range map[string]rundir.Results{
		"first": {
			Verdict: checker.Valid, System: "raft", Nodes: 3, Settings: map[string]string{"reads": "linearizable"},
			Options: map[string]string{"ttl": "4s"}, Ops: rundir.Ops{Count: rundir.Count{Total: 1000, OK: 720, Fail: 280, Rejected: 276}},
		},
		"night #2/runs/second": {
			Verdict: checker.Invalid, System: "raft", Nodes: 30, Drawn: []string{"net-loss"},
			Options: map[string]string{"reads": "local", "ttl": "4s", "net-loss": "0.1"},
		},
		"night #2/third": {Verdict: checker.Unknown, System: "etcd", Nodes: 5},
	} {
		f := rundir.Folder{Path: filepath.Join(dir, name)}
		if err := os.MkdirAll(f.Path, 0o700); err != nil {
			t.Fatal(err)
		}
		if err := f.WriteResults(r); err != nil {
			t.Fatal(err)
		}
	}
	writeFiles(t, dir, map[string]string{
		"first/workloads/set/test.json": "", "night #2/suite-1/index.html": "", "night #2/suite-1/cases.html": "",
		"night #2/suite-1/suite.json": `{"name":"smoke","state":"unexpected","cases":[{"state":"expected"},{"state":"unexpected"}]}`,
	})
	return start(t, dir, Options{}).URL
}

func TestSearch(t *testing.T) {
	t.Parallel()
	server := variedRuns(t)
	listed := regexp.MustCompile(`<td class="name"><a href="[^"]*/([^/"]+)/index.html"`)
	for search, want := range map[string]string{
		"": "first second suite-1 third", "valid": "first", "INVALID": "second suite-1", "smoke": "suite-1", "reads=local": "second",
		"reads=linearizable": "first", "reads=": "first second", "nodes=3": "first", "net-loss raft": "second", "reads=none": "",
	} {
		_, _, page := get(t, server+"/?q="+url.QueryEscape(search), nil)
		var found []string
		for _, match := range listed.FindAllStringSubmatch(page, -1) {
			found = append(found, match[1])
		}
		slices.Sort(found)
		if got := strings.Join(found, " "); got != want {
			t.Errorf("%q finds %q, want %q", search, got, want)
		}
	}
}

func TestListShowsWhatDiffers(t *testing.T) {
	t.Parallel()
	_, _, page := get(t, variedRuns(t)+"/", nil)
	for _, want := range []string{
		">nodes=3, reads=linearizable<", ">nodes=30, reads=local<", "1 random setting", ">net-loss=0.1<", ">99.6 %<", "smoke: 1 of 2 cases passed",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the list lacks %q", want)
		}
	}
	for _, common := range []string{"ttl=4s", "nodes=5"} {
		if strings.Contains(page, common) {
			t.Errorf("the list shows %s, which all runs of that system have", common)
		}
	}
}

func TestRoutesOfSubfolders(t *testing.T) {
	t.Parallel()
	server := variedRuns(t)
	for path, want := range map[string]string{
		"/runs/night%20%232/runs/second/":                 `action="/runs/night%20%232/runs/second/check"`,
		"/runs/night%20%232/runs/second/index.html":       "night #2/runs/second",
		"/runs/night%20%232/runs/second/results.json":     `"invalid"`,
		"/runs/night%20%232/runs/second/download.zip":     "second/results.json",
		"/runs/night%20%232/suite-1/cases.html":           "",
		"/compare?run=first&run=night+%232%2Fruns/second": "/first and ",
	} {
		if code, _, page := get(t, server+path, nil); code != http.StatusOK || !strings.Contains(page, want) {
			t.Errorf("%s: status %d, and no %q in %.300q", path, code, want, page)
		}
	}
}

func TestListCountsAndFindsTheDamageOfTheHeadline(t *testing.T) {
	t.Parallel()
	s, name := withRun(t)
	withoutDamage := rundir.Results{ // as earlier releases have stored it
		Workload: "cache", Verdict: checker.Invalid, Totals: map[string]checker.Total{"early-eviction": {Count: 34}},
		Consistency: &rundir.Consistency{Lost: consistency.Losses{Count: 15}},
	}
	f := rundir.Folder{Path: filepath.Join(s.dir, name)}
	if err := f.WriteResults(withoutDamage); err != nil {
		t.Fatal(err)
	}
	for _, search := range []string{"", "lost-write", "early-eviction"} {
		page := ask(s, http.MethodGet, "http://localhost/?q="+search, nil).Body.String()
		if !strings.Contains(page, "lost-write × 15") {
			t.Errorf("the search for %q lacks the 15 lost writes:\n%s", search, page)
		}
	}
}
