//go:build !short

package tests_test

import (
	"context"
	"io"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/cluster"
)

// With cgroup v2, an engine cannot freeze a program together with the file system that it waits for.
// `make engines` runs this test there.
func TestIntegrationPausesOfABusyDisk(t *testing.T) {
	const pauses, writers = 100, 4
	c, _ := upDisks(t, redis.System(), 1, map[string]string{"mode": "single", "fsync": "always"}, "")
	breakAll(t, c, cluster.Disk{Fault: cluster.SlowSync, Delay: 5 * time.Millisecond})
	ctx, stop := context.WithCancel(t.Context())
	var writing sync.WaitGroup
	defer writing.Wait()
	defer stop()
	write := func(ctx context.Context) (string, error) { return redisSay(ctx, c, "INCR k") }
	for range writers {
		writing.Go(func() {
			for ctx.Err() == nil {
				_, _ = write(ctx)
			}
		})
	}
	expect := func(want cluster.State) {
		t.Helper()
		if got, err := c.State(ctx, "n1"); got != want {
			t.Fatalf("the node is %s, want %s: %v", got, want, err)
		}
	}
	for range pauses {
		must(t, c.Pause(ctx, "n1"))
		expect(cluster.Paused)
		must(t, c.Resume(ctx, "n1"))
		expect(cluster.Running)
		eventually(t, write)
	}

	must(t, c.Pause(ctx, "n1"))
	if answer, err := redisSay(ctx, c, "PING"); err == nil {
		t.Errorf("the paused node answered %s", answer)
	}
	if d := damage(t, c); d.Slowed == 0 {
		t.Error("no sync was slow")
	}
	archives, err := c.Archive(ctx, "n1")
	must(t, err)
	for _, archive := range archives {
		_, err := io.Copy(io.Discard, archive)
		must(t, err, archive.Close())
	}
	must(t, c.Kill(ctx, "n1"), c.Start(ctx, "n1"))
	expect(cluster.Running)
	eventually(t, write)
}
