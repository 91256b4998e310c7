package etcd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/connectivity"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
)

// peers are a client's further sessions, one with each member, for reading the members' own data.
type peers struct {
	target clients.Target // of the client itself

	mu     sync.Mutex
	open   map[string]peer
	closed bool
}

// peer is a session with a member, and what the member said when it had last caught up.
type peer struct {
	*Client
	term  uint64
	leads bool
}

var errNoLeader = errors.New("etcd: the leader is not among the members that have caught up")

func (p *peers) nodes() []cluster.Node {
	if p.target.Cluster == nil {
		return []cluster.Node{p.target.Node}
	}
	return cluster.Serving(p.target.Cluster)
}

// await returns the members that have applied all acknowledged writes, the leader first.
func (p *peers) await(ctx context.Context) ([]peer, error) {
	nodes := p.nodes()
	results := make([]<-chan error, len(nodes))
	for i, n := range nodes {
		results[i] = clients.Go(func() error { return p.catchUp(ctx, n) })
	}
	var current []peer
	var failed error
	for i, n := range nodes {
		err := <-results[i]
		switch m, ok := p.get(n.Name); {
		case err != nil || !ok:
			failed = errors.Join(failed, err)
		case m.leads:
			current = slices.Insert(current, 0, m)
		default:
			current = append(current, m)
		}
	}
	if len(current) == 0 || !current[0].leads {
		return nil, afterWrites("waiting for the members", errors.Join(errNoLeader, failed))
	}
	return current, nil
}

// catchUp performs a linearizable read at a member. A session never reconnects, so as long as it
// works, the member has not restarted.
func (p *peers) catchUp(ctx context.Context, n cluster.Node) (err error) {
	m, ok := p.get(n.Name)
	if !ok || m.lost() {
		p.put(n.Name, peer{})
		t := p.target
		t.Node = n
		if m.Client, err = Open(ctx, t); err != nil {
			return err
		}
	}
	conn := m.driver.ActiveConnection()
	err = m.do(ctx, true, func(ctx context.Context) error {
		if _, err := pb.NewKVClient(conn).Range(ctx, &pb.RangeRequest{Key: []byte(readyKey)}); err != nil {
			return err
		}
		s, err := pb.NewMaintenanceClient(conn).Status(ctx, &pb.StatusRequest{})
		m.term, m.leads = s.GetRaftTerm(), s.GetLeader() == s.GetHeader().GetMemberId()
		return err
	})
	if p.put(n.Name, m); err != nil {
		p.put(n.Name, peer{})
		return fmt.Errorf("%s: %w", n.Name, err)
	}
	return nil
}

func (p *peers) get(node string) (peer, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	m := p.open[node]
	return m, m.Client != nil
}

// put stores a session, and closes the one that it replaces.
func (p *peers) put(node string, m peer) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if old := p.open[node].Client; old != nil && old != m.Client {
		_ = old.Close()
	}
	if p.closed && m.Client != nil {
		_ = m.Close()
	}
	p.open[node] = m
}

func (p *peers) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = true
	for _, m := range p.open {
		if m.Client != nil {
			_ = m.Close()
		}
	}
}

func (m peer) lost() bool { return m.driver.ActiveConnection().GetState() != connectivity.Ready }
