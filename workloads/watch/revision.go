package watch

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/watches/revisions"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/revision"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// Store is the interface for clients of a store with revisions.
//
// A client has one stream, which all its watchers share. The stream begins with the first call of
// Watch. It stays at the client's node, even if that node has no leader, and never reconnects: after
// an error of Watch, Unwatch, RequestProgress or Receive, the workload closes the client.
type Store interface {
	// Request performs one request.
	Request(ctx context.Context, r revision.Request) (revision.Result, error)
	// Requests performs a transaction, and returns one result for each request. No two requests
	// change the same key. A Range at the current revision sees the changes before it.
	Requests(ctx context.Context, rs []revision.Request) ([]revision.Result, error)
	// Compact discards the revisions below rev at all nodes, and is linearizable. If rev is not above
	// the last compaction's, it may return revision.ErrCompacted. The workload calls it only with the
	// option compact.
	Compact(ctx context.Context, rev int64) error

	// Watch sends the request for a new watcher. Like Unwatch and RequestProgress, it need not wait
	// for the response, which Receive returns.
	Watch(ctx context.Context, w revision.Watcher) error
	// Unwatch sends the request to cancel a watcher, which may have been canceled already.
	Unwatch(ctx context.Context, id int64) error
	// RequestProgress asks for at most one Progress response with the ID revision.All.
	RequestProgress(ctx context.Context) error
	// Receive returns the next responses of the stream, in order. If there is none, it waits up to
	// `wait`, and then returns none and no error. Between its calls, the client should not read from
	// the stream, so that the node notices a slow reader.
	Receive(ctx context.Context, wait time.Duration) ([]revision.Response, error)
}

// Burster is a Store whose client can make the store's log grow quickly. While a node is cut off, the
// workload uses this to leave it so far behind that it needs a snapshot.
type Burster interface {
	// Burst deletes a key n times at once. The key does not exist, so no revision is taken.
	Burst(ctx context.Context, key string, n int) error
}

// What the option "without" can leave out.
const (
	deletes      = "deletes"
	transactions = "transactions"
	oldReads     = "old-reads"
	mixed        = "mixed-transactions"
	pages        = "pages"
	past         = "past"
	future       = "future"
	previous     = "previous"
	progress     = "progress"
	stalls       = "stalls"
)

func features() []string {
	return []string{deletes, transactions, oldReads, mixed, pages, past, future, previous, progress, stalls}
}

func revisionKind() kind {
	return kind{
		name: "revisions", needs: "watch.Store", fits: implements[Store], build: buildRevisions,
		options: []options.Option{
			{
				Name: "without", Kind: options.String, Default: "none", Vary: features(),
				Doc: "stores with revisions: comma-separated kinds of operation to leave out: " + strings.Join(features(), ", "),
			},
			{
				Name: "compact", Kind: options.Bool, Default: "false", Vary: []string{"true"},
				Doc: "stores with revisions: clients compact the store often, which discards the old revisions of all its keys",
			},
			{
				Name: "watchers", Kind: options.Int, Advanced: true, Default: "200", Min: "0", Max: "1000", Vary: []string{"0", "20"},
				Doc: "stores with revisions: number of watchers that now and then share one stream",
			},
			{
				Name: "lull", Kind: options.Duration, Advanced: true, Default: "0s", Min: "0s", Max: "10s", Vary: []string{"300ms", "1s"}, Rare: true,
				Doc: "stores with revisions: time without writes after every few of them, in which maintenance and faults meet an idle store",
			},
			{
				Name: "burst", Kind: options.Int, Advanced: true, Default: "6000", Min: "0", Max: "100000", Vary: []string{"0", "6000"},
				Doc: "stores with revisions: number of empty deletes, not limited by --rate, that make a cut-off node need a snapshot",
			},
		},
		check: func(checker.Promise, checker.Budget) []checker.Checker { return []checker.Checker{revisions.New()} },
	}
}

// minKeys is the number of keys that ranges and transactions need.
const minKeys = 4

func buildRevisions(p workloads.Params) (*workloads.Instance, error) {
	t := &traffic{
		keys: min(max(p.Keys, minKeys), revisions.MaxKeys), without: map[string]bool{},
		compacts: p.Options.Bool("compact"), crowd: p.Options.Int("watchers"), lull: p.Options.Duration("lull"),
	}
	if implements[Burster](p.Opened) {
		t.bursts.size = p.Options.Int("burst")
	}
	for name := range strings.SplitSeq(p.Options.String("without"), ",") {
		if name = strings.TrimSpace(name); name != "" && name != "none" && !slices.Contains(features(), name) {
			return nil, fmt.Errorf("option without: %w", options.Unknown("kind of operation", name, features()))
		}
		t.without[name] = true
	}
	return &workloads.Instance{
		Main: t, Final: func([]string) generator.Generator { return &ending{traffic: t} }, Perform: performRevisions,
		Behind:    time.Duration(t.bursts.size) * time.Second / burstRate,
		Sometimes: []string{revisions.Write, revisions.Range, revisions.Receive},
		Pure: func(op history.Event) bool {
			return !slices.Contains([]string{revisions.Write, revisions.Mark, revisions.Compact}, op.F)
		},
	}, nil
}
