package orders

import (
	"hash/maphash"
	"math"
	"reflect"
)

// mix adds a number to a hash.
func mix(hash, n uint64) uint64 {
	hash = (hash ^ n) * oddMultiplier
	return hash ^ hash>>(wordBits/2)
}

// A fingerprinter hashes the states of a model that has no Hash, by their structure. The model's Equal may ignore a part
// of that structure, so equal states can get different fingerprints. That costs time, but never changes a verdict.
type fingerprinter struct {
	seed maphash.Seed
	// followsPointers is false if states are compared with ==, which looks only at addresses.
	followsPointers bool
}

const (
	// fingerprintDepth ends cycles, and keeps the fingerprint of a linked list or a tree cheap.
	fingerprintDepth = 8
	// fingerprintElements is how many elements count at each end of a slice. Queues and logs change there.
	fingerprintElements = 32
)

func (f fingerprinter) of(v reflect.Value, depth int) (hash uint64) {
	if depth == fingerprintDepth {
		return 0
	}
	switch v.Kind() {
	case reflect.Bool:
		if v.Bool() {
			return 1
		}
	case reflect.Int, reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		return uint64(v.Int())
	case reflect.Uint, reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64, reflect.Uintptr:
		return v.Uint()
	case reflect.Float32, reflect.Float64:
		return math.Float64bits(v.Float())
	case reflect.String:
		return maphash.String(f.seed, v.String())
	case reflect.Pointer:
		if !f.followsPointers {
			return uint64(v.Pointer())
		}
		return f.of(v.Elem(), depth+1)
	case reflect.Interface:
		return f.of(v.Elem(), depth+1)
	case reflect.Struct:
		for i := range v.NumField() { //nolint:modernize // Fields would also describe each field, which is slow
			hash = mix(hash+1, f.of(v.Field(i), depth+1))
		}
	case reflect.Slice, reflect.Array:
		return f.ofList(v, depth+1)
	case reflect.Map:
		for entries := v.MapRange(); entries.Next(); {
			hash += mix(mix(1, f.of(entries.Key(), depth+1)), f.of(entries.Value(), depth+1))
		}
	default:
	}
	return hash
}

func (f fingerprinter) ofList(list reflect.Value, depth int) uint64 {
	length := list.Len()
	hash := uint64(length)
	// The state of a porcupine.NondeterministicModel is a []any whose order means nothing.
	if list.Type() == reflect.TypeFor[[]any]() {
		for i := range length {
			hash += mix(1, f.of(list.Index(i), depth))
		}
		return hash
	}
	for i := 0; i < length; i++ {
		if i == fingerprintElements {
			i = max(i, length-fingerprintElements)
		}
		hash = mix(hash+1, f.of(list.Index(i), depth))
	}
	return hash
}
