package verdict

import (
	"cmp"
	"fmt"

	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// In a suite, the Why of a Documented case says how it has failed. Without one, it has failed in a known way.
const (
	AsDocumented = "failed as documented"
	AsExpected   = "failed as expected"
)

// suiteHeadline returns a text such as "etcd 3.6.16: 1 of 6 cases failed; 4 passed and 1 had no verdict".
func (l Ledger) suiteHeadline() string {
	if len(l.Cases) == 0 {
		return l.Subject + ": this shard has no cases"
	}
	verbs := map[Outcome]string{
		Passed: "passed", Violated: "failed", Undecided: "had no verdict", Pending: "remained untested",
		Documented: "failed in a known way",
	}
	counts := map[string]int{}
	for _, c := range l.Cases {
		if c.Outcome == Documented {
			counts[cmp.Or(c.Why, verbs[Documented])]++
		} else {
			counts[verbs[c.Outcome]]++
		}
	}
	first := verbs[Passed]
	if counts[verbs[Violated]] > 0 {
		first = verbs[Violated]
	}
	text := fmt.Sprintf("%s: %d of %s %s", l.Subject, counts[first], phrase.Plural(len(l.Cases), "case"), first)
	var others []string
	for _, verb := range []string{verbs[Passed], AsExpected, AsDocumented, verbs[Documented], verbs[Undecided], verbs[Pending]} {
		if verb != first && counts[verb] > 0 {
			others = append(others, fmt.Sprintf("%d %s", counts[verb], verb))
		}
	}
	if len(others) > 0 {
		text += "; " + phrase.List(others)
	}
	return text
}
