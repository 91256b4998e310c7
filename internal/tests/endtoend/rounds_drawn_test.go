package endtoend_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/planfile"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestAnyAcceptedListOfRoundsGetsARightVerdict(t *testing.T) {
	t.Parallel()
	playAnyRounds(t, 1, 40)
}

func TestManyAcceptedListsOfRoundsGetARightVerdict(t *testing.T) {
	scope.Slow(t)
	t.Parallel()
	playAnyRounds(t, 41, 500)
}

// playAnyRounds plays one list for each seed on the correct store. The lists know nothing of the generator of hunts.
func playAnyRounds(t *testing.T, first, last uint64) {
	t.Helper()
	lab, valid := testlab.Lab(), uint64(0)
	lab.Folder = t.TempDir()
	for seed := first; seed <= last; seed++ {
		rng := rand.New(rand.NewPCG(seed, 0))
		nodes := strings.Fields("n1 n2 n3 n4 n5")[:3+rng.IntN(3)]
		text, plan := acceptedRounds(rng, lab.Faults, nodes)
		test := faultline.Test{On: "sim", Seed: seed, Nodes: len(nodes), Rate: 200, Plan: text}
		test.Workload, test.Options = pick(rng, "set", "register"), map[string]string{"vary": "false"}
		run, err := lab.Run(t.Context(), test)
		switch {
		case errors.Is(err, faultline.ErrInput): // the simulator lacks a fault
		case err != nil, run.Verdict == checker.Invalid:
			t.Errorf("seed %d, %s: %v, %v", seed, text, run, err)
		case run.Verdict == checker.Valid:
			valid++
			if err := performed(plan, run); err != nil {
				t.Errorf("seed %d, %s: %v", seed, text, err)
			}
		}
	}
	t.Logf("%d of %d lists were valid", valid, last-first+1)
	if valid < (last-first)/4 {
		t.Errorf("only %d lists were valid, which tests too little", valid)
	}
}

func pick[T any](rng *rand.Rand, all ...T) T { return all[rng.IntN(len(all))] }

// acceptedRounds appends random rounds to a list, and keeps those that the parser accepts.
func acceptedRounds(rng *rand.Rand, all []nemesis.Fault, nodes []string) (text string, plan nemesis.Plan) {
	for length := 1 + rng.IntN(4); len(plan.Rounds) < length; {
		rounds, _ := json.Marshal(append(slices.Clone(plan.Rounds), anyRound(rng, all, nodes))) // it has only plain values
		longer := fmt.Sprintf("{rounds: %s}", rounds)
		if accepted, err := planfile.Read("drawn", strings.NewReader(longer), all, nodes); err == nil {
			text, plan = longer, accepted
		}
	}
	return text, plan
}

func anyRound(rng *rand.Rand, all []nemesis.Fault, nodes []string) (r nemesis.Round) {
	oneIn := func(n int) bool { return rng.IntN(n) == 0 }
	node := func() string {
		return pick(rng, "leader", "leader", "follower1", "follower2", "absent1", "absent2", pick(rng, nodes...), pick(rng, nodes...))
	}
	fault := func() string {
		f := pick(rng, all...)
		variants := []string{"", pick(rng, nodes...)}
		for _, a := range f.Args {
			variants = append(variants, a.Name)
		}
		return strings.TrimSuffix(f.Name+":"+pick(rng, "", pick(rng, variants...)), ":")
	}
	for range pick(rng, 0, 1, 1, 2, rng.IntN(len(nodes)+1)) {
		r.Away = append(r.Away, node())
	}
	if !oneIn(4) { // the parser refuses most faults here
		r.Fault = fault()
	}
	if oneIn(3) {
		r.Then = fault()
	}
	if oneIn(20) { // the simulator has no traps, so it can never be valid
		r.Interrupt = &nemesis.Interruption{Fault: fault(), When: nemesis.Trigger{Node: node(), Message: 2}}
	}
	r.Silent, r.Writes = oneIn(6), rng.IntN(4)
	r.LastWrites, r.End = pick(rng, "", "", nemesis.Nobody, nemesis.AMinority), pick(rng, "", "", nemesis.AtOnce, nemesis.WhenReady)
	return r
}

// performed returns an error unless a valid run has done what its headline and its rounds say.
func performed(plan nemesis.Plan, run faultline.Run) error {
	folder, err := rundir.Open(run.Folder)
	if err != nil {
		return err
	}
	h, err := folder.History()
	if err != nil {
		return err
	}
	spans := faults.Spans(h)
	headline, details := reports.Headline(run.Results)
	for _, name := range plan.Faults() {
		effective := slices.ContainsFunc(spans, func(s faults.Span) bool { return s.TookEffect && s.Is(name) })
		if slices.Contains(strings.Fields(strings.NewReplacer(",", "", ".", "", "partitions", "partition").Replace(headline+" "+details)), name) != effective {
			return fmt.Errorf("%s took effect: %v, but the headline is %q", name, effective, headline+" "+details)
		}
	}
	for i, r := range plan.Rounds {
		played := run.Rounds[i]
		during := func(name string, fits func(faults.Span) bool) bool {
			return slices.ContainsFunc(spans, func(s faults.Span) bool {
				return s.Spec() == name && played.Start <= s.Start && s.Start <= played.End && fits(s)
			})
		}
		hitsLeaving := func(s faults.Span) bool {
			return slices.Contains(played.Away, s.Targets[0]) && slices.Contains(played.Before, s.Targets[0])
		}
		hitsVariant := func(s faults.Span) bool {
			switch s.Arg {
			case "leader":
				return slices.Equal(s.Targets, []string{played.Leader})
			case "all":
				return len(s.Targets) == run.Nodes
			}
			return !strings.HasPrefix(s.Arg, "n") || slices.Equal(s.Targets, []string{s.Arg})
		}
		switch {
		case len(played.Away) != len(r.Away), played.Writes < r.Writes:
			return fmt.Errorf("round %d was played as %+v", i+1, played)
		case r.Fault != "" && !during(r.Fault, hitsLeaving), r.Then != "" && !during(r.Then, hitsVariant):
			return fmt.Errorf("a fault of round %d has not hit its nodes: %+v", i+1, played)
		case r.LastWrites != "" && !strings.Contains(strings.Join(played.Events, " "), "gets writes"):
			return fmt.Errorf("round %d had no last writes: %+v", i+1, played)
		}
	}
	return nil
}
