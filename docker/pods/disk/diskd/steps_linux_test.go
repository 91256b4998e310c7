package diskd

import (
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster/crashfs"
)

// A step makes the same system calls in a folder of any file system.
type step struct {
	text string
	do   func(dir string) error
}

func (s step) String() string { return s.text }

// perform performs the steps. Those that find a name missing or taken do nothing.
func perform(dir string, steps []step) error {
	for _, s := range steps {
		err := s.do(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrExist) {
			return fmt.Errorf("%s: %w", s, err)
		}
	}
	return nil
}

func withFile(path string, flags int, f func(fd int) error) error {
	fd, err := unix.Open(path, flags|unix.O_CLOEXEC, 0o644)
	if err != nil {
		return err
	}
	return errors.Join(f(fd), unix.Close(fd))
}

func onFile(text, name string, flags int, f func(fd int) error) step {
	return step{text + " " + name, func(dir string) error { return withFile(filepath.Join(dir, name), flags, f) }}
}

func onNames(text, from, to string, f func(from, to string) error) step {
	return step{text + " " + from + " " + to, func(dir string) error {
		return f(filepath.Join(dir, from), filepath.Join(dir, to))
	}}
}

func writeWith(text, name string, flags int, off int64, data string) step {
	text = fmt.Sprintf("%s %s", text, brief([]byte(data)))
	return onFile(text, name, unix.O_WRONLY|unix.O_CREAT|flags, func(fd int) error {
		_, err := unix.Pwrite(fd, []byte(data), off)
		return err
	})
}

func writeTo(name string, off int64, data string) step {
	return writeWith(fmt.Sprint("write at ", off), name, 0, off, data)
}

func appendTo(name, data string) step { return writeWith("append", name, unix.O_APPEND, 0, data) }
func rewrite(name, data string) step  { return writeWith("rewrite", name, unix.O_TRUNC, 0, data) }
func fsync(name string) step          { return onFile("fsync", name, unix.O_RDONLY, unix.Fsync) }
func fdatasync(name string) step      { return onFile("fdatasync", name, unix.O_RDWR, unix.Fdatasync) }
func rename(from, to string) step     { return onNames("rename", from, to, unix.Rename) }

func exchange(from, to string) error {
	return unix.Renameat2(unix.AT_FDCWD, from, unix.AT_FDCWD, to, unix.RENAME_EXCHANGE)
}

func unlink(name string) step {
	return step{"unlink " + name, func(dir string) error { return unix.Unlink(filepath.Join(dir, name)) }}
}

func truncate(name string, size int64) step {
	return onFile(fmt.Sprint("truncate to ", size), name, unix.O_RDWR, func(fd int) error {
		return unix.Ftruncate(fd, size)
	})
}

func fallocate(name string, mode uint32, off, size int64) step {
	text := fmt.Sprintf("fallocate(%d) %d at %d", mode, size, off)
	return onFile(text, name, unix.O_RDWR|unix.O_CREAT, func(fd int) error {
		return unix.Fallocate(fd, mode, off, size)
	})
}

// writeBack writes one page, as the kernel may do at any time. Faultline's file system does not notice it.
func writeBack(name string, page int64) step {
	const andWait = unix.SYNC_FILE_RANGE_WRITE | unix.SYNC_FILE_RANGE_WAIT_AFTER
	return onFile(fmt.Sprint("write back page ", page), name, unix.O_RDONLY, func(fd int) error {
		return unix.SyncFileRange(fd, page*crashfs.PageSize, crashfs.PageSize, andWait)
	})
}

// commit makes the journal durable, as another program may do at any time. It acts outside the folder.
func commit() step {
	return step{"commit", func(dir string) error {
		return errors.Join(withFile(dir+".commit", unix.O_CREAT|unix.O_WRONLY, unix.Fsync), os.Remove(dir+".commit"))
	}}
}

func wait(d time.Duration) step {
	return step{fmt.Sprint("wait ", d), func(string) error {
		time.Sleep(d)
		return nil
	}}
}

// randomSteps returns up to 25 steps on a few names in two folders.
func randomSteps(seed uint64) []step {
	rng := rand.New(rand.NewPCG(seed, 0))
	steps := make([]step, 3+rng.IntN(23))
	for i := range steps {
		steps[i] = randomStep(rng, string(rune('A'+i)))
	}
	return steps
}

func randomStep(rng *rand.Rand, letter string) step {
	const punch = unix.FALLOC_FL_PUNCH_HOLE | unix.FALLOC_FL_KEEP_SIZE
	names := []string{"a", "log", "b", "d/a"}
	first := rng.IntN(len(names))
	name, other := names[first], names[(first+1+rng.IntN(len(names)-1))%len(names)]
	longest := []int{100, 6000}[rng.IntN(2)] // within a page, or across pages
	data := strings.Repeat(letter, 1+rng.IntN(longest))
	off, page := rng.Int64N(9000), rng.Int64N(3)
	choices := []step{
		appendTo(name, data), appendTo(name, data), writeTo(name, off, data), writeTo(name, off, data),
		rewrite(name, data), truncate(name, off*rng.Int64N(2)),
		fallocate(name, 0, 0, 1+2*off), fallocate(name, punch, page*crashfs.PageSize, crashfs.PageSize),
		rename(name, other), rename(name, other), unlink(name),
		onNames("link", name, other, unix.Link), onNames("exchange", name, other, exchange),
		fsync(name), fdatasync(name), fdatasync(name), fsync(filepath.Dir(name)),
		writeBack(name, page), writeBack(name, page), commit(),
	}
	return choices[rng.IntN(len(choices))]
}

// brief writes long runs of one byte as in "(a×4096)", and a zero as "0".
func brief(data []byte) string {
	var b strings.Builder
	for rest := string(data); rest != ""; {
		n := len(rest) - len(strings.TrimLeft(rest, rest[:1]))
		char := strings.ReplaceAll(rest[:1], "\x00", "0")
		if n > 9 {
			fmt.Fprintf(&b, "(%s×%d)", char, n)
		} else {
			b.WriteString(strings.Repeat(char, n))
		}
		rest = rest[n:]
	}
	return b.String()
}

// show describes the regular files of a tree.
func show(tree *crashfs.Tree) string {
	var files []string
	for _, e := range tree.Entries() {
		if e.Mode.IsRegular() {
			files = append(files, e.Path+"="+brief(e.Content.Bytes()))
		}
	}
	return strings.Join(files, " ")
}
