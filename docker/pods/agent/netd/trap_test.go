package netd

import (
	"slices"
	"testing"

	"github.com/faultline-dev/faultline/cluster"
)

// between returns a segment between two hosts, whose numbers are also their ports.
func between(from, to, flags byte, data string) segment {
	ip := []byte{0x45, 0, 0, byte(40 + len(data)), 0, 0, 0, 0, 64, 6, 0, 0, 10, 0, 0, from, 10, 0, 0, to}
	tcp := []byte{0, from, 0, to, 0, 0, 0, 1, 0, 0, 0, 1, 0x50, flags, 1, 0, 0, 0, 0, 0}
	return slices.Concat(ip, tcp, []byte(data))
}

func TestTrapCountsTheMessagesOfNewConnections(t *testing.T) {
	trap := newTrap(cluster.MessageTrap{Count: 2, Port: 2}, nil)
	for i, step := range []struct {
		s               segment
		passes, springs bool
	}{
		{between(3, 2, flagACK, "an old connection"), true, false},
		{between(3, 2, flagACK, "an old connection"), true, false},
		{between(1, 4, flagSYN, ""), true, false},
		{between(1, 4, flagACK, "another port"), true, false},
		{between(1, 4, flagACK, "another port"), true, false},
		{between(1, 2, flagSYN, ""), true, false},
		{between(2, 1, flagSYN|flagACK, ""), true, false},
		{between(1, 2, flagACK, "first"), true, false},
		{between(2, 1, flagACK, ""), true, false},
		{between(2, 1, flagACK, "damaged")[:30], true, false},
		{between(2, 1, flagACK, "second"), true, true},
		{between(3, 2, flagACK, "an old connection"), false, false},
		{between(1, 2, flagRST, ""), true, false},
	} {
		passes, springs := trap.see(step.s)
		if slices.Equal(passes, step.s) != step.passes || springs != step.springs {
			t.Fatalf("segment %d: %q passes, and springs is %v", i, passes, springs)
		}
	}
}

func TestHalfASegmentIsValid(t *testing.T) {
	if got := checksum([]byte{0x00, 0x01, 0xf2, 0x03, 0xf4, 0xf5, 0xf6, 0xf7}); got != ^uint16(0xddf2) {
		t.Errorf("the example of RFC 1071 has the checksum %x", got)
	}
	half := between(1, 2, flagACK|flagFIN, "abcdef").halved()
	if string(half.data()) != "abc" || half.flags() != flagACK || half[3] != 43 {
		t.Errorf("got % x", half)
	}
	pseudoHeader := []byte{10, 0, 0, 1, 10, 0, 0, 2, 0, 6, 0, 23}
	if checksum(half[:20]) != 0 || checksum(slices.Concat(pseudoHeader, half.tcp())) != 0 {
		t.Errorf("a checksum is wrong in % x", half)
	}
}
