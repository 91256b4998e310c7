package redis

import (
	"context"
	"fmt"

	"github.com/faultline-dev/faultline/clients"
)

// cannotLogIn is a part of the error of a replica whose primary refuses its password.
const cannotLogIn = "cannot log in at its primary"

// refusedAsReplica tries the credentials of a replica at its primary. It returns nil unless the primary refuses them.
func refusedAsReplica(ctx context.Context, t clients.Target) error {
	own, err := dial(ctx, t, t.Node, redisPort)
	if err != nil {
		return nil // that proves nothing
	}
	defer own.close()
	info := own.rdb.Info(ctx, "replication").Val()
	config := own.rdb.ConfigGet(ctx, "master*").Val()
	password, isKnown := config["masterauth"]
	primary, err := nodeAt(t, infoField(info, "master_host"), infoField(info, "master_port"))
	if err != nil || !isKnown || infoField(info, "master_link_status") != "down" {
		return nil // the node is no replica in trouble, or does not tell
	}
	session, err := connect(ctx, t, primary, redisPort, clients.Access{User: config["masteruser"], Password: password})
	if err == nil {
		session.close()
	}
	if !isAuthError(err) {
		return nil
	}
	why := "its masterauth is wrong (WRONGPASS)"
	if password == "" {
		why = "it has no masterauth (NOAUTH)"
	}
	return fmt.Errorf("%w: %s %s %s, because %s; give each server masterauth with the password of requirepass",
		clients.ErrMisconfigured, t.Node.Name, cannotLogIn, primary.Name, why)
}
