package zookeeper

import (
	"testing"
	"time"
)

func TestOnlyRequestsThatTheLeaderMustKnowAssureASession(t *testing.T) {
	now := time.Now()
	for want, ages := range map[time.Duration][]time.Duration{
		0:                       {1900 * time.Millisecond, time.Second},
		2 * time.Second:         {3 * time.Second, 2 * time.Second, time.Second},
		1500 * time.Millisecond: {5 * time.Second, 2500 * time.Millisecond, 0},
	} {
		s := keptSession{ticket: ticket{timeout: 4 * time.Second}}
		for _, age := range ages {
			s.sent = append(s.sent, now.Add(-age))
		}
		if got := s.assured(now); got != want {
			t.Errorf("requests of the ages %v assure %v, want %v", ages, got, want)
		}
	}
}
