//go:build !short

package tests_test

import (
	"context"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/cluster"
)

// stoppable ends at its stop signal, but ignores the signal after a restart.
const stoppable = `if [ -e /data/stopped ]; then trap '' HUP; echo deaf
else trap ': > /data/stopped; exit 3' HUP; echo listening
fi
while :; do sleep 0.1; done`

func TestIntegrationStop(t *testing.T) {
	images, ctx := redis.System().Startup.Images, t.Context()
	c, _ := up(t, clients.System{
		Ready: func(context.Context, clients.Target) error { return nil },
		Pod: func(l cluster.Launch) (cluster.Pod, error) {
			return cluster.Pod{Containers: []cluster.Container{{
				Name: "db", Image: images[0].Ref(""), Entrypoint: []string{"sh", "-c", stoppable}, Data: l.Dir, StopSignal: "SIGHUP",
			}}}, nil
		},
		Startup: clients.Startup{Images: images},
	}, 1, nil)
	expect := func(grace time.Duration, want cluster.Exit) {
		t.Helper()
		if got, err := c.(cluster.Stopper).Stop(ctx, "n1", grace); err != nil || got != want {
			t.Fatalf("got %+v, %v; want %+v", got, err, want)
		}
	}
	logged(t, c, "listening")
	expect(time.Minute, cluster.Exit{Signaled: true, Ended: true, Code: 3})
	expect(time.Minute, cluster.Exit{})
	must(t, c.Start(ctx, "n1"))
	logged(t, c, "listening", "deaf")
	expect(300*time.Millisecond, cluster.Exit{Signaled: true})
}
