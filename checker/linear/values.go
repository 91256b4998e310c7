package linear

import "github.com/faultline-dev/faultline/history"

// values maps each written value to its block. It uses an array if the values are numbers that lie
// close together, such as 1 to 1000, and a hash table if not.
type values struct {
	dense []int32
	tag   history.Value
	base  int64

	keys   []history.Value
	blocks []int32
}

func (t *values) init(writers int, least, most int64, tags int, z *zones) error {
	if writers == 0 {
		return nil
	}
	if span := most - least; tags&(tags-1) == 0 && span >= 0 && span < 4*int64(writers)+1024 {
		for t.tag = 0; tags>>t.tag&1 == 0; t.tag++ {
		}
		t.base = least
		if err := z.reserve(4 * (span + 1)); err != nil {
			return err
		}
		t.dense = make([]int32, span+1)
		clear(t.dense) // put reads before it writes, which would cost two page faults for each fresh page
		return nil
	}
	n := 16
	for n < 2*writers {
		n *= 2
	}
	if err := z.reserve(int64(n) * 12); err != nil {
		return err
	}
	t.keys, t.blocks = make([]history.Value, n), make([]int32, n)
	return nil
}

// put adds a value. It returns false if the value was already there.
func (t *values) put(v history.Value, block int32) bool {
	if t.dense != nil {
		p := &t.dense[int64(v>>2)-t.base]
		if *p != 0 {
			return false
		}
		*p = block
		return true
	}
	mask := uint64(len(t.keys) - 1)
	i := mix(uint64(v)) & mask //nolint:gosec // only the bit pattern matters
	for t.blocks[i] != 0 {
		if t.keys[i] == v {
			return false
		}
		i = (i + 1) & mask
	}
	t.keys[i], t.blocks[i] = v, block
	return true
}

// get returns the block of v, or 0 if v was never written.
func (t *values) get(v history.Value) int32 {
	if block, ok := t.near(v); ok {
		return block
	}
	return t.sparse(v)
}

// near is the part of get for the array. It is small enough to be inlined.
func (t *values) near(v history.Value) (int32, bool) {
	i := uint64(int64(v>>2) - t.base) //nolint:gosec // values below base wrap around and fail the bounds check
	if v&3 == t.tag && i < uint64(len(t.dense)) {
		return t.dense[i], true
	}
	return 0, false
}

func (t *values) sparse(v history.Value) int32 {
	if len(t.keys) == 0 {
		return 0
	}
	mask := uint64(len(t.keys) - 1)
	for i := mix(uint64(v)) & mask; t.blocks[i] != 0; i = (i + 1) & mask { //nolint:gosec // only the bit pattern matters
		if t.keys[i] == v {
			return t.blocks[i]
		}
	}
	return 0
}
