package goroutines

import (
	"slices"
	"strings"
	"testing"
)

func TestMain(m *testing.M) { MustEnd(m) }

func TestAWaitingGoroutineIsSeen(t *testing.T) {
	go func() { <-t.Context().Done() }()
	isOurs := func(stack string) bool { return strings.Contains(stack, t.Name()) }
	if stacks := slices.DeleteFunc(others(), func(stack string) bool { return !isOurs(stack) }); len(stacks) != 1 {
		t.Errorf("got %q", stacks)
	}
}
