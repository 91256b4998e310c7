package planfile

import (
	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/nemesis"
)

// trigger reads the field "when" or "until" of a step. The step checks the values.
func (d *reader) trigger(n *yaml.Node) (*nemesis.Trigger, error) {
	t := &nemesis.Trigger{}
	set := map[string]func(*yaml.Node) error{}
	for name, to := range map[string]*int{"count": &t.Count, "message": &t.Message, "port": &t.Port} {
		set[name] = func(n *yaml.Node) error { return d.count(n, to) }
	}
	for name, to := range map[string]*bool{"leader": &t.Leader, "holder": &t.Holder, "returned": &t.Returned, "half": &t.Half} {
		set[name] = func(n *yaml.Node) error { return d.flag(n, to) }
	}
	for name, to := range map[string]*string{
		"before": &t.Before, "after": &t.After, "path": &t.Path, "log": &t.Log, "started": &t.Started, "ended": &t.Ended,
		"recovered": &t.Recovered, "node": &t.Node, "delay": &t.Delay,
		"request": &t.Request, "reply": &t.Reply, "op": &t.Op, "rival": &t.Rival,
	} {
		set[name] = func(n *yaml.Node) error { return d.text(n, to) }
	}
	return t, d.fields(n, "a trigger", set)
}

func (d *reader) count(n *yaml.Node, to *int) error {
	count, err := d.Number(n)
	*to = int(min(count, 1<<30)) //nolint:gosec // limited
	return err
}

func (d *reader) flag(n *yaml.Node, to *bool) error {
	if n.Decode(to) != nil {
		return d.Errorf(n, "expected true")
	}
	return nil
}
