package reference

import (
	"context"

	sessionload "github.com/faultline-dev/faultline/workloads/session"
)

// racing is the mode of the workload session in which sessions create entries while they are being closed.
const racing = "races"

// orphaned is the bug that can be planted in this mode.
const orphaned = "orphaned"

func raceCase() Case {
	return Case{
		Workload: sessionload.Workload(), Mode: racing, Faults: common("pause:clients"), Seeds: 4,
		Options: map[string][]string{"ttl": {"500ms", "1s"}, "races": {"true"}},
	}
}

func raceBreaks() []Break {
	return violate("session", "sessions",
		bug(orphaned, "an entry that arrives just after the close of its session is created", "outlived-session", "partial-expiry").in(racing),
	)
}

// racer is a client of the workload session that can create entries during a close.
type racer struct{ keeper }

// CloseAmid implements sessionuse.Racer. A random number of the entries arrive before the close.
func (r racer) CloseAmid(ctx context.Context, session any, key string, names []string) (alive bool, err error) {
	s := r.s
	inTime := s.rng.IntN(len(names))
	for _, name := range names[:inTime] {
		_, _, _ = r.CreateEntry(ctx, session, key, name) // any result is allowed
	}
	return r.in(ctx, session, func(q *Call, x *tenant) error {
		s.evict(x)
		if s.breaks(orphaned) {
			s.amend(key, func(owners map[string]string) { owners[names[inTime]] = x.id })
			q.OnReceived(func() { s.wrong++ })
		}
		return nil
	})
}
