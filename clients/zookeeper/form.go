package zookeeper

import (
	"context"
	"fmt"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/clients/internal/forms"
	"github.com/faultline-dev/faultline/history"
)

// inMulti is a value of the option "form".
const inMulti = "multi"

func offer() forms.Offer {
	return forms.Offer{
		Forms: []string{forms.Alone, inMulti},
		Doc:   "each write alone, or in a multi request",
		// The default jute.maxbuffer, minus room for the rest of a request.
		Largest: 1<<20 - 4<<10,
		Padded:  []string{"register", "queue", "append", "rmw", "long-fork", "write-skew", "bank"},
	}
}

// writer sends the writes of one operation in one form.
type writer struct {
	driver  *zk.Conn
	form    string
	numbers numbering
}

// change is like reply for an operation that writes. It chooses and records the form.
func (c *Client) change(ctx context.Context, f func(writer, *history.Reply) error) (history.Reply, error) {
	w := writer{c.driver, c.style.Next(), c.numbers}
	r, err := c.reply(ctx, func(r *history.Reply) error { return f(w, r) })
	r.Form = w.form
	return r, err
}

// set changes a znode, and returns the version of this change.
func (w writer) set(node string, data []byte, version int32) (int64, error) {
	var stat *zk.Stat
	var err error
	if w.form == inMulti {
		stat, err = w.multi(&zk.SetDataRequest{Path: node, Data: data, Version: version})
	} else {
		stat, err = w.driver.Set(node, data, version)
	}
	if err != nil || stat == nil {
		return 0, err
	}
	return w.numbers.of(stat), nil
}

func (w writer) create(node string, data []byte, flags int32) (err error) {
	if w.form == inMulti {
		_, err = w.multi(&zk.CreateRequest{Path: node, Data: data, Acl: everybody(), Flags: flags})
	} else {
		_, err = w.driver.Create(node, data, flags, everybody())
	}
	return err
}

func (w writer) delete(node string, version int32) error {
	if w.form != inMulti {
		return w.driver.Delete(node, version)
	}
	_, err := w.multi(&zk.DeleteRequest{Path: node, Version: version})
	return err
}

// multi sends one write in a multi request.
func (w writer) multi(request any) (*zk.Stat, error) {
	results, err := w.driver.Multi(request)
	if err != nil {
		return nil, err
	}
	if len(results) != 1 {
		return nil, fmt.Errorf("the server returned %d results for one write", len(results))
	}
	return results[0].Stat, results[0].Error
}
