//go:build linux

package diskd

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"github.com/faultline-dev/faultline/cluster/crashfs"
)

// walk calls visit for a folder and all below it, with paths that are relative to it.
func walk(dir string, visit func(name string, info fs.FileInfo) error) error {
	return filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err != nil {
			return err
		}
		name, err := filepath.Rel(dir, path)
		if err != nil {
			return err
		}
		return visit(name, info)
	})
}

// readTree reads a folder that no program uses.
func readTree(dir string) (*crashfs.Tree, error) {
	var (
		entries []crashfs.Entry
		names   = map[uint64]string{} // by inode number
		usage   crashfs.Usage
	)
	err := walk(dir, func(name string, info fs.FileInfo) (err error) {
		if err := usage.AddEntry(); err != nil {
			return err
		}
		a, number := accessOf(info), status(info).Ino
		e := crashfs.Entry{Path: name, Mode: a.mode, UID: a.uid, GID: a.gid, Link: names[number]}
		e.Modified = modifiedOf(status(info))
		switch {
		case e.Link != "" || info.IsDir():
		case a.mode&fs.ModeSymlink != 0:
			e.Target, err = os.Readlink(filepath.Join(dir, name))
		case a.mode.IsRegular():
			e.Content, err = readContent(filepath.Join(dir, name), info.Size(), &usage)
		default:
			return nil // a socket or a pipe
		}
		entries, names[number] = append(entries, e), name
		return err
	})
	if err != nil {
		return nil, err
	}
	return crashfs.NewTree(entries...)
}

func readContent(path string, size int64, usage *crashfs.Usage) (*crashfs.Content, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return usage.ReadContent(f, size)
}

// placed is a file as place has left it.
type placed struct {
	content *crashfs.Content
	// fingerprint is zero if it might not show a change, so that the next call of place writes the file again.
	fingerprint
}

// fingerprint changes when a program changes a file.
type fingerprint struct {
	number            uint64
	modified, changed syscall.Timespec
}

func fingerprintOf(info fs.FileInfo) fingerprint {
	st := status(info)
	return fingerprint{st.Ino, st.Mtim, st.Ctim}
}

// coarsestTime is more than the coarsest unit in which file systems store times. A write is certain to change
// the modification time of a file only if that time is at least so old.
const coarsestTime = 2 * time.Second

// place makes a tree the content of a folder. It does not write the files again that its last call has
// placed, unless they differ in the tree or were changed since.
func place(dir string, tree *crashfs.Tree, last map[string]placed) (map[string]placed, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer func() { _ = root.Close() }() // nothing is written through it
	now, err := weed(dir, tree, last)
	if err != nil {
		return nil, err
	}
	for _, e := range tree.Entries() {
		if _, stays := now[e.Path]; stays {
			continue
		}
		if err := e.Create(root); err != nil {
			return nil, err
		}
		if err := e.SetAccess(root); err != nil {
			return nil, err
		}
	}
	for _, e := range tree.Entries() { // only now, since each new entry has changed the time of its folder
		now[e.Path], err = date(filepath.Join(dir, e.Path), e, now[e.Path])
		if err != nil {
			return nil, err
		}
	}
	return now, nil
}

// date gives the entry at a path its modification time. was is what the last call of place has left there.
func date(path string, e crashfs.Entry, was placed) (placed, error) {
	known := !e.Modified.IsZero()
	stayed := e.Mode.IsRegular() && was.number != 0
	if stayed && (!known || e.Modified.Equal(time.Unix(was.modified.Unix()))) {
		return was, nil
	}
	if !known {
		e.Modified = time.Now().Add(-coarsestTime)
	}
	if err := setModified(path, e.Modified); err != nil {
		return placed{}, fmt.Errorf("cannot set the modification time of %s: %w", e.Path, err)
	}
	if !e.Mode.IsRegular() || time.Since(e.Modified) < coarsestTime {
		return placed{}, nil
	}
	info, err := os.Lstat(path)
	if err != nil {
		return placed{}, err
	}
	return placed{e.Content, fingerprintOf(info)}, nil
}

// weed removes from a folder what differs from a tree, and returns the rest.
func weed(dir string, tree *crashfs.Tree, last map[string]placed) (map[string]placed, error) {
	wanted, rest := map[string]crashfs.Entry{}, map[string]placed{}
	for _, e := range tree.Entries() {
		wanted[e.Path] = e
	}
	return rest, walk(dir, func(name string, info fs.FileInfo) error {
		e, ok := wanted[name]
		was, want, path := last[name], access{e.Mode, e.UID, e.GID}, filepath.Join(dir, name)
		unchanged := was.fingerprint == fingerprintOf(info) && status(info).Nlink == 1 && accessOf(info) == want
		switch {
		case info.IsDir() && e.Mode.IsDir():
			if accessOf(info) != want {
				want.giveTo(path)
			}
		case ok && unchanged && e.Link == "" && was.content.Equal(e.Content):
		default:
			if err := os.RemoveAll(path); err != nil || !info.IsDir() {
				return err
			}
			return filepath.SkipDir
		}
		rest[name] = was
		return nil
	})
}
