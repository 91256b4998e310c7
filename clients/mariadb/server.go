package mariadb

import (
	"strings"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/changed"
	"github.com/faultline-dev/faultline/clients/internal/nonroot"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// install is a shell script that creates the database if there is none. In a cluster, only the
// first node ($FIRST) initializes it. The script uses the temporary directory "new" and renames it
// to "db" at the end, so that an interrupted installation starts again. It syncs all files before
// the rename, and the rename at each start, since a kill may have come between the two. The scripts keep their own files in
// /tmp, where disk faults cannot damage them.
const install = `
if [ ! -d db ]; then
  rm -rf new; mkdir new
  if [ -n "$FIRST" ]; then
    printf "FLUSH PRIVILEGES;\nCREATE USER root@'%%';\nGRANT ALL ON *.* TO root@'%%';\n" > /tmp/users.sql
    mariadb-install-db --defaults-file=/tmp/my.cnf --datadir="$ROOT/new" --auth-root-authentication-method=normal \
      --extra-file=/tmp/users.sql || exit 1
    sync new/*/* new/* new || exit 1
    installed=yes
  fi
  mv new db
fi
sync . || exit 1`

// serve is the shell script that starts the server.
const serve = `cd "$ROOT"; printf '%s\n' "$CONF" > /tmp/my.cnf; ` + install + `
exec mariadbd --defaults-file=/tmp/my.cnf`

// configuration returns the server's configuration file. With these settings, the server soon ends
// the transactions of clients that have disconnected.
func configuration(l cluster.Launch, more ...string) string {
	return strings.Join(tunings().Apply(l.Options, append([]string{
		"[mysqld]", "datadir=" + l.Dir + "/db", "socket=/tmp/mariadb.sock", "pid-file=/tmp/mariadb.pid", "skip-name-resolve",
		"max_connections=300", "performance_schema=OFF", "innodb_buffer_pool_size=32M", "innodb_log_file_size=16M",
		"innodb_lock_wait_timeout=1", "idle_transaction_timeout=5",
	}, more...)...), "\n")
}

func changes(o options.Values, _ int) []clients.Setting {
	return changesIn(configuration(cluster.Launch{Options: o}))
}

// changesIn returns the changed settings of a configuration file.
func changesIn(conf string) []clients.Setting {
	conf = strings.NewReplacer("wsrep_provider_options=", "", ";", "\n").Replace(conf) // one line for each of Galera's options
	return tunings().Defaults(changed.Defaults{
		"datadir": changed.Address, "socket": changed.Address, "pid-file": changed.Address, "skip-name-resolve": changed.Address,
		"wsrep_provider": changed.Address, "wsrep_cluster_address": changed.Address, "wsrep_node_name": changed.Address, "wsrep_node_address": changed.Address,
		"max_connections": "151", "performance_schema": "OFF", "innodb_lock_wait_timeout": "50", "idle_transaction_timeout": "0",
		"innodb_flush_log_at_trx_commit": "1", "wsrep_sst_method": "rsync", "pc.recovery": "yes", "evs.suspect_timeout": "PT5S",
		"innodb_buffer_pool_size": "128M", "innodb_log_file_size": "96M", "innodb_autoinc_lock_mode": "1", "binlog_format": "MIXED",
		"gcache.size": "128M", "pc.wait_prim_timeout": "PT30S", "evs.keepalive_period": "PT1S", "evs.inactive_check_period": "PT0.5S", "evs.inactive_timeout": "PT15S",
	}).In("=", strings.Split(conf, "\n")...)
}

func pod(l cluster.Launch) (cluster.Pod, error) {
	return server(l, serve, configuration(l)), nil
}

func server(l cluster.Launch, run, conf string) cluster.Pod {
	first := ""
	if l.Node == l.Nodes[0] {
		first = "yes"
	}
	ref := image().Ref(l.Version)
	return cluster.Pod{Containers: []cluster.Container{{
		Name: "db", Image: ref, Entrypoint: nonroot.Entrypoint("mysql", "ROOT"), Data: l.Dir,
		Env: map[string]string{"ROOT": l.Dir, "RUN": run, "FIRST": first, "CONF": conf},
	}}}
}
