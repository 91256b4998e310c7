// Package raft defines the bundled Raft store as a system under test.
package raft

import (
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/bundled"
	"github.com/faultline-dev/faultline/internal/base/citation"
	"github.com/faultline-dev/faultline/options"
)

// System returns the definition of the Raft store. bugs lists the bugs that can be planted in the
// store.
func System(bugs []clients.Bug) clients.System {
	s := bundled.System("raft", bugs)
	s.Doc = "the bundled Raft store, which keeps its data in a replicated log"
	s.Open = bundled.OpenTxn
	s.Methods = func() any { return bundled.TxnClient{Client: &bundled.Client{}} }
	s.Options = []options.Option{
		clients.Reads("linearizable reads are confirmed by a quorum; lease reads rely on the clocks; local reads return the node's own data, which may be stale",
			[]string{"local"}, "linearizable", "lease", "local"),
		bundled.RecipeOption(),
	}
	s.Guide.Risks = []clients.Risk{{
		Text: "With reads=lease, the leader answers reads by itself while its clock says that no other node can have been elected. " +
			"If a clock jumps, or runs more than 10 % too fast or too slow, such a read can be stale. reads=linearizable needs no clock.",
		URL:     citation.Manual() + "design/simulator.md#failure-model",
		Options: []string{"reads=lease"}, Needs: []cause.Event{cause.ClockSkew},
		Lasting:   true, // a clock that was set back stands still until it has caught up
		Anomalies: []string{"stale-read", "nonlinearizable", "resurrected"},
	}}
	s.Admin.Members = bundled.Members
	s.Leader.Find, s.Leader.Prompt = bundled.Leader, clients.Always
	s.Promises.MajorityServes = true
	s.Admin.Tasks = bundled.Maintenance()
	s.Promises.Ordered = clients.PerStore // the version is the index in the log
	return s
}
