package existing

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/crypto/ssh"
	"golang.org/x/crypto/ssh/agent"
	"golang.org/x/crypto/ssh/knownhosts"

	"github.com/faultline-dev/faultline/internal/env/addressed"
	"github.com/faultline-dev/faultline/options"
)

// login contains what faultline needs to connect to the nodes' machines over SSH.
type login struct {
	user  string
	port  int
	keys  []ssh.Signer
	known ssh.HostKeyCallback // checks the machines' keys
}

// newLogin reads the user's keys and the known hosts. The caller must call the returned function
// after the last dial.
func newLogin(ctx context.Context, o options.Values) (l login, end func(), err error) {
	l = login{user: o.String("ssh"), port: o.Int("ssh-port")}
	end = func() {}
	home, err := os.UserHomeDir()
	if err != nil {
		return l, end, fmt.Errorf("--opt ssh: %w", err)
	}
	dir := filepath.Join(home, ".ssh")
	if l.known, err = knownHosts(filepath.Join(dir, "known_hosts"), "/etc/ssh/ssh_known_hosts"); err != nil {
		return l, end, fmt.Errorf("--opt ssh: %w", err)
	}
	if path := o.String("ssh-key"); path != "" {
		key, err := readKey(path)
		if err != nil {
			return l, end, fmt.Errorf("--opt ssh-key: %w", err)
		}
		l.keys = []ssh.Signer{key}
		return l, end, nil
	}
	if c, err := (&net.Dialer{}).DialContext(ctx, "unix", os.Getenv("SSH_AUTH_SOCK")); err == nil {
		end = func() { _ = c.Close() }
		l.keys, _ = agent.NewClient(c).Signers() // on error, fall back to the key files
	}
	var errs error
	for _, name := range []string{"id_ed25519", "id_ecdsa", "id_rsa"} {
		key, err := readKey(filepath.Join(dir, name))
		if err == nil {
			l.keys = append(l.keys, key)
		} else if !errors.Is(err, os.ErrNotExist) {
			errs = errors.Join(errs, err)
		}
	}
	if len(l.keys) == 0 {
		err = errors.Join(fmt.Errorf("--opt ssh: neither the SSH agent nor %s has a key that can be used; run ssh-add, or name a key with --opt ssh-key=FILE", dir), errs)
	}
	return l, end, err
}

func readKey(path string) (ssh.Signer, error) {
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	key, err := ssh.ParsePrivateKey(b)
	if _, locked := errors.AsType[*ssh.PassphraseMissingError](err); locked {
		return nil, fmt.Errorf("%s has a passphrase: run `ssh-add %s`, and omit --opt ssh-key", path, path)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return key, nil
}

// knownHosts reads the given files. It ignores files that do not exist.
func knownHosts(files ...string) (ssh.HostKeyCallback, error) {
	var there []string
	for _, f := range files {
		if _, err := os.Stat(f); err == nil {
			there = append(there, f)
		}
	}
	return knownhosts.New(there...)
}

// dial connects to a machine.
func (l login) dial(ctx context.Context, host string) (*ssh.Client, error) {
	addr := net.JoinHostPort(host, strconv.Itoa(l.port))
	ctx, cancel := context.WithTimeout(ctx, 2*addressed.DialTimeout)
	defer cancel()
	conn, err := (&net.Dialer{}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("%w; check that an SSH server runs there, or set --opt ssh-port", err)
	}
	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })
	c, channels, requests, err := ssh.NewClientConn(conn, addr, &ssh.ClientConfig{
		User: l.user, Auth: []ssh.AuthMethod{ssh.PublicKeys(l.keys...)},
		HostKeyCallback: l.known, HostKeyAlgorithms: l.algorithms(addr, conn.RemoteAddr()),
	})
	if err == nil && !stop() {
		err = errors.Join(ctx.Err(), c.Close())
	}
	if err != nil {
		_ = conn.Close()
		return nil, l.explain(host, err)
	}
	return ssh.NewClient(c, channels, requests), nil
}

// algorithms returns the host key algorithms that known_hosts lists for a machine, or nil.
func (l login) algorithms(addr string, remote net.Addr) (all []string) {
	if e, ok := errors.AsType[*knownhosts.KeyError](l.known(addr, remote, noKey{})); ok {
		for _, k := range e.Want {
			if k.Key.Type() == ssh.KeyAlgoRSA {
				all = append(all, ssh.KeyAlgoRSASHA256, ssh.KeyAlgoRSASHA512)
			} else {
				all = append(all, k.Key.Type())
			}
		}
	}
	return all
}

// noKey is a dummy host key. Verifying it always fails, with an error that lists the machine's
// known keys.
type noKey struct{}

func (noKey) Type() string                        { return "none" }
func (noKey) Marshal() []byte                     { return nil }
func (noKey) Verify([]byte, *ssh.Signature) error { return errors.New("not a key") }

// explain adds advice for the user to an error.
func (l login) explain(host string, err error) error {
	try := fmt.Sprintf("ssh -p %d %s@%s", l.port, l.user, host)
	e, unproven := errors.AsType[*knownhosts.KeyError](err)
	switch {
	case unproven && len(e.Want) == 0:
		return fmt.Errorf("the key of %s is not in ~/.ssh/known_hosts: run `%s` once and verify the fingerprint", host, try)
	case unproven:
		return fmt.Errorf("the key of %s differs from the one in %s, line %d: if the machine has a new key, remove that line, and run `%s` once", host, e.Want[0].Filename, e.Want[0].Line, try)
	case strings.Contains(err.Error(), "unable to authenticate"):
		return fmt.Errorf("%s accepts none of your keys for the user %s: add one with `ssh-copy-id -p %d %s@%s`", host, l.user, l.port, l.user, host)
	}
	return fmt.Errorf("%w; does `%s` work?", err, try)
}
