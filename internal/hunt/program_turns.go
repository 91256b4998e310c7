package hunt

import (
	"context"
	"errors"
	"time"

	"github.com/faultline-dev/faultline/internal/hunt/random"
	"github.com/faultline-dev/faultline/internal/hunt/requests"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/internal/hunt/search/policy"
	"github.com/faultline-dev/faultline/internal/run/job"
)

// Without Options.For, the hunt of a client program is short. It tries all single faults, and second faults
// for briefDeeper. Random runs begin until briefHunt. After a bug it leaves out both.
const (
	briefDeeper = 10 * time.Second
	briefHunt   = 35 * time.Second
	// briefRunsMax lets the runs with a verdict outnumber two without.
	briefRunsMax = 5
)

// programTurns is the source for a client program. The search of its requests is the first turn, since it keeps one
// cluster. Once that mostly waits, one random run at a time may go on beside it.
type programTurns struct {
	*hunt

	job    job.Job
	random *random.Search
	// stop ends the runs of a brief hunt that has found a bug.
	stop    context.CancelFunc
	stopped context.Context //nolint:containedctx // it only passes stop on to the runs

	// The core's lock protects these.
	searches, searched bool
	begun, running     int // runs
}

// Rows implements search.Source.
func (p *programTurns) Rows() []policy.Row {
	if !p.searches && !p.searched {
		return []policy.Row{{Search: requests.Name, Needed: true, Share: 1, Load: 1}}
	}
	if p.program != nil && p.program.NoHits {
		return nil
	}
	if p.random == nil || p.searches && p.running > 0 || p.brief && !p.briefHuntGoesOn() {
		return nil
	}
	if p.job.Environment().Adopted && (p.searches || p.running > 0) { // there is only one cluster
		return nil
	}
	return p.random.Rows()
}

// briefHuntGoesOn allows at least one run, since only there programs work for long on a fresh cluster. It adds some
// if the first ones get no verdict.
func (p *programTurns) briefHuntGoesOn() bool {
	makesUp := p.running == 0 && p.begun < briefRunsMax && p.runs.MostlyUnknown()
	return p.record.Bugs() == 0 && (p.begun == 0 || p.searched && (p.core.Elapsed() < briefHunt || makesUp))
}

// Begin implements search.Source.
func (p *programTurns) Begin(t *search.Turn) (func(context.Context) error, error) {
	if t.Search == requests.Name {
		p.searches = true
		return func(ctx context.Context) error { return p.searchRequests(ctx, t) }, nil
	}
	run, err := p.random.Begin(t)
	if run == nil {
		return nil, err
	}
	p.begun++
	p.running++
	return func(ctx context.Context) error {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(p.stopped, cancel)()
		err := run(ctx)
		p.core.Lock()
		defer p.core.Unlock()
		p.running--
		return err
	}, nil
}

// searchRequests tries each fault at each request.
func (p *programTurns) searchRequests(ctx context.Context, t *search.Turn) error {
	o := requests.Options{Until: p.core.For, SecondFaults: p.core.For / 2, Parallel: p.core.Parallel}
	if p.brief {
		o.SecondFaults, o.Brief = briefDeeper, true
	}
	if p.core.Parallel == 0 {
		o.Waits = t.Ready
	}
	p.core.Say("trying each fault at each request of the %s in %s", p.job.Test().Workload, p.job.Test().Client)
	report, err := requests.Search(ctx, p.core, p.job, o)
	p.core.Lock()
	defer p.core.Unlock()
	p.searches, p.searched = false, true
	if p.brief && p.record.Bugs() > 0 {
		p.stop()
	}
	if report == nil {
		return err
	}
	p.learnReports(report, nil)
	return errors.Join(err, p.core.Journal.Append(requests.Entry{Program: report}))
}
