package sim

import "github.com/faultline-dev/faultline/options"

// Draw returns a Config with random network, disk and clock parameters derived from seed. The
// caller must set System and Names.
func Draw(seed uint64) Config {
	c := Config{Seed: seed}
	for name, value := range options.Vary(seed, Options()[:len(basics())]) {
		_ = c.set(name, value) // chosen values are valid
	}
	return c
}
