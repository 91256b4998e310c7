package txns

import (
	"math/rand/v2"
	"slices"

	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

// RandomOptions returns the options of the workloads that New creates.
func RandomOptions() []options.Option {
	return []options.Option{
		Level(),
		{Name: "min-length", Kind: options.Int, Advanced: true, Default: "1", Min: "1", Max: "100", Vary: []string{"2", "4"}, Doc: "minimum number of reads and writes in a transaction"},
		{Name: "max-length", Kind: options.Int, Default: "4", Min: "1", Max: "100", Vary: []string{"1", "10"}, Doc: "maximum number of reads and writes in a transaction"},
		{Name: "writes-per-key", Kind: options.Int, Advanced: true, Default: "256", Min: "1", Max: "100000", Vary: []string{"1", "256"}, Doc: "number of writes to a key before a new key replaces it"},
		{Name: "read-only", Kind: options.Int, Advanced: true, Default: "0", Min: "0", Max: "99", Vary: []string{"10", "90"}, Doc: "percentage of read-only transactions; in the others, half of the operations are reads"},
		{Name: "hot-pair", Kind: options.Int, Advanced: true, Default: "0", Min: "0", Max: "100", Vary: []string{"10", "100"}, Doc: "percentage of transactions that use only the two most popular keys"},
	}
}

// finalGroup is the number of lists that one final read returns. It is small, because lists can be
// long.
const finalGroup = 5

// New creates a workload of random transactions. If `lists` is true, the transactions append to
// lists. Otherwise they write to registers, and always read a register before they write it.
func New(workload string, p workloads.Params, lists bool) (*workloads.Instance, error) {
	promise, err := Promise(workload, p)
	if err != nil {
		return nil, err
	}
	least := p.Options.Int("min-length")
	g := random{
		lists: lists, least: least, most: max(least, p.Options.Int("max-length")), limit: int64(p.Options.Int("writes-per-key")),
		readOnly: p.Options.Int("read-only"), hot: p.Options.Int("hot-pair"), next: p.Keys,
	}
	for i := range p.Keys {
		g.keys = append(g.keys, key{name: i})
	}
	return WithFinal(&workloads.Instance{
		Promise: promise, Main: g, Perform: Perform(lists), Pure: ReadOnly, Sometimes: []string{F, Read},
	}, finalGroup), nil
}

// random generates random transactions. Each write of a key has a unique value.
type random struct {
	lists         bool
	least, most   int   // minimum and maximum number of reads and writes in a transaction
	limit         int64 // maximum number of writes to a key
	readOnly, hot int   // percentages
	keys          []key // the keys in use; the first one is chosen twice as often as the second one, and so on
	next          int   // number of the next new key
}

type key struct {
	name    int
	written int64 // the value written last
}

// Next implements generator.Generator.
func (g random) Next(c generator.Context) (generator.Step, generator.Generator) {
	if c.Probing {
		return generator.Step{Kind: generator.Do, At: c.Now}, generator.None()
	}
	g.keys = slices.Clone(g.keys)
	reads := c.Rand.IntN(100) < g.readOnly
	among := len(g.keys)
	if c.Rand.IntN(100) < g.hot {
		among = min(among, 2)
	}
	var mops []history.Mop
	for range g.least + c.Rand.IntN(g.most-g.least+1) {
		k := &g.keys[popular(c.Rand, among)]
		m := history.Mop{F: history.MopRead, Key: generator.KeyName(k.name)}
		if reads || c.Rand.IntN(2) == 0 {
			mops = append(mops, m)
			continue
		}
		if k.written++; g.lists {
			m.F = history.MopAppend
		} else {
			mops = append(mops, m)
			m.F = history.MopWrite
		}
		m.Value = k.written
		mops = append(mops, m)
		if k.written == g.limit {
			*k = key{name: g.next}
			g.next++
		}
	}
	return generator.Step{Kind: generator.Do, Op: Op(mops), At: c.Now}, g
}

// popular returns a random number below n. 0 is twice as likely as 1, and so on.
func popular(r *rand.Rand, n int) int {
	i := 0
	for i < n-1 && r.IntN(2) == 0 {
		i++
	}
	return i
}

// Update implements generator.Generator.
func (g random) Update(generator.Context, history.Event) generator.Generator { return g }
