package api

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	check "github.com/faultline-dev/faultline/internal/checkers/api"
	"github.com/faultline-dev/faultline/internal/facts/dataapi"
	"github.com/faultline-dev/faultline/workloads"
)

const (
	// A state that is about to change is read again after settlePause, which then doubles, until
	// it was read settleTries times.
	settlePause = 2 * time.Millisecond
	settleTries = 8
	// repliesMax is the number of replies that a finding shows. The last ones matter most.
	repliesMax = 6
)

// An operation is one operation of the history, with its result so far.
type operation struct {
	*run

	store    Store
	api      *dataapi.API
	key      string
	result   map[string]any
	findings []check.Finding
	// shrinkUntil is when shrinking must end, or 0 before it has begun.
	shrinkUntil time.Duration
}

// A trial is a sequence of requests in a space of its own.
type trial struct {
	space    string
	requests []dataapi.Request
	answer   dataapi.Answer
	nodes    []string      // whose copies were compared
	state    dataapi.State // at the leader
	findings []check.Finding
}

// sequence performs the operation check.Sequence.
func (o *operation) sequence(ctx context.Context, seed int64) error {
	t, err := o.try(ctx, o.draw(o.api, seed))
	if errors.Is(err, dataapi.ErrUnsettled) {
		return o.clear(ctx, t) // nothing was compared, so the result is empty
	}
	if err != nil {
		return err
	}
	o.result[check.Requests] = int64(len(t.requests))
	o.result[check.Refused] = o.count(t)
	o.result[check.Nodes] = strings.Join(t.nodes, " ")
	if o.keep(t) {
		return nil
	}
	for _, f := range t.findings {
		o.report(ctx, t, f)
	}
	return o.clear(ctx, t)
}

// inSpaces replaces what the prefix of a run's keys may contain, but the name of a space not.
func inSpaces(r rune) rune {
	if r > unicode.MaxASCII || !unicode.IsLetter(r) && !unicode.IsDigit(r) {
		return '-'
	}
	return r
}

// try sends requests to a new space, and compares its copies. It returns a trial even with an error.
func (o *operation) try(ctx context.Context, requests []dataapi.Request) (*trial, error) {
	number := strconv.FormatInt(o.spaces.Add(1), 10)
	t := &trial{space: strings.Map(inSpaces, o.key) + "-" + number + "-", requests: requests}
	return t, o.gate.pass(ctx, func() (err error) {
		if t.answer, err = o.store.SendRequests(ctx, t.space, requests); err != nil {
			return err
		}
		v, err := o.confirmed(ctx, t.space, nil)
		t.nodes, t.state, t.findings = v.nodes, v.leader, v.findings
		if t.answer.Surplus != 0 {
			t.findings = append(t.findings, miscounted(t.answer))
		}
		return err
	})
}

func (o *operation) clear(ctx context.Context, t *trial) error {
	return o.gate.pass(ctx, func() error { return o.store.ClearSpace(ctx, t.space) })
}

func miscounted(a dataapi.Answer) check.Finding {
	f := check.Finding{Anomaly: check.ReplyCount, Aspect: check.ExtraReply, Surplus: a.Surplus}
	f.Replies = a.Replies[max(0, len(a.Replies)-repliesMax):]
	if a.Surplus < 0 {
		f.Aspect = check.MissingReply
	}
	return f
}

// A view is the result of reading a space at all nodes that have caught up.
type view struct {
	nodes    []string
	leader   dataapi.State
	findings []check.Finding
}

// confirmed is like look, but returns findings only if two views in a row have the same. The
// nodes are not read at the same instant, so something may have expired in between.
func (o *operation) confirmed(ctx context.Context, space string, before *trial) (view, error) {
	var last view
	pause := settlePause
	for range settleTries {
		v, err := o.look(ctx, space, before)
		if err == nil && (v.findings == nil || slices.EqualFunc(v.findings, last.findings, same)) {
			return v, nil
		}
		if err != nil && !errors.Is(err, dataapi.ErrUnsettled) {
			return view{}, err
		}
		if err := workloads.Sleep(ctx, pause); err != nil {
			return view{}, err
		}
		last, pause = v, 2*pause
	}
	return view{}, dataapi.ErrUnsettled
}

// same reports whether two findings show the same values of the same fact.
func same(a, b check.Finding) bool {
	equal := func(x, y *string) bool { return x == y || x != nil && y != nil && *x == *y }
	sameFact := a.Key == b.Key && a.Aspect == b.Aspect && a.Part == b.Part
	return sameFact && equal(a.Want, b.Want) && equal(a.Got, b.Got)
}

var errNoNodes = errors.New("api: no node has caught up")

// look compares the copies of a space with the leader's, or with an earlier trial if there is one.
// It returns one finding for each aspect.
func (o *operation) look(ctx context.Context, space string, before *trial) (v view, err error) {
	if v.nodes, err = o.store.AwaitReplicas(ctx, space); err != nil {
		return view{}, err
	}
	if len(v.nodes) == 0 {
		return view{}, errNoNodes
	}
	for i, node := range v.nodes {
		state, err := o.store.DumpSpace(ctx, node, space)
		if err != nil {
			return view{}, err
		}
		if state = unmasked(state, o.api.Masks); i == 0 {
			v.leader = state
		}
		want, anomaly := v.leader, check.Mismatch
		if before != nil {
			want, anomaly = before.state, check.Changed
		}
		for _, f := range differences(want, state) {
			f.Anomaly, f.Leader, f.Node = anomaly, v.nodes[0], node
			if find(v.findings, f) < 0 {
				v.findings = append(v.findings, f)
			}
		}
	}
	return v, nil
}

// find returns the index of the finding that violates the same rule in the same aspect, or -1.
func find(findings []check.Finding, like check.Finding) int {
	return slices.IndexFunc(findings, func(f check.Finding) bool {
		return f.Anomaly == like.Anomaly && f.Aspect == like.Aspect
	})
}
