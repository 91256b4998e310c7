package suites

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/txn"
	"github.com/faultline-dev/faultline/internal/strictyaml"
)

const (
	// maxFile is the maximum size of a suite's file in bytes.
	maxFile = 1 << 20
	// maxExpanded is the maximum size in bytes of a suite after its YAML aliases and matrices are
	// expanded.
	maxExpanded = 16 << 20
)

// fieldNames returns the names of the fields of faultline.Test that a suite may set.
func fieldNames() []string {
	var names []string
	for _, f := range new(faultline.Test).Fields() {
		names = append(names, f.Name)
	}
	return names
}

// Read parses a suite. Unknown fields are errors. Every error contains the line and column.
func Read(r io.Reader, file string) (Suite, error) {
	b, err := io.ReadAll(io.LimitReader(r, maxFile+1))
	if err != nil {
		return Suite{}, fmt.Errorf("%s: %w", file, err)
	}
	if len(b) > maxFile {
		return Suite{}, fmt.Errorf("%s: the file is too large; a suite has at most %d bytes", file, maxFile)
	}
	p := reader{File: strictyaml.File(file), names: map[string]string{}, defaults: entry{retries: -1}}
	doc, err := p.Parse(b, "one suite with a list of runs")
	if err != nil {
		return Suite{}, err
	}
	err = p.suite(doc)
	return p.s, err
}

// reader parses a suite's document.
type reader struct {
	strictyaml.File

	s        Suite
	defaults entry
	names    map[string]string // name of a case → its position in the file
	expanded int               // size of the expanded suite so far, in bytes
}

// spend adds a number of bytes to the size of the expanded suite. It returns an error if the suite
// becomes too large.
func (p *reader) spend(n *yaml.Node, bytes int) error {
	if p.expanded += bytes; p.expanded > maxExpanded {
		return p.Errorf(n, "the suite is too large: its aliases and matrices expand to more than %d MiB", maxExpanded>>20)
	}
	return nil
}

// entry is one item in the suite's list of runs, or the suite's defaults, before its matrix is
// expanded.
type entry struct {
	flags    map[string]string
	name     string
	of, need int
	retries  int // -1 if not given
	expect   *Expect
	axes     []axis
	exclude  []map[string]string
	include  []map[string]string
}

type axis struct {
	name   string
	values []string
}

func (p *reader) text(n *yaml.Node) (string, error) {
	s, err := p.Text(n)
	if err != nil {
		return "", err
	}
	return s, p.spend(n, len(s)+1)
}

func (p *reader) list(n *yaml.Node, what string) ([]*yaml.Node, error) {
	items, err := p.List(n, what, maxRuns)
	if err == nil && len(items) == 0 {
		err = p.Errorf(n, "the list of %s is empty", what)
	}
	return items, err
}

func (p *reader) suite(n *yaml.Node) error {
	p.s.File = string(p.File)
	var runs *yaml.Node
	known := []string{"name", "description", "budget", "seed", "defaults", "runs"}
	err := p.Fields(n, "a suite", known, func(key string, v *yaml.Node) error {
		var err error
		switch key {
		case "name":
			p.s.Name, err = p.text(v)
		case "description":
			p.s.Description, err = p.text(v)
		case "budget":
			p.s.Budget, err = p.duration(v)
		case "seed":
			p.s.Seed, err = p.seed(v)
		case "defaults":
			p.defaults, err = p.parseEntry(v, false)
		case "runs":
			runs = v
		}
		return err
	})
	if err != nil {
		return err
	}
	if runs == nil {
		return p.Errorf(n, "the field \"runs\" is missing; expected a list of runs")
	}
	if p.s.Name == "" {
		return p.Errorf(n, "the field \"name\" is missing")
	}
	items, err := p.list(runs, "runs")
	if err != nil {
		return err
	}
	for _, item := range items {
		e, err := p.parseEntry(item, true)
		if err != nil {
			return err
		}
		if err := p.expand(item, e); err != nil {
			return err
		}
	}
	return nil
}

func (p *reader) duration(n *yaml.Node) (time.Duration, error) {
	s, err := p.text(n)
	if err != nil {
		return 0, err
	}
	d, err := time.ParseDuration(s)
	if err != nil || d <= 0 {
		return 0, p.Errorf(n, "%q is not a duration like 90s or 12m", s)
	}
	return d, nil
}

func (p *reader) seed(n *yaml.Node) (uint64, error) {
	s, err := p.text(n)
	if err != nil {
		return 0, err
	}
	v, err := faultline.ParseSeed(s)
	if err != nil {
		return 0, p.Errorf(n, "seed %s: %v", s, err)
	}
	return v, nil
}

// parseEntry parses an item of "runs" if run is true, and "defaults" otherwise. The defaults cannot
// have a name or a matrix.
func (p *reader) parseEntry(n *yaml.Node, run bool) (entry, error) {
	e := entry{flags: map[string]string{}, retries: -1}
	known := append(fieldNames(), "opts", "opts.NAME", "repeat", "retries-unknown", "expect")
	if run {
		known = append([]string{"name", "matrix", "exclude", "include"}, known...)
	}
	err := p.Fields(n, "a run", known, func(key string, v *yaml.Node) error {
		var err error
		switch key {
		case "name":
			e.name, err = p.text(v)
		case "repeat":
			e.of, e.need, err = p.parseRepeat(v)
		case "retries-unknown":
			e.retries, err = p.retries(v)
		case "expect":
			e.expect, err = p.parseExpect(v)
		case "matrix":
			e.axes, err = p.matrix(v)
		case "exclude":
			e.exclude, err = p.cells(v, "cells to exclude")
		case "include":
			e.include, err = p.cells(v, "cells to include")
		default:
			err = p.parseFlag(e.flags, key, v)
		}
		return err
	})
	return e, err
}

// parseFlag reads the value of a flag. A list becomes a comma-separated string. Each entry of opts
// becomes a separate flag.
func (p *reader) parseFlag(flags map[string]string, key string, v *yaml.Node) error {
	if key == "opts" {
		if v.Kind != yaml.MappingNode {
			return p.Errorf(v, "expected options like reads: local, found %s", strictyaml.Kind(v))
		}
		for i := 0; i+1 < len(v.Content); i += 2 {
			s, err := p.text(v.Content[i+1])
			if err != nil {
				return err
			}
			flags["opts."+v.Content[i].Value] = s
		}
		return nil
	}
	s, err := p.value(v)
	flags[key] = s
	return err
}

func (p *reader) value(v *yaml.Node) (string, error) {
	v = strictyaml.Resolve(v)
	if v.Kind != yaml.SequenceNode {
		return p.text(v)
	}
	var parts []string
	for _, c := range v.Content {
		s, err := p.text(c)
		if err != nil {
			return "", err
		}
		parts = append(parts, s)
	}
	return strings.Join(parts, ","), nil
}

// parseRepeat parses "5", "5 of 5" and "at least 4 of 5".
func (p *reader) parseRepeat(n *yaml.Node) (of, need int, err error) {
	s, err := p.text(n)
	if err != nil {
		return 0, 0, err
	}
	needs, total, has := strings.Cut(strings.TrimPrefix(s, "at least "), " of ")
	if !has {
		needs, total = s, s
	}
	of, err1 := strconv.Atoi(strings.TrimSpace(total))
	need, err2 := strconv.Atoi(strings.TrimSpace(needs))
	if err1 != nil || err2 != nil || need < 1 || need > of || of > maxRuns {
		return 0, 0, p.Errorf(n, "repeat %q: expected a number, \"5 of 5\" or \"at least 4 of 5\"", s)
	}
	return of, need, nil
}

// maxRetries is the maximum number of times that a run with an unknown verdict is repeated.
const maxRetries = 10

func (p *reader) retries(n *yaml.Node) (int, error) {
	s, err := p.text(n)
	if err != nil {
		return 0, err
	}
	v, err := strconv.Atoi(s)
	if err != nil || v < 0 || v > maxRetries {
		return 0, p.Errorf(n, "retries-unknown %s: expected a number from 0 to %d", s, maxRetries)
	}
	return v, nil
}

// parseExpect reads an expectation: a verdict, or a mapping with a verdict, anomalies and
// consistency models.
func (p *reader) parseExpect(n *yaml.Node) (*Expect, error) {
	e := &Expect{Verdict: checker.Valid}
	if n.Kind == yaml.ScalarNode {
		return e, p.verdict(e, n)
	}
	given := false
	names := append([]string{"verdict", "anomalies", "ladder"}, models()...)
	err := p.Fields(n, "an expectation", names, func(key string, v *yaml.Node) error {
		switch key {
		case "verdict":
			given = true
			return p.verdict(e, v)
		case "ladder":
			return p.Fields(v, "consistency models", models(), func(model string, v *yaml.Node) error { return p.parseModel(e, model, v) })
		case "anomalies":
		default:
			return p.parseModel(e, key, v)
		}
		s, err := p.value(v)
		if err != nil {
			return err
		}
		for a := range strings.SplitSeq(s, ",") {
			e.Anomalies = append(e.Anomalies, strings.FieldsFunc(a, func(r rune) bool { return r == '|' || r == ' ' }))
		}
		return nil
	})
	if err == nil && !given && len(e.Anomalies) > 0 {
		e.Verdict = checker.Invalid
	}
	if err == nil && len(e.Anomalies) > 0 && !e.Any && e.Verdict != checker.Invalid {
		err = p.Errorf(n, "anomalies can be expected only with the verdict invalid, not %s", e.Verdict)
	}
	return e, err
}

// models returns the names of the consistency models and isolation levels.
func models() []string { return slices.Concat(consistency.Names(), txn.Levels()) }

// parseModel reads the expected verdict on a consistency model or isolation level, for example
// "serializable: invalid".
func (p *reader) parseModel(e *Expect, name string, n *yaml.Node) error {
	one := &Expect{}
	err := p.verdict(one, n)
	if err == nil && one.Any {
		err = p.Errorf(n, "expected valid, invalid or unknown for %s, not \"any\"; omit this field to accept every verdict", name)
	}
	if _, twice := e.Ladder[name]; err == nil && twice {
		err = p.Errorf(n, "%s is given twice", name)
	}
	if e.Ladder == nil {
		e.Ladder = map[string]checker.Verdict{}
	}
	e.Ladder[name] = one.Verdict
	return err
}

func (p *reader) verdict(e *Expect, n *yaml.Node) error {
	s, err := p.text(n)
	if err != nil {
		return err
	}
	if e.Any = s == "any"; e.Any {
		return nil
	}
	if err := e.Verdict.UnmarshalText([]byte(s)); err != nil {
		return p.Errorf(n, "verdict %q is not one of valid, invalid, unknown, any", s)
	}
	return nil
}

func (p *reader) matrix(n *yaml.Node) ([]axis, error) {
	var axes []axis
	err := p.Fields(n, "a matrix", append(fieldNames(), "opts", "opts.NAME"), func(key string, v *yaml.Node) error {
		if key == "opts" {
			return p.Errorf(v, "name the option whose values vary, like opts.reads")
		}
		items, err := p.list(v, "values")
		if err != nil {
			return err
		}
		a := axis{name: key}
		for _, i := range items {
			s, err := p.value(i)
			if err != nil {
				return err
			}
			a.values = append(a.values, s)
		}
		axes = append(axes, a)
		return nil
	})
	return axes, err
}

func (p *reader) cells(n *yaml.Node, what string) ([]map[string]string, error) {
	items, err := p.list(n, what)
	if err != nil {
		return nil, err
	}
	var cells []map[string]string
	for _, i := range items {
		cell := map[string]string{}
		err := p.Fields(i, "a cell", append(fieldNames(), "opts", "opts.NAME"), func(key string, v *yaml.Node) error { return p.parseFlag(cell, key, v) })
		if err != nil {
			return nil, err
		}
		cells = append(cells, cell)
	}
	return cells, nil
}
