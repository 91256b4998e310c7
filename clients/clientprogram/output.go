package clientprogram

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
)

// marks has the fields by which a message of the protocol differs from a line of a log.
type marks struct {
	Operations, Ready, ID, Type, Stack any
}

// answerStart matches how the helpers begin an answer. It saves parsing a long answer twice.
var answerStart = regexp.MustCompile(`^\{"id": ?\d+, ?"type": ?"ok", ?"value":`)

// answerStartBytes is enough for answerStart with any id.
const answerStartBytes = 64

func is[T any](value any) bool {
	_, ok := value.(T)
	return ok
}

// divert takes the lines of standard output that answer neither the first line nor an operation: stacks, and
// what the program prints for people.
func (p *program) divert(line []byte) (taken bool) {
	if answerStart.Match(line[:min(len(line), answerStartBytes)]) && bytes.HasSuffix(line, []byte("}")) {
		return false
	}
	var m marks
	_ = json.Unmarshal(line, &m) // any other line has no marks
	switch {
	case is[[]any](m.Operations), is[bool](m.Ready), is[float64](m.ID) && is[string](m.Type):
		return false
	case is[float64](m.Stack):
		var s stack
		if json.Unmarshal(line, &s) == nil && len(p.stacks) < cap(p.stacks) {
			p.stacks <- s
		}
	case len(bytes.TrimSpace(line)) > 0:
		fmt.Fprintf(p.log, "%s\n", line)
		p.printed.Store(new(excerpt([]byte(p.hidden.Hide(string(line))))))
	}
	return true
}

// misprint quotes what the program has printed since its last request, since that may be meant as the answer.
func (p *program) misprint() string {
	line := p.printed.Load()
	if line == nil {
		return ""
	}
	return fmt.Sprintf("; the client program printed %s, which is not an answer", *line)
}

func misprintOf(pipe Pipe) string {
	if p, ok := pipe.(*program); ok {
		return p.misprint()
	}
	return ""
}
