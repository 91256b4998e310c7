// Package redis defines Redis as a system under test: a single server, or several replicated ones.
//
// Like an application, a client chooses the node for its writes only once, when its session begins:
//
//   - mode=replicated: the first node
//   - mode=sentinel: the primary that the sentinel on the client's node reports
//   - mode=cluster: the primary that owns the key's slot, according to the client's node
//
// A client repeats an operation only after MOVED or ASK, which prove that it had no effect. After any
// other error reply the session ends, and the next session finds the new primary.
//
// An error is definite if the operation certainly had no effect:
//
//	error                                     definite  why
//	no session (refused, no answer to HELLO)  yes       no request was written
//	nothing was written to the connection     yes       clients.Wire counts the writes
//	the server answered with an error         yes       it did not execute the command
//	EXEC refused, or a watched key changed    yes       none of the commands was executed
//	a command failed after EXEC               no        the other commands were executed
//	the reply contradicts itself              no        the runner also records an anomaly
//	a script failed (form=script)             no        its earlier commands were executed
//	too few replicas acknowledged (wait=N)    no        the primary has the write
//	anything else, such as a deadline         no        the server may have received the request
//
// System files use the same client for other servers; protocol.go has the differences.
//
// With fsync=everysec, even a plain kill can lose acknowledged writes: during a slow fsync, Redis postpones its writes
// for up to 2 s. A restarted sentinel has the default timers until all faults have ended.
package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/clients/internal/formed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// Names of a node's ports.
const (
	redisPort    = "redis"
	sentinelPort = "sentinel"
	busPort      = "bus"
)

// decisions lists the clock-dependent behavior of Redis. All of it uses the real-time clock.
func decisions(workload string, o options.Values) []cluster.Decision {
	var d []cluster.Decision
	if workload == "lock" || workload == "cache" {
		d = append(d, cluster.Decision{Clock: cluster.RealTime, What: "expiry of keys"})
	}
	switch o.String("mode") {
	case replicated:
		d = append(d, cluster.Decision{Clock: cluster.RealTime, What: "replication timeouts"})
	case sentinel, clustered:
		d = append(d, cluster.Decision{Clock: cluster.RealTime, What: "fail-over"})
	}
	return d
}

// Values of the option "mode".
const (
	single      = "single"
	replicated  = "replicated"
	sentinel    = "sentinel"
	clustered   = "cluster"
	independent = "independent"
)

// replicaReads is a value of the option "reads": clients read from their own node.
const replicaReads = "replica"

// System returns the definition of Redis.
func System() clients.System {
	return clients.System{
		Name: "redis",
		Doc:  "Redis as a single node, replicated, with Sentinel or as a cluster",
		Options: append([]options.Option{
			{
				Name: "mode", Kind: options.String, Default: sentinel, Mode: true,
				For:    map[string]string{"durability": single, appdata.Workload: single},
				Values: []string{single, replicated, sentinel, clustered, independent},
				Doc:    "how the nodes are connected; independent masters do not replicate",
			},
			clients.Reads("where clients read: at the primary, or at the node they are connected to (replica; needs mode=replicated or mode=sentinel)",
				[]string{replicaReads}, "primary", replicaReads),
			recipeOption(), offer().Form(), offer().Size(), followOption(), trustOption(),
			renewOption(), strayOption(), besideOption(), modulesOption(),
			crossCheckOption(), prioritiesOption(), failoverGapOption(),
			{
				Name: "wait", Kind: options.Int, Default: "0", Min: "0", Max: "8",
				Doc:   "how many replicas must acknowledge a write (WAIT)",
				Fixed: "WAIT makes losses rarer, but adds no promise",
			},
			{
				Name: "fsync", Kind: options.String, Default: "everysec", Values: []string{"always", "everysec", "no"}, Vary: []string{"always"},
				Doc:       "when Redis syncs its append-only file to disk (appendfsync)",
				Promises:  []string{"always", "everysec", "no"},
				Describes: true,
			},
			{
				Name: "primary", Kind: options.String, Default: "faultline",
				Doc:   "the primary's name in the configuration of the sentinels",
				Fixed: "it is only a name",
			},
			{
				Name: "down-after", Kind: options.Duration, Default: "1s", Min: "100ms", Max: "60s",
				Doc:       "a sentinel considers the primary down if it does not respond for this long",
				Hunt:      []string{"500ms", "2s"},
				Dense:     "400ms",
				Describes: true,
			},
			{
				Name: "sentinel-timers", Kind: options.String, Advanced: true, Default: "short", Values: []string{"short", shortest, "default"},
				Doc: "short makes sentinels exchange their views more often, and enter TILT mode after a pause of 5 s instead of 2 s (SENTINEL DEBUG); " +
					"shortest also makes them repeat a failed election sooner",
				Dense:     shortest,
				Fixed:     "with default, a short pause keeps a sentinel in TILT mode for longer than a run",
				Describes: true,
			},
		}, tunings().Options()...),
		Ports:   ports(),
		Pod:     pod,
		Ready:   ready,
		Guide:   guide(),
		Open:    func(ctx context.Context, t clients.Target) (clients.Client, error) { return Open(ctx, t) },
		Methods: func() any { return &Client{} },
		Startup: clients.Startup{
			Images:      []clients.Image{image()},
			Nodes:       nodes,
			Init:        initialize,
			Formed:      func(ctx context.Context, nodes []clients.Target) error { return formed.ByViews(ctx, nodes, view) },
			Login:       login,
			CatchUpPort: redisPort,
		},
		Versions: clients.Versions{Known: image().Versions, Running: version, Upgrade: upgradable},
		Promises: clients.Promises{Consistency: promise, Decisions: decisions, Tolerates: tolerates, Independent: areIndependent},
		Leader: clients.Leader{
			Failover: failover,
			Find:     leader,
			Leads:    leads,
			Absent:   areIndependent,
			Prompt:   func(o options.Values) bool { return o.String("mode") == sentinel },
		},
		Admin:    clients.Admin{Clean: clean, Tasks: maintenance()},
		Logs:     clients.Logs{Paths: paths, Roles: roles},
		State:    clients.State{Keys: inspect, Status: status},
		Config:   clients.Config{Check: check, Settings: serverSettings, Layout: askLayout, Deploy: deploy},
		Drivers:  clients.Drivers{Connection: connection, Stores: stores(), Protocol: protocol()},
		SelfTest: clients.SelfTest{Conformance: conformance},
	}
}

// conformance keeps the conformance suite clear of the defects that the workload api finds, which
// docs/findings.md lists.
func conformance(workload string) map[string]string {
	if workload != "api" {
		return nil
	}
	return map[string]string{"opts.requests": "L.*|RPUSH|RPOP|DEL"}
}

// CacheOptions returns the options for a Redis that caches the data of another store.
func CacheOptions() []options.Option {
	own := slices.DeleteFunc(System().Options, func(o options.Option) bool {
		return !slices.Contains([]string{"mode", "fsync", "down-after", "modules"}, o.Name)
	})
	own[0].Default, own[0].Values = single, []string{single, sentinel}
	own[0].Doc = "how the cache nodes are connected: a single node, or replicas with Sentinel"
	return own
}

// Single reports whether the options select a single server (mode=single).
func Single(o options.Values) bool { return o.String("mode") == single }

func areIndependent(o options.Values) bool { return o.String("mode") == independent }

func nodes(o options.Values) (least, most int) {
	switch o.String("mode") {
	case single:
		return 1, 1
	case replicated:
		return 2, 9
	case sentinel:
		return 3, 9
	case clustered:
		return 6, 9
	}
	return 1, 9
}

// primaryNames matches the names that a sentinel accepts for a primary.
var primaryNames = regexp.MustCompile(`^[A-Za-z0-9._-]*$`)

func check(o options.Values) error {
	mode := o.String("mode")
	if name := o.String("primary"); !primaryNames.MatchString(name) { // it becomes a part of the sentinels' configuration
		return fmt.Errorf("redis: primary=%q: expected a name of letters, digits, dots, - and _", name)
	}
	if o.String("reads") == replicaReads && mode != replicated && mode != sentinel {
		return fmt.Errorf("redis: reads=replica needs mode=replicated or mode=sentinel, not mode=%s", mode)
	}
	if mode == independent && o.String("recipe") != redlock {
		return errors.New("redis: mode=independent works only for locks with recipe=redlock, since independent masters do not replicate")
	}
	if o.String("recipe") == redlock && mode != independent {
		return fmt.Errorf("redis: recipe=redlock needs mode=independent, not mode=%s", mode)
	}
	if o.Duration("follow") > 0 && mode != sentinel {
		return fmt.Errorf("redis: follow=%s needs mode=sentinel, not mode=%s", o.Duration("follow"), mode)
	}
	if o.Int("wait") > 0 && (mode == single || mode == independent) {
		return fmt.Errorf("redis: wait=%d needs replicas, but mode=%s has none; use another mode", o.Int("wait"), mode)
	}
	if err := cmp.Or(checkPriorities(o), checkLines(o)); err != nil {
		return err
	}
	return offer().Check(o)
}

func ports() []cluster.Port {
	return []cluster.Port{
		{Name: redisPort, Number: 6379},
		{Name: sentinelPort, Number: 26379},
		{Name: busPort, Number: 16379, Peer: true},
	}
}

// checkLines refuses lines of the option config with which the servers could not work.
func checkLines(o options.Values) error {
	lines, mode := linesOfOption(o), o.String("mode")
	if slices.ContainsFunc(lines, isForSentinel) {
		return errors.New("redis: --opt config has lines of redis.conf; pass those of a sentinel in a file, with --config sentinel.conf")
	}
	if n := lines.Number(minReplicas, 0); n > 0 && (mode == single || mode == independent) {
		return fmt.Errorf("redis: %s %d needs replicas, but mode=%s has none", minReplicas, n, mode)
	}
	return tunings().Check(o)
}

// nameOfPrimary returns the primary's name in the sentinels' configuration.
func nameOfPrimary(o options.Values) string { return cmp.Or(o.String("primary"), "faultline") }

// ready returns nil if the node responds and replication is set up.
func ready(ctx context.Context, t clients.Target) error {
	if t.Node.Backend && t.Node.Ports[redisPort] == "" {
		return sentinelReady(ctx, t)
	}
	c, err := dial(ctx, t, t.Node, redisPort)
	if err != nil {
		return err
	}
	defer c.close()
	mode := t.Options.String("mode")
	switch mode {
	case clustered:
		info, err := c.rdb.ClusterInfo(ctx).Result()
		if err == nil && !strings.Contains(info, "cluster_state:ok") {
			err = errors.New("redis: the cluster is not ready yet")
		}
		return err
	case replicated, sentinel:
		if err := c.linked(ctx); err != nil {
			return err
		}
	}
	if mode == sentinel {
		return sentinelReady(ctx, t)
	}
	return c.rdb.Ping(ctx).Err()
}

// version returns the server's version.
func version(ctx context.Context, t clients.Target) (string, error) {
	c, err := dial(ctx, t, t.Node, redisPort)
	if err != nil {
		return "", err
	}
	defer c.close()
	info, err := c.rdb.Info(ctx, "server").Result()
	if err != nil {
		return "", err
	}
	if v := infoField(info, "valkey_version"); v != "" { // Valkey's redis_version is always 7.2.4
		return v + " (Valkey)", nil
	}
	v := infoField(info, "redis_version")
	if v == "" {
		return "", errors.New("redis: the server does not report its version")
	}
	return v, nil
}

// infoField returns a field of a reply to INFO, or "" if there is none.
func infoField(info, name string) string {
	for line := range strings.Lines(info) {
		if value, ok := strings.CutPrefix(line, name+":"); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// status returns the sections of INFO about the server's data and role.
func status(ctx context.Context, t clients.Target) (string, error) {
	c, err := dial(ctx, t, t.Node, redisPort)
	if err != nil {
		return "", err
	}
	defer c.close()
	commands := [][]any{{"INFO", "replication"}, {"INFO", "keyspace"}, {"INFO", "persistence"}}
	if t.Options.String("mode") == clustered {
		commands = append(commands, []any{"CLUSTER", "NODES"})
	}
	var all strings.Builder
	for _, command := range commands {
		text, err := c.rdb.Do(ctx, command...).Text()
		if err != nil {
			return all.String(), err
		}
		all.WriteString(strings.ReplaceAll(text, "\r", "") + "\n")
	}
	return all.String(), nil
}

// nodeTimeout is the time after which a cluster considers a silent node failed.
const nodeTimeout = 2 * time.Second

// election is the time in which the nodes choose a new primary.
const election = 2 * time.Second

// failover returns the time to detect that a primary has failed, and to elect a new one.
func failover(o options.Values) time.Duration {
	switch o.String("mode") {
	case sentinel:
		if shortTimers(o) == nil {
			return o.Duration("down-after") + 2*election // the sentinels ping and ask each other only once a second
		}
		return o.Duration("down-after") + election
	case clustered:
		return nodeTimeout + election
	}
	return 0
}

// tolerates implements clients.System.Promises.Tolerates. In a cluster, two nodes can be a whole shard.
func tolerates(o options.Values, nodes int) int {
	if o.String("mode") == clustered {
		return 1
	}
	return (nodes - 1) / 2
}

// linked returns an error if the server is a replica without a connection to its primary.
func (c *conn) linked(ctx context.Context) error {
	info, err := c.rdb.Info(ctx, "replication").Result()
	if err != nil {
		return err
	}
	if strings.Contains(info, "role:slave") && !strings.Contains(info, "master_link_status:up") {
		return errors.New("redis: the replica is not connected to its primary yet")
	}
	return nil
}

// sentinelReady returns nil if the node's sentinel considers the primary healthy, and knows all
// replicas and all other sentinels.
func sentinelReady(ctx context.Context, t clients.Target) error {
	t.Node = nearestSentinel(t)
	s, err := dial(ctx, t, t.Node, sentinelPort)
	if err != nil {
		return err
	}
	defer s.close()
	_, running := t.Cluster.(clients.Existing)
	if _, isOurs := t.Options["down-after"]; isOurs && !running && shortTimers(t.Options) != nil {
		command := []any{"SENTINEL", "DEBUG"}
		for word := range strings.FieldsSeq(strings.Join(shortTimers(t.Options), " ")) {
			command = append(command, word)
		}
		_ = s.rdb.Do(ctx, command...).Err()
	}
	m, err := s.rdb.Do(ctx, "SENTINEL", "MASTER", nameOfPrimary(t.Options)).StringSlice()
	if err != nil {
		return fmt.Errorf("redis: sentinel: %w", err)
	}
	field := func(name string) string {
		if i := slices.Index(m, name); i >= 0 && i+1 < len(m) {
			return m[i+1]
		}
		return ""
	}
	tooFew := func(name, port string) bool { // a sentinel also counts the former addresses of nodes
		known, _ := strconv.Atoi(field(name))
		lacksPort := func(n cluster.Node) bool { return n.Ports[port] == "" }
		return known < len(slices.DeleteFunc(slices.Clone(t.Cluster.Nodes()), lacksPort))-1
	}
	if field("flags") != "master" || tooFew("num-slaves", redisPort) || tooFew("num-other-sentinels", sentinelPort) {
		return fmt.Errorf("redis: the sentinel on %s is not ready yet: it reports the primary as %q, with %s replicas and %s other sentinels",
			t.Node.Name, field("flags"), field("num-slaves"), field("num-other-sentinels"))
	}
	return nil
}

// askTimeout is the timeout for requesting a node's role.
const askTimeout = 500 * time.Millisecond

// leader returns the primary with the most replicas.
func leader(ctx context.Context, c cluster.Cluster, rt cluster.Runtime, o options.Values) (string, error) {
	nodes := c.Nodes()
	replicas, errs := make([]int, len(nodes)), make([]error, len(nodes))
	clients.AtOnce(rt, c, func(i int, n cluster.Node) { replicas[i], errs[i] = replicasOf(ctx, c, n) })
	who, most := "", -1
	for i, n := range nodes {
		if errs[i] == nil && replicas[i] > most {
			who, most = n.Name, replicas[i]
		}
	}
	if who == "" {
		return "", errors.Join(errors.New("redis: no node reports that it is the primary"), errors.Join(errs...))
	}
	return who, nil
}

// sentinelChannel is the channel to which sentinels subscribe at each server that they watch.
const sentinelChannel = "__sentinel__:hello"

// leads reports whether a server is a primary, and whether sentinels or a cluster can change that.
func leads(ctx context.Context, t clients.Target) (clients.Leadership, error) {
	c, err := dial(ctx, t, t.Node, redisPort)
	if err != nil {
		return clients.Leadership{}, err
	}
	defer c.close()
	info, err := c.rdb.Info(ctx).Result()
	if err != nil {
		return clients.Leadership{}, err
	}
	role := infoField(info, "role")
	if role == "" {
		return clients.Leadership{}, fmt.Errorf("redis: %s does not report its role", t.Node.Name)
	}
	own := clients.Leading(role == "master")
	if p, err := parsePosition(info); err == nil && (p.linked || role == "master") {
		own.Stream, own.Offset = p.history, p.offset
	}
	own.Rank = c.rank(ctx, t.Options, info)
	if infoField(info, "cluster_enabled") != "1" {
		subscribers, err := c.rdb.PubSubNumSub(ctx, sentinelChannel).Result()
		own.Unwatched = err == nil && subscribers[sentinelChannel] == 0
	}
	return own, nil
}

// errReplica means that the node is a replica, not a primary.
var errReplica = errors.New("the node is a replica")

func replicasOf(ctx context.Context, c cluster.Cluster, n cluster.Node) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	own, err := dial(ctx, clients.Target{Cluster: c, Timeout: askTimeout}, n, redisPort)
	if err != nil {
		return 0, err
	}
	defer own.close()
	role, err := own.rdb.Do(ctx, "ROLE").Slice()
	switch {
	case err != nil:
		return 0, err
	case len(role) == 0:
		return 0, fmt.Errorf("redis: %s: the reply to ROLE is empty", n.Name)
	case role[0] != "master":
		return 0, fmt.Errorf("redis: %s: %w", n.Name, errReplica)
	case len(role) < 3: // Kvrocks omits an empty list of replicas
		return 0, nil
	}
	replicas, _ := role[2].([]any)
	return len(replicas), nil
}
