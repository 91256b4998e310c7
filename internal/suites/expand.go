package suites

import (
	"cmp"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/systemfile"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

// expand creates the cases of one item in the suite's list of runs: one for each combination of
// values in the item's matrix. Combinations under "exclude" are omitted, and those under "include"
// are added.
func (p *reader) expand(n *yaml.Node, e entry) error {
	cells := []map[string]string{{}}
	for _, a := range e.axes {
		if len(cells)*len(a.values) > maxRuns {
			return p.Errorf(n, "the matrix has more than %d cells", maxRuns)
		}
		var next []map[string]string
		for _, c := range cells {
			for _, v := range a.values {
				if err := p.spend(n, 16*(len(c)+1)); err != nil { // approximate size of a map in bytes
					return err
				}
				d := maps.Clone(c)
				d[a.name] = v
				next = append(next, d)
			}
		}
		cells = next
	}
	used := make([]bool, len(e.exclude))
	cells = slices.DeleteFunc(cells, func(c map[string]string) bool {
		for i, x := range e.exclude {
			if within(x, c) {
				used[i] = true
				return true
			}
		}
		return false
	})
	if i := slices.Index(used, false); i >= 0 {
		return p.Errorf(n, "item %d of \"exclude\" matches no cell of the matrix", i+1)
	}
	cells = append(cells, e.include...)
	for _, c := range cells {
		if err := p.add(n, e, c); err != nil {
			return err
		}
	}
	return nil
}

// within reports whether c contains all entries of x.
func within(x, c map[string]string) bool {
	for k, v := range x {
		if c[k] != v {
			return false
		}
	}
	return true
}

func (p *reader) add(n *yaml.Node, e entry, cell map[string]string) error {
	flags := maps.Clone(p.defaults.flags)
	if flags == nil {
		flags = map[string]string{}
	}
	maps.Copy(flags, e.flags)
	maps.Copy(flags, cell)
	c := Case{Pos: p.Pos(n), Of: 1, Need: 1, Expect: Expect{Verdict: checker.Valid}, Name: caseName(e, flags, p.withoutSecrets(cell))}
	layers := []entry{p.defaults, e} // each one overrides those before it
	c.standard = p.s.Compare && !choosesItsTest(flags)
	if c.standard {
		base := comparisonDefaults(flags)
		maps.Copy(base.flags, flags)
		flags, layers = base.flags, slices.Insert(layers, 0, base)
	}
	size := len(e.name)
	for name, value := range flags {
		size += len(name) + len(value)
	}
	if err := p.spend(n, size); err != nil {
		return err
	}
	p.warnOfUnknown(cmp.Or(e.expect, p.defaults.expect), flags)
	for _, from := range layers {
		if from.of > 0 {
			c.Of, c.Need = from.of, from.need
		}
		if from.retries >= 0 {
			c.Retries = from.retries
		}
		if from.expect != nil {
			c.Expect = *from.expect
		}
	}
	for _, f := range c.Test.Fields() {
		if v, ok := flags[f.Name]; ok {
			at := p.at[[2]string{f.Name, v}]
			switch f.Name {
			case "system":
				v = systemfile.Beside(string(p.File), v)
			case "plan", "faults", "binary":
				v = p.nearby(v)
			case "config":
				v = p.allNearby(v)
			}
			if err := f.Set(v); err != nil {
				return p.Errorf(at, "%s %s: %v", f.Name, v, err)
			}
		}
	}
	c.Test.MaxOutage = cmp.Or(c.Test.MaxOutage, c.Expect.MaxOutage)
	c.Test.Options = map[string]string{}
	for name, v := range flags {
		if opt, ok := strings.CutPrefix(name, "opts."); ok {
			c.Test.Options[opt] = v
		}
	}
	var err error
	if c.Test, err = job.WithLevelAsOption(filesOnly(), c.Test); err != nil {
		return p.Errorf(n, "%v", err)
	}
	if dir := c.Test.Options[spec.ClientDir]; c.Test.Client != "" && !filepath.IsAbs(dir) {
		c.Test.Options[spec.ClientDir] = filepath.Join(filepath.Dir(string(p.File)), dir)
	}
	c.Test = spec.WithHiddenClient(c.Test, &secrets.Set{})
	if at, twice := p.names[c.Name]; twice {
		return p.Errorf(n, "the name %q is already used at %s; give this run another name", c.Name, at)
	}
	p.names[c.Name] = c.Pos
	c.Expect.duties, c.Expect.promises = e.duties, p.s.promises
	p.s.Cases = append(p.s.Cases, c)
	if p.s.Runs() > maxRuns {
		return p.Errorf(n, "the suite has more than %d runs", maxRuns)
	}
	return p.checkDuties(n, c)
}

// withoutSecrets returns a cell of a matrix with stand-ins, since its values become a part of the case's name.
func (p *reader) withoutSecrets(cell map[string]string) map[string]string {
	shown := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(cell)) {
		shown[name] = p.hidden.Marked(cell[name])
	}
	return shown
}

// nearby returns the path of a file beside the suite. If there is none, the name stays relative to the working folder.
func (p *reader) nearby(name string) string {
	path := filepath.Join(filepath.Dir(string(p.File)), name)
	if file, err := os.Stat(path); err != nil || file.IsDir() || filepath.IsAbs(name) {
		return name
	}
	return path
}

// caseName returns the given name followed by the values of the matrix: "etcd reads=local". Without
// a name, it uses the flags.
func caseName(e entry, flags, cell map[string]string) string {
	var parts []string
	if e.name != "" {
		parts = append(parts, e.name)
		for _, k := range slices.Sorted(maps.Keys(cell)) {
			parts = append(parts, strings.TrimPrefix(k, "opts.")+"="+cell[k])
		}
		return strings.Join(parts, " ")
	}
	for _, k := range []string{"system", "version", "bug", "workload", "nemesis", "on", "nodes"} {
		if v := flags[k]; v != "" {
			parts = append(parts, v)
		}
	}
	for _, k := range slices.Sorted(maps.Keys(cell)) {
		if !slices.Contains(parts, cell[k]) {
			parts = append(parts, strings.TrimPrefix(k, "opts.")+"="+cell[k])
		}
	}
	if len(parts) == 0 {
		return "default"
	}
	return strings.Join(parts, " ")
}

// allNearby is like nearby for each file in a value of --config.
func (p *reader) allNearby(list string) string {
	var entries []string
	for _, f := range conffile.Named(list) {
		f.Path = p.nearby(f.Path)
		entries = append(entries, f.String())
	}
	return strings.Join(entries, ",")
}

// filesOnly returns the parts that a suite knows while it is read: none but its system files.
func filesOnly() spec.Parts {
	return spec.Parts{Environments: []clients.Environment{{OpenFile: systemfile.Open}}}
}
