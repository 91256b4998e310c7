package custom

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/faultline-dev/faultline/checker/usermodel/declared"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/generator"
)

const (
	// laterOps is how many operations a further start of the program draws. They last for some seconds at any rate.
	laterOps = 20_000
	// drawTimeout limits that start and its answers.
	drawTimeout = time.Minute
	// unknownPerKey is the number of unknown outcomes after which a key is replaced. Each can double the search's work.
	unknownPerKey = 6
	// At the beginning, one client performs soloOps operations alone, for at most soloTime. An anomaly among them
	// shows that the model does not fit the store.
	soloOps  = 60
	soloTime = time.Second
)

// A deck has the operations of a run, in the order in which the program draws them.
type deck struct {
	program declared.Program

	mu      sync.Mutex
	batch   declared.Batch
	drawing bool
	err     error
}

// at returns an operation, or false if it has not been drawn yet. It draws ahead in the background, since a program
// can take a second to start.
func (d *deck) at(i int) (declared.Op, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	drawn := len(d.batch.Ops)
	if runsLow := i >= max(drawn/2, drawn-laterOps/2); runsLow && !d.drawing && d.err == nil && d.program.Start != nil {
		d.drawing = true
		go d.draw(d.batch)
	}
	if i >= drawn {
		return declared.Op{}, false
	}
	return d.batch.Ops[i], true
}

func (d *deck) draw(batch declared.Batch) {
	ctx, cancel := context.WithTimeout(context.Background(), drawTimeout)
	defer cancel()
	process, err := d.program.Start(ctx)
	if err == nil {
		batch.Ops = slices.Clip(batch.Ops) // other runs share the first operations
		batch, err = batch.More(ctx, process, laterOps)
		_ = process.Close() // it has given all its answers
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.batch, d.err, d.drawing = batch, err, false
}

// failure returns why the program could not draw further operations, or nil.
func (d *deck) failure() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.err
}

// A Source has the operations of a user.
type Source struct {
	// Draw returns the operation with a number, or false if it is not ready yet. key is "" unless ByKey is set.
	Draw func(c generator.Context, number int, key string) (history.Event, bool)
	// ByKey is set if operations on different keys never affect each other. IsSearched is set if a sequential model
	// judges them.
	ByKey, IsSearched bool
}

// Main returns the generator of a run's main phase.
func (s Source) Main(p workloads.Params) generator.Generator {
	all := share{Source: &s, end: math.MaxInt, tolerates: math.MaxInt}
	if !s.ByKey {
		return &solo{rest: all, worker: nobody}
	}
	if s.IsSearched {
		all.tolerates = unknownPerKey
	}
	perKey := p.Options.Int("ops-per-key")
	return &solo{worker: nobody, rest: generator.Keys(p.Keys, func(key int) generator.Generator {
		own := all
		own.key, own.next, own.end = generator.KeyName(key), key*perKey, (key+1)*perKey
		return own
	})}
}

func (d *deck) source() Source {
	return Source{
		ByKey: d.program.ByKey, IsSearched: d.program.Check == declared.ByModel,
		Draw: func(_ generator.Context, number int, key string) (history.Event, bool) {
			op, drawn := d.at(number)
			return history.Event{F: op.F, Key: cmp.Or(key, generator.KeyName(0)), Value: op.Argument}, drawn
		},
	}
}

// A share generates the operations of one key.
type share struct {
	*Source

	key       string
	next, end int
	tolerates int // further unknown outcomes
}

// Next implements generator.Generator.
func (s share) Next(c generator.Context) (generator.Step, generator.Generator) {
	if s.next == s.end || s.tolerates <= 0 {
		return generator.Step{Kind: generator.Done}, s
	}
	op, drawn := s.Draw(c, s.next, s.key)
	if !drawn {
		return generator.Step{Kind: generator.Wait}, s
	}
	s.next++
	return generator.Step{Kind: generator.Do, Op: op, At: c.Now}, s
}

// Update implements generator.Generator.
func (s share) Update(_ generator.Context, e history.Event) generator.Generator {
	if e.Type == history.Info {
		s.tolerates--
	}
	return s
}

const nobody = -1

// solo lets one worker perform the first operations. Until one of them succeeds, another worker takes over after each
// failure, since a node may refuse all clients.
type solo struct {
	rest            generator.Generator
	worker          int
	refused         int // the latest worker that has had to give up, plus one
	done, succeeded int
}

func (s *solo) isOver(c generator.Context) bool { return s.done >= soloOps || c.Now >= soloTime }

// Next implements generator.Generator.
func (s *solo) Next(c generator.Context) (generator.Step, generator.Generator) {
	switch {
	case s.isOver(c):
		return s.rest.Next(c)
	case s.worker != c.Worker && (s.worker != nobody || s.refused == c.Worker+1 && c.Workers > 1):
		return generator.Step{Kind: generator.Wait, At: soloTime, Early: true}, s
	}
	step, rest := s.rest.Next(c)
	next := *s
	if next.rest = rest; step.Kind == generator.Do {
		next.worker = c.Worker
	}
	return step, &next
}

// Update implements generator.Generator.
func (s *solo) Update(c generator.Context, e history.Event) generator.Generator {
	next := *s
	next.rest = s.rest.Update(c, e)
	switch {
	case e.Type == history.Invoke:
	case e.Type == history.OK:
		next.done, next.succeeded = s.done+1, s.succeeded+1
	case s.succeeded == 0:
		next.worker, next.refused = nobody, c.Worker+1
	default:
		next.done++
	}
	return &next
}
