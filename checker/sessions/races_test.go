package sessions_test

import (
	"slices"
	"testing"

	"github.com/faultline-dev/faultline/checker/sessions"
	"github.com/faultline-dev/faultline/history"
)

func TestEntriesThatRaceWithTheClose(t *testing.T) {
	racing := shut(100, "a").lasting(20).with(func(s *step) { s.in[sessions.Racing] = []any{"a2", "a3"} })
	for name, c := range map[string]struct {
		want  string
		steps []step // they follow the opening of a, and the creation of a1 at version 5
	}{
		"all were refused":            {"", []step{racing, list(200, "current", 6)}},
		"one came before the close":   {"", []step{racing, list(105, "current", 6, "a1", "a2"), list(200, "current", 7)}},
		"one outlives the close":      {sessions.Outlived, []step{racing, list(110, "", 6), list(200, "current", 7, "a3")}},
		"one outlives a silent close": {sessions.PartialExpiry, []step{racing.as(history.Info), list(200, "", 7, "a3")}},
		"the session had expired":     {"", []step{racing.refused(), list(105, "", 6, "a1", "a2")}},
		"nobody has sent it":          {sessions.PhantomRead, []step{racing, list(105, "", 6, "a1", "a4")}},
	} {
		var got []string
		for _, a := range check(t, append([]step{open(0, "a"), create(10, "a1", 5)}, c.steps...)).Anomalies {
			got = append(got, a.Name)
		}
		got = slices.DeleteFunc(got, func(name string) bool { return name == sessions.EarlyExpiry }) // a refusal at 100 ms is one
		if c.want == "" && len(got) > 0 || c.want != "" && !slices.Contains(got, c.want) {
			t.Errorf("%s: got %v, want %q", name, got, c.want)
		}
	}
}
