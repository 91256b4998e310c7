package command

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/doctor"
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
