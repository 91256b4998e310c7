package release

import (
	"fmt"
	"strings"
)

// A Range has the releases from First on, up to but not including Fixed. Either may be "" for no limit.
type Range struct{ First, Fixed string }

// ParseRanges reads ranges that are separated by spaces, such as "..3.4.34 3.5.0..3.5.16 3.7.0..".
// They must ascend, and must not touch each other.
func ParseRanges(text string) (all []Range, _ error) {
	for field := range strings.FieldsSeq(text) {
		first, fixed, ok := strings.Cut(field, "..")
		if !ok || field == ".." || !isLimit(first) || !isLimit(fixed) {
			return nil, fmt.Errorf("%q is no range of releases, such as 3.5.0..3.5.16", field)
		}
		if first != "" && fixed != "" && !Before(first, fixed) {
			return nil, fmt.Errorf("the range %s has no release", field)
		}
		if len(all) > 0 && !Before(all[len(all)-1].Fixed, first) {
			return nil, fmt.Errorf("the range %s does not begin after the end of the previous range", field)
		}
		all = append(all, Range{first, fixed})
	}
	return all, nil
}

func isLimit(version string) bool { return version == "" || numbers(version) != nil }

// Contains reports whether a version is in the range. An unknown version is in none.
func (r Range) Contains(version string) bool {
	if numbers(version) == nil || Before(version, r.First) {
		return false
	}
	return r.Fixed == "" || Before(version, r.Fixed)
}
