package linear

import (
	"encoding/binary"
	"iter"
	"math/bits"
)

// This file selects operations by their codes, 64 at a time. Reads and writes alternate at random, so the processor
// could not predict a branch for each operation.

// matching has bit i set if codes[i] has one of the bits of wanted. It looks at the first 64 codes, which are below 128.
func matching(codes []uint8, wanted uint8) (set uint64) {
	const (
		eachByte = 0x0101010101010101
		// gather multiplies the lowest bits of eight bytes into the highest byte.
		gather = 0x0102040810204080
	)
	var chunk [64]uint8
	copy(chunk[:], codes)
	for i := 0; i < len(chunk); i += 8 {
		word := binary.LittleEndian.Uint64(chunk[i:]) & (uint64(wanted) * eachByte)
		nonzero := (word + 0x7f*eachByte) >> 7 & eachByte
		set |= nonzero * gather >> 56 << i
	}
	return set
}

// countCodes returns the number of codes that have one of the bits of wanted.
func countCodes(codes []uint8, wanted uint8) (n int) {
	for from := 0; from < len(codes); from += 64 {
		n += bits.OnesCount64(matching(codes[from:], wanted))
	}
	return n
}

// withCode yields the positions of the codes that have one of the bits of wanted, in order.
func withCode(codes []uint8, wanted uint8) iter.Seq[int32] {
	return func(yield func(int32) bool) {
		for from := 0; from < len(codes); from += 64 {
			for set := matching(codes[from:], wanted); set != 0; set &= set - 1 {
				if !yield(int32(from + bits.TrailingZeros64(set))) { //nolint:gosec // fewer than 2^31 events
					return
				}
			}
		}
	}
}
