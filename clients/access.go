package clients

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/cluster"
)

// Existing is implemented by clusters that faultline did not start. Other applications may share
// these nodes, so clients must leave their settings and data alone.
type Existing interface {
	Access() Access
}

// Access describes how clients connect to an existing cluster, and where they keep their data.
type Access struct {
	TLS            *tls.Config // nil for connections without TLS
	User, Password string
	Database       string // name of the database; "" for the default or if the system has only one
	// Space is the run's namespace: a prefix for every key, table or topic that the run creates. It
	// consists of letters, digits and _.
	Space string

	bridge Bridged // nil for other clusters
}

// AccessTo returns how clients connect to c. If faultline has started c, the result has at most
// the credentials from a system file.
func AccessTo(c cluster.Cluster) Access {
	if e, ok := c.(Existing); ok {
		return e.Access()
	}
	var a Access
	if l, ok := c.(LoggedIn); ok {
		a = l.Login()
	}
	a.bridge, _ = c.(Bridged)
	return a
}

// Bridged is implemented by clusters whose nodes have published ports, but can also be reached on their own network.
type Bridged interface {
	// DirectAddresses maps the address of each published port to the node's own address.
	DirectAddresses() map[string]string
}

// Config returns the TLS configuration for the node at addr, or nil if the cluster does not use
// TLS.
func (a Access) Config(addr string, protocols ...string) *tls.Config {
	if a.TLS == nil {
		return nil
	}
	c := a.TLS.Clone()
	c.NextProtos = protocols
	if c.ServerName == "" {
		c.ServerName, _, _ = net.SplitHostPort(addr)
	}
	return c
}

// Dial connects to addr, with TLS if the cluster requires it.
func (a Access) Dial(ctx context.Context, addr string, protocols ...string) (net.Conn, error) {
	to := addr
	if a.bridge != nil { // Docker's proxy would take about a tenth of a run's processor time
		to = cmp.Or(a.bridge.DirectAddresses()[addr], addr)
	}
	var d net.Dialer
	raw, err := d.DialContext(ctx, "tcp", to)
	if err != nil || a.TLS == nil {
		return raw, err
	}
	return Encrypt(ctx, raw, a.Config(addr, protocols...))
}

// Encrypt performs the TLS handshake over an open connection. If that fails, it closes the
// connection.
func Encrypt(ctx context.Context, raw net.Conn, c *tls.Config) (net.Conn, error) {
	conn := tls.Client(raw, c)
	if err := conn.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(fmt.Errorf("TLS: %w", err), raw.Close())
	}
	return conn, nil
}

// Address is the address of a node that is already running.
type Address struct {
	Name, Host string
	Ports      []int // in the order of the system's ports; missing ports at the end get their default numbers
}

// maxNodes is the maximum number of nodes.
const maxNodes = 9

// ParseAddresses parses comma-separated addresses: "n1=10.0.0.1:6379,n2=10.0.0.2:6379". Without
// names, the nodes are n1, n2, … If the system has several ports, they are separated by slashes:
// "n1=10.0.0.1:6379/26379".
func ParseAddresses(text string) ([]Address, error) {
	var all []Address
	for part := range strings.SplitSeq(text, ",") {
		name, at, named := strings.Cut(strings.TrimSpace(part), "=")
		if !named {
			name, at = fmt.Sprintf("n%d", len(all)+1), name
		}
		a, err := parseAddress(name, at)
		if err != nil {
			return nil, err
		}
		if slices.ContainsFunc(all, func(o Address) bool { return o.Name == a.Name }) {
			return nil, fmt.Errorf("the name %s is used twice", a.Name)
		}
		all = append(all, a)
	}
	if len(all) > maxNodes {
		return nil, fmt.Errorf("%d addresses; expected at most %d", len(all), maxNodes)
	}
	return all, nil
}

func parseAddress(name, at string) (Address, error) {
	if strings.Contains(at, "@") {
		return Address{}, fmt.Errorf("%s: an address must not contain a user or password; use --opt user=NAME --opt password-env=VARIABLE", name)
	}
	wrong := fmt.Errorf("%q: expected addresses like n1=10.0.0.1:7000,n2=10.0.0.2:7000", at)
	plain := func(r rune) bool {
		return r == '-' || r == '_' || r == '.' || r >= '0' && r <= '9' || r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z'
	}
	if name == "" || name == cluster.Clients || strings.ContainsFunc(name, func(r rune) bool { return !plain(r) }) {
		return Address{}, fmt.Errorf("%q cannot be the name of a node: expected letters, digits, dots, - and _", name)
	}
	a := Address{Name: name, Host: strings.Trim(at, "[]")}
	if !strings.Contains(at, ":") || strings.HasSuffix(at, "]") { // without a port
		if a.Host == "" || strings.Contains(at, "/") {
			return a, wrong
		}
		return a, nil
	}
	first, others, _ := strings.Cut(at, "/")
	host, port, err := net.SplitHostPort(first)
	if err != nil || host == "" {
		return a, wrong
	}
	a.Host = host
	for text := range strings.SplitSeq(strings.TrimSuffix(port+"/"+others, "/"), "/") {
		n, err := strconv.ParseUint(text, 10, 16)
		if err != nil || n == 0 {
			return a, wrong
		}
		a.Ports = append(a.Ports, int(n))
	}
	return a, nil
}

// Node converts the address to a cluster.Node. ports lists the ports that the system needs.
func (a Address) Node(ports []cluster.Port) (cluster.Node, error) {
	n := cluster.Node{Name: a.Name, Host: a.Host, Ports: map[string]string{}}
	given := a.Ports
	for _, p := range ports {
		if p.Peer {
			continue
		}
		if len(given) > 0 {
			p.Number, given = given[0], given[1:]
		}
		if p.Number > 0 {
			n.Ports[p.Name] = net.JoinHostPort(a.Host, strconv.Itoa(p.Number))
		}
	}
	if len(given) > 0 {
		return n, fmt.Errorf("%s: %d ports are too many for this system", a.Name, len(a.Ports))
	}
	return n, nil
}
