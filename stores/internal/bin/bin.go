// Package bin encodes data for the bundled stores: messages, records in logs, and snapshots.
// Numbers are written as varints. The length of a string is written before the string. Equal values
// are always encoded as equal bytes.
package bin

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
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
	if len(r.b) > 0 && r.b[0] < 0x80 {
		v := uint64(r.b[0])
		r.b = r.b[1:]
		return v
	}
	v, n := binary.Uvarint(r.b)
	if n <= 0 {
		r.fail()
		return 0
	}
	r.b = r.b[n:]
	return v
}

// Int reads a signed varint.
func (r *Reader) Int() int64 {
	v, n := binary.Varint(r.b)
	if n <= 0 {
		r.fail()
		return 0
	}
	r.b = r.b[n:]
	return v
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

// Sum returns the checksum (CRC-32C) of b.
func Sum(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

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
