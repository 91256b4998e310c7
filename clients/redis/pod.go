package redis

import (
	"fmt"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/changed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/base/release"
	"github.com/faultline-dev/faultline/options"
)

// keepConf is the shell script that starts a server. Redis and Sentinel change their configuration
// file when roles change, so the script creates this file only at the first start. The file
// gets its name only when it is complete and synced. Valkey sets SERVER.
const keepConf = `f=/data/$NAME.conf; test -s $f || { printf '%s\n' "$CONF" | dd of=$f.new conv=fsync 2>/dev/null && mv $f.new $f && sync /data; }; exec ${SERVER:-redis-server} $f $FLAGS`

func pod(l cluster.Launch) (cluster.Pod, error) {
	return podOf(l, serverConf(l, l.Options), sentinelConf(l, l.Options))
}

// podOf returns the containers of a node whose server and sentinel have the given lines.
func podOf(l cluster.Launch, ofServer, ofSentinel []string) (cluster.Pod, error) {
	ref := image().Ref(l.Version)
	o := options.Values(l.Options)
	if o.String("mode") == clustered && release.Before(l.Version, "7") {
		return cluster.Pod{}, badinput.Errorf("redis: mode=cluster needs Redis 7 or newer, whose nodes can announce host names; choose another --version or mode")
	}
	server := func(name, flags string, conf []string) cluster.Container {
		return cluster.Container{
			Name: name, Image: ref, Entrypoint: []string{"sh", "-c", keepConf}, Data: l.Dir,
			Env: map[string]string{"NAME": name, "FLAGS": flags, "CONF": strings.Join(conf, "\n")},
		}
	}
	p := cluster.Pod{Containers: []cluster.Container{server("db", "", ofServer)}}
	if o["modules"] == "true" {
		loadModules(&p.Containers[0])
	}
	if opensBus(o) {
		script := &p.Containers[0].Entrypoint[2]
		*script = openBus + *script
	}
	if o.String("mode") == sentinel {
		p.Containers = append(p.Containers, server("sentinel", "--sentinel", ofSentinel))
	}
	return p, nil
}

func serverConf(l cluster.Launch, o options.Values) []string {
	conf := append(serverAddresses(l, o), "save \"\"", "appendonly yes", "appendfsync "+o.String("fsync"),
		"repl-diskless-sync-delay 0", "repl-ping-replica-period 1", "repl-timeout 5")
	if o.String("mode") == clustered {
		conf = append(conf, "cluster-enabled yes", fmt.Sprint("cluster-node-timeout ", nodeTimeout.Milliseconds()))
	}
	if password := login(o).Password; password != "" {
		conf = append(conf, "masterauth "+password)
	}
	return tunings().Apply(o, conf...)
}

// serverAddresses returns the lines that give a server its place in the cluster.
func serverAddresses(l cluster.Launch, o options.Values) []string {
	conf := []string{"port 6379", "protected-mode no", "dir " + l.Dir}
	switch o.String("mode") {
	case replicated, sentinel:
		conf = append(conf, "replica-announce-ip "+l.Node)
		conf = append(conf, priorityConf(l, o)...)
		if l.Node != l.Nodes[0] {
			conf = append(conf, "replicaof "+l.Nodes[0]+" 6379")
		}
	case clustered:
		conf = append(conf, "cluster-announce-hostname "+l.Node, "cluster-preferred-endpoint-type hostname")
	}
	return conf
}

func sentinelConf(l cluster.Launch, o options.Values) []string {
	conf, own := sentinelAddresses(l, o, len(l.Nodes)/2+1), failoverConf(o)
	if password := login(o).Password; password != "" {
		own = append(own, "auth-pass "+password)
	}
	for _, line := range own {
		conf = append(conf, "sentinel "+strings.Replace(line, " ", " "+nameOfPrimary(o)+" ", 1))
	}
	return conf
}

// sentinelAddresses returns the lines that let a sentinel watch the first node.
func sentinelAddresses(l cluster.Launch, o options.Values, quorum int) []string {
	return []string{
		"port 26379", "protected-mode no", "dir " + l.Dir,
		"sentinel resolve-hostnames yes", "sentinel announce-hostnames yes", "sentinel announce-ip " + l.Node,
		fmt.Sprintf("sentinel monitor %s %s 6379 %d", nameOfPrimary(o), l.Nodes[0], quorum),
	}
}

// login implements clients.System.Startup.Login for a password in the option config.
func login(o options.Values) clients.Access {
	return clients.Access{Password: setting(linesOfOption(o), "requirepass")}
}

// failoverConf returns the sentinels' settings for the primary.
func failoverConf(o options.Values) []string {
	timeout := "failover-timeout 3000"
	if o.String("sentinel-timers") == shortest {
		timeout = "failover-timeout 1500" // a sentinel may need a second to see a promotion; after a split vote, it waits twice this time
	}
	return []string{fmt.Sprint("down-after-milliseconds ", o.Duration("down-after").Milliseconds()), timeout, "parallel-syncs 1"}
}

// shortest is a value of the option sentinel-timers.
const shortest = "shortest"

// shortTimers returns the arguments of SENTINEL DEBUG, which needs Redis 7. They shorten the start
// and fail-overs, and keep a busy machine from causing TILT mode. A restarted sentinel forgets them.
//
// The ping period must not be shorter. In a fail-over, a sentinel asks for INFO only once a second, and ignores a
// replica whose answer is older than five ping periods: see sentinelSelectSlave in Redis's sentinel.c.
func shortTimers(o options.Values) []string {
	switch o.String("sentinel-timers") {
	case "default":
		return nil
	case shortest: // an old primary becomes a replica after four publish periods
		return []string{"info-period 100", "ping-period 500", "ask-period 100", "publish-period 100", "election-timeout 1000", "tilt-trigger 5000"}
	}
	return []string{"info-period 500", "ping-period 500", "ask-period 250", "publish-period 500", "election-timeout 2000", "tilt-trigger 5000"}
}

func changes(o options.Values, _ int) []clients.Setting {
	l := cluster.Launch{Nodes: []string{""}}
	all := tunings().Defaults(changed.Defaults{
		"port": changed.Address, "dir": changed.Address, "replica-announce-ip": changed.Address, "cluster-announce-hostname": changed.Address,
		replicaPriority:                   changed.Address, // like an address, it differs between the nodes
		"cluster-preferred-endpoint-type": changed.Address, "protected-mode": "yes", "save": "3600 1 300 100 60 10000", "appendonly": "no", "appendfsync": "everysec",
		"repl-diskless-sync-delay": "5", "repl-ping-replica-period": "10", "repl-timeout": "60", "cluster-enabled": "no", "cluster-node-timeout": "15000",
	}).In(" ", serverConf(l, o)...)
	if opensBus(o) {
		all = append(all, clients.Setting{Name: busProtection, Value: "no, if the server has this setting", Default: "yes since Redis 8.12"})
	}
	if o.String("mode") != sentinel {
		return all
	}
	for _, s := range (changed.Defaults{"down-after-milliseconds": "30000", "failover-timeout": "180000", "parallel-syncs": "1"}).In(" ", failoverConf(o)...) {
		all = append(all, clients.Setting{Name: "sentinel " + s.Name, Value: s.Value, Default: s.Default})
	}
	timers := changed.Defaults{
		"info-period": "10000", "ping-period": "1000", "ask-period": "1000", "publish-period": "2000", "election-timeout": "10000", "tilt-trigger": "2000",
	}
	for _, s := range timers.In(" ", shortTimers(o)...) {
		all = append(all, clients.Setting{Name: "SENTINEL DEBUG " + s.Name, Value: s.Value, Default: s.Default + ", which applies after a restart and before Redis 7"})
	}
	return all
}
