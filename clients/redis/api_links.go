package redis

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/resp"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
)

// links are a client's connections for the workload api. They bypass the driver, which would hide
// a wrong number of replies. Only close may be called concurrently.
type links struct {
	t        clients.Target
	dumps    map[string]any       // by node: the replies that AwaitReplicas has fetched
	skipped  map[string]time.Time // by node: until when AwaitReplicas leaves it out
	read     reading              // by the last SendRequests
	clearing map[string][]string  // by primary: a command that waits for the next pipeline
	buffer   []byte
	parser   resp.Reader // reads the buffer

	mu     sync.Mutex
	open   map[string]*link
	closed bool
}

type link struct {
	net.Conn

	in resp.Reader
}

func newLinks(t clients.Target) *links {
	return &links{
		t: t, skipped: map[string]time.Time{}, clearing: map[string][]string{}, open: map[string]*link{},
		parser: newReader(nil),
	}
}

func newReader(from io.Reader) resp.Reader {
	const depth = 32 // COMMAND DOCS needs about 15
	return resp.Reader{
		In: bufio.NewReader(from), MaxBytes: clients.AnswerMost, MaxDepth: depth, Push: func([]any, bool) {},
	}
}

func (l *links) close() {
	if l == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = true
	for _, k := range l.open {
		k.Close()
	}
}

// to returns the connection to a node, which it opens if necessary.
func (l *links) to(ctx context.Context, node string) (*link, error) {
	l.mu.Lock()
	k := l.open[node]
	l.mu.Unlock()
	if k != nil {
		return k, nil
	}
	nodes := l.t.Cluster.Nodes()
	i := slices.IndexFunc(nodes, func(n cluster.Node) bool { return n.Name == node })
	raw, err := clients.AccessTo(l.t.Cluster).Dial(ctx, nodes[i].Ports[redisPort])
	if err != nil {
		return nil, err
	}
	k = &link{Conn: raw, in: newReader(raw)}
	l.mu.Lock()
	l.open[node] = k
	closed := l.closed
	l.mu.Unlock()
	if closed {
		k.Close()
		return nil, errRedial
	}
	hello := [][]string{{"SCRIPT", "LOAD", dumpScript}}
	if l.t.Options.String("mode") == clustered {
		hello = append(hello, []string{"READONLY"})
	}
	if _, err := l.ask(ctx, node, hello...); err != nil {
		l.drop(node)
		return nil, err
	}
	return k, nil
}

func (l *links) drop(node string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if k := l.open[node]; k != nil {
		k.Close()
		delete(l.open, node)
	}
}

// exchange writes commands at once, and calls read. After an error, it closes the connection.
func (l *links) exchange(ctx context.Context, node string, commands [][]string, read func(*link) error) error {
	k, err := l.to(ctx, node)
	if err != nil {
		return history.SessionLost(fmt.Errorf("redis: no session with %s: %w", node, err))
	}
	l.buffer = l.buffer[:0]
	for _, command := range commands {
		l.buffer = resp.AppendCommand(l.buffer, command...)
	}
	stop := context.AfterFunc(ctx, func() { k.Close() })
	if _, err = k.Write(l.buffer); err == nil {
		err = read(k)
	}
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		l.drop(node)
		return history.SessionLost(fmt.Errorf("redis: %s: %w", node, err))
	}
	return nil
}

// ask returns the replies to commands. An error reply is an error.
func (l *links) ask(ctx context.Context, node string, commands ...[]string) ([]any, error) {
	replies := make([]any, len(commands))
	err := l.exchange(ctx, node, commands, func(k *link) (err error) {
		for i := 0; i < len(replies) && err == nil; i++ {
			replies[i], err = k.in.Reply()
		}
		return err
	})
	for i, r := range replies {
		if refused, ok := r.(resp.Error); ok {
			return nil, history.SessionLost(fmt.Errorf("redis: %s: %s: %w", node, commands[i][0], refused))
		}
	}
	return replies, err
}

// endWord is the argument of the ECHO that ends a pipeline. No other request contains it.
const endWord = "faultline:end"

// count returns all replies to commands, however many they are. whole is false if they end within a
// reply.
func (l *links) count(ctx context.Context, node string, commands [][]string) (replies []any, whole bool, _ error) {
	var received []byte
	err := l.exchange(ctx, node, append(commands, []string{"ECHO", endWord}), func(k *link) (err error) {
		received, err = l.readToEnd(k)
		return err
	})
	if err != nil {
		return nil, false, err
	}
	in := l.parser
	in.In.Reset(bytes.NewReader(received))
	for replies = make([]any, 0, len(commands)); ; {
		if _, err := in.In.Peek(1); err != nil {
			return replies, true, nil //nolint:nilerr // nothing is left
		}
		reply, err := in.Reply()
		if errors.Is(err, io.EOF) {
			return replies, false, nil
		} else if err != nil {
			return nil, false, history.SessionLost(fmt.Errorf("redis: %s: %w", node, err))
		}
		replies = append(replies, reply)
	}
}

// readToEnd returns the bytes before the echo of endWord. They are valid until the next exchange.
func (l *links) readToEnd(k *link) ([]byte, error) {
	const chunk = 4096
	end := fmt.Appendf(nil, "$%d\r\n%s\r\n", len(endWord), endWord)
	for l.buffer = l.buffer[:0]; len(l.buffer) < clients.AnswerMost; {
		l.buffer = slices.Grow(l.buffer, chunk)
		n, err := k.in.In.Read(l.buffer[len(l.buffer):cap(l.buffer)])
		if err != nil {
			return nil, err
		}
		l.buffer = l.buffer[:len(l.buffer)+n]
		if before, found := bytes.CutSuffix(l.buffer, end); found {
			return before, nil
		}
	}
	return nil, errors.New("the replies are too long")
}
