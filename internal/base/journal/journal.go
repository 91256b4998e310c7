// Package journal keeps a file with one JSON value on each line, from which interrupted work can be continued.
// A crash may leave the last line incomplete. That line does not count.
package journal

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
)

// blockSize is how much Open reads at once to find the end of the last whole line.
const blockSize = 64 << 10

// ErrInUse means that the journal is open elsewhere.
var ErrInUse = errors.New("another faultline is writing the journal")

// A File is a journal that is open for appending.
type File struct {
	path string
	file *os.File
}

// Open creates a journal, or opens one to continue it. It stays locked until Close.
func Open(path string) (*File, error) {
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644) //nolint:gosec // runs are for everyone to read
	if err != nil {
		return nil, err
	}
	locked := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) //nolint:gosec // a descriptor is small
	if errors.Is(locked, syscall.EWOULDBLOCK) {                              // some file systems have no locks
		return nil, errors.Join(fmt.Errorf("%w %s; wait for it, or omit --resume", ErrInUse, path), file.Close())
	}
	if err := dropIncompleteLine(file); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return &File{path, file}, nil
}

func dropIncompleteLine(file *os.File) error {
	end, err := file.Seek(0, io.SeekEnd)
	if err != nil {
		return err
	}
	block := make([]byte, blockSize)
	for end > 0 {
		start := max(0, end-blockSize)
		part := block[:end-start]
		if _, err := file.ReadAt(part, start); err != nil {
			return err
		}
		if i := bytes.LastIndexByte(part, '\n'); i >= 0 {
			return file.Truncate(start + int64(i) + 1)
		}
		end = start
	}
	return file.Truncate(0)
}

// Add appends a line.
func (f *File) Add(value any) error {
	line, err := json.Marshal(value)
	if err != nil {
		return err
	}
	_, err = f.file.Write(append(line, '\n'))
	return err
}

// Replace puts other lines in the place of all. A crash leaves either the old journal or the new one.
func (f *File) Replace(values []any) error {
	temporary := f.path + ".new"
	if err := os.RemoveAll(temporary); err != nil {
		return err
	}
	fresh, err := Open(temporary)
	if err != nil {
		return err
	}
	for _, value := range values {
		if err == nil {
			err = fresh.Add(value)
		}
	}
	if err == nil {
		err = fresh.file.Sync()
	}
	if err == nil {
		err = os.Rename(temporary, f.path)
	}
	if err == nil {
		f.file, fresh.file = fresh.file, f.file
	}
	return errors.Join(err, fresh.Close())
}

// Close releases the journal.
func (f *File) Close() error { return f.file.Close() }
