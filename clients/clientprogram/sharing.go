package clientprogram

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"strconv"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/history"
)

// This file lets the programs of several workloads share a cluster. Each workload has its own programs, since the
// first line of a program names one workload.

// keysEach is the distance between the key numbers of two workloads. It leaves room for the keys of the preflight,
// and the numbers of all workloads fit into 31 bits.
const keysEach = 100_000_000

// numberedKey matches the usual name of a key, after any prefix of the run.
var numberedKey = regexp.MustCompile(`^(.*k)(0|[1-9]\d{0,7})$`)

// Sharing returns a driver whose programs get keys that those of no other workload get. It knows what d has learned.
func (d *Driver) Sharing() *Driver {
	d.mu.Lock()
	defer d.mu.Unlock()
	return &Driver{system: d.system, settings: d.settings, shares: true, found: d.found, own: d.own, network: d.network, image: d.image}
}

// ownKey returns a key as the driver's programs get it. A key that consists of a k and a number keeps this form, since
// a program may parse it. Registers keep their keys.
func (d *Driver) ownKey(key string) string {
	workload := d.settings.Workload
	position := slices.IndexFunc(workloads(), func(n needs) bool { return n.workload == workload })
	if !d.shares || position == 0 || key == "" {
		return key
	}
	parts := numberedKey.FindStringSubmatch(key)
	if parts == nil {
		return key + "-" + workload
	}
	number, _ := strconv.Atoi(parts[2]) // it has at most eight digits
	return parts[1] + strconv.Itoa(position*keysEach+number)
}

// withOwnKeys returns the steps of a transaction as the client's program gets them.
func (c *Client) withOwnKeys(mops []history.Mop) []history.Mop {
	if c.seat == nil {
		return mops
	}
	own := slices.Clone(mops)
	for i := range own {
		own[i].Key = c.seat.pool.driver.ownKey(own[i].Key)
	}
	return own
}

// Join adds the pool to the target of faults. others is nil, or the result of Join for the pool of another workload
// with the same number of workers. A fault affects one program in each pool, and all of these have the same number, so
// that one record of the fault is true for each workload. The pool with locks chooses that number, since its victim
// must hold a lock.
func (p *Pool) Join(others cluster.Programs) cluster.Programs {
	all, _ := others.(together)
	all = append(slices.Clone(all), p)
	if i := slices.IndexFunc(all, (*Pool).locks); i > 0 {
		all[0], all[i] = all[i], all[0]
	}
	return all
}

// together implements cluster.Programs. The first pool chooses the victims.
type together []*Pool

// Strike implements cluster.Programs.
func (all together) Strike(id string, kind cluster.Strike) {
	first := all[0].strikes.add(id, kind, nil)
	for _, p := range all[1:] {
		p.strikes.add(id, kind, first)
	}
}

// Struck implements cluster.Programs. A fault has taken effect once it has done so in every pool. After Spare, it
// remains in effect until it has ended in every pool.
func (all together) Struck(ctx context.Context, id string) (client int, inEffect bool, err error) {
	client, inEffect, err = all[0].Struck(ctx, id)
	spared := all[0].strikes.isSpared(id)
	for _, p := range all[1:] {
		_, affected, failed := p.Struck(ctx, id)
		err = errors.Join(err, failed)
		if spared {
			inEffect = inEffect || affected
		} else {
			inEffect = inEffect && affected
		}
	}
	return client, inEffect, err
}

// Spare implements cluster.Programs.
func (all together) Spare(ctx context.Context, id string) (err error) {
	for _, p := range all {
		err = errors.Join(err, p.Spare(ctx, id))
	}
	return err
}
