// Package all lists the faults that come with faultline. To add others, append them to the result
// of All.
package all

import (
	"slices"

	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/nemesis/admin"
	"github.com/faultline-dev/faultline/nemesis/call"
	"github.com/faultline-dev/faultline/nemesis/client"
	"github.com/faultline-dev/faultline/nemesis/clock"
	"github.com/faultline-dev/faultline/nemesis/disk"
	"github.com/faultline-dev/faultline/nemesis/erase"
	"github.com/faultline-dev/faultline/nemesis/kill"
	"github.com/faultline-dev/faultline/nemesis/member"
	"github.com/faultline-dev/faultline/nemesis/packet"
	"github.com/faultline-dev/faultline/nemesis/partition"
	"github.com/faultline-dev/faultline/nemesis/pause"
	"github.com/faultline-dev/faultline/nemesis/pod"
	"github.com/faultline-dev/faultline/nemesis/request"
	"github.com/faultline-dev/faultline/nemesis/restart"
	"github.com/faultline-dev/faultline/nemesis/stop"
	"github.com/faultline-dev/faultline/nemesis/upgrade"
)

// All returns the faults, in the order in which they are shown.
func All() []nemesis.Fault {
	return slices.Concat(
		[]nemesis.Fault{partition.Fault(), kill.Fault(), pause.Fault()},
		restart.Faults(),
		[]nemesis.Fault{stop.Fault()},
		packet.Faults(),
		[]nemesis.Fault{clock.Fault(), disk.Fault(), call.Fault(), member.Fault(), admin.Fault(), upgrade.Fault()},
		[]nemesis.Fault{erase.Fault(), client.Fault(), request.Fault()},
		pod.Faults(),
	)
}
