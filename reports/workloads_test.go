package reports

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/tests/synthetic"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// outputsOf returns all reports of a run by their names.
func outputsOf(t *testing.T, f *rundir.Folder) map[string]string {
	t.Helper()
	s, err := Read(f)
	var brief, verbose strings.Builder
	err = errors.Join(err, RenderSource(f, s),
		WriteText(&brief, s, TextOptions{Width: 200, Brief: true}), WriteText(&verbose, s, TextOptions{}))
	all := map[string]string{"brief": brief.String(), "verbose": verbose.String()}
	for _, name := range []string{rundir.IndexFile, rundir.SummaryFile, rundir.JUnitFile} {
		text, unread := f.Read(name)
		all[name], err = string(text), errors.Join(err, unread)
	}
	if err != nil {
		t.Fatal(err)
	}
	return all
}

func TestEachOutputShowsAllWorkloads(t *testing.T) {
	t.Parallel()
	f := synthetic.ThreeWorkloads(t)
	whole, err := f.Results()
	if err != nil {
		t.Fatal(err)
	}
	outputs := outputsOf(t, f)
	for name, wants := range map[string][]string{
		"brief":            {"what happened", "calm   VALID", "stale  INVALID"},
		"verbose":          {"Stale read on stock in stale", " in lossy\n", "checks of calm", "Settings: calm:ttl=1s\n", "consistency of stale"},
		rundir.SummaryFile: {"| calm | 🟢 VALID |", " in stale\n", " in lossy\n", "<summary>Checks of calm"},
		rundir.JUnitFile:   {`name="linear" classname="faultline.raft.calm"`, `name="linear" classname="faultline.raft.stale"`},
		rundir.IndexFile:   {`id="workload-calm"`, "Workload lossy</h3>", "Workload stale</h3>", "in lossy</a>", "in stale</a>"},
	} {
		for _, want := range append(wants, whole.Porcupine.String()) {
			if !strings.Contains(outputs[name], want) {
				t.Errorf("%s lacks %q", name, want)
			}
		}
	}
	if n := strings.Count(outputs[rundir.IndexFile], `class="columns"`); n != 3 {
		t.Errorf("the page has the operations of %d workloads", n)
	}
}

func TestAPageLinksOnlyToItself(t *testing.T) {
	t.Parallel()
	link, event := regexp.MustCompile(` href="([^"]*)"`), regexp.MustCompile(`^#([a-z]+-)?op-\d+$`)
	for name, f := range map[string]*rundir.Folder{"one": synthetic.Folder(t, 200, synthetic.StaleRead), "three": synthetic.ThreeWorkloads(t)} {
		page := outputsOf(t, f)[rundir.IndexFile]
		for _, m := range link.FindAllStringSubmatch(page, -1) {
			id, isAnchor := strings.CutPrefix(m[1], "#")
			exists := isAnchor && strings.Count(page, ` id="`+id+`"`) == 1
			if !exists && !event.MatchString(m[1]) && m[1] != "data:," { // the script finds an event
				t.Errorf("%s: the link to %s has no target, or several", name, m[1])
			}
		}
	}
}

func TestAWorkloadWithoutItsFolderKeepsItsAnomalies(t *testing.T) {
	t.Parallel()
	f := synthetic.ThreeWorkloads(t)
	if err := os.RemoveAll(filepath.Join(f.Path, rundir.WorkloadDir("stale"))); err != nil {
		t.Fatal(err)
	}
	for name, text := range outputsOf(t, f) {
		if name != "brief" && !strings.Contains(text, "the value 9018 had replaced it") {
			t.Errorf("%s lacks the stale read", name)
		}
	}
}

func TestAPanicOfAServerIsShownOnce(t *testing.T) {
	t.Parallel()
	r := rundir.Results{System: "raft", Workload: "a,b", Verdict: checker.Invalid}
	for _, name := range []string{"a", "b"} {
		r.Workloads = append(r.Workloads, rundir.WorkloadResult{Workload: name, Verdict: checker.Invalid})
		r.Anomalies = append(r.Anomalies, rundir.Anomaly{Anomaly: checker.Anomaly{Name: "panic", Explain: "n1 panics."}, Workload: name})
	}
	p := newPage(Source{Results: r})
	if shown := slices.Concat(p.Workloads[0].Anomalies, p.Workloads[1].Anomalies); len(shown) != 1 {
		t.Errorf("the page has %d anomalies", len(shown))
	}
}
