package adopted

import (
	"slices"

	"github.com/moby/moby/api/types/network"
)

// ExposedPorts returns the TCP ports that the test has exposed of any container.
func (c *Cluster) ExposedPorts() (ports []int) {
	for _, n := range c.nodes {
		for port := range n.found.HostConfig.PortBindings {
			if port.Proto() == network.TCP {
				ports = append(ports, int(port.Num()))
			}
		}
	}
	slices.Sort(ports)
	return slices.Compact(ports)
}
