package clients

import (
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
)

// Go calls f in a new goroutine and sends its error to the returned channel. If f panics, Go sends
// an error instead of ending the process. This matters because unexpected responses make some
// drivers panic.
func Go(f func() error) <-chan error {
	result := make(chan error, 1)
	go func() {
		var err error
		defer func() {
			if p := recover(); p != nil {
				err = fmt.Errorf("panic in %s: %v", panicked(), p)
			}
			result <- err
		}()
		err = f()
	}()
	return result
}

// panicked returns the function and line that panicked. Only deferred functions may call it.
func panicked() string {
	callers := make([]uintptr, 32)
	frames := runtime.CallersFrames(callers[:runtime.Callers(3, callers)])
	for {
		f, more := frames.Next()
		if !strings.HasPrefix(f.Function, "runtime.") || !more {
			return fmt.Sprintf("%s (%s:%d)", f.Function, filepath.Base(f.File), f.Line)
		}
	}
}
