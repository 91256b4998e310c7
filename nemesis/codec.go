package nemesis

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/fileformat"
)

// planJSON and stepJSON are the JSON form of a schedule. Durations are strings such as "2.5s".
type planJSON struct {
	Format   int      `json:"format"`
	Seed     uint64   `json:"seed"`
	Time     duration `json:"time"`
	Steps    []Step   `json:"steps"`
	Scenario string   `json:"scenario,omitempty"`
	Rounds   []Round  `json:"rounds,omitempty"`
	Leader   string   `json:"leader,omitempty"`
}

type stepJSON struct {
	ID      string            `json:"id"`
	Fault   string            `json:"fault"`
	Arg     string            `json:"arg,omitempty"`
	At      duration          `json:"at"`
	For     duration          `json:"for"`
	After   cluster.Moment    `json:"after,omitempty"`
	When    *Trigger          `json:"when,omitempty"`
	Until   *Trigger          `json:"until,omitempty"`
	Targets []string          `json:"targets,omitempty"`
	Opts    map[string]string `json:"opts,omitempty"`
	Seed    uint64            `json:"seed"`
	Done    *Report           `json:"done,omitempty"`
}

// duration is a time.Duration that is encoded as a string such as "2.5s" in JSON.
type duration time.Duration

// MarshalText implements encoding.TextMarshaler.
func (d duration) MarshalText() ([]byte, error) { return []byte(time.Duration(d).String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *duration) UnmarshalText(b []byte) error {
	v, err := time.ParseDuration(string(b))
	*d = duration(v)
	return err
}

// MarshalJSON implements json.Marshaler.
func (p Plan) MarshalJSON() ([]byte, error) {
	steps := p.Steps
	if steps == nil {
		steps = []Step{}
	}
	if len(p.Rounds) > 0 || slices.ContainsFunc(steps, atMessage) {
		p.Format = max(p.Format, roundsFormat)
	}
	if slices.ContainsFunc(p.Rounds, func(r Round) bool { return len(r.Cut) > 0 }) {
		p.Format = max(p.Format, cutFormat)
	}
	if slices.ContainsFunc(p.Rounds, func(r Round) bool { return r.For != "" }) {
		p.Format = max(p.Format, forFormat)
	}
	if slices.ContainsFunc(p.Rounds, func(r Round) bool { return r.Quiet != "" }) {
		p.Format = max(p.Format, quietFormat)
	}
	return json.Marshal(planJSON{p.Format, p.Seed, duration(p.Time), steps, p.Scenario, p.Rounds, p.Leader})
}

// roundsFormat has added rounds, and triggers at messages. A schedule without them keeps its format.
const roundsFormat = 2

// cutFormat is the first format in which rounds cut single links.
const cutFormat = 3

// forFormat is the first format in which a round can last for some time.
const forFormat = 4

// quietFormat is the first format in which the clients can fall silent at the end of a round.
const quietFormat = 5

func atMessage(s Step) bool { return s.When != nil && s.When.Message > 0 }

// UnmarshalJSON implements json.Unmarshaler. Unknown fields are errors. For files that people
// write, use package planfile, which has better error messages.
func (p *Plan) UnmarshalJSON(b []byte) error {
	err := fileformat.CheckJSON(b, fileformat.Schedule)
	if err != nil {
		return fmt.Errorf("cannot read a schedule: %w", err)
	}
	var j planJSON
	if err := strict(b, &j); err != nil {
		return fmt.Errorf("cannot read a schedule: %w", err)
	}
	if j.Format < 1 {
		return errors.New(`cannot read a schedule: it has no "format", so faultline did not write it`)
	}
	*p = Plan{j.Format, j.Seed, time.Duration(j.Time), j.Steps, j.Scenario, j.Rounds, j.Leader, nil, 0}
	return nil
}

// MarshalJSON implements json.Marshaler.
func (s Step) MarshalJSON() ([]byte, error) {
	return json.Marshal(stepJSON{s.ID, s.Fault, s.Arg, duration(s.At), duration(s.For), s.After, s.When, s.Until, s.Targets, s.Opts, s.Seed, s.Done})
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *Step) UnmarshalJSON(b []byte) error {
	var j stepJSON
	if err := strict(b, &j); err != nil {
		return err
	}
	*s = Step{j.ID, j.Fault, j.Arg, time.Duration(j.At), time.Duration(j.For), j.After, j.When, j.Until, j.Targets, j.Opts, j.Seed, j.Done, false, false}
	return nil
}

func strict(b []byte, v any) error {
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	return d.Decode(v)
}
