// Package faultline is the import path under which the released examples use the helper for Go. It only refers to
// clients/helpers/go/faultline, which has the code and its documentation, and which is the file to copy.
package faultline

import (
	"context"
	"io"

	helper "github.com/faultline-dev/faultline/clients/helpers/go/faultline"
)

// ErrRefused marks the error of an operation that had no effect.
var ErrRefused = helper.ErrRefused

// The kinds of clients, and the values that they receive and return.
//
//nolint:revive // the helper documents each type
type (
	Anomaly         = helper.Anomaly
	Bank            = helper.Bank
	Cache           = helper.Cache
	CacheAside      = helper.CacheAside
	Client          = helper.Client
	Cluster         = helper.Cluster
	Counter         = helper.Counter
	Election        = helper.Election
	JSON            = helper.JSON
	Lock            = helper.Lock
	Op              = helper.Op
	Operation       = helper.Operation
	Operations      = helper.Operations
	Queue           = helper.Queue
	Random          = helper.Random
	Register        = helper.Register
	Request         = helper.Request
	Set             = helper.Set
	Step            = helper.Step
	Store           = helper.Store
	Transactions    = helper.Transactions
	UniqueIDs       = helper.UniqueIDs
	Workload[S any] = helper.Workload[S]
)

// Serve performs faultline's operations until it closes standard input.
func Serve(client Client, others ...Client) { helper.Serve(client, others...) }

// ServeOn is Serve on other streams.
func ServeOn(ctx context.Context, from io.Reader, to io.Writer, client Client, others ...Client) error {
	return helper.ServeOn(ctx, from, to, client, others...)
}
