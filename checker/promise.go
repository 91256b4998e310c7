package checker

import (
	"time"

	"github.com/faultline-dev/faultline/history"
)

// Promise describes what a system guarantees with the options of a run. Checkers need it to tell
// violations from permitted behavior. Example: a lock that expires may be given to a second client
// after its lifetime. A Promise is stored in test.json, so that a later check uses the same rules.
type Promise struct {
	// Lock is the guarantee of a lock: exclusion, exclusion-within-lease or fenced-data.
	Lock string `json:"lock,omitempty"`
	// NotEarly means that no value expires before the end of its lifetime. NotLate means that no
	// value expires after the end of its lifetime. A value may still expire too early or too late
	// by at most Tolerance.
	NotEarly  bool          `json:"expires_not_early,omitempty"`
	NotLate   bool          `json:"expires_not_late,omitempty"`
	Tolerance time.Duration `json:"expiry_tolerance_ns,omitempty"`
	// Clocks is the largest difference between the nodes' clocks for which the guarantees hold. 0
	// means that they hold for any difference.
	Clocks time.Duration `json:"clocks_ns,omitempty"`
	// Level is the isolation level of transactions, such as serializable.
	Level string `json:"level,omitempty"`
	// Merged means that replicas merge concurrent changes of a set or counter instead of ordering
	// them. Reads include all acknowledged changes, but may see concurrent ones in different orders.
	Merged bool `json:"merged,omitempty"`
	// Versions says what the system guarantees about the version numbers in its replies.
	Versions history.Sequence `json:"versions,omitempty"`
}
