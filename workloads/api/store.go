// Package api implements a workload that needs no model of a system's requests. It draws them from
// the whole data API, and demands that replicas have the same whole state, that restarts and
// maintenance change nothing, and that each request gets exactly one reply.
package api

import "github.com/faultline-dev/faultline/internal/facts/dataapi"

// Store is the interface that clients must implement.
type Store = dataapi.Store
