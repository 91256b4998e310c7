// Package crashlog finds the cause of a crash in a log. A crash report of Redis and its forks has more than
// a hundred lines, and neither its first nor its last says what went wrong.
package crashlog

import (
	"regexp"
	"slices"
	"strings"
)

var cause = regexp.MustCompile(`# (Guru Meditation: |==> \S+ '.*' is not true|\w+ \S+ crashed by signal)`)

// Begins reports whether a line is the first of a report.
func Begins(line string) bool { return strings.Contains(line, " BUG REPORT START") }

// Ends reports whether a line is the last of a report.
func Ends(line string) bool { return strings.Contains(line, " BUG REPORT END") }

// Cause reports whether a line of a report names a panic, a failed assertion or a signal.
func Cause(line string) bool { return cause.MatchString(line) }

var (
	serious = regexp.MustCompile(`\b(ERROR|FATAL)\b`)
	warning = regexp.MustCompile(`\bWARN(ING)?\b`)
	// exception matches a Java exception, which belongs to the line before it.
	exception = regexp.MustCompile(`^[\w.$]+Exception\b`)
)

// Shorten makes room in the last lines of a log. It removes the oldest line, but a warning rather than an
// error: while a server exits, its other threads can write any number of warnings.
func Shorten(lines []string) []string {
	i := slices.IndexFunc(lines[:len(lines)-1], warning.MatchString) // an exception may yet follow the last
	if i <= 0 || !serious.MatchString(lines[0]) {
		return lines[1:]
	}
	end := i + 1
	if exception.MatchString(lines[end]) {
		end++
	}
	return slices.Delete(lines, i, end)
}
