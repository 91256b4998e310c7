package zookeeper

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
	"github.com/faultline-dev/faultline/clients/internal/formed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/facts/conffile"
	"github.com/faultline-dev/faultline/options"
)

// property matches a line of zoo.cfg. As in all property files of Java, a colon or a space may stand for the equals sign.
var property = regexp.MustCompile(`^([^\s=:]*)\s*[=:]?\s*(.*)$`)

// parsed returns a line with its key and its value.
func parsed(l conffile.Line) conffile.Line {
	parts := property.FindStringSubmatch(l.Text)
	l.Key, l.Value = parts[1], parts[2]
	l.Text = l.Key + "=" + l.Value
	return l
}

func rules() []conffile.Rule {
	const (
		addresses = `server\.\d+|peerType|(secure)?[cC]lientPort(Address)?|observerMasterPort|quorumListenOnAllIPs|multiAddress\..*`
		process   = `dataDir|dataLogDir|traceFile|4lw\.commands\.whitelist|admin\..*|metricsProvider\..*`
		tls       = `ssl.*|(client\.)?portUnification`
		logins    = `authProvider.*|quorum\.auth.*|kerberos\..*|jaasLoginRenew|(requireClientAuthScheme|sessionRequireClientSASLAuth)|enforce\.auth.*`
	)
	return []conffile.Rule{
		{Keys: addresses + "|" + process + "|" + tls},
		{Keys: logins, Why: "the containers have no JAAS file, and the clients do not use SASL"},
		{Keys: "dynamicConfigFile", Why: "faultline reads no other file; name that file with --config too"},
	}
}

// essential matches the keys without which the servers do not start, or fail over at another pace.
const essential = `tickTime|initLimit|syncLimit|(group|weight)\.\d+`

// A deployment is ZooKeeper with an operator's files.
type deployment struct {
	lines conffile.Lines
	// servers has one entry for each node.
	servers []server
}

type server struct {
	id       int
	observes bool
}

// plainKey matches the names of Java's properties.
var plainKey = regexp.MustCompile(`^[\w.-]+$`)

// deploy implements clients.System.Deploy.
func deploy(r clients.ConfigFiles) (clients.System, error) {
	var all conffile.Lines
	for _, file := range r.Files {
		for l := range file.Lines("#!", true) {
			if l = parsed(l); !plainKey.MatchString(l.Key) {
				return clients.System{}, fmt.Errorf("%s: expected a line of zoo.cfg, such as tickTime=2000", l.Place())
			}
			all = append(all, l)
		}
	}
	account := r.Sort(all, rules(), essential)
	d := deployment{lines: account.Used}
	d.readServers(&account)
	count, err := deployed.Nodes(r, max(1, len(d.servers)), max(1, len(d.servers)), deployed.NodesMax)
	if err != nil {
		return clients.System{}, err
	}
	if len(d.servers) > 0 && count > len(d.servers) {
		return clients.System{}, fmt.Errorf("the files list %d servers, but the test is for %d nodes", len(d.servers), count)
	}
	for len(d.servers) < count {
		d.servers = append(d.servers, server{id: len(d.servers) + 1})
	}
	return d.system(account), nil
}

// readServers finds the servers in the replaced lines. They keep their IDs and their roles.
func (d *deployment) readServers(account *conffile.Account) {
	for _, l := range account.Replaced {
		id, err := strconv.Atoi(strings.TrimPrefix(l.Key, "server."))
		if err != nil {
			continue
		}
		own := server{id, strings.Contains(strings.ToLower(l.Value), ":observer")}
		d.servers = append(slices.DeleteFunc(d.servers, func(s server) bool { return s.id == id }), own)
		if earlier := account.Replaced.Where(func(other conffile.Line) bool { return other.Key == l.Key }); own.observes && earlier[0] != l {
			account.Spare = append(account.Spare, l) // without it, the server votes
		}
	}
	slices.SortFunc(d.servers, func(a, b server) int { return cmp.Compare(a.id, b.id) })
}

func (d *deployment) system(account conffile.Account) clients.System {
	about := usualDeployment()
	about.Account = account
	about.Notes = append(about.Notes, "For the workloads with TTL znodes it sets extendedTypesEnabled, and each JVM has a heap of 64 MiB.")
	if len(d.servers) > 1 {
		about.EmptyDisk.Fault = "erase"
	}
	const usualTick = 3000 // milliseconds
	tick := time.Duration(d.lines.Number("tickTime", usualTick)) * time.Millisecond
	takes := time.Duration(d.lines.Number("syncLimit", syncLimit)+electionTicks) * tick
	if takes > time.Minute {
		about.ForOutage = d.shorterTimers()
	}
	about.Session = d.session(tick)
	s := deployed.System(System(), about, len(d.servers), "ttl-nodes")
	deployed.SetDefault(s, "session", about.Session.String()).Max = ""
	s.Pod, s.Failover, s.Members = d.pod, clients.Takes(takes), nil
	s.Check = func(o options.Values) error { return cmp.Or(tunings().Check(o), offer().Check(o)) }
	s.Formed = formed.ByViewsOrKey(func(ctx context.Context, t clients.Target) (formed.View, error) {
		v, err := view(ctx, t)
		v.Size = 0 // it does not count observers
		return v, err
	}, Open)
	return s
}

// shorterTimers returns the values of zoo_sample.cfg for those timers that the operator has made longer.
func (d *deployment) shorterTimers() string {
	var lines []string
	if d.lines.Number("tickTime", 0) > 2000 {
		lines = append(lines, "tickTime=2000")
	}
	if d.lines.Number("syncLimit", 0) > 5 {
		lines = append(lines, "syncLimit=5")
	}
	return strings.Join(lines, ";")
}

// session returns a timeout that the servers grant as it is requested.
func (d *deployment) session(tick time.Duration) time.Duration {
	const wanted = 10 * time.Second // it outlasts a restart
	limit := func(key string, ticks int) time.Duration {
		if given := d.lines.Number(key, -1); given > 0 {
			return time.Duration(given) * time.Millisecond
		}
		return time.Duration(ticks) * tick
	}
	return min(max(wanted, limit("minSessionTimeout", leastTicks)), limit("maxSessionTimeout", mostTicks))
}

func (d *deployment) pod(l cluster.Launch) (cluster.Pod, error) {
	node := slices.Index(l.Nodes, l.Node)
	cfg := tunings().Apply(l.Options, d.lines.For(node+1).Texts()...)
	cfg = append(cfg, "4lw.commands.whitelist=*", "admin.enableServer=false", "quorumListenOnAllIPs=true")
	var servers []string
	for i, name := range l.Nodes {
		line := serverLine(d.servers[i].id, name)
		if d.servers[i].observes {
			line = strings.Replace(line, ":participant", ":observer", 1)
		}
		servers = append(servers, line)
	}
	if d.servers[node].observes {
		cfg = append(cfg, "peerType=observer")
	}
	return podOf(l, d.servers[node].id, cfg, servers), nil
}

// usualDeployment returns what files and Compose services have in common. A fresh JVM is slow, and a request that times
// out can block a lock for a whole session.
func usualDeployment() clients.Deployment {
	return clients.Deployment{
		Options: map[string]string{"reads": readQuorum, "timeout": "3s", "hold": "2s", "contention": "2"},
		Key:     func(line string) string { return parsed(conffile.Line{Text: line}).Key },
	}
}
