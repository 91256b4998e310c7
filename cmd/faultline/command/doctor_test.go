package command

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/cmd/faultline/internal/doctor"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestDoctorEndsWithAnAnswer(t *testing.T) {
	faults := func(why string) []doctor.Ability {
		return []doctor.Ability{
			{Fault: "disk", Environments: map[string]string{onDocker: why}},
			{Fault: "pod", Environments: map[string]string{onDocker: "needs --target"}},
		}
	}
	for want, d := range map[string]doctor.Diagnosis{
		"Ready: all faults": {Faults: faults("")},
		"Ready, but these faults do not work in Docker here: disk.": {Faults: faults("no FUSE")},
		"Partly ready": {Faults: faults("no engine"), Missing: map[string]string{onDocker: "no engine"}},
	} {
		var out strings.Builder
		if err := newDiagnosis(d, Default().Faults).print(&out, false, 0); err != nil {
			t.Fatal(err)
		}
		lines := strings.Split(strings.TrimSpace(out.String()), "\n")
		if !strings.HasPrefix(lines[len(lines)-1], want) {
			t.Errorf("want %q at the end of:\n%s", want, &out)
		}
	}
}

func TestDoctorBlamesOnlyTheFaultsThatFailAlone(t *testing.T) {
	var all []doctor.Ability
	for _, f := range Default().Faults {
		all = append(all, doctor.Ability{Fault: f.Name, Environments: map[string]string{onDocker: ""}})
	}
	tryFaults(doctor.Diagnosis{Faults: all}, func(faults []string) map[string]string {
		if slices.Contains(faults, "clock") || slices.Contains(faults, "disk") {
			return trialFailures(faults, nil, errors.New("the engine refuses the container"))
		}
		return trialFailures(faults, []rundir.Fault{{Fault: faults[0] + ":one", Bit: faults[0] != "rate", Healed: true}}, nil)
	})
	var lacking []string
	for _, a := range all {
		if a.Environments[onDocker] != "" {
			lacking = append(lacking, a.Fault)
		}
	}
	if want := []string{"rate", "clock", "disk", "call"}; !slices.Equal(lacking, want) {
		t.Errorf("doctor rules out %v, expected %v", lacking, want)
	}
}

func TestDoctorDoesNotClaimWhatATrialHasRefuted(t *testing.T) {
	d := doctor.Diagnosis{Faults: []doctor.Ability{
		{Fault: "clock", Environments: map[string]string{onDocker: "", onLocal: "needs containers"}},
		{Fault: "disk", Environments: map[string]string{onDocker: ""}},
	}}
	d.Kernel = map[string]string{"clock": "", "fuse": ""}
	tryFaults(d, func(faults []string) map[string]string {
		if slices.Contains(faults, "clock") {
			return trialFailures(faults, nil, errors.New("permission denied"))
		}
		return nil
	})
	d.Faults[0].Hint()
	var out strings.Builder
	if err := newDiagnosis(d, Default().Faults).print(&out, false, 0); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"can make disks fail\n", "cannot change clocks", "a trial has failed: permission denied"} {
		if !strings.Contains(out.String(), want) {
			t.Errorf("want %q in:\n%s", want, &out)
		}
	}
	if why := d.Faults[0].Environments[onLocal]; strings.Contains(why, onDocker) {
		t.Errorf("doctor suggests Docker, where the trial has failed: %s", why)
	}
}
