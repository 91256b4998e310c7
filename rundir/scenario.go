package rundir

import "time"

// A ScenarioOutcome is what a scenario has shown besides its history. With it, a check can tell a bug of a client
// program from a design limitation.
type ScenarioOutcome struct {
	// Renews is set if the lock stays with its holder beyond the first lease.
	Renews bool `json:"renews,omitempty"`
	// Alone is set if only the client A writes.
	Alone bool `json:"alone,omitempty"`
	// Stale is how long reads disagreed after the last write and fault. StillStale is set if that never ended.
	Stale      time.Duration `json:"stale_ns,omitempty"`
	StillStale bool          `json:"still_stale,omitempty"`
	// Answered lists the requests of the client A that the servers have answered, in the order of their replies.
	Answered []AnsweredRequest `json:"answered,omitempty"`
}

// An AnsweredRequest is a request that a server has executed. Its reply may not have reached the client.
type AnsweredRequest struct {
	// Op is the operation during which it was sent, or "background".
	Op       string        `json:"op"`
	Node     string        `json:"node,omitempty"`
	Sent     time.Duration `json:"sent_ns"`
	Answered time.Duration `json:"answered_ns"`
	// Granted is set if the server has started or extended a lease for it. Lease is the duration of that lease,
	// or 0 if the request and the reply do not show it.
	Granted bool          `json:"granted,omitempty"`
	Lease   time.Duration `json:"lease_ns,omitempty"`
}
