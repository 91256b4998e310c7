package redis

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/release"
	"github.com/faultline-dev/faultline/internal/base/wait"
)

// taskTimeout limits how long a task waits for its effect.
const taskTimeout = 8 * time.Second

// maintenance returns the tasks of the fault "admin".
func maintenance() []cluster.Task {
	return []cluster.Task{
		{
			Name: "rewrite", Doc: "servers rewrite their append-only files (BGREWRITEAOF)", Every: 500 * time.Millisecond,
			Run: child{"BGREWRITEAOF", "aof_rewrite_in_progress", "aof_last_bgrewrite_status", "aof_rewrites"}.run,
		},
		{
			Name: "save", Doc: "servers write a snapshot in the background (BGSAVE)",
			Run: child{"BGSAVE", "rdb_bgsave_in_progress", "rdb_last_bgsave_status", "rdb_saves"}.run,
		},
		{
			Name: "failover", Doc: "a replica replaces its primary (SENTINEL FAILOVER or CLUSTER FAILOVER)",
			Scope: cluster.ThroughAny, Every: 3 * time.Second, Run: failOver,
			Check: func(o map[string]string, _ int) error {
				if mode := o["mode"]; mode != sentinel && mode != clustered {
					return fmt.Errorf("clients could not find the new primary with mode=%s; use mode=sentinel or mode=cluster", mode)
				}
				return nil
			},
		},
		reshardTask(),
	}
}

// child is a command whose work a child process does, and the fields of INFO that describe this work.
type child struct{ command, running, status, started string }

// run sends the command, and waits until a new child has ended successfully.
func (k child) run(ctx context.Context, a cluster.Attempt) (map[string]any, error) {
	c, err := dial(ctx, clients.TargetOf(a, askTimeout), a.Node, redisPort)
	if err != nil {
		return nil, err
	}
	defer c.close()
	ctx, cancel := context.WithTimeout(ctx, taskTimeout)
	defer cancel()
	info, err := c.rdb.Info(ctx).Result()
	if err != nil {
		return nil, err
	}
	if infoField(info, k.started) == "" { // before Redis 7
		k.started = "total_forks"
	}
	count := func() int {
		n, _ := strconv.Atoi(infoField(info, k.started))
		return n
	}
	before := count()
	a.Announce(nil)
	if err := c.rdb.Do(ctx, k.command).Err(); err != nil {
		return nil, classify(err, true)
	}
	// The server may start another child by itself as soon as this one has ended.
	err = await(ctx, "the child process has not ended", func() (bool, error) {
		info, err = c.rdb.Info(ctx).Result()
		return count() > before+1 || count() > before && infoField(info, k.running) == "0", err
	})
	if status := infoField(info, k.status); err == nil && status != "ok" {
		err = fmt.Errorf("%s is %.20q", k.status, status)
	}
	if err != nil {
		return nil, err
	}
	return map[string]any{k.started: count()}, nil
}

// await polls until done returns true or an error.
func await(ctx context.Context, otherwise string, done func() (bool, error)) error {
	for {
		if ok, err := done(); ok || err != nil {
			return err
		}
		if wait.Sleep(ctx, pause) != nil {
			return errors.New(otherwise)
		}
	}
}

// upgradable implements clients.System.Versions.Upgrade.
func upgradable(from, to string) error {
	if parts := strings.Split(from, "."); len(parts) > 1 && release.Before(to, parts[0]+"."+parts[1]) {
		return errors.New("a server may refuse the files of a newer minor version")
	}
	return nil
}
