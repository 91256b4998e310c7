// Package plain makes untrusted text safe for terminals and for the logs of CI services.
package plain

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// Clean replaces control characters, and characters that change the direction of text, with "�". So
// the result can neither control the terminal nor hide parts of a line. Clean also defuses the
// commands that CI services accept in the middle of a line.
func Clean(s string) string {
	if strings.Contains(s, "##") {
		s = anyCommand.ReplaceAllString(s, "# #$1")
	}
	return strings.Map(func(r rune) rune {
		if isControl(r) {
			return '�'
		}
		return r
	}, s)
}

// isControl reports whether r is a control character, or changes the direction of text.
func isControl(r rune) bool {
	return r < ' ' || r >= 0x7f && r < 0xa0 || r >= 0x202a && r <= 0x202e || r >= 0x2066 && r <= 0x2069
}

// Lines is like Clean, but keeps line breaks and tabs. It also changes text that CI services would
// execute as commands.
func Lines(s string) string {
	lines := strings.Split(s, "\n")
	for i, line := range lines {
		cells := strings.Split(line, "\t")
		for j := range cells {
			cells[j] = Clean(cells[j])
		}
		lines[i] = strings.Join(cells, "\t")
	}
	return NoCommands(strings.Join(lines, "\n"))
}

// CI services execute a line as a command if it begins with "::" or contains "##[" or "##vso[".
var lineCommand, anyCommand = regexp.MustCompile(`(?m)^([\s\p{Z}]*)::`), regexp.MustCompile(`##([A-Za-z]*\[)`)

// NoCommands defuses CI commands in s by inserting a space: a leading "::" becomes ": :".
func NoCommands(s string) string {
	if !strings.Contains(s, "::") && !strings.Contains(s, "##") {
		return s
	}
	return anyCommand.ReplaceAllString(lineCommand.ReplaceAllString(s, "$1: :"), "# #$1")
}

// Clip returns s, shortened to at most n characters. If something is omitted, the last character is
// "…".
func Clip(s string, n int) string {
	if utf8.RuneCountInString(s) <= n {
		return s
	}
	return string([]rune(s)[:max(0, n-1)]) + "…"
}
