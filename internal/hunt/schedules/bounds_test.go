package schedules

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/checker/serial"
	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/internal/hunt/schedules/operations"
)

func TestEachCaseHasOneBound(t *testing.T) {
	const unwanted = boundCount
	for text, want := range map[string]bound{
		"; f | f;":                                                       noSwitch,
		"; f | f; switch at A SET 1":                                     oneSwitch,
		"; f; lose-reply at A SET 1":                                     oneLoss,
		"; f; expire k at A SET 1":                                       oneExpiry,
		"; f; cancel-request at A SET 1":                                 oneCancel,
		"; f; kill at A SET 1":                                           oneKill,
		"; f | f; switch at A SET 1, kill at B SET 1":                    switchAndKill,
		"; f | f; lose-request at A SET 1":                               switchAndFault,
		"; f | f; switch at A SET 1, switch at B SET 1":                  twoSwitches,
		"; f | f | f; switch at A SET 1, switch at A SET 2":              thirdClient,
		"; f | f; lose-request at B SET 1":                               unwanted,
		"; f | f; switch at A GET 1, switch at B GET 1, kill at A SET 1": unwanted,
	} {
		c, err := operations.Parse(text, appdata.Declaration{Operations: []string{"f"}})
		got, wanted := boundOf(c)
		if !wanted {
			got = unwanted
		}
		if err != nil || got != want {
			t.Errorf("%s: got bound %d, %v; want %d", text, got, err, want)
		}
	}
}

func TestTheReportSaysWhichBoundsAreComplete(t *testing.T) {
	r := Report{
		States: 3, Masks: []serial.Mask{{Path: "add.id", Renamed: true}, {Path: "add.at"}},
		Bounds: []Bound{
			{Name: "one switch", Tried: 12, Of: 12, Complete: true},
			{Name: "one kill", Complete: true},
			{Name: "two switches", Tried: 5, Of: 1200},
		},
	}
	work, untested := r.Reach()
	got := work + strings.Join(untested, "\n")
	for _, want := range []string{
		"From 3 states, tried all schedules with: one switch (12).",
		"Tried only some with: two switches (5 of 1,200).", "add.id", "add.at",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%s\nlacks %q", got, want)
		}
	}
}

func TestSchedulesBesideABugDoNotCountAsTried(t *testing.T) {
	r := Report{Bounds: []Bound{{Name: "two switches", Tried: 60, Of: 60, Complete: true, LeftOut: 40}}}
	_, untested := r.Reach()
	if got, want := untested[0], "Tried only some with: two switches (60 of 100)."; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
