package endtoend_test

import (
	"errors"
	"html"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// inOneLine undoes the wrapping and the escaping of an output.
func inOneLine(text string) string {
	text = strings.NewReplacer("\u00a0", " ", `\`, "").Replace(html.UnescapeString(text))
	return strings.Join(strings.Fields(text), " ")
}

// reportsOf writes the reports of a stored run again, and returns each in one line. Of the page, it returns the header.
func reportsOf(t *testing.T, dir string) map[string]string {
	t.Helper()
	folder, err := rundir.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	run, err := reports.Read(folder)
	var terminal strings.Builder
	options := reports.TextOptions{Folder: dir}
	if err := errors.Join(err, reports.Render(folder), reports.Text(&terminal, run.Results, run.History, options)); err != nil {
		t.Fatal(err)
	}
	all := map[string]string{"terminal": inOneLine(terminal.String())}
	for _, name := range []string{rundir.IndexFile, rundir.JUnitFile, rundir.SummaryFile} {
		content, err := folder.Read(name)
		if err != nil {
			t.Fatal(err)
		}
		header, _, _ := strings.Cut(string(content), "</header>")
		all[name] = inOneLine(header)
	}
	return all
}

func requireInEach(t *testing.T, outputs map[string]string, texts ...string) {
	t.Helper()
	for name, output := range outputs {
		for _, text := range texts {
			if !strings.Contains(output, text) {
				t.Errorf("%s lacks %q", name, text)
			}
		}
	}
}

// The archive has failures of the suites, which the release 0.7.0 recorded with regressions of the real servers. Of a
// workload that only suffers from the bug, it keeps the results.
func TestStoredFailuresBeginWithTheirCause(t *testing.T) {
	t.Parallel()
	dir := unpacked(t, "failures.zip")
	for name, want := range map[string][]string{
		// After a snapshot, a key belongs to its former leases again.
		"lease-after-snapshot": {
			"dropped an entry before it had expired", "5.226 s", "the old value -1 would end now", "n2 replaces its data by a snapshot",
			"n2 (leader) answers a read of k0: nothing", "first disagree at 5.423 s", "with version 671", "43 version conflicts",
		},
		// After a compaction, a put gets too low a version.
		"version-after-compaction": {"n2 finishes a compaction", "at revision 1068 as version 2", "1 digest mismatch, first at"},
		// A server forgets the sessions that were opened while it was away, and expires them when it leads.
		"session-in-catch-up": {
			"ended a session before its timeout", "n1 is cut off", "open-session s29", "n1 begins to get a DIFF",
			"n1 becomes the leader", "after the zxid 0x300000001", "n1 leads then",
		},
		// A restart drops a key whose expiry in the rewritten log has passed.
		"expiry-in-rewritten-log": {"11.254 s", "the old value 3 would end now", "n1 finishes a rewrite of its AOF", "loses power"},
		// A write invalidates only the first WATCH of a key.
		"second-watcher": {"cas 234 → 239 (transaction)", "replaced the same value", "No fault was active during these operations."},
		// Two writes get the same version. The history does not show that, but the lag of a follower is no explanation.
		"repeated-version": {"This is a bug.", "n1, n2 and n3 first log that the tree is not what the leader expected", "(multi)"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			outputs := reportsOf(t, filepath.Join(dir, name))
			requireInEach(t, outputs, want...)
			for output, text := range outputs {
				if strings.Contains(text, "documented behaviour") {
					t.Errorf("%s calls it documented", output)
				}
			}
			checkReport(t, filepath.Join(dir, name))
		})
	}
}

const twoWorkloads = `name: story
promises:
  - {name: locks, text: A lock has one holder., workloads: [lock]}
  - {name: registers, text: Reads are fresh., workloads: [register]}
runs:
  - name: both
    tests: {registers: [partition], locks: [partition]}
    on: sim
    seed: 3
    time: 6s
    rate: 200
    workload: lock,register
    nemesis: partition:leader
    interval: 2s
    opts: {vary: false}
`

func TestASuiteTellsOneStoryAndItsCause(t *testing.T) {
	t.Parallel()
	lab := testlab.Lab()
	lab.Folder, lab.Shrinking.Limit = t.TempDir(), time.Hour
	s, err := suites.Read(strings.NewReader(twoWorkloads), "s.yaml")
	if err == nil {
		s, err = s.With(suites.Release{Bug: "stale-read"})
	}
	if err != nil {
		t.Fatal(err)
	}
	journal, err := suites.NewJournal(lab.Folder, s, 1, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	before, errBefore := journal.Execute(t.Context(), suites.Options{Run: lab.Run})
	failed := filepath.Join(before.Cases[0].Failure.Folder, rundir.ResultsFile)
	verdict, errVerdict := os.ReadFile(failed)
	m, err := journal.Examine(t.Context(), lab, before)
	var text, markdown, junit, page strings.Builder
	err = errors.Join(errBefore, errVerdict, err, journal.Close(),
		m.WriteText(&text), m.WriteMarkdown(&markdown), suites.WriteJUnit(&junit, m), m.WriteHTML(&page))
	if err != nil {
		t.Fatal(err)
	}
	if after, _ := os.ReadFile(failed); string(after) != string(verdict) || m.Conclusion() != before.Conclusion() {
		t.Error("the experiments have changed the result")
	}
	outputs := map[string]string{}
	for name, b := range map[string]*strings.Builder{"text": &text, "markdown": &markdown, "junit": &junit, "page": &page} {
		outputs[name] = inOneLine(b.String())
	}
	requireInEach(t, outputs, `It breaks the promise "registers", which says: “Reads are fresh.”`)
	for name, output := range reportsOf(t, m.Cases[0].Failure.Folder) {
		outputs["the run's "+name] = output
	}
	requireInEach(t, outputs, m.Cases[0].Failure.Story[0].Text, "Violated rule",
		"The store with the bug stale-read shows this in 3 of 3 runs, and the store without it in 0 of ",
		"It does not need the workload lock", "faultline run --system raft --workload register ")
	link := `<td class="invalid" data-column="partition"><a href="#report-1" rel="noreferrer">FAIL</a></td>`
	report := `<li id="report-1" data-page="../` + filepath.Base(m.Cases[0].Failure.Folder) + `/index.html">`
	if !strings.Contains(page.String(), link) || !strings.Contains(page.String(), report) {
		t.Errorf("no cell of the table links the report:\n%s", text.String())
	}
}

func TestCacheAsideHasItsOwnStory(t *testing.T) {
	t.Parallel()
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	test := faultline.Test{On: "sim", Seed: 1, Workload: "cache-aside", Nemesis: "none"}
	test.Options = map[string]string{"vary": "false", "strategy": "write-through"}
	run, err := lab.Run(t.Context(), test)
	if err != nil {
		t.Fatal(err)
	}
	outputs := reportsOf(t, run.Folder)
	requireInEach(t, outputs, "with the strategy write-through left an old value in the cache",
		"writes of 49 and 50 overlapped.", "reads k1 directly from the store, and gets 50", "--opt strategy=lease")
	page := map[string]string{"the page": outputs[rundir.IndexFile]}
	requireInEach(t, page, "<b>client 1</b>", "<b>client 9</b>", "<b>cache</b>", "<b>store</b>", `class="pin op wrong"`)
	if strings.Contains(page["the page"], "<b>n1</b>") {
		t.Error("the picture has a lane for a node")
	}
}
