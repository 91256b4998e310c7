package redis

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// safeguards implements clients.Guide.Safeguards.
func safeguards(o options.Values) (all []clients.Safeguard) {
	if n := o.Int("wait"); n > 0 {
		all = append(all, clients.Safeguard{Setting: fmt.Sprint("WAIT ", n), Peers: n})
	}
	conf := numbersOf(o)
	if n, lag := conf["min-replicas-to-write"], conf["min-replicas-max-lag"]; n > 0 && lag > 0 {
		// A primary measures the lag in whole seconds, and does so once a second (refreshGoodSlavesCount).
		within := time.Duration(lag+2) * time.Second
		all = append(all, clients.Safeguard{Setting: "The setting min-replicas-to-write", Peers: n, Within: within})
	}
	if o.String("mode") == clustered {
		// The timeout begins with a ping, which a node sends after half of it at the latest (clusterCron).
		timeout := conf["cluster-node-timeout"]
		within := time.Duration(timeout+cmp.Or(conf["cluster-ping-interval"], timeout/2)) * time.Millisecond
		all = append(all, clients.Safeguard{
			Setting: "The node timeout of a cluster", Peers: 1, OnlyPrimaries: true, Within: within,
		})
	}
	return all
}

// numbersOf returns the numeric settings of a server, under their present names.
func numbersOf(o options.Values) map[string]int {
	numbers := map[string]int{"min-replicas-max-lag": 10} // the default
	for _, line := range serverConf(cluster.Launch{Nodes: []string{""}}, o) {
		name, value, _ := strings.Cut(strings.ToLower(line), " ")
		if n, err := strconv.Atoi(strings.Trim(value, `"' `)); err == nil {
			numbers[strings.Replace(name, "-slaves-", "-replicas-", 1)] = n
		}
	}
	return numbers
}
