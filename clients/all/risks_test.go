package all_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/all"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// The witness of each run has one operation at first, and one at last.
const (
	early  = 10 * time.Second
	first  = 100 * time.Second
	during = 105 * time.Second
	last   = 110 * time.Second
	late   = 200 * time.Second
)

// inherent lists the settings that allow their anomalies without any event.
var inherent = []string{
	"isolation=read-committed", "isolation=repeatable-read", "isolation=repeatable-read snapshot=false",
	"mode=quorum", "mode=mixed", "mode=one", "logged=false", "reads=any",
}

// excused reports whether a risk excuses an anomaly, if the given events happen at the time `at`.
func excused(t *testing.T, risk clients.Risk, settings []string, anomaly string, events []cause.Event, at time.Duration) bool {
	t.Helper()
	lease := map[string]any{"lease_ns": int64(time.Minute)}
	a := history.Event{Process: 0, F: "acquire", Key: "k", Node: "n1", Time: first, Type: history.OK, Value: lease}
	b := history.Event{Process: 1, F: "acquire", Key: "k", Node: "n1", Time: last, Type: history.OK}
	values, failovers := options.Values{risk.After: "1h"}, []time.Duration{}
	var injected []history.Event
	var evictions []cause.Evicted
	inject := func(fault, arg, effect string) {
		for _, phase := range []string{evidence.Probe, evidence.Heal} {
			e := evidence.Event{ID: fault, Phase: phase, Arg: arg, Effect: effect, TookEffect: true, Background: fault == "admin"}
			injected = append(injected, history.Event{F: fault, Time: at, Value: e.Value()})
		}
	}
	for _, event := range events {
		switch event {
		case cause.Crash:
			inject("kill", "", history.Restarts)
		case cause.Disruption:
			inject("partition", "", history.Silences)
		case cause.Failover, cause.UnplannedFailover:
			failovers = append(failovers, at)
		case cause.LeaseEnd:
			lease["lease_ns"] = int64(time.Second)
		case cause.ClockSkew:
			inject("clock", "jump", "")
		case cause.Eviction:
			evictions = []cause.Evicted{{Node: "n1", After: at, By: at, Keys: 1}}
		case cause.ExpiringKey:
			lease["ttl_ns"] = int64(time.Minute)
		case cause.Retry:
			a.Form = string(cause.Retry)
		case cause.OtherServer:
			b.Node = "n2"
		case cause.UnknownWrite:
			a.Type = history.Info
		case cause.NoSurvivor:
			injected = append(injected, faults.Recovery{Node: "n2"}.Event())
		case cause.Event(risk.After):
			values[risk.After] = "1s"
		default:
			fault, arg, _ := strings.Cut(string(event), ":")
			inject(fault, arg, "")
		}
	}
	invoke := func(e history.Event) history.Event {
		e.Type = history.Invoke
		return e
	}
	h, err := history.Of(invoke(a), a, invoke(b), b)
	if err != nil {
		t.Fatal(err)
	}
	h.Faults = slices.Concat(injected, []history.Event{faults.Recovery{Node: "n1"}.Event()})
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		values[name] = value
	}
	found := checker.Anomaly{Name: anomaly, Key: "k", Ops: []int{h.Index(0), h.Index(1)}, Quotes: []string{risk.Quote}}
	r := rundir.Results{Verdict: checker.Invalid, Nodes: 2, Anomalies: []rundir.Anomaly{{Anomaly: found}}}
	system := clients.System{Guide: clients.Guide{Risks: []clients.Risk{risk}}}
	rundir.About{Risks: job.Risks(system, "", values, ""), Evictions: evictions}.Explain(&r, h, failovers)
	return r.Anomalies[0].Documented && len(r.Causes) == 1
}

// eventsOf returns all that must happen for a risk. Its option After and its fault count as events too.
func eventsOf(r clients.Risk) []cause.Event {
	events := slices.Clone(r.Needs)
	if r.After != "" {
		events = append(events, cause.Event(r.After))
	}
	if r.Fault != "" {
		variant := "one"
		if len(r.Variants) > 0 {
			variant = r.Variants[0]
		}
		events = append(events, cause.Event(r.Fault+":"+variant))
	}
	return events
}

// Under a bound on staleness, the checker gives a stale read another name.
func TestALostWriteAlsoExplainsAReadBeyondItsBound(t *testing.T) {
	for _, s := range all.All(nil) {
		for _, r := range s.Guide.Risks {
			losesWrites := slices.Contains(r.Anomalies, "lost-write") && slices.Contains(r.Anomalies, "stale-read") && !r.IsBug()
			if losesWrites && !excused(t, r, r.Options, "not-bounded-staleness", eventsOf(r), during) {
				t.Errorf("%s: %q does not explain it", s.Name, r.Text)
			}
		}
	}
}

func TestNoExcuseWithoutItsCause(t *testing.T) {
	timed := func(event cause.Event) bool {
		others := []cause.Event{cause.Failover, cause.UnplannedFailover, cause.Crash, cause.Disruption}
		return strings.Contains(string(event), ":") || slices.Contains(others, event)
	}
	for _, s := range all.All(nil) {
		for _, r := range s.Guide.Risks {
			events := eventsOf(r)
			if len(events) == 0 && !r.IsBug() && !slices.Contains(inherent, strings.Join(r.Options, " ")) {
				t.Errorf("%s: %q needs no event", s.Name, r.Text)
			}
			for _, anomaly := range r.Anomalies {
				expect := func(want bool, settings []string, events []cause.Event, at time.Duration) {
					if excused(t, r, settings, anomaly, events, at) != want {
						t.Errorf("%s: %s with %q and %q at %v: want excused=%v by %q", s.Name, anomaly, settings, events, at, want, r.Text)
					}
				}
				expect(!r.IsBug(), r.Options, events, during)
				for i := range events {
					expect(false, r.Options, slices.Delete(slices.Clone(events), i, i+1), during)
				}
				if len(r.Options) > 0 {
					expect(false, nil, events, during)
				}
				if slices.ContainsFunc(events, timed) {
					expect(false, r.Options, events, early)
					expect(false, r.Options, events, late)
				}
			}
		}
	}
}

func TestWhichFailoversExcuseALoss(t *testing.T) {
	risk := clients.Risk{Needs: []cause.Event{cause.UnplannedFailover}, Anomalies: []string{"lost"}}
	for name, c := range map[string]struct {
		events []cause.Event
		at     time.Duration
		want   bool
	}{
		"requested":                   {[]cause.Event{"admin:failover"}, during, false},
		"requested in a partition":    {[]cause.Event{"admin:failover", cause.Disruption}, during, true},
		"the old primary still wrote": {[]cause.Event{cause.OtherServer}, first - 5*time.Second, true},
		"only the new primary wrote":  {nil, first - 5*time.Second, false},
	} {
		if got := excused(t, risk, nil, "lost", append(c.events, cause.Failover), c.at); got != c.want {
			t.Errorf("%s: excused=%v", name, got)
		}
	}
}

func TestEachItemOfARiskIsOneWord(t *testing.T) {
	for _, s := range all.All(nil) {
		for _, r := range s.Guide.Risks {
			for _, item := range slices.Concat(r.Options, r.Workaround, r.Variants, r.Anomalies) {
				if len(strings.Fields(item)) != 1 {
					t.Errorf("%s: %q has the item %q", s.Name, r.Text, item)
				}
			}
		}
	}
}
