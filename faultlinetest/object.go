package faultlinetest

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"testing"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/faultlinetest/internal/objects"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/workloads"
)

// An Object is code of yours that must be linearizable, with its model. C is the type of its clients. I and O are the
// types of an operation's input and output, as the model gets them. The first four fields are required.
type Object[C, I, O any] struct {
	// Connect returns a client for the node at an address. Most clients are shared by several goroutines, and are kept
	// after errors. Each of the others has one goroutine, and is replaced after an unknown outcome. Faultline calls the
	// method Close of a client that has one.
	Connect func(ctx context.Context, address string) (C, error)
	// Next draws an operation. Faultline calls it from one goroutine at a time, and may discard the result.
	Next func(d Draw) I
	// Do performs an operation once, and returns when ctx is done at the latest. After an error, the outcome is unknown:
	// the operation may take effect at any later time, or never. Some contexts end early, as when a caller gives up.
	Do    func(client C, ctx context.Context, input I) (O, error)
	Model porcupine.Model

	// NoEffect reports whether an error of Do proves that the operation has had no effect, and never will.
	NoEffect func(err error) bool
	// Reads reports whether an operation never changes the state. If it fails, the model does not get it. Such operations
	// also read each key at each node when the faults are over.
	Reads func(input I) bool
	// Returns gives the output that an operation has in a state of the model. The model gets that output if the outcome
	// is unknown. Without Returns, it gets the output that Do has returned together with the error.
	Returns func(state any, input I) O

	// Unshared says that a client must not be used by several goroutines at once, or after an unknown outcome.
	Unshared bool

	// Port is where a container's server listens. It is needed unless the container exposes exactly one TCP port.
	Port int
	// Test has further settings, such as Nemesis, Time and Rate.
	Test faultline.Test
}

// A Draw has what [Object.Next] needs. The seed of the test determines its random numbers.
type Draw struct {
	*rand.Rand

	// Client is the number of the goroutine that will perform the operation, from 0.
	Client int

	own *objects.Draw
}

// Key returns the name of the thing that the operation should work on. No earlier run has used it. Faultline keeps a few
// keys in use at a time, and replaces each after some operations, which keeps the search short. So give the model a
// Partition by that key.
func (d Draw) Key() string { return d.own.Key() }

// Unique returns a positive number that no other operation of the run has. If each write has its own value, a stale read
// cannot look like a right one.
func (d Draw) Unique() int { return d.own.Unique() }

// Parts returns the object as a system, a workload and the settings of a test, for a [faultline.Lab] of your own. They
// serve one run.
func (o Object[C, I, O]) Parts() (clients.System, workloads.Workload, faultline.Test, error) {
	if o.Connect == nil || o.Next == nil || o.Do == nil {
		return clients.System{}, workloads.Workload{}, o.Test, errors.New("an Object needs Connect, Next, Do and Model")
	}
	plain := &objects.Object{
		Name: objects.NameOf[C](), Model: o.Model, NoEffect: o.NoEffect, Port: o.Port, Unshared: o.Unshared, NoOutput: *new(O),
		Connect: func(ctx context.Context, address string) (any, error) { return o.Connect(ctx, address) },
		Next:    func(d *objects.Draw) any { return o.Next(Draw{Rand: d.Rand, Client: d.Client, own: d}) },
		Do: func(ctx context.Context, client, input any) (any, error) {
			return o.Do(as[C](client), ctx, as[I](input))
		},
	}
	if o.Reads != nil {
		plain.Reads = func(input any) bool { return o.Reads(as[I](input)) }
	}
	if o.Returns != nil {
		plain.Returns = func(state, input any) any { return o.Returns(state, as[I](input)) }
	}
	system, workload, err := plain.Parts()
	return system, workload, withDefaults(o.Test, plain.IsPartitioned()), err
}

// Faultline cannot tell which of an object's operations could show a bug, and a client at a node that is cut off mostly
// waits for one that cannot. So an object gets more clients than a built-in workload. Without keys, so many clients would
// make the search too long.
const partitionedClients = "30"

func withDefaults(test faultline.Test, isPartitioned bool) faultline.Test {
	if test.Plan == "" {
		test.Time = cmp.Or(test.Time, nemesis.TourTime)
	}
	if isPartitioned {
		test.Concurrency = cmp.Or(test.Concurrency, partitionedClients)
	}
	return test
}

// as gives a value its type back. If that is an interface, the value may be nil.
func as[T any](value any) T {
	typed, _ := value.(T)
	return typed
}

// Test runs clients of an object under random faults, checks their history with the object's model, and reports like the
// function [Check]. Connect gets the elements of c.Addrs.
func (c Cluster) Test[C, I, O any](tb testing.TB, o Object[C, I, O]) faultline.Run {
	tb.Helper()
	system, workload, test, err := o.Parts()
	if err != nil {
		tb.Fatalf("faultlinetest: %v", err)
	}
	return c.Check(tb, system, workload, test)
}
