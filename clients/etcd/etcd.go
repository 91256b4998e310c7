// Package etcd defines etcd as a system under test. Each client is connected to one member and
// makes one attempt per operation.
//
// An error is definite if it proves that the operation did not take effect and never will:
//
//	error                                      definite  why
//	no session (refused, no HTTP/2 handshake)  yes       no request was written
//	the request's headers were never written   yes       the driver's statistics show it
//	etcdserver: no leader                      yes       refused before it was proposed (we require a leader)
//	etcdserver: too many requests              yes       refused before it was proposed
//	etcdserver: … invalid argument             yes       refused before it was proposed
//	etcdserver: rpc not supported for learner  yes       refused before any handler saw it
//	etcdserver: not capable                    yes       refused before any handler saw it
//	unimplemented                              yes       refused before any handler saw it
//	a transaction's condition does not hold    yes       its writes were not executed
//	etcdserver: request timed out              no        the write may already be in a log
//	etcdserver: leader changed                 no        the write may already be in a log
//	etcdserver: mvcc: database space exceeded  no        the write that exceeds the quota is carried out
//	deadline exceeded, canceled                no        the server may have received the request
//	EOF, reset after the request               no        the server may have received the request
//	anything else                              no
//
// classify.go implements this table; tests verify it.
package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/bulk"
	"github.com/faultline-dev/faultline/clients/internal/changed"
	"github.com/faultline-dev/faultline/clients/internal/formed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// Names of a member's ports.
const (
	clientPort = "client"
	peerPort   = "peer"
	// These are the usual numbers of the ports.
	clientNumber, peerNumber = 2379, 2380
)

// Values of the option "reads".
const (
	linearizable = "linearizable"
	serializable = "serializable"
)

// System returns the definition of etcd.
func System() clients.System {
	return clients.System{
		Name: "etcd",
		Doc:  "etcd 3.4 and newer, built from its Go modules",
		Options: append([]options.Option{
			clients.Reads("linearizable reads are confirmed by a quorum; serializable (or local) reads return the member's own data, which may be stale",
				[]string{serializable, "local"}, linearizable, serializable, "local"),
			recipeOption(), offer().Form(), offer().Size(),
			campaignOption(), crossCheckOption(), besideOption(), bulk.Option(),
			{
				Name: "strict-reconfig", Kind: options.Bool, Advanced: true, Default: "false",
				Doc:       "etcd's --strict-reconfig-check: change the membership only if all members were connected for the last 5 s",
				Fixed:     "with true, etcd would refuse most changes of members in a short run",
				Describes: true,
			},
			{
				Name: "heartbeat", Kind: options.Duration, Default: "50ms", Min: "10ms", Max: "1s",
				Doc:  "etcd's --heartbeat-interval",
				Hunt: []string{"20ms", "100ms"}, Alone: "10ms", Rounds: "30ms",
				Describes: true,
			},
			{
				Name: "election", Kind: options.Duration, Default: "500ms", Min: "50ms", Max: "50s",
				Doc:  "etcd's --election-timeout",
				Hunt: []string{"500ms", "1s"}, Alone: "50ms", Rounds: "300ms",
				Describes: true,
			},
		}, tunings().Options()...),
		Ports: []cluster.Port{
			{Name: clientPort, Number: clientNumber},
			{Name: peerPort, Number: peerNumber, Peer: true},
		},
		Pod:      pod,
		Ready:    ready,
		Guide:    guide(),
		Open:     func(ctx context.Context, t clients.Target) (clients.Client, error) { return Open(ctx, t) },
		Methods:  func() any { return &Client{} },
		Startup:  clients.Startup{Images: []clients.Image{image()}, Formed: formed.ByViewsOrKey(view, Open)},
		Versions: clients.Versions{Known: image().Versions, Running: version, Upgrade: upgradable},
		Promises: clients.Promises{
			Consistency:    promise,
			Ordered:        clients.PerStore, // the revision; each operation is one transaction
			MajorityServes: true,
			Decisions: func(string, options.Values) []cluster.Decision {
				return []cluster.Decision{{Clock: cluster.Monotonic, What: "elections"}, {Clock: cluster.Monotonic, What: "expiry of leases"}}
			},
		},
		Leader: clients.Leader{
			Failover: func(o options.Values) time.Duration { return 3 * o.Duration("election") },
			Find:     leader,
			Leads:    leads,
			Prompt:   clients.Always,
		},
		Admin: clients.Admin{Clean: clean, Members: newMembers, Tasks: maintenance()},
		Logs:  clients.Logs{Paths: paths, Roles: roles},
		State: clients.State{
			Keys:           inspect,
			Status:         describe,
			CompareDigests: compareDigests,
			FindDivergence: findDivergence,
		},
		Config:   clients.Config{Check: check, Settings: serverSettings, Deploy: deploy},
		Drivers:  clients.Drivers{Connection: connection, Stores: stores(), Protocol: protocol()},
		SelfTest: clients.SelfTest{Conformance: conformance},
	}
}

// check rejects options that etcd would reject later with a less clear error.
func check(o options.Values) error {
	if h, e := o.Duration("heartbeat"), o.Duration("election"); e < 5*h {
		return fmt.Errorf("etcd: election=%v is too short: it must be at least 5 × heartbeat (%v)", e, h)
	}
	return cmp.Or(tunings().Check(o), offer().Check(o))
}

func pod(l cluster.Launch) (cluster.Pod, error) {
	ms := func(name string) string {
		d := options.Values(l.Options).Duration(name)
		return strconv.FormatInt(d.Milliseconds(), 10)
	}
	args := addresses(l)
	if strict := l.Options["strict-reconfig"]; strict != "" {
		args = append(args, "--strict-reconfig-check="+strict)
	}
	if l.Options["heartbeat"] != "" && l.Options["election"] != "" {
		args = append(args, "--heartbeat-interval", ms("heartbeat"), "--election-timeout", ms("election"))
	}
	return cluster.Pod{Containers: []cluster.Container{container(l, tuned(l.Version, l.Options, args...))}}, nil
}

// addresses returns the flags that give a member its place in the cluster, each followed by its value.
func addresses(l cluster.Launch) []string {
	url := func(node, port string) string { return "http://" + l.Dial[node][port] }
	var members []string
	for _, n := range l.Nodes {
		members = append(members, n+"="+url(n, peerPort))
	}
	return []string{
		"--name", l.Node, "--data-dir", l.Dir + "/etcd",
		"--listen-client-urls", "http://" + l.Listen[clientPort], "--advertise-client-urls", url(l.Node, clientPort),
		"--listen-peer-urls", "http://" + l.Listen[peerPort], "--initial-advertise-peer-urls", url(l.Node, peerPort),
		"--initial-cluster", strings.Join(members, ","), "--initial-cluster-state", "new", "--initial-cluster-token", "faultline",
		"--logger", "zap",
	}
}

func container(l cluster.Launch, args []string) cluster.Container {
	server := cluster.Container{
		Name: "db", Image: image().Ref(l.Version), Entrypoint: []string{"/usr/local/bin/etcd"}, Args: args, Data: l.Dir,
	}
	if l.Version == "" || strings.HasPrefix(l.Version, "3.4.") { // an image may have any version
		// Before 3.5, etcd exits on Arm without this. Elsewhere it has no effect.
		server.Env = map[string]string{"ETCD_UNSUPPORTED_ARCH": "arm64"}
	}
	return server
}

func changes(o options.Values, _ int) []clients.Setting {
	return tunings().Defaults(changed.Defaults{
		"--heartbeat-interval": "100", "--election-timeout": "1000", "--strict-reconfig-check": "true", "--logger": "capnslog in etcd 3.4, and zap since 3.5",
	}).In("=", tunings().Apply(o,
		fmt.Sprint("--heartbeat-interval=", o.Duration("heartbeat").Milliseconds()), fmt.Sprint("--election-timeout=", o.Duration("election").Milliseconds()),
		fmt.Sprint("--strict-reconfig-check=", o.Bool("strict-reconfig")), "--logger=zap")...)
}

// readyKey is the key that the readiness check reads. It is never written.
const readyKey = "faultline/ready"

// ready performs a linearizable read, which proves that the member responds and that there is a
// leader.
func ready(ctx context.Context, t clients.Target) error {
	c, err := Open(ctx, t)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	ctx, cancel := clients.Limited(ctx, c.limit)
	defer cancel()
	_, err = c.driver.Get(ctx, readyKey)
	return err
}

// view returns a member's list of members.
func view(ctx context.Context, t clients.Target) (formed.View, error) {
	c, err := Open(ctx, t)
	if err != nil {
		return formed.View{}, err
	}
	defer func() { _ = c.Close() }()
	r, err := pb.NewClusterClient(c.driver.ActiveConnection()).MemberList(ctx, &pb.MemberListRequest{})
	h := r.GetHeader()
	return formed.View{Cluster: strconv.FormatUint(h.GetClusterId(), 16), Node: strconv.FormatUint(h.GetMemberId(), 16), Size: len(r.GetMembers())}, err
}

// clean removes all keys that begin with the given prefix.
func clean(ctx context.Context, t clients.Target, space string) error {
	c, err := Open(ctx, t)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	_, err = c.driver.Delete(ctx, space, clientv3.WithPrefix())
	return err
}

// version returns the member's version.
func version(ctx context.Context, t clients.Target) (string, error) {
	s, err := statusOf(ctx, t)
	if err != nil {
		return "", err
	}
	return s.Version, nil
}

// describe returns the member's status and the hash of its data. Members with the same revision
// must have the same hash.
func describe(ctx context.Context, t clients.Target) (string, error) {
	c, err := Open(ctx, t)
	if err != nil {
		return "", err
	}
	defer func() { _ = c.Close() }()
	admin := pb.NewMaintenanceClient(c.driver.ActiveConnection())
	s, err := admin.Status(ctx, &pb.StatusRequest{})
	if err != nil {
		return "", err
	}
	text := fmt.Sprintf("version: %s\nmember: %x\nleader: %x\nterm: %d\ncommitted index: %d\napplied index: %d\nerrors: %q\n",
		s.Version, s.GetHeader().GetMemberId(), s.Leader, s.RaftTerm, s.RaftIndex, s.RaftAppliedIndex, s.Errors)
	h, err := admin.HashKV(ctx, &pb.HashKVRequest{})
	if err != nil {
		return text, err
	}
	return text + fmt.Sprintf("revision: %d\nhash: %d", h.GetHeader().GetRevision(), h.Hash), nil
}

// statusTimeout is the timeout for reading a member's status.
const statusTimeout = 500 * time.Millisecond

// leader returns the member that reports itself as leader in the highest term.
func leader(ctx context.Context, c cluster.Cluster, rt cluster.Runtime, _ options.Values) (string, error) {
	var (
		mu   sync.Mutex
		who  string
		term uint64
		errs error
	)
	clients.AtOnce(rt, c, func(_ int, n cluster.Node) {
		s, err := statusOf(ctx, clients.Target{Node: n, Cluster: c, Timeout: statusTimeout})
		mu.Lock()
		defer mu.Unlock()
		errs = errors.Join(errs, err)
		if err == nil && s.Leader != 0 && s.Leader == s.GetHeader().GetMemberId() && s.RaftTerm >= term {
			who, term = n.Name, s.RaftTerm
		}
	})
	if who == "" {
		return "", errors.Join(errors.New("etcd: no member reports that it is the leader"), errs)
	}
	return who, nil
}

// leads reports whether a member considers itself the leader.
func leads(ctx context.Context, t clients.Target) (clients.Leadership, error) {
	s, err := statusOf(ctx, t)
	if err != nil {
		return clients.Leadership{}, err
	}
	return clients.Leading(s.Leader != 0 && s.Leader == s.GetHeader().GetMemberId()), nil
}

func statusOf(ctx context.Context, t clients.Target) (*pb.StatusResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	c, err := Open(ctx, t)
	if err != nil {
		return nil, err
	}
	defer func() { _ = c.Close() }()
	// This uses the existing connection; the driver's Status would open another one.
	s, err := pb.NewMaintenanceClient(c.driver.ActiveConnection()).Status(ctx, &pb.StatusRequest{})
	if err != nil {
		return nil, fmt.Errorf("etcd: status of %s: %w", t.Node.Name, err)
	}
	return s, nil
}
