package explore

import (
	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/paxos"
	"github.com/faultline-dev/faultline/clients/raft"
	allfaults "github.com/faultline-dev/faultline/nemesis/all"
	"github.com/faultline-dev/faultline/sim"
	allworkloads "github.com/faultline-dev/faultline/workloads/all"
)

// Lab returns a Lab with only the simulator and the bundled stores. It produces the same runs as
// the faultline command, but compiles much faster.
func Lab() faultline.Lab {
	return faultline.Lab{
		Systems: []clients.System{raft.System(nil), paxos.System(nil)}, Workloads: allworkloads.All(), Faults: allfaults.All(),
		Environments: []clients.Environment{sim.Environment()},
	}
}
