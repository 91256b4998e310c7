package zookeeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients/internal/bulk"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
)

// maintenance returns the tasks of the fault "admin".
func maintenance() []cluster.Task {
	return []cluster.Task{{
		Name: "purge", Doc: "servers delete all but their last three snapshots, and the logs before them (PurgeTxnLog)",
		Every: 3 * time.Second, Executes: true, Run: purge,
		Check: func(o map[string]string, _ int) error {
			if o["snap-count"] == "" && !strings.Contains(o["config"], "snapCount") {
				return errors.New("a run would take too few snapshots to purge any; add --opt snap-count=50")
			}
			return nil
		},
	}, bulk.Task(writeBulk)}
}

// purgeScript runs ZooKeeper's own tool on the data folder $1, and prints how many files have
// disappeared. It finds the tool in faultline's images and in the official ones. The name of Java's
// folder depends on the architecture.
const purgeScript = `data=$1; set -- "$data"/version-2/*.*
jars='/opt/lib/*:/usr/share/java/zookeeper.jar:/usr/share/java/commons-cli.jar'
for lib in /apache-zookeeper-*/lib; do jars="$jars:$lib/*"; done
for bin in /usr/lib/jvm/*/bin; do PATH="$PATH:$bin"; done
java -Xmx32m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$jars" org.apache.zookeeper.server.PurgeTxnLog "$data" -n 3 >/tmp/purge.out 2>&1 ||
  { while read -r line; do echo "$line"; done </tmp/purge.out; exit 1; }
n=0; for f; do case $f in *.tmp|*'*'*) ;; *) [ -e "$f" ] || n=$((n+1));; esac; done; echo $n`

// purge deletes old snapshots and logs. It fails if there were none.
func purge(ctx context.Context, a cluster.Attempt) (map[string]any, error) {
	nodes, ok := a.Cluster.(interface {
		cluster.Executor
		cluster.Describer
	})
	if !ok || len(nodes.Describe(a.Node.Name).Containers) == 0 {
		return nil, cluster.Missing(a.Cluster, "run a system's commands on its nodes")
	}
	a.Announce(nil)
	output, err := nodes.Exec(ctx, a.Node.Name, []string{"/bin/sh", "-c", purgeScript, "purge", nodes.Describe(a.Node.Name).Containers[0].Data})
	deleted, unreadable := strconv.Atoi(strings.TrimSpace(output))
	switch {
	case err != nil || unreadable != nil:
		return nil, fmt.Errorf("%w: %.300s", cmp.Or(err, unreadable), output)
	case deleted == 0:
		return nil, history.Definite(errors.New("no file was old enough; use a smaller snap-count or a higher --rate"))
	}
	return map[string]any{"deleted_files": deleted}, nil
}
