// Package register implements a workload of registers with reads, writes and compare-and-sets. Each
// value is written to a key only once. So a read shows which write it saw, and checking the history
// is fast.
package register

import (
	"context"
	"fmt"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/consistency"
	"github.com/faultline-dev/faultline/checker/health/diverged"
	"github.com/faultline-dev/faultline/checker/linear"
	"github.com/faultline-dev/faultline/checker/model"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// The kinds of operation.
const (
	Read  = "read"
	Write = "write"
	CAS   = "cas"
)

// Store is the interface that clients must implement. Values are int64. A read of a missing key
// returns nil.
type Store interface {
	Read(ctx context.Context, key string) (history.Reply, error)
	Write(ctx context.Context, key string, value any) (history.Reply, error)
}

// Swapper is a Store with compare-and-sets. A Store without CAS is tested only with reads and
// writes.
type Swapper interface {
	Store
	// CAS sets the register to next if its current value is prev. Otherwise it returns an error
	// marked with history.Definite. If the system returns the current value in the same atomic
	// step, Reply.Observed contains this value.
	CAS(ctx context.Context, key string, prev, next any) (history.Reply, error)
}

// Workload returns the definition of this workload.
func Workload() workloads.Workload {
	return workloads.Workload{
		Name: "register",
		Doc:  "reads, writes and compare-and-sets of registers; checks that each register is linearizable",
		Options: []options.Option{
			{Name: "ops-per-key", Kind: options.Int, Advanced: true, Default: "0", Min: "0", Vary: []string{"5", "500"}, Doc: "number of operations on a key before a new key replaces it; 0 for no limit"},
			{Name: "read", Kind: options.Int, Advanced: true, Default: "2", Min: "1", Vary: []string{"1", "10"}, Doc: "relative frequency of reads"},
			{Name: "write", Kind: options.Int, Advanced: true, Default: "1", Min: "1", Vary: []string{"1", "10"}, Doc: "relative frequency of writes"},
			{Name: "cas", Kind: options.Int, Advanced: true, Default: "1", Min: "0", Vary: []string{"0", "10"}, Doc: "relative frequency of compare-and-sets"},
			{
				Name: "own-keys", Kind: options.Bool, Advanced: true, Default: "false",
				Doc: "each client that writes also uses a key of its own, where no other write hides a loss; " +
					"the levels from sequential to monotonic-reads always do so",
				Hunt: []string{"true"},
			},
			workloads.LevelOption(), workloads.MoveOption(),
		},
		New:  build,
		Data: consistency.Register,
		Check: func(_ checker.Promise, b checker.Budget) []checker.Checker {
			exact := linear.New(linear.Options{Model: model.CASRegister(), Engine: b.Engine, Timeout: b.Time, Memory: b.Memory})
			return []checker.Checker{consistency.WithOverwrittenLosses(exact), diverged.New()}
		},
		Measure: func(b checker.Budget) []checker.Checker {
			return []checker.Checker{consistency.New(consistency.Options{Timeout: b.Time, Memory: b.Memory})}
		},

		Replayable: true,
	}
}

func build(p workloads.Params) (*workloads.Instance, error) {
	if _, ok := p.Opened.(Store); !ok {
		return nil, fmt.Errorf("the workload register needs a client with Read and Write, and CAS if the system has it; %T lacks at least one of them", p.Opened)
	}
	weights := [3]int{p.Options.Int("read"), p.Options.Int("write"), p.Options.Int("cas")}
	if _, ok := p.Opened.(Swapper); !ok {
		weights[2] = 0
	}
	limit := p.Options.Int("ops-per-key")
	// Reserve one read-only worker per node. It keeps testing an isolated node while the other
	// workers are blocked in writes.
	readers := 0
	if p.Concurrency >= 2*len(p.Nodes) {
		readers = len(p.Nodes)
	}
	move := p.Options.String("move")
	if readers == 0 && (move == workloads.MoveOnError || move == workloads.MoveOnRequest) {
		return nil, fmt.Errorf("--opt move=%s needs a client that stays at each node; use --concurrency 2n or more", move)
	}
	if p.Options.Bool("own-keys") {
		p.Level.Scope = checker.PerClient // only for WithOwnKeys
	}
	sometimes := []string{Read, Write}
	if weights[2] > 0 {
		sometimes = append(sometimes, CAS)
	}
	shared := generator.Keys(p.Keys, func(int) generator.Generator {
		g := generator.Generator(&key{weights: weights, readers: readers, next: 1})
		if limit > 0 {
			g = generator.Limit(limit, g)
		}
		return g
	})
	write := func(n int64) history.Event { return history.Event{F: Write, Value: n} }
	ops := workloads.WithOwnKeys(p.Level, shared, readers, Read, write)
	if move == workloads.MoveOnRequest {
		ops = rereading{g: ops, first: p.Concurrency - len(p.Nodes), due: make([]reread, len(p.Nodes))}
	}
	return &workloads.Instance{
		Main:      ops,
		Final:     finalReads,
		ReadBack:  workloads.ReadKey(Read),
		Move:      move,
		Perform:   perform,
		Pure:      func(op history.Event) bool { return op.F == Read },
		Online:    online(),
		Model:     "cas-register",
		Sometimes: sometimes,
	}, nil
}

// online returns a function that checks the registers during the run.
func online() func(history.Event) error {
	stream := linear.NewStream(0)
	return func(op history.Event) error {
		if a := stream.Add(op); a != nil {
			return fmt.Errorf("%s on %s", a.Name, a.Key)
		}
		return nil
	}
}

// finalReads reads every register at every node until all return the same value.
func finalReads(keys []string) generator.Generator {
	reads := make([]history.Event, len(keys))
	for i, k := range keys {
		reads[i] = history.Event{F: Read, Key: k}
	}
	return workloads.Agreeing(reads)
}

// key generates the operations on one register.
type key struct {
	weights [3]int // read, write, cas
	readers int    // number of workers that only read
	next    int64  // the next value to write
	last    any    // the newest value that was certainly written, or nil
}

func (k *key) Next(c generator.Context) (generator.Step, generator.Generator) {
	step := generator.Step{Kind: generator.Do, At: c.Now}
	op := &step.Op
	switch n := c.Rand.IntN(k.weights[0] + k.weights[1] + k.weights[2]); {
	case n < k.weights[0] || c.Worker < k.readers || c.Probing:
		op.F = Read
		return step, k
	case n < k.weights[0]+k.weights[1] || k.last == nil:
		op.F, op.Value = Write, k.next
	default:
		op.F, op.Value = CAS, []any{k.last, k.next}
	}
	return step, &key{k.weights, k.readers, k.next + 1, k.last}
}

// Update implements generator.Generator. It remembers a value that the register probably has, so
// that a compare-and-set can succeed.
func (k *key) Update(_ generator.Context, e history.Event) generator.Generator {
	last := e.Value
	switch {
	case e.Type == history.Fail && e.Observed != nil:
		last = e.Observed.Value
	case e.Type != history.OK || e.Value == nil:
		return k
	case e.F == CAS:
		pair, ok := e.Value.([]any)
		if !ok || len(pair) != 2 {
			return k
		}
		last = pair[1]
	}
	if n, ok := last.(int64); ok && k.last == n {
		return k
	}
	return &key{k.weights, k.readers, k.next, last}
}

func perform(ctx context.Context, client any, op history.Event) (history.Reply, error) {
	store, ok := client.(Store)
	if !ok {
		return history.Reply{}, history.Definite(fmt.Errorf("register: the client %T does not support registers", client))
	}
	switch op.F {
	case Read:
		return store.Read(ctx, op.Key)
	case Write:
		ctx = workloads.Stall(ctx) // pause:clients may delay the operation here
		r, err := store.Write(ctx, op.Key, op.Value)
		r.Value = op.Value
		return r, err
	case CAS:
		pair, ok := op.Value.([]any)
		if !ok || len(pair) != 2 {
			return history.Reply{}, history.Definite(fmt.Errorf("register: a cas takes [old, new], not %v", op.Value))
		}
		swapper, ok := client.(Swapper)
		if !ok {
			return history.Reply{}, history.Definite(fmt.Errorf("register: the client %T has no compare-and-set", client))
		}
		r, err := swapper.CAS(ctx, op.Key, pair[0], pair[1])
		r.Value = op.Value
		return r, err
	}
	return history.Reply{}, history.Definite(fmt.Errorf("register: unknown operation %q", op.F))
}
