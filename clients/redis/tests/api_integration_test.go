//go:build !short

package tests_test

import (
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	driver "github.com/redis/go-redis/v9"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/internal/tests/dockertest"
	"github.com/faultline-dev/faultline/workloads/api/dataapi"
)

// Each command of the server is accepted at least once, or is listed with a reason.
func TestIntegrationAPIHasEveryCommand(t *testing.T) {
	// Redis 8.8.0 sends two replies to a SET with a short digest; see docs/findings.md.
	c, opts := dockertest.Up(t, redis.System(), 1, map[string]string{"mode": "single"}, "7.0.15")
	ctx, node := t.Context(), c.Nodes()[0]
	s, err := redis.Open(ctx, clients.Target{Node: node, Cluster: c, Options: opts, Timeout: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	api, err := s.DescribeAPI(ctx)
	if err != nil {
		t.Fatal(err)
	}
	rdb := driver.NewClient(&driver.Options{Addr: node.Ports["redis"]})
	defer func() { _ = rdb.Close() }()
	all, err := rdb.CommandList(ctx, nil).Result()
	if err != nil || len(all) == 0 {
		t.Fatalf("COMMAND LIST: %v, %v", all, err)
	}
	for _, id := range all {
		name := strings.ToUpper(strings.ReplaceAll(id, "|", " "))
		container := slices.ContainsFunc(all, func(other string) bool { return strings.HasPrefix(other, id+"|") })
		sent := slices.Contains(api.Sent, name) || slices.Contains(api.Around, name)
		if !container && sent == (api.Omitted[name] != "") {
			t.Errorf("%s: sent is %v, and the reason not to send it is %q", name, sent, api.Omitted[name])
		}
	}
	const sequencesMax = 5000
	missing, rng := slices.Clone(api.Sent), rand.New(rand.NewPCG(1, 1))
	for i := 0; i < sequencesMax && len(missing) > 0; i++ {
		requests := api.Draw(rng, 40)
		// A blocking command would wait for the idle server's next tick.
		requests = slices.DeleteFunc(requests, func(r dataapi.Request) bool {
			return blocks.MatchString(r.Name) && !slices.Contains(missing, r.Name)
		})
		answer, err := s.SendRequests(ctx, "s"+strconv.Itoa(i)+"-", requests)
		if err != nil || answer.Surplus != 0 {
			t.Fatalf("%q: got %v, %v", api.Script(requests), answer, err)
		}
		for j, r := range requests {
			missing = slices.DeleteFunc(missing, func(name string) bool { return name == r.Name && !answer.Refused[j] })
		}
	}
	if len(missing) > 0 {
		t.Errorf("the server has never accepted %v", missing)
	}
}

var blocks = regexp.MustCompile(`^(B[LRZ]|XREAD)`)
