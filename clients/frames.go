package clients

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"
)

const (
	// AnswerMost is the maximum length of a message or string from a server. Without this limit, a
	// server could make a driver allocate any amount of memory.
	AnswerMost = 16 << 20
	// maxElements is the maximum number of elements of an array from a server.
	maxElements = 1 << 20
)

// Frames returns a function for Wire.Inspect that rejects messages that are too long or too short.
// Each message must begin with a 4-byte length prefix.
func Frames(least int) func([]byte) error {
	var head []byte
	left := 0 // unread bytes of the current message
	return func(b []byte) error {
		for len(b) > 0 {
			if left > 0 {
				n := min(left, len(b))
				b, left = b[n:], left-n
				continue
			}
			n := min(4-len(head), len(b))
			head, b = append(head, b[:n]...), b[n:]
			if len(head) < 4 {
				return nil
			}
			size := binary.BigEndian.Uint32(head)
			if size > AnswerMost || int(size) < least {
				return fmt.Errorf("the server sent a message of %d bytes, expected %d to %d", size, least, AnswerMost)
			}
			head, left = head[:0], int(size)
		}
		return nil
	}
}

const (
	// maxLine is the maximum length of a line, such as an error message. Strings may be longer.
	maxLine = 64 << 10
	// maxDepth is the maximum depth of nested arrays.
	maxDepth = 8
)

// Replies returns a function for Wire.Inspect that accepts only RESP 2, the protocol of Redis.
func Replies() func([]byte) error {
	var r replies
	return func(b []byte) error {
		for len(b) > 0 {
			if r.left > 0 {
				n := min(r.left, len(b))
				b, r.left = b[n:], r.left-n
				continue
			}
			end := bytes.IndexByte(b, '\n') + 1
			part := b
			if end > 0 {
				part = b[:end]
			}
			if len(r.line)+len(part) > maxLine {
				return fmt.Errorf("the server sent a line of more than %d bytes", maxLine)
			}
			r.line, b = append(r.line, part...), b[len(part):]
			if end == 0 {
				return nil
			}
			if err := r.next(string(r.line)); err != nil {
				return err
			}
			r.line = r.line[:0]
		}
		return nil
	}
}

// replies checks the replies of a Redis server.
type replies struct {
	line []byte // the incomplete current line
	left int    // unread bytes of the current string, including CRLF
	open []int  // for each incomplete array, the number of elements left
}

// next parses a line, such as "+OK" or the length of a string.
func (r *replies) next(line string) error {
	text, ok := strings.CutSuffix(line, "\r\n")
	if !ok || text == "" || !strings.Contains("+-:$*", text[:1]) {
		return fmt.Errorf("the server sent %.40q, which is not a valid RESP 2 reply", line)
	}
	if text[0] == '$' || text[0] == '*' {
		n, err := strconv.Atoi(text[1:])
		most := AnswerMost
		if text[0] == '*' {
			most = maxElements
			for _, others := range r.open {
				most -= others
			}
		}
		if err != nil || n > most {
			return fmt.Errorf("the server announced a reply of length %.40q; at most %d is allowed", text[1:], most)
		}
		if text[0] == '*' && n > 0 {
			if r.open = append(r.open, n); len(r.open) > maxDepth {
				return fmt.Errorf("the server sent more than %d nested arrays", maxDepth)
			}
			return nil // the elements follow
		}
		if text[0] == '$' && n >= 0 {
			r.left = n + len("\r\n")
		}
	}
	for i := len(r.open) - 1; i >= 0; i-- {
		if r.open[i]--; r.open[i] > 0 {
			break
		}
		r.open = r.open[:i]
	}
	return nil
}

// maxRounds is the maximum number of SCRAM iterations. PostgreSQL and Kafka use 4096 by default.
const maxRounds = 100_000

// CheckSCRAM returns an error if a server's message during a login asks for too many iterations of
// SCRAM. No time limit can interrupt a driver that computes them.
func CheckSCRAM(message []byte) error {
	for field := range bytes.SplitSeq(message, []byte(",")) {
		if text, ok := bytes.CutPrefix(field, []byte("i=")); ok {
			if n, err := strconv.Atoi(string(text)); err != nil || n > maxRounds {
				return fmt.Errorf("the server asked for %.20q iterations of SCRAM; store the user's password with at most %d", text, maxRounds)
			}
		}
	}
	return nil
}
