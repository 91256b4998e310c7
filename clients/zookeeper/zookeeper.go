// Package zookeeper defines ZooKeeper as a system under test. Each client has one session with
// one server.
//
// An error is definite if the operation certainly had no effect:
//
//	error                               definite  why
//	no session (refused, or no answer)  yes       no request was written
//	the connection was already lost     yes       no request was written
//	no server is available              yes       no request was written
//	the ensemble refused the operation  yes       for example because the version was wrong
//	anything else, such as a deadline   no        the server may have received the request
package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/beside"
	"github.com/faultline-dev/faultline/clients/internal/bulk"
	"github.com/faultline-dev/faultline/clients/internal/formed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/bounded"
	"github.com/faultline-dev/faultline/options"
)

// Names of a server's ports.
const (
	clientPort   = "client"
	quorumPort   = "quorum"
	electionPort = "election"
)

const (
	readLocal  = "local"
	readSync   = "sync"
	readQuorum = "quorum"
	// The server allows session timeouts of 2 to 20 ticks.
	leastTicks, mostTicks = 2, 20
	// A fail-over takes syncLimit ticks to detect the failure, and then an election.
	syncLimit, electionTicks = 5, 3
)

// System returns the definition of ZooKeeper.
func System() clients.System {
	return clients.System{
		Name: "zookeeper",
		Doc:  "ZooKeeper, from Debian's packages, Maven artifacts or your own image",
		Options: append([]options.Option{
			clients.Reads("local reads return the server's own data, which may be stale; sync reads first make "+
				"the server catch up with the leader; quorum reads follow a write, which makes them linearizable",
				[]string{readLocal}, readLocal, readSync, readQuorum),
			ttlZnodeOption(), ttlCheckOption(), versionsOption(), pipeliningOption(), bulk.Option(),
			recipeOption(), offer().Form(), offer().Size(), beside.Option("watch", "durability"),
			{
				Name: "session", Kind: options.Duration, Default: "4s", Min: "1s", Max: "60s",
				Doc:  "session timeout, 2 to 20 ticks",
				Hunt: []string{"2s", "4s"},
			},
			{
				Name: "tick", Kind: options.Duration, Default: "500ms", Min: "100ms", Max: "10s",
				Doc:       "ZooKeeper's tickTime",
				Fixed:     "a shorter tick fails on a busy machine, and a longer one only slows fail-overs",
				Describes: true, Rounds: "200ms", // the shortest that allows the default session
			},
		}, tunings().Options()...),
		Ports: []cluster.Port{
			{Name: clientPort, Number: 2181},
			{Name: quorumPort, Number: 2888, Peer: true},
			{Name: electionPort, Number: 3888, Peer: true},
		},
		Pod:     pod,
		Ready:   ready,
		Guide:   guide(),
		Open:    func(ctx context.Context, t clients.Target) (clients.Client, error) { return Open(ctx, t) },
		Methods: func() any { return &Client{} },
		Startup: clients.Startup{
			Images:      []clients.Image{image()},
			Formed:      formed.ByViewsOrKey(view, Open),
			CatchUpPort: quorumPort,
		},
		Versions: clients.Versions{Known: image().Versions, Running: version},
		Promises: clients.Promises{Consistency: promise, Ordered: ordered, Decisions: decisions, MajorityServes: true},
		Leader:   clients.Leader{Failover: failover, Find: leader, Leads: leads, Prompt: clients.Always},
		Admin:    clients.Admin{Clean: clean, Members: newMembers, Tasks: maintenance()},
		Logs:     clients.Logs{Paths: paths, Roles: roles},
		State: clients.State{
			Keys:           inspect,
			Status:         func(ctx context.Context, t clients.Target) (string, error) { return srvr(ctx, t.Cluster, t.Node) },
			CompareDigests: compareDigests,
			FindDivergence: findDivergence,
			Serves:         serves,
		},
		Config:  clients.Config{Check: check, Settings: serverSettings, Deploy: deploy},
		Drivers: clients.Drivers{Protocol: protocol(), Stores: stores()},
	}
}

// decisions implements clients.System.Promises.Decisions. Only TTLs depend on the real-time clock. ZooKeeper measures
// all other times with the JVM's monotonic clock, which no fault changes.
func decisions(workload string, _ options.Values) []cluster.Decision {
	if workload != "cache" {
		return nil
	}
	return []cluster.Decision{{Clock: cluster.RealTime, What: "expiry of znodes"}}
}

// check rejects session timeouts that the server would silently change.
func check(o options.Values) error {
	s, t := o.Duration("session"), o.Duration("tick")
	if s < leastTicks*t || s > mostTicks*t {
		return fmt.Errorf("zookeeper: session=%v: expected %v to %v, which is %d to %d ticks of %v",
			s, leastTicks*t, mostTicks*t, leastTicks, mostTicks, t)
	}
	return cmp.Or(tunings().Check(o), offer().Check(o))
}

// ready returns nil if the server accepts a session and has caught up with the leader.
func ready(ctx context.Context, t clients.Target) error {
	c, err := Open(ctx, t)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	return c.do(ctx, func() error {
		_, err := c.driver.Sync("/")
		return err
	})
}

// serves returns nil if the server reports a role, which it does only once it has caught up. ready opens
// a session instead, and that is a write.
func serves(ctx context.Context, t clients.Target) error {
	answer, err := srvr(ctx, t.Cluster, t.Node)
	if err == nil && !strings.Contains(answer, "Mode: ") {
		err = fmt.Errorf("zookeeper: %s answers %.100q", t.Node.Name, strings.TrimSpace(answer))
	}
	return err
}

func failover(o options.Values) time.Duration {
	ticks := cmp.Or(o.Int("sync-limit"), syncLimit) + electionTicks
	return time.Duration(ticks) * o.Duration("tick")
}

// view returns the voters that a server knows. A standalone server knows none.
func view(ctx context.Context, t clients.Target) (formed.View, error) {
	config, err := configOf(ctx, t)
	if err != nil {
		return formed.View{}, err
	}
	names := voters(config)
	return formed.View{Cluster: cmp.Or(strings.Join(names, ","), "standalone"), Size: max(1, len(names))}, nil
}

// version returns the server's version without its build number.
func version(ctx context.Context, t clients.Target) (string, error) {
	text, err := srvrField(ctx, t.Cluster, t.Node, "Zookeeper version: ")
	v, _, _ := strings.Cut(text, "-")
	if err == nil && v == "" {
		err = errors.New("zookeeper: the server does not report its version")
	}
	return v, err
}

// srvrTimeout is the timeout for ZooKeeper's "srvr" command.
const srvrTimeout = 500 * time.Millisecond

// leader returns the node whose server reports that it is the leader.
func leader(ctx context.Context, c cluster.Cluster, rt cluster.Runtime, _ options.Values) (string, error) {
	nodes := c.Nodes()
	modes, errs := make([]string, len(nodes)), make([]error, len(nodes))
	clients.AtOnce(rt, c, func(i int, n cluster.Node) { modes[i], errs[i] = srvrField(ctx, c, n, "Mode: ") })
	for i, mode := range modes {
		if mode == "leader" || mode == "standalone" {
			return nodes[i].Name, nil
		}
	}
	return "", errors.Join(errors.New("zookeeper: no server reports that it is the leader"), errors.Join(errs...))
}

// leads reports whether a server considers itself the leader.
func leads(ctx context.Context, t clients.Target) (clients.Leadership, error) {
	mode, err := srvrField(ctx, t.Cluster, t.Node, "Mode: ")
	return clients.Leading(mode == "leader" || mode == "standalone"), err
}

// srvrField returns one field of the "srvr" output, or "" if it is missing. `word` is the field's
// label, such as "Mode: ".
func srvrField(ctx context.Context, c cluster.Cluster, n cluster.Node, word string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, srvrTimeout)
	defer cancel()
	answer, err := srvr(ctx, c, n)
	for line := range strings.Lines(answer) {
		if text, ok := strings.CutPrefix(line, word); ok {
			return strings.TrimSpace(text), nil
		}
	}
	return "", err
}

// srvr returns the server's response to the command srvr: its version, role and latest zxid.
func srvr(ctx context.Context, c cluster.Cluster, n cluster.Node) (string, error) {
	return fourLetters(ctx, c, n, "srvr")
}

// fourLetters returns the server's response to one of its commands with four letters.
func fourLetters(ctx context.Context, c cluster.Cluster, n cluster.Node, command string) (string, error) {
	conn, err := clients.AccessTo(c).Dial(ctx, n.Ports[clientPort])
	if err != nil {
		return "", err
	}
	defer func() { _ = conn.Close() }()
	if deadline, ok := ctx.Deadline(); ok {
		if err := conn.SetDeadline(deadline); err != nil {
			return "", err
		}
	}
	if _, err := conn.Write([]byte(command)); err != nil {
		return "", err
	}
	answer, err := bounded.ReadAll(conn, clients.AnswerMost) // mntr grows with the number of top-level znodes
	return string(answer), err
}
