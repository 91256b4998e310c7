//go:build linux

// Package diskd simulates disk failures of a database. The database runs as a child of a supervisor,
// which mounts its own file system over the data folder. So the supervisor can make writes and
// syncs fail, delay them or corrupt their data. It can also simulate a power failure, which loses
// unsynced data.
//
// Package cluster/crashfs says what a power failure can lose. For the search of crash states, the
// supervisor also records the file operations, and starts the program again on a given folder.
//
// The system calls sync and syncfs make nothing durable, since the kernel does not pass them to
// this file system.
package diskd

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
	"golang.org/x/sys/unix"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/docker/pods/disk"
	"github.com/faultline-dev/faultline/docker/pods/internal/threads"
)

// Names within the volume.
const (
	trashDir  = "trash"
	trapsName = "traps.json"
)

// powerLost is the exit code after a power failure, as for any process that was killed with
// SIGKILL.
const powerLost = 137

// Config describes the program to supervise.
type Config struct {
	// Folder contains the data and the supervisor's own files; "" means the constant Folder.
	Folder string
	// Mount is the program's data folder.
	Mount string
	// Folders are further paths. Each shows its Subfolder of Mount, which must exist.
	Folders []string
	// Address is the address at which the supervisor receives requests (see agent.SideName).
	Address string
	// Key authenticates requests. The agent has the same key.
	Key agent.Key
	// Command is the program to run.
	Command []string
	// User is the USER[:GROUP] as whom the program runs; "" means the supervisor's.
	User string
	// Record makes the supervisor record the file operations of the program's first start.
	Record bool
}

const (
	// attrAge is how long the kernel may cache file attributes. This is safe, since only the
	// supervisor changes the files.
	attrAge = time.Second
	// transferMost limits the size of one read or write.
	transferMost = 1 << 20
	endTimeout   = 5 * time.Second
)

// supervisor mounts a file system and runs the program that uses it.
type supervisor struct {
	Config
	j     *journal
	log   *log.Logger // logs all FUSE requests; may be nil
	user  *account    // nil if Config.User is ""
	child int
	code  int           // exit code of the program; valid once ended is closed
	ended chan struct{} // closed when the program has ended

	mu  sync.Mutex // allows only one request at a time
	cut bool       // whether a power failure was simulated
	launches
}

// Run mounts the file system, runs the program and returns its exit code.
func Run(ctx context.Context, cfg Config) (code int, err error) {
	cfg.Folder = cmp.Or(cfg.Folder, disk.Folder)
	s := &supervisor{Config: cfg, ended: make(chan struct{})}
	if s.user, err = findAccount(cfg.User); err != nil {
		return 0, err
	}
	if err := s.prepare(); err != nil {
		return 0, fmt.Errorf("disk: %w", err)
	}
	if s.Record {
		s.record(nil)
	}
	if err := s.mount(); err != nil {
		return 0, err
	}
	defer s.unmount()
	if err := s.bindFolders(); err != nil {
		return 0, err
	}
	ctx, stop := context.WithCancel(ctx)
	s.released = make(chan struct{}, 1)
	defer s.tasks.Wait()
	defer stop()
	signals := make(chan os.Signal, 16)
	signal.Notify(signals, syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP, syscall.SIGQUIT)
	defer signal.Stop(signals)
	if err := s.start(); err != nil {
		return 0, err
	}
	s.tasks.Go(s.reap)
	ended, served := s.ended, make(chan error, 1)
	s.tasks.Go(func() { served <- agent.ServeSide(ctx, cfg.Address, cfg.Key, s.answer) })
	return s.wait(ended, signals, served)
}

// RunBeside runs an extra program in a supervisor's container, with the same restrictions as the
// supervised program, and returns its exit code. It uses only cfg.Folder, cfg.Command and
// cfg.User.
func RunBeside(cfg Config) (code int, err error) {
	cfg.Folder = cmp.Or(cfg.Folder, disk.Folder)
	s := &supervisor{Config: cfg, ended: make(chan struct{})}
	if s.user, err = findAccount(cfg.User); err != nil {
		return 0, err
	}
	if err := s.start(); err != nil {
		return 0, err
	}
	s.reap()
	return s.code, nil
}

// wait waits until the program ends and returns its exit code. It keeps waiting while s.stays is set.
func (s *supervisor) wait(ended chan struct{}, signals chan os.Signal, served chan error) (int, error) {
	for {
		select {
		case sig := <-signals:
			s.forward(sig)
		case err := <-served:
			s.mu.Lock()
			defer s.mu.Unlock()
			s.killAll()
			s.j.traps.kill()
			<-s.ended
			return 0, err
		case <-s.released:
			s.mu.Lock()
			ended = s.ended
			s.mu.Unlock()
		case <-ended:
			s.mu.Lock() // waits for an OpPower request in flight
			if s.stays || ended != s.ended {
				s.mu.Unlock()
				ended = nil
				continue
			}
			defer s.mu.Unlock()
			if s.cut {
				time.Sleep(answerTime)
				return powerLost, nil
			}
			return s.code, errors.Join(s.end(), s.save())
		}
	}
}

// forward passes a signal on to the program. The supervisor then ends when the program does.
func (s *supervisor) forward(sig os.Signal) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n, ok := sig.(syscall.Signal); ok {
		_ = syscall.Kill(s.child, n)
	}
	s.release()
}

// answerTime is how long the supervisor delays its exit, so that the reply to OpPower is sent.
const answerTime = 20 * time.Millisecond

// prepare creates the folders and deletes the files that the program removed before the restart.
func (s *supervisor) prepare() error {
	trash := filepath.Join(s.Folder, trashDir)
	err := errors.Join(os.MkdirAll(s.Folder, 0o755), os.RemoveAll(trash), os.Mkdir(trash, 0o700), os.MkdirAll(s.Mount, 0o755))
	if err != nil {
		return err
	}
	// Reject symbolic links: a link to /proc would make us mount over /proc, which we still need.
	if target, err := filepath.EvalSymlinks(s.Mount); err != nil || target != filepath.Clean(s.Mount) {
		return errors.Join(fmt.Errorf("%s must be a folder, not a link", s.Mount), err)
	}
	files := filepath.Join(s.Folder, disk.FilesDir)
	if err := os.Mkdir(files, 0o755); err == nil {
		err = s.likeMount(files)
		if err != nil {
			return err
		}
	} else if !os.IsExist(err) {
		return err
	}
	var d cluster.Damage
	if b, err := os.ReadFile(filepath.Join(s.Folder, disk.StateName)); err == nil {
		if err := json.Unmarshal(b, &d); err != nil {
			return fmt.Errorf("%s: %w", disk.StateName, err)
		}
	}
	s.j = newJournal(trash, d)
	return nil
}

// likeMount gives the new folder `files` the owner and permissions of the mount point, and the working
// directory if that is below. If they belong to root, the program's user gets them.
func (s *supervisor) likeMount(files string) error {
	var st syscall.Stat_t
	err := syscall.Stat(s.Mount, &st)
	if err != nil {
		return err
	}
	if st.Uid == 0 && s.user != nil {
		st.Uid, st.Gid = s.user.Uid, s.user.Gid
	}
	folders := []string{files}
	wd, _ := unix.Getwd()
	if below, ok := strings.CutPrefix(wd, filepath.Clean(s.Mount)+"/"); ok {
		for name := range strings.SplitSeq(below, "/") {
			folders = append(folders, filepath.Join(folders[len(folders)-1], name))
		}
	}
	for _, dir := range folders {
		err = errors.Join(err, os.MkdirAll(dir, 0o755), os.Chmod(dir, os.FileMode(st.Mode&0o777)), os.Chown(dir, int(st.Uid), int(st.Gid)))
	}
	return err
}

// ignoreLinks bind-mounts a folder onto itself with nosymfollow. Otherwise the program could use a
// symbolic link to reach other files with the supervisor's privileges.
func ignoreLinks(folder string) error {
	const noLinks = 0x2000 // ST_NOSYMFOLLOW in the answer of statfs
	err := unix.Mount(folder, folder, "", unix.MS_BIND, "")
	if err != nil {
		return fmt.Errorf("disk: cannot mount %s over itself: %w", folder, err)
	}
	var st unix.Statfs_t
	if err = unix.Statfs(folder, &st); err == nil {
		keep := uintptr(st.Flags) & (unix.MS_NOSUID | unix.MS_NODEV | unix.MS_NOEXEC) // these flags have the same values in statfs and mount
		err = errors.Join(unix.Mount("", folder, "", unix.MS_REMOUNT|unix.MS_BIND|unix.MS_NOSYMFOLLOW|keep, ""), unix.Statfs(folder, &st))
	}
	if err == nil && st.Flags&noLinks == 0 { // older kernels ignore the unknown option
		err = errors.New("disk faults require Linux 5.10")
	}
	if err != nil {
		return errors.Join(fmt.Errorf("disk: cannot disable symbolic links in %s: %w", folder, err), unix.Unmount(folder, unix.MNT_DETACH))
	}
	return nil
}

// bindFolders mounts the subfolders of the file system at Config.Folders.
func (s *supervisor) bindFolders() error {
	for _, folder := range s.Folders {
		from := filepath.Join(s.Mount, disk.Subfolder(folder))
		for _, path := range []string{from, folder} {
			if target, err := filepath.EvalSymlinks(path); err != nil || target != filepath.Clean(path) {
				return errors.Join(fmt.Errorf("disk: %s must be a folder, not a link", path), err)
			}
		}
		if err := unix.Mount(from, folder, "", unix.MS_BIND, ""); err != nil {
			return fmt.Errorf("disk: cannot mount over %s: %w", folder, err)
		}
	}
	return nil
}

// unmount removes the FUSE mount and the bind mounts.
func (s *supervisor) unmount() {
	s.unmountData()
	_ = unix.Unmount(s.Folder, unix.MNT_DETACH)
}

func (s *supervisor) unmountData() {
	for _, folder := range s.Folders {
		_ = unix.Unmount(folder, unix.MNT_DETACH)
	}
	_ = unix.Unmount(s.Mount, unix.MNT_DETACH)
}

func (s *supervisor) mount() error {
	// In a new PID namespace (see package supervisor), /proc still shows the parent namespace.
	// Mount a fresh one.
	if self, _ := os.Readlink("/proc/self"); isFirst() && self != "1" {
		if err := unix.Mount("proc", "/proc", "proc", unix.MS_NOSUID|unix.MS_NODEV|unix.MS_NOEXEC, ""); err != nil {
			return fmt.Errorf("disk: cannot mount /proc: %w", err)
		}
	}
	if err := ignoreLinks(s.Folder); err != nil {
		return err
	}
	err := s.serve()
	if err != nil {
		_ = unix.Unmount(s.Folder, unix.MNT_DETACH)
		return fmt.Errorf("disk: cannot mount over %s: %w; this requires /dev/fuse and the capability SYS_ADMIN", s.Mount, err)
	}
	return nil
}

// serve mounts the file system and answers its requests. It does not use the library's mount
// function: the container could hang if the supervisor was killed during that call.
func (s *supervisor) serve() error {
	fd, err := unix.Open("/dev/fuse", unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	how := fmt.Sprintf("fd=%d,rootmode=%o,user_id=%d,group_id=%d,max_read=%d,allow_other,default_permissions",
		fd, unix.S_IFDIR, os.Geteuid(), os.Getegid(), transferMost)
	if err := unix.Mount("faultline", s.Mount, "fuse.faultline", unix.MS_NOSUID|unix.MS_NODEV, how); err != nil {
		return errors.Join(err, unix.Close(fd))
	}
	age := attrAge
	options := &fs.Options{
		AttrTimeout: &age, EntryTimeout: &age,
		// Splicing would write to /dev/null, which the program can replace by a link.
		MountOptions: fuse.MountOptions{
			Name: "faultline", DisableSplice: true, MaxWrite: transferMost, Debug: s.log != nil, Logger: s.log,
			ExplicitDataCacheControl: true, // see node.caching
			// Otherwise the kernel asks for a file's capabilities before each write. The mount ignores them.
			ExtraCapabilities: fuse.CAP_HANDLE_KILLPRIV_V2,
		},
	}
	files := fs.NewNodeFS(tree(filepath.Join(s.Folder, disk.FilesDir), s.j), options)
	server, err := fuse.NewServer(writeBacks{files}, fmt.Sprint("/dev/fd/", fd), &options.MountOptions)
	if err == nil {
		go func(j *journal) {
			server.Serve()
			j.closeFiles()
		}(s.j)
		err = server.WaitMount()
	}
	if err != nil {
		return errors.Join(err, unix.Unmount(s.Mount, unix.MNT_DETACH))
	}
	return nil
}

// start starts the program in its own process group and without the supervisor's capabilities.
func (s *supervisor) start() error {
	path, err := exec.LookPath(s.Command[0])
	if err != nil {
		return fmt.Errorf("disk: %w", err)
	}
	// Standard input is an empty pipe. The program could have replaced /dev/null by a link to a file
	// that only the supervisor can open.
	null, end, err := os.Pipe()
	if err != nil {
		return fmt.Errorf("disk: %w", err)
	}
	defer null.Close()
	_ = end.Close() // nothing was written
	// Look the working directory up again, since it may be under a mount. os.Getwd could return the
	// image's $PWD, such as /proc/self/cwd, which leads past the mount.
	dir, err := unix.Getwd()
	if err != nil {
		dir = "/"
	}
	attr := &os.ProcAttr{Dir: dir, Files: []*os.File{null, os.Stdout, os.Stderr}, Sys: &syscall.SysProcAttr{Setpgid: true}}
	if s.output != nil {
		attr.Files[1], attr.Files[2] = s.output.w, s.output.w
	}
	s.user.apply(attr)
	p, err := startConfined(path, s.Command, s.Folder, attr)
	if err != nil {
		return fmt.Errorf("disk: cannot start the program: %w", err)
	}
	s.child = p.Pid
	return nil
}

// reap waits for the program to exit. If the supervisor is PID 1, it also reaps orphans.
func (s *supervisor) reap() {
	which := s.child
	if isFirst() {
		which = -1
	}
	for {
		var st syscall.WaitStatus
		pid, err := syscall.Wait4(which, &st, 0, nil)
		switch {
		case errors.Is(err, syscall.EINTR):
		case err != nil:
			s.code = powerLost // cannot happen: the kernel keeps the exit status of a child process
			close(s.ended)
			return
		case pid == s.child:
			s.code = st.ExitStatus()
			if st.Signaled() {
				s.code = 128 + int(st.Signal())
			}
			close(s.ended)
			return
		}
	}
}

// isFirst reports whether this is the first process of a container. When it ends, the kernel kills
// all others.
func isFirst() bool { return os.Getpid() == 1 }

// killAll kills the program and all processes that it started.
func (s *supervisor) killAll() {
	if isFirst() {
		_ = syscall.Kill(-1, syscall.SIGKILL)
	}
	_ = syscall.Kill(-s.child, syscall.SIGKILL)
}

func (s *supervisor) answer(ctx context.Context, body json.RawMessage) (any, error) {
	var q disk.Request
	if err := json.Unmarshal(body, &q); err != nil {
		return nil, fmt.Errorf("disk: cannot parse the request: %w", err)
	}
	if q.Op == disk.OpClock { // a wait for the lock would make the time less exact
		return monotonic(), nil
	}
	s.mu.Lock()
	if q.Op == disk.OpSprung { // waits, so it must not hold the lock
		t := s.j.traps
		s.mu.Unlock()
		return t.sprung(ctx, q.ID), nil
	}
	defer s.mu.Unlock()
	switch q.Op {
	case disk.OpCount:
		return s.j.operations(), nil
	case disk.OpRecorded:
		return s.recorded(q.Offset)
	case disk.OpHalt:
		return nil, s.halt()
	case disk.OpUpload:
		return nil, s.upload(q)
	case disk.OpLaunch:
		return nil, s.launch(q)
	case disk.OpEnded:
		return s.outcome(), nil
	case disk.OpTraps:
		s.j.traps.update(q.Traps, q.ID)
	case disk.OpCalls:
		return s.j.traps.take(), nil
	case disk.OpFaults:
		s.j.mu.Lock()
		s.j.faults = q.Faults
		s.j.mu.Unlock()
	case disk.OpPause:
		return pause()
	case disk.OpResume:
		threads.Continue()
	case disk.OpDamage:
	case disk.OpSync:
		s.j.syncAll(filepath.Join(s.Folder, disk.FilesDir))
	case disk.OpKill:
		s.release()
		if err := s.end(); err != nil {
			return nil, err
		}
	case disk.OpPower:
		s.release()
		s.cut = true
		writing := s.j.writing()
		if err := s.end(); err != nil {
			return nil, err
		}
		s.j.lose(q, writing)
	default:
		return nil, fmt.Errorf("disk: unknown operation %q", q.Op)
	}
	return s.damage(), s.save()
}

func (s *supervisor) damage() cluster.Damage {
	s.j.mu.Lock()
	defer s.j.mu.Unlock()
	return s.j.damage
}

// save writes the damage counters to a file, so that the harness can read them after this process
// exits.
func (s *supervisor) save() error {
	b, err := json.Marshal(s.damage())
	if err != nil {
		return err
	}
	return errors.Join(replaceFile(filepath.Join(s.Folder, disk.StateName), b), s.j.traps.save())
}

func replaceFile(path string, b []byte) error {
	if err := os.WriteFile(path+".new", b, 0o644); err != nil {
		return fmt.Errorf("disk: %w", err)
	}
	return os.Rename(path+".new", path)
}
