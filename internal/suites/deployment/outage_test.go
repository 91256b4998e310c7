package deployment

import (
	"slices"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// slowWrite returns the events of a write before the first fault, which takes some time and then fails.
func slowWrite(took time.Duration) []history.Event {
	invoked := history.Event{Process: 1 << 20, Type: history.Invoke, F: "add", Key: "k0", Value: int64(-1), Node: "n3", Time: time.Second}
	failed := invoked
	failed.Type, failed.Time = history.Fail, invoked.Time+took
	return []history.Event{invoked, failed}
}

func TestAnOverloadedMachineFailsNoRowWithoutProof(t *testing.T) {
	const s = time.Second
	kill, power := injected("kill:leader", 6*s, 26*s, "n1"), injected("disk:lose-unsynced", 6*s, 16*s, "n1", "n2", "n3")
	late := func(ended int) []history.Event {
		event := faults.Recovery{Node: "n2", Waited: 90 * s, State: "running", Ended: ended}.Event()
		event.Time = 41 * s
		return append(slices.Clone(power), event)
	}
	twoVoters := []conffile.Flaw{{Harms: []conffile.Damage{conffile.NoFailover, conffile.LongOutage}}}
	for name, c := range map[string]struct {
		situation, anomaly string
		store              store
		events             []history.Event
		flaws              []conffile.Flaw
		damage             conffile.Damage
		isProved           bool
	}{
		"no fail-over":             {conffile.LeaderKilled, "", between(6, 27, "n1"), kill, nil, conffile.NoFailover, false},
		"a flaw prevents it":       {conffile.LeaderKilled, "", between(6, 27, "n1"), kill, twoVoters, conffile.NoFailover, true},
		"a long outage":            {conffile.PowerCut, "", between(6, 38, "n1"), power, nil, conffile.LongOutage, false},
		"the writes never resume":  {conffile.PowerCut, "", between(6, 99, ""), power, nil, conffile.LongOutage, false},
		"no flaw slows a restart":  {conffile.PowerCut, "", between(6, 99, ""), power, twoVoters, conffile.LongOutage, false},
		"a node is not back":       {conffile.PowerCut, "no-recovery", between(6, 17, "n1"), late(0), nil, conffile.LostRedundancy, false},
		"it exits at each start":   {conffile.PowerCut, "no-recovery", between(6, 17, "n1"), late(3), nil, conffile.LostRedundancy, true},
		"it has crashed meanwhile": {conffile.PowerCut, "panic", between(6, 17, "n1"), late(0), nil, conffile.LostRedundancy, true},
		"a write is lost":          {conffile.PowerCut, "lost", between(6, 17, "n1"), power, nil, conffile.LostData, true},
	} {
		for _, machine := range []struct {
			isOverloaded bool
			slowest      time.Duration
			fails        bool
		}{{false, 2 * s, true}, {true, s / 10, true}, {true, 2 * s, c.isProved}} {
			subject, r := three(9*s), rundir.Results{}
			subject.About.Flaws, subject.Tolerance.Outage = c.flaws, 10*s
			if c.anomaly != "" {
				r = showing("set", c.anomaly)
			}
			r.Load = &rundir.Load{Overloaded: machine.isOverloaded}
			writes := writesOf(t, 40*s, c.store, slices.Concat(c.events, slowWrite(machine.slowest))...)
			row := situationOf(t, subject, c.situation).judge(r, nil, writes, silence)
			hasNoVerdict := row.Risks == nil && row.Doubt != "" && row.Suspected != nil && row.Cells[3].Text != "no"
			if row.Has(c.damage) != machine.fails || hasNoVerdict == machine.fails {
				t.Errorf("%s, on %+v: got %+v", name, machine, row)
			}
		}
	}
}
