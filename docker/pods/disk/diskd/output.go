//go:build linux

package diskd

import (
	"io"
	"os"
	"sync"
	"time"
)

const (
	// outputMost is how many of the last bytes of a program's output are kept. A JVM's stack traces fit.
	outputMost = 32 << 10
	// drainTime is how long to wait for the rest of an ended program's output. Its children may keep the pipe open.
	drainTime = 200 * time.Millisecond
)

// output keeps the end of what is written to the pipe w.
type output struct {
	r, w    *os.File
	drained chan struct{}

	mu   sync.Mutex
	text []byte
}

func newOutput() (o *output, err error) {
	o = &output{drained: make(chan struct{})}
	if o.r, o.w, err = os.Pipe(); err != nil {
		return nil, err
	}
	_ = o.w.Chmod(0o666) // lets a program that is not root open /dev/stderr
	go func() {
		defer close(o.drained)
		_, _ = io.Copy(o, o.r)
	}()
	return o, nil
}

func (o *output) Write(b []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.text = append(o.text, b...)
	o.text = o.text[max(0, len(o.text)-outputMost):]
	return len(b), nil
}

func (o *output) tail(ended bool) string {
	if ended {
		select {
		case <-o.drained:
		case <-time.After(drainTime):
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return string(o.text)
}

func (o *output) close() {
	_ = o.r.Close()
	<-o.drained
}
