package findings

import (
	"slices"
	"testing"
)

func TestWorkloadsThatWereLeftOutTogetherAreNotEachNeeded(t *testing.T) {
	got := Claims([]Need{{Workloads: []string{"lock", "cache"}, Answer: Necessary, Replays: Recurrence{Tries: 5}}})
	if want := "It needs at least one of the workloads lock and cache: without that, it shows in 0 of 5 runs."; got[0] != want {
		t.Errorf("got %q", got)
	}
}

func TestClaimsDoNotContradictEachOther(t *testing.T) {
	hit, misses := Recurrence{Tries: 1, Shown: 1}, Recurrence{Tries: 5}
	got := Claims([]Need{
		{Faults: []string{CrashKind}, Answer: Unnecessary, Replays: hit},
		{Faults: []string{SilenceKind}, Answer: Unnecessary, Replays: hit},
		{Faults: []string{CrashKind, SilenceKind}, Answer: Necessary, Replays: misses},
		{Workloads: []string{"lock"}, Answer: Unnecessary, Replays: hit},
	})
	want := []string{
		"It needs at least one of these: a crash, a partition or pause. Without all, it shows in 0 of 5 runs, " +
			"but in 1 of 1 runs without a crash and in 1 of 1 runs without a partition or pause.",
		"It does not need the workload lock: without that, it shows in 1 of 1 runs.",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestOnlyRunsWithoutAFaultShowWhetherItIsNeeded(t *testing.T) {
	after := func(kind string, needs ...Need) (f Finding) {
		f.Needs = needs
		f.Narrow([]string{kind})
		return f
	}
	shrunk := after(CrashKind)
	shrunk.Signature.Trigger, shrunk.Commands = "HSET: expiry", []string{"HSET k a 1"}
	crash := func(answer string) Need { return Need{Faults: []string{CrashKind}, Answer: answer} }
	faultless := &Scenario{Needs: "no fault"}
	for _, c := range []struct {
		f    Finding
		want string
	}{
		{Finding{}, "seen without a fault"},
		{after("admin:compact"), "seen after the maintenance task compact"},
		{shrunk, "seen after a crash"},
		{after(CrashKind, crash(Undecided)), "seen after a crash"},
		{after(CrashKind, Need{Settings: []string{"fsync=no"}, Answer: Necessary}), "seen after a crash"},
		{after(CrashKind, crash(Necessary)), "a crash"},
		{after(CrashKind, crash(Unnecessary)), "not known"},
		{Finding{Needs: []Need{crash(Unnecessary)}}, "no fault"},
		{Finding{Scenario: &Scenario{}}, "not known"},
		{Finding{Scenario: faultless, Signature: Signature{Operation: "acquire"}}, "no fault"},
		{Finding{Scenario: faultless, Replays: Recurrence{Tries: 3}}, "not known"},
	} {
		if got := c.f.Requires(); got != c.want {
			t.Errorf("got %q, want %q for %+v", got, c.want, c.f)
		}
	}
}
