// Package objects turns a faultlinetest.Object into a system and a workload for the ordinary runner.
package objects

import (
	"cmp"
	"context"
	"errors"
	"io"
	"reflect"
	"regexp"
	"sync/atomic"

	"github.com/anishathalye/porcupine"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/custom"
)

// Object has the fields of a faultlinetest.Object, without their types. NoEffect, Reads and Returns may be nil.
type Object struct {
	Name     string
	Connect  func(ctx context.Context, address string) (any, error)
	Next     func(*Draw) any
	Do       func(ctx context.Context, client, input any) (any, error)
	Model    porcupine.Model
	NoEffect func(error) bool
	Reads    func(input any) bool
	Returns  func(state, input any) any
	Port     int
	Unshared bool
	// NoOutput is the zero value of the outputs.
	NoOutput any

	workers int
	// probe is a read of a key that nothing writes. usualError is what a healthy node answers to it, if that is an error.
	probe      any
	usualError atomic.Pointer[string]

	inputs  inputs
	callers callers
	journal journal
}

// NameOf returns what reports call an object whose clients have the type C, such as "redis.Client".
func NameOf[C any]() string {
	t := reflect.TypeFor[C]()
	if t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return cmp.Or(typeName.FindString(t.String()), "object")
}

// typeName matches the package and the name of a type, without its type arguments.
var typeName = regexp.MustCompile(`^\w+\.\w+`)

const port = "client"

// Parts returns the system and the workload for one run.
func (o *Object) Parts() (clients.System, workloads.Workload, error) {
	system := clients.System{
		Name: o.Name, Ports: []cluster.Port{{Name: port, Number: o.Port}},
		Methods: func() any { return session{} }, Open: o.open, Ready: o.ready,
	}
	// The runner would warn of keys with its own prefix, which the object's keys do not have.
	system.Admin.Clean = func(context.Context, clients.Target, string) error { return nil }
	workload := custom.Workload()
	workload.New, workload.Tours = o.instance, true
	if o.Model.Init == nil || o.Model.Step == nil && o.Model.StepContext == nil {
		return system, workload, errors.New("the Model of an Object needs the functions Init and Step")
	}
	o.inputs.prepare(o.Next)
	return system, workload, nil
}

// IsPartitioned reports whether the operations are spread over keys that the model checks apart. Call Parts first.
func (o *Object) IsPartitioned() bool {
	return o.inputs.haveKeys && (o.Model.Partition != nil || o.Model.PartitionEvent != nil)
}

// A session is a client of the user.
type session struct{ client any }

// Close implements clients.Client.
func (s session) Close() error {
	switch closer := s.client.(type) {
	case io.Closer:
		return closer.Close()
	case interface{ Close() }:
		closer.Close()
	}
	return nil
}

func (o *Object) open(ctx context.Context, t clients.Target) (clients.Client, error) {
	client, err := o.Connect(ctx, t.Node.Ports[port])
	if err != nil {
		return nil, history.Definite(err)
	}
	return session{client}, nil
}

// ready connects to a node, and reads there if it can. Any other operation would change the state behind the model's back.
func (o *Object) ready(ctx context.Context, t clients.Target) error {
	client, err := o.Connect(ctx, t.Node.Ports[port])
	if err != nil {
		return err
	}
	defer session{client}.Close() //nolint:errcheck // it has answered
	if o.Reads == nil {
		return nil
	}
	_, err = o.Do(ctx, client, o.probe)
	if err == nil || ctx.Err() != nil || isConnectionError(err) {
		return err
	}
	// The error may be the answer for a missing key. The run shows that, and tells the user.
	text := err.Error()
	if o.callers.succeeded.Load() == 0 {
		o.usualError.Store(&text)
	}
	if usual := o.usualError.Load(); usual != nil && *usual == text {
		return nil
	}
	return err
}
