package schedules

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/schedules/operations"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/reports/verdict"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

var (
	programCount = flag.Uint64("programs", 100, "how many generated programs are compared with brute force")
	firstSeed    = flag.Uint64("first-seed", 0, "the seed of the first program")
)

// A hunt is a search in memory and in virtual time, with one switch or one fault.
type hunt struct {
	program  program
	seed     uint64
	limits   search.Limits
	options  Options
	accepted []findings.Accepted
	// deep also tries two switches, and a switch with a fault.
	deep bool
	// interrupts cancels the search when its first proof begins.
	interrupts bool
	// began, if not nil, gets the search before its first run.
	began func(*scheduleSearch)
	// proving, if not nil, is called before each proof. addLane opens one of spareLanes further lanes.
	proving    func(addLane func())
	spareLanes int
}

type answer struct {
	verdict.Conclusion

	findings []findings.Finding
	report   *Report
}

func (h hunt) run(t *testing.T) (a answer) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)))
		journal, err := search.OpenJournal(t.TempDir())
		if err != nil {
			t.Fatal(err)
		}
		core := &search.Core{Limits: h.limits, Record: &search.Record{}, Journal: journal}
		w := newWorld(h.program, h.seed)
		if err = core.Begin(h.accepted, false); err == nil {
			a.report, err = h.search(t.Context(), core, w)
		}
		if h.interrupts && errors.Is(err, context.Canceled) {
			err = nil
		}
		if err := errors.Join(err, core.End(search.End{Interrupted: h.interrupts}), journal.Close()); err != nil {
			t.Fatalf("seed %d: %v\n%v", h.seed, err, h.program)
		}
		if !reflect.DeepEqual(w.data, data{}) {
			t.Errorf("the search has left %+v in the store", w.data)
		}
		ledger, found := core.Record.Ledger("")
		a.Conclusion, a.findings = verdict.Conclude(ledger), found
	})
	return a
}

// search is Search without a cluster. Its findings have no folders.
func (h hunt) search(ctx context.Context, core *search.Core, w *world) (*Report, error) {
	ctx, interrupt := context.WithCancel(ctx)
	defer interrupt()
	h.options.Until = 24 * time.Hour
	s := newSearch(core, h.options, h.seed)
	if h.began != nil {
		h.began(s)
	}
	s.Parallel = 1 + h.spareLanes
	s.last = min(s.last, similarState)
	if h.program.feature == threeClients {
		s.last = thirdClient
	}
	if h.deep {
		s.last = boundCount - 1
	}
	var open func(*world) error
	open = func(w *world) error {
		l := &lane{}
		l.prove = func(ctx context.Context, suspect operations.Attempt) (search.Result, error) {
			if h.interrupts {
				interrupt()
			}
			var err error
			if h.proving != nil {
				h.proving(func() { err = errors.Join(err, open(newWorld(h.program, h.seed+1))) })
			}
			r, proofErr := s.proveInMemory(ctx, l, suspect)
			return r, errors.Join(err, proofErr)
		}
		err := s.startTester(ctx, l, w.target())
		s.opened <- l
		return err
	}
	if err := errors.Join(s.notePending(noSwitch), open(w)); err != nil {
		return nil, err
	}
	s.joinLanes()
	if err := s.learn(ctx); err != nil {
		return nil, err
	}
	err := s.explore(ctx)
	return s.report(0), errors.Join(err, s.closeLanes(ctx))
}

func (s *scheduleSearch) proveInMemory(ctx context.Context, l *lane, a operations.Attempt) (search.Result, error) {
	p, err := l.tester.Prove(ctx, a)
	r := s.resultOf(p)
	if p.Anomaly != "" {
		s.core.Lock()
		defer s.core.Unlock()
		s.core.Record.Observe(r.Case)
	}
	return r, err
}

// A seeded generator writes small programs, which run against a store in memory. Brute force tries each switch and each
// fault without ignoring any part of a result, and the search must reach the same verdict. The flag -programs 5000
// tries more of them. Expiries, switches back to A and the storing of runs are tested only on real stores.
func TestSearchAgreesWithBruteForce(t *testing.T) {
	scope.Slow(t)
	// The search must find what shows after three operations. It goes deeper to reach a limit.
	compareWithBruteForce(t, generate, *programCount, 3, 6)
}

// These schedules begin only from the required states, so the promised depth is lower.
func TestFeaturesAgreeWithBruteForce(t *testing.T) {
	scope.Slow(t)
	for _, f := range []feature{twoKeys, heldCommits, oldData, recovery, threeClients, bookkeeping, hiddenData, waiting, lateSuccess} {
		t.Run(string(f), func(t *testing.T) {
			needFeature, depth := 0, 1
			if f == lateSuccess {
				depth = 3
			}
			compareWithBruteForce(t, func(seed uint64) program {
				p := generateWith(f, seed)
				without := p
				without.feature = ""
				if (firstBug(p, 1) == "") != (firstBug(without, 1) == "") {
					needFeature++
				}
				return p
			}, *programCount/4, depth, 4)
			if needFeature == 0 && !slices.Contains([]feature{bookkeeping, hiddenData, lateSuccess}, f) {
				t.Error("no verdict depends on the feature")
			}
		})
	}
}

func compareWithBruteForce(t *testing.T, generate func(uint64) program, count uint64, promisedDepth, limitDepth int) {
	t.Helper()
	counts, idle := map[checker.Verdict]uint64{}, 0
	for seed := *firstSeed; seed < *firstSeed+count; seed++ {
		p := generate(seed)
		got := hunt{program: p, seed: seed, limits: search.Limits{Findings: 1}}.run(t)
		counts[got.Verdict]++
		bug := firstBug(p, promisedDepth)
		switch got.ExitCode {
		case exit.Of(checker.Valid):
			if bug != "" {
				t.Fatalf("seed %d is valid, but goes wrong if, %s\n%v", seed, bug, p)
			}
			if hasIdleOperation(p, limitDepth) {
				t.Fatalf("seed %d is valid, although an operation never does anything\n%v", seed, p)
			}
			safe := strings.Contains(fmt.Sprint(got.Rows), overlapRow+" safe")
			if p.feature == hiddenData && safe == leavesUnseenData(p) {
				t.Fatalf("seed %d has the rows %v\n%v", seed, got.Rows, p)
			}
		case exit.Of(checker.Invalid):
			if bug == "" && firstBug(p, limitDepth) == "" {
				t.Fatalf("seed %d is correct, but has %v\n%v", seed, got.causes(), p)
			}
		default:
			if hasIdleOperation(p, promisedDepth) && strings.Contains(fmt.Sprint(got.Missing), " never ") {
				counts[got.Verdict]--
				idle++
				continue
			}
			t.Logf("seed %d is unknown: %v\n%v", seed, got.Missing, p)
		}
	}
	t.Log(counts, "and rightly unknown:", idle)
	if counts[checker.Unknown] > count/50 {
		t.Error("more than 2 % are unknown")
	}
	if min(counts[checker.Valid], counts[checker.Invalid]) < count/5 {
		t.Error("the generator is one-sided")
	}
}

func (a answer) causes() (all []string) {
	for _, f := range a.findings {
		all = append(all, f.Anomaly+" in "+f.Signature.Operation)
	}
	return all
}
