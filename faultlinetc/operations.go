package faultlinetc

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients/appdata"
	helper "github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

// A Call has the arguments of an operation.
type Call struct {
	// Key is the name of what the operation works on, and Value a small unique number.
	Key   string
	Value int64
	// Fixture is what Operations.Setup has returned in this run, as JSON.
	Fixture json.RawMessage
}

// An Operation is performed by an instance of your code. It may return anything that JSON can express.
type Operation[T any] func(ctx context.Context, instance T, c Call) (any, error)

// Operations are any operations of an application, whose instances have the type T. [Hunt] compares them with what
// they do one after the other.
type Operations[T any] struct {
	// Connect creates an instance. There are three at a time, which must share nothing but the stores. When an
	// instance is killed, it loses its connections, ctx is canceled, and its method Close is called if it has one.
	Connect func(ctx context.Context, servers Servers) (T, error)
	// Setup, if set, creates the data with which each run begins.
	Setup Operation[T]
	// Observers are operations that show the state. They are also called at the end of each run.
	Operations, Observers map[string]Operation[T]
	// Retried names the operations that their caller repeats after an unknown outcome.
	Retried []string
	// Ordered names the operations and observers in whose results the order of a list matters.
	Ordered []string
	// Final names the observers that count only at the end of a run.
	Final []string
	// AtLeastOnce names the operations that run again and again, as the worker of a queue does.
	AtLeastOnce []string
	// IgnoredData names the tables and keys, such as "stats:*", that overlapping operations may leave unlike any
	// serial order.
	IgnoredData []string
	// Recovery, if set, does what your timers do after a fault, such as handing out the jobs of a dead worker.
	Recovery Operation[T]
	// SetClock, if set, gets as its value by how many seconds the instance's own clock must be ahead.
	SetClock Operation[T]
	// Invariant, if set, reports at the end of each run whether the state is right.
	Invariant func(ctx context.Context, instance T, c Call) (bool, error)
	// Options are those of the command's flag --opt, such as "timeout": "30s".
	Options map[string]string
	// Limits are optional, such as For, Known and Only.
	Limits faultline.Hunting
}

func (o Operations[T]) describe() (program, error) {
	if o.Connect == nil || len(o.Operations)+len(o.Observers) == 0 {
		return program{}, errors.New("the Operations need Connect and at least one operation")
	}
	return program{workload: appdata.Workload, options: o.Options, limits: o.Limits, client: o.client}, nil
}

func (o Operations[T]) client(i instance) helper.Client {
	own := new(T)
	named := func(operations map[string]Operation[T]) map[string]helper.Operation {
		all := map[string]helper.Operation{}
		for name, operation := range operations {
			all[name] = calling(i, own, operation)
		}
		return all
	}
	return helper.Operations{
		Connect: connecting(i, o.Connect, own), Operations: named(o.Operations), Observers: named(o.Observers),
		Setup: calling(i, own, o.Setup), Invariant: calling(i, own, o.Invariant),
		Recovery: calling(i, own, o.Recovery), SetClock: calling(i, own, o.SetClock),
		Retried: o.Retried, Ordered: o.Ordered, Final: o.Final, AtLeastOnce: o.AtLeastOnce, IgnoredData: o.IgnoredData,
	}
}

// calling returns an operation as the helper calls it, or nil if it is not set.
func calling[T, R any](
	i instance, own *T, operation func(context.Context, T, Call) (R, error),
) func(context.Context, helper.Request) (R, error) {
	if operation == nil {
		return nil
	}
	return func(call context.Context, r helper.Request) (R, error) {
		ctx, returned := i.outlasting(call)
		defer returned()
		return operation(ctx, *own, Call{Key: r.Key, Value: r.Amount, Fixture: r.Fixture})
	}
}
