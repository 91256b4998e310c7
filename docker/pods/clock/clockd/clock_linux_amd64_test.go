package clockd

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/docker/pods/clock"
)

// childEnv makes the test binary a program that prints the time on request.
const childEnv = "FAULTLINE_TEST_CLOCK"

func TestMain(m *testing.M) {
	if os.Getenv(childEnv) == "" {
		os.Exit(m.Run())
	}
	start := time.Now()
	for s := bufio.NewScanner(os.Stdin); s.Scan(); {
		b, _ := json.Marshal(shown{Wall: time.Now().UnixNano(), Ran: time.Since(start)})
		fmt.Println(string(b))
	}
}

type shown struct {
	Wall int64         // by the real-time clock
	Ran  time.Duration // by the monotonic one
}

func TestStub(t *testing.T) {
	b := stub()
	if b == nil {
		t.Fatal("the stub's text is not hexadecimal")
	}
	source, err := os.ReadFile("stub_amd64.S.txt")
	if err != nil {
		t.Fatal(err)
	}
	as, err := exec.LookPath("as")
	if err != nil {
		t.Skip("needs an assembler")
	}
	object, flat := t.TempDir()+"/stub.o", t.TempDir()+"/stub.bin"
	cmd := exec.CommandContext(t.Context(), as, "--64", "-o", object)
	cmd.Stdin = strings.NewReader(string(source))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Skipf("as: %v: %s", err, out)
	}
	if out, err := exec.CommandContext(t.Context(), "objcopy", "-O", "binary", "-j", ".text", object, flat).CombinedOutput(); err != nil {
		t.Skipf("objcopy: %v: %s", err, out)
	}
	want, err := os.ReadFile(flat)
	if err != nil {
		t.Fatal(err)
	}
	if got, want := string(b[atCode:]), string(want[atCode:]); got != want {
		t.Errorf("stub.go and stub_amd64.S.txt differ:\n%x\n%x", got, want)
	}
}

// victim is a program whose clock is changed.
type victim struct {
	t   *testing.T
	in  func()
	out *bufio.Scanner
	pid int
}

func newVictim(t *testing.T, name string, args ...string) *victim {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Env = append(os.Environ(), childEnv+"=1")
	in, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = in.Close(); _ = cmd.Process.Kill(); _ = cmd.Wait() })
	v := &victim{t: t, out: bufio.NewScanner(out), pid: cmd.Process.Pid}
	v.in = func() { _, _ = fmt.Fprintln(in) }
	return v
}

// ask returns by how much the program's real-time clock is ahead of ours. It returns bounds,
// since the program reads its clock at some moment between request and answer.
func (v *victim) ask() (least, most time.Duration) {
	v.t.Helper()
	before := nanos(unix.CLOCK_REALTIME)
	wall := v.show().Wall
	return time.Duration(wall - nanos(unix.CLOCK_REALTIME)), time.Duration(wall - before)
}

func (v *victim) show() shown {
	v.t.Helper()
	v.in()
	if !v.out.Scan() {
		v.t.Fatalf("the program ended: %v", v.out.Err())
	}
	var s shown
	if err := json.Unmarshal(v.out.Bytes(), &s); err != nil {
		v.t.Fatal(err)
	}
	return s
}

// ahead checks that the program's clock is ahead of ours by want, up to rounding.
func (v *victim) ahead(what string, want time.Duration) {
	v.t.Helper()
	least, most := v.ask()
	v.t.Logf("%s: %v to %v ahead", what, least, most)
	if want < least-time.Millisecond || want > most+time.Millisecond {
		v.t.Errorf("%s: %v to %v ahead, want %v", what, least, most, want)
	}
}

func TestSkew(t *testing.T) {
	v := newVictim(t, os.Args[0])
	v.ahead("before", 0)
	p, err := find(v.pid)
	if err != nil {
		t.Fatal(err)
	}
	for _, off := range []time.Duration{time.Hour, -24 * time.Hour, 1500 * time.Millisecond, 0} {
		start := time.Now()
		if err := p.set(clock.Skew{Offset: int64(off), Rate: 1, Since: realtime()}); err != nil {
			t.Skipf("not allowed to trace: %v", err)
		}
		t.Logf("set in %v", time.Since(start))
		v.ahead(off.String(), off)
		ahead, err := p.ahead()
		if err != nil || (time.Duration(ahead)-off).Abs() > time.Microsecond {
			t.Errorf("read %v, %v", ahead, err)
		}
	}
	for _, rate := range []float64{3, 1, 0.25, 1} {
		if err := p.set(clock.Skew{Rate: rate, Since: realtime()}); err != nil {
			t.Fatal(err)
		}
		before, from, after := time.Now(), v.show(), time.Now()
		time.Sleep(400 * time.Millisecond)
		least := time.Since(after)
		to := v.show()
		most := time.Since(before)
		for what, ran := range map[string]time.Duration{"real": time.Duration(to.Wall - from.Wall), "monotonic": to.Ran - from.Ran} {
			t.Logf("rate %v: %s time ran %v in %v to %v", rate, what, ran, least, most)
			if r := float64(ran) / rate; r < 0.99*float64(least) || r > 1.01*float64(most) {
				t.Errorf("rate %v: %s time ran %v in %v to %v", rate, what, ran, least, most)
			}
		}
	}
}

func TestHandFollowsPrograms(t *testing.T) {
	if _, err := exec.LookPath("sh"); err != nil {
		t.Skip("needs a shell")
	}
	// The shell's patched vDSO disappears when it executes the program.
	v := newVictim(t, "sh", "-c", "read x; exec "+os.Args[0])
	h := &changer{known: map[int]*held{}, skew: &clock.Skew{Offset: int64(time.Hour), Rate: 1, Since: realtime()}}
	if _, err := h.change(v.pid); err != nil {
		t.Skipf("not allowed to trace: %v", err)
	}
	v.in()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	for ctx.Err() == nil {
		if p, err := h.change(v.pid); err == nil && p != nil {
			if least, _ := v.ask(); least > 30*time.Minute {
				return
			}
		}
		time.Sleep(watchEvery)
	}
	t.Error("the program's clock is right")
}

// TestThreadsEnd: threads of a paused process are released only when the thread that traces
// them ends. A process' first thread never ends.
func TestThreadsEnd(t *testing.T) {
	const many = 50 // concurrently, so that one of them gets the first thread
	var all, calls sync.WaitGroup
	all.Add(many)
	threads := make([]int, many)
	for i := range many {
		calls.Go(func() {
			onThread(func() {
				threads[i] = unix.Gettid()
				all.Done()
				all.Wait()
			})
			if _, err := os.Stat(fmt.Sprintf("/proc/self/task/%d", threads[i])); err == nil {
				t.Errorf("thread %d of process %d has not ended", threads[i], os.Getpid())
			}
		})
	}
	calls.Wait()
}

func TestLineNeverGoesBack(t *testing.T) {
	f := Face{Real: correctLine(), Mono: correctLine()}
	last, now := int64(0), int64(1e9)
	for i, rate := range []float64{1, 3, 1, 0.2, 1, 50, 0.5, 1} {
		f = faceOf(clock.Skew{Rate: rate, Since: 1}, f, now, true)
		for range 100 {
			if got := f.Mono.read(now); got < last {
				t.Fatalf("step %d: from %d back to %d", i, last, got)
			} else {
				last = got
			}
			now += 1e7
		}
	}
}

// TestForeignVDSO: a process can put any file in place of its vDSO.
func TestForeignVDSO(t *testing.T) {
	own, err := find(os.Getpid())
	if err != nil {
		t.Fatal(err)
	}
	foreign := &process{pid: own.pid, vdso: own.vdso, image: bytes.Repeat([]byte{1}, len(own.image))}
	if jumps, err := foreign.jumps(0); err != nil || len(jumps) != len(functions()) {
		t.Errorf("it was read: %v", err)
	}
	// Put the stub's magic string at the end, but not the stub itself.
	foreign.at = own.vdso + uint64(len(own.image)-len(magic))
	if entered, err := foreign.entered(); err != nil || entered {
		t.Errorf("the stub is at the end: %v, %v", entered, err)
	}
	foreign.image = foreign.image[1:]
	if _, err := foreign.jumps(0); err == nil {
		t.Error("a vDSO of another size was accepted")
	}
}

func TestAHostThatForbidsTracingGivesAnError(t *testing.T) {
	const hidden = -1 // like a process that may not be traced, it has no readable memory map
	findUnlessHidden := func(pid int) (*process, error) {
		if pid == hidden {
			return nil, unix.EACCES
		}
		return find(pid)
	}
	if _, err := readClocks([]int{hidden}, findUnlessHidden); !errors.Is(err, unix.EACCES) {
		t.Errorf("no process can be read, but the error is %v", err)
	}
	if all, err := readClocks([]int{hidden, os.Getpid()}, findUnlessHidden); err != nil || len(all) != 1 {
		t.Errorf("one process can be read, but got %v, %v", all, err)
	}
}
