package orders

// WithHorizon returns a problem whose dives go back only some levels.
func (p Problem) WithHorizon(levels int) Problem {
	p.horizon = levels
	return p
}

// The strategies, for Problem.Beginning and Problem.Only.
const (
	Diving          = diving
	Tracing         = tracing
	Sweeping        = sweeping
	Merging         = merging
	AskingPorcupine = askingPorcupine
)

// Strategy is a way to search.
type Strategy = strategy

// Beginning returns a problem whose main search has a strategy, and whose time slices have this much work. 0 means the usual amount.
func (p Problem) Beginning(s Strategy, turn int) Problem {
	p.strategy, p.turn = s, turn
	return p
}

// Only returns a problem that has a single search.
func (p Problem) Only(s Strategy) Problem {
	p.strategy, p.isAlone = s, true
	return p
}
