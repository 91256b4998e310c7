package deployment

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/reports/rundir"
)

func silence() testimony { return nil }

func causesIn(row Row) (texts []string) {
	for _, risk := range row.Risks {
		for _, f := range risk.Flaws {
			texts = append(texts, f.Text)
		}
	}
	return texts
}

func TestAFlawExplainsOnlyItsOwnDamage(t *testing.T) {
	s, data := three(0), []conffile.Damage{conffile.LostData}
	s.About.Flaws = []conffile.Flaw{
		{Text: "It fits.", Harms: data},
		{Text: "It does other harm.", Harms: []conffile.Damage{conffile.LongOutage}},
		{Text: "It needs another situation.", Harms: data, Situations: []string{conffile.PowerCut}},
		{Text: "No log shows it.", Harms: data, Sign: "never logged"},
		{Text: "The limit is $1.", Harms: data, Sign: `max is (\d+)`},
	}
	logs := func() testimony { return testimony{"Too many connections - max is 7"} }
	for _, c := range []struct {
		run  rundir.Results
		want []string
	}{
		{showing("set", "lost"), []string{"It fits.", "The limit is 7."}},
		{showing("set", "lost", unsynced()), nil},
		{rundir.Results{}, nil},
	} {
		row := situationOf(t, s, Calm).judge(c.run, nil, writesOf(t, time.Second, always("n1")), logs)
		if got := causesIn(row); !slices.Equal(got, c.want) {
			t.Errorf("got %q; want %q", got, c.want)
		}
	}
}

func TestAFailedStartBlamesTheFilesOnlyWithEvidence(t *testing.T) {
	s := three(0)
	s.About.Used = conffile.Lines{{Path: "redis.conf", Number: 4, Key: "repl-tmeout", Shown: "repl-tmeout 5"}}
	named := situationOf(t, s, Calm).judge(rundir.Results{Error: "n1 has ended:\n  >>> 'repl-tmeout 5'"}, nil, nil, silence)
	if got := causesIn(named); !named.Has(conffile.NoStart) || !slices.Equal(got, []string{"That message names redis.conf:4 “repl-tmeout 5”."}) {
		t.Errorf("got %+v", named)
	}
	if row := situationOf(t, s, Calm).judge(rundir.Results{Error: "docker: no space left on device"}, nil, nil, silence); row.Risks != nil {
		t.Errorf("got %+v", row)
	}
}

func TestAnOverloadedMachineFailsNoStartWithoutProof(t *testing.T) {
	const late = "the nodes did not respond within 55s: n1 does not respond: EOF; its log ends with:\n"
	const exited = "n1 does not respond: " + evidence.Exited + "; its log ends with:\n"
	const routine = "  12:00:01 INFO  autopurge.purgeInterval set to 1\n  12:00:02 WARN  [hidden:serverCnxnFactory] has no session"
	standalone := []conffile.Flaw{{Text: "It runs alone.", Harms: conffile.Damages()}}
	for name, c := range map[string]struct {
		message      string
		flaws        []conffile.Flaw
		isOverloaded bool
		want         string
	}{
		"the servers are still starting": {late + routine, nil, true, "no verdict"},
		"a slow server warns of a line":  {late + "  WARN  autopurge.purgeInterval is low", nil, true, "no verdict"},
		"an idle machine, a usual log":   {late + routine, nil, false, "not tested"},
		"a flaw explains it":             {late + routine, standalone, true, "fails: It runs alone."},
		"a server exits":                 {exited + routine, nil, true, "fails: "},
		"it names a line":                {exited + "  ERROR bad autopurge.purgeInterval", nil, true, "fails: That message names zoo.cfg:6 “autopurge.purgeInterval=1”."},
	} {
		s := three(0)
		s.About.Flaws = c.flaws
		s.About.Used = conffile.Lines{
			{Path: "zoo.cfg", Number: 6, Key: "autopurge.purgeInterval", Shown: "autopurge.purgeInterval=1"},
			{Path: "zoo.cfg", Number: 7, Key: "serverCnxnFactory", Shown: "serverCnxnFactory=[hidden:serverCnxnFactory]"},
		}
		r := rundir.Results{Error: c.message, Load: &rundir.Load{Overloaded: c.isOverloaded}}
		row, got := situationOf(t, s, Calm).judge(r, nil, nil, silence), "not tested"
		if row.Has(conffile.NoStart) {
			got = "fails: " + strings.Join(causesIn(row), " ")
		} else if row.Doubt != "" {
			got = "no verdict"
		}
		if got != c.want {
			t.Errorf("%s: got %q in %+v", name, got, row)
		}
	}
}
