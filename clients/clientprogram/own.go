package clientprogram

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/appdata"
	"github.com/faultline-dev/faultline/internal/base/lists"
)

// This file has what concerns programs that declare their own operations.

const (
	// ownMax limits their number, since the search tries all pairs.
	ownMax  = 32
	nameMax = 80
)

// declaresOwn reports whether the program's operations are its own, and belong to no other workload.
func (g greeting) declaresOwn() bool { return g.Observers != nil }

// checkOwn returns an error if a program's own operations cannot be tested.
func (g greeting) checkOwn() error {
	for i, f := range g.Operations {
		switch {
		case f == "" || len(f) > nameMax || strings.ContainsFunc(f, func(r rune) bool { return !unicode.IsPrint(r) }):
			return fmt.Errorf("the client program lists the operation %.100q; expected 1 to %d printable characters",
				f, nameMax)
		case slices.Contains(g.Operations[:i], f):
			return fmt.Errorf("the client program lists the operation %s twice", f)
		case f == appdata.Setup && g.Setup || f == appdata.Invariant && g.Invariant:
			return fmt.Errorf("the client program has both an operation named %s and %q: true; rename the operation",
				f, f)
		}
	}
	for _, f := range slices.Concat(g.Observers, g.Retried, g.Ordered, g.AtLeastOnce) {
		if !slices.Contains(g.Operations, f) {
			return fmt.Errorf(`the client program lists %.80q in "observers", "retried", "ordered" or "at_least_once", `+
				`but not in "operations"`, f)
		}
	}
	switch {
	case len(lists.Lacking(g.Observers, g.Final)) > 0:
		return errors.New(`the client program lists a name in "final" that is not in "observers"`)
	case len(g.Operations) > ownMax:
		return fmt.Errorf("the client program lists %d operations; expected at most %d", len(g.Operations), ownMax)
	case len(g.Observers) == 0 && !g.Invariant:
		return errors.New("the client program has no observer; " +
			"add an operation that returns the state, or an invariant")
	}
	return nil
}

// forOwn implements Client.For, if the program or the workload is that of a program's own operations.
func (c *Client) forOwn(workload string) (any, error) {
	switch {
	case workload != appdata.Workload:
		return nil, fmt.Errorf("the client program declares its own operations, so it cannot run the workload %s; "+
			"use faultline hunt without --workload", workload)
	case !c.declaresOwn() && !c.unlearned:
		return nil, fmt.Errorf(`the workload %s needs a client program whose first answer has "observers"`, workload)
	}
	return c, nil
}

// Declaration returns what the program has said about its own operations. Learn must have run.
func (d *Driver) Declaration() appdata.Declaration {
	d.mu.Lock()
	defer d.mu.Unlock()
	g := d.found
	return appdata.Declaration{
		Operations: g.Operations, Observers: g.Observers, Retried: g.Retried, Ordered: g.Ordered,
		HasSetup: g.Setup, HasInvariant: g.Invariant, Cancels: g.Cancels,
		Final: g.Final, AtLeastOnce: g.AtLeastOnce, Recovery: g.Recovery, Clock: g.Clock, IgnoredData: g.IgnoredData,
	}
}

// CallOwn performs one of a program's own operations. After an error the program must be replaced: it has ended, has
// not answered in time, or has broken the protocol.
func (c *Client) CallOwn(ctx context.Context, call appdata.Call) (appdata.Answer, error) {
	l, ok := c.Caller.(*lease)
	if !ok {
		return appdata.Answer{}, errors.New("the client is no program of a pool")
	}
	s := l.launch.session
	s.mu.Lock()
	defer s.mu.Unlock()
	s.id++
	q := question{ID: s.id, F: call.F, Key: call.Key, Value: call.Value, Fixture: call.Fixture, Trace: s.tracer.begin()}
	defer s.tracer.end()
	line, err := json.Marshal(q)
	if err != nil {
		return appdata.Answer{}, err
	}
	if err := s.pipe.Send(ctx, append(line, '\n')); err != nil {
		return appdata.Answer{}, err
	}
	if line, err = s.pipe.Receive(ctx); err != nil {
		return appdata.Answer{}, err
	}
	a, err := parseAnswer(line, s.id)
	if err != nil {
		return appdata.Answer{}, &ProgramError{Err: err, Fatal: true}
	}
	return appdata.Answer{Type: a.Type, Error: a.Error, Value: a.Value}, nil
}

// store is an entry of hello.Stores.
type store struct {
	Address string `json:"address"`
	URL     string `json:"url"`
}

// stores returns where a program finds each store of the system, given the ports of the first node.
func (d *Driver) stores(ports map[string]string, access clients.Access) map[string]store {
	all := map[string]store{}
	for _, s := range d.system.Drivers.Stores {
		all[s.Name] = store{Address: ports[s.Port], URL: s.URL(ports[s.Port], access)}
	}
	return all
}

// unreachable matches the errors of the usual runtimes for an address that cannot be reached or resolved.
var unreachable = regexp.MustCompile(`(?i)connection refused|ECONNREFUSED|unreachable|ENETUNREACH|` +
	`EAI_AGAIN|ENOTFOUND|` +
	`name resolution|name or service not known|no such host|UnknownHost|could not translate host|resolve host`)

// WithNetworkHint returns the error of a program. If the program has failed to reach an address from its private
// network, the error also explains that network.
func (d *Driver) WithNetworkHint(err error) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err == nil || d.network != privateNetwork || !unreachable.MatchString(err.Error()) {
		return err
	}
	return fmt.Errorf("%w\nThe program runs in a private network, "+
		"in which it reaches only the addresses in its first line. "+
		"If it also needs others, add --opt client-network=host", err)
}
