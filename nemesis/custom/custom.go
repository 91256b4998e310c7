// Package custom provides the faults that a YAML file declares. The file contains the commands that
// start, revert and probe each fault. docs/reference/faults.md describes the file.
package custom

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/fileformat"
	"github.com/faultline-dev/faultline/internal/base/placeholder"
	"github.com/faultline-dev/faultline/internal/base/strictyaml"
	"github.com/faultline-dev/faultline/nemesis"
)

const (
	// maxFileSize is the maximum size of a file in bytes.
	maxFileSize = 1 << 20
	// maxFaults is the maximum number of faults in a file.
	maxFaults = 100
	// maxCommand is the maximum length of a command in bytes.
	maxCommand = 64 << 10
)

// Reader reads faults for one system.
type Reader struct {
	// Port is the name of the port to which the system's clients connect, for {{.Address}}. If it is
	// "", the port must have a usual name, such as client, or be the only one.
	Port string
}

// Read reads the faults from a file that declares only faults.
func (r Reader) Read(path string) ([]nemesis.Fault, error) {
	if i, err := os.Stat(path); err == nil && (!i.Mode().IsRegular() || i.Size() > maxFileSize) {
		return nil, fmt.Errorf("%s: expected a file of at most %d bytes", path, maxFileSize)
	}
	b, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	return r.parse(b, path, true)
}

// OfSystem returns the faults in a system file, if there are any.
func (r Reader) OfSystem(content, path string) ([]nemesis.Fault, error) {
	return r.parse([]byte(content), path, false)
}

// declared is a fault defined in a YAML file. Its commands can contain placeholders, such as
// {{.Host}}.
type declared struct {
	Name   string
	doc    string
	folder string
	port   string
	start  []string
	revert []string
	probe  []string
}

func (r Reader) parse(content []byte, path string, alone bool) ([]nemesis.Fault, error) {
	file := strictyaml.File(path)
	doc, err := file.Parse(content, "faults with their commands")
	if err != nil {
		return nil, err
	}
	_, err = file.Format(doc, fileformat.SystemFile)
	if err != nil {
		return nil, err
	}
	folder, err := filepath.Abs(filepath.Dir(path))
	if err != nil {
		return nil, err
	}
	known := keys(doc)
	if alone {
		known = []string{"faults", "format"}
	}
	var all []nemesis.Fault
	err = file.Fields(doc, "a file of faults", known, func(key string, n *yaml.Node) error {
		if key != "faults" {
			return nil
		}
		n = strictyaml.Resolve(n)
		names := keys(n)
		if len(names) > maxFaults {
			return file.Errorf(n, "the file has %d faults; at most %d are possible", len(names), maxFaults)
		}
		return file.Fields(n, "faults", names, func(name string, n *yaml.Node) error {
			d := &declared{Name: name, folder: folder, port: r.Port}
			if strings.ContainsAny(name, ".,:+|= \t\n") || name == "" || name == "none" {
				return file.Errorf(n, "%.40q cannot be the name of a fault; expected a word like cut", name)
			}
			err := d.read(file, n)
			all = append(all, d.fault())
			return err
		})
	})
	if err == nil && alone && len(all) == 0 {
		err = file.Errorf(doc, "the file has no faults; add at least one, for example faults: {cut: {start: [./cut.sh], revert: [./heal.sh], probe: [./is-cut.sh]}}")
	}
	return all, err
}

// keys returns the keys of a YAML mapping.
func keys(n *yaml.Node) []string {
	var all []string
	if n.Kind == yaml.MappingNode {
		for i := 0; i < len(n.Content); i += 2 {
			all = append(all, n.Content[i].Value)
		}
	}
	return all
}

func (d *declared) read(file strictyaml.File, n *yaml.Node) error {
	d.doc = "a fault of " + string(file)
	err := file.Fields(n, "a fault", []string{"start", "revert", "probe", "description"}, func(key string, n *yaml.Node) (err error) {
		switch key {
		case "start":
			d.start, err = command(file, n)
		case "revert":
			d.revert, err = command(file, n)
		case "probe":
			d.probe, err = command(file, n)
		default:
			d.doc, err = file.Text(n)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case d.start == nil || d.revert == nil:
		return file.Errorf(n, "the fault %s needs the commands start and revert", d.Name)
	case d.probe == nil:
		return file.Errorf(n, "the fault %s needs the command probe, which exits with 0 while the fault acts on a node, and otherwise with 1", d.Name)
	}
	return nil
}

func command(file strictyaml.File, n *yaml.Node) ([]string, error) {
	const maxWords = 1000
	items, err := file.List(n, "the words of a command, like [./cut.sh, \"{{.Node}}\"]", maxWords)
	if err != nil {
		return nil, err
	}
	var words []string
	length := 0
	for _, i := range items {
		w, err := file.Text(i)
		if err != nil {
			return nil, err
		}
		if length += len(w); length > maxCommand {
			return nil, file.Errorf(i, "the command is too long; at most %d bytes are possible", maxCommand)
		}
		if _, err := placeholder.Expand(w, valuesOf(nil, cluster.Node{Ports: map[string]string{"client": "any"}}, "")); err != nil {
			return nil, file.Errorf(i, "%.60q contains an unknown placeholder; use only {{.Node}}, {{.Host}}, {{.Address}} and {{.Others}}", w)
		}
		words = append(words, w)
	}
	if len(words) == 0 || words[0] == "" {
		return nil, file.Errorf(n, "the command is empty")
	}
	return words, nil
}

// valuesOf returns the values of the placeholders for node n, whose clients connect to the given port.
func valuesOf(all []cluster.Node, n cluster.Node, port string) placeholder.Values {
	var others []string
	for _, o := range all {
		if o.Name != n.Name {
			others = append(others, o.Host)
		}
	}
	address := cmp.Or(n.Ports[port], n.Ports["client"], n.Ports["sql"], n.Ports["redis"], n.Ports["http"])
	if address == "" && len(n.Ports) == 1 {
		for _, a := range n.Ports {
			address = a
		}
	}
	values := map[string]string{"Node": n.Name, "Host": n.Host, "Address": address, "Others": strings.Join(others, ",")}
	return func(name, field string) (string, error) {
		if name == "Address" && address == "" {
			return "", fmt.Errorf("{{.Address}}: the clients' port of %s is unknown; name it client", n.Name)
		}
		if v, ok := values[name]; ok && field == "" {
			return v, nil
		}
		return "", errors.New("unknown placeholder")
	}
}

// fault converts the declaration to a nemesis.Fault, which runs the commands for each chosen node.
func (d *declared) fault() nemesis.Fault {
	return nemesis.Fault{
		Name: d.Name, Doc: d.doc, Args: nemesis.TargetArgs(), Names: true, Deck: nemesis.TargetDeck,
		Options: nemesis.QuorumOptions(), Color: "#7f7f7f", Check: nemesis.CheckTarget, Effect: history.Silences,
		Start: d.begin,
	}
}

// orders returns the commands for node n.
func (d *declared) orders(all []cluster.Node, n cluster.Node) (o Orders, err error) {
	fill := func(words []string) []string {
		words, e := placeholder.ExpandAll(words, valuesOf(all, n, d.port))
		err = cmp.Or(err, e)
		return words
	}
	o = Orders{Folder: d.folder, Start: fill(d.start), Revert: fill(d.revert), Probe: fill(d.probe)}
	return o, err
}

// active is a started fault. For each node, it has a guard process that runs the commands.
type active struct {
	env    *nemesis.Env
	id     string
	choice nemesis.Choice
	guards map[string]*guard
	whole  bool // the fault was started on all nodes
}

func (d *declared) begin(ctx context.Context, env *nemesis.Env, step nemesis.Step) (nemesis.Active, error) {
	choice, err := env.Choose(ctx, step)
	if err != nil {
		return nil, err
	}
	a := &active{env: env, id: step.ID, choice: choice, guards: map[string]*guard{}}
	all := env.Cluster.Nodes()
	for _, name := range choice.Nodes {
		if other := env.HeldBy(d.Name, name); other != "" {
			return nil, nemesis.Skip(step, other+" still acts on "+name)
		}
	}
	for _, name := range choice.Nodes {
		n := all[slices.IndexFunc(all, func(n cluster.Node) bool { return n.Name == name })]
		orders, err := d.orders(all, n)
		if err != nil {
			return nil, err
		}
		g, err := newGuard(orders)
		if err != nil {
			return nil, err
		}
		a.guards[name] = g
		env.Hold(step.ID, d.Name, name, func(ctx context.Context) error {
			err := g.revert(ctx)
			if err == nil && !a.whole {
				g.close() // the start failed, so Gone will not need the guard
			}
			return err
		})
	}
	err = env.Each(choice.Nodes, func(n string) error { return a.guards[n].run(ctx, opStart) })
	a.whole = err == nil
	return a, err
}

// Targets implements nemesis.Active.
func (a *active) Targets() []string { return a.choice.Nodes }

// Probe implements nemesis.Active. It reports whether the fault acts on all chosen nodes.
func (a *active) Probe(ctx context.Context) (bool, any, error) { return a.measure(ctx, true) }

// Gone implements nemesis.Active.
func (a *active) Gone(ctx context.Context) (bool, any, error) {
	gone, evidence, err := a.measure(ctx, false)
	if gone {
		for _, g := range a.guards {
			g.close()
		}
	}
	return gone, evidence, err
}

// Heal implements nemesis.Active.
func (a *active) Heal(ctx context.Context) error { return a.env.Release(ctx, a.id) }

// measure runs the probe for each node. It reports whether every result equals want.
func (a *active) measure(ctx context.Context, want bool) (bool, any, error) {
	acts, all := map[string]any{}, true
	var errs error
	for _, n := range a.choice.Nodes {
		yes, err := a.guards[n].probe(ctx)
		if err != nil {
			errs = errors.Join(errs, fmt.Errorf("%s: %w", n, err))
			continue
		}
		acts[n] = yes
		all = all && yes == want
	}
	return all && errs == nil, a.choice.Evidence(map[string]any{"acts": acts}), errs
}
