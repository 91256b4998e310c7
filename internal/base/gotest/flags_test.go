package gotest_test

import (
	"testing"

	"github.com/faultline-dev/faultline/internal/base/gotest"
)

func TestMessagesNameOnlyWhatAGoTestHas(t *testing.T) {
	fields := map[string]string{"--opt": "Options", "--for": "Limits.For", "--nodes": "", "--rate": ""}
	for message, want := range map[string]string{
		"it hangs (--opt timeout); a longer --for tries more.": `it hangs (Options["timeout"]); a longer Limits.For tries more.`,
		"add --opt ttl=5s.":                                `add Options["ttl"] = "5s".`,
		"one node, not 3; omit --nodes and --opt mode":     "one node, not 3",
		"It was slow. Use a lower --rate. Then try again.": "It was slow. Then try again.",
		"use more servers (--nodes), or less load":         "use more servers, or less load",
		"Redis forgets; start it with --appendonly yes":    "Redis forgets; start it with --appendonly yes",
	} {
		if got := gotest.WithoutFlags(message, fields); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
