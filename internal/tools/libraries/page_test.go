package main

import (
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/engine/search/requests"
)

func TestPageListsMistakesButNoLimits(t *testing.T) {
	l := &library{Name: "mine"}
	l.hunt.Program = &requests.Report{Points: requests.Count{Tried: 3, Of: 4}, Guarantees: []requests.Guarantee{
		{Name: "a", Answer: requests.Mistake, Proof: &requests.Proof{Point: "DEL is held"}},
		{Name: "b", Answer: requests.Limit, Proof: &requests.Proof{Point: "A is paused"}},
		{Name: "c", Answer: requests.Unclear, Proof: &requests.Proof{Point: "A is paused once"}},
		{Name: "d", Answer: requests.Yes, Detail: requests.Partly},
	}}
	got := string(page([]*library{l, l, {Name: "without scenarios"}}))
	for text, times := range map[string]int{"| a | b |": 1, "| mine | **mistake** | limit | unclear | so far | 3 of 4 |": 2, "DEL is held": 2, "paused": 0} {
		if strings.Count(got, text) != times {
			t.Errorf("want %q %d times in\n%s", text, times, got)
		}
	}
}
