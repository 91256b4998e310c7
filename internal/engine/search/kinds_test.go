package search

import (
	"slices"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/engine/findings"
	"github.com/faultline-dev/faultline/nemesis"
)

// The kinds are stored in known.yaml, so they must keep their names.
func TestKindOf(t *testing.T) {
	t.Parallel()
	for kind, faults := range map[string]string{
		"crash":              "kill kill:leader restart rolling",
		"power-cut":          "disk disk:lose-unsynced",
		"torn-write":         "disk:torn",
		"partition-or-pause": "partition:one pause",
		"client":             "client:kill request:hold pause:clients partition:clients",
		"call:hold":          "call call:hold",
		"disk:eio":           "disk:eio",
		"admin:mine":         "admin:mine",
		"erase":              "erase:one",
		"stop":               "stop:one",
		"upgrade":            "upgrade:random",
		"mine":               "mine:one",
	} {
		for fault := range strings.FieldsSeq(faults) {
			if got := KindOf(fault); got != kind {
				t.Errorf("%s has the kind %s, expected %s", fault, got, kind)
			}
		}
	}
}

func TestAnErasureIsAlsoACrash(t *testing.T) {
	t.Parallel()
	steps := []nemesis.Step{{ID: "a", Fault: "erase", Arg: "leader"}}
	if got := KindsOf(steps); !slices.Equal(got, []string{"crash", "erase"}) {
		t.Errorf("it has the kinds %v", got)
	}
	r := recipe{plan: nemesis.Plan{Steps: steps}}
	for kind, want := range map[string][]string{"erase": {"kill:leader"}, "crash": nil} {
		rest := r.without(findings.Need{Faults: []string{kind}})
		if got := rest.plan.Faults(); !slices.Equal(got, want) {
			t.Errorf("without %s the faults are %v, expected %v", kind, got, want)
		}
	}
}

func TestDefaultMaintenanceIsMild(t *testing.T) {
	t.Parallel()
	if harsh := findings.Harsh([]string{KindOf("admin")}); len(harsh) > 0 {
		t.Errorf("%v is harsh", harsh)
	}
}
