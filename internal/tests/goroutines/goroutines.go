// Package goroutines checks that tests leave no goroutine behind. A library for that would get into each user's go.sum.
package goroutines

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"
)

const (
	// patience is how long a goroutine may take to end on a busy machine.
	patience = 5 * time.Second
	// stacksMax holds the stacks of several hundred goroutines.
	stacksMax = 1 << 20
)

// MustEnd runs the tests of a package from its TestMain. It fails if they pass but a goroutine of theirs does not end.
func MustEnd(m *testing.M) {
	if m.Run() != 0 {
		return // the test binary exits with the code of Run
	}
	deadline := time.Now().Add(patience)
	for stacks := others(); len(stacks) > 0; stacks = others() {
		if time.Now().After(deadline) {
			fmt.Fprintf(os.Stderr, "the tests have left goroutines behind:\n\n%s\n", strings.Join(stacks, "\n\n"))
			os.Exit(1) //nolint:forbidigo // this is the main function of a test
		}
		time.Sleep(10 * time.Millisecond)
	}
}

// others returns the stacks of all goroutines but the caller's, and the one of os/signal, which never ends.
func others() []string {
	text := make([]byte, stacksMax)
	stacks := strings.Split(string(text[:runtime.Stack(text, true)]), "\n\n")
	return slices.DeleteFunc(stacks[1:], func(stack string) bool { return strings.Contains(stack, "\nos/signal.loop(") })
}
