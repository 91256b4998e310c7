package postgres

import (
	"slices"
	"testing"

	"github.com/faultline-dev/faultline/options"
)

func TestFormsThatAServerLacks(t *testing.T) {
	for _, c := range []struct {
		version, option, value string
		existing, possible     bool
	}{
		{"14.9", "upsert", "merge", false, false},
		{"15", "upsert", "merge", false, true},
		{"11.2", "commit", "chain", false, false},
		{"12.3", "commit", "chain", false, true},
		{"18.6", "commit", "two-phase", true, false},
		{"18.6", "commit", "two-phase", false, true},
	} {
		if _, err := formsOf(c.version, c.existing, options.Values{c.option: c.value}); (err == nil) != c.possible {
			t.Errorf("%+v: %v", c, err)
		}
		f, err := formsOf(c.version, c.existing, options.Values{c.option: "mixed"})
		if err != nil || slices.Contains(append(f.Upserts, f.Commits...), c.value) != c.possible {
			t.Errorf("%+v: mixed chooses among %v, %v", c, f, err)
		}
	}
}
