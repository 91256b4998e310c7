// Package addressed reaches running nodes at their addresses, with the user's credentials. The environments
// that inject faults into such nodes build on it.
package addressed

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// Environment returns an environment without faults for nodes that are already running.
func Environment() clients.Environment {
	return clients.Environment{
		Name: "existing", Shared: true, Addressed: true, Options: AccessOptions(),
		Runs: func(clients.System) error { return nil },
		New:  func(_ context.Context, s clients.Setup) (cluster.Cluster, error) { return New(s) },
	}
}

func text(name, doc string) options.Option {
	return options.Option{Name: name, Kind: options.String, Doc: doc}
}

// AccessOptions returns the options that Access reads.
func AccessOptions() []options.Option {
	return []options.Option{
		text("user", "user name"),
		text("password-env", "environment variable that contains the password"),
		text("password-file", "file that contains the password"),
		text("database", "database to connect to (PostgreSQL)"),
		{Name: "tls", Kind: options.Bool, Default: "false", Doc: "connect with TLS; the other tls options imply it"},
		text("tls-ca", "file with the CA certificates (PEM) of the nodes; default: those of this machine"),
		text("tls-cert", "file with the client's certificate (PEM)"),
		text("tls-key", "file with the key of the client's certificate (PEM)"),
		text("tls-name", "name in the nodes' certificates, if it is not the host in --nodes"),
	}
}

// Cluster is a cluster that is already running.
type Cluster struct {
	nodes  []cluster.Node
	used   map[string][]string // by node: the addresses that Up checks
	access clients.Access
}

// New returns the cluster at s.Addresses.
func New(s clients.Setup) (*Cluster, error) {
	c := &Cluster{used: map[string][]string{}}
	all, err := clients.ParseAddresses(s.Addresses)
	if err != nil {
		return nil, err
	}
	for _, a := range all {
		n, err := a.Node(s.System.Ports)
		if err != nil {
			return nil, err
		}
		c.nodes = append(c.nodes, n)
		for _, p := range s.System.Ports {
			if addr := n.Ports[p.Name]; addr != "" && len(c.used[n.Name]) < max(1, len(a.Ports)) {
				c.used[n.Name] = append(c.used[n.Name], addr)
			}
		}
	}
	c.access, err = Access(s.Access)
	return c, err
}

// Access returns the user's credentials and the TLS configuration.
func Access(o options.Values) (clients.Access, error) {
	a := clients.Access{
		User: o.String("user"), Database: o.String("database"), Space: "faultline_" + strings.ToLower(rand.Text()[:10]),
	}
	env, file := o.String("password-env"), o.String("password-file")
	switch {
	case env != "" && file != "":
		return a, errors.New("--opt password-env and password-file are mutually exclusive; use one of them")
	case env != "":
		if a.Password = os.Getenv(env); a.Password == "" {
			return a, fmt.Errorf("--opt password-env=%s: the environment variable is not set, or is empty", env)
		}
	case file != "":
		b, err := os.ReadFile(file)
		if err != nil {
			return a, fmt.Errorf("--opt password-file: %w", err)
		}
		a.Password = strings.TrimRight(string(b), "\r\n")
	}
	var err error
	a.TLS, err = tlsConfig(o)
	return a, err
}

// tlsConfig returns the TLS configuration for all nodes, or nil if the options do not ask for TLS.
func tlsConfig(o options.Values) (*tls.Config, error) {
	ca, cert, key, name := o.String("tls-ca"), o.String("tls-cert"), o.String("tls-key"), o.String("tls-name")
	if !o.Bool("tls") && ca+cert+key+name == "" {
		return nil, nil //nolint:nilnil // without TLS
	}
	c := &tls.Config{ServerName: name, MinVersion: tls.VersionTLS12}
	if ca != "" {
		b, err := os.ReadFile(ca)
		if err != nil {
			return nil, fmt.Errorf("--opt tls-ca: %w", err)
		}
		c.RootCAs = x509.NewCertPool()
		if !c.RootCAs.AppendCertsFromPEM(b) {
			return nil, fmt.Errorf("--opt tls-ca=%s: the file has no certificate in PEM format", ca)
		}
	}
	if (cert == "") != (key == "") {
		return nil, errors.New("--opt tls-cert and tls-key must be used together")
	}
	if cert != "" {
		pair, err := tls.LoadX509KeyPair(cert, key)
		if err != nil {
			return nil, fmt.Errorf("--opt tls-cert, tls-key: %w", err)
		}
		c.Certificates = []tls.Certificate{pair}
	}
	return c, nil
}

// Nodes implements cluster.Cluster.
func (c *Cluster) Nodes() []cluster.Node { return c.nodes }

// Access implements clients.Existing.
func (c *Cluster) Access() clients.Access { return c.access }

// DialTimeout is the timeout for the first connection to each node.
const DialTimeout = 5 * time.Second

// Up checks that every node can be reached.
func (c *Cluster) Up(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, DialTimeout)
	defer cancel()
	errs := make([]error, len(c.nodes))
	clients.AtOnce(cluster.Real(), c, func(i int, n cluster.Node) {
		for _, addr := range c.used[n.Name] {
			errs[i] = errors.Join(errs[i], reach(ctx, n.Name, addr))
		}
	})
	return errors.Join(errs...)
}

// reach returns an error if nothing accepts connections at an address.
func reach(ctx context.Context, node, addr string) error {
	var d net.Dialer
	conn, err := d.DialContext(ctx, "tcp", addr)
	if err != nil {
		return fmt.Errorf("cannot connect to %s: %w; check that the node runs, that --nodes has its address, and that no firewall blocks the port", node, err)
	}
	return conn.Close()
}

// Down leaves the nodes as they are.
func (*Cluster) Down(context.Context) error { return nil }
