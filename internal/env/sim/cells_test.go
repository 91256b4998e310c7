package sim_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"math/bits"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/raft"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/env/sim"
	"github.com/faultline-dev/faultline/internal/run/job/planted"
	"github.com/faultline-dev/faultline/internal/suites"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	allfaults "github.com/faultline-dev/faultline/nemesis/all"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
	allworkloads "github.com/faultline-dev/faultline/workloads/all"
)

// TestEachCellAgreesWithTheSimulator draws suites, and holds what their tables say against what really happened.
// FAULTLINE_CELLS=1..2000 chooses other seeds.
func TestEachCellAgreesWithTheSimulator(t *testing.T) {
	scope.Slow(t)
	first, last := uint64(1), uint64(120)
	if from, to, given := strings.Cut(os.Getenv("FAULTLINE_CELLS"), ".."); given {
		first, _ = strconv.ParseUint(from, 10, 64)
		last, _ = strconv.ParseUint(to, 10, 64)
	}
	compared := map[string]int{}
	for seed := first; seed <= last; seed++ {
		e := perform(t, draw(seed))
		e.compared = compared
		e.promise()
		e.knownBug()
		e.faults()
		e.ways()
		e.outage()
		e.exception()
		e.lockCells()
		e.cacheCells()
		e.name()
		if err := os.RemoveAll(e.runs); err != nil {
			t.Fatal(err)
		}
	}
	t.Log(compared)
	for rule, count := range compared {
		if count == 0 && last-first >= 100 {
			t.Errorf("no run had the premise of the rule %q", rule)
		}
	}
}

// An execution is a drawn suite with its outputs and its truth.
type execution struct {
	drawn
	truth

	t        *testing.T
	runs     string
	results  rundir.Results
	markdown string
	// cells are those of the table of promises, and of that of locks or caches, by the heading of their column.
	cells    map[string]string
	compared map[string]int
}

func perform(t *testing.T, d drawn) *execution {
	t.Helper()
	e := &execution{drawn: d, t: t, runs: t.TempDir(), cells: map[string]string{}}
	lab := e.lab()
	s, err := suites.Read(strings.NewReader(d.suite()), "drawn.yaml")
	if err != nil {
		t.Fatal(d.suite(), err)
	}
	if changed, err := suites.WithOptions(lab, []suites.Suite{s}, d.users); err == nil { // it may decline an option
		s = changed[0]
	}
	outcomes := suites.Execute(t.Context(), s, suites.Options{Run: lab.Run, Now: time.Now})
	folder, err := rundir.Open(outcomes[0].Folder)
	if err != nil || outcomes[0].Error != "" {
		t.Fatal(d.suite(), err, outcomes[0].Error)
	}
	e.read(folder)
	var text strings.Builder
	if err := suites.Sum(s, outcomes).WriteMarkdown(&text); err != nil {
		t.Fatal(err)
	}
	e.markdown = text.String()
	_, table, _ := strings.Cut(e.markdown, "| result | promise |")
	if lines := strings.Split("| result | promise |"+table, "\n"); len(lines) > 2 {
		e.addCells(strings.Split(lines[0], "|"), strings.Split(lines[2], "|"))
	}
	group := reports.Group{Name: "raft", Runs: []rundir.Results{e.results}, Folders: []string{folder.Path}}
	comparison := reports.Compare([]reports.Group{group})
	var compared strings.Builder
	if err := comparison.Document().WriteMarkdown(&compared); err != nil {
		t.Fatal(err)
	}
	lines := strings.Split(strings.ReplaceAll(compared.String(), `\`, ""), "\n")
	if rule := slices.IndexFunc(lines, func(line string) bool { return strings.HasPrefix(line, "|---") }); comparison.Answer != nil {
		e.addCells(strings.Split(lines[rule-1], "|"), strings.Split(lines[rule+1], "|"))
	}
	for _, row := range comparison.Situations {
		maps.Copy(e.cells, row.Cells)
	}
	return e
}

// drawnBug is the reference of a planted bug that the store's catalogue lists.
const drawnBug = "DRAWN1"

func (e *execution) lab() faultline.Lab {
	observed := sim.Environment()
	create := observed.New
	observed.New = func(ctx context.Context, s clients.Setup) (cluster.Cluster, error) {
		world, err := create(ctx, s)
		if err == nil {
			world.(*sim.World).Observe(tick, func(truth sim.Truth) { e.moments = append(e.moments, moment(truth)) })
		}
		return world, err
	}
	bugs := slices.DeleteFunc(planted.Bugs(), func(b clients.Bug) bool { return b.System != "raft" })
	store := raft.System(bugs)
	if e.knowsBug {
		planted := bugs[slices.IndexFunc(bugs, func(b clients.Bug) bool { return b.Name == e.bug })]
		store.Guide.Risks = []clients.Risk{{Reference: drawnBug, Anomalies: planted.Expects, Text: planted.Doc}}
	}
	return faultline.Lab{
		Systems: []clients.System{store}, Workloads: allworkloads.All(), Faults: allfaults.All(),
		Environments: []clients.Environment{observed}, Folder: e.runs,
	}
}

func (e *execution) read(folder *rundir.Folder) {
	test, errTest := folder.Test()
	results, errResults := folder.Results()
	h, err := folder.History()
	if errTest != nil || errResults != nil || err != nil {
		e.t.Fatal(errTest, errResults, err)
	}
	e.results, e.History = results, h
	for i := range e.moments {
		e.moments[i].At -= *test.LogOrigin
	}
}

func (e *execution) addCells(headings, cells []string) {
	for i, heading := range headings {
		e.cells[strings.TrimSpace(heading)] = strings.Trim(cells[i], " *")
	}
}

// rule fails the test if its premise holds, and its conclusion does not.
func (e *execution) rule(name string, premise bool, conclusion func() bool) {
	e.compared[name] += 0
	if !premise {
		return
	}
	e.compared[name]++
	if !conclusion() {
		e.t.Errorf("seed %d breaks the rule %q: %v, %q, with %v\n%s", e.seed, name, e.results.Verdict, e.cells, e.users, e.suite())
	}
}

func (e *execution) readsLocally() bool { return e.results.Settings["reads"] == "local" }

func (e *execution) isStrict() bool { return e.own["level"] == "" }

// isCorrect reports whether the store must keep its promise. A paused client can outlive its lease.
func (e *execution) isCorrect() bool {
	return e.bug == "" && !e.readsLocally() && (e.workload != "lock" || !e.has("pause:clients"))
}

func (e *execution) passes() bool { return strings.Contains(e.cells["result"], "PASS") }

func (e *execution) promise() {
	e.rule("a promise that passes was kept", e.passes(), func() bool {
		hasStaleRead := e.workload == "register" && e.isStrict() && e.stale("write") != nil
		return len(e.results.Anomalies) == 0 && !hasStaleRead
	})
	e.rule("a run that has lost an update is invalid", e.isStrict() && e.hasLostUpdate(), func() bool {
		return e.results.Verdict == checker.Invalid && !e.passes()
	})
	e.rule("a correct store loses an update only as documented", e.bug == "" && e.hasLostUpdate(), func() bool {
		isBug := func(c rundir.ClassCount) bool { return c.Anomaly == locks.LostUpdate && c.Class != anomaly.Documented }
		return !slices.ContainsFunc(e.results.Classes, isBug) && (e.isStrict() || e.results.Totals[locks.LostUpdate].Count == 0)
	})
	for _, name := range way.All() {
		e.rule("the table has the ways of a passing run", e.cells["result"] != "", func() bool {
			return strings.HasPrefix(e.cells[name], "yes") == (e.passes() && e.isGreen(name))
		})
	}
	e.rule("a correct store keeps its promise", e.isCorrect() && e.results.Totals["outage"].Count == 0, func() bool {
		return !strings.Contains(e.cells["result"], "FAIL")
	})
}

func (e *execution) knownBug() {
	isKnown := func(c rundir.ClassCount) bool { return c.Class == anomaly.KnownBug }
	e.rule("nothing passes beside a known bug", slices.ContainsFunc(e.results.Classes, isKnown), func() bool {
		return !strings.Contains(e.markdown, "PASS") && !strings.Contains(e.markdown, "1 of 1 case passed")
	})
	headline, _, _ := strings.Cut(e.markdown, "\n")
	e.rule("the headline names a known bug", strings.Contains(headline, " KNOWN"), func() bool {
		return strings.Contains(headline, drawnBug) && strings.Contains(e.cells["result"], " KNOWN")
	})
}

func (e *execution) faults() {
	e.rule("a delay that has ended counts as reverted", e.has("delay") && !e.at(history.Forever).isShaped(), func() bool {
		return !slices.ContainsFunc(e.results.Faults, func(f rundir.Fault) bool { return f.Fault == "delay" && f.Bit && !f.Healed })
	})
}

// isGreen reports whether a cell is green, or would be if the case had passed.
func (e *execution) isGreen(name string) bool {
	return slices.ContainsFunc(e.results.Ways, func(w way.Tested) bool { return w.Way == name })
}

// answeredBy reports whether a node can have answered a read from its own copy.
func (e *execution) answeredBy(read, node int) bool {
	if e.readsLocally() {
		return e.asked(read) == node
	}
	return e.sometime(e.Invoke(read), e.Done(read), func(m moment) bool { return m.Nodes[node].Leads })
}

// someSight reports whether a node has answered a read with a value that has gone through something there.
func (e *execution) someSight(through func(write, read, node int) bool) bool {
	return slices.ContainsFunc(e.sights(), func(s sight) bool {
		for node := range e.nodes {
			if e.answeredBy(s.read, node) && through(s.write, s.read, node) {
				return true
			}
		}
		return false
	})
}

func (e *execution) ways() {
	someRequest := func(is func(op int) bool) bool {
		return slices.ContainsFunc(e.ops("read", "write", "cas", "get", "set", "delete", "acquire", "update", "release"), is)
	}
	e.rule("a partition has cut off a node that got a request", e.isGreen(way.Partition), func() bool {
		return someRequest(func(op int) bool {
			return e.sometime(e.Invoke(op), e.Invoke(op), func(m moment) bool { return m.isBehind(e.asked(op)) })
		})
	})
	wasIsolated := !e.has("clients") && someRequest(func(op int) bool {
		return e.always(e.Invoke(op)-margin, e.Invoke(op)+margin, func(m moment) bool { return m.isIsolated(e.asked(op)) })
	})
	e.rule("a request at an isolated node counts", wasIsolated, func() bool { return e.isGreen(way.Partition) })
	if e.workload != "lock" {
		e.waysOfValues()
	}
}

func (e *execution) waysOfValues() {
	elected := func(write, read, node int) bool {
		before, after := e.at(e.Done(write)).Nodes[node], e.at(e.Invoke(read) + tick).Nodes[node]
		wins := func(m moment) bool { return m.Nodes[node].Leads && (m.Nodes[node].Term > before.Term || !before.Leads) }
		return after.Starts > 0 && e.sometime(e.Done(write), e.Invoke(read), wins)
	}
	missed := func(write, _, node int) bool {
		return e.sometime(e.Invoke(write), e.Done(write), func(m moment) bool { return m.isAway(node) })
	}
	restarted := func(write, read, node int) bool {
		last := e.at(e.Done(read) + tick).Nodes[node].Starts
		hadIt := func(m moment) bool { return m.Nodes[node].Starts < last && !m.isAway(node) }
		return e.sometime(e.Invoke(write), e.Invoke(read), hadIt)
	}
	e.rule("a new leader has returned an older value", e.isGreen(way.Election), func() bool { return e.someSight(elected) })
	e.rule("a node has returned a value that it had missed", e.isGreen(way.Log), func() bool { return e.someSight(missed) })
	e.rule("a node has returned a value from its files", e.isGreen(way.Restart), func() bool { return e.someSight(restarted) })
	if e.workload != "register" {
		return
	}
	clearlyElected := e.someSight(func(write, read, node int) bool {
		leads := func(m moment) bool { return m.leader() == node }
		follows := func(m moment) bool { return !m.Nodes[node].Leads }
		return e.always(e.Invoke(read)-margin, e.Done(read), leads) && e.always(e.Done(write), e.Done(write)+margin, follows)
	})
	hasFault := slices.ContainsFunc(e.results.Faults, func(f rundir.Fault) bool { return f.Bit })
	e.rule("a read at a new leader counts", clearlyElected && hasFault, func() bool { return e.isGreen(way.Election) })
}

func (e *execution) checkOf(name string) (_ rundir.Check, found bool) {
	i := slices.IndexFunc(e.results.Checks, func(c rundir.Check) bool { return c.Checker == name })
	if i < 0 {
		return rundir.Check{}, false
	}
	return e.results.Checks[i], true
}

func (e *execution) outage() {
	check, isLimited := e.checkOf("outage")
	writes := e.ops("write", "cas", "set", "delete", "acquire", "release")
	// A node runs between its restarts, but may rightly serve nobody. Clients that wait for a lock may not try to write.
	isPlain := !e.has("restart") && e.own["acquire"] == ""
	exceedsLimit := func(during func(moment) bool) bool {
		for set := range 1 << e.nodes {
			stalls := func(m moment) bool { return during(m) && m.isWhole(set) && !m.takesWrites() && !e.hasJustRestarted(m) }
			isMajority := 2*bits.OnesCount(uint(set)) > e.nodes
			if isMajority && e.longest(0, e.Invoke(slices.Max(writes)), stalls) > e.limit+margin {
				return true
			}
		}
		return false
	}
	e.rule("a limit that is met was met", isLimited && check.Verdict == checker.Valid && isPlain, func() bool {
		return !exceedsLimit(func(moment) bool { return true })
	})
	e.rule("a harmless fault hides no outage", isLimited && isPlain && exceedsLimit(moment.isShaped), func() bool {
		return e.results.Verdict != checker.Valid
	})
	e.rule("writes were impossible in an outage", isLimited && check.Verdict == checker.Invalid && e.bug == "", func() bool {
		worst, isCalm := e.results.Outages.Worst(), func(m moment) bool { return m.isWhole(1<<e.nodes-1) && m.takesWrites() }
		return !e.always(worst.From, worst.To, isCalm)
	})
	isQuick := e.users["election-ticks"] == "" && e.limit > time.Second
	e.rule("a run without faults meets its limit", isLimited && e.steps == nil && e.bug == "" && isQuick, func() bool {
		return check.Verdict == checker.Valid
	})
}

func (e *execution) exception() {
	const logLag = time.Second // an election counts from this long before its line in the log
	isEarly := func(read int) bool { return e.Done(read) < e.firstUpset()-logLag-margin }
	isUnexplained := !e.isStrict() && slices.ContainsFunc(e.stale("write"), isEarly)
	e.rule("only a fail-over explains a stale read", isUnexplained, func() bool { return e.results.Verdict == checker.Invalid })
}

func (e *execution) lockCells() {
	check, isLock := e.checkOf("lock")
	var detail locks.Detail
	_ = json.Unmarshal(check.Detail, &detail) // other workloads have none
	cell := e.cells["leader cut off"]
	isOutvoted := func(m moment) bool {
		for i, n := range m.Nodes {
			if n.Leads && n.Runs && !m.hasMajority(i) && slices.ContainsFunc(m.Nodes, func(n sim.NodeTruth) bool { return slices.Contains(n.Deaf, true) }) {
				return true
			}
		}
		return false
	}
	e.rule("a safe lock had one holder while its leader was cut off", isLock && cell == "safe", func() bool {
		overlaps := func(o locks.Overlap) bool { return e.sometime(o.Start, o.Start, isOutvoted) }
		return e.sometime(0, history.Forever, isOutvoted) && !slices.ContainsFunc(detail.Overlaps, overlaps)
	})
	isSafe := func(column string) bool { return strings.HasPrefix(e.cells[column], "safe") }
	e.rule("a lost server was down", isSafe("one server lost") || strings.HasPrefix(e.cells["works without that server"], "yes"), func() bool {
		return e.sometime(0, history.Forever, func(m moment) bool {
			return slices.ContainsFunc(m.Nodes, func(n sim.NodeTruth) bool { return !n.Runs })
		})
	})
	e.rule("a lock is safe in a crash only after one", isSafe("crash") || isSafe("one server restarts"), func() bool {
		return e.sometime(0, history.Forever, func(m moment) bool {
			return slices.ContainsFunc(m.Nodes, func(n sim.NodeTruth) bool { return n.Starts > 1 })
		})
	})
	e.rule("a correct lock has one holder", isLock && e.isCorrect(), func() bool {
		row := fmt.Sprint(e.cells)
		return !strings.Contains(row, "two holders") && !strings.Contains(row, ":lost update")
	})
	e.rule("a leader that was cut off counts", isLock && e.wasWantedOnBothSides(), func() bool { return cell != "not tested" })
}

// wasWantedOnBothSides reports whether an isolated leader was asked for a lock, and another node then granted one.
func (e *execution) wasWantedOnBothSides() bool {
	acquires := e.ops("acquire")
	return slices.ContainsFunc(acquires, func(op int) bool {
		leader := e.asked(op)
		isIsolated := func(m moment) bool { return m.isIsolated(leader) && m.Nodes[leader].Deaf[(leader+1)%e.nodes] }
		isMute := func(m moment) bool { return isIsolated(m) && m.Nodes[(leader+1)%e.nodes].Deaf[leader] }
		grants := func(other int) bool {
			isLater := e.Type(other) == history.OK && e.Invoke(other) > e.Invoke(op) && e.asked(other) != leader
			return isLater && e.always(e.Invoke(op)-tick, e.Done(other)+margin, isMute)
		}
		return e.at(e.Invoke(op)).leader() == leader && slices.ContainsFunc(acquires, grants)
	})
}

func (e *execution) cacheCells() {
	const returning, staying, stale = "deleted entries that return", "entries that stay stale", "stale reads"
	e.rule("no deleted entry has returned", e.cells[returning] == "no" && !e.readsLocally() && e.bug != "follower-read", func() bool {
		return e.stale("delete") == nil
	})
	e.rule("an entry that does not stay stale has met a fault", e.cells[staying] == "no", func() bool {
		return e.sometime(0, history.Forever, func(m moment) bool {
			hasRestarted := slices.ContainsFunc(m.Nodes, func(n sim.NodeTruth) bool { return n.Starts > 1 })
			for node := range m.Nodes {
				if m.isAway(node) {
					return true
				}
			}
			return hasRestarted
		})
	})
	e.rule("a cache without stale reads had none", e.workload == "cache" && e.cells[stale] == "no", func() bool {
		return e.stale("set", "delete") == nil
	})
	e.rule("fresh reads have met a node that could lag", e.workload == "cache" && e.cells[stale] == "no", func() bool {
		return e.has("restart") || slices.ContainsFunc(e.ops("get"), func(op int) bool {
			mayLag := func(m moment) bool { return m.isAway(e.asked(op)) || m.Nodes[e.asked(op)].Shaped }
			return e.sometime(e.Invoke(op)-time.Second-margin, e.Invoke(op), mayLag)
		})
	})
	for _, column := range []string{"leader cut off", "one server lost", "one server restarts", "all servers restart"} {
		e.rule("a safe cache had no stale read", e.workload == "cache" && strings.HasPrefix(e.cells[column], "safe"), func() bool {
			return e.cells[returning] != "yes" && e.cells[staying] != "yes" && (e.readsLocally() || e.stale("set", "delete") == nil)
		})
	}
	e.rule("a correct cache is not red", e.workload == "cache" && e.isCorrect(), func() bool {
		return !strings.Contains(e.cells[returning]+e.cells[staying]+e.cells[stale], "yes")
	})
}

func (e *execution) name() {
	ran := e.results.Settings["reads"]
	e.rule("a row's name has the mode that ran", e.compares && e.own["reads"] != "" && e.users["reads"] != "", func() bool {
		return ran == e.own["reads"] || strings.Contains(e.markdown, "with reads="+ran)
	})
}
