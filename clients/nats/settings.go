package nats

import (
	"github.com/faultline-dev/faultline/clients/internal/tuning"
	"github.com/faultline-dev/faultline/options"
)

// tunings returns the settings that decide how often rare code runs. Without quotes, the server refuses the
// duration 1.5s, and reads 1m as a million seconds.
func tunings() tuning.Table {
	return tuning.Table{Separator: ": ", Lines: "more lines of the server's configuration, such as 'max_payload: 4096'", Settings: []tuning.Setting{
		{
			Key: "ping_interval", Usual: "2m", Quoted: true,
			Option: options.Option{
				Name: "ping-interval", Kind: options.Duration, Min: "1s", Max: "1h", Vary: []string{"1s", "10s"},
				Doc: "time between the pings that find dead connections",
			},
		},
		{
			Key: "write_deadline", Usual: "10s", Quoted: true,
			Option: options.Option{
				Name: "write-deadline", Kind: options.Duration, Min: "100ms", Max: "1h", Vary: []string{"500ms", "5s"},
				Doc: "time after which the server drops a connection that does not read",
			},
		},
	}}
}
