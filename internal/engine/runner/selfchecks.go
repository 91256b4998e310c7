package runner

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/internal/base/assertions"
	"github.com/faultline-dev/faultline/internal/engine/judge"
	"github.com/faultline-dev/faultline/rundir"
)

// This file uses the checks that servers have built in: digests of their data, and assertions.

// digestMismatch is the name of an anomaly.
const digestMismatch = "digest-mismatch"

const (
	// digestTimeout limits the comparison of all digests.
	digestTimeout = 15 * time.Second
	// maxAssertions limits the assertions that count as paths.
	maxAssertions = 200
)

// compareDigests records an anomaly if the nodes' own digests of their data differ. The late nodes have not recovered.
func (r *run) compareDigests(ctx context.Context, late []cluster.Node) {
	if len(late) == 0 { // a node that does not serve may have been evicted, so only the check of recovery judges it
		r.compareCopies(ctx)
	}
	nodes := cluster.Serving(r.Cluster)
	if r.System.CompareDigests == nil || len(nodes) < 2 || ctx.Err() != nil {
		return
	}
	var targets []clients.Target
	var names []string
	for _, n := range nodes {
		t := r.target(n)
		t.Timeout = statusTimeout
		targets, names = append(targets, t), append(names, n.Name)
	}
	limited, cancel := r.Runtime.WithTimeout(ctx, digestTimeout)
	defer cancel()
	difference, err := r.System.CompareDigests(limited, targets)
	if difference != "" {
		r.recordForAll(faults.Violation(digestMismatch, namedIn(difference, names), difference))
	} else if err != nil && ctx.Err() == nil {
		r.Warn("not all digests of the nodes were compared: " + clients.Without(r.secrets, err.Error()))
	}
}

// namedIn returns the nodes that a text names, or all if it names none.
func namedIn(text string, nodes []string) []string {
	named := slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return !strings.Contains(text, node) })
	if len(named) == 0 {
		return nodes
	}
	return named
}

// collectAssertions stores the failed assertions of a node as one of its logs, and counts the
// others. If they cannot be read, that log is incomplete, and so the run cannot be valid.
func (r *run) collectAssertions(ctx context.Context, node string) {
	source, ok := r.Cluster.(assertions.Source)
	if !ok || !r.reached {
		return
	}
	reports, err := source.Assertions(ctx, node)
	var failures strings.Builder
	for _, a := range reports {
		if a.Failed() {
			fmt.Fprintf(&failures, "%s%q (%s at %q, line %d) %s\n",
				judge.FailedAssertionPrefix, a.Message, a.Display, a.Location.File, a.Location.Line, a.Details)
		} else if a.Held() || a.MustHit {
			r.countAssertion(a)
		}
	}
	key := node + "/" + judge.AssertionsLog
	if failures.Len() > 0 {
		text := strings.NewReader(clients.Without(r.secrets, failures.String()))
		r.Record.LogBytes[key] = r.copyLog(node, judge.AssertionsLog, io.NopCloser(text))
	}
	if err != nil {
		r.Warn(fmt.Sprintf("cannot read the assertions of %s: %v", node, err))
		r.Record.LogBytes[key] = -1
	}
}

// countAssertion counts an assertion that has not failed as a path.
func (r *run) countAssertion(a assertions.Report) {
	name := clients.Without(r.secrets, a.Message)
	all := r.Record.Assertions
	i := slices.IndexFunc(all, func(p rundir.PathCount) bool { return p.Name == name })
	if i < 0 {
		if i = len(all); i == maxAssertions {
			return
		}
		all = append(all, rundir.PathCount{Name: name, Never: fmt.Sprintf("no node reported %q", name)})
	}
	if a.Held() {
		all[i].Count++
	}
	r.Record.Assertions = all
}
