package clients

import "strings"

// IsSystemFile reports whether the name of a system is the path of a system file.
func IsSystemFile(name string) bool {
	return strings.Contains(name, "/") || strings.HasSuffix(name, ".yaml") || strings.HasSuffix(name, ".yml")
}
