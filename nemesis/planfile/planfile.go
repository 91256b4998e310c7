// Package planfile reads schedules of faults from files in YAML or JSON. People can write them, or
// a run can record them. Unknown fields are errors. All errors name the line and the column.
// Example:
//
//	time: 20s
//	steps:
//	  - fault: partition:leader   # or fault: partition, arg: leader
//	    at: 2s
//	    for: 3s
//	  - {fault: kill, targets: [n1, n2], at: 6s, for: 2s, opts: {keep: majority}}
//
// Some fields may be omitted. The default id is the name of the fault with a number, such as
// kill-1. The default seed is computed from the seed of the schedule and the id. Without targets,
// the fault chooses nodes when the step starts. If a run has recorded the schedule, Read ignores
// the results, including the nodes that the faults chose. To keep these nodes, write the schedule
// that nemesis.Plan.Pinned returns.
package planfile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/internal/base/fileformat"
	"github.com/faultline-dev/faultline/internal/base/strictyaml"
	"github.com/faultline-dev/faultline/nemesis"
)

const (
	// sizeMax is the maximum size of a file, in bytes.
	sizeMax = 16 << 20
	// valuesMax is the maximum number of values in a file. It limits the memory that Read needs.
	valuesMax = 300_000
	// scenarioTime is the default limit of a scenario. It has room for a restart and the probes of a stuck lock.
	scenarioTime = 2 * time.Minute
)

// Read reads a schedule for a cluster with these nodes. The parameter `name` is the file name for
// error messages. Without the field "time", the schedule ends with its last step.
func Read(name string, r io.Reader, faults []nemesis.Fault, nodes []string) (nemesis.Plan, error) {
	return Cluster{Faults: faults, Nodes: nodes, InRounds: nodes}.Read(name, r)
}

// Cluster describes the cluster for which a schedule is read.
type Cluster struct {
	Faults []nemesis.Fault
	Nodes  []string
	// InRounds has the nodes that take part in rounds. Tolerates is how many of them the system can do without.
	// It matters only if that is more than half of them.
	InRounds  []string
	Tolerates int
}

// Read is like the function Read.
func (c Cluster) Read(name string, r io.Reader) (nemesis.Plan, error) {
	b, err := io.ReadAll(io.LimitReader(r, sizeMax+1))
	if err != nil {
		return nemesis.Plan{}, fmt.Errorf("%s: %w", name, err)
	}
	if len(b) > sizeMax {
		return nemesis.Plan{}, fmt.Errorf("%s: the file has more than %d bytes", name, sizeMax)
	}
	values := 0
	for _, separator := range []string{"\n", ",", ":", "-", "?", "[", "{"} {
		values += bytes.Count(b, []byte(separator))
	}
	if values > valuesMax {
		return nemesis.Plan{}, fmt.Errorf("%s: the file has more than %d values; a schedule has at most %d steps", name, valuesMax, nemesis.StepsMax)
	}
	d := reader{File: strictyaml.File(name), Cluster: c, ids: map[string]bool{}}
	root, err := d.document(b)
	if err != nil {
		return nemesis.Plan{}, err
	}
	return d.plan(root)
}

// reader converts YAML to a schedule.
type reader struct {
	strictyaml.File
	Cluster

	ids    map[string]bool
	counts map[string]int
}

// document parses the text. For JSON files, it also calls the JSON parser, since its error messages
// are better.
func (d *reader) document(b []byte) (*yaml.Node, error) {
	if t := bytes.TrimSpace(b); len(t) > 0 && t[0] == '{' {
		var raw json.RawMessage
		var syntax *json.SyntaxError
		err := json.Unmarshal(b, &raw)
		if errors.As(err, &syntax) && strings.HasSuffix(string(d.File), ".json") {
			line := 1 + bytes.Count(b[:syntax.Offset], []byte("\n"))
			column := int(syntax.Offset) - (1 + bytes.LastIndexByte(b[:syntax.Offset], '\n'))
			return nil, fmt.Errorf("%s:%d:%d: %w", d.File, line, max(column, 1), err)
		}
	}
	return d.Parse(b, "one schedule with a list of steps")
}

// fields calls set[name] for each field of a mapping.
func (d *reader) fields(n *yaml.Node, what string, set map[string]func(*yaml.Node) error) error {
	return d.Fields(n, what, slices.Sorted(maps.Keys(set)), func(name string, value *yaml.Node) error { return set[name](value) })
}

func (d *reader) plan(root *yaml.Node) (nemesis.Plan, error) {
	format, err := d.Format(root, fileformat.Schedule)
	if err != nil {
		return nemesis.Plan{}, err
	}
	p := nemesis.Plan{Format: format}
	d.counts = map[string]int{}
	var steps, rounds *yaml.Node
	err = d.fields(root, "a schedule", map[string]func(*yaml.Node) error{
		"format":   func(*yaml.Node) error { return nil }, // read above
		"seed":     func(n *yaml.Node) error { return d.number(n, &p.Seed) },
		"time":     func(n *yaml.Node) error { return d.duration(n, &p.Time) },
		"scenario": func(n *yaml.Node) error { return d.text(n, &p.Scenario) },
		"steps":    func(n *yaml.Node) error { steps = n; return nil },
		"rounds":   func(n *yaml.Node) error { rounds = n; return nil },
		"leader":   func(n *yaml.Node) error { return d.leader(n, &p.Leader) },
	})
	if err != nil {
		return p, err
	}
	if rounds != nil && p.Scenario != "" || rounds == nil && p.Leader != "" {
		return p, d.Errorf(root, `"leader" needs "rounds", and "scenario" excludes them`)
	}
	if rounds != nil {
		p.Rounds, err = d.rounds(rounds, steps)
		return p, err
	}
	if p.Scenario != "" {
		p.Time = cmp.Or(p.Time, scenarioTime)
		if steps == nil {
			return p, nil
		}
	}
	if steps == nil {
		return p, d.Errorf(root, "the field \"steps\" is missing")
	}
	if p.Steps, err = d.steps(steps, p.Seed); err != nil {
		return p, err
	}
	if err := p.CheckTriggers(); err != nil {
		return p, d.Errorf(steps, "%w", err)
	}
	return p, d.fit(steps, &p)
}

// fit checks that no step runs past the end of the schedule, and sorts the steps by their start.
// Without the field "time", the schedule ends with its last step.
func (d *reader) fit(steps *yaml.Node, p *nemesis.Plan) error {
	for i, s := range p.Steps {
		if p.Time > 0 && s.At+s.For > p.Time {
			return d.Errorf(steps.Content[i], "%s ends at %v, after the end of the schedule (time: %v)", s.ID, s.At+s.For, p.Time)
		}
	}
	if p.Time == 0 && slices.ContainsFunc(p.Steps, func(s nemesis.Step) bool { return s.When != nil }) {
		return d.Errorf(steps, "a schedule with triggers needs the field \"time\", which says how long they wait")
	}
	if p.Time == 0 {
		for _, s := range p.Steps {
			p.Time = max(p.Time, s.At+s.For)
		}
	}
	slices.SortStableFunc(p.Steps, func(a, b nemesis.Step) int { return int(min(1, max(-1, a.At-b.At))) })
	return nil
}

func (d *reader) steps(n *yaml.Node, seed uint64) ([]nemesis.Step, error) {
	items, err := d.List(n, "steps", nemesis.StepsMax)
	if err != nil {
		return nil, err
	}
	steps := []nemesis.Step{}
	for _, c := range items {
		s, err := d.step(c, seed)
		if err != nil {
			return nil, err
		}
		steps = append(steps, s)
	}
	return steps, nil
}

func (d *reader) step(n *yaml.Node, seed uint64) (nemesis.Step, error) {
	var s nemesis.Step
	at := map[string]*yaml.Node{}
	text := func(name string, to *string) func(*yaml.Node) error {
		return func(n *yaml.Node) error { at[name] = n; return d.text(n, to) }
	}
	seeded := false
	err := d.fields(n, "a step", map[string]func(*yaml.Node) error{
		"id": text("id", &s.ID), "fault": text("fault", &s.Fault), "arg": text("arg", &s.Arg),
		"at":      func(n *yaml.Node) error { return d.duration(n, &s.At) },
		"for":     func(n *yaml.Node) error { at["for"] = n; return d.duration(n, &s.For) },
		"after":   func(n *yaml.Node) error { return d.text(n, (*string)(&s.After)) },
		"when":    func(n *yaml.Node) (err error) { at["when"] = n; s.When, err = d.trigger(n); return err },
		"until":   func(n *yaml.Node) (err error) { at["until"] = n; s.Until, err = d.trigger(n); return err },
		"targets": func(n *yaml.Node) error { return d.targets(n, &s.Targets) },
		"opts":    func(n *yaml.Node) error { at["opts"] = n; return d.opts(n, &s.Opts) },
		"seed":    func(n *yaml.Node) error { seeded = true; return d.number(n, &s.Seed) },
		"done":    func(*yaml.Node) error { return nil },
	})
	if err != nil {
		return s, err
	}
	if err := d.complete(n, &s, at); err != nil {
		return s, err
	}
	if !seeded {
		h := fnv.New64a()
		_, _ = fmt.Fprintf(h, "%d %s", seed, s.ID)
		s.Seed = h.Sum64() >> 11
	}
	return s, nil
}

// complete sets the fields that are missing, and checks the step.
func (d *reader) complete(n *yaml.Node, s *nemesis.Step, at map[string]*yaml.Node) error {
	if at["fault"] == nil {
		return d.Errorf(n, "the field \"fault\" is missing")
	}
	if at["for"] == nil {
		return d.Errorf(n, "the field \"for\" is missing; expected a duration like 2s")
	}
	if name, arg, ok := strings.Cut(s.Fault, ":"); ok {
		if at["arg"] != nil {
			return d.Errorf(at["arg"], "the fault %q already names its variant; omit the field \"arg\"", s.Fault)
		}
		s.Fault, s.Arg = name, arg
	}
	d.counts[s.Fault]++
	if s.ID == "" {
		s.ID = s.Fault + "-" + strconv.Itoa(d.counts[s.Fault])
	}
	if d.ids[s.ID] {
		return d.Errorf(n, "two steps have the id %s", s.ID)
	}
	d.ids[s.ID] = true
	opts, err := s.Check(d.Faults, d.Nodes)
	if err != nil {
		where, bare := at["fault"], *s
		blames := func(field string) bool { // the step is right without this field
			_, err := bare.Check(d.Faults, d.Nodes)
			return err == nil && at[field] != nil
		}
		if bare.Opts = nil; blames("opts") {
			where = at["opts"]
		} else if bare.Until = nil; blames("until") {
			where = at["until"]
		} else if bare.When = nil; blames("when") {
			where = at["when"]
		}
		return d.Errorf(where, "%w", err)
	}
	s.Opts = opts
	return nil
}

func (d *reader) text(n *yaml.Node, to *string) (err error) {
	if *to, err = d.Text(n); err == nil && *to == "" {
		err = d.Errorf(n, "expected text")
	}
	return err
}

func (d *reader) number(n *yaml.Node, to *uint64) (err error) {
	*to, err = d.Number(n)
	return err
}

func (d *reader) duration(n *yaml.Node, to *time.Duration) (err error) {
	*to, err = d.Duration(n)
	return err
}

func (d *reader) targets(n *yaml.Node, to *[]string) error {
	items, err := d.List(n, "nodes", len(d.Nodes))
	if err != nil {
		return err
	}
	for _, c := range items {
		if !slices.Contains(d.Nodes, c.Value) {
			return d.Errorf(c, "unknown node %q; the nodes are: %s", c.Value, strings.Join(d.Nodes, ", "))
		}
		*to = append(*to, c.Value)
	}
	return nil
}

func (d *reader) opts(n *yaml.Node, to *map[string]string) error {
	if strictyaml.Empty(n) {
		return nil
	}
	if n.Kind != yaml.MappingNode {
		return d.Errorf(n, "expected options as key: value pairs")
	}
	*to = map[string]string{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		if n.Content[i+1].Kind != yaml.ScalarNode {
			return d.Errorf(n.Content[i+1], "expected a single value")
		}
		(*to)[n.Content[i].Value] = n.Content[i+1].Value
	}
	return nil
}
