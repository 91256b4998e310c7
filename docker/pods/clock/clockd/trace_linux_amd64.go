package clockd

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// stopRounds limits how often stopAll looks for new threads.
	stopRounds = 100
	// stopTimeout is the time limit for stopping one thread.
	stopTimeout = 300 * time.Millisecond
	stopPause   = 100 * time.Microsecond
	// stopEvent is the event by which the kernel reports that a thread has stopped.
	stopEvent = 128 // PTRACE_EVENT_STOP
)

// traced is a process whose threads are all stopped.
type traced struct {
	pid     int
	signals map[int]int // thread ID → signal to deliver when the thread continues
}

// whileStopped calls f while all threads of the process are stopped.
func whileStopped(pid int, f func(t *traced) error) error {
	var err error
	onThread(func() {
		t := &traced{pid: pid, signals: map[int]int{}}
		if err = t.stopAll(); err == nil {
			err = f(t)
		}
		for tid, sig := range t.signals {
			_, _, _ = unix.Syscall6(unix.SYS_PTRACE, unix.PTRACE_DETACH, uintptr(tid), 0, uintptr(sig), 0, 0)
		}
	})
	return err
}

// onThread runs f on a new OS thread and waits for that thread to exit. The exit detaches all
// tracees, including frozen ones, for which PTRACE_DETACH fails.
func onThread(f func()) {
	ended := make(chan int)
	go func() {
		runtime.LockOSThread() // never unlocked, so that the thread ends with the goroutine
		if unix.Gettid() == os.Getpid() {
			// The Go runtime never terminates the main thread, so f must run on another one.
			onThread(f)
			runtime.UnlockOSThread()
			ended <- 0
			return
		}
		f()
		ended <- unix.Gettid()
	}()
	thread := fmt.Sprintf("/proc/self/task/%d", <-ended)
	for end := time.Now().Add(stopTimeout); time.Now().Before(end); time.Sleep(stopPause) {
		if _, err := os.Stat(thread); err != nil {
			return
		}
	}
}

// stopAll stops all threads, including those created meanwhile. It interrupts all of them before it
// waits for any, since a thread stops only when it gets a CPU, which takes long on a busy machine.
func (t *traced) stopAll() error {
	seen := map[int]bool{}
	for range stopRounds {
		threads, err := numericNames(fmt.Sprintf("/proc/%d/task", t.pid))
		if err != nil {
			return err
		}
		threads = slices.DeleteFunc(threads, func(tid int) bool { return seen[tid] })
		if len(threads) == 0 && len(t.signals) == 0 {
			return unix.ESRCH
		}
		if len(threads) == 0 {
			return nil
		}
		var interrupted []int
		for _, tid := range threads {
			seen[tid] = true
			if err = unix.PtraceSeize(tid); err == nil {
				err = unix.PtraceInterrupt(tid)
			}
			switch {
			case err == nil:
				interrupted = append(interrupted, tid)
			case !errors.Is(err, unix.ESRCH): // ESRCH: the thread has ended
				return fmt.Errorf("cannot stop thread %d: %w", tid, err)
			}
		}
		for _, tid := range interrupted {
			if err := t.await(tid); err != nil {
				return fmt.Errorf("cannot stop thread %d: %w", tid, err)
			}
		}
	}
	return errors.New("the process keeps creating threads")
}

// await waits until an interrupted thread has stopped or ended.
func (t *traced) await(tid int) error {
	end := time.Now().Add(stopTimeout)
	var s unix.WaitStatus
	for {
		got, err := unix.Wait4(tid, &s, unix.WNOHANG|unix.WALL, nil)
		switch {
		case errors.Is(err, unix.EINTR):
		case err != nil:
			return err
		case got == tid && !s.Stopped():
			return nil // the thread has ended
		case got == tid:
			t.signals[tid] = 0
			if int(s)>>16 != stopEvent {
				t.signals[tid] = int(s.StopSignal())
			}
			return nil
		case time.Now().After(end):
			return errFrozen
		}
		time.Sleep(stopPause)
	}
}

// write writes to the memory of the process, including read-only pages.
func (t *traced) write(at uint64, b []byte) error {
	for tid := range t.signals {
		n, err := unix.PtracePokeData(tid, uintptr(at), b)
		if err == nil && n != len(b) {
			err = fmt.Errorf("only %d of %d bytes written", n, len(b))
		}
		return err
	}
	return unix.ESRCH
}

// readMemory reads the memory of a process.
func readMemory(pid int, at uint64, b []byte) error {
	n, err := unix.ProcessVMReadv(pid, []unix.Iovec{{Base: &b[0], Len: uint64(len(b))}},
		[]unix.RemoteIovec{{Base: uintptr(at), Len: len(b)}}, 0)
	if err == nil && n != len(b) {
		err = fmt.Errorf("only %d of %d bytes read", n, len(b))
	}
	return err
}

// numericNames returns the numeric entries of a directory, such as the PIDs in /proc.
func numericNames(dir string) ([]int, error) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	defer d.Close()
	names, err := d.Readdirnames(-1)
	var out []int
	for _, n := range names {
		if i, err := strconv.Atoi(n); err == nil {
			out = append(out, i)
		}
	}
	return out, err
}
