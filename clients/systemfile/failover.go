package systemfile

import (
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/internal/base/strictyaml"
)

// longestFailover is the highest value of the field "failover". It makes a run last more than an hour.
const longestFailover = 10 * time.Minute

// failover reads the field "failover": how long a fail-over takes, or "never".
func (r *reader) failover(n *yaml.Node) error {
	text, err := r.literal(n)
	if err != nil {
		return err
	}
	if text == "never" {
		r.d.failover = new(time.Duration)
		return nil
	}
	takes, err := time.ParseDuration(text)
	if err != nil || takes <= 0 || takes > longestFailover {
		return r.Errorf(n, "expected how long a fail-over takes, like 10s and at most 10m, or never; found %s",
			strictyaml.Kind(n))
	}
	r.d.failover = &takes
	return nil
}
