package workloads

import "github.com/faultline-dev/faultline/options"

// Values of Instance.Move.
const (
	MoveOnError   = "on-error"   // to the next node when a session is lost or cannot be opened
	MoveOnRequest = "on-request" // to the next node after each operation
)

// MoveOption returns the option "move", whose value belongs in Instance.Move.
func MoveOption() options.Option {
	return options.Option{
		Name: "move", Kind: options.String, Default: "never", Values: []string{"never", MoveOnError, MoveOnRequest},
		Doc: "when one client of each node connects to the next node: on-error like a driver that fails over, " +
			"on-request like one that balances its load (needs --concurrency 2n or more)",
		Hunt: []string{MoveOnError, MoveOnRequest},
	}
}
