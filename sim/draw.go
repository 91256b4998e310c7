package sim

import "github.com/faultline-dev/faultline/options"

// Draw returns a configuration in which the seed has chosen some parameters of the network, the disks
// and the clocks. The caller sets System and Names.
func Draw(seed uint64) Config {
	c := Config{Seed: seed}
	for name, value := range options.Vary(seed, Options()[:len(basics())]) {
		_ = c.set(name, value) // chosen values are valid
	}
	return c
}
