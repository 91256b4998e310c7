package secrets

import (
	"crypto/pbkdf2"
	"crypto/sha256"
	"encoding/hex"
	"sync"
)

// slowDigests has the results of SlowDigest by the fast digests of its arguments. Each run of a hunt asks for the same.
var slowDigests sync.Map //nolint:gochecknoglobals // a cache of a pure function

// SlowDigest returns a digest of a text that may have secrets. Whoever reads a digest can test guesses of the text with
// it, so it is made like a stored password.
func SlowDigest(text, salt string) string {
	const (
		iterations = 600_000 // each guess then takes about a tenth of a second
		size       = 12      // bytes
	)
	key := digestOf(text) + digestOf(salt)
	digest, _ := slowDigests.LoadOrStore(key, sync.OnceValue(func() string {
		derived, _ := pbkdf2.Key(sha256.New, text, []byte(salt), iterations, size) // these arguments are valid
		return hex.EncodeToString(derived)
	}))
	return digest.(func() string)()
}
