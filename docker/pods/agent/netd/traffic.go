package netd

import (
	"math"
	"time"
)

// A flow is the packets from an address, or to it.
type flow struct {
	addr string
	out  bool
}

// traffic remembers when the system last used each flow that a fault has affected.
type traffic struct {
	packets map[flow]uint64 // at the last reading of the present rules
	seen    map[flow]time.Time
	// aborted has the peers whose connections were reset since then. The system feels that without any packet.
	aborted []string
}

// note reads the counters. A packet counts as seen now, since its exact time is unknown.
func (t *traffic) note(r rules) error {
	packets, err := r.counted()
	if err != nil {
		return err
	}
	if t.seen == nil {
		t.seen = map[flow]time.Time{}
	}
	for f, n := range packets {
		if n > t.packets[f] {
			t.seen[f] = time.Now()
		}
	}
	for _, addr := range t.aborted {
		t.seen[flow{addr, false}], t.seen[flow{addr, true}] = time.Now(), time.Now()
	}
	t.packets, t.aborted = packets, nil
	return nil
}

// idle returns the time since a packet was last seen from an address of in, or to one of out.
func (t *traffic) idle(in, out []string) time.Duration {
	d := time.Duration(math.MaxInt64)
	for i, addrs := range [][]string{in, out} {
		for _, addr := range addrs {
			if at, ok := t.seen[flow{addr, i == 1}]; ok {
				d = min(d, time.Since(at))
			}
		}
	}
	return d
}
