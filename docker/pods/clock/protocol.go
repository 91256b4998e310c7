// Package clock has the messages of the process that changes the clocks of a container, which is package clockd.
package clock

// Skew describes how to change clocks.
type Skew struct {
	Offset int64 `json:"offset"` // how far the clock is ahead at Since, in nanoseconds
	// Rate is the speed of the clock after Since; 1 is normal.
	Rate float64 `json:"rate"`
	// Since is the time of the change by the machine's clock; 0 means now.
	Since int64 `json:"since,omitempty"`
}

// IsNeutral reports whether s has neither offset nor drift.
func (s Skew) IsNeutral() bool { return s.Offset == 0 && s.Rate == 1 }

// Request is a request to the process that changes the clocks of a container.
type Request struct {
	// Skew is the requested change. If it is nil, the clocks are read, but not changed.
	Skew *Skew `json:"skew,omitempty"`
}

// Reading is the clock of one process.
type Reading struct {
	PID int `json:"pid"`
	// Ahead is how far the clock is ahead of the machine's clock, in nanoseconds.
	Ahead int64 `json:"ahead"`
}

// Answer is the reply to a Request.
type Answer struct {
	// Since is the time at which the current skew began, by the machine's clock.
	Since int64 `json:"since,omitempty"`
	// Readings describes the clock of each process, in the order of the process IDs.
	Readings []Reading `json:"readings"`
}
