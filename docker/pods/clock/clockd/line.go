// Package clockd changes the clocks of other processes without changing the machine's clock.
// Programs in C, Go and on the JVM read the time through functions of the vDSO, a small library
// that the kernel maps into every process. The package patches these functions in the memory of the
// processes.
//
// The package can change the offset and the rate of the real-time clock, but only the rate of the
// monotonic clock. In a JVM, it does not change the monotonic clock. Timers and sleeps do not
// change, since the kernel measures them.
package clockd

import (
	"encoding/binary"
	"math/bits"

	"github.com/faultline-dev/faultline/docker/pods/clock"
)

// one is the normal rate of a clock, as a fixed-point number with 32 fractional bits.
const one = int64(1) << 32

// lineSize is the size of a Line in memory.
const lineSize = 4 * 8

// Line is a linear function from the true time to the time that a skewed clock shows, in
// nanoseconds: max(Floor, At + (now-Base) * Rate/2³²).
type Line struct {
	Base, At, Rate, Floor int64
}

// correctLine returns the Line of a clock without skew.
func correctLine() Line { return Line{Rate: one} }

// read converts the correct time to the time that the clock shows. The machine code in stub.go does
// the same.
func (l Line) read(now int64) int64 {
	hi, lo := bits.Mul64(uint64(max(0, now-l.Base)), uint64(l.Rate))
	return max(l.Floor, l.At+int64(hi<<32|lo>>32))
}

// Face contains the two clocks that a process sees: the real-time and the monotonic one.
type Face struct {
	Real, Mono Line
}

func (f Face) encode() []byte {
	var b []byte
	for _, l := range []Line{f.Real, f.Mono} {
		for _, v := range []int64{l.Base, l.At, l.Rate, l.Floor} {
			b = binary.LittleEndian.AppendUint64(b, uint64(v))
		}
	}
	return b
}

func decode(b []byte) Face {
	var f Face
	for i, l := range []*Line{&f.Real, &f.Mono} {
		for j, v := range []*int64{&l.Base, &l.At, &l.Rate, &l.Floor} {
			*v = int64(binary.LittleEndian.Uint64(b[i*lineSize+j*8:]))
		}
	}
	return f
}

func rateOf(s clock.Skew) int64 { return int64(s.Rate * float64(one)) }

// faceOf returns the clocks that a process sees after the change s. mono is the machine's monotonic
// time. If bend is true, the rate also applies to the monotonic clock.
func faceOf(s clock.Skew, current Face, mono int64, bend bool) Face {
	f := Face{Real: correctLine(), Mono: current.Mono}
	if !s.IsNeutral() {
		f.Real = Line{Base: s.Since, At: s.Since + s.Offset, Rate: rateOf(s)}
	}
	rate := one
	if bend {
		rate = rateOf(s)
	}
	if current.Mono.Rate == rate {
		return f
	}
	// The monotonic clock continues from the time that it shows now, so that it never goes
	// backwards.
	shows := current.Mono.read(mono)
	f.Mono = Line{Base: mono, At: shows, Rate: rate, Floor: shows}
	return f
}
