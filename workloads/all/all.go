// Package all lists the workloads.
package all

import (
	"github.com/faultline-dev/faultline/workloads"
	"github.com/faultline-dev/faultline/workloads/api"
	"github.com/faultline-dev/faultline/workloads/appends"
	"github.com/faultline-dev/faultline/workloads/bank"
	"github.com/faultline-dev/faultline/workloads/batch"
	"github.com/faultline-dev/faultline/workloads/cache"
	"github.com/faultline-dev/faultline/workloads/cacheaside"
	"github.com/faultline-dev/faultline/workloads/counter"
	"github.com/faultline-dev/faultline/workloads/custom"
	"github.com/faultline-dev/faultline/workloads/durability"
	"github.com/faultline-dev/faultline/workloads/election"
	"github.com/faultline-dev/faultline/workloads/lock"
	"github.com/faultline-dev/faultline/workloads/log"
	"github.com/faultline-dev/faultline/workloads/longfork"
	"github.com/faultline-dev/faultline/workloads/queue"
	"github.com/faultline-dev/faultline/workloads/register"
	"github.com/faultline-dev/faultline/workloads/rmw"
	"github.com/faultline-dev/faultline/workloads/session"
	"github.com/faultline-dev/faultline/workloads/set"
	"github.com/faultline-dev/faultline/workloads/uniqueids"
	"github.com/faultline-dev/faultline/workloads/watch"
	"github.com/faultline-dev/faultline/workloads/writeskew"
)

// All returns all workloads.
func All() []workloads.Workload {
	return []workloads.Workload{
		register.Workload(),
		lock.Workload(),
		session.Workload(),
		election.Workload(),
		cache.Workload(),
		cacheaside.Workload(),
		set.Workload(),
		counter.Workload(),
		batch.Workload(),
		queue.Workload(),
		log.Workload(),
		appends.Workload(),
		rmw.Workload(),
		bank.Workload(),
		longfork.Workload(),
		writeskew.Workload(),
		durability.Workload(),
		watch.Workload(),
		api.Workload(),
		uniqueids.Workload(),
		custom.Workload(),
	}
}
