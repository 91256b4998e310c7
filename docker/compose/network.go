package compose

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/faultline-dev/faultline/cluster"
)

// Home returns the names and addresses of one of the service's nodes. Docker resolves the names only while the container runs.
func (s *Service) Home(node string) *cluster.Home {
	var names []string
	for _, name := range slices.Concat([]string{cmp.Or(s.Hostname, node), node, s.containerNames[node]}, s.Aliases) {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return &cluster.Home{Hostname: s.Hostname, Names: names, Addresses: s.Addresses, NamesVanish: !s.inExtraHosts}
}

// addressesOf returns the fixed IPv4 addresses of a service.
func addressesOf(in types.ServiceConfig) (addresses []string, _ error) {
	for _, name := range slices.Sorted(maps.Keys(in.Networks)) {
		n := in.Networks[name]
		if n == nil || n.Ipv4Address == "" {
			continue
		}
		if addr, _ := netip.ParseAddr(n.Ipv4Address); !addr.Is4() || !addr.IsGlobalUnicast() {
			return nil, fmt.Errorf("ipv4_address %.60q is no address that a container can have", n.Ipv4Address)
		}
		addresses = append(addresses, n.Ipv4Address)
	}
	if addresses != nil && in.GetScale() > 1 {
		return nil, errors.New("its replicas cannot share a fixed address; remove ipv4_address")
	}
	return addresses, nil
}

// holderOf returns the service that keeps running and has a fixed address, or nil.
func (p *Project) holderOf(address string) *Service {
	return p.find(func(s *Service) bool { return !s.Job && slices.Contains(s.Addresses, address) })
}

// checkAddresses returns an error if two services have the same fixed address.
func (p *Project) checkAddresses() error {
	for _, s := range p.Services {
		for _, address := range s.Addresses {
			if first := p.holderOf(address); !s.Job && first != s {
				return fmt.Errorf("the services %s and %s both have the address %s; change one", first.Name, s.Name, address)
			}
		}
	}
	return nil
}

// linkExtraHosts gives each name in a service's extra_hosts to the service with that fixed address.
func (p *Project) linkExtraHosts(src *source, s *Service) {
	hosts := src.Services[s.Name].ExtraHosts
	for _, name := range slices.Sorted(maps.Keys(hosts)) {
		for _, address := range hosts[name] {
			if holder := p.holderOf(address); holder != nil {
				holder.Aliases, holder.inExtraHosts = append(holder.Aliases, name), true
			} else {
				src.notes.add("extra_hosts", "extra_hosts is ignored, except for the fixed addresses of services", s.Name)
			}
		}
	}
}
