package serve

import (
	"encoding/json"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
)

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func TestListHasHuntsAndOpensReports(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	run := made(t, dir, 1, checker.Valid)
	headline, err := json.Marshal("redis: 2 bugs " + evil)
	if err != nil {
		t.Fatal(err)
	}
	writeFiles(t, dir, map[string]string{
		"hunt-a/hunt.jsonl": "", "hunt-a/index.html": "the page",
		"hunt-a/hunt.json":  `{"format":2,"verdict":"invalid","conclusion":{"headline":` + string(headline) + `}}`,
		"hunt-b/hunt.jsonl": "", "hunt-b/hunt.json": `{"format":1,"subject":"etcd","verdict":"valid","findings":[]}`,
		"hunt-c/hunt.jsonl": "", "hunt-c/hunt.json": `{"format":99}`,
		"hunt-d/hunt.jsonl": "",
	})
	if err := os.Symlink("hunt-a", filepath.Join(dir, "newest")); err != nil {
		t.Fatal(err)
	}
	srv := start(t, dir, Options{})
	_, _, list := get(t, srv.URL+"/", nil)
	for _, want := range []string{
		"and 4 hunts", "redis: 2 bugs &lt;script", "etcd: 0 findings", "upgrade faultline", "no results yet",
		`href="/runs/hunt-a/index.html"`, `href="/runs/` + run + `/index.html"`, `href="/runs/` + run + `/"`,
	} {
		if !strings.Contains(list, want) {
			t.Errorf("the list lacks %q", want)
		}
	}
	if _, _, found := get(t, srv.URL+"/?q=redis&verdict=invalid", nil); !strings.Contains(found, "and 1 hunt<") {
		t.Errorf("the search does not find one hunt:\n%s", found)
	}
	if code, header, _ := get(t, srv.URL+"/runs/hunt-a/", nil); header.Get("Location") != "/runs/hunt-a/index.html" {
		t.Errorf("the hunt's folder answers %d, %v", code, header)
	}
}

func TestOnlyResultsAreServedOfAHunt(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	served := map[string]bool{
		"hunt/findings/1-lost/run/index.html": true, "hunt/findings/1-lost/draft.md": true, "hunt/known.yaml": true,
		"hunt/findings/1-lost/run/nodes/n1/db.log": true, "hunt/hunt.jsonl": false, "hunt/findings/notes.txt": false,
		"other/findings/1-lost/draft.md": false,
	}
	for name := range served {
		writeFiles(t, dir, map[string]string{name: "content"})
	}
	if err := os.Symlink("../other/findings/1-lost/draft.md", filepath.Join(dir, "hunt", "draft.md")); err != nil {
		t.Fatal(err)
	}
	served["hunt/draft.md"] = false
	srv := start(t, dir, Options{})
	for name, want := range served {
		code, header, _ := get(t, srv.URL+"/runs/"+name, nil)
		if (code == http.StatusOK) != want {
			t.Errorf("%s: status %d", name, code)
		}
		if strings.HasSuffix(name, ".html") && !strings.HasPrefix(header.Get("Content-Security-Policy"), "sandbox") {
			t.Errorf("%s has no sandbox", name)
		}
	}
}

func TestSuiteWithAKnownBugIsNotGreen(t *testing.T) {
	t.Parallel()
	for stored, want := range map[string]string{
		`{"format":4,"state":"known","cases":[{"state":"expected"},{"state":"known","known_bugs":["etcd#1"]}]}`:                             "1 of 2 cases passed; in 1 case, a known bug broke a promise: etcd#1<",
		`{"format":3,"state":"expected","cases":[{"state":"expected","expect":"valid","runs":[{"state":"expected","verdict":"invalid"}]}]}`: "0 of 1 cases passed; in 1 case, a known bug broke a promise<",
	} {
		dir := t.TempDir()
		writeFiles(t, dir, map[string]string{"suite-1/suite.json": stored})
		_, _, list := get(t, start(t, dir, Options{}).URL+"/", nil)
		if !strings.Contains(list, `"badge unknown">known<`) || !strings.Contains(list, want) {
			t.Errorf("%s is listed as\n%s", stored, list)
		}
	}
}

func TestSuiteWithDocumentedBehaviourIsNotGreen(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"suite-1/suite.json": `{"format":5,"state":"documented","cases":[
		{"state":"documented","workloads":[{"state":"expected"},{"state":"documented"}]},
		{"state":"expected","runs":[{"state":"expected","verdict":"invalid"}]}]}`})
	_, _, list := get(t, start(t, dir, Options{}).URL+"/", nil)
	if !strings.Contains(list, `"badge unknown">documented<`) || !strings.Contains(list, "1 of 3 cases passed; 2 failed as expected<") {
		t.Errorf("the suite is listed as\n%s", list)
	}
}
