package conffile

import "time"

// A Deployment is what a system knows about servers that an operator has configured.
type Deployment struct {
	// Account is empty for a Compose file, whose servers run as they are.
	Account

	// Options are those with which clients use these servers safely, and under which their losses show.
	Options map[string]string
	// EmptyDisk, Full and Rewrite bring about the situations that differ between systems: a node returns without its
	// data, the memory or the quota is full, and the power fails while the servers rewrite their logs.
	EmptyDisk, Full, Rewrite Cue
	// Session is how long the servers keep the locks of a client that has lost its connection. It is 0 if a new
	// leader does not end the clients' connections, so that their locks are soon released.
	Session time.Duration
	// ForOutage has lines of the option config that may shorten a long outage, or is "".
	ForOutage string
	// Key returns the Line.Key of a line of the option config. It is nil if the servers take no such lines.
	Key func(line string) string
}

// A Cue brings about a situation. The zero value means that the system does not have it.
type Cue struct {
	// Fault is a fault with its variant, such as admin:fill.
	Fault string
	// Lines are a value of the option config that the situation needs, such as a lower quota.
	Lines string
	// Impossible says why the situation cannot be tested in this deployment. It replaces the other fields.
	Impossible string
}
