package judge

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients/raft"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/workloads/register"
)

func TestAClockJumpUnderALeaseExcusesOnlyLaterReads(t *testing.T) {
	const (
		run   = "1 n1 write k 1; 2 n1 write k 2; 3 n1 write other 1; 4 n1 write other 2; 10-11 clock:jump n1; 30-31 clock:jump n2;"
		final = ";90 n1 read k 2; 90 n1 read other 2"
	)
	system := raft.System(nil)
	values := spec.Subset(system.Options, map[string]string{"reads": "lease"})
	for reads, want := range map[string]string{
		"9-9.9 n1 read k 1":                 "bug",
		"9-10.1 n1 read k 1":                "documented",
		"12 n1 read k 1":                    "documented",
		"5 n1 read k 1; 12 n1 read k 1":     "bug documented",
		"5 n1 read other 1; 12 n1 read k 1": "bug documented",
		"5 n1 read other 2; 12 n1 read k 1": "documented",
		"9-12 n1 write k 3; 9.5 n2 read k 3; 13 n1 write k 2; 14 n1 read k 3": "documented",
	} {
		e := evidenceOf(t, run+reads+final)
		e.Test.System, e.Test.Format = system.Name, evidenceFormat
		e.Test.About.Risks = job.Risks(system, "", values, "")
		e.Test.Promise.Documented, _ = job.Documented(system, "register", values)
		held := checker.Valid
		if strings.Contains(want, "bug") {
			held = checker.Invalid
		}
		f := stored(t, e, "")
		res, _, err := CheckFolder(t.Context(), register.Workload(), f, rundir.CheckBudget{}, "")
		if err != nil || classes(res) != want || res.Consistency.Held.Verdict != held {
			t.Errorf("%s: got %v and %+v, want %q: %v", reads, res.Classes, res.Consistency.Held, want, err)
		}
		res, _, err = CheckFolder(t.Context(), register.Workload(), f, rundir.CheckBudget{}, "promised")
		if err != nil || res.Checks[0].Verdict != held || strings.Contains(classes(res), "bug") != (held == checker.Invalid) {
			t.Errorf("%s, at the promised level: got %v with %v: %v", reads, res.Checks[0].Verdict, res.Classes, err)
		}
	}
}
