package redis_test

import (
	"fmt"
	"net"
	"sync/atomic"
	"testing"

	"github.com/faultline-dev/faultline/clients/redis"
	"github.com/faultline-dev/faultline/options"
)

// slotsAt returns a reply to CLUSTER SLOTS in which a primary and its replica have all slots.
func slotsAt(primary, replica string) string {
	reply := "*1\r\n*4\r\n:0\r\n:16383"
	for _, addr := range []string{primary, replica} {
		host, port, _ := net.SplitHostPort(addr)
		reply += fmt.Sprintf("\r\n*2\r\n$%d\r\n%s\r\n:%s", len(host), host, port)
	}
	return reply
}

func TestSomeReadsStrayToAReplicaOfACluster(t *testing.T) {
	for _, c := range []struct {
		strays, redirects bool
		asked, answered   int64
	}{
		{strays: false, redirects: false, asked: 0, answered: 0},
		{strays: true, redirects: true, asked: 2, answered: 0},
		{strays: true, redirects: false, asked: 2, answered: 2},
	} {
		var slots atomic.Value
		var asked atomic.Int64
		primary := startTiny(t, func(command []string) string {
			return refusing(slots.Load().(string), "CLUSTER")(command)
		})
		replica := startTiny(t, func(command []string) string {
			if command[0] != "GET" {
				return ""
			}
			asked.Add(1)
			if c.redirects {
				return "-MOVED 0 " + primary.addr
			}
			return ""
		})
		slots.Store(slotsAt(primary.addr, replica.addr))

		_, at := declare(t, "redis", primary, replica)
		for i, n := range at[0].Cluster.Nodes() {
			n.Ports["redis"] = []string{primary.addr, replica.addr}[i]
		}
		given := map[string]string{"mode": "cluster", "stray-requests": fmt.Sprint(c.strays)}
		at[0].Options, _ = options.Resolve(redis.System().Options, given)
		client := session(t, redis.System(), at[0])
		var answered int64
		for range 40 {
			reply, err := client.Read(t.Context(), "k")
			if err != nil {
				t.Fatal(err)
			}
			if reply.Node == "n2" {
				answered++
			}
		}
		if asked.Load() != c.asked || answered != c.answered {
			t.Errorf("%+v: the replica got %d reads, and answered %d", c, asked.Load(), answered)
		}
	}
}
