package resp

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// Error is an error reply.
type Error string

// Error implements error.
func (e Error) Error() string { return string(e) }

// Reader reads RESP 3. Unlike a driver, it shows where push messages stand among the replies.
type Reader struct {
	In *bufio.Reader
	// MaxBytes limits the size of a reply together with the push messages before it.
	MaxBytes int
	// MaxDepth, if set, allows more nested arrays than usual.
	MaxDepth int
	// Push is called with each push message. `inside` is true if the message stands inside a reply, which
	// the protocol forbids.
	Push func(message []any, inside bool)

	left int
}

// Reply returns the next reply that is not a push message. Null is nil, integers are int64, errors are
// Error, other scalars are strings, and all aggregates are []any.
func (r *Reader) Reply() (any, error) {
	r.left = r.MaxBytes
	return r.value(0)
}

var errTooLong = errors.New("the server's reply is too long")

func (r *Reader) value(depth int) (any, error) {
	for {
		line, err := r.In.ReadSlice('\n')
		if err != nil {
			return nil, err
		}
		if r.left -= len(line); r.left < 0 {
			return nil, errTooLong
		}
		text, ok := strings.CutSuffix(string(line), "\r\n")
		if !ok || text == "" {
			return nil, invalid(string(line))
		}
		v, err := r.rest(text, depth)
		if err != nil || text[0] != '>' {
			return v, err
		}
		message, _ := v.([]any)
		r.Push(message, depth > 0)
	}
}

func invalid(line string) error {
	return fmt.Errorf("the server sent %.40q, which is not a valid RESP 3 reply", line)
}

// rest reads the value that begins with the given line.
func (r *Reader) rest(line string, depth int) (any, error) {
	kind, text := line[0], line[1:]
	switch kind {
	case '_':
		return nil, nil
	case '+', ',', '#', '(':
		return text, nil
	case '-':
		return Error(text), nil
	}
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err != nil || !strings.Contains(":$=!*~%>", line[:1]):
		return nil, invalid(line)
	case kind == ':':
		return n, nil
	case n < 0: // a null of RESP 2
		return nil, nil
	case n > int64(r.left):
		return nil, errTooLong
	case kind == '$' || kind == '=' || kind == '!':
		return r.blob(int(n), kind == '!')
	case depth >= max(maxDepth, r.MaxDepth):
		return nil, fmt.Errorf("the server sent more than %d nested arrays", depth)
	case kind == '%':
		n *= 2
	}
	all := []any{}
	for range n {
		v, err := r.value(depth + 1)
		if err != nil {
			return nil, err
		}
		all = append(all, v)
	}
	return all, nil
}

func (r *Reader) blob(n int, isError bool) (any, error) {
	b := make([]byte, n+len("\r\n"))
	r.left -= len(b)
	if _, err := io.ReadFull(r.In, b); err != nil {
		return nil, err
	}
	if string(b[n:]) != "\r\n" {
		return nil, invalid(string(b[n:]))
	}
	if isError {
		return Error(b[:n]), nil
	}
	return string(b[:n]), nil
}

// AppendCommand appends a command to b, as a server expects it.
func AppendCommand(b []byte, words ...string) []byte {
	b = appendLength(b, '*', len(words))
	for _, w := range words {
		b = append(appendLength(b, '$', len(w)), w...)
		b = append(b, "\r\n"...)
	}
	return b
}

func appendLength(b []byte, kind byte, n int) []byte {
	b = strconv.AppendInt(append(b, kind), int64(n), 10)
	return append(b, "\r\n"...)
}
