package command

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline"
)

func TestOnlyAnOutdatedDefaultIsNoted(t *testing.T) {
	env, out := quiet()
	for _, test := range []faultline.Test{
		{System: "zookeeper"},
		{System: "redis"},
		{System: "redis", Version: "7.0.15"},
		{System: "redis", Image: "mine"},
		{System: "redis+postgres"},
		{System: "valkey"},
		{System: "etcd"},
	} {
		env.noteOutdated(test)
	}
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if len(lines) != 2 || !strings.HasPrefix(lines[0], "zookeeper 3.8.0") || !strings.Contains(lines[1], "--version 8.") {
		t.Errorf("got\n%s", out)
	}
}
