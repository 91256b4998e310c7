package nemesis

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/history/traits"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// This file fits a schedule in turns to clients of which faultline knows neither the timeouts nor the leases.

// TourTime is the least length of a run in which a Tour gives each fault its full duration.
const TourTime = 40 * time.Second

const (
	// usualFault outlasts most timeouts and elections, and the short leases of tests.
	usualFault = 3 * time.Second
	// The long cut takes longShare of a run, but at most longMost. That is 12 s of TourTime, since the leases of Go
	// libraries mostly last 5 to 10 s.
	longShare, longMost = 0.3, 2 * time.Minute
	// betweenFaults lets clients do some work without a fault.
	betweenFaults = 400 * time.Millisecond
)

// Tour returns the schedule with longer faults, and with a cut at its end that outlasts an ordinary lease. To make room,
// it drops repetitions of faults. A run that is shorter than TourTime gets shorter faults.
func (p Plan) Tour(faults []Fault) Plan {
	scaled := func(d time.Duration) time.Duration {
		return round(time.Duration(float64(d) * min(1, float64(p.Time)/float64(TourTime))))
	}
	isBackground := func(s Step) bool {
		f, _ := Find(faults, s.Fault) // NewPlan has found it
		return f.Background
	}
	if slices.ContainsFunc(p.Steps, isBackground) {
		return p // such a fault spans the others
	}
	long, hasLong := longestCut(p.Steps)
	last := p.Time - quietEnd(p.Time)
	if hasLong {
		long.For = max(long.For, min(round(time.Duration(longShare*float64(p.Time))), longMost))
		last -= long.For + betweenFaults
	}
	var steps []Step
	var free time.Duration // when the next fault may begin
	for _, s := range p.Steps {
		s.At = max(s.At, free)
		if s.Arg != ResetConnection { // that is over at once
			s.For = max(s.For, scaled(usualFault))
		}
		isRepetition := slices.ContainsFunc(steps, func(earlier Step) bool { return earlier.turn() == s.turn() })
		if !isRepetition || s.At+s.For <= last {
			steps, free = append(steps, s), s.At+s.For+scaled(betweenFaults)
		}
	}
	if hasLong {
		long.At, long.Seed, long.isLongCut = free, long.Seed+1, true
		steps, free = append(steps, long), free+long.For
	}
	for i := range steps {
		steps[i].inTour = true
	}
	p.Steps, p.Time = numbered(steps), max(p.Time, free)
	return p
}

// missedInTour returns an error that names the steps of a Tour that have not happened, or nil. Coverage asks only that
// each kind of fault took effect once, so a short cut would stand in for the long one. The clients have worked until end.
func missedInTour(steps []Step, end time.Duration) error {
	hasHappened := func(s Step) bool {
		if s.isLongCut {
			return s.Done != nil && s.Done.Bit && s.Done.Start+s.For <= min(s.Done.End, end)
		}
		return s.Done != nil && (s.Done.Bit || s.Done.Error == "") // a repetition may meet an idle link
	}
	var names []string
	for len(steps) > 0 && steps[0].inTour {
		burst, _ := overlapping(steps)
		steps = steps[len(burst):]
		switch first := burst[0]; {
		case slices.ContainsFunc(burst, hasHappened): // one message is enough
		case first.isLongCut:
			names = append(names, fmt.Sprintf("the long cut (%s for %v)", first.Spec(), first.For))
		default:
			names = append(names, fmt.Sprintf("%s (%s)", first.ID, first.Spec()))
		}
	}
	if names == nil {
		return nil
	}
	return fmt.Errorf("%s did not happen as planned; if the machine was busy, repeat the test", phrase.List(names))
}

// turn tells apart the faults that a user asks for one by one. The other variants of a fault take turns.
func (s Step) turn() string {
	if traits.Of(s.Spec().String()).Has(traits.AtRequest) {
		return s.Spec().String()
	}
	return s.subject()
}

// longestCut returns the step that best ends a lease: one that cuts off some clients while the others go on, or else
// the first one that silences a node.
func longestCut(steps []Step) (_ Step, found bool) {
	for _, wanted := range []traits.Set{traits.AtRequest | traits.CutsClient, traits.Silences} {
		i := slices.IndexFunc(steps, func(s Step) bool { return traits.Of(s.Spec().String()).Has(wanted) })
		if i >= 0 {
			return steps[i], true
		}
	}
	return Step{}, false
}

const (
	// A burst affects burstMessages messages, since a single one may belong to an operation that cannot show the harm.
	burstMessages = 12
	// It affects only burstClients clients as a whole, since others must go on.
	burstClients = 3
	// burstPause lies between the steps of a burst.
	burstPause = 20 * time.Millisecond

	// A burst of holds has many durations, so that several messages arrive soon after the client's timeout, whatever
	// that is. The longest hold lasts holdRange times as long as the shortest.
	burstHolds, holdRange = 40, 30
	// requestEvery says how many holds there are for each one that holds a request, and not a reply.
	requestEvery = 4
)

// InBursts returns the schedule with a burst in the place of each fault at a request. The steps of a burst affect
// whichever messages come next.
func (p Plan) InBursts() Plan {
	var steps []Step
	for _, s := range p.Steps {
		if traits.Of(s.Spec().String()).Has(traits.AtRequest) && s.When == nil {
			steps = append(steps, burst(s)...)
		} else {
			steps = append(steps, s)
		}
	}
	slices.SortStableFunc(steps, byStart)
	p.Steps = numbered(steps)
	return p
}

func burst(whole Step) (steps []Step) {
	if whole.Arg == HoldMessage || whole.Arg == DelayMessage {
		return burstOfHolds(whole)
	}
	count := burstMessages
	if traits.Of(whole.Spec().String()).Any(traits.CutsClient | traits.KillsClient | traits.PausesClient) {
		count = burstClients
	}
	pause := min(burstPause, whole.For/burstMessages)
	for i := range count {
		s := whole
		s.At += time.Duration(i) * pause
		s.For -= time.Duration(i) * pause
		s.When = &Trigger{Reply: AnyRequest}
		steps = append(steps, s)
	}
	return steps
}

// burstOfHolds returns steps that lie at random times within a whole one.
func burstOfHolds(whole Step) (steps []Step) {
	random := whole.Rand()
	for i := range burstHolds {
		s := whole
		s.For = round(time.Duration(float64(whole.For) / math.Pow(holdRange, float64(i)/(burstHolds-1))))
		s.At += round(time.Duration(random.Float64() * float64(whole.For-s.For)))
		s.When = &Trigger{Reply: AnyRequest}
		if i%requestEvery == 1 {
			s.When = &Trigger{Request: AnyRequest}
		}
		steps = append(steps, s)
	}
	return steps
}

// numbered gives the steps of each fault the IDs kill-1, kill-2 and so on.
func numbered(steps []Step) []Step {
	counts := map[string]int{}
	for i, s := range steps {
		counts[s.Fault]++
		steps[i].ID = fmt.Sprint(s.Fault, "-", counts[s.Fault])
	}
	return steps
}
