package netd

import (
	"errors"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

func TestWithoutAbortsAConnectionIsResetWhenItIsUsed(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs to be root, for network namespaces")
	}
	l := newLab(t, withoutAborts)
	features := l.ask(l.nodes[n2], agent.Request{Op: agent.OpFeatures}).Features
	if why := features[agent.FeatureRefuse]; why != "" {
		t.Skip(why)
	}
	if features[agent.FeatureReset] == "" {
		t.Error("the agent claims that it can abort connections")
	}
	var server net.Listener
	var open net.Conn
	within(t, l.ns(n2), func() (err error) {
		server, err = net.Listen("tcp4", net.JoinHostPort(l.nodes[n2].addr, "0"))
		return err
	})
	defer server.Close()
	within(t, l.ns(n1), func() (err error) {
		open, err = net.DialTimeout("tcp4", server.Addr().String(), 5*time.Second)
		return err
	})
	defer open.Close()
	l.ask(l.nodes[n2], agent.Request{Op: agent.OpReset, ID: "a", In: []string{l.nodes[n1].addr}})

	_, sent := open.Write([]byte("ping"))
	if err := errors.Join(sent, open.SetDeadline(time.Now().Add(5*time.Second))); err != nil {
		t.Fatal(err)
	}
	if _, err := open.Read(make([]byte, 1)); !errors.Is(err, syscall.ECONNRESET) {
		t.Errorf("got %v, want a reset", err)
	}
}
