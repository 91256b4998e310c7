package redis

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// errReplaced is the error of an operation that was not sent, because the session's server is no
// longer the primary.
var errReplaced = errors.New("redis: the sentinel names another primary")

// followEvery stands in for go-redis, which subscribes to the announcements of one sentinel.
const followEvery = 500 * time.Millisecond

func followOption() options.Option {
	return options.Option{
		Name: "follow", Kind: options.Duration, Default: "0s", Min: "0s", Max: "1m",
		Doc: "how often a client asks the sentinel on its node for the primary, and reconnects if that has changed; " +
			"with 0, it asks only when it connects (needs mode=sentinel)",
		Hunt:  []string{"100ms", "1s"},
		Dense: "100ms", // otherwise no client would find the new primary during a partition
	}
}

// trustAfter is the default of the option with that name for an operator's deployment. A sentinel that has started
// hears from the others within three seconds, and tells its age in whole ones.
const trustAfter = 5 * time.Second

func trustOption() options.Option {
	return options.Option{
		Name: "trust-after", Kind: options.Duration, Advanced: true, Default: "0s", Min: "0s", Max: "1m",
		Doc: "while the sentinel on a client's node is down, and for this long after its start, the client asks another one; " +
			"with 0, it never does (only mode=sentinel has sentinels)",
		Fixed: "it only spares clients what a sentinel says before it has heard of a fail-over",
	}
}

// trustedSentinel returns the node whose sentinel the clients of t.Node ask. Client libraries stay with the sentinel
// that has answered, so they do not go back to one that has just restarted, and still names the primary of its file.
func trustedSentinel(ctx context.Context, t clients.Target) cluster.Node {
	t.Node = nearestSentinel(t)
	least := t.Options.Duration("trust-after")
	if least == 0 {
		return t.Node
	}
	for _, n := range slices.Insert(slices.Clone(t.Cluster.Nodes()), 0, t.Node) {
		s, err := dial(ctx, t, n, sentinelPort)
		if err != nil {
			continue
		}
		info, err := s.rdb.Info(ctx, "server").Result()
		s.close()
		seconds, _ := strconv.Atoi(infoField(info, "uptime_in_seconds"))
		if isRefused := codeOf(err) != ""; isRefused || time.Duration(seconds)*time.Second >= least {
			return n
		}
	}
	return t.Node
}

// follower learns from a sentinel that the primary of a session was replaced. A nil follower never does.
type follower struct {
	replaced atomic.Bool
	cancel   context.CancelFunc
	done     chan struct{}
}

// follow calls ask at each interval, until it names another node than primary or the follower is closed.
func follow(ctx context.Context, interval time.Duration, primary string, ask func(context.Context) (string, error)) *follower {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	f := &follower{cancel: cancel, done: make(chan struct{})}
	clients.Go(func() error {
		defer close(f.done)
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for !f.replaced.Load() {
			select {
			case <-ctx.Done():
				return nil
			case <-tick.C:
				now, err := ask(ctx)
				f.replaced.Store(err == nil && now != primary)
			}
		}
		return nil
	})
	return f
}

// followSentinel returns the follower that the option "follow" asks for, or nil.
func followSentinel(ctx context.Context, t clients.Target, primary string) *follower {
	interval := t.Options.Duration("follow")
	if interval <= 0 {
		return nil
	}
	return follow(ctx, interval, primary, func(ctx context.Context) (string, error) {
		ctx, cancel := clients.Limited(ctx, t.Timeout)
		defer cancel()
		n, err := primaryFor(ctx, t)
		return n.Name, err
	})
}

func (f *follower) outdated() bool { return f != nil && f.replaced.Load() }

func (f *follower) close() {
	if f != nil {
		f.cancel()
		<-f.done
	}
}
