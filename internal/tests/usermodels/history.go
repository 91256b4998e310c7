package usermodels

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

// The timing resembles a replicated store on a local network.
const (
	medianDuration = float64(time.Millisecond)
	durationSpread = 0.25 // of the logarithm, so most durations are within a factor of 1.5 of the median
	slowShare      = 0.02 // these operations wait for a disk or a garbage collection
	meanSlowDelay  = float64(4 * time.Millisecond)
	meanPause      = float64(100 * time.Microsecond)
	timeout        = int64(20 * time.Millisecond) // a client waits this long before it gives up
)

// lookBack is the number of earlier operations from which a wrong result is made. It keeps stale results recent.
const lookBack = 200

// client is a simulated caller. Its events alternate between a call and the moment when the call takes effect.
type client struct {
	id        int
	nextEvent int64
	calling   bool
	index     int // of the current call in the history
	last      porcupine.Operation
}

// History simulates clients of the subject's service, and returns their operations in the order of the calls.
// Times are in nanoseconds. Wrong changes nothing but one output. History panics if it cannot produce the shape.
func (s Subject) History(shape Shape) []porcupine.Operation {
	if shape.Clients < 1 {
		panic(fmt.Sprintf("usermodels: Clients is %d; set it to 1 or more", shape.Clients))
	}
	if shape.Unknown > 0 && s.UnknownOutput == nil {
		panic(fmt.Sprintf("usermodels: the model %s has no unknown output; set Unknown to 0", s.Name))
	}
	r := rand.New(rand.NewPCG(shape.Seed, 0))
	history, timedOut := s.simulate(r, shape)
	var end int64
	for _, op := range history {
		end = max(end, op.Return+1)
	}
	for _, index := range timedOut {
		history[index].Output = s.UnknownOutput
		history[index].Return = end
	}
	if shape.Wrong {
		s.corruptOne(r, history, end)
	}
	return history
}

// simulate runs the clients. It returns their operations, and the indexes of the operations that timed out.
func (s Subject) simulate(r *rand.Rand, shape Shape) (history []porcupine.Operation, timedOut []int) {
	history = make([]porcupine.Operation, 0, shape.Operations)
	apply, arrived := s.service(shape), 0
	clients := make([]*client, shape.Clients)
	for id := range clients {
		clients[id] = &client{id: id, nextEvent: pause(r)}
	}
	for len(clients) > 0 {
		c := slices.MinFunc(clients, func(a, b *client) int { return cmp.Compare(a.nextEvent, b.nextEvent) })
		switch {
		case c.calling && shape.timesOut(arrived):
			arrived++
			op := history[c.index]
			if r.IntN(2) == 0 {
				apply(op.Input)
			}
			// The call stays open, so the client continues under a new ID.
			*c = client{id: shape.Clients + len(timedOut), nextEvent: op.Return + timeout, index: c.index}
			timedOut = append(timedOut, c.index)
		case c.calling:
			arrived++
			op := &history[c.index]
			op.Output = apply(op.Input)
			*c = client{id: c.id, nextEvent: op.Return + pause(r), last: *op}
		case len(history) < shape.Operations:
			took := duration(r)
			input := s.request(r, len(history)+1, c.last)
			op := porcupine.Operation{ClientId: c.id, Input: input, Call: c.nextEvent, Return: c.nextEvent + took}
			*c = client{id: c.id, nextEvent: op.Call + r.Int64N(took), calling: true, index: len(history)}
			history = append(history, op)
		default:
			clients = slices.DeleteFunc(clients, func(other *client) bool { return other == c })
		}
	}
	return history, timedOut
}

func duration(r *rand.Rand) int64 {
	took := medianDuration * math.Exp(durationSpread*r.NormFloat64())
	if r.Float64() < slowShare {
		took += meanSlowDelay * r.ExpFloat64()
	}
	return int64(took)
}

func pause(r *rand.Rand) int64 {
	return 1 + int64(meanPause*r.ExpFloat64())
}

// corruptOne gives a wrong output to the first suitable operation after a random position.
// Operations that return at end have timed out, and keep their output.
func (s Subject) corruptOne(r *rand.Rand, history []porcupine.Operation, end int64) {
	first := len(history) * 30 / 100
	count := len(history)*95/100 - first
	offset := int(r.Float64() * float64(count))
	for attempt := range count {
		index := first + (offset+attempt)%count
		op := history[index]
		if op.Return == end {
			continue
		}
		var earlier []porcupine.Operation
		for _, other := range slices.Backward(history[max(0, index-lookBack):index]) {
			if other.Return < op.Call {
				earlier = append(earlier, other)
			}
		}
		if output := s.corrupt(op, earlier); output != nil {
			history[index].Output = output
			return
		}
	}
	panic(fmt.Sprintf("usermodels: none of %d operations of %s can get a wrong result; raise Operations", len(history), s.Name))
}

// staleOutput returns the output of the newest read that a later write made stale, or nil if earlier has no such read.
// That output is wrong for any read after earlier, provided that the state never returns to an old value.
func staleOutput(earlier []porcupine.Operation, isRead, isWrite func(porcupine.Operation) bool) any {
	write := slices.IndexFunc(earlier, isWrite)
	if write < 0 {
		return nil
	}
	for _, op := range earlier[write:] {
		if isRead(op) && op.Return < earlier[write].Call {
			return op.Output
		}
	}
	return nil
}
