package faultlinetc

import (
	"fmt"
	"testing"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/faultlinetest"
)

// Test runs clients of an object under random faults, checks their history with the object's model, and reports like
// [Cluster.Check]. Connect gets an address that leads to the object's Port in one of the containers, through a relay.
//
// The default faults lose replies, deliver them late and cut clients off, once for longer than an ordinary lease. They
// also partition, kill and pause the containers.
func (c *Cluster) Test[C, I, O any](tb testing.TB, o faultlinetest.Object[C, I, O]) faultline.Run {
	tb.Helper()
	if o.Port == 0 {
		o.Port = c.onlyPort(tb)
	}
	system, workload, test, err := o.Parts()
	must(tb, err)
	if test.Nemesis == "" && test.Plan == "" {
		test.Nemesis = "request:reset,request:hold,request:cut-client," + defaultFaults(len(c.ids) > 1)
	}
	return c.Check(tb, system, workload, test)
}

// onlyPort returns the TCP port that the containers expose.
func (c *Cluster) onlyPort(tb testing.TB) int {
	tb.Helper()
	ports := c.adopted.ExposedPorts()
	if len(ports) != 1 {
		must(tb, fmt.Errorf("the containers expose the TCP ports %v; set Object.Port to the one for clients", ports))
	}
	return ports[0]
}
