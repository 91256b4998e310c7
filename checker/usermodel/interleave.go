package usermodel

import (
	"iter"
	"runtime"
	"sync"
)

// A waiter is how a search waits.
type waiter interface {
	// await lets the program answer some questions, and returns the answer to the first one. Without questions, it only
	// lets other searches go on.
	await(missing []question) step
	// aside calls a function that may take long, and lets other searches go on meanwhile.
	aside(work func())
}

// aside makes the oracle the waiter of a search that has its own goroutine.
func (*oracle) aside(work func()) { work() }

// A coroutine is the waiter of a search that shares its goroutine.
type coroutine struct {
	request

	o     *oracle
	asked chan<- struct{}
	yield func(struct{}) bool
}

func (c *coroutine) await(missing []question) step {
	c.questions = missing
	c.o.submit(&c.request)
	select {
	case c.asked <- struct{}{}:
	default: // an earlier signal is still unread
	}
	c.yield(struct{}{})
	return c.first()
}

func (c *coroutine) aside(work func()) {
	go func() {
		work()
		c.done <- &c.request
	}()
	c.yield(struct{}{})
}

// interleave calls search for each of the keys, for `atOnce` of them at a time.
//
// A search mostly takes a few steps, and then waits for the program again. As goroutines, the searches would spend more
// time on waking each other than on these steps, and would take the program's processor. So they are coroutines of a few
// goroutines.
func (o *oracle) interleave(keys []*key, atOnce int, search func(*key, waiter)) {
	queue := make(chan *key, len(keys))
	for _, k := range keys {
		queue <- k
	}
	close(queue)
	work := func(w waiter) {
		for k := range queue {
			search(k, w)
		}
	}
	asked := make(chan struct{}, 1)
	var serving, searching sync.WaitGroup
	serving.Go(func() {
		for range asked {
			o.serveAll()
		}
	})
	workers := min(atOnce, max(1, runtime.GOMAXPROCS(0)-1)) // one processor is for the program
	for worker := range workers {
		share := (atOnce + worker) / workers
		searching.Go(func() { o.takeTurns(share, asked, work) })
	}
	searching.Wait()
	close(asked)
	serving.Wait()
}

// takeTurns runs some coroutines of a function until all have ended. They signal on `asked` when they wait for the program.
func (o *oracle) takeTurns(count int, asked chan<- struct{}, work func(waiter)) {
	ready := make(chan *request, count) // has room for all, so that the program never waits for a search
	for range count {
		c := &coroutine{request: request{done: ready}, o: o, asked: asked}
		c.resume, _ = iter.Pull(func(yield func(struct{}) bool) { // it runs to its end, so nothing is left to stop
			c.yield = yield
			work(c)
		})
		ready <- &c.request
	}
	for count > 0 {
		r := <-ready
		if _, waits := r.resume(); !waits {
			count--
		}
	}
}
