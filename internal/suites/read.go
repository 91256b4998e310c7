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
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/internal/base/strictyaml"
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

// suiteFormat is the newest format of the files that Read parses.
const suiteFormat = 1

// Read parses a suite. Unknown fields are errors. Every error contains the line and column.
func Read(r io.Reader, file string) (Suite, error) {
	b, err := io.ReadAll(io.LimitReader(r, maxFile+1))
	if err != nil {
		return Suite{}, fmt.Errorf("%s: %w", file, err)
	}
	if len(b) > maxFile {
		return Suite{}, fmt.Errorf("%s: the file is too large; a suite has at most %d bytes", file, maxFile)
	}
	p := reader{File: strictyaml.File(file), names: map[string]string{}, at: map[[2]string]*yaml.Node{}, defaults: entry{retries: -1}}
	p.unknown = map[*Expect][]unknownAnomaly{}
	doc, err := p.Parse(b, "one suite with a list of runs")
	if err != nil {
		return Suite{}, err
	}
	_, err = p.Format(doc, suiteFormat)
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
	// at has the first position of each flag with each of its values.
	at      map[[2]string]*yaml.Node
	unknown map[*Expect][]unknownAnomaly
	hidden  secrets.Set // the secrets in the names of cases
}

const maxWarnings = 20

// warn notes a likely mistake.
func (p *reader) warn(n *yaml.Node, format string, args ...any) {
	if text := p.Errorf(n, format, args...).Error(); len(p.s.Warnings) < maxWarnings && !slices.Contains(p.s.Warnings, text) {
		p.s.Warnings = append(p.s.Warnings, text)
	}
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
	duties   []duty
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

// omitted reports whether a field is a section without content, such as one whose lines are commented
// out. An empty flag is an error instead, because its default may be a different test.
func omitted(key string, v *yaml.Node) bool {
	return slices.Contains([]string{"description", "notes", "promises", "tests", "defaults", "opts", "matrix", "exclude", "include"}, key) && strictyaml.Empty(v)
}

func (p *reader) notes(n *yaml.Node) (notes []string, err error) {
	items, err := p.list(n, "notes")
	if err != nil {
		return nil, err
	}
	for _, item := range items {
		note, err := p.text(item)
		if err != nil {
			return nil, err
		}
		notes = append(notes, strings.TrimSpace(note))
	}
	return notes, nil
}

func (p *reader) parallel(n *yaml.Node) (int, error) {
	const most = 256 // as for --parallel
	text, err := p.text(n)
	if err != nil {
		return 0, err
	}
	if text == "auto" {
		return AsManyAsFit, nil
	}
	count, err := strconv.Atoi(text)
	if err != nil || count < 1 || count > most {
		return 0, p.Errorf(n, "parallel is %.40q; expected auto, or a number from 1 to %d", text, most)
	}
	return count, nil
}

func (p *reader) suite(n *yaml.Node) error {
	p.s.File = string(p.File)
	var runs *yaml.Node
	known := []string{"name", "description", "budget", "seed", "compare", "notes", "parallel", "promises", "defaults", "runs", "format"}
	err := p.Fields(n, "a suite", known, func(key string, v *yaml.Node) error {
		if omitted(key, v) {
			return nil
		}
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
		case "compare":
			p.s.Compare, err = p.boolean(v)
		case "notes":
			p.s.notes, err = p.notes(v)
		case "parallel":
			p.s.parallel, err = p.parallel(v)
		case "promises":
			err = p.promises(v)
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
	if p.s.Description == "" && !slices.ContainsFunc(p.s.Cases, func(c Case) bool { return !c.standard }) {
		p.s.Description = comparisonDescription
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

func (p *reader) boolean(n *yaml.Node) (bool, error) {
	s, err := p.text(n)
	if err == nil && !strings.EqualFold(s, "true") && !strings.EqualFold(s, "false") {
		err = p.Errorf(n, "%q is neither true nor false", s)
	}
	return strings.EqualFold(s, "true"), err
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
		known = append([]string{"name", "tests", "matrix", "exclude", "include"}, known...)
	}
	err := p.Fields(n, "a run", known, func(key string, v *yaml.Node) error {
		if omitted(key, v) {
			return nil
		}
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
		case "tests":
			e.duties, err = p.duties(v)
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
			if err := p.parseFlag(flags, "opts."+v.Content[i].Value, v.Content[i+1]); err != nil {
				return err
			}
		}
		return nil
	}
	s, err := p.flag(key, v)
	if old, twice := flags[key]; twice && old != s {
		p.warn(v, "the option %q is repeated, as %s and %s; the last one counts", strings.TrimPrefix(key, "opts."), old, s)
	}
	flags[key] = s
	return err
}

// flag returns the value of a flag as the command line has it.
func (p *reader) flag(name string, v *yaml.Node) (s string, err error) {
	switch v = strictyaml.Resolve(v); name {
	case "plan":
		s, err = p.plan(v)
	case "nemesis":
		s, err = p.joined(v, p.fault)
	case "faults":
		s, err = p.faultsFile(v)
	default:
		s, err = p.value(v)
	}
	if id := [2]string{name, s}; p.at[id] == nil {
		p.at[id] = v
	}
	return s, err
}

// plan returns the name of a schedule's file, or the schedule in one line, so that every shell can
// read the commands that contain it. A list is that of the steps.
func (p *reader) plan(v *yaml.Node) (string, error) {
	steps := v.Kind == yaml.SequenceNode && len(v.Content) > 0 && strictyaml.Resolve(v.Content[0]).Kind == yaml.MappingNode
	if v.Kind != yaml.MappingNode && !steps {
		s, err := p.value(v)
		if err != nil {
			return "", err
		}
		s = strictyaml.OneLine(s)
		return s, p.spend(v, len(s))
	}
	s, err := p.Flow(v)
	if err != nil {
		return "", err
	}
	if steps {
		s = "{steps: " + s + "}"
	}
	return s, p.spend(v, 8*len(s)) // making it costs more than reading text
}

// fault returns one fault. With a space after the colon, partition:leader is a mapping in YAML.
func (p *reader) fault(n *yaml.Node) (string, error) {
	if n = strictyaml.Resolve(n); n.Kind != yaml.MappingNode || len(n.Content) != 2 {
		return p.text(n)
	}
	name, err := p.text(n.Content[0])
	if err != nil {
		return "", err
	}
	variant, err := p.text(n.Content[1])
	return name + ":" + variant, err
}

func (p *reader) value(v *yaml.Node) (string, error) { return p.joined(v, p.text) }

// joined reads one item, or a list of items, which it separates with commas.
func (p *reader) joined(v *yaml.Node, item func(*yaml.Node) (string, error)) (string, error) {
	v = strictyaml.Resolve(v)
	if v.Kind != yaml.SequenceNode {
		return item(v)
	}
	var parts []string
	for _, c := range v.Content {
		s, err := item(c)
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
	needs, total, has := strings.Cut(strings.TrimPrefix(strings.ToLower(s), "at least "), " of ")
	if !has {
		needs, total = s, s
	}
	of, err1 := strconv.Atoi(strings.TrimSpace(total))
	need, err2 := strconv.Atoi(strings.TrimSpace(needs))
	switch {
	case of > maxRuns:
		return 0, 0, p.Errorf(n, "repeat %q: expected at most %d runs; for more, use `faultline run --seeds`", s, maxRuns)
	case err1 != nil || err2 != nil:
		return 0, 0, p.Errorf(n, "repeat %q: expected a number, \"5 of 5\" or \"at least 4 of 5\"", s)
	case need < 1:
		return 0, 0, p.Errorf(n, "repeat %q: expected at least 1 run", s)
	case need > of:
		return 0, 0, p.Errorf(n, "repeat %q: the first number must not be greater than the second", s)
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
			s, err := p.flag(key, i)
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
