//go:build !short

package tests_test

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	goredis "github.com/redis/go-redis/v9"
	tc "github.com/testcontainers/testcontainers-go"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/faultlinetc"
	"github.com/faultline-dev/faultline/faultlinetest"
)

type addition struct {
	Key    string
	Amount int64
}

var counter = faultlinetest.Object[*goredis.Client, addition, int64]{
	Connect: func(ctx context.Context, address string) (*goredis.Client, error) {
		c := goredis.NewClient(&goredis.Options{Addr: address, MaxRetries: -1, ContextTimeoutEnabled: true})
		if err := c.Ping(ctx).Err(); err != nil {
			return nil, errors.Join(err, c.Close())
		}
		return c, nil
	},
	Next: func(d faultlinetest.Draw) addition { return addition{d.Key(), d.Int64N(4)} },
	Do: func(c *goredis.Client, ctx context.Context, in addition) (int64, error) {
		return c.IncrBy(ctx, in.Key, in.Amount).Result()
	},
	Model: porcupine.Model{
		Init: func() any { return int64(0) },
		Step: func(sum, in, out any) (bool, any) { return out == sum.(int64)+in.(addition).Amount, out },
		Partition: func(all []porcupine.Operation) [][]porcupine.Operation {
			byKey := map[string][]porcupine.Operation{}
			for _, op := range all {
				key := op.Input.(addition).Key
				byKey[key] = append(byKey[key], op)
			}
			return slices.Collect(maps.Values(byKey))
		},
	},
	Reads:   func(in addition) bool { return in.Amount == 0 },
	Returns: func(sum any, in addition) int64 { return sum.(int64) + in.Amount },
	Test:    faultline.Test{Nemesis: "kill", Time: 5 * time.Second, Rate: 1000},
}

// A kill spares what Redis has written to its file, even without a sync. Without that file, the counters begin again.
func TestIntegrationObject(t *testing.T) {
	t.Parallel()
	server := startRedis(t, tc.WithExposedPorts("6379/tcp"))
	c := faultlinetc.Adopt(t, server)
	c.Test(t, counter)

	await(t, c.Addr(server, port), "CONFIG SET appendonly no", "+OK")
	lossy := &errorLog{TB: t}
	c.Test(lossy, counter)
	for _, want := range []string{"n1 is killed", "where the model returns", "Report: "} {
		if !strings.Contains(lossy.text, want) {
			t.Errorf("the failure lacks %q:\n%s", want, lossy.text)
		}
	}
}

// go-redis sends a command again if its connection is reset, although the server may have executed it.
func TestIntegrationTheDefaultFaultsOfAnObjectLoseReplies(t *testing.T) {
	t.Parallel()
	retrying := counter
	retrying.Test = faultline.Test{Time: 3 * time.Second, Rate: 1000}
	retrying.Connect = func(_ context.Context, address string) (*goredis.Client, error) {
		return goredis.NewClient(&goredis.Options{Addr: address, ContextTimeoutEnabled: true}), nil
	}
	log := &errorLog{TB: t}
	run := faultlinetc.Adopt(t, startRedis(t, tc.WithExposedPorts("6379/tcp"))).Test(log, retrying)
	if run.Verdict != checker.Invalid {
		t.Errorf("got %v, want a write that took effect twice:\n%s", run, log.text)
	}
	for _, variant := range []string{"reset", "hold", "cut-client"} {
		takesEffect := func(r coverage.Rule) bool {
			return r.Met && strings.HasPrefix(r.Rule, "request:"+variant+" takes effect")
		}
		if !slices.ContainsFunc(run.Power.Rules, takesEffect) {
			t.Errorf("request:%s has not taken effect", variant)
		}
	}
}
