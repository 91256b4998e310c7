package clockd

import (
	"bytes"
	"cmp"
	"debug/elf"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/docker/pods/clock"
)

const (
	jumpSize = 5
	// Patching fails while a thread is executing the code to be replaced. These constants control
	// the retries.
	tries    = 50
	tryPause = time.Millisecond
	// mostSize is the maximum accepted size of a vDSO in bytes.
	mostSize = 1 << 20
)

// errBusy means that a thread is executing the code that is to be replaced.
var errBusy = errors.New("a thread is reading the clock at this moment")

// supported returns an error if clocks cannot be changed here.
func supported() error { return nil }

// process is a process whose clocks can be changed.
type process struct {
	pid   int
	vdso  uint64 // address of the vDSO
	at    uint64 // address of the stub, 0 if there is none
	image []byte // content of the vDSO
	java  bool
}

// find locates the vDSO of a process, and the stub if it is already patched.
func find(pid int) (*process, error) {
	maps, err := os.ReadFile(fmt.Sprintf("/proc/%d/maps", pid))
	if err != nil {
		return nil, err
	}
	p := &process{pid: pid, java: bytes.Contains(maps, []byte("/libjvm.so"))}
	var end uint64
	for line := range strings.Lines(string(maps)) {
		if strings.HasSuffix(strings.TrimSpace(line), "[vdso]") {
			if _, err := fmt.Sscanf(line, "%x-%x", &p.vdso, &end); err != nil {
				return nil, fmt.Errorf("clock: cannot read the memory map of process %d: %w", pid, err)
			}
		}
	}
	if p.vdso == 0 || end-p.vdso > mostSize {
		return nil, fmt.Errorf("clock: process %d has no vDSO", pid)
	}
	p.image = make([]byte, end-p.vdso)
	if err := readMemory(pid, p.vdso, p.image); err != nil {
		return nil, fmt.Errorf("clock: cannot read the vDSO of process %d: %w", pid, err)
	}
	if i := bytes.Index(p.image, []byte(magic)); i >= 0 {
		p.at = p.vdso + uint64(i)
	}
	return p, nil
}

// patched reports whether the stub has been injected into the process.
func (p *process) patched() bool { return p.at != 0 }

// hasStub reports whether the process still has the stub. The process loses it when it executes
// another program.
func (p *process) hasStub() bool {
	b := make([]byte, len(magic))
	return p.at != 0 && readMemory(p.pid, p.at, b) == nil && string(b) == magic
}

// face returns the clocks that the process sees, and the slot that holds them.
func (p *process) face() (Face, int, error) {
	b := make([]byte, atCode)
	if err := readMemory(p.pid, p.at, b); err != nil {
		return Face{}, 0, err
	}
	slot := int(b[atSelector]) % slotCount
	return decode(b[atSlots+slot*slotSize:]), slot, nil
}

// set changes the clocks of the process.
func (p *process) set(s clock.Skew) error {
	var err error
	for range tries {
		if err = whileStopped(p.pid, func(t *traced) error { return p.change(t, s) }); !errors.Is(err, errBusy) {
			break
		}
		time.Sleep(tryPause)
	}
	if err != nil {
		return fmt.Errorf("clock: process %d: %w", p.pid, err)
	}
	return nil
}

// change changes the clocks while the process is stopped.
func (p *process) change(t *traced, s clock.Skew) error {
	if now, err := find(p.pid); err != nil || now.vdso != p.vdso {
		return cmp.Or(err, errors.New("another program has this process ID now"))
	}
	if p.at == 0 {
		if err := p.patch(t); err != nil {
			return err
		}
	}
	before, slot, err := p.face()
	if err != nil {
		return err
	}
	mono := nanos(unix.CLOCK_MONOTONIC)
	next := (slot + 1) % slotCount
	if err := t.write(p.at+atSlots+uint64(next*slotSize), faceOf(s, before, mono, !p.java).encode()); err != nil {
		return err
	}
	return t.write(p.at+atSelector, []byte{byte(next)})
}

// patch writes the stub into the unused end of the vDSO, and a jump to it at the beginning of
// each replaced function.
func (p *process) patch(t *traced) error {
	code := stub()
	cave := (len(p.image) - len(code)) &^ 15
	if cave < 0 || len(bytes.Trim(p.image[cave:], "\x00")) > 0 {
		return fmt.Errorf("the vDSO of %d bytes has no space for a stub of %d bytes", len(p.image), len(code))
	}
	jumps, err := p.jumps(cave)
	if err != nil {
		return err
	}
	for tid := range t.signals {
		var r unix.PtraceRegsAmd64
		if err := unix.PtraceGetRegsAmd64(tid, &r); err != nil {
			return err
		}
		for at := range jumps {
			if r.Rip > at && r.Rip < at+jumpSize {
				return errBusy
			}
		}
	}
	if err := t.write(p.vdso+uint64(cave), code); err != nil {
		return fmt.Errorf("cannot write to the vDSO: %w", err)
	}
	for at, jump := range jumps {
		if err := t.write(at, jump); err != nil {
			return fmt.Errorf("cannot write to the vDSO: %w", err)
		}
	}
	p.at = p.vdso + uint64(cave)
	return nil
}

// jumps returns the instructions that redirect the vDSO's functions to the stub, keyed by address.
// It reads the symbols from our own vDSO, because the system under test could have tampered with
// its copy.
func (p *process) jumps(cave int) (map[uint64][]byte, error) {
	own, err := find(os.Getpid())
	if err != nil {
		return nil, err
	}
	if len(own.image) != len(p.image) {
		return nil, fmt.Errorf("the vDSO of this process has %d bytes, but that of faultline has %d", len(p.image), len(own.image))
	}
	e, err := elf.NewFile(bytes.NewReader(own.image))
	if err != nil {
		return nil, fmt.Errorf("cannot read the vDSO: %w", err)
	}
	symbols, err := e.DynamicSymbols()
	if err != nil {
		return nil, fmt.Errorf("cannot read the vDSO: %w", err)
	}
	out := map[uint64][]byte{}
	want := functions()
	for _, s := range symbols {
		to, ok := want[s.Name]
		if !ok || s.Size < jumpSize {
			continue
		}
		jump := binary.LittleEndian.AppendUint32([]byte{0xe9}, uint32(int32(cave+to-int(s.Value)-jumpSize)))
		out[p.vdso+s.Value] = jump
	}
	if len(out) != len(want) {
		return nil, fmt.Errorf("the vDSO has only %d of the %d clock functions", len(out), len(want))
	}
	return out, nil
}

// entered reports whether the stub and the jumps to it are still intact in the process's memory.
func (p *process) entered() (bool, error) {
	now := make([]byte, len(p.image))
	if err := readMemory(p.pid, p.vdso, now); err != nil {
		return false, err
	}
	cave := int(p.at - p.vdso)
	if cave+len(stub()) > len(now) {
		return false, nil
	}
	jumps, err := p.jumps(cave)
	if err != nil {
		return false, err
	}
	for at, jump := range jumps {
		if !bytes.HasPrefix(now[at-p.vdso:], jump) {
			return false, nil
		}
	}
	return bytes.HasPrefix(now[cave+atCode:], stub()[atCode:]), nil
}

// ahead returns how far the process' real-time clock is ahead of the machine's clock, in
// nanoseconds.
func (p *process) ahead() (int64, error) {
	if p.at == 0 {
		return 0, nil
	}
	ok, err := p.entered()
	if err != nil || !ok {
		return 0, err
	}
	f, _, err := p.face()
	if err != nil {
		return 0, err
	}
	now := nanos(unix.CLOCK_REALTIME)
	return f.Real.read(now) - now, nil
}

// nanos returns the time of one of the machine's clocks in nanoseconds.
func nanos(which int32) int64 {
	var t unix.Timespec
	_ = unix.ClockGettime(which, &t) // cannot fail for these
	return t.Nano()
}

func realtime() int64 { return nanos(unix.CLOCK_REALTIME) }
