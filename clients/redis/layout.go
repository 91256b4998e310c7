package redis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// A standing is what a running server says about its role.
type standing struct {
	isPrimary bool
	// redirects is set if sentinels or a cluster tell the clients where to connect.
	redirects bool
	// nodeTimeout is that of its cluster, or 0 if it belongs to none.
	nodeTimeout time.Duration
}

// askLayout implements clients.System.Config.Layout. A node may have a server, a sentinel, or both.
func askLayout(ctx context.Context, targets []clients.Target) (_ options.Values, nodes []cluster.Node, _ error) {
	var servers []standing
	var watched map[string]string
	for _, t := range targets {
		n := t.Node
		n.Ports = map[string]string{}
		if about, err := primaryAt(ctx, t, t.Node); err == nil {
			watched, n.Ports[sentinelPort] = about, t.Node.Ports[sentinelPort]
		}
		own, err := askStanding(ctx, t)
		switch {
		case err == nil, len(targets) == 1: // a single server need not tell its role
			servers, n.Ports[redisPort] = append(servers, own), t.Node.Ports[redisPort]
		case len(n.Ports) == 0:
			return nil, nil, fmt.Errorf("cannot ask %s for its role: %w; wait until the server is ready, and check its password", n.Name, err)
		default:
			n.Backend = true
		}
		nodes = append(nodes, n)
	}
	layout, err := layoutOf(servers, watched)
	return layout, nodes, err
}

func askStanding(ctx context.Context, t clients.Target) (standing, error) {
	role, err := leads(ctx, t)
	if err != nil {
		return standing{}, err
	}
	own := standing{isPrimary: role.Groups != nil, redirects: !role.Unwatched}
	if settings, _ := serverSettings(ctx, t); settings["mode"] == clustered { // INFO tells that if CONFIG is forbidden
		own.nodeTimeout = cmp.Or(time.Duration(settings.Int(timeoutOfNodes))*time.Millisecond, nodeTimeout)
	}
	return own, nil
}

// layoutOf returns the options for some servers. watched is what their sentinels know about the primary, or nil.
func layoutOf(all []standing, watched options.Values) (options.Values, error) {
	const failoverTime = "failover-time"        // an option of the run
	const downAfter = "down-after-milliseconds" // a setting of the sentinels
	isPrimary := func(s standing) bool { return s.isPrimary }
	isReplica := func(s standing) bool { return !s.isPrimary }
	switch {
	case len(all) == 0:
		return nil, errors.New("all containers are sentinels; pass their servers too")
	case watched != nil: // with their default timers, sentinels take twice as long to elect a primary
		takes := time.Duration(watched.Int(downAfter))*time.Millisecond + 2*election
		return options.Values{"mode": sentinel, "primary": watched["name"], failoverTime: takes.String()}, nil
	case all[0].nodeTimeout > 0 && slices.ContainsFunc(all, isReplica):
		return options.Values{"mode": clustered, failoverTime: (all[0].nodeTimeout + election).String()}, nil
	case all[0].nodeTimeout > 0:
		return options.Values{"mode": clustered, failoverTime: "0s"}, nil
	case len(all) == 1:
		return options.Values{"mode": single}, nil
	case slices.ContainsFunc(all, func(s standing) bool { return s.redirects }):
		return nil, errors.New("sentinels watch these servers; pass their containers too, and let them listen on the port 26379")
	case !slices.ContainsFunc(all, isReplica):
		return options.Values{"mode": independent, "recipe": redlock}, nil
	case isPrimary(all[0]) && !slices.ContainsFunc(all[1:], isPrimary):
		return options.Values{"mode": replicated}, nil
	}
	return nil, errors.New("some Redis servers are replicas; give their primary first, and no other primary")
}
