package deployed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing/fstest"
	"time"

	"mvdan.cc/sh/v3/expand"
	"mvdan.cc/sh/v3/interp"
	"mvdan.cc/sh/v3/syntax"

	"github.com/faultline-dev/faultline/clients/conffile"
)

// This file follows a start script up to the command of the server. It runs no program, and touches no file of this
// machine: the script sees only the files of its Start. restart.go follows it again for a later start.

// errStarted ends a script that has reached the server's command.
var errStarted = errors.New("the server has started")

// An unfollowedError says that only the user's own image can tell what a script does.
type unfollowedError struct{ what string }

func (e unfollowedError) Error() string {
	return "the start script needs " + e.what + ", which faultline does not run"
}

const (
	// scriptTime ends a script that loops, as one does that waits for another node. Real scripts take a millisecond.
	scriptTime = 2 * time.Second
	// depthMax ends scripts that call themselves.
	depthMax = 10
)

// A follower changes its Start as the commands of a script would.
type follower struct {
	*Start

	// server matches the names of the server's programs. It may be nil.
	server *regexp.Regexp
	depth  int
	// giveUp ends the script with an unfollowedError. A shell would go on with empty output after one in a pipeline.
	giveUp context.CancelCauseFunc
}

// follow replaces the command in s.Args by that of the server which it starts. If it starts none, s.Program stays "".
func follow(s *Start, server *regexp.Regexp) error {
	command := s.Args
	s.Args = nil
	f := &follower{Start: s, server: server}
	err := f.limited(func(ctx context.Context, at interp.HandlerContext) error { return f.run(ctx, at, command) })
	if errors.Is(err, errStarted) {
		return nil
	}
	return err
}

// limited runs a script until it ends, or cannot be followed.
func (f *follower) limited(run func(context.Context, interp.HandlerContext) error) error {
	ctx, cancel := context.WithTimeoutCause(context.Background(), scriptTime, unfollowedError{"a loop that waits"})
	defer cancel()
	ctx, f.giveUp = context.WithCancelCause(ctx)
	defer f.giveUp(nil)
	err := run(ctx, interp.HandlerContext{Env: f.environment(), Dir: f.Abs("."), Stdout: io.Discard})
	return cmp.Or(context.Cause(ctx), err)
}

func (f *follower) environment() expand.Environ {
	pairs := []string{"HOSTNAME=" + f.hostname()}
	for name, value := range f.Env {
		pairs = append(pairs, name+"="+value)
	}
	return expand.ListEnviron(pairs...)
}

// Source returns the variables that a file sets if a shell reads it, together with those of the Start.
func (s Start) Source(file conffile.File) (Start, error) {
	s = s.clone()
	s.sources = append(slices.Clip(s.sources), file)
	f := &follower{Start: &s}
	var shell *interp.Runner
	err := f.limited(func(ctx context.Context, at interp.HandlerContext) (err error) {
		shell, err = f.interpret(ctx, at, file.Text, nil)
		return err
	})
	if _, isStatus := errors.AsType[interp.ExitStatus](err); err != nil && !isStatus {
		return s, fmt.Errorf("%s: %w; pass a file with the resulting values", file.Path, err)
	}
	for name, v := range shell.Vars {
		s.Env[name] = v.String()
	}
	return s, nil
}

func (f *follower) interpret(ctx context.Context, caller interp.HandlerContext, script string, params []string) (*interp.Runner, error) {
	parsed, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if wrong, ok := errors.AsType[syntax.ParseError](err); ok {
		return nil, fmt.Errorf("line %d of the script is not valid for a shell", wrong.Pos.Line())
	}
	if f.depth++; err != nil || f.depth > depthMax {
		return nil, unfollowedError{"further scripts"}
	}
	defer func() { f.depth-- }()
	execute := func(ctx context.Context, args []string) error {
		err := f.run(ctx, interp.HandlerCtx(ctx), args)
		if _, isUnfollowed := errors.AsType[unfollowedError](err); isUnfollowed {
			f.giveUp(err)
		}
		return err
	}
	shell, err := interp.New(
		interp.Env(caller.Env), interp.StdIO(nil, caller.Stdout, io.Discard), interp.Params(append([]string{"--"}, params...)...),
		interp.ExecHandlers(func(interp.ExecHandlerFunc) interp.ExecHandlerFunc { return execute }),
		interp.OpenHandler(f.open), interp.StatHandler(f.stat), interp.CallHandler(f.checkSource),
		interp.ReadDirHandler2(func(_ context.Context, dir string) ([]fs.DirEntry, error) { return f.tree().ReadDir(inTree(dir)) }),
		interp.AccessHandler(func(context.Context, string, interp.AccessMode) error { return nil }),
	)
	if err != nil {
		return nil, err
	}
	shell.Dir = caller.Dir
	return shell, shell.Run(ctx, parsed)
}

// checkSource stops a script that reads a library of its image. A shell would go on without it.
func (f *follower) checkSource(ctx context.Context, args []string) ([]string, error) {
	if len(args) > 1 && (args[0] == "." || args[0] == "source") {
		if _, exists := f.Files[absolute(interp.HandlerCtx(ctx), args[1])]; !exists {
			return nil, unfollowedError{args[1]}
		}
	}
	return args, nil
}

func absolute(at interp.HandlerContext, name string) string { return Start{Dir: at.Dir}.Abs(name) }

var (
	shells = regexp.MustCompile(`^(ba|a|da)?sh$`)
	// launchers run the command that follows their own arguments.
	launchers = regexp.MustCompile(`^(env|nice|ionice|chrt|taskset|numactl|tini|dumb-init|gosu|su-exec|docker-entrypoint\.sh)$`)
	// harmless commands change nothing that a server reads.
	harmless = regexp.MustCompile(`^(mkdir|chmod|chown|chgrp|sleep|sync|ulimit|sysctl)$`)
)

// run does what a program would do.
func (f *follower) run(ctx context.Context, at interp.HandlerContext, args []string) error {
	name := path.Base(args[0])
	script, isScript := f.Files[absolute(at, args[0])]
	switch {
	case isScript:
		f.sources = append(slices.Clip(f.sources), script)
		_, err := f.interpret(ctx, at, script.Text, args[1:])
		return err
	case f.server != nil && f.server.MatchString(name):
		f.started(at, args)
		return errStarted
	case shells.MatchString(name):
		return f.shell(ctx, at, args[1:])
	case launchers.MatchString(name):
		return f.launch(ctx, at, args)
	case harmless.MatchString(name):
		return nil
	}
	return f.utility(at, name, args[1:])
}

func (f *follower) started(at interp.HandlerContext, args []string) {
	f.Program, f.Args = path.Base(args[0]), args[1:]
	if at.Dir != f.Abs(".") {
		f.Dir = at.Dir
	}
	for name, v := range at.Env.Each {
		if v.Exported {
			f.Env[name] = v.String()
		}
	}
}

// shell runs the script after the flag -c, or else the file after the flags.
func (f *follower) shell(ctx context.Context, at interp.HandlerContext, args []string) error {
	first := slices.IndexFunc(args, func(arg string) bool { return !strings.HasPrefix(arg, "-") && arg != "pipefail" })
	switch {
	case first < 0:
		return unfollowedError{"an interactive shell"}
	case !slices.ContainsFunc(args[:first], func(flag string) bool { return strings.Contains(flag, "c") }):
		return f.run(ctx, at, args[first:])
	}
	_, err := f.interpret(ctx, at, args[first], args[min(first+2, len(args)):]) // the word after the script is its name
	return err
}

func (f *follower) launch(ctx context.Context, at interp.HandlerContext, args []string) error {
	for i, arg := range args[1:] {
		name := path.Base(arg)
		if f.server != nil && f.server.MatchString(name) || shells.MatchString(name) {
			return f.run(ctx, at, args[i+1:])
		}
		if variable, value, isSet := strings.Cut(arg, "="); isSet {
			f.Env[variable] = value
		}
	}
	return unfollowedError{path.Base(args[0])}
}

// utility imitates the programs with which scripts find their own name, and write their settings.
func (f *follower) utility(at interp.HandlerContext, name string, args []string) (err error) {
	operands := slices.DeleteFunc(slices.Clone(args), func(arg string) bool { return strings.HasPrefix(arg, "-") })
	switch {
	case name == "nproc":
		fmt.Fprintln(at.Stdout, 2)
	case name == "id":
		fmt.Fprintln(at.Stdout, 1000)
	case name == "date": // no two starts are at the same time
		fmt.Fprintf(at.Stdout, "%d%d\n", f.node, f.dataSeem)
	case name == "ls" && f.holdsData(absolute(at, append(operands, ".")[0])):
		fmt.Fprintln(at.Stdout, "data")
	case name == "ls":
	case name == "hostname":
		fmt.Fprintln(at.Stdout, f.describeHost(args))
	case name == "seq" && len(operands) == 2:
		first, _ := strconv.Atoi(operands[0])
		last, _ := strconv.Atoi(operands[1])
		for i := first; i <= min(last, first+NodesMax); i++ {
			fmt.Fprintln(at.Stdout, i)
		}
	case name == "cat" && len(operands) == 0 && at.Stdin != nil:
		_, err = io.Copy(at.Stdout, at.Stdin)
	case name == "cat":
		for _, operand := range operands {
			file, exists := f.Files[absolute(at, operand)]
			if !exists {
				return unfollowedError{"cat " + operand}
			}
			fmt.Fprint(at.Stdout, file.Text)
		}
	case name == "cp" && len(operands) >= 2:
		return f.copy(at, operands[:len(operands)-1], operands[len(operands)-1])
	default:
		if at.Stdin != nil { // in a pipeline, the first unknown program is then the one that is named
			_, _ = io.Copy(io.Discard, at.Stdin)
		}
		return unfollowedError{name}
	}
	return err
}

func (f *follower) describeHost(args []string) string {
	switch flag := strings.Join(args, ""); {
	case strings.EqualFold(flag, "-i"):
		return InventedAddress(f.node)
	case f.Pod != nil && (flag == "-f" || flag == "--fqdn"):
		return f.Pod.Name + "." + f.Pod.domain()
	case f.Pod != nil && flag == "-d":
		return f.Pod.domain()
	}
	return f.hostname()
}

func (s Start) hostname() string {
	if s.Pod != nil {
		return s.Pod.Name
	}
	return NodeName(s.node)
}

func (f *follower) copy(at interp.HandlerContext, sources []string, to string) error {
	for _, source := range sources {
		file, exists := f.Files[absolute(at, source)]
		if !exists {
			return unfollowedError{"cp " + source}
		}
		target := absolute(at, to)
		if info, err := f.tree().Stat(inTree(target)); strings.HasSuffix(to, "/") || err == nil && info.IsDir() {
			target = path.Join(target, path.Base(source))
		}
		file.IsReadOnly, file.IsKept = false, false
		f.Files[target] = file
	}
	return nil
}

// tree returns the files and the mounted folders.
func (f *follower) tree() fstest.MapFS {
	tree := fstest.MapFS{}
	for _, m := range f.Mounts {
		tree[inTree(m.Path)] = &fstest.MapFile{Mode: fs.ModeDir | fs.ModePerm}
	}
	for name, file := range f.Files {
		tree[inTree(name)] = &fstest.MapFile{Data: []byte(file.Text), Mode: fs.ModePerm}
	}
	return tree
}

func inTree(name string) string { return path.Join(".", name) }

func (f *follower) stat(_ context.Context, name string, _ bool) (fs.FileInfo, error) {
	info, err := f.tree().Stat(inTree(name))
	if err != nil && f.holdsData(name) {
		return f.dataSeem.stat()
	}
	return info, err
}

func (f *follower) open(ctx context.Context, name string, flag int, _ os.FileMode) (io.ReadWriteCloser, error) {
	name = absolute(interp.HandlerCtx(ctx), name)
	file, exists := f.Files[name]
	opened := &scriptFile{Reader: strings.NewReader(file.Text), follower: f, name: name}
	switch {
	case isBelow(name, "/dev"):
		opened.name = ""
	case file.IsReadOnly && flag != os.O_RDONLY:
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrPermission}
	case flag&os.O_TRUNC != 0, !exists && flag&os.O_CREATE != 0:
		f.Files[name] = conffile.File{Path: f.At.Path, Node: f.At.Node, Name: path.Base(name)}
	case !exists:
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	}
	return opened, nil
}

// A scriptFile is a file that a script has opened. Without a name, it discards what the script writes.
type scriptFile struct {
	io.Reader

	follower *follower
	name     string
	written  strings.Builder
}

// Write implements io.Writer.
func (s *scriptFile) Write(b []byte) (int, error) {
	if s.written.Len() > conffile.SizeMax {
		return 0, io.ErrShortWrite
	}
	return s.written.Write(b)
}

// Close adds the written lines to the file. Each has its place in the script.
func (s *scriptFile) Close() error {
	if s.name == "" {
		return nil
	}
	file := s.follower.Files[s.name]
	for line := range strings.Lines(s.written.String()) {
		key, _, _ := strings.Cut(strings.Join(strings.Fields(line), "="), "=")
		file = file.WithLine(strings.TrimSuffix(line, "\n"), s.follower.Locate(key))
	}
	s.follower.Files[s.name] = file
	return nil
}
