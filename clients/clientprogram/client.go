package clientprogram

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads/lock/ownstore"
)

// Caller performs operations, either with a client program or by HTTP. Errors are marked with
// history.Definite only if the operation certainly had no effect.
type Caller interface {
	Call(ctx context.Context, f, key string, value any) (Reply, error)
	Close() error
}

// Reply is the answer to an operation. HasValue is true if the answer has a value, including null.
type Reply struct {
	HasValue bool
	Value    any
	Raw      json.RawMessage // the value as the client program wrote it
	observed *history.Seen
	Node     string // the node that answered, or ""
}

// needs lists the operations that a workload uses. A client program must support fs[:required]; the
// others are optional.
type needs struct {
	workload string
	required int
	fs       []string
}

func workloads() []needs {
	return []needs{
		{"register", 2, []string{"read", "write", "cas"}},
		{"counter", 2, []string{"increment", "count"}},
		{"set", 3, []string{"add", "contains", "remove", "elements"}},
		{"queue", 2, []string{"enqueue", "dequeue"}},
		{"lock", 2, []string{"acquire", "release", "load", "store", "held"}},
		{"cache", 3, []string{"get", "set", "delete"}},
		{"cache-aside", 3, []string{"get", "set", "delete"}},
		{"election", 4, []string{"campaign", "proclaim", "resign", "candidates"}},
		{"append", 1, []string{"txn"}},
		{"rmw", 1, []string{"txn"}},
		{"long-fork", 1, []string{"txn"}},
		{"bank", 3, []string{"open", "transfer", "balances"}},
		{"unique-ids", 1, []string{"generate"}},
	}
}

// AllOperations returns the names of all operations.
func AllOperations() []string {
	var all []string
	for _, w := range workloads() {
		for _, f := range w.fs {
			if !slices.Contains(all, f) {
				all = append(all, f)
			}
		}
	}
	return append(all, LocalRead)
}

// Client is a session with a node. The client program decides which workloads are possible.
type Client struct {
	Caller
	greeting

	program *program // nil for none
	seat    *seat    // nil unless the program belongs to a Pool
	data    *ownstore.Store
	// unlearned is set if the program has not said yet which operations it has.
	unlearned bool
	own       declared.Program // zero unless the client is unconnected, and its program has a workload

	mu   sync.Mutex
	hold hold
}

// NewClient returns a client that lets a caller perform these operations.
func NewClient(c Caller, operations ...string) *Client {
	return &Client{Caller: c, greeting: greeting{Operations: operations}}
}

// Unconnected returns a client that has no connection and only reports which operations it
// supports.
func Unconnected(operations ...string) *Client {
	return &Client{greeting: greeting{Operations: operations}}
}

// Close implements clients.Client.
func (c *Client) Close() error {
	if c.Caller == nil {
		return nil
	}
	return c.Caller.Close()
}

// Pause implements clients.Pausable. It stops the client program, if there is one.
func (c *Client) Pause(ctx context.Context) error {
	if c.program == nil {
		return nil
	}
	return c.program.Pause(ctx)
}

// Resume implements clients.Pausable.
func (c *Client) Resume() error {
	if c.program == nil {
		return nil
	}
	return c.program.Resume()
}

func (c *Client) has(f string) bool { return slices.Contains(c.Operations, f) }

func (c *Client) meets(n needs) bool {
	return !slices.ContainsFunc(n.fs[:n.required], func(f string) bool { return !c.has(f) })
}

// lacks returns the error for a workload whose operations the client does not have. It names one that fits.
func (c *Client) lacks(n needs) error {
	advice := ""
	if i := slices.IndexFunc(workloads(), c.meets); i >= 0 {
		advice = "; try --workload " + workloads()[i].workload
	}
	return fmt.Errorf("the workload %s needs a client with the operations %s; the client has only %s%s",
		n.workload, strings.Join(n.fs[:n.required], ", "), strings.Join(c.Operations, ", "), advice)
}

// For implements workloads.Varied.
func (c *Client) For(workload string) (any, error) {
	if c.Custom != nil || workload == declared.Workload {
		return c.forCustom(workload)
	}
	if c.declaresOwn() || workload == appdata.Workload {
		return c.forOwn(workload)
	}
	i := slices.IndexFunc(workloads(), func(n needs) bool { return n.workload == workload })
	if i < 0 {
		var names []string
		for _, n := range workloads() {
			names = append(names, n.workload)
		}
		return nil, fmt.Errorf("the workload %s needs a client in Go; client programs support %s", workload, strings.Join(names, ", "))
	}
	if workload == "cache-aside" && !c.has("get") && c.has("read") && c.has("write") && c.has("load") {
		return cached{register{c}}, nil
	}
	n := workloads()[i]
	if !c.meets(n) {
		return nil, c.lacks(n)
	}
	switch {
	case workload == "register" && c.has("cas"):
		return swapper{register{c}}, nil
	case workload == "register":
		return register{c}, nil
	case workload == "counter":
		return counter{c}, nil
	case workload == "set" && c.has("elements"):
		return lister{set{c}}, nil
	case workload == "set":
		return set{c}, nil
	case workload == "queue":
		return queue{c}, nil
	case workload == "lock" && c.Waits:
		return waiter{lock{Client: c}}, nil
	case workload == "lock":
		return lock{Client: c}, nil
	case workload == "cache":
		return cache{c}, nil
	case workload == "cache-aside":
		return layers{c}, nil
	case workload == "bank":
		return teller{c}, nil
	case workload == "unique-ids":
		return issuer{c}, nil
	case workload == "election":
		return elector{c}, nil
	}
	return transactor{c}, nil
}

// mistake returns the error for an answer whose value is not of the expected kind.
func (c *Client) mistake(err error) error {
	if c.program == nil {
		return err
	}
	return &ProgramError{Err: err, Fatal: c.Keep}
}

// alive returns an error if the program has ended, so that it cannot use the data that faultline keeps.
func (c *Client) alive() error {
	if c.program == nil {
		return nil
	}
	if err := c.program.gone(); err != nil {
		return history.SessionLost(history.Definite(err))
	}
	return nil
}

// do performs an operation that returns no value.
func (c *Client) do(ctx context.Context, f, key string, value any) (history.Reply, error) {
	r, err := c.Call(ctx, f, key, value)
	return history.Reply{Observed: r.observed, Node: r.Node}, err
}

// get performs an operation that returns a value. If the answer has no value, the outcome is
// unknown.
func (c *Client) get(ctx context.Context, f, key string, value any) (history.Reply, error) {
	r, err := c.Call(ctx, f, key, value)
	if err == nil && !r.HasValue {
		return history.Reply{}, c.mistake(NotUnderstood(f, `the answer has no "value"; a missing key needs "value":null`))
	}
	if err == nil && f != "contains" && !IsData(r.Value) {
		return history.Reply{}, c.mistake(NotUnderstood(f, "expected the stored value or null, found %s", excerpt(r.Raw)))
	}
	return history.Reply{Value: r.Value, Observed: r.observed, Node: r.Node}, err
}

type register struct{ *Client }

func (c register) Read(ctx context.Context, key string) (history.Reply, error) {
	return c.get(ctx, "read", key, nil)
}

func (c register) Write(ctx context.Context, key string, value any) (history.Reply, error) {
	return c.do(ctx, "write", key, value)
}

type swapper struct{ register }

func (c swapper) CAS(ctx context.Context, key string, prev, next any) (history.Reply, error) {
	return c.do(ctx, "cas", key, []any{prev, next})
}

type counter struct{ *Client }

func (c counter) Increment(ctx context.Context, key string, n int64) (history.Reply, error) {
	return c.do(ctx, "increment", key, n)
}

func (c counter) Count(ctx context.Context, key string) (history.Reply, error) {
	r, err := c.get(ctx, "count", key, nil)
	if err == nil && r.Value == nil { // the counter does not exist
		r.Value = int64(0)
	}
	return r, err
}

type set struct{ *Client }

func (c set) AddElement(ctx context.Context, key string, element any) (history.Reply, error) {
	return c.do(ctx, "add", key, element)
}

func (c set) RemoveElement(ctx context.Context, key string, element any) (history.Reply, error) {
	return c.do(ctx, "remove", key, element)
}

func (c set) HasElement(ctx context.Context, key string, element any) (history.Reply, error) {
	r, err := c.get(ctx, "contains", key, element)
	if _, ok := r.Value.(bool); err == nil && !ok {
		return history.Reply{}, c.mistake(NotUnderstood("contains", "expected true or false, found %.80v", r.Value))
	}
	return r, err
}

type lister struct{ set }

func (c lister) Elements(ctx context.Context, key string) (history.Reply, error) {
	r, err := c.get(ctx, "elements", key, nil)
	if err == nil && r.Value == nil { // the set does not exist
		r.Value = []any{}
	}
	if _, ok := r.Value.([]any); err == nil && !ok {
		return history.Reply{}, c.mistake(NotUnderstood("elements", "expected a list of integers, found %.80v", r.Value))
	}
	return r, err
}

type queue struct{ *Client }

func (c queue) Enqueue(ctx context.Context, key string, element any) (history.Reply, error) {
	return c.do(ctx, "enqueue", key, element)
}

func (c queue) Dequeue(ctx context.Context, key string) (history.Reply, error) {
	return c.get(ctx, "dequeue", key, nil)
}

type transactor struct{ *Client }

// Isolation returns the isolation level that the client program promises, or "strict-serializable"
// if the program does not say.
func (c transactor) Isolation(options.Values) string {
	if c.greeting.Isolation == "" {
		return "strict-serializable"
	}
	return c.greeting.Isolation
}

func (c transactor) Txn(ctx context.Context, mops []history.Mop) (history.Reply, error) {
	sent := c.withOwnKeys(mops)
	r, err := c.Call(ctx, "txn", "", history.MopsValue(sent))
	if err != nil {
		return history.Reply{}, err
	}
	done, err := steps(r.Raw)
	same := func(a, b history.Mop) bool {
		return a.F == b.F && a.Key == b.Key && (a.F == history.MopRead || a.Value == b.Value)
	}
	if err != nil || !slices.EqualFunc(done, sent, same) {
		return history.Reply{}, c.mistake(NotUnderstood("txn", "expected the transaction's steps with the results of its reads, found %s", excerpt(r.Raw)))
	}
	for i := range done {
		done[i].Key = mops[i].Key
	}
	return history.Reply{Value: done, Node: r.Node}, nil
}

// steps parses the steps of a transaction with their results.
func steps(b json.RawMessage) ([]history.Mop, error) {
	var all [][]json.RawMessage
	if err := json.Unmarshal(b, &all); err != nil {
		return nil, err
	}
	mops := make([]history.Mop, len(all))
	for i, step := range all {
		if len(step) != 3 {
			return nil, errors.New("expected steps with three elements")
		}
		if err := errors.Join(json.Unmarshal(step[0], &mops[i].F), json.Unmarshal(step[1], &mops[i].Key)); err != nil {
			return nil, err
		}
		mops[i].Value = Decode(step[2])
	}
	return mops, nil
}
