package serial

import (
	"fmt"
	"maps"
	"slices"
)

// repetitionsKept limits the serial runs of one order. The oldest always stays, so that a clock which has moved
// since then remains masked.
const repetitionsKept = 8

// A Spec has the serial runs of one scenario: they prepare and observe alike, and differ in their tested calls. The
// zero value is ready.
type Spec struct {
	orders []*order
}

// An order has the repetitions of one serial run.
type order struct {
	tested  []Call
	samples []*sample
	pattern pattern
	// comparesIDs is false if even the repetitions differ in which of their ids are equal.
	comparesIDs bool
	// unstable names a call whose results differ by more than masks can hide, or is "".
	unstable string
}

// A sample is one serial run.
type sample struct {
	*order

	// ops are its calls without ListKeys, and results has a value for each.
	ops      Run
	results  []value
	expiries map[string]bool
}

func newSample(r Run) *sample {
	s := &sample{expiries: map[string]bool{}}
	for _, op := range r {
		if op.Role != ListKeys {
			s.ops, s.results = append(s.ops, op), append(s.results, resultOf(op))
			continue
		}
		for _, key := range resultOf(op).items {
			if key.kind == field {
				s.expiries[key.items[0].text] = key.items[1].text == "true"
			}
		}
	}
	return s
}

func (s *Spec) find(tested []Call) *order {
	i := slices.IndexFunc(s.orders, func(o *order) bool { return slices.Equal(o.tested, tested) })
	if i < 0 {
		return nil
	}
	return s.orders[i]
}

// Learn adds a serial run.
func (s *Spec) Learn(r Run) {
	tested := r.Tested().Calls()
	o := s.find(tested)
	if o == nil {
		o = &order{tested: tested}
		s.orders = append(s.orders, o)
	}
	if len(o.samples) == repetitionsKept {
		o.samples = slices.Delete(o.samples, 1, 2)
	}
	added := newSample(r)
	added.order = o
	o.samples = append(o.samples, added)
	o.compare()
}

// Repetitions returns how many serial runs with this order of the tested calls are known.
func (s *Spec) Repetitions(tested []Call) int {
	o := s.find(tested)
	if o == nil {
		return 0
	}
	return len(o.samples)
}

// compare finds out what the repetitions have in common.
func (o *order) compare() {
	o.pattern = o.samples[0].scalars()
	for _, other := range o.samples[1:] {
		own := other.scalars()
		maps.DeleteFunc(o.pattern, func(x scalar, _ bool) bool { return !own[x] })
	}
	ids := o.pattern.idPlaces(o.samples[0].results)
	o.comparesIDs = !slices.ContainsFunc(o.samples, func(other *sample) bool {
		return !slices.Equal(ids, o.pattern.idPlaces(other.results))
	})
	// A masked value can by chance equal a constant of its run. So it is enough if one repetition stands for all.
	for _, template := range o.samples {
		o.unstable = template.firstDifference()
		if o.unstable == "" {
			return
		}
	}
}

func (s *sample) scalars() pattern {
	all := pattern{}
	for _, result := range s.results {
		all.walk(result, "", func(_ string, leaf value) { all[scalar{leaf.kind, leaf.text}] = true })
	}
	return all
}

// firstDifference describes the first result of another repetition that does not fit this one, or returns "".
func (s *sample) firstDifference() string {
	for _, other := range s.samples {
		if len(other.ops) != len(s.ops) {
			return "the serial runs have different calls"
		}
		for i, op := range s.ops {
			if !s.pattern.fits(s.results[i], other.results[i]) {
				return fmt.Sprintf("%v gave %s in one serial run, and %s in its repetition",
					op.Call, cell(op), cell(other.ops[i]))
			}
		}
	}
	return ""
}

// Unstable describes a result that differs between repetitions by more than masks can hide, or returns "".
func (s *Spec) Unstable() string {
	for _, o := range s.orders {
		if o.unstable != "" {
			return o.unstable
		}
	}
	return ""
}

// A Mask is a part of a result that differs between the repetitions of a serial run.
type Mask struct {
	// Path names it, such as "orders[].id" for the field id in the list that the operation orders returns.
	Path string `json:"path"`
	// Renamed is set for generated ids, of which only equality is compared. Other masked values are ignored.
	Renamed bool `json:"renamed,omitempty"`
}

// Masks returns what is not compared exactly.
func (s *Spec) Masks() (all []Mask) {
	for _, o := range s.orders {
		if o.unstable != "" {
			continue
		}
		last := o.samples[len(o.samples)-1]
		for i, op := range last.ops {
			o.pattern.walk(last.results[i], op.F, func(path string, leaf value) {
				m := Mask{Path: path, Renamed: o.comparesIDs && isID(leaf.text)}
				if o.pattern.masks(leaf) && !slices.Contains(all, m) {
					all = append(all, m)
				}
			})
		}
	}
	return all
}

// Blind reports whether the final state is observed only through values that are ignored.
func (s *Spec) Blind() bool {
	for _, o := range s.orders {
		for _, one := range o.samples {
			for i, op := range one.ops {
				final := op.Role == Observe || op.Role == Invariant
				if final && !o.ignoresAllOf(one.results[i]) {
					return false
				}
			}
		}
	}
	return true
}

func (o *order) ignoresAllOf(v value) bool {
	switch v.kind {
	case list: // its length is compared
		return false
	case object:
		return len(v.items) > 0 &&
			!slices.ContainsFunc(v.items, func(f value) bool { return !o.ignoresAllOf(f.items[1]) })
	default:
		return o.pattern.masks(v) && (!o.comparesIDs || !isID(v.text))
	}
}
