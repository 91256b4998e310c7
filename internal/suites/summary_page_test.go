package suites

import (
	"compress/flate"
	"encoding/base64"
	"html"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

func pageText(t *testing.T, m Summary) string {
	t.Helper()
	var page strings.Builder
	if err := m.WriteHTML(&page); err != nil {
		t.Fatal(err)
	}
	return page.String()
}

// heldReports unpacks the reports that a page holds, by their ids.
func heldReports(t *testing.T, page string) map[string]string {
	t.Helper()
	held := map[string]string{}
	for _, m := range regexp.MustCompile(`<li id="(report-\d+)".*<data hidden>(.*)</data>`).FindAllStringSubmatch(page, -1) {
		packed := base64.NewDecoder(base64.StdEncoding, strings.NewReader(html.UnescapeString(m[2])))
		report, err := io.ReadAll(flate.NewReader(packed))
		if err != nil {
			t.Fatal(err)
		}
		held[m[1]] = string(report)
	}
	return held
}

// checkLinks fails if a link leads neither to a public page, nor to a place in the page or in one of its reports.
func checkLinks(t *testing.T, page string, held map[string]string) {
	t.Helper()
	for _, m := range regexp.MustCompile(`<a [^>]*href="([^"]*)"`).FindAllStringSubmatch(page, -1) {
		fragment, isInside := strings.CutPrefix(m[1], "#")
		id, anchor, _ := strings.Cut(fragment, "/")
		exists := strings.Contains(page, ` id="`+id+`"`) && (anchor == "" || strings.Contains(held[id], ` id="`+anchor+`"`))
		if !strings.HasPrefix(m[1], "https://") && (!isInside || !exists) {
			t.Errorf("the link %q leaves the file, or leads nowhere", m[1])
		}
	}
}

func TestNoLinkLeavesThePage(t *testing.T) {
	t.Parallel()
	const cases = `
defaults: {on: sim, nemesis: "partition:leader", time: 8s, rate: 100, opts: {vary: false}, workload: WORKLOADS}
runs: [{name: correct}, {name: local, opts: {reads: local}}]`
	for name, c := range map[string]struct {
		head, workloads, first string
		reports                int
	}{
		"list":       {"", "register", `aria-label="Failures"`, 2},
		"grid":       {"", "[register, cache]", `id="grid"`, 6},
		"comparison": {"compare: true", "register", `class="`, 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, lab := read(t, "name: s\n"+c.head+strings.Replace(cases, "WORKLOADS", c.workloads, 1)), testlab.Lab()
			lab.Folder = t.TempDir()
			page := pageText(t, Sum(s, Execute(t.Context(), s, Options{Run: lab.Run, Seed: 1, Now: time.Now})))
			held := heldReports(t, page)
			if _, first, _ := strings.Cut(page, "<section "); len(held) != c.reports || !strings.HasPrefix(first, c.first) {
				t.Errorf("the page holds %d reports, want %d; its first section is %.40s", len(held), c.reports, first)
			}
			for _, part := range []string{"story", "evidence", "drawings"} {
				if !strings.Contains(held["report-1"], ` id="`+part+`"`) {
					t.Errorf("the report of the failure lacks its %s", part)
				}
			}
			if !strings.Contains(page, `href="#report-1/porcupine"`) {
				t.Error("the page does not link the drawing")
			}
			checkLinks(t, page, held)
			for _, report := range held {
				checkLinks(t, report, nil)
			}
		})
	}
}

func TestTheHeadOfAColumnRecommendsNoRowThatWasOnlyLucky(t *testing.T) {
	t.Parallel()
	s := read(t, `name: s
defaults: {on: sim, nodes: 1, nemesis: none, time: 2s, rate: 200, opts: {vary: false}, workload: [register, cache], expect: documented}
runs: [{name: strict}, {name: local, opts: {reads: local}}]`)
	lab := testlab.Lab()
	lab.Folder = t.TempDir()
	p := Sum(s, Execute(t.Context(), s, Options{Run: lab.Run, Seed: 1, Now: time.Now})).gridPage()
	if p.Flawless[0] != "raft, strict" || p.Lucky[0] != "raft, local" {
		t.Errorf("flawless are %q, and lucky %q", p.Flawless, p.Lucky)
	}
}

func TestFailuresComeFirstButLeaveRoomForEachCase(t *testing.T) {
	t.Parallel()
	s := read(t, "{name: s, defaults: {repeat: 2}, runs: [{name: good}, {name: bad}]}")
	m := Sum(s, []Outcome{
		{Case: 0, State: Expected, Folder: "good 1"},
		{Case: 0, State: Expected, Folder: "good 2"},
		{Case: 1, State: Unexpected, Folder: "bad 1"},
		{Case: 1, State: Unexpected, Folder: "bad 2", Tries: []Try{{Folder: "attempt"}}},
	})
	var got []string
	for _, e := range m.enclosures() {
		got = append(got, e.Folder)
	}
	if want := []string{"bad 1", "good 1", "bad 2", "good 2", "attempt"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
