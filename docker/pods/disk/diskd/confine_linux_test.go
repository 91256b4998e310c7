package diskd

import (
	"bytes"
	"debug/elf"
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// confinedThread keeps a confined thread alive until the test ends. In production, such a thread
// exists briefly whenever a program starts.
func confinedThread(t *testing.T) {
	t.Helper()
	ready, end, done := make(chan error), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		runtime.LockOSThread() // never unlocked, so that the thread ends with the goroutine
		if unix.Gettid() == unix.Getpid() {
			defer runtime.UnlockOSThread()
			confinedThread(t)
			ready <- nil
			return
		}
		ready <- confine()
		<-end
	}()
	if err := <-ready; err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { close(end); <-done })
}

// The program cannot get SYS_ADMIN, and is not restricted otherwise.
func TestTheProgramIsConfined(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs to be root")
	}
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	hidden := t.TempDir()
	if err := os.WriteFile(filepath.Join(hidden, "file"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	confinedThread(t)
	const script = `ls "$0/file" 2>/dev/null && echo "the hidden file"
touch "$0/file" 2>/dev/null && echo "the hidden folder"
umount "$0" 2>/dev/null && echo "an unmount"
ls "/proc/$PPID/root/$0/file" 2>/dev/null && echo "the supervisor's files"
tr '\\0' '\\n' <"/proc/$PPID/environ" 2>/dev/null | grep -q PATH= && echo "the supervisor's environment"
cat /proc/$PPID/task/*/environ 2>/dev/null | grep -q PATH= && echo "a thread's environment"
grep -E '^(Cap(Prm|Eff|Bnd)|NoNewPrivs|Seccomp):' /proc/self/status
unshare -U true 2>/dev/null && echo "a user namespace"
unshare -m true 2>/dev/null && echo "a mount namespace"
mount -t tmpfs none /mnt 2>/dev/null && echo "a mount"
dmesg -S >/dev/null 2>&1 && echo "the kernel's log"
(sleep 0 & wait) && echo children`
	p, err := startConfined("/bin/sh", []string{"sh", "-c", script, hidden}, hidden, &os.ProcAttr{Files: []*os.File{nil, w, w}})
	if err != nil {
		t.Fatal(err)
	}
	_ = w.Close()
	b, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := p.Wait(); err != nil {
		t.Fatal(err)
	}
	seen := map[string]string{}
	for line := range strings.Lines(string(b)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		seen[name] = strings.TrimSpace(value)
	}
	for _, set := range []string{"CapPrm", "CapEff", "CapBnd"} {
		if n, err := strconv.ParseUint(seen[set], 16, 64); err != nil || n&(1<<unix.CAP_SYS_ADMIN) != 0 {
			t.Errorf("%s is %q", set, seen[set])
		}
	}
	if seen["NoNewPrivs"] != "1" || seen["Seccomp"] != "2" {
		t.Errorf("NoNewPrivs is %q, Seccomp %q", seen["NoNewPrivs"], seen["Seccomp"])
	}
	for _, got := range []string{
		"a user namespace", "a mount namespace", "a mount", "the hidden file", "the hidden folder", "an unmount",
		"the supervisor's files", "the supervisor's environment", "a thread's environment", "the kernel's log",
	} {
		if _, ok := seen[got]; ok {
			t.Errorf("it got %s", got)
		}
	}
	if _, ok := seen["children"]; !ok {
		t.Errorf("it cannot start processes:\n%s", b)
	}
	// This process has kept its capabilities.
	status, err := os.ReadFile("/proc/self/status")
	if err != nil || !strings.Contains(string(status), "NoNewPrivs:\t0") {
		t.Errorf("the supervisor lost its rights: %v", err)
	}
}

// A program that makes 32-bit system calls cannot get a user namespace either.
func TestOtherSystemCallsAreForbidden(t *testing.T) {
	if os.Getuid() != 0 || runtime.GOARCH != "amd64" {
		t.Skip("needs to be root on amd64")
	}
	code := []byte{
		0xb8, 0x36, 0x01, 0x00, 0x00, // mov eax, 310: unshare of the 32-bit calls
		0xbb, 0x00, 0x00, 0x00, 0x10, // mov ebx, CLONE_NEWUSER
		0xcd, 0x80, // int 0x80
		0x89, 0xc7, // mov edi, eax
		0xf7, 0xdf, // neg edi
		0xb8, 0x3c, 0x00, 0x00, 0x00, // mov eax, 60: exit of the 64-bit calls
		0x0f, 0x05, // syscall
	}
	const base, headers = 0x400000, 64 + 56
	size := uint64(headers + len(code))
	var file bytes.Buffer
	for _, part := range []any{
		elf.Header64{
			Ident: [elf.EI_NIDENT]byte{0x7f, 'E', 'L', 'F', byte(elf.ELFCLASS64), byte(elf.ELFDATA2LSB), byte(elf.EV_CURRENT)},
			Type:  uint16(elf.ET_EXEC), Machine: uint16(elf.EM_X86_64), Version: uint32(elf.EV_CURRENT),
			Entry: base + headers, Phoff: 64, Ehsize: 64, Phentsize: 56, Phnum: 1,
		},
		elf.Prog64{Type: uint32(elf.PT_LOAD), Flags: uint32(elf.PF_R | elf.PF_X), Vaddr: base, Paddr: base, Filesz: size, Memsz: size, Align: 0x1000},
		code,
	} {
		if err := binary.Write(&file, binary.LittleEndian, part); err != nil {
			t.Fatal(err)
		}
	}
	path := filepath.Join(t.TempDir(), "unshare32")
	if err := os.WriteFile(path, file.Bytes(), 0o755); err != nil {
		t.Fatal(err)
	}
	p, err := startConfined(path, []string{path}, t.TempDir(), &os.ProcAttr{})
	if err != nil {
		t.Fatal(err)
	}
	state, err := p.Wait()
	if err != nil || state.ExitCode() != int(unix.ENOSYS) {
		t.Errorf("unshare returned %v, %v; want %d", state, err, unix.ENOSYS)
	}
}

func TestCommandsAreConfined(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs to be root")
	}
	hidden := t.TempDir()
	code, err := RunBeside(Config{Folder: hidden, Command: []string{"sh", "-c", `exec 2>/dev/null; touch "$0/file" || unshare -m true || exit 7`, hidden}})
	if code != 7 || err != nil {
		t.Errorf("exit code %d, %v", code, err)
	}
}

// An image chooses the working directory and the environment, and its server can replace /dev/null.
func TestNothingOpenLeadsToTheHiddenFolder(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs to be root")
	}
	hidden := t.TempDir()
	t.Chdir(hidden)
	t.Setenv("PWD", "/proc/self/cwd")
	code, err := RunBeside(Config{Folder: hidden, Command: []string{"sh", "-c", `touch file 2>/dev/null && exit 1; test -p /dev/stdin || exit 2`}})
	if code != 0 || err != nil {
		t.Errorf("exit code %d, %v", code, err)
	}
}
