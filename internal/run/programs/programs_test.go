package programs

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/run/probes"
)

func TestWhichFaultsThePoolCutsFor(t *testing.T) {
	t.Parallel()
	for fault, want := range map[string]bool{
		"client": true, "client:cut": true,
		"client:kill": false, "request:cut-client": false, "partition:clients": false,
	} {
		if got := cutsProgram(fault); got != want {
			t.Errorf("%s: got %v", fault, got)
		}
	}
}

// newGroup returns a group without programs, in a run without probes.
func newGroup() *Group {
	site := probes.Site{OpTimeout: time.Second}
	return NewGroup(Config{Site: site, Relayed: &clientprogram.Pool{}, WasProbed: func(string) bool { return false }})
}

func TestASwampedStoreIsNotTheFaultOfTheProgram(t *testing.T) {
	t.Parallel()
	for _, readsTimeOut := range []bool{false, true} {
		g := newGroup()
		why := ""
		perform := func(f string, at time.Duration, err error) {
			why += g.Review(history.Event{F: f, Time: at}, history.Event{Time: at + time.Second}, err, false)
		}
		perform("read", 0, nil)
		if readsTimeOut {
			perform("read", 0, context.DeadlineExceeded)
		}
		for second := range 5 {
			perform("cas", time.Duration(second)*time.Second, context.DeadlineExceeded)
		}
		if g.IsBroken() == readsTimeOut {
			t.Errorf("if reads time out too is %v, the reason is %q", readsTimeOut, why)
		}
	}
}

func TestAFollowersRefusalIsNotTheFaultOfTheProgram(t *testing.T) {
	t.Parallel()
	for node, isBlamed := range map[string]bool{"n1": true, "n2": false} {
		g := newGroup()
		g.SomeRefuse = true
		why := g.Review(history.Event{F: "add", Node: "n1"}, history.Event{}, nil, false)
		for second := range 5 {
			read := history.Event{F: "read", Node: node, Time: time.Duration(second) * time.Second}
			why += g.Review(read, read, errors.New("this node is a standby"), false)
		}
		if g.IsBroken() != isBlamed {
			t.Errorf("after errors at %s, the reason is %q", node, why)
		}
	}
}
