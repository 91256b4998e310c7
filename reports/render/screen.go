package render

import (
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/reports/plain"
)

// A Screen says how to write text. The zero value wraps nothing, as JUnit XML and the log of a Go test need it.
type Screen struct {
	// Width is the number of columns, or 0 for any number.
	Width int
	// Color allows ANSI colours.
	Color bool
	// Piped keeps a verdict and a command in one line each, so that programs can find them.
	Piped bool
	// Reword, if not nil, changes each sentence before it is wrapped. Commands, paths and code stay as they are.
	Reword func(string) string

	indent   int
	isEnding bool
}

const (
	// logWidth is the width of text that goes to no terminal. The pages of CI services show that many columns.
	logWidth = 100
	// sentenceWidth keeps the lines of a paragraph readable on a wide terminal.
	sentenceWidth = 95
	// narrowestText is the number of columns that a text gets beside its label, even on a very narrow terminal.
	narrowestText = 10
)

// Log returns the screen of a pipe or a file.
func Log() Screen { return Screen{Width: logWidth, Piped: true} }

// bold is the tone of titles. Only text has it.
const bold Tone = "bold"

func (s Screen) paint(t Tone, text string) string {
	code := map[Tone]string{bold: "1", Soft: "2", Bad: "1;31", Good: "1;32", Unsure: "1;33", Known: "1;33"}[t]
	if !s.Color || code == "" || text == "" {
		return text
	}
	return "\x1b[" + code + "m" + text + "\x1b[0m"
}

// room returns the columns that a line may take. The last column stays empty, since some terminals break a full line.
func (s Screen) room() int { return s.Width - 1 - s.indent }

// hang returns a text after a head, and indents its further lines as far. The head must be clean.
func (s Screen) hang(head string, t Tone, text string) []string {
	text = s.reworded(text)
	lines := []string{clean(text)}
	if s.Width > 0 {
		lines = wrap(text, max(narrowestText, min(sentenceWidth-s.indent, s.room())-width(head)))
	}
	for i, line := range lines {
		lines[i] = strings.TrimRight(head+s.paint(t, line), " ")
		head = spaces(width(head))
	}
	return lines
}

func (s Screen) reworded(text string) string {
	if s.Reword == nil {
		return text
	}
	return s.Reword(text)
}

// unbroken returns the screen for a text that programs read.
func (s Screen) unbroken() Screen {
	if s.Piped {
		s.Width = 0
	}
	return s
}

// indented returns the lines of a block, moved to the right.
func (s Screen) indented(b Block, columns int) []string {
	s.indent += columns
	lines := b.lines(s)
	for i, line := range lines {
		lines[i] = strings.TrimRight(spaces(columns)+line, " ")
	}
	return lines
}

var (
	unit      = regexp.MustCompile(`(\d) (s|ms|µs|ns|%)\b`)
	ansiCode  = regexp.MustCompile("\x1b\\[[0-9;]*m")
	lineBreak = regexp.MustCompile(`[ \t]*(\r?\n[ \t]*)+`)
)

// JoinUnits replaces the spaces between numbers and their units by spaces at which no line breaks.
func JoinUnits(text string) string { return unit.ReplaceAllString(text, "$1\u00a0$2") }

// clean returns a text in one line, and without control characters.
func clean(text string) string {
	if strings.Contains(text, "\n") {
		text = lineBreak.ReplaceAllString(strings.TrimSpace(text), " ")
	}
	return plain.Clean(text)
}

// wrap breaks a text into clean lines at its spaces, but not between a number and its unit.
func wrap(text string, columns int) []string {
	lines := []string{""}
	for word := range strings.FieldsFuncSeq(JoinUnits(clean(text)), func(r rune) bool { return r == ' ' }) {
		word = strings.ReplaceAll(word, "\u00a0", " ")
		last := &lines[len(lines)-1]
		if *last != "" && width(*last)+1+width(word) > columns {
			lines = append(lines, word)
		} else {
			*last = join(" ", *last, word)
		}
	}
	return lines
}

// width returns the number of columns that a line takes.
func width(line string) int {
	if strings.Contains(line, "\x1b") {
		line = ansiCode.ReplaceAllString(line, "")
	}
	return utf8.RuneCountInString(line)
}

func spaces(n int) string { return strings.Repeat(" ", max(0, n)) }

func pad(line string, columns int) string { return line + spaces(columns-width(line)) }
