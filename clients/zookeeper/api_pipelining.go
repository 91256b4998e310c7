package zookeeper

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads/api/dataapi"
)

// A session's requests take effect in their order, whether or not the client waits for each reply. But
// the leader has separate code for the two cases: it checks a write against its tree, or against its
// records of the changes that are not committed yet. So each case is a model for the other one.

func pipeliningOption() options.Option {
	return options.Option{
		Name: "compare-pipelining", Kind: options.Bool, Advanced: true, Default: "false", Only: []string{"api"}, Hunt: []string{"true"},
		Doc: "send the same requests once pipelined and once one at a time, and demand the same replies",
	}
}

// comparePipelining sends the calls to two new trees, and returns the first reply that differs, or nil.
func (c *Client) comparePipelining(ctx context.Context, space string, calls []call) (*dataapi.Difference, error) {
	calls = append(predictable(calls), call{op: opCloseSession})
	pipelined, err := c.transcript(ctx, space+"pipelined", calls, len(calls))
	if err != nil {
		return nil, err
	}
	single, err := c.transcript(ctx, space+"single", calls, 1)
	if err != nil {
		return nil, err
	}
	for i, call := range calls {
		if pipelined[i] != single[i] {
			request, _, _ := strings.Cut(strings.TrimPrefix(call.text(), "# "), "\n")
			return &dataapi.Difference{Request: request, Single: single[i], Pipelined: pipelined[i]}, nil
		}
	}
	return nil, nil //nolint:nilnil // no reply differs
}

// predictable returns calls to which ZooKeeper's replies do not depend on timing:
//
//   - The leader may delete an empty container at any moment, so containers become ordinary znodes.
//   - Until a setACL is committed, the leader checks writes against the former ACL. So that request only reads.
//   - Until the end of a session is committed, the leader counts its znodes as children. So no call ends it.
func predictable(calls []call) (all []call) {
	for _, c := range calls {
		switch c.op {
		case opCreateContainer:
			c.op, c.mode = opCreate2, 0
		case opSetACL:
			c.op = opGetACL
		case opCloseSession:
			continue
		}
		c.parts = predictable(c.parts)
		all = append(all, c)
	}
	return all
}

// transcript sends calls to a new tree, at most `depth` at once, and describes their replies. Then it deletes the tree.
func (c *Client) transcript(ctx context.Context, space string, calls []call, depth int) (replies []string, _ error) {
	root := "/" + space
	p, err := openPipeline(ctx, c.target, new(ticket))
	if err != nil {
		return nil, err
	}
	defer p.Close()
	for len(calls) > 0 {
		n := min(depth, sendable(calls))
		results, _, err := p.exchange(ctx, root, calls[:n])
		if err != nil {
			return nil, err
		}
		for i, r := range results {
			if r.fields == nil {
				return nil, fmt.Errorf("no reply to %s", calls[i].text())
			}
			d := describer{fields: r.fields, root: root, session: p.ticket.id}
			replies = append(replies, d.reply(calls[i].op, r.code))
			if d.ended != nil {
				return nil, d.ended
			}
		}
		calls = calls[n:]
	}
	return replies, c.ClearSpace(ctx, space)
}

// A describer writes all that a reply says, except for what differs between two trees: the root, zxids,
// times, and the id of the session.
type describer struct {
	*fields

	root    string
	session int64
	ended   error // set if a part of a multi says that the session has ended
}

func (d *describer) reply(op, code int32) string {
	if code != 0 {
		return fmt.Sprint("error ", code)
	}
	switch op {
	case opCreate, opSync:
		return d.path()
	case opCreate2, opCreateTTL:
		return d.path() + " " + d.metadata()
	case opExists, opSetData:
		return d.metadata()
	case opGetData:
		return fmt.Sprintf("%.10q %s", d.text(), d.metadata())
	case opGetACL:
		return aclText(d.acl()) + " " + d.metadata()
	case opGetChildNames, opGetEphemerals:
		return d.list()
	case opGetChildren:
		return d.list() + " " + d.metadata()
	case opGetAllChildrenNumber:
		return strconv.Itoa(int(d.int32()))
	case opMulti, opMultiRead:
		return d.parts()
	case opError:
		code := d.int32()
		d.ended = cmp.Or(d.ended, endOfSession(code))
		return fmt.Sprint("error ", code)
	}
	return "ok"
}

func (d *describer) parts() string {
	var all []string
	for {
		op, done := d.int32(), d.number(1) != 0
		if d.int32(); done || d.short {
			return "[" + strings.Join(all, "; ") + "]"
		}
		if op == opMulti || op == opMultiRead { // no server nests them, and a hostile one could do so without end
			return "a nested multi"
		}
		all = append(all, d.reply(op, 0))
	}
}

func (d *describer) path() string { return cmp.Or(strings.TrimPrefix(d.text(), d.root), "/") }

func (d *describer) list() string {
	names := d.texts()
	for i, name := range names {
		names[i] = strings.TrimPrefix(name, d.root)
	}
	slices.Sort(names)
	return fmt.Sprint(names)
}

func (d *describer) metadata() string {
	s := d.stat()
	text := fmt.Sprintf("dataVersion=%d cversion=%d aclVersion=%d dataLength=%d numChildren=%d",
		s.Version, s.Cversion, s.Aversion, s.DataLength, s.NumChildren)
	if s.EphemeralOwner == d.session {
		text += " ephemeral"
	}
	return text
}

// acl decodes an access list.
func (f *fields) acl() (entries []zk.ACL) {
	for n := f.int32(); n > 0 && !f.short; n-- {
		entries = append(entries, zk.ACL{Perms: f.int32(), Scheme: f.text(), ID: f.text()})
	}
	return entries
}
