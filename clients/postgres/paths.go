package postgres

import (
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients"
)

// paths lists what servers log by default.
func paths(s clients.Setup) []clients.Path {
	if strings.Contains(s.Options["config"], "log_") { // the lines may be missing
		return nil
	}
	all := []clients.Path{
		{
			Name: "crash-recovery", Never: "no server recovered from a crash", Log: `automatic recovery in progress|database system was interrupted while in recovery`,
			Did: "begins to recover from a crash",
		},
		{Name: "vacuum", Never: "no manual vacuum ran", Task: "vacuum"},
	}
	major, _, _ := strings.Cut(s.Version, ".")
	if n, _ := strconv.Atoi(major); n >= 15 { // log_checkpoints is off by default in earlier versions
		all = append(all, clients.Path{
			Name: "checkpoint", Never: "no checkpoint was written", Log: `checkpoint complete: `,
			Did: "completes a checkpoint",
		})
	}
	if len(s.Nodes) > 1 {
		all = append(all, clients.Path{
			Name: "stream-resumed", Never: "no standby connected again", Log: `started streaming WAL from primary`,
			Did: "starts streaming from the primary", CatchUp: true,
		})
	}
	if s.Options["mode"] == patroni {
		all = append(all, clients.Path{
			Name: "failover", Never: "no standby was promoted", Log: `selected new timeline ID`,
			Did: "is promoted",
		})
	}
	return all
}
