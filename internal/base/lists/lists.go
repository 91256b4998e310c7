// Package lists has the helpers for slices that the standard library lacks.
package lists

import (
	"slices"
)

// Lacking returns the elements of `all` that are not in `some`.
func Lacking(some, all []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(x string) bool { return slices.Contains(some, x) })
}

// TrueFirst compares two conditions for a sort, so that the elements that meet them come first.
func TrueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}
