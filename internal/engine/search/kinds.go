package search

import (
	"strings"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/engine/findings"
	"github.com/faultline-dev/faultline/nemesis"
)

// The faults that the searches name themselves, as in --nemesis.
const (
	Kill      = "kill"
	Partition = "partition"
	PowerCut  = "disk:" + string(cluster.LoseUnsynced)
	Torn      = "disk:torn"
	SlowDisk  = "disk:slow"
	// hold keeps a file operation waiting. Only the schedules of older hunts have it.
	hold = "call"
)

// KindOf returns the kind of a fault, which is named as in --nemesis.
func KindOf(fault string) string {
	name, variant, _ := strings.Cut(fault, ":")
	switch {
	case fault == Torn:
		return findings.TornKind
	case fault == PowerCut:
		return findings.PowerCutKind
	case variant == cluster.Clients, name == "request":
		return findings.ClientKind
	case name == Kill, name == "restart", name == "rolling":
		return findings.CrashKind
	case name == Partition, name == "pause":
		return findings.SilenceKind
	case name == "admin", name == "disk", name == hold:
		return fault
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
