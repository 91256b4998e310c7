package deployment

import (
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func TestADifferenceKeepsItsSituationsFromPassing(t *testing.T) {
	const s = time.Second
	for name, c := range map[string]struct {
		kind, accepted conffile.Kind
		situation      string
		store          store
		want           string
	}{
		"a harmless kind":              {conffile.Logs, "", conffile.LeaderKilled, between(6, 13, "n2"), "7.0 s"},
		"an unknown kind":              {"hostAliases", "", conffile.LeaderKilled, between(6, 13, "n2"), "7.0 s?"},
		"an accepted kind":             {conffile.TLS, conffile.TLS, conffile.LeaderKilled, between(6, 13, "n2"), "7.0 s"},
		"another kind is accepted":     {conffile.TLS, conffile.SASL, conffile.LeaderKilled, between(6, 13, "n2"), "7.0 s?"},
		"it needs a restart":           {conffile.Restart, "", conffile.LeaderCutOff, between(6, 13, "n2"), "7.0 s"},
		"data that end with their pod": {conffile.Volume, "", conffile.RollingRestart, always("n1"), "none?"},
		"a failure stays":              {conffile.TLS, "", conffile.LeaderKilled, between(6, 27, "n1"), "no fail-over, until it is back?"},
		"unless settings are missing":  {conffile.Script, "", conffile.LeaderKilled, between(6, 27, "n1"), "until it is back?"},
	} {
		subject := three(9 * s)
		subject.About.Differences.Add(conffile.Difference{Kind: c.kind, Text: "It differs."})
		subject.Tolerance.Differences = []conffile.Kind{c.accepted}
		writes := writesOf(t, 40*s, c.store, injected("kill:leader", 6*s, 26*s, "n1")...)
		row := situationOf(t, subject, c.situation).judge(rundir.Results{}, nil, writes, silence)
		if got := summary(row); got != c.want || row.Doubt != "" && row.Differs != string(c.kind) {
			t.Errorf("%s: got %q in %+v", name, got, row)
		}
	}
}

func TestFilesThatDoNotFitAGuessedReleaseHaveNoVerdict(t *testing.T) {
	for version, fails := range map[string]bool{"": false, "3.7.5": true} {
		subject := three(time.Second)
		subject.Test.Version = version
		subject.About.Flaws = []conffile.Flaw{{Harms: conffile.Damages(), IsOfRelease: true, Text: "It lacks a flag."}}
		row := situationOf(t, subject, Calm).judge(rundir.Results{Error: "n1 has exited"}, nil, nil, silence)
		if row.Has(conffile.NoStart) != fails || strings.Contains(row.Doubt, "--version") == fails {
			t.Errorf("%q: got %+v", version, row)
		}
	}
}
