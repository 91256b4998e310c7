package api_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/checkers/api"
	"github.com/faultline-dev/faultline/internal/facts/evidence"
)

type result = map[string]any

// op returns both events of an operation that has succeeded.
func op(f, node string, r any) []history.Event {
	return []history.Event{{F: f, Node: node}, {Type: history.OK, F: f, Node: node, Value: r}}
}

func found(findings ...api.Finding) []history.Event {
	return op(api.Sequence, "n1", result{api.Findings: api.Encode(findings)})
}

func fault(name string) []history.Event {
	start := evidence.Event{ID: name, Phase: evidence.Start}
	return []history.Event{{Process: history.Nemesis, Type: history.Info, F: name, Value: start.Value()}}
}

var (
	compared  = op(api.Sequence, "n2", result{api.Requests: int64(9), api.Nodes: "n1 n2"})
	alone     = op(api.Sequence, "n2", result{api.Requests: int64(9), api.Nodes: "n1"})
	rechecked = op(api.Recheck, "n1", result{api.Spaces: int64(4), api.Steps: []any{"snapshot"}})
	described = op(api.Describe, "n1", api.Encode(api.Description{Steps: []string{"snapshot"}}))
	lost      = found(api.Finding{Anomaly: api.Changed, Aspect: api.WholeSpace})
)

func check(t *testing.T, parts ...[]history.Event) checker.Result {
	t.Helper()
	events := slices.Concat(parts...)
	for i := range events {
		events[i].Time = time.Duration(i)
	}
	h, err := history.Of(events...)
	if err != nil {
		t.Fatal(err)
	}
	return api.New().Check(t.Context(), h)
}

func TestVerdicts(t *testing.T) {
	stepless := op(api.Recheck, "n1", result{api.Spaces: int64(4)})
	for want, parts := range map[string][][]history.Event{
		"valid":                        {compared, rechecked, described, fault("kill"), lost},
		"invalid: changed-state":       {compared, rechecked, described, fault("stop"), lost, fault("kill")},
		"unknown: no request":          {rechecked, described},
		"unknown: the state of n1":     {alone, rechecked, described},
		"unknown: the final":           {compared, rechecked},
		`unknown: the step "snapshot"`: {compared, stepless, described},
		"unknown: the result of event": {compared, op(api.Sequence, "n1", result{api.Findings: "text"})},
	} {
		if got := check(t, parts...).String(); !strings.HasPrefix(got, want) {
			t.Errorf("got %s; want %s", got, want)
		}
	}
}

func TestAFrequentCauseHidesNoOther(t *testing.T) {
	finding := func(aspect string, minimal bool, names ...string) api.Finding {
		return api.Finding{Anomaly: api.Mismatch, Aspect: aspect, Minimal: minimal, Names: names, Commands: names}
	}
	frequent := slices.Repeat([]api.Finding{finding("count", false, "A", "READ", "B")}, 200)
	r := check(t, found(frequent...), found(
		finding("count", true, "A", "B", "READ"), finding("count", true, "A", "READ"),
		finding("count", true, "A", "CLAIM"), finding("owner", false, "A", "READ"),
	))
	var got []string
	for _, a := range r.Anomalies {
		got = append(got, a.Form+" = "+strings.Join(a.Commands, " "))
	}
	slices.Sort(got)
	want := []string{"CLAIM: count = A CLAIM", "READ: count = A READ", "owner = A READ"}
	if !slices.Equal(got, want) || r.Totals[api.Mismatch].Count != 204 {
		t.Errorf("got %q and %v; want %q and 204", got, r.Totals, want)
	}
}
