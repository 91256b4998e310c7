package clientprogram

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/internal/base/subprocess"
)

const (
	// maxLine is the maximum length of a line that a client program may print, unless it only draws and judges.
	maxLine = 1 << 20
	// sendTimeout ends a program that has stopped reading, once its input is full.
	sendTimeout = 5 * time.Second
	// maxLost limits the remembered losses of locks. A program holds only one at a time.
	maxLost = 1000
)

// ProgramError means that a client program has crashed, or has printed something that the protocol does
// not allow. The system under test is not to blame.
type ProgramError struct {
	Err error
	// Fatal is true if the run cannot go on, since the program asked not to be restarted.
	Fatal bool
}

// Error implements error.
func (e *ProgramError) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e *ProgramError) Unwrap() error { return e.Err }

// program is a running client program. It implements Pipe. It reads the program's output at all times,
// since the program may report a lost lock between two operations.
type program struct {
	cluster.ClientProcess

	stderr *subprocess.Tail
	lines  chan []byte // closed at the end of the output
	closed chan struct{}
	reader sync.WaitGroup
	close  func() error
	// log gets the lines that are no messages. printed quotes the last one since the latest request.
	log     io.Writer
	printed atomic.Pointer[string]
	stacks  chan stack
	// hidden has the secrets of the program's command, which its output can repeat.
	hidden *secrets.Set
	// longest limits a line.
	longest atomic.Int64

	mu      sync.Mutex
	lost    map[string]time.Time // owner → when the program reported that it lost the lock
	heard   time.Time            // when the program printed its last line
	ended   bool                 // its output has ended, or faultline has ended it
	killed  bool                 // faultline has ended it
	tooLong bool
}

func newProgram(process cluster.ClientProcess, stderr *subprocess.Tail, log io.Writer, hidden *secrets.Set) *program {
	p := &program{ClientProcess: process, stderr: stderr, lines: make(chan []byte, 1), closed: make(chan struct{}), lost: map[string]time.Time{}}
	p.log, p.stacks, p.hidden = log, make(chan stack, stackLooks), hidden
	p.close = sync.OnceValue(func() error {
		p.mu.Lock()
		p.killed, p.ended = !p.ended, true
		p.mu.Unlock()
		close(p.closed)
		defer p.reader.Wait()
		return p.Kill()
	})
	p.longest.Store(maxLine)
	p.reader.Go(p.read)
	return p
}

// read passes on the program's answers.
func (p *program) read() {
	defer close(p.lines)
	s := bufio.NewScanner(p.ClientProcess)
	s.Buffer(nil, math.MaxInt)
	searched := 0 // so that a long line is not searched again after each read
	s.Split(func(data []byte, _ bool) (int, []byte, error) {
		end := bytes.IndexByte(data[searched:], '\n')
		length := len(data)
		if end >= 0 {
			length = searched + end
		}
		if int64(length) > p.longest.Load() {
			return 0, nil, bufio.ErrTooLong
		}
		searched = length
		if end < 0 { // half a line is no answer
			return 0, nil, nil
		}
		searched = 0
		return bufio.ScanLines(data, false)
	})
	for s.Scan() {
		if p.note(s.Bytes()) || p.divert(s.Bytes()) {
			continue
		}
		select {
		case p.lines <- bytes.Clone(s.Bytes()):
		case <-p.closed:
			return
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ended, p.tooLong = true, errors.Is(s.Err(), bufio.ErrTooLong)
}

// note records that the program is alive. It returns true if the line reports a lost lock.
func (p *program) note(line []byte) bool {
	var notice struct {
		ID   int64  `json:"id"`
		Lost string `json:"lost"`
	}
	lost := bytes.Contains(line, []byte(`"lost"`)) && json.Unmarshal(line, &notice) == nil && notice.ID == 0 && notice.Lost != ""
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.ended {
		p.heard = time.Now()
	}
	if _, known := p.lost[notice.Lost]; lost && !known {
		if len(p.lost) >= maxLost {
			clear(p.lost)
		}
		p.lost[notice.Lost] = time.Now()
	}
	return lost
}

// lostAt returns when the owner stopped relying on its lock, or the zero time. A program that has ended
// may have given up its locks at any time after its last line.
func (p *program) lostAt(owner string) time.Time {
	p.mu.Lock()
	defer p.mu.Unlock()
	if at, ok := p.lost[owner]; ok || !p.ended {
		return at
	}
	return p.heard
}

// gone returns why the program no longer runs, or nil.
func (p *program) gone() error {
	p.mu.Lock()
	ended := p.ended
	p.mu.Unlock()
	if !ended {
		return nil
	}
	return p.explain()
}

// Send implements Pipe.
func (p *program) Send(_ context.Context, line []byte) error {
	p.printed.Store(nil)
	defer time.AfterFunc(sendTimeout, func() { _ = p.Kill() }).Stop()
	if _, err := p.Write(line); err != nil {
		return p.explain()
	}
	return nil
}

// Receive implements Pipe.
func (p *program) Receive(ctx context.Context) ([]byte, error) {
	select {
	case line, ok := <-p.lines:
		if !ok {
			return nil, p.explain()
		}
		return line, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("%w%s", ctx.Err(), p.misprint())
	}
}

// explain says why the program's input or output has ended.
func (p *program) explain() error {
	p.mu.Lock()
	killed, tooLong := p.killed, p.tooLong
	p.mu.Unlock()
	switch {
	case killed:
		return errOver
	case tooLong:
		return &ProgramError{Err: fmt.Errorf("the client program printed a line of more than %d bytes", p.longest.Load())}
	}
	if exit := p.Exit(); exit != "" {
		return &ProgramError{Err: fmt.Errorf("the client program ended (%s)%s", exit, p.misprint()+p.hidden.Hide(words(p.stderr)))}
	}
	return &ProgramError{Err: fmt.Errorf("the client program closed its input or output%s", p.misprint()+p.hidden.Hide(words(p.stderr)))}
}

// Close implements Pipe. It kills the program.
func (p *program) Close() error { return p.close() }

// words formats the last lines of a program's stderr as a suffix for an error message.
func words(t *subprocess.Tail) string {
	const lines = 5
	text := t.String()
	if text == "" {
		return ""
	}
	all := strings.Split(text, "\n")
	return "; its last output: " + strings.Join(all[max(0, len(all)-lines):], "\n  ")
}
