package render

import "slices"

// A Kind says what a statement is about. It is also the statement's label.
type Kind string

// The kinds that explain an anomaly.
const (
	Explanation  Kind = "Anomaly"
	InCommon     Kind = "In common"
	CrashState   Kind = "Crash state"
	Rule         Kind = "Violated rule"
	Divergence   Kind = "Where nodes differ"
	Consequences Kind = "Possible consequences"
	PowerCuts    Kind = "Power cuts"
	Cause        Kind = "Cause"
	Suspicion    Kind = "Possible cause"
	PlantedBug   Kind = "Planted bug"
	Level        Kind = "Required level"
	WhyReal      Kind = "Why it is real"
)

// The kinds that say what was tested, and what to do next.
const (
	Meaning       Kind = "What this means"
	Work          Kind = "Tested"
	Settings      Kind = "Settings"
	ClientErrors  Kind = "Errors returned to clients"
	Consistency   Kind = "Consistency"
	Promise       Kind = "Promise"
	Documentation Kind = "Documented promise"
	Porcupine     Kind = "Porcupine"
	NextStep      Kind = "Next step"
)

// The kinds that can limit a verdict.
const (
	// Coverage says what a hunt has not tested.
	Coverage      Kind = "Coverage"
	AllowedLoss   Kind = "Allowed losses"
	BeyondPromise Kind = "Beyond the promise"
	Doubt         Kind = "Caution"
	Thin          Kind = "Not enough for a verdict"
	Overload      Kind = "Overload"
	Outage        Kind = "Outage"
	Warning       Kind = "Warning"
	Note          Kind = "Note"
	Untested      Kind = "Not exercised"
	// LeftOut counts the limits for which an output has no room.
	LeftOut Kind = "Left out"
)

// kinds returns all kinds in the order in which outputs show them. Of the limits, the last ones are left out first.
func kinds() []Kind {
	return []Kind{
		Explanation, InCommon, CrashState, Rule, Divergence, Consequences, PowerCuts, Cause, Suspicion, PlantedBug, Level, WhyReal,
		Meaning, Work, Settings, ClientErrors, Consistency, Promise, Documentation,
		Coverage, AllowedLoss, BeyondPromise, Doubt, Thin, Overload, Outage, Warning, Note, Untested, LeftOut,
		Porcupine, NextStep,
	}
}

func (k Kind) position() int { return slices.Index(kinds(), k) }

// hasLabel reports whether text and Markdown begin a statement with its kind. The other kinds name their subject
// themselves.
func (k Kind) hasLabel() bool {
	return !slices.Contains([]Kind{Explanation, InCommon, PowerCuts, Work, Promise, Porcupine, Overload, AllowedLoss, Coverage}, k)
}
