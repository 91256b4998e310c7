package search

import (
	"strings"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/engine/findings"
	"github.com/faultline-dev/faultline/internal/facts/traits"
	"github.com/faultline-dev/faultline/nemesis"
)

// The faults that the searches name themselves, as in --nemesis.
const (
	Kill      = "kill"
	Partition = "partition"
	PowerCut  = "disk:" + string(cluster.LoseUnsynced)
	Torn      = "disk:torn"
	SlowDisk  = "disk:slow"
)

// KindOf returns the kind of a fault, which is named as in --nemesis.
func KindOf(fault string) string {
	name, _, _ := strings.Cut(fault, ":")
	does, variant := traits.Of(fault), traits.Variant(fault)
	switch {
	case does.Has(traits.Tears):
		return findings.TornKind
	case does.Has(traits.PowerCut):
		return findings.PowerCutKind
	case does.Has(traits.Clients), variant == cluster.Clients:
		return findings.ClientKind
	case does.Has(traits.Crash) && !does.Any(traits.Erases|traits.Upgrades):
		return findings.CrashKind
	case does.Any(traits.Cuts | traits.Pauses):
		return findings.SilenceKind
	case variant != "" && traits.Of(name).Any(traits.Maintenance|traits.Disk):
		return name + ":" + variant
	}
	return name
}

// KindsOf returns the kinds of some steps, with those that they imply.
func KindsOf(steps []nemesis.Step) []string {
	var kinds []string
	for _, s := range steps {
		kinds = append(kinds, KindOf(s.Spec().String()))
	}
	return findings.WithImplied(kinds...)
}
