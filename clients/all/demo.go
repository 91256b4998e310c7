//go:build faultline_demo

package all

import (
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/raft"
)

// All returns only the store that `make demo` tests, so that the demo can start before the drivers are compiled.
func All(bugs []clients.Bug) []clients.System {
	return []clients.System{raft.System(bugsOf("raft", bugs))}
}
