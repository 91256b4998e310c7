// Package seeds chooses and parses the seeds that determine all random choices of a run.
package seeds

import (
	"errors"
	"math/rand/v2"
	"strconv"
)

// Limit is greater than any seed. All JSON readers can represent integers below it exactly.
const Limit = 1 << 53

// Random returns a new seed. It is never 0, which in a struct means that no seed is set.
func Random() uint64 { return 1 + rand.Uint64N(Limit-1) }

// Parse parses a decimal or hexadecimal seed. Leading zeros do not make it octal.
func Parse(s string) (uint64, error) {
	n, err := strconv.ParseUint(s, 10, 64)
	if err != nil {
		n, err = strconv.ParseUint(s, 0, 64)
	}
	if err != nil || n >= Limit {
		return 0, errors.New("expected an integer from 0 to 2^53-1")
	}
	return n, nil
}
