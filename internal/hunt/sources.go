package hunt

import (
	"context"
	"errors"
	"fmt"

	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/hunt/crash"
	"github.com/faultline-dev/faultline/internal/hunt/crash/crashrun"
	"github.com/faultline-dev/faultline/internal/hunt/random"
	"github.com/faultline-dev/faultline/internal/hunt/requests"
	"github.com/faultline-dev/faultline/internal/hunt/search"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// search lets all searches that can work here take turns.
func (h *hunt) search(ctx context.Context) (err error) {
	if h.own != nil {
		return h.searchOperations(ctx)
	}
	noRounds, noCrashes := h.skipsRounds(), h.skipsCrashes()
	runs := &random.Search{Core: h.core, Tests: h.tests, Known: h.runs}
	defer func() { err = errors.Join(err, runs.Close(ctx)) }()
	sources, err := h.firstSources(ctx, runs)
	err = errors.Join(err, h.core.Omit(random.MemberChanges, h.skipsMembers()), h.core.Omit(random.LeaderFaults, h.skipsLeader()))
	if err := errors.Join(err, h.core.Omit(random.InRounds, noRounds), h.core.Omit(crash.Name, noCrashes)); err != nil {
		return err
	}
	if noRounds == "" {
		sources = append(sources, runs.InRounds(h.options.Stage == StageRounds))
	}
	crashes := crash.New(h.core, h.tests, h.runs, h.crashes)
	crashes.Alone = h.options.Stage == StageCrashes
	if noCrashes == "" {
		sources = append(sources, crashes)
	}
	if err := h.core.TakeTurns(ctx, sources...); err != nil {
		return err
	}
	if noRounds == "" && h.runs.Rounds().Runs == 0 && ctx.Err() == nil {
		err = h.core.Omit(random.InRounds, runs.WhyNoTimeForRounds())
	}
	if noCrashes == "" {
		err = errors.Join(err, h.endCrashes(crashes))
	}
	return err
}

// firstSources returns the source with the faults that a valid verdict needs, unless --stage leaves it out.
func (h *hunt) firstSources(ctx context.Context, runs *random.Search) ([]search.Source, error) {
	switch h.options.Stage {
	case StageCrashes:
		return nil, nil
	case StageRounds:
		return nil, runs.Offer()
	case StageRequests:
		runs = nil
	default:
		if err := runs.Offer(); err != nil {
			return nil, err
		}
	}
	p, err := h.programSource(ctx, runs)
	switch {
	case p != nil:
		return []search.Source{p}, err
	case err != nil || runs == nil:
		return nil, err
	}
	return []search.Source{runs}, runs.RequireMainFaults()
}

// programSource returns nil unless the requests of a client program can be tried one by one. runs may be nil.
func (h *hunt) programSource(ctx context.Context, runs *random.Search) (*programTurns, error) {
	if h.record.Test.Client == "" {
		return nil, nil //nolint:nilnil // see above
	}
	j, why, err := h.programJob(ctx)
	if err != nil {
		return nil, err
	}
	if why != "" {
		h.core.Say("not trying the program's requests one by one: %s", why)
		return nil, h.core.Omit(requests.Name, why)
	}
	if runs != nil {
		runs.Violates = func(o findings.Occurrence, r rundir.Results) []string {
			h.core.Lock()
			defer h.core.Unlock()
			return requests.RowsOfRun(o, r, h.record.Rows())
		}
	}
	p := &programTurns{hunt: h, job: j, random: runs, searched: h.program != nil && h.program.Ended}
	p.stopped, p.stop = context.WithCancel(context.WithoutCancel(ctx))
	return p, h.core.Omit(requests.Name, "")
}

// endCrashes records why the search of crash states has ended early, or has not begun.
func (h *hunt) endCrashes(crashes *crash.Search) error {
	ended, alone := crashes.Ended(), crashes.Alone
	switch {
	case ended == nil && h.crashes.Summary("") == nil:
		return h.core.Omit(crash.Name, crashes.WhyNone())
	case ended == nil:
		return nil
	case alone && errors.Is(ended, crashrun.ErrNoFolders):
		return badinput.Errorf("--stage %s: %w", StageCrashes, ended)
	case alone && h.crashes.Sum().Tried == 0:
		return fmt.Errorf("cannot try the crash states of %s: %w", h.record.Subject(), ended)
	}
	return h.core.Omit(crash.Name, search.OneLine(ended.Error()))
}

// skipsRounds returns why the hunt has no runs with rounds, or "".
func (h *hunt) skipsRounds() string {
	why := h.tests.WhyNoRounds()
	if why == "" && h.tests.NamesFaults() {
		why = "--nemesis names the faults"
	}
	why = h.skips(StageRounds, why)
	if why == "" && h.options.Stage == "" && h.options.limits().For < random.ShortHunt {
		return "they need --for 2m or more"
	}
	return why
}

// skipsMembers returns why the hunt cannot change the members of a cluster, or "".
func (h *hunt) skipsMembers() string {
	if h.options.Stage != "" || h.tests.Base().Client != "" {
		return ""
	}
	return h.tests.WhyNoMembers()
}

// skipsLeader returns why the hunt cannot aim its faults at a leader, or "".
func (h *hunt) skipsLeader() string {
	if h.options.Stage == StageCrashes || h.tests.Base().Client != "" {
		return ""
	}
	return h.tests.WhyNoLeader()
}

// skipsCrashes returns why the hunt tries no crash states, or "".
func (h *hunt) skipsCrashes() string { return h.skips(StageCrashes, h.tests.WhyNoRecordings()) }

// skips returns why the hunt leaves out a search of the servers, or "". impossible says why it cannot work here.
func (h *hunt) skips(stage, impossible string) string {
	switch chosen := h.options.Stage; {
	case chosen != "" && chosen != stage:
		return "--stage " + chosen + " leaves them out"
	case impossible != "", chosen == stage:
		return impossible
	case h.tests.NamesFaults():
		return "--nemesis names the faults"
	case h.tests.Base().Client != "":
		return "they test the server rather than the client program"
	}
	return ""
}
