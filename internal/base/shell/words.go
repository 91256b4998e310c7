package shell

import "strings"

// Words returns the arguments that run a user's command line. A line with the syntax of a shell is given to one.
func Words(line string) []string {
	words := strings.Fields(line)
	if len(words) > 0 && (strings.ContainsAny(line, "|&;<>()$`\\\"'*?[#~\n") || strings.Contains(words[0], "=")) {
		return []string{"sh", "-c", line}
	}
	return words
}
