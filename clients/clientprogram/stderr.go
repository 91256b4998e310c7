package clientprogram

import (
	"bytes"
	"fmt"
	"sync"
	"time"
)

const (
	// stderrPart is how many bytes are kept of the beginning of a worker's standard error, and of its end.
	// That is enough for a dozen stack traces.
	stderrPart = 64 << 10
	// stderrLine is the longest line that is kept. No line is shortened, since a part of a secret could not
	// be concealed.
	stderrLine = 16 << 10
	// stderrTime is RFC 3339, as in the logs of containers.
	stderrTime = "2006-01-02T15:04:05.000Z "
)

// TakeStderr returns what each worker's programs have written to standard error since the last call,
// without silent workers. Each line begins with its time. Long texts lack their middle, and an unfinished
// line appears only after Close. The caller must conceal secrets.
func (p *Pool) TakeStderr() map[int]string {
	p.mu.Lock()
	defer p.mu.Unlock()
	texts := map[int]string{}
	for worker, s := range p.seats {
		if p.ctx.Err() != nil {
			s.stderr.flush()
		}
		if text := s.stderr.take(); text != "" {
			texts[worker] = text
		}
	}
	return texts
}

// stderrLog is an io.Writer that keeps the first and the last lines of a text.
type stderrLog struct {
	mu         sync.Mutex
	line       []byte // unfinished
	head, tail []byte
	omitted    int // lines between head and tail
}

// Write implements io.Writer.
func (l *stderrLog) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for part := range bytes.Lines(b) {
		text, ended := bytes.CutSuffix(part, []byte("\n"))
		room := stderrLine + 1 - len(l.line)
		l.line = append(l.line, text[:min(len(text), room)]...)
		if ended {
			l.endLine()
		}
	}
	return len(b), nil
}

func (l *stderrLog) endLine() {
	if len(l.line) > stderrLine {
		l.line = fmt.Appendf(nil, "[a line of more than %d bytes]", stderrLine)
	}
	to := &l.head
	if len(l.head) >= stderrPart {
		to = &l.tail
	}
	*to = fmt.Appendf(*to, "%s%s\n", time.Now().UTC().Format(stderrTime), l.line)
	l.line = l.line[:0]
	for len(l.tail) > stderrPart {
		_, l.tail, _ = bytes.Cut(l.tail, []byte("\n"))
		l.omitted++
	}
}

// flush ends the unfinished line of a program that has ended.
func (l *stderrLog) flush() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.line) > 0 {
		l.endLine()
	}
}

// take returns the finished lines, and forgets them.
func (l *stderrLog) take() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := string(l.head)
	if l.omitted > 0 {
		text += fmt.Sprintf("[lines omitted: %d]\n", l.omitted)
	}
	text += string(l.tail)
	l.head, l.tail, l.omitted = nil, nil, 0
	return text
}
