package orders

// WithHorizon returns a problem whose dives go back only some levels.
func (p Problem) WithHorizon(levels int) Problem {
	p.horizon = levels
	return p
}
