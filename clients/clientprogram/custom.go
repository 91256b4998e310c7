package clientprogram

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"

	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/gateway"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// This file has what concerns programs that bring their own workload.

// firstOps is how many operations a program draws before a run. They last until it has drawn more.
const firstOps = 4000

// checkCustom returns an error if a program's own workload cannot run.
func (g greeting) checkCustom() error {
	d := g.Custom
	if d.Check != declared.ByModel && d.Check != declared.ByHistory {
		return fmt.Errorf(`the client program's "check" is %.80q; expected %s or %s`, d.Check, declared.ByModel, declared.ByHistory)
	}
	for _, f := range slices.Concat(d.Reads, d.Final) {
		if !declared.NamePattern.MatchString(f) {
			return fmt.Errorf(`the client program lists %.80q in "reads" or "final"; expected the name of an operation`, f)
		}
	}
	return nil
}

// forCustom implements Client.For, if the program or the workload is that of a program's own workload.
func (c *Client) forCustom(workload string) (any, error) {
	switch {
	case workload != declared.Workload:
		return nil, fmt.Errorf("%w, so it cannot run the workload %s; use --workload %s",
			declared.ErrOtherWorkload, workload, declared.Workload)
	case c.Custom == nil && !c.unlearned:
		return nil, fmt.Errorf("the workload %s needs a client program that draws and judges its own operations; "+
			"see docs/reference/own-workloads.md", workload)
	}
	return performer{c}, nil
}

// performer implements declared.Client.
type performer struct{ *Client }

func (c performer) Program() declared.Program { return c.own }

func (c performer) Perform(ctx context.Context, f, key string, argument any) (result any, server string, _ error) {
	r, err := c.Call(ctx, f, key, argument)
	if err != nil {
		return nil, "", err
	}
	if result, err = declared.Value(r.Raw); err != nil {
		return nil, "", c.mistake(fmt.Errorf("the result of %s: %w", f, err))
	}
	return result, r.Node, nil
}

// learnCustom returns the workload of a program that has answered its first line without nodes.
func (d *Driver) learnCustom(ctx context.Context, p *program, g greeting, o options.Values) (declared.Program, error) {
	if d.InContainer() {
		return declared.Program{}, errors.New("a program with its own workload judges the run after the containers are " +
			"gone, so it must run on this machine; omit client-image and client-packages")
	}
	own := declared.Program{Declaration: *g.Custom, First: declared.Batch{Seed: d.settings.Seed}}
	own.Start = func(ctx context.Context) (declared.Process, error) { return d.startJudge(ctx, o) }
	ctx, cancel := context.WithTimeout(ctx, d.settings.Start)
	defer cancel()
	var err error
	own.First, err = own.First.More(ctx, newJudge(p), firstOps)
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("the program has not drawn %d operations within %v; does its generator hang?", firstOps, d.settings.Start)
	}
	return own, err
}

// Judge returns the workload of a program that only checks a recorded history. Unlike Learn, it draws no operations.
// The first call of Start gets the instance that Judge has started, since a start can take seconds. stop ends that
// instance.
func (d *Driver) Judge(ctx context.Context, o options.Values) (_ declared.Program, stop func(), _ error) {
	p, g, _, err := d.startAlone(ctx, o, nil)
	if err != nil {
		return declared.Program{}, nil, err
	}
	stop = func() { _ = p.Close() }
	if _, err := (&Client{greeting: g}).forCustom(declared.Workload); err != nil {
		stop()
		return declared.Program{}, nil, err
	}
	var taken atomic.Bool
	start := func(ctx context.Context) (declared.Process, error) {
		if taken.Swap(true) {
			return d.startJudge(ctx, o)
		}
		return newJudge(p), nil
	}
	return declared.Program{Declaration: *g.Custom, Start: start}, stop, nil
}

func (d *Driver) startJudge(ctx context.Context, o options.Values) (declared.Process, error) {
	p, _, _, err := d.startAlone(ctx, o, nil)
	if err != nil {
		return nil, err
	}
	return newJudge(p), nil
}

// startAlone starts the program while no node needs to run, and returns its first answer. The caller must close the
// program unless there is an error.
func (d *Driver) startAlone(ctx context.Context, o options.Values, c cluster.Cluster) (*program, greeting, addresses, error) {
	starting, cancel := context.WithTimeout(ctx, containerTimeout+d.settings.Start)
	defer cancel()
	nodes := addresses{}
	for _, name := range d.settings.Nodes {
		nodes.add(name, d.system.Ports, func(cluster.Port) string { return Nowhere })
	}
	first := clients.Target{Node: cluster.Node{Name: d.settings.Nodes[0]}, Options: o, Timeout: d.settings.Timeout}
	h := d.hello(nodes, d.settings.Nodes, first)
	h.Probe = true
	p, err := d.start(starting, c, o, gateway.New(), nil, io.Discard)
	if err != nil {
		return nil, greeting{}, nil, err
	}
	answering, cancel := context.WithTimeout(ctx, d.settings.Start)
	defer cancel()
	g, err := greet(answering, p, h)
	if err != nil {
		return nil, g, nil, errors.Join(err, p.Close())
	}
	return p, g, nodes, nil
}

// judge implements declared.Process.
type judge struct {
	*program

	id int64
}

func newJudge(p *program) *judge {
	p.longest.Store(declared.MaxAnswer)
	return &judge{program: p}
}

// Call implements declared.Process.
func (j *judge) Call(ctx context.Context, f string, value any) (json.RawMessage, error) {
	j.id++
	text, isText := value.(json.RawMessage) // json.Marshal would read it again
	if !isText {
		var err error
		if text, err = json.Marshal(value); err != nil {
			return nil, err
		}
	}
	if err := j.Send(ctx, fmt.Appendf(nil, `{"id":%d,"f":%q,"value":%s}`+"\n", j.id, f, text)); err != nil {
		return nil, err
	}
	line, err := j.Receive(ctx)
	if err != nil {
		return nil, err
	}
	a, err := parseAnswer(line, j.id)
	if err == nil && a.Type != "ok" {
		err = fmt.Errorf("%.1000s", a.Error)
	}
	return a.Value, err
}
