// Package logpattern groups the lines of a server's log by the statement that has written them. It knows no format.
package logpattern

import (
	"bufio"
	"context"
	"errors"
	"hash/fnv"
	"io"
	"strings"
	"time"
	"unicode"
)

const (
	// patternWords is how many words of a log line form its pattern. Later ones are mostly values.
	patternWords = 24
	// lineBytesMax is how much of a line is read.
	lineBytesMax = 4096
)

// A Line is a line of a log, without a container's time stamp.
type Line struct {
	Number  int
	Text    string
	Pattern uint32
	// At is zero if the log has no time stamps.
	At time.Time
}

// Words returns the words that a line has in common with others from the same statement.
func Words(line string) (words []string) {
	const dates = " Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun "
	separates := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	for word := range strings.FieldsFuncSeq(line, separates) {
		hexadecimal := strings.Trim(word, "abcdef") == ""
		if hexadecimal || strings.ContainsFunc(word, unicode.IsDigit) || strings.Contains(dates, " "+word+" ") {
			continue
		}
		if words = append(words, word); len(words) == patternWords {
			break
		}
	}
	return words
}

// Read calls f with each line that says something about the server, until f returns false.
func Read(ctx context.Context, log io.Reader, f func(Line) bool) error {
	in := bufio.NewReaderSize(log, lineBytesMax)
	for number, continued := 0, false; ctx.Err() == nil; {
		text, more, err := in.ReadLine()
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
		if !continued {
			number++
			if l := parse(number, string(text)); l.Text != "" && !f(l) {
				return nil
			}
		}
		continued = more
	}
	return ctx.Err()
}

// parse returns a line whose Text is "" if it comes from faultline's supervisor, or is the indented frame
// of a stack trace.
func parse(number int, text string) Line {
	l := Line{Number: number}
	stamp, rest, _ := strings.Cut(text, " ")
	if at, err := time.Parse(time.RFC3339Nano, stamp); err == nil {
		l.At, text = at, rest
	}
	words := Words(text)
	indented := strings.HasPrefix(text, "\t") || strings.HasPrefix(text, "  ")
	if len(words) == 0 || indented || strings.HasPrefix(text, "faultline: ") {
		return l
	}
	hash := fnv.New32a()
	_, _ = io.WriteString(hash, strings.Join(words, " "))
	l.Text, l.Pattern = text, hash.Sum32()
	return l
}
