package render

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// A Tally has the limits of any number of runs in a bounded size.
type Tally []Counted

// Counted is a statement, and how often runs have made it. Without a text, it stands for the others of its kind.
type Counted struct {
	Statement

	Count int `json:"count"`
}

// textsKept is the number of texts that a Tally keeps of each kind. Further ones mostly differ only in their figures.
const textsKept = 3

// TallyOf returns the tally of one run. It leaves out what the run has not exercised, since another run may do that.
// Whoever sums up the runs says what none of them has exercised.
func TallyOf(run Statements) (t Tally) {
	for _, s := range run.Limits() {
		if s.Kind != Untested {
			t = t.With(Tally{{s, 1}})
		}
	}
	return t
}

// With returns the sum of two tallies.
func (t Tally) With(other Tally) Tally {
	t = slices.Clone(t)
	for _, c := range other {
		same := func(x Counted) bool { return x.Kind == c.Kind && x.Text == c.Text && slices.Equal(x.Of, c.Of) }
		alike := slices.DeleteFunc(slices.Clone(t), func(x Counted) bool { return x.Kind != c.Kind })
		if len(alike) >= textsKept && !slices.ContainsFunc(alike, same) {
			c.Statement = Statement{Kind: c.Kind, Rank: Limit}
		}
		if i := slices.IndexFunc(t, same); i >= 0 {
			t[i].Count += c.Count
		} else if c.Kind.position() >= 0 { // a file with invented kinds would have no bound
			t = append(t, c)
		}
	}
	return t
}

// Statements returns each limit with the number of its runs.
func (t Tally) Statements() (all Statements) {
	for _, c := range t {
		if c.Text != "" {
			all = append(all, Statements{c.Statement}.About(phrase.Plural(c.Count, "run"))...)
			continue
		}
		const others = "The runs had %s of this kind (%s), whose texts were not kept."
		c.Text = fmt.Sprintf(others, phrase.Plural(c.Count, "more limit"), strings.ToLower(string(c.Kind)))
		all = append(all, c.Statement)
	}
	return all
}
