// Package bin encodes data for the bundled stores: messages, records in logs, and snapshots.
// Numbers are written as varints. The length of a string is written before the string. Equal values
// are always encoded as equal bytes.
package bin

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
)

// ErrCorrupt is the error of a Reader if the data is too short or contains an invalid length.
var ErrCorrupt = errors.New("bin: the input is damaged or too short")

// AppendUint appends v as an unsigned varint.
func AppendUint(b []byte, v uint64) []byte { return binary.AppendUvarint(b, v) }

// AppendInt appends v as a signed varint.
func AppendInt(b []byte, v int64) []byte { return binary.AppendVarint(b, v) }

// AppendBool appends one byte, 0 or 1.
func AppendBool(b []byte, v bool) []byte {
	if v {
		return append(b, 1)
	}
	return append(b, 0)
}

// AppendBytes appends v with its length. It treats nil and an empty slice as different values.
func AppendBytes(b, v []byte) []byte {
	if v == nil {
		return append(b, 0)
	}
	b = binary.AppendUvarint(b, uint64(len(v))+1)
	return append(b, v...)
}

// AppendString appends s with its length.
func AppendString(b []byte, s string) []byte {
	b = binary.AppendUvarint(b, uint64(len(s)))
	return append(b, s...)
}

// Slab provides the memory for many short messages with one allocation. The zero value is ready to
// use.
type Slab struct{ free []byte }

const (
	slabSize = 8 << 10
	slabRoom = 256 // minimum space for a message; longer ones may get their own memory
)

// Begin returns an empty slice to which the caller can append a message. Call End before the next
// Begin.
func (s *Slab) Begin() []byte {
	if len(s.free) < slabRoom {
		s.free = make([]byte, slabSize)
	}
	return s.free[:0]
}

// End keeps the memory of a complete message from being used again, and returns the message.
func (s *Slab) End(b []byte) []byte {
	if len(b) <= len(s.free) {
		s.free = s.free[len(b):]
	}
	return slices.Clip(b)
}

// Reader reads data that the Append functions have written. After the first error, all methods
// return zero values, and Err returns the error.
type Reader struct {
	b   []byte
	err error
}

// NewReader returns a Reader for b. Byte slices returned by the Reader alias b.
func NewReader(b []byte) *Reader { return &Reader{b: b} }

// Err returns the first error, or nil.
func (r *Reader) Err() error { return r.err }

// Len returns the number of bytes left to read.
func (r *Reader) Len() int { return len(r.b) }

func (r *Reader) fail() {
	r.err = ErrCorrupt
	r.b = nil
}

// Uint reads an unsigned varint.
func (r *Reader) Uint() uint64 {
	var v uint64
	for i, c := range r.b {
		v |= uint64(c&0x7f) << (7 * i & 63)
		if c < 0x80 && (i < 9 || i == 9 && c <= 1) {
			r.b = r.b[i+1:]
			return v
		}
	}
	r.fail()
	return 0
}

// Int reads a signed varint.
func (r *Reader) Int() int64 {
	v := r.Uint()
	return int64(v>>1) ^ -int64(v&1) //nolint:gosec // zigzag encoding
}

// Bool reads one byte. Values other than 0 and 1 are an error.
func (r *Reader) Bool() bool {
	if len(r.b) == 0 || r.b[0] > 1 {
		r.fail()
		return false
	}
	v := r.b[0] == 1
	r.b = r.b[1:]
	return v
}

// Byte reads one byte.
func (r *Reader) Byte() byte {
	if len(r.b) == 0 {
		r.fail()
		return 0
	}
	v := r.b[0]
	r.b = r.b[1:]
	return v
}

// Bytes reads bytes that AppendBytes has written. The result is a part of the input, not a copy.
func (r *Reader) Bytes() []byte {
	n := r.Uint()
	if n == 0 || r.err != nil {
		return nil
	}
	n--
	if n > uint64(len(r.b)) {
		r.fail()
		return nil
	}
	v := r.b[:n:n]
	r.b = r.b[n:]
	return v
}

// String reads a string that AppendString has written.
func (r *Reader) String() string {
	n := r.Uint()
	if r.err != nil || n > uint64(len(r.b)) {
		r.fail()
		return ""
	}
	v := r.b[:n]
	r.b = r.b[n:]
	if n == 2 && v[0] == 'n' && v[1] >= '0' && v[1] <= '9' {
		i := 2 * (v[1] - '0')
		return nodeNames[i : i+2]
	}
	return string(v)
}

// nodeNames lets Reader.String return common node names, such as "n1", without allocating.
const nodeNames = "n0n1n2n3n4n5n6n7n8n9"

// Count reads the number of elements that follow. It fails if the number is greater than Len,
// because each element takes at least one byte.
func (r *Reader) Count() int {
	n := r.Uint()
	if n > uint64(len(r.b)) {
		r.fail()
		return 0
	}
	return int(n)
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli) //nolint:gochecknoglobals // read-only table

// Sum returns the checksum (CRC-32C) of b.
func Sum(b []byte) uint32 { return crc32.Checksum(b, castagnoli) }

// Seal appends the checksum of b to b, as four bytes (big-endian).
func Seal(b []byte) []byte { return binary.BigEndian.AppendUint32(b, Sum(b)) }

// Open checks the checksum that Seal has appended, and returns the data without it. It returns
// false if the checksum is wrong.
func Open(b []byte) ([]byte, bool) {
	if len(b) < 4 {
		return nil, false
	}
	body := b[:len(b)-4]
	return body, binary.BigEndian.Uint32(b[len(b)-4:]) == Sum(body)
}
