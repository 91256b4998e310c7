// Package beside has the option with which the requests of the workload api accompany other
// workloads. The runner sends them.
package beside

import (
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads/api/dataapi"
)

// Option returns the option for a system whose client implements dataapi.Store. except lists the
// workloads whose checkers the requests could disturb.
// It has no default, like the settings of servers, with which it is refused on running nodes.
func Option(except ...string) options.Option {
	return options.Option{
		Name: dataapi.BesideOption, Kind: options.String, Advanced: true, Values: []string{"true", "false"}, Server: true,
		Hunt: []string{"true", "false"}, Except: append([]string{"api"}, except...),
		Doc: "whether one more client sends random requests from the whole data API, on keys of its own",
	}
}
