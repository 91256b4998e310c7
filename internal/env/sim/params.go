package sim

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/faultline-dev/faultline/internal/stores/paxos"
	"github.com/faultline-dev/faultline/internal/stores/raft"
	"github.com/faultline-dev/faultline/internal/stores/replica"
	"github.com/faultline-dev/faultline/options"
)

// param is a simulator parameter. A correct store must tolerate any value in the range [least,
// most]. The field callback returns a pointer to the corresponding Config field.
type param struct {
	name, def, least, most string
	doc                    string
	field                  func(*Config) any
}

// params returns all parameters: the basic ones, plus those that apply only to the bundled stores.
func params() []param {
	return append(basics(), []param{
		{"net-late", "0", "0", "0.1", "probability that a message between nodes, or a copy of it, arrives up to 3 s late; 5 times as high for rare kinds of messages", func(c *Config) any { return &c.Net.Late }},
		{"net-splits", "0", "0", "4", "how often per second the nodes split into two new groups that cannot reach each other, while faults last", func(c *Config) any { return &c.Net.Splits }},
		{"sync-stall", "0", "0", "0.01", "probability that a disk sync takes up to 1 s longer", func(c *Config) any { return &c.SyncStall }},
		{"batch-events", "0", "0", "0.7", "probability that a node defers its messages and disk writes until after its next event", func(c *Config) any { return &c.Batch }},
		{"transfers", "0", "0", "3", "leadership transfers requested per second", func(c *Config) any { return &c.Transfers }},
		{"reconfigurations", "0", "0", "20", "changes of the members requested per second, whatever faults are active", func(c *Config) any { return &c.Reconfigurations }},
		{"bursts", "0", "0", "1", "probability that many writes arrive at once when links are cut or a node is paused or killed", func(c *Config) any { return &c.Bursts }},
		{"commands", "0", "0", "1000", "maximum commands per second from the simulator's built-in client, which sends random commands to separate keys", func(c *Config) any { return &c.Commands }},
	}...)
}

// basics returns the parameters that apply to every simulated system.
func basics() []param {
	return []param{
		{"net-delay", "1ms", "50us", "5ms", "minimum delay of a message between nodes", func(c *Config) any { return &c.Net.Least }},
		{"net-jitter", "1ms", "50us", "10ms", "mean random delay added to a message between nodes", func(c *Config) any { return &c.Net.Mean }},
		{"net-loss", "0", "0", "0.1", "probability that a message between nodes is lost", func(c *Config) any { return &c.Net.Loss }},
		{"net-duplicate", "0", "0", "0.3", "probability that a message between nodes arrives twice", func(c *Config) any { return &c.Net.Duplicate }},
		{"net-reorder", "0", "0", "0.3", "probability that a message between nodes arrives after later messages", func(c *Config) any { return &c.Net.Reorder }},
		{"client-delay", "2ms", "100us", "20ms", "minimum delay of a message between a client and a node", func(c *Config) any { return &c.Net.ClientLeast }},
		{"client-jitter", "4ms", "100us", "20ms", "mean random delay added to a message between a client and a node", func(c *Config) any { return &c.Net.ClientMean }},
		{"far-node", "0s", "0s", "20ms", "additional delay of all messages from one of the nodes", func(c *Config) any { return &c.Far }},
		{"sync", "500us", "50us", "5ms", "minimum duration of a disk sync", func(c *Config) any { return &c.SyncLeast }},
		{"sync-jitter", "1500us", "50us", "10ms", "mean random delay added to a disk sync", func(c *Config) any { return &c.SyncMean }},
		{"slow-disk", "0s", "0s", "50ms", "additional duration of a sync on one of the nodes", func(c *Config) any { return &c.SlowDisk }},
		{"clock-error", "0", "0", "0.01", "maximum drift of a node's clock; 0.01 is 1 %", func(c *Config) any { return &c.Drift }},
		{"tick", "10ms", "5ms", "10ms", "interval between two ticks of a node", func(c *Config) any { return &c.Tick }},
	}
}

// set sets parameters of the simulator. It ignores the parameters of stores.
func (c *Config) set(values map[string]string) error {
	for _, p := range params() {
		if value, ok := values[p.name]; ok {
			if err := p.set(c, value); err != nil {
				return err
			}
		}
	}
	return nil
}

func (p param) set(c *Config, value string) (err error) {
	switch v := p.field(c).(type) {
	case *time.Duration:
		*v, err = time.ParseDuration(value)
	case *float64:
		*v, err = strconv.ParseFloat(value, 64)
	}
	return err
}

// defaults sets the parameters that are 0 to their default values.
func (c *Config) defaults() {
	for _, p := range params() {
		if d, ok := p.field(c).(*time.Duration); ok && *d == 0 {
			_ = p.set(c, p.def) // the defaults are valid
		}
	}
}

// Options returns the parameters of the simulator and of the stores.
func Options() []options.Option {
	var all []options.Option
	for _, p := range params() {
		o := options.Option{Name: p.name, Doc: p.doc, Kind: options.Float, Default: p.def, Min: p.least, Max: p.most, Vary: []string{p.least, p.most}}
		if _, ok := p.field(&Config{}).(*time.Duration); ok {
			o.Kind = options.Duration
		}
		all = append(all, o)
	}
	all = slices.Concat(all, optionsOf("raft", raft.Params()), optionsOf("paxos", paxos.Params()))
	for i, o := range all {
		all[i].Advanced = true // the seed chooses the values
		// These two cost much time, and many commands soon overwrite rare states.
		all[i].Rare = o.Name == "commands" || o.Name == "heartbeat-ticks"
	}
	return all
}

func optionsOf[C any](store string, all []replica.Param[C]) []options.Option {
	var out []options.Option
	for _, p := range all {
		least, most := strconv.Itoa(p.Least), strconv.Itoa(p.Most)
		out = append(out, options.Option{
			Name: p.Name, Doc: store + ": " + p.Doc, Kind: options.Int, Min: least, Max: most, Vary: []string{least, most}, System: store,
		})
	}
	return out
}

// configure sets the parameters of a store. It ignores parameters of the simulator and of other
// stores.
func configure[C any](c *C, all []replica.Param[C], given map[string]string) error {
	for _, p := range all {
		if s, ok := given[p.Name]; ok {
			n, err := strconv.Atoi(s)
			if err != nil {
				return fmt.Errorf("sim: %s: %w", p.Name, err)
			}
			p.Set(c, n)
		}
	}
	return nil
}
