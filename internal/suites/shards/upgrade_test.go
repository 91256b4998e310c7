package shards

import (
	"errors"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/suites"
)

func TestAKnownBugStaysKnownInMergedShards(t *testing.T) {
	t.Parallel()
	const head = `{"shard":"1/1","name":"s","cases":[{"name":"a","expect":"valid",`
	for report, lastLine := range map[string]string{
		head + `"state":"known","known_bugs":["BUG-1"],"runs":[{"state":"known"}]}],"format":4}`:    "The known bug BUG-1 has broken a promise.",
		head + `"state":"expected","runs":[{"state":"expected","verdict":"invalid"}]}],"format":3}`: "0 of 1 cases passed.",
	} {
		var m Merger
		if err := m.Read(strings.NewReader(report), "1.json"); err != nil {
			t.Fatal(err)
		}
		sum, err := m.Merge()
		var text, junit strings.Builder
		if err := errors.Join(err, sum.Text(wide).WriteText(&text, wide), sum.WriteJUnit(&junit)); err != nil {
			t.Fatal(err)
		}
		isShown := strings.HasPrefix(text.String(), "KNOWN") && strings.Contains(junit.String(), `<skipped message="KNOWN`)
		if sum.State() != suites.Known || !isShown || !strings.HasSuffix(text.String(), lastLine+"\n") {
			t.Errorf("got %s:\n%s\n%s", sum.State(), &text, &junit)
		}
	}
}
