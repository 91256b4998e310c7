package release

import "strconv"

// UpTo lists the releases of a series, such as "3.5.", up to a patch number. A space follows each.
func UpTo(series string, last int) string {
	var list []byte
	for patch := range last + 1 {
		list = append(list, series+strconv.Itoa(patch)+" "...)
	}
	return string(list)
}
