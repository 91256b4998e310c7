// Package lists has the helpers for slices that the standard library lacks.
package lists

import (
	"cmp"
	"slices"
)

// Lacking returns the elements of `all` that are not in `some`.
func Lacking(some, all []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(x string) bool { return slices.Contains(some, x) })
}

// AppendNew appends those of the elements that `all` does not have yet.
func AppendNew[T comparable](all []T, elements ...T) []T {
	for _, x := range elements {
		if !slices.Contains(all, x) {
			all = append(all, x)
		}
	}
	return all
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

// Median sorts values and returns the middle one, or the upper of the two in the middle. It is zero without values.
func Median[T cmp.Ordered](values []T) T { return ranked(values, len(values)/2) }

// LowerMedian is like Median, but returns the lower of the two values in the middle.
func LowerMedian[T cmp.Ordered](values []T) T { return ranked(values, (len(values)-1)/2) }

func ranked[T cmp.Ordered](values []T, rank int) (value T) {
	if len(values) == 0 {
		return value
	}
	slices.Sort(values)
	return values[rank]
}
