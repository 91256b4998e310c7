package contents

import (
	"maps"
	"os"
	"regexp"
)

// variablesPart stands for all variables of the environment that a subject is known to use.
const variablesPart = "a variable"

// variableUse matches $NAME and ${NAME} in a command, and the field of a system file that names a variable.
var variableUse = regexp.MustCompile(`(?:\$\{?|password-env["']?:\s*["']?)([A-Za-z_]\w*)`)

// variables returns the values of the variables that the subject's system file, Compose files or client command use.
func (s Subject) variables() map[string]string {
	used := map[string]string{}
	for _, match := range variableUse.FindAllStringSubmatch(s.System.File.Source+"\n"+s.Client, -1) {
		if value, isSet := os.LookupEnv(match[1]); isSet {
			used[match[1]] = value
		}
	}
	if s.System.Startup.Compose != nil {
		maps.Copy(used, s.System.Startup.Compose.Variables)
	}
	return used
}
