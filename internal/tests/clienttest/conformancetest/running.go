package conformancetest

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/tests/clienttest"
	"github.com/faultline-dev/faultline/options"
)

// running tests the questions that faultline asks servers which it has not configured itself.
func (w *fixture) running(t *testing.T) {
	first := w.target(0)
	first.Timeout = time.Minute
	if w.System.Config.Settings != nil {
		w.serverSettings(t, first)
	}
	hasLeader := w.System.Leader.Find != nil && (w.System.Leader.Absent == nil || !w.System.Leader.Absent(w.opts))
	if w.System.Leader.Leads == nil || !hasLeader {
		return
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	// A busy machine can cause an election between two questions.
	if _, err := clienttest.Retry(func() (string, error) { return w.agreedLeader(ctx) }); err != nil {
		t.Error(err)
	}
}

// serverSettings expects that a node reports the values with which it was started.
func (w *fixture) serverSettings(t *testing.T, node clients.Target) {
	t.Helper()
	read, err := w.System.Config.Settings(t.Context(), node)
	if err != nil || len(read) == 0 {
		t.Fatalf("the server's settings are %v: %v", read, err)
	}
	for name, value := range read {
		if given := w.opts[name]; given != "" && value != given && !w.inherits(name) {
			t.Errorf("the server reports %s=%s, but was started with %s", name, value, given)
		}
	}
	for _, o := range w.System.Options {
		if !o.Inherits {
			continue
		}
		if _, err := options.Resolve(w.System.Options, options.Values{o.Name: read[o.Name]}); err != nil || read[o.Name] == "" {
			t.Errorf("the server reports %s=%s: %v", o.Name, read[o.Name], err)
		}
	}
}

// inherits reports whether clients, and not the servers, apply an option that the user has given.
func (w *fixture) inherits(name string) bool {
	return slices.ContainsFunc(w.System.Options, func(o options.Option) bool { return o.Name == name && o.Inherits })
}

// agreedLeader returns the system's leader, or an error if the nodes' own answers contradict it.
func (w *fixture) agreedLeader(ctx context.Context) (string, error) {
	leader, err := w.System.Leader.Find(ctx, w.cluster, cluster.Real(), w.opts)
	if err != nil {
		return "", err
	}
	for i, node := range w.cluster.Nodes() {
		own, err := w.System.Leader.Leads(ctx, w.target(i))
		switch {
		case err != nil:
			return "", err
		case node.Name == leader && len(own.Groups) == 0:
			return "", fmt.Errorf("the leader %s says that it leads nothing", leader)
		case node.Name != leader && slices.Contains(own.Groups, clients.WholeStore):
			return "", fmt.Errorf("%s says that it leads, but the leader is %s", node.Name, leader)
		}
	}
	return leader, nil
}
