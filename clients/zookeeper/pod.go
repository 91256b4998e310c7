package zookeeper

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/changed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// settings returns the lines of zoo.cfg, except for folders and addresses.
func settings(o options.Values, nodes int) []string {
	return tunings().Apply(o,
		fmt.Sprint("tickTime=", o.Duration("tick").Milliseconds()), "initLimit=10", "syncLimit=5",
		"4lw.commands.whitelist=*", "admin.enableServer=false", "quorumListenOnAllIPs=true", "maxClientCnxns=0",
		fmt.Sprint("standaloneEnabled=", nodes == 1), fmt.Sprint("reconfigEnabled=", nodes > 1),
	)
}

// changes lists the changed settings. initLimit and syncLimit have no built-in values, so it compares
// them with the sample configuration.
func changes(o options.Values, nodes int) []clients.Setting {
	all := tunings().Defaults(changed.Defaults{
		"tickTime": "3000, or 2000 in the sample configuration", "initLimit": "10", "syncLimit": "5", "4lw.commands.whitelist": "srvr",
		"admin.enableServer": "true before 3.10, and false since", "quorumListenOnAllIPs": "false", "maxClientCnxns": "60",
		"standaloneEnabled": "true", "reconfigEnabled": "false",
	}).In("=", settings(o, nodes)...)
	if ttlCheck(o) != "" {
		all = append(all, clients.Setting{Name: ttlCheckProperty, Value: ttlCheck(o), Default: "60000"})
	}
	return append(all,
		clients.Setting{Name: "-Dzookeeper.DigestAuthenticationProvider.superDigest", Value: superUser + ":…", Default: "no superuser"},
		// These are the options of image/start.
		clients.Setting{
			Name: "JVM options", Value: "-Xmx64m -Xss512k -XX:+UseSerialGC -XX:TieredStopAtLevel=1 (only in faultline's image)",
			Default: "a heap of at most 1000 MiB, from zkEnv.sh",
		})
}

// pod returns a container with the variables of faultline's image and those of the official images.
func pod(l cluster.Launch) (cluster.Pod, error) {
	var servers []string
	for i, n := range l.Nodes {
		servers = append(servers, serverLine(i+1, n))
	}
	cfg := settings(l.Options, len(l.Nodes))
	id, env := strconv.Itoa(slices.Index(l.Nodes, l.Node)+1), official(cfg)
	flags := jvmFlags(l.Options)
	env["ZOO_MY_ID"], env["JVMFLAGS"] = id, flags
	env["ZOO_DATA_DIR"], env["ZOO_DATA_LOG_DIR"] = l.Dir, l.Dir // disk faults affect only this folder
	env["ZOO_ID"], env["ZOO_JVM"] = id, flags
	env["ZOO_CFG"] = strings.Join(append(cfg, "dataDir="+l.Dir), "\n")
	if len(l.Nodes) == 1 {
		env["ZOO_CFG"] += "\nclientPort=2181"
	} else {
		joining(env, servers)
	}
	return cluster.Pod{Containers: []cluster.Container{{
		Name: "db", Image: image().Ref(l.Version), Data: l.Dir, Env: env, Configs: map[string]string{"/conf/zookeeper-env.sh": writeID},
	}}}, nil
}

// jvmFlags returns the properties that faultline gives each server.
func jvmFlags(o options.Values) string {
	if ttlCheck(o) == "" {
		return superDigest()
	}
	return superDigest() + " " + ttlCheckProperty + "=" + ttlCheck(o)
}

// writeID is a script that zkServer.sh runs at each start. The official images write the file myid only
// once and do not sync it, so a power failure right after the setup would leave it empty for ever. The
// script leaves an intact file alone, so that disk faults find no write of faultline to damage.
const writeID = `[ "$(cat "$ZOO_DATA_DIR/myid")" = "$ZOO_MY_ID" ] || echo "$ZOO_MY_ID" > "$ZOO_DATA_DIR/myid"` + "\n"

// official returns the variables from which the official images write these lines of zoo.cfg.
func official(cfg []string) map[string]string {
	variables := map[string]string{
		"tickTime": "ZOO_TICK_TIME", "initLimit": "ZOO_INIT_LIMIT", "syncLimit": "ZOO_SYNC_LIMIT", "maxClientCnxns": "ZOO_MAX_CLIENT_CNXNS",
		"standaloneEnabled": "ZOO_STANDALONE_ENABLED", "admin.enableServer": "ZOO_ADMINSERVER_ENABLED", "4lw.commands.whitelist": "ZOO_4LW_COMMANDS_WHITELIST",
	}
	env := map[string]string{}
	var extra []string
	for _, line := range cfg {
		if name, value, _ := strings.Cut(line, "="); variables[name] != "" {
			env[variables[name]] = value
		} else {
			extra = append(extra, line)
		}
	}
	env["ZOO_CFG_EXTRA"] = strings.Join(extra, " ")
	return env
}
