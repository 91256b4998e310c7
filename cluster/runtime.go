package cluster

import (
	"context"
	"fmt"
	"runtime/debug"
	"time"
)

// Real returns a Runtime that uses this machine's clock. Its clock starts at 0 when Real is called.
func Real() Runtime { return machine{time.Now()} }

type machine struct{ start time.Time }

func (m machine) Now() time.Duration { return time.Since(m.start) }

func (machine) Sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

func (machine) WithTimeout(ctx context.Context, d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(ctx, d)
}

// Go implements Runtime. A panic in f is caught and raised again by the returned wait function,
// where the caller can recover from it.
func (machine) Go(f func()) (wait func()) {
	done := make(chan struct{})
	var crash any
	go func() {
		defer close(done)
		defer func() {
			if p := recover(); p != nil {
				crash = fmt.Sprintf("%v\n%s", p, debug.Stack())
			}
		}()
		f()
	}()
	return func() {
		if <-done; crash != nil {
			panic(crash)
		}
	}
}
