package findings

import (
	"cmp"
	"slices"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/facts/traits"
)

// The kinds of faults that stand for several. Every other fault is a kind of its own.
const (
	CrashKind    = "crash"
	PowerCutKind = "power-cut"
	TornKind     = "torn-write"
	XFSKind      = "power-cut-on-xfs"   // a crash state that default ext4 cannot leave
	POSIXKind    = "power-cut-on-posix" // one that XFS cannot leave either
	SilenceKind  = "partition-or-pause"
	ClientKind   = "client"
)

// mild reports whether a kind is maintenance, or only slows the system down. Most runs have
// several of these, so they tell causes apart only if they have proved necessary.
func mild(kind string) bool {
	return traits.Of(kind).Any(traits.Maintenance | traits.Slows)
}

// Harsh returns the kinds that are not mild.
func Harsh(kinds []string) []string { return slices.DeleteFunc(slices.Clone(kinds), mild) }

// implied returns the kind that a fault of this kind also is, or "".
func implied(kind string) string {
	if traits.Of(kind).Has(traits.Erases) {
		return CrashKind
	}
	return map[string]string{POSIXKind: XFSKind, XFSKind: PowerCutKind, TornKind: PowerCutKind, PowerCutKind: CrashKind}[kind]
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

// kindsInWords returns a text such as "a crash and a partition or pause".
func kindsInWords(kinds []string) string {
	known := map[string]string{
		CrashKind:    "a crash",
		PowerCutKind: "a power cut",
		TornKind:     "a power cut that tears a write",
		XFSKind:      "a power cut on XFS",
		POSIXKind:    "a power cut, on neither ext4 nor XFS",
		SilenceKind:  "a partition or pause",
		ClientKind:   "a fault of a client",
	}
	words := make([]string, len(kinds))
	for i, kind := range kinds {
		words[i] = cmp.Or(known[kind], "the fault "+kind)
	}
	return phrase.List(words)
}
