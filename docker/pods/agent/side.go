package agent

import (
	"bufio"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"time"
)

// sideTimeout is the time limit for a request to a helper process (see SideName).
const sideTimeout = 25 * time.Second

// SideName returns the Unix socket address of a helper process. Helper processes run in a node's
// containers, where they change clocks, inject disk faults or supervise the system.
func SideName(kind, container string) string { return "@faultline/" + kind + "/" + container }

// KeyEnv is the environment variable from which a helper process reads its key.
const KeyEnv = "FAULTLINE_KEY"

// Key is a secret with which agents and helper processes sign their messages. The system under test
// can connect to the same sockets, but does not know the key.
type Key []byte

// TakeKey reads the key from the environment and removes it there, so that no child process
// inherits it. It also forbids core dumps of this process and its children, which would contain the
// key.
func TakeKey() Key {
	_ = syscall.Setrlimit(syscall.RLIMIT_CORE, &syscall.Rlimit{}) // lowering a limit cannot fail
	k := os.Getenv(KeyEnv)
	_ = os.Unsetenv(KeyEnv)
	return Key(k)
}

// sealed is a signed message, sent as one line. The signature binds it to a single request.
type sealed struct {
	Body []byte `json:"body"`
	MAC  []byte `json:"mac"`
}

const (
	toSide   = "request"
	fromSide = "answer"
)

// exchange identifies one request and its answer: the helper's address, and a random nonce of each
// side. So a message can be neither replayed nor passed to another helper.
type exchange struct{ name, helper, agent string }

func (k Key) mac(direction string, x exchange, body []byte) []byte {
	h := hmac.New(sha256.New, k)
	fmt.Fprintf(h, "%s %q %q %q ", direction, x.name, x.helper, x.agent)
	h.Write(body)
	return h.Sum(nil)
}

// write signs body and sends it as one line.
func (k Key) write(to io.Writer, direction string, x exchange, body []byte) error {
	b, err := json.Marshal(sealed{body, k.mac(direction, x, body)})
	if err == nil {
		_, err = to.Write(append(b, '\n'))
	}
	return err
}

// open verifies a line's signature and returns the message.
func (k Key) open(direction string, x exchange, line []byte) ([]byte, error) {
	var s sealed
	if err := json.Unmarshal(line, &s); err != nil {
		return nil, err
	}
	if len(k) == 0 || !hmac.Equal(s.MAC, k.mac(direction, x, s.Body)) {
		return nil, errors.New("the answer is not signed with this run's key")
	}
	return s.Body, nil
}

// sideAnswer is the answer to a request, sent as one line.
type sideAnswer struct {
	Error string          `json:"error,omitempty"`
	Body  json.RawMessage `json:"body,omitempty"`
}

// ServeSide answers the requests that agents forward to the given address (see SideName), until ctx
// is done. It rejects messages that are not signed with the key.
func ServeSide(ctx context.Context, name string, key Key, answer func(context.Context, json.RawMessage) (any, error)) error {
	l, err := (&net.ListenConfig{}).Listen(ctx, "unix", name)
	if err != nil {
		return fmt.Errorf("agent: cannot listen on %s: %w", name, err)
	}
	stop := context.AfterFunc(ctx, func() { _ = l.Close() })
	defer stop()
	var serving sync.WaitGroup
	defer serving.Wait()
	for {
		c, err := l.Accept()
		if err != nil {
			if ctx.Err() != nil {
				return nil
			}
			return fmt.Errorf("agent: cannot accept: %w", err)
		}
		serving.Go(func() {
			defer c.Close()
			_ = c.SetDeadline(time.Now().Add(sideTimeout))
			stop := context.AfterFunc(ctx, func() { _ = c.SetReadDeadline(time.Now()) }) // stops reading; the current answer is still sent
			defer stop()
			serveOne(ctx, c, name, key, answer)
		})
	}
}

// serveOne answers one request. It ignores write errors, since the client may have
// disconnected.
func serveOne(ctx context.Context, c io.ReadWriter, name string, key Key, answer func(context.Context, json.RawMessage) (any, error)) {
	x := exchange{name: name, helper: rand.Text()}
	if _, err := io.WriteString(c, x.helper+"\n"); err != nil {
		return
	}
	s := bufio.NewScanner(c)
	s.Buffer(nil, MaxLine)
	if !s.Scan() {
		return
	}
	if x.agent = s.Text(); !s.Scan() {
		return
	}
	body, err := key.open(toSide, x, s.Bytes())
	if err != nil {
		return
	}
	var a sideAnswer
	v, err := answer(ctx, body)
	if err == nil {
		a.Body, err = json.Marshal(v)
	}
	if err != nil {
		a.Error = err.Error()
	}
	if b, err := json.Marshal(a); err == nil {
		_ = key.write(c, fromSide, x, b)
	}
}

// Forward sends a request to a helper process and returns its answer.
func Forward(ctx context.Context, name string, key Key, body json.RawMessage) (json.RawMessage, error) {
	ctx, cancel := context.WithTimeout(ctx, sideTimeout)
	defer cancel()
	c, err := (&net.Dialer{}).DialContext(ctx, "unix", name)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	if d, ok := ctx.Deadline(); ok {
		_ = c.SetDeadline(d)
	}
	s := bufio.NewScanner(c)
	s.Buffer(nil, MaxLine)
	if !s.Scan() {
		return nil, errors.Join(errNoAnswer, s.Err())
	}
	x := exchange{name: name, helper: s.Text(), agent: rand.Text()}
	if _, err := io.WriteString(c, x.agent+"\n"); err != nil {
		return nil, err
	}
	if err := key.write(c, toSide, x, body); err != nil {
		return nil, err
	}
	if !s.Scan() {
		return nil, errors.Join(errNoAnswer, s.Err())
	}
	b, err := key.open(fromSide, x, s.Bytes())
	if err != nil {
		return nil, fmt.Errorf("an unexpected process is listening on %s: %w", name, err)
	}
	var a sideAnswer
	if err := json.Unmarshal(b, &a); err != nil {
		return nil, err
	}
	if a.Error != "" {
		return nil, errors.New(a.Error)
	}
	return a.Body, nil
}

var errNoAnswer = errors.New("the process gave no answer")
