package search

import (
	"cmp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/nemesis"
)

// The kinds of faults that stand for several. Every other fault is a kind of its own.
const (
	CrashKind    = "crash"
	powerCutKind = "power-cut"
	tornKind     = "torn-write"
	XFSKind      = "power-cut-on-xfs"   // a crash state that default ext4 cannot leave
	POSIXKind    = "power-cut-on-posix" // one that XFS cannot leave either
	silenceKind  = "partition-or-pause"
	clientKind   = "client"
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
		return tornKind
	case fault == PowerCut:
		return powerCutKind
	case variant == cluster.Clients, name == "request":
		return clientKind
	case name == Kill, name == "restart", name == "rolling":
		return CrashKind
	case name == Partition, name == "pause":
		return silenceKind
	case name == "admin", name == "disk", name == hold:
		return fault
	}
	return name
}

// mild reports whether a kind is maintenance, or only slows the system down. Most runs have
// several of these, so they tell causes apart only if they have proved necessary.
func mild(kind string) bool {
	slowing := []string{"delay", "loss", "duplicate", "reorder", "rate", SlowDisk, hold + ":hold"}
	return strings.HasPrefix(kind, "admin:") || slices.Contains(slowing, kind)
}

// harsh returns the kinds that are not mild.
func harsh(kinds []string) []string { return slices.DeleteFunc(slices.Clone(kinds), mild) }

// implied returns the kind that a fault of this kind also is, or "".
func implied(kind string) string {
	return map[string]string{POSIXKind: XFSKind, XFSKind: powerCutKind, tornKind: powerCutKind, powerCutKind: CrashKind}[kind]
}

// WithImplied returns the kinds and all that they imply, sorted.
func WithImplied(kinds ...string) []string {
	all := []string{}
	for _, kind := range kinds {
		for ; kind != ""; kind = implied(kind) {
			all = append(all, kind)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// WithoutImplied returns the kinds that none of the others implies.
func WithoutImplied(kinds []string) []string {
	all := WithImplied(kinds...)
	return slices.DeleteFunc(slices.Clone(all), func(kind string) bool {
		return slices.ContainsFunc(all, func(other string) bool { return implied(other) == kind })
	})
}

// KindsOf returns the kinds of some steps, with those that they imply.
func KindsOf(steps []nemesis.Step) []string {
	var kinds []string
	for _, s := range steps {
		kinds = append(kinds, KindOf(s.Spec().String()))
	}
	return WithImplied(kinds...)
}

// lacking returns the elements of `all` that are not in `some`.
func lacking(some, all []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(x string) bool { return slices.Contains(some, x) })
}

// kindsInWords returns a text such as "a crash and a partition or pause".
func kindsInWords(kinds []string) string {
	known := map[string]string{
		CrashKind:    "a crash",
		powerCutKind: "a power cut",
		tornKind:     "a power cut that tears a write",
		XFSKind:      "a power cut on XFS",
		POSIXKind:    "a power cut, on neither ext4 nor XFS",
		silenceKind:  "a partition or pause",
		clientKind:   "a fault of a client",
	}
	words := make([]string, len(kinds))
	for i, kind := range kinds {
		words[i] = cmp.Or(known[kind], "the fault "+kind)
	}
	return phrase.List(words)
}
