package netd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/internal/base/relay"
)

// settle handles OpHome.
func (a *Agent) settle(h agent.Home) error {
	if a.on != nil {
		return errors.New("the agent must not change the addresses of a user's machine")
	}
	switch {
	case slices.ContainsFunc(h.Hosts, func(host agent.Host) bool { return !host.Address.Is4() || len(host.Names) == 0 }):
		return errors.New("each node needs a name and an IPv4 address")
	case a.rules != nil:
		if err := assignAddresses(h, a.peers); err != nil {
			return fmt.Errorf("cannot give the node the addresses of your files: %w", err)
		}
	case len(h.Own)+len(h.Aliases) > 0: // names alone need no rules
		return fmt.Errorf("cannot keep the addresses of your files inside the containers: %w", a.broken)
	}
	a.aliases = h.Aliases
	a.peers = a.resolve(a.peers)
	for _, r := range h.Relays {
		l, err := new(net.ListenConfig).Listen(context.Background(), "tcp4", r.Listen)
		if err != nil {
			return err
		}
		a.listeners = append(a.listeners, l)
		go relay.Accept(l, func(c net.Conn) { go carry(c, r) })
	}
	questions, err := new(net.ListenConfig).ListenPacket(context.Background(), "udp4", agent.NameServer+":53")
	if err != nil {
		return err
	}
	a.listeners = append(a.listeners, questions)
	return a.names.open(questions, h.Hosts)
}

// withAliases returns the addresses of some nodes together with all others that their packets can have.
func withAliases(addrs []string, aliases []agent.Alias) []string {
	all := slices.Clone(addrs)
	for _, alias := range aliases {
		if slices.Contains(addrs, alias.Node) {
			all = append(all, alias.Address, alias.StandIn)
		}
	}
	return all
}

// relayTimeout limits the wait for a node that is cut off. The program's own timeout usually ends it earlier.
const relayTimeout = 30 * time.Second

func carry(from net.Conn, r agent.Relay) {
	dialer := net.Dialer{Timeout: relayTimeout}
	to, err := dialer.DialContext(context.Background(), "tcp4", r.Dial)
	if err != nil {
		relay.Reset(from)
		return
	}
	defer from.Close()
	defer to.Close()
	relay.Join(relay.Side{Conn: from}, relay.Side{Conn: to})
}

func (a *Agent) closeRelays() {
	for _, l := range a.listeners {
		_ = l.Close()
	}
}
