package redis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/options"
)

// A standing is what a running server says about its role.
type standing struct {
	isPrimary bool
	// redirects is set if sentinels or a cluster tell the clients where to connect.
	redirects bool
}

// askLayout implements clients.System.Config.Layout.
func askLayout(ctx context.Context, nodes []clients.Target) (options.Values, error) {
	if len(nodes) == 1 {
		return options.Values{"mode": single}, nil
	}
	var all []standing
	for _, t := range nodes {
		own, err := leads(ctx, t)
		if err != nil {
			return nil, fmt.Errorf("cannot ask %s for its role: %w; wait until the server is ready, and check its password", t.Node.Name, err)
		}
		all = append(all, standing{isPrimary: own.Groups != nil, redirects: !own.Unwatched})
	}
	return layoutOf(all)
}

func layoutOf(all []standing) (options.Values, error) {
	isPrimary := func(s standing) bool { return s.isPrimary }
	isReplica := func(s standing) bool { return !s.isPrimary }
	switch {
	case slices.ContainsFunc(all, func(s standing) bool { return s.redirects }):
		return nil, errors.New("with Sentinel or Redis Cluster, clients learn addresses that only containers can reach; " +
			"test a client program with: faultline hunt --system redis --client COMMAND")
	case !slices.ContainsFunc(all, isReplica):
		return options.Values{"mode": independent, "recipe": redlock}, nil
	case isPrimary(all[0]) && !slices.ContainsFunc(all[1:], isPrimary):
		return options.Values{"mode": replicated}, nil
	}
	return nil, errors.New("some Redis servers are replicas; give their primary first, and no other primary")
}
