package systemfile

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/placeholder"
	"github.com/faultline-dev/faultline/internal/base/strictyaml"
)

// task is an entry of the field "maintenance".
type task struct {
	cluster.Task

	command []string       // with placeholders
	expect  *regexp.Regexp // what the command prints if it has done its work
}

// Limits for the fields "maintenance" and "paths".
const (
	maxEntries = 32
	maxPattern = 500
	minEvery   = 10 * time.Millisecond
)

var entryName = regexp.MustCompile(`^[a-z][a-z0-9-]{0,39}$`)

// entries is like pairs, for names that appear on command lines and in results.
func (r *reader) entries(n *yaml.Node, expected string, set func(name string, v *yaml.Node) error) error {
	count := 0
	return r.pairs(n, expected, func(name string, v *yaml.Node) error {
		if !entryName.MatchString(name) {
			return r.Errorf(v, "the name %.80q must begin with a lowercase letter, and may have up to 40 of these, digits and dashes", name)
		}
		if count++; count > maxEntries {
			return r.Errorf(v, "at most %d entries are possible", maxEntries)
		}
		return set(name, v)
	})
}

// pattern reads a regular expression.
func (r *reader) pattern(n *yaml.Node) (*regexp.Regexp, error) {
	s, err := r.literal(n)
	if err != nil {
		return nil, err
	}
	if len(s) > maxPattern {
		return nil, r.Errorf(n, "the pattern has %d bytes; at most %d are possible", len(s), maxPattern)
	}
	re, err := regexp.Compile(s)
	switch {
	case err != nil:
		return nil, r.Errorf(n, "%w", err)
	case re.MatchString(""):
		return nil, r.Errorf(n, "the pattern %.80q matches an empty text, so it proves nothing; give words that must appear", s)
	}
	return re, nil
}

func (r *reader) task(name string, n *yaml.Node) error {
	if name == "leader" || name == "followers" { // as the variant of a fault, these choose nodes
		return r.Errorf(n, "a task cannot be named %s; choose another name", name)
	}
	t := task{Task: cluster.Task{Name: name, Doc: "a task of " + string(r.File)}}
	err := r.Fields(n, "a task", []string{"command", "exec", "expect", "at", "every", "description"}, func(key string, v *yaml.Node) (err error) {
		switch key {
		case "command", "exec":
			err = r.taskCommand(key, v, &t)
		case "expect":
			t.expect, err = r.pattern(v)
		case "at":
			at, _ := r.Text(v)
			scope, ok := map[string]cluster.Scope{"chosen": cluster.OwnNode, "any": cluster.ThroughAny, "leader": cluster.ThroughLeader}[at]
			if t.Scope = scope; !ok {
				err = r.Errorf(v, "expected chosen, any or leader, found %s", strictyaml.Kind(v))
			}
		case "every":
			if t.Every, err = r.Duration(v); err == nil && t.Every < minEvery {
				err = r.Errorf(v, "expected at least %v, found %v", minEvery, t.Every)
			}
		case "description":
			t.Doc, err = r.Text(v)
		}
		return err
	})
	switch {
	case err != nil:
		return err
	case t.command == nil:
		return r.Errorf(n, "the task %s needs the field \"command\" (runs on this machine) or \"exec\" (runs in the node's container)", name)
	case t.expect == nil:
		return r.Errorf(n, "the field \"expect\" is missing; give a regular expression for what %s prints only if it has done its work", name)
	}
	r.d.tasks = append(r.d.tasks, t)
	r.later = append(r.later, func() error {
		if t.Scope == cluster.ThroughLeader && r.d.leader == nil {
			return r.Errorf(n, "the task %s runs at the leader, so the file needs the field \"leader\"", name)
		}
		return nil
	})
	return nil
}

func (r *reader) path(name string, n *yaml.Node) error {
	p := clients.Path{Name: name, Never: "no " + name + " happened"}
	err := r.Fields(n, "a path, like {log: became leader}", []string{"log", "never"}, func(key string, v *yaml.Node) (err error) {
		if key == "never" {
			p.Never, err = r.Text(v)
			return err
		}
		re, err := r.pattern(v)
		if err == nil {
			p.Log = re.String()
		}
		return err
	})
	if err == nil && p.Log == "" {
		err = r.Errorf(n, "the field \"log\" is missing; give a regular expression for the line that a node logs")
	}
	r.d.paths = append(r.d.paths, p)
	return err
}

// maintenance is used as clients.System.Admin.Tasks.
func (d *declaration) maintenance() (all []cluster.Task) {
	for _, t := range d.tasks {
		t.Run = func(ctx context.Context, a cluster.Attempt) (map[string]any, error) {
			a.Announce(nil)
			output, err := d.perform(ctx, t, a)
			if err != nil {
				return nil, err
			}
			if !t.expect.MatchString(output) {
				return nil, fmt.Errorf("the command printed %.200q, which does not match %q", output, t.expect)
			}
			return map[string]any{"output": fmt.Sprintf("%.200s", t.expect.FindString(output))}, nil
		}
		all = append(all, t.Task)
	}
	return all
}

// perform runs the command of a task, and returns its output.
func (d *declaration) perform(ctx context.Context, t task, a cluster.Attempt) (string, error) {
	return d.performAt(ctx, t, a.Cluster, outside(a.Cluster, a.Node, a.Options))
}

// performAt is like perform. at has the placeholders of a command outside the node.
func (d *declaration) performAt(ctx context.Context, t task, c cluster.Cluster, at place) (string, error) {
	if !t.Executes {
		return d.output(ctx, t.command, at)
	}
	executor, ok := c.(cluster.Executor)
	if !ok {
		return "", cluster.Missing(c, "run a system's commands on its nodes")
	}
	for _, node := range at.nodes {
		at.dial[node] = map[string]string{}
		for _, p := range d.ports {
			at.dial[node][p.Name] = net.JoinHostPort(node, strconv.Itoa(p.Number))
		}
	}
	at.lists = d.nodes.lists
	at.listen, at.data, at.files = at.dial[at.node], d.nodes.data, containerFiles
	args, err := placeholder.ExpandAll(t.command, at.value)
	if err != nil {
		return "", err
	}
	output, err := executor.Exec(ctx, at.node, args)
	if err != nil {
		err = fmt.Errorf("%w: %.200s", err, output)
	}
	return output, err
}

// digestOf is used as clients.System.State.Digest.
func (d *declaration) digestOf(ctx context.Context, t clients.Target) (string, error) {
	output, err := d.perform(ctx, d.digest, cluster.Attempt{Cluster: t.Cluster, Node: t.Node, Options: t.Options})
	if output = strings.TrimSpace(output); err == nil && output == "" {
		err = errors.New("the command of the field \"digest\" has printed nothing")
	}
	return output, err
}
