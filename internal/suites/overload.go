package suites

import "slices"

// maxFutileRepeats is how many repeats in a row may be overloaded again. Then the load will probably stay, and
// further repeats would only double the suite's time.
const maxFutileRepeats = 2

// repeatsOverloaded reports whether a run must be repeated, because the suite compares its cases and the machine
// was overloaded. A run is repeated once, and not if it has already failed its case.
func (x *execution) repeatsOverloaded(o Outcome) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	repeated := slices.ContainsFunc(o.Tries, Try.overloaded)
	switch {
	case !x.s.Compare:
		return false
	case !o.Results.Overloaded():
		x.futileRepeats = 0
		return false
	case repeated:
		x.futileRepeats++
		return false
	}
	return x.futileRepeats < maxFutileRepeats && (o.State.Allowed() || o.State == Undecided)
}

// hasOverloaded reports whether a run must be repeated alone, because the suite's other runs may have overloaded the
// machine. Servers get more slack on such a machine, so the run may have missed an anomaly. One that has found an
// anomaly is not repeated, since it may not show again.
func (s *seat) hasOverloaded(o Outcome) bool {
	isOpen := o.State == Undecided || o.State == Expected && o.valid()
	return isOpen && o.Results.Overloaded() && s.mayBeDisturbed()
}
