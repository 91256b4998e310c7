//go:build !short

package existing_test

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"io/fs"
	"maps"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/etcd"
	"github.com/faultline-dev/faultline/clients/mariadb"
	"github.com/faultline-dev/faultline/clients/nats"
	"github.com/faultline-dev/faultline/clients/postgres"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/clients/zookeeper"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/internal/tests/scope"
	"github.com/faultline-dev/faultline/internal/tests/testlab"
)

const password = "Correct-Horse-7"

// authority is a certificate authority with one certificate, for localhost, that servers and clients use.
type authority struct{ ca, cert, key string } // PEM

func newAuthority(t *testing.T) authority {
	t.Helper()
	issue := func(subject string, parent *x509.Certificate, signer *ecdsa.PrivateKey) (*x509.Certificate, *ecdsa.PrivateKey, string) {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		if err != nil {
			t.Fatal(err)
		}
		c := &x509.Certificate{
			SerialNumber: big.NewInt(time.Now().UnixNano()), Subject: pkix.Name{CommonName: subject}, DNSNames: []string{subject},
			NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(24 * time.Hour), BasicConstraintsValid: true, IsCA: parent == nil,
			KeyUsage:    x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature,
			ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
		}
		if parent == nil {
			parent, signer = c, key
		}
		der, err := x509.CreateCertificate(rand.Reader, c, parent, key.Public(), signer)
		if err != nil {
			t.Fatal(err)
		}
		return c, key, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	}
	root, rootKey, ca := issue("test authority", nil, nil)
	_, key, cert := issue("localhost", root, rootKey)
	der, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	return authority{ca, cert, string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))}
}

// options writes the files for clients and returns the options that name them.
func (a authority) options(t *testing.T) map[string]string {
	t.Helper()
	dir, o := t.TempDir(), map[string]string{"tls-name": "localhost"}
	for name, text := range map[string]string{"tls-ca": a.ca, "tls-cert": a.cert, "tls-key": a.key} {
		o[name] = filepath.Join(dir, name+".pem")
		if err := os.WriteFile(o[name], []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return o
}

// proxy terminates TLS in front of a server. It requires the client's certificate.
func (a authority) proxy(t *testing.T, target string, protocols ...string) string {
	t.Helper()
	pair, err := tls.X509KeyPair([]byte(a.cert), []byte(a.key))
	if err != nil {
		t.Fatal(err)
	}
	pool := x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(a.ca))
	l, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{
		Certificates: []tls.Certificate{pair}, ClientCAs: pool, ClientAuth: tls.RequireAndVerifyClientCert, NextProtos: protocols, MinVersion: tls.VersionTLS12,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			from, err := l.Accept()
			if err != nil {
				return
			}
			to, err := net.Dial("tcp", target)
			if err != nil {
				_ = from.Close()
				continue
			}
			go func() { _, _ = io.Copy(to, from); _ = to.Close() }()
			go func() { _, _ = io.Copy(from, to); _ = from.Close() }()
		}
	}()
	return l.Addr().String()
}

// inside makes the container install the certificates for the server's user. The callback can edit
// the container's environment.
func (a authority) inside(s clients.System, user string, change func(env map[string]string)) clients.System {
	pod := s.Pod
	s.Startup.Init, s.Ready = nil, func(context.Context, clients.Target) error { return nil } // the run waits for it
	s.Pod = func(l cluster.Launch) (cluster.Pod, error) {
		p, err := pod(l)
		c := &p.Containers[0]
		c.Entrypoint = []string{"sh", "-c", `mkdir -p /tls; echo "$CA" > /tls/ca.pem; echo "$CERT" > /tls/cert.pem; echo "$KEY" > /tls/key.pem
echo "$HBA" > /tls/hba.conf; echo "$SECRET" > /tls/password; chown -R ` + user + ` /tls; chmod 600 /tls/*; ` + c.Entrypoint[2]}
		c.Env["CA"], c.Env["CERT"], c.Env["KEY"], c.Env["SECRET"] = a.ca, a.cert, a.key, password
		change(c.Env)
		return p, err
	}
	return s
}

// TestIntegrationAccess tests running servers of each system with TLS and a password. Afterwards neither
// the password nor data of the run remains.
func TestIntegrationAccess(t *testing.T) {
	scope.Nightly(t)
	dockertest.Need(t)
	t.Setenv("TEST_PASSWORD", password)
	a := newAuthority(t)
	for _, c := range []struct {
		system  clients.System
		options map[string]string
		user    string
		serve   func(addr string) string // returns the address for clients
	}{
		{
			system: a.inside(redis.System(), "root", func(env map[string]string) {
				env["CONF"] += "\nport 0\ntls-port 6379\ntls-cert-file /tls/cert.pem\ntls-key-file /tls/key.pem\ntls-ca-cert-file /tls/ca.pem\nrequirepass " + password
			}),
			options: map[string]string{"mode": "single"},
		},
		{
			system: a.inside(postgres.System(), "postgres", func(env map[string]string) {
				env["HBA"] = "hostssl all all all scram-sha-256 clientcert=verify-ca"
				env["FLAGS"] += "\n--ssl=on\n--ssl_cert_file=/tls/cert.pem\n--ssl_key_file=/tls/key.pem\n--ssl_ca_file=/tls/ca.pem\n--hba_file=/tls/hba.conf"
				env["RUN"] = strings.Replace(env["RUN"], "initdb ", "initdb --pwfile=/tls/password ", 1)
			}),
			user: "postgres",
		},
		{
			system: a.inside(mariadb.System(), "mysql", func(env map[string]string) {
				env["CONF"] += "\nssl_cert=/tls/cert.pem\nssl_key=/tls/key.pem\nssl_ca=/tls/ca.pem"
				env["RUN"] = strings.Replace(env["RUN"], "CREATE USER root@'%%'", "CREATE USER root@'%%' IDENTIFIED BY '"+password+"' REQUIRE X509", 1)
			}),
			user: "root",
		},
		{
			system: quickPasswords(etcd.System()), user: "root",
			serve: func(addr string) string { enableAuth(t, addr); return a.proxy(t, addr, "h2") },
		},
		{system: a.secureNATS(), user: "me", options: map[string]string{"reads": "leader"}},
		{
			system: zookeeper.System(), user: "me",
			serve: func(addr string) string { return a.proxy(t, addr) },
		},
	} {
		t.Run(c.system.Name, func(t *testing.T) {
			nodes, _ := dockertest.Up(t, c.system, 1, c.options, c.system.Versions.Known[0])
			addr := nodes.Nodes()[0].Ports[c.system.Ports[0].Name]
			if c.serve != nil {
				addr = c.serve(addr)
			}
			test := faultline.Test{
				System: c.system.Name, Workload: "register", On: "existing", Nodes: 1, Addresses: "db=" + addr,
				Time: 2 * time.Second, Concurrency: "3", Rate: 100, Options: a.options(t),
			}.WithSeed(0)
			maps.Copy(test.Options, c.options)
			test.Options["password-env"], test.Options["startup"] = "TEST_PASSWORD", "5m"
			test.Options["timeout"] = "20s" // the machine may be busy
			if c.user != "" {
				test.Options["user"] = c.user
			}
			lab := testlab.Lab()
			lab.Folder = t.TempDir()
			lab.Warn = func(text string) {
				if strings.Contains(text, "remain on the nodes") {
					t.Error(text)
				}
			}
			run, err := lab.Run(t.Context(), test)
			if err != nil || run.Verdict == checker.Invalid || run.Ops.OK == 0 {
				t.Fatalf("got %v, %v: %s", run.Verdict, err, run.Why())
			}
			err = filepath.WalkDir(lab.Folder, func(path string, d fs.DirEntry, err error) error {
				if err == nil && d.Type().IsRegular() {
					var b []byte
					if b, err = os.ReadFile(path); strings.Contains(string(b), password) || strings.Contains(string(b), a.key) {
						t.Errorf("%s contains a secret", path)
					}
				}
				return err
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
}

// secureNATS returns NATS with TLS and a password.
func (a authority) secureNATS() clients.System {
	s := nats.System()
	s.Startup.Init = nil
	s.Ready = func(ctx context.Context, t clients.Target) error {
		if _, err := s.Open(ctx, t); err != nil && !strings.Contains(err.Error(), "requires TLS") {
			return err
		}
		return nil
	}
	s.Pod = func(l cluster.Launch) (cluster.Pod, error) {
		p, err := nats.System().Pod(l)
		c := &p.Containers[0]
		maps.Copy(c.Configs, map[string]string{"/ca": a.ca, "/cert": a.cert, "/key": a.key})
		c.Args = append(c.Args, "--tlsverify", "--tlscacert=/ca", "--tlscert=/cert", "--tlskey=/key", "--user=me", "--pass="+password)
		return p, err
	}
	return s
}

// quickPasswords makes etcd hash passwords with less work, since each session sends one.
func quickPasswords(s clients.System) clients.System {
	pod := s.Pod
	s.Pod = func(l cluster.Launch) (cluster.Pod, error) {
		p, err := pod(l)
		p.Containers[0].Args = append(p.Containers[0].Args, "--bcrypt-cost=4")
		return p, err
	}
	return s
}

// enableAuth gives an etcd server a user with a password.
func enableAuth(t *testing.T, addr string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	c, err := clientv3.New(clientv3.Config{Endpoints: []string{addr}, Logger: zap.NewNop(), Context: ctx})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	for {
		if _, err = c.Get(ctx, "x"); err == nil || ctx.Err() != nil {
			break
		}
	}
	if err == nil {
		_, err = c.UserAdd(ctx, "root", password)
	}
	if err == nil {
		_, err = c.UserGrantRole(ctx, "root", "root")
	}
	if err == nil {
		_, err = c.AuthEnable(ctx)
	}
	if err != nil {
		t.Fatal(err)
	}
}
