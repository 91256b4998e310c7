package syntax

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
)

// logState is the state of a Reader of Jepsen's logs.
type logState struct {
	prefixed bool   // the first operation came after a prefix
	idle     int    // lines since the last operation
	others   int    // lines that are not empty and no operation
	first    []byte // the beginning of the first of them
}

// logLine is an operation in a line, such as "INFO  jepsen.util - 4  :invoke  :cas  [1 3]".
type logLine struct {
	process, typ, f []byte
	rest            []byte // the value, and then an error
	prefixed        bool
}

// findOperation looks for the words of Jepsen's op->str. They begin the line, follow " - " or the
// name of Jepsen's logger, or are separated by tabs.
func findOperation(s []byte) (l logLine, ok bool) {
	for i := 1; i < len(s); i++ {
		n := bytes.IndexByte(s[i:], ':')
		if n < 0 {
			break
		}
		if i += n; s[i-1] != ' ' && s[i-1] != '\t' {
			continue
		}
		var rest []byte
		switch l.typ, rest = firstWord(s[i:]); string(l.typ) {
		case ":invoke", ":ok", ":fail", ":info":
		default:
			continue
		}
		tabs := s[i-1] == '\t' && len(rest) > 0 && rest[0] == '\t'
		l.f, l.rest = firstWord(rest)
		prefix, process := lastWord(s[:i])
		_, logger := lastWord(prefix)
		l.process, l.prefixed = process, len(logger) > 0
		if len(process) == 0 || len(l.f) == 0 || l.f[0] != ':' && !tabs {
			return l, false
		}
		if tabs || string(logger) == "-" {
			return l, true
		}
		return l, (process[0]-'0' <= 9 || string(process) == ":nemesis") && (!l.prefixed || bytes.HasPrefix(logger, []byte("jepsen.util")))
	}
	return l, false
}

func firstWord(s []byte) (word, rest []byte) {
	from := 0
	for from < len(s) && jsonSpace[s[from]] {
		from++
	}
	to := from
	for to < len(s) && !jsonSpace[s[to]] {
		to++
	}
	return s[from:to], s[to:]
}

func lastWord(s []byte) (rest, word []byte) {
	to := len(s)
	for to > 0 && jsonSpace[s[to-1]] {
		to--
	}
	from := to
	for from > 0 && !jsonSpace[s[from-1]] {
		from--
	}
	return s[:from], s[from:to]
}

func (r *Reader) nextLine() error {
	for {
		line, ended, err := r.takeLine()
		if errors.Is(err, io.EOF) {
			return r.endOfLog()
		} else if err != nil {
			return err
		}
		l, ok := findOperation(line)
		if cr := bytes.IndexByte(line, '\r'); cr >= 0 {
			if _, hidden := findOperation(line[cr:]); hidden && len(bytes.TrimSpace(line[:cr])) > 0 {
				return r.At(errors.New("a carriage return separates two messages; end each line with a line feed"))
			}
		}
		if ok && r.records == 0 {
			r.prefixed = l.prefixed
		}
		switch r.idle++; {
		case r.idle > MaxLogLines:
			return r.At(fmt.Errorf("more than %d lines before this place contain no operation", MaxLogLines))
		case !ok && r.records > 0 && bytes.HasSuffix(line, []byte("Relative time begins now")):
			return r.At(errors.New("a second test begins here; check the log of each test by itself"))
		case !ok && len(bytes.TrimSpace(line)) == 0:
		case !ended && (r.prefixed || r.records > 0 && (!ok || len(l.rest) == 0)):
			return r.At(ErrCut) // the value may be incomplete
		case ok && (l.prefixed || !r.prefixed): // a log may quote operations without their prefix
			if r.idle = 0; !ended {
				r.noteLastLine()
			}
			return r.logRecord(&l)
		case r.records > 0 && !r.prefixed && line[0]-'0' <= 9 && bytes.Contains(line, []byte(":")):
			return r.At(fmt.Errorf("expected an operation like \"0 :invoke :read nil\", found %s", Excerpt(line)))
		default:
			if r.others++; r.first == nil {
				r.first = bytes.Clone(line[:min(len(line), firstLineBytes)])
			}
		}
	}
}

// Of a first line that is no operation, the reader keeps enough for the first columns of a header, and shows less.
const firstLineBytes, shownBytes = 200, 16

// threeNames matches the start of a CSV header with at least three columns.
var threeNames = regexp.MustCompile(`^("?\pL[\pL\pN _.()/-]*"?[,;\t] ?){2}"?\pL`)

func (r *Reader) endOfLog() error {
	switch {
	case r.records > 0 || r.syntax != Unknown:
	case threeNames.Match(r.first):
		return Error{1, 1, errors.New("this looks like the header of a CSV file, but too few columns have a known name; " +
			"say what they mean, as in --field 'NAME=op'; other meanings are client, key, value, start, end and status")}
	default:
		found := Excerpt(r.first[:min(len(r.first), shownBytes)])
		return Error{1, 1, fmt.Errorf("expected %s, Jepsen's EDN or log, or CSV with a header; found %s", r.example(), found)}
	}
	if r.others > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("ignored lines that are no operations: %d", r.others))
	}
	return io.EOF
}

// logNames begins the text of each record of a log.
const logNames = "process type f value error "

// logRecord puts the operation on the tape.
func (r *Reader) logRecord(l *logLine) error {
	r.row = append(r.row[:0], logNames...)
	r.row = append(append(append(append(r.row, l.process...), ' '), l.typ...), l.f...)
	r.row = append(r.row, l.rest...)
	r.reset(r.row, true)
	r.open(Map)
	i := len(logNames)
	r.addText(String, 0, len("process"))
	if _, ok := r.integer(i, ednDelimiter); !ok {
		r.addText(String, i, i+len(l.process))
	}
	i += len(l.process) + 1
	r.addText(String, len("process "), len("process type"))
	i = r.addText(Keyword, i, i+len(l.typ))
	r.addText(String, len("process type "), len("process type f"))
	i = r.addText(Keyword, i, i+len(l.f))
	r.addText(String, len("process type f "), len("process type f value"))
	value, failure := len(r.Nodes), string(l.typ) == ":fail" || string(l.typ) == ":info"
	end := len(r.row)
	if i = r.blank(i); i < end {
		end = r.form(i, 1)
	}
	switch {
	case end == failed && string(l.process) != ":nemesis": // the nemesis may write any text
		if errors.Is(r.err, errShort) {
			r.err = fmt.Errorf("expected a value after %s, found %s", l.f, Excerpt(r.row[i:]))
		}
		return r.At(r.err)
	case end == failed || len(r.Nodes) == value:
		r.Nodes, end = append(r.Nodes[:value], Node{}), len(r.row)
	case failure && r.Nodes[value].Kind == Keyword: // an error such as :timed-out
		r.Nodes[value], r.text, end = Node{}, r.row[:end], i
	}
	text := bytes.TrimPrefix(bytes.TrimSpace(r.text[end:]), []byte(":"))
	if len(text) == 0 || !failure {
		r.close(0, 8)
		return nil
	}
	end += bytes.Index(r.text[end:], text)
	r.addText(String, len("process type f value "), len("process type f value error"))
	r.addText(String, end, end+len(text))
	r.close(0, 10)
	return nil
}
