package mariadb

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/internal/formed"
	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/clients/internal/relational"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/citation"
	"github.com/faultline-dev/faultline/options"
)

// Values of the option "reads".
const (
	readLocal = "local"
	readSync  = "sync"
)

// Galera returns the definition of a Galera cluster of MariaDB servers. Such a cluster has no
// leader, since all nodes accept writes.
func Galera() clients.System {
	s := System()
	s.Name = "galera"
	s.Doc = "MariaDB as a Galera cluster, whose nodes all accept writes"
	s.Options = append(isolationOptions(readCommitted, repeatableRead), clients.Reads(
		"local reads return the server's own data, which may be stale; sync reads first wait for earlier commits of other nodes (wsrep_sync_wait)",
		[]string{readLocal}, readLocal, readSync), options.Option{
		Name: "fsync", Kind: options.String, Default: "always", Values: []string{"always", "everysec"},
		Doc:       "when InnoDB writes its log to disk: at each commit, or once a second (innodb_flush_log_at_trx_commit=1 or 0)",
		Promises:  []string{"always", "everysec"},
		Describes: true,
	})
	s.Options = slices.Concat(s.Options, formOptions(false), tunings().Options())
	s.Ports = append(s.Ports,
		cluster.Port{Name: "group", Number: 4567, Peer: true},
		cluster.Port{Name: "increments", Number: 4568, Peer: true},
		cluster.Port{Name: "snapshots", Number: 4444, Peer: true})
	s.Pod = galeraPod
	s.Guide.Changed = func(o options.Values, _ int) []clients.Setting {
		return changesIn(galeraConfiguration(cluster.Launch{Options: o}))
	}
	for _, commit := range []string{relational.Chain, forms.Mixed} {
		s.Guide.Risks = append(s.Guide.Risks, clients.Risk{
			Reference: "galera-commit-and-chain", Options: []string{"commit=" + commit},
			URL:       citation.Finding("galera-commit-and-chain-can-leave-the-session-in-autocommit"),
			Anomalies: []string{"G1a", "G1b", "G1c", "dirty-update", "fractured-read"},
			Text: "In Galera, COMMIT AND CHAIN sometimes starts no new transaction, " +
				"so that each later statement commits by itself.",
		})
	}
	s.Startup.Nodes = func(options.Values) (least, most int) { return 3, 9 }
	s.Ready, s.Config.Settings = synced, galeraSettings
	s.Startup.Formed = func(ctx context.Context, nodes []clients.Target) error { return formed.ByViews(ctx, nodes, view) }
	s.Leader.Failover = clients.Takes(4 * time.Second) // evs.inactive_timeout
	s.Promises.Decisions = func(workload string, o options.Values) []cluster.Decision {
		return append(decisions(workload, o), cluster.Decision{Clock: cluster.Monotonic, What: "exclusion of nodes that do not respond"})
	}
	return s
}

// galeraSettings reads when a node syncs its log. The option fsync has no word for the other values of the variable.
func galeraSettings(ctx context.Context, t clients.Target) (options.Values, error) {
	found, err := configured(ctx, t)
	if err != nil {
		return nil, err
	}
	flush, err := ask(ctx, t, "SELECT @@innodb_flush_log_at_trx_commit")
	switch {
	case err != nil:
	case flush == "1":
		found["fsync"] = "always"
	case flush == "0":
		found["fsync"] = "everysec"
	default:
		found["fsync"], found["innodb_flush_log_at_trx_commit"] = "", flush
	}
	return found, err
}

// serveGalera is the shell script that starts the server and restarts it whenever it exits. On
// first start, the first node bootstraps the cluster and the others copy its data. If all nodes
// crash, the members of the last primary component wait for each other (pc.recovery), so that no
// transaction is lost.
//
// This recovery sometimes gets stuck. The script detects that in the log and restarts the server. A
// node that crashed during a state transfer starts over with an empty data directory. The directory itself
// stays, since without it the first node would bootstrap a second cluster. The script passes
// SIGTERM on to the server. It cannot learn the server's exit code, so it never exits with 0.
const serveGalera = `cd "$ROOT"; printf '%s\n' "$CONF" > /tmp/my.cnf; ` + install + `
[ -e /usr/lib/galera ] || sed -i 's|=/usr/lib/galera/|=/usr/lib/|' /tmp/my.cnf # the official images that are based on UBI
trap 'kill $(cat /tmp/mariadb.pid) && wait; exit 143' TERM
while :; do
  position=
  if [ -f db/sst_in_progress ]; then
    for f in db/* db/.[!.]*; do [ "$f" = db/sst_in_progress ] || rm -rf "$f"; done
    rm db/sst_in_progress
  elif [ -f db/grastate.dat ]; then position=$(galera_recovery --defaults-file=/tmp/my.cnf)
  elif [ -n "$installed" ]; then position=--wsrep-new-cluster
  fi
  installed=
  mariadbd --defaults-file=/tmp/my.cnf $position 2>&1 | while IFS= read -r line; do
    echo "$line"
    case $line in *"No bootstrapped primary component found"*) killall -9 mariadbd || pkill -9 -x mariadbd ;; esac
  done &
  wait
  echo "the server ended"
  sleep 1
done`

func galeraPod(l cluster.Launch) (cluster.Pod, error) {
	return server(l, serveGalera, galeraConfiguration(l)), nil
}

func galeraConfiguration(l cluster.Launch) string {
	flush := "1"
	if l.Options["fsync"] == "everysec" {
		flush = "0"
	}
	return configuration(l,
		"binlog_format=ROW", "innodb_autoinc_lock_mode=2", "wsrep_on=ON", "wsrep_provider=/usr/lib/galera/libgalera_smm.so",
		"wsrep_cluster_address=gcomm://"+strings.Join(l.Nodes, ","), "wsrep_node_name="+l.Node, "wsrep_node_address="+l.Node,
		"wsrep_sst_method=rsync", "innodb_flush_log_at_trx_commit="+flush,
		// If a node does not respond, the others exclude it after about 2 s; the default is 5 s.
		"wsrep_provider_options=gcache.size=16M;pc.recovery=yes;pc.wait_prim_timeout=PT1H;evs.keepalive_period=PT0.5S;"+
			"evs.inactive_check_period=PT0.5S;evs.suspect_timeout=PT2S;evs.inactive_timeout=PT4S",
	)
}

// synced returns nil if the node is in Galera's primary component and has caught up.
func synced(ctx context.Context, t clients.Target) error {
	state, err := ask(ctx, t, "SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'wsrep_local_state_comment'")
	if err == nil && state != "Synced" {
		err = fmt.Errorf("mariadb: the state of %s is %q, not Synced", t.Node.Name, state)
	}
	if err != nil {
		return err
	}
	return ready(ctx, t)
}

// view returns the ID and the size of a node's cluster. It selects no database, since a node of another
// cluster lacks that of the run.
func view(ctx context.Context, t clients.Target) (formed.View, error) {
	c, err := open(ctx, t, "")
	if err != nil {
		return formed.View{}, err
	}
	defer func() { _ = c.Close() }()
	var text string
	err = c.conn.QueryRowContext(ctx, `SELECT group_concat(variable_value ORDER BY variable_name) FROM information_schema.global_status
		WHERE variable_name IN ('wsrep_cluster_size', 'wsrep_cluster_state_uuid')`).Scan(&text)
	size, id, _ := strings.Cut(text, ",")
	n, _ := strconv.Atoi(size)
	return formed.View{Cluster: id, Size: max(1, n)}, err // the size is 0 without Galera
}

// inPrimary returns nil if the node is in Galera's primary component, since only there a read with
// wsrep_sync_wait succeeds. A node that loses its connection while it replicates a transaction can
// report a deadlock, although the other nodes may have received the transaction.
func (c *Client) inPrimary(ctx context.Context) error {
	statements := []string{probe}
	if c.reads != readSync {
		statements = []string{"SET wsrep_sync_wait = 1", probe, "SET wsrep_sync_wait = DEFAULT"}
	}
	return execAll(ctx, c.conn, statements...)
}
