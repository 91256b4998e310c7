//go:build linux

package diskd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"github.com/faultline-dev/faultline/cluster/crashfs"
	"github.com/faultline-dev/faultline/docker/pods/disk"
)

// launches is what a supervisor needs to start its program again and again. supervisor.mu guards it.
type launches struct {
	stays    bool          // whether the supervisor outlives the program
	released chan struct{} // gets a value when stays is cleared
	tasks    sync.WaitGroup
	output   *output // nil before the first launch

	received []byte        // the chunks of the next tree
	tree     *crashfs.Tree // the last tree that was received
	placed   map[string]placed

	encoded   []byte // the recording that has ended
	recordErr error  // why no recording could begin
}

// release makes the supervisor end with its program again.
func (s *supervisor) release() {
	if s.stays {
		s.stays = false
		select {
		case s.released <- struct{}{}:
		default:
		}
	}
}

// halt kills the program, and keeps the supervisor.
func (s *supervisor) halt() error {
	s.stays = true
	s.noteMappings()
	return s.end()
}

func (s *supervisor) upload(q disk.Request) error {
	if q.Offset == 0 {
		s.received = nil
	}
	if q.Offset != len(s.received) || q.Offset+len(q.Data) > crashfs.MaxEncoded {
		return fmt.Errorf("disk: got a chunk at %d of a tree, after %d bytes", q.Offset, len(s.received))
	}
	s.received = append(s.received, q.Data...)
	return nil
}

// launch starts the program again. It gets a new mount, so the kernel's caches have nothing of the last run.
func (s *supervisor) launch(q disk.Request) error {
	if err := errors.Join(s.halt(), s.upload(q)); err != nil {
		return err
	}
	s.j.keepCache.Store(false)
	s.unmountData()
	var tree *crashfs.Tree
	if len(s.received) > 0 {
		if err := s.restore(); err != nil {
			return err
		}
		tree = s.tree
	}
	if err := s.renewJournal(); err != nil {
		return err
	}
	if s.encoded, s.recordErr = nil, nil; q.Record {
		s.record(tree)
	}
	if err := s.serve(); err != nil {
		return fmt.Errorf("disk: cannot mount over %s again: %w", s.Mount, err)
	}
	if err := s.bindFolders(); err != nil {
		return err
	}
	return s.restart()
}

// restore makes the received tree the content of the data folder.
func (s *supervisor) restore() error {
	tree, err := crashfs.DecodeTree(s.received, s.tree)
	if s.received = nil; err != nil {
		return err
	}
	s.tree = tree
	if s.placed, err = place(filepath.Join(s.Folder, disk.FilesDir), tree, s.placed); err != nil {
		return fmt.Errorf("disk: cannot restore the data folder: %w", err)
	}
	return nil
}

// renewJournal replaces the frozen journal. All that the folder has now is durable.
func (s *supervisor) renewJournal() error {
	old := s.j
	s.j = newJournal(old.trash, s.damage())
	s.j.faults = old.faults
	if old.kept == 0 {
		return nil
	}
	return errors.Join(os.RemoveAll(old.trash), os.Mkdir(old.trash, 0o700))
}

func (s *supervisor) restart() (err error) {
	if s.output != nil {
		s.output.close()
	}
	if s.output, err = newOutput(); err != nil {
		return fmt.Errorf("disk: %w", err)
	}
	defer s.output.w.Close()
	if err := s.start(); err != nil {
		return err
	}
	s.ended = make(chan struct{})
	s.tasks.Go(s.reap)
	return nil
}

func (s *supervisor) outcome() (o disk.Outcome) {
	select {
	case <-s.ended:
		o.Ended, o.Code = true, s.code
	default:
	}
	if s.output != nil {
		o.Output = s.output.tail(o.Ended)
	}
	return o
}
