package zookeeper

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/faultline-dev/faultline/history"
)

// candidate is the state of a client in elections. It follows the recipe in ZooKeeper's
// documentation: create an ephemeral sequential znode, and watch the one with the next lower number
// until there is none. Its session moves between servers.
type candidate struct {
	session *session
	name    string // "" if the client has no candidate
	node    string // the path of its znode; "" until the creation was acknowledged
	ahead   <-chan zk.Event
}

func electionPath(key string) string { return path(key + "~election") }

// seat splits the name of a candidate's znode, as in "c7-0000000017". The term is the number plus 1.
func seat(node string) (name string, term int64, ok bool) {
	i := strings.LastIndexByte(node, '-')
	n, err := strconv.ParseInt(node[i+1:], 10, 32)
	if i < 0 || err != nil {
		return "", 0, false
	}
	return node[strings.LastIndexByte(node[:i], '/')+1 : i], n + 1, true
}

// seats returns the znodes of an election's candidates, by term.
func seats(driver *zk.Conn, key string) (map[int64]string, error) {
	nodes, _, err := driver.Children(electionPath(key))
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return nil, err
	}
	all := map[int64]string{}
	for _, node := range nodes {
		_, term, ok := seat(node)
		if !ok || all[term] != "" {
			return nil, fmt.Errorf("the znode %.200q has no sequence number of its own", node)
		}
		all[term] = electionPath(key) + "/" + node
	}
	return all, nil
}

var errNoSeat = errors.New("zookeeper: the candidate's znode is gone")

// before returns the znode with the next lower number, or "" if the candidate's is the first. The
// result `seated` is false if the candidate's znode is gone.
func (x *candidate) before(ctx context.Context, key string, current bool) (node string, seated bool, err error) {
	var all map[int64]string
	driver := x.session.driver
	if err := x.session.do(ctx, func() (err error) {
		if current {
			err = barrier(driver)
		}
		if err == nil {
			all, err = seats(driver, key)
		}
		return err
	}); err != nil {
		return "", false, err
	}
	_, own, _ := seat(x.node)
	next := int64(0)
	for term := range all {
		if term < own {
			next = max(next, term)
		}
	}
	return all[next], x.node != "" && all[own] == x.node, nil
}

// enter creates the candidate's znode, unless it has one.
func (c *Client) enter(ctx context.Context, key, name string) (*candidate, error) {
	if c.candidate == nil {
		moving, err := c.roam(ctx)
		if err != nil {
			return nil, err
		}
		c.candidate = &candidate{session: moving}
	}
	x := c.candidate
	if x.name == name {
		return x, nil
	}
	var node string
	if err := x.session.do(ctx, func() (err error) {
		node, err = createChild(x.session.driver, electionPath(key), name+"-", zk.FlagEphemeral|zk.FlagSequence)
		return err
	}); err != nil {
		return nil, err
	}
	x.name, x.node, x.ahead = name, node, nil
	return x, nil
}

// Campaign implements election.Elector. While its session has no connection, the candidate goes on
// waiting.
func (c *Client) Campaign(ctx context.Context, key, candidate string, _, wait time.Duration) (term int64, err error) {
	c.electing.Lock()
	defer c.electing.Unlock()
	x, err := c.enter(ctx, key, candidate)
	if err != nil {
		return 0, err
	}
	waiting, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for waiting.Err() == nil {
		if x.ahead != nil {
			select {
			case <-x.ahead: // also if the session has expired
				x.ahead = nil
			case <-waiting.Done():
				return 0, nil
			}
		}
		if x.session.await(waiting) != nil && x.session.ended() == nil {
			break
		}
		leads, err := x.advance(ctx, key)
		if leads {
			_, term, _ = seat(x.node)
			return term, nil
		}
		if err != nil && !errors.Is(err, zk.ErrConnectionClosed) || history.IsSessionLost(err) {
			return 0, err
		}
	}
	return 0, nil
}

// advance reports whether the candidate leads. If not, it watches the znode ahead, if that is still
// there.
func (x *candidate) advance(ctx context.Context, key string) (leads bool, err error) {
	node, seated, err := x.before(ctx, key, false)
	switch {
	case err != nil:
		return false, err
	case !seated:
		return false, history.Definite(errNoSeat)
	case node == "":
		return true, nil
	}
	var events <-chan zk.Event
	if err := x.session.do(ctx, func() (err error) {
		// Unlike ExistsW, GetW leaves no watch behind if the znode is gone.
		if _, _, events, err = x.session.driver.GetW(node); errors.Is(err, zk.ErrNoNode) {
			return nil
		}
		return err
	}); err != nil {
		return false, err
	}
	x.ahead = events
	return false, nil
}

// Proclaim implements election.Elector. It only reads, so every error is definite.
func (c *Client) Proclaim(ctx context.Context, key, candidate string) (leads bool, err error) {
	c.electing.Lock()
	defer c.electing.Unlock()
	x := c.candidate
	if x == nil || x.name != candidate {
		return false, nil
	}
	node, seated, err := x.before(ctx, key, true)
	return seated && node == "", history.Definite(err)
}

// Resign implements election.Elector. The client keeps its session for its next candidate.
func (c *Client) Resign(ctx context.Context, _, candidate string) error {
	c.electing.Lock()
	defer c.electing.Unlock()
	x := c.candidate
	if x == nil || x.name != candidate {
		return nil
	}
	node := x.node
	x.name, x.node = "", ""
	return x.session.do(ctx, func() error {
		if err := x.session.driver.Delete(node, anyVersion); !errors.Is(err, zk.ErrNoNode) {
			return err
		}
		return nil
	})
}

// Candidates implements election.Elector.
func (c *Client) Candidates(ctx context.Context, key string) (map[int64]string, error) {
	var all map[int64]string
	if err := c.do(ctx, func() (err error) {
		if err = barrier(c.driver); err == nil {
			all, err = seats(c.driver, key)
		}
		return err
	}); err != nil {
		return nil, err
	}
	for term, node := range all {
		all[term], _, _ = seat(node)
	}
	return all, nil
}

// createChild creates an ephemeral znode, and its parent if necessary. It returns the znode's path.
func createChild(driver *zk.Conn, parent, name string, flags int32) (string, error) {
	created, err := driver.Create(parent+"/"+name, nil, flags, everybody())
	if !errors.Is(err, zk.ErrNoNode) {
		return created, err
	}
	if _, err := driver.Create(parent, nil, 0, everybody()); err != nil && !errors.Is(err, zk.ErrNodeExists) {
		return "", err
	}
	return driver.Create(parent+"/"+name, nil, flags, everybody())
}
