package endtoend_test

import (
	"cmp"
	"html"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/guarantee"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

var (
	tags         = regexp.MustCompile(`(?s)<script.*?</script>|<style.*?</style>|<[^>]*>`)
	namedNodes   = regexp.MustCompile(`stale data on (n\d)(?: and (n\d))?\.`)
	namedKeys    = regexp.MustCompile(` on ([\d,]+) of ([\d,]+) keys`)
	lostInTable  = regexp.MustCompile(`Lost writes\s+([\d,]+)\s`)
	anyNodeNamed = regexp.MustCompile(`\bn\d\b`)
)

func number(text string) int {
	n, _ := strconv.Atoi(strings.ReplaceAll(text, ",", "")) // the patterns have only digits and commas
	return n
}

// shownRun returns a stored run, and the text of its page.
func shownRun(t *testing.T, dir string) (reports.Source, string) {
	t.Helper()
	folder, err := rundir.Open(dir)
	if err != nil {
		t.Fatal(err)
	}
	run, err := reports.Read(folder)
	var page strings.Builder
	if err = cmp.Or(err, reports.WriteHTML(&page, run)); err != nil {
		t.Fatal(err)
	}
	return run, strings.ReplaceAll(html.UnescapeString(tags.ReplaceAllString(page.String(), " ")), "\u00a0", " ")
}

// figuresOf returns the numbers that stand before a kind of anomaly in a text, each after a prefix.
func figuresOf(text, prefix string, kind anomaly.Kind) (all []int) {
	pattern := prefix + `([\d,]*\d) (?:` + regexp.QuoteMeta(kind.Many) + `|` + regexp.QuoteMeta(kind.One) + `)`
	for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(text, -1) {
		all = append(all, number(m[1]))
	}
	return all
}

// checkFigures compares the headline, the page and the suite's row of each workload in a run with its history.
func checkFigures(t *testing.T, dir string) {
	t.Helper()
	run, page := shownRun(t, dir)
	sentence := reports.Sentence(run.Results)
	if len(run.Results.Workloads) > 0 {
		var nodes []string
		for _, w := range run.Results.Workloads {
			own := filepath.Join(dir, rundir.WorkloadDir(w.Workload))
			checkFigures(t, own)
			nodes = slices.AppendSeq(nodes, maps.Keys(recountOf(w.Workload, readCalls(t, own)).staleAt))
		}
		for _, node := range nodes {
			if named := namedNodes.FindStringSubmatch(sentence); named != nil && !slices.Contains(named, node) {
				t.Errorf("%s has returned stale data too: %s", node, sentence)
			}
		}
		return
	}
	calls := readCalls(t, dir)
	want := recountOf(run.Results.Workload, calls)
	t.Logf("%s\n%v", sentence, want.damage)
	if run.Results.Ops.Total != want.operations {
		t.Errorf("%d operations, want %d", run.Results.Ops.Total, want.operations)
	}
	for name := range run.Results.Violations() {
		kind := anomaly.Of(name)
		shown := slices.Concat(figuresOf(sentence, "", kind), figuresOf(reports.Damage(run.Results), "", kind), figuresOf(page, "of the (?:run's )?", kind))
		if m := lostInTable.FindStringSubmatch(page); m != nil && name == "lost-write" {
			shown = append(shown, number(m[1]))
		}
		allowed, isCounted := want.damage[kind.Many]
		if !isCounted {
			allowed = span{1, max(1, want.operations*want.operations)} // one operation can have many steps or events
		}
		if len(shown) < 2 || len(slices.Compact(slices.Clone(shown))) > 1 || shown[0] < allowed.least || shown[0] > allowed.most {
			t.Errorf("the outputs have %v %s, and the history %v: %s", shown, kind.Many, allowed, sentence)
		}
	}
	for _, name := range []string{"stale-read", "lost-write", "lost-update-under-lock"} {
		kind, row := anomaly.Of(name), reports.Damage(run.Results)
		if want.damage[kind.Many].least > 0 && figuresOf(row, "", kind) == nil {
			t.Errorf("the history has %v %s, but the run only %q", want.damage[kind.Many], kind.Many, row)
		}
	}
	checkPlaces(t, run.Results, calls, want)
}

// checkPlaces compares the nodes, keys and times of a run with one workload with its history.
func checkPlaces(t *testing.T, r rundir.Results, calls []*call, want recount) {
	t.Helper()
	sentence, stale := reports.Sentence(r), r.Violations()["stale-read"]
	headline, _ := reports.Headline(r)
	for _, node := range anyNodeNamed.FindAllString(headline, -1) {
		if !slices.ContainsFunc(calls, func(c *call) bool { return c.node == node && c.outcome != "info" }) {
			t.Errorf("%s has answered nothing: %s", node, sentence)
		}
	}
	keys := namedKeys.FindStringSubmatch(sentence)
	if keys != nil && want.keys > 0 && r.Workload != "lock" && (number(keys[2]) != want.keys || number(keys[1]) > want.keys) {
		t.Errorf("the history has %d keys: %s", want.keys, sentence)
	}
	if want.staleAt == nil || stale.Count == 0 {
		return
	}
	if keys != nil && number(keys[1]) != len(want.staleKeys) {
		t.Errorf("%d keys had stale reads: %s", len(want.staleKeys), sentence)
	}
	nodes := slices.Sorted(maps.Keys(want.staleAt))
	if named := namedNodes.FindStringSubmatch(sentence); named != nil && strings.Join(named[1:], "") != strings.Join(nodes, "") {
		t.Errorf("the stale reads were at %v: %s", want.staleAt, sentence)
	}
	if stale.Nodes[""] == 0 && !maps.Equal(stale.Nodes, want.staleAt) {
		t.Errorf("the results have stale reads at %v, and the history at %v", stale.Nodes, want.staleAt)
	}
	if r.Workload == "register" && stale.First != 0 && int64(stale.First) != want.firstStale {
		t.Errorf("the first stale read is at %d ns, want %d", stale.First, want.firstStale)
	}
}

// simulated performs a test in the simulator.
func simulated(t *testing.T, test faultline.Test, seed uint64) faultline.Run {
	t.Helper()
	lab := testlab.Lab()
	lab.Folder, test.On = t.TempDir(), "sim"
	run, err := lab.Run(t.Context(), test.WithSeed(seed))
	if err != nil {
		t.Fatal(err)
	}
	return run
}

func TestFiguresComeFromAllAnomalies(t *testing.T) {
	t.Parallel()
	steady := map[string]string{"vary": "false"}
	for name, c := range map[string]struct {
		test        faultline.Test
		seed        uint64
		says, never []string
	}{
		"the examples lack the worst node": {
			faultline.Test{Workload: "register", Bug: "follower-read"},
			2,
			[]string{"raft returned stale data. ", "examples of the run's 268 stale reads"},
			[]string{"comes from n"},
		},
		"one node": {faultline.Test{Workload: "register", Bug: "stale-read", Nemesis: "partition:leader", Time: 3 * time.Second, Options: steady}, 1, []string{"stale data on n"}, nil},
		"reads before any fault": {
			faultline.Test{Workload: "register,lock,cache", Bug: "lost-delete", Nemesis: "partition", Options: steady},
			7107531414057546,
			[]string{"78 stale reads on 17 keys"},
			[]string{"seen at 10.2 s", "during partition of n1, n2, n3"},
		},
		"two classes": {
			faultline.Test{Workload: "register,lock,cache", Bug: "lock-early"},
			6,
			[]string{"Of the 34 anomalies, 32 are a bug, as expected with --bug lock-early; 2 are documented", "31 double holds in lock"},
			nil,
		},
		"a set loses writes": {
			faultline.Test{Workload: "set", Bug: "ack-before-commit", Nemesis: "partition:leader", Options: steady},
			1,
			[]string{"lost writes"},
			[]string{"lost element", "Lost element"},
		},
		"a cache loses writes": {
			faultline.Test{Workload: "cache", Bug: "ack-before-commit", Nemesis: "partition:leader", Options: steady},
			2,
			[]string{"lost write"},
			[]string{"early eviction", "Early eviction", "resurrected element"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run := simulated(t, c.test, c.seed)
			checkFigures(t, run.Folder)
			_, page := shownRun(t, run.Folder)
			for _, text := range c.says {
				if !strings.Contains(page, text) {
					t.Errorf("the page lacks %q", text)
				}
			}
			for _, text := range c.never {
				if strings.Contains(page, text) {
					t.Errorf("the page has %q", text)
				}
			}
		})
	}
}

// figureSeeds finds most bugs. TestBugs goes on until it has found each one, and then checks its figures too.
const figureSeeds = 6

func TestFiguresOfPlantedBugs(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	for _, s := range testlab.Lab().Systems {
		for _, b := range s.SelfTest.Bugs {
			t.Run(s.Name+"/"+b.Name, func(t *testing.T) {
				t.Parallel()
				lab := testlab.Lab()
				lab.Folder = t.TempDir()
				for run, err := range lab.Seeds(t.Context(), faultline.Test{System: b.System, Bug: b.Name, On: "sim"}, 1, figureSeeds) {
					if err != nil {
						t.Fatal(err)
					}
					if run.Verdict == checker.Invalid {
						checkFigures(t, run.Folder)
						return
					}
				}
				t.Skip("these seeds do not show the bug")
			})
		}
	}
}

func TestAClockJumpUnderALeaseIsDocumented(t *testing.T) {
	t.Parallel()
	test := faultline.Test{Workload: "register", Nemesis: "clock:jump,partition:leader", Options: map[string]string{"reads": "lease"}}
	run := simulated(t, test, 57)
	_, page := shownRun(t, run.Folder)
	for _, text := range []string{"This is documented behaviour", "clock:jump took effect", "--level promised"} {
		if run.Verdict != checker.Invalid || !strings.Contains(page, text) {
			t.Errorf("the page lacks %q: %s", text, reports.Sentence(run.Results))
		}
	}
	for level, want := range map[string]checker.Verdict{"promised": checker.Valid, "linearizable": checker.Invalid} {
		test.Level = level
		if run := simulated(t, test, 57); run.Verdict != want {
			t.Errorf("--level %s: %s", level, reports.Sentence(run.Results))
		}
	}
}

// Each lock of a built-in system must accept the option that the advice names.
func TestAdviceOnFencingFitsTheLock(t *testing.T) {
	t.Parallel()
	lab := testlab.Lab()
	for _, s := range lab.Systems {
		for _, o := range s.Options {
			if o.Name != "recipe" {
				continue
			}
			for _, recipe := range o.Values {
				test := faultline.Test{System: s.Name, Workload: "lock", Nemesis: "none", Options: map[string]string{"recipe": recipe}}
				if recipe == "redlock" {
					test.Options["mode"] = "independent"
				}
				if _, err := lab.Prepare(test); err != nil {
					t.Fatal(err)
				}
				test.Options["data"] = "fenced"
				_, refused := lab.Prepare(test)
				a := rundir.Anomaly{Anomaly: checker.Anomaly{Name: "double-hold"}, Class: anomaly.Documented, Cause: guarantee.LeaseEnd}
				r := rundir.Results{System: s.Name, Verdict: checker.Invalid, Settings: test.Options, Anomalies: []rundir.Anomaly{a}}
				var page strings.Builder
				if err := reports.WriteHTML(&page, reports.Source{Results: r}); err != nil {
					t.Fatal(err)
				}
				if advised := strings.Contains(page.String(), "--opt data=fenced"); advised != (refused == nil) {
					t.Errorf("%s, %s: the advice names the option: %v; with it: %v", s.Name, recipe, advised, refused)
				}
			}
		}
	}
}
