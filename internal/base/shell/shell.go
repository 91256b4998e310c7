// Package shell writes commands that work when they are pasted into a shell.
package shell

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Quote returns arg as one word of a shell, with quotes only if it needs them. The result is one
// line of visible characters, which package plain prints unchanged. So an argument with a line
// break gets the form $'a\nb', which bash, zsh and POSIX.1-2024 read, but older versions of dash
// do not.
func Quote(arg string) string {
	special := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("_-+=@%:,./", r)
	}
	hidden := func(r rune) bool { return !unicode.IsPrint(r) || r == utf8.RuneError }
	switch {
	case arg != "" && arg[0] != '=' && !strings.ContainsFunc(arg, special): // zsh expands =word
		return arg
	case !strings.ContainsFunc(arg, hidden) && !strings.Contains(arg, "##"): // CI services execute "##[…]"
		return "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
	}
	var b strings.Builder
	for _, c := range []byte(arg) {
		switch {
		case c == '\n':
			b.WriteString(`\n`)
		case c < ' ' || c > '~' || strings.IndexByte(`\'#!`, c) >= 0:
			fmt.Fprintf(&b, `\%03o`, c)
		default:
			b.WriteByte(c)
		}
	}
	return "$'" + b.String() + "'"
}

// Join returns the arguments as a command line.
func Join(args ...string) string {
	words := make([]string, len(args))
	for i, arg := range args {
		words[i] = Quote(arg)
	}
	return strings.Join(words, " ")
}

// Wrap breaks a command before its flags into lines of at most width characters, where that is possible. All lines
// but the last end with a backslash.
func Wrap(command string, width int) []string {
	const continued = ` \`
	parts := splitBeforeFlags(command)
	lines := parts[:1:1]
	for _, part := range parts[1:] {
		last := &lines[len(lines)-1]
		if utf8.RuneCountInString(*last+" "+part+continued) <= width {
			*last += " " + part
			continue
		}
		*last += continued
		lines = append(lines, part)
	}
	return lines
}

// splitBeforeFlags splits a command that Join has written at each space before "--" that is not quoted.
func splitBeforeFlags(command string) (parts []string) {
	start, quoted := 0, false
	for i := 0; i < len(command); i++ {
		switch {
		case command[i] == '\\' && !quoted:
			i++
		case command[i] == '\'':
			quoted = !quoted
		case !quoted && strings.HasPrefix(command[i:], " --"):
			parts, start = append(parts, command[start:i]), i+1
		}
	}
	return append(parts, command[start:])
}
