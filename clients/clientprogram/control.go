package clientprogram

import (
	"context"
	"errors"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/gateway"
)

// OnStart gives prepare the gateway of each program before it starts. Call it before the first start.
func (p *Pool) OnStart(prepare func(worker int, g *gateway.Gateway)) { p.prepare = prepare }

// Load begins to start the program of a worker, and does not wait. Unless the program may connect, it gets its
// first line only with Start or Open.
func (p *Pool) Load(worker int, t clients.Target, mayConnect bool) {
	if _, l := p.load(worker, t); mayConnect {
		l.admit()
	}
}

// Pause stops the program of a worker. The caller must call resume if it is not nil, even after an error.
func (p *Pool) Pause(ctx context.Context, worker int) (resume func() error, err error) {
	p.mu.Lock()
	s := p.seats[worker]
	p.mu.Unlock()
	if s == nil || s.running.Load() == nil {
		return nil, errors.New("the client program has not started")
	}
	program := s.running.Load()
	return program.Resume, program.Pause(ctx)
}

// Cancel lets the caller of a worker's present operation give up. The program still answers that operation.
func (p *Pool) Cancel(ctx context.Context, worker int) error {
	p.mu.Lock()
	s := p.seats[worker]
	p.mu.Unlock()
	if s == nil || s.running.Load() == nil || !p.driver.Declaration().Cancels {
		return errors.New(`only a running client program that declares "cancels" can give up an operation`)
	}
	return s.running.Load().Send(ctx, []byte(`{"cancel":true}`+"\n"))
}

// Kill ends the program of a worker, if it has one. Its next session starts a new one.
func (p *Pool) Kill(worker int) error {
	p.mu.Lock()
	s := p.seats[worker]
	if s == nil || s.launch == nil {
		p.mu.Unlock()
		return nil
	}
	l := s.launch
	p.mu.Unlock()
	l.admit()
	<-l.done // a start has a time limit
	defer s.vacate(l)
	if l.program == nil {
		return nil
	}
	return l.program.Close()
}
