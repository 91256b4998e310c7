package command

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/faultline-dev/faultline/examples/anystore"
	"github.com/faultline-dev/faultline/examples/client"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

const initHelp = `With --client, init writes a lock of at most 20 lines into a new folder (default: mylock), with
the helper that talks to faultline, and prints the commands that test it. Then replace the lock by
your own. With --operations too, it writes a small application instead (default folder: myapp).

Without flags, init writes three files (default folder: mystore): a system file with comments,
a small store in Python with a consistency bug, and its client. The example runs as it is, if
Python 3 is installed. Then replace the store and the client by your own, in any language.

With --ci, it also writes a suite into the folder, and a workflow for GitHub Actions into the folder's
Git repository. If the lock, the store or the system file exists already, it writes only these two.
An application needs no suite: its workflow runs the hunt.
With --ci --suite core, it writes only a workflow, which runs that included suite.

With --custom, it writes a client program with its own operations and their model (default folder:
myworkload), for the bundled Raft store.

With --compose, it writes the system file faultline.yaml for the services of a Compose file
(default folder: that of the file). Its guesses are marked by comments.`

func newInitCmd(env *Env) *cobra.Command {
	var system, language, composeFile, suite string
	var operations, pytest, queue, custom bool
	var ci bool
	cmd := &cobra.Command{
		Use:   "init [FOLDER]",
		Short: "Write a working example, to test your own application, lock or store",
		Long:  initHelp,
		Example: `  faultline init --client zookeeper --language java zklock
  faultline init --client postgres --operations --ci
  faultline init --ci --suite core
  faultline init

  faultline init --client redis+postgres --operations --pytest
  faultline init --custom --language go
  faultline init --compose compose.yaml --ci
  faultline run --system mystore/store.yaml`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var folder string
			if len(args) > 0 {
				folder = args[0]
			}
			t := initTarget{kind: initStore, folder: cmp.Or(folder, "mystore"), system: system, language: language}
			write := func() error { return writeStore(env, t.folder) }
			switch {
			case cmd.Flags().Changed("suite") && (!ci || cmd.Flags().NFlag() > 2):
				return exit.Usagef("--suite needs --ci and no other flag, such as: faultline init --ci --suite core")
			case cmd.Flags().Changed("suite"):
				return writeSuiteWorkflow(env, cmp.Or(folder, "."), suite)
			case custom && (system != "" || composeFile != "" || operations || pytest || queue || ci):
				return exit.Usagef("--custom writes a whole example; give it no other flag than --language")
			case custom:
				return writeCustom(env, cmp.Or(folder, "myworkload"), language)
			case cmd.Flags().Changed("compose") && (cmd.Flags().Changed("client") || cmd.Flags().Changed("language")):
				return exit.Usagef("--compose writes only a system file; omit --client and --language")
			case operations && !cmd.Flags().Changed("client"):
				return exit.Usagef("--operations needs --client, such as: faultline init --client redis --operations")
			case (pytest || queue) && !operations:
				return exit.Usagef("--pytest and --queue need --operations")
			case operations:
				return application{folder: folder, system: system, language: language, pytest: pytest, queue: queue, ci: ci}.write(env)
			case cmd.Flags().Changed("compose"):
				t.kind, t.folder = initCompose, cmp.Or(folder, filepath.Dir(composeFile))
				write = func() error { return writeComposeSystem(cmd.Context(), env, composeFile, t.folder) }
			case cmd.Flags().Changed("client"):
				t.kind, t.folder = initLock, cmp.Or(folder, "mylock")
				write = func() error { return writeLock(env, t.folder, system, language) }
			case cmd.Flags().Changed("language"):
				return exit.Usagef("--language needs --client, such as: faultline init --client redis --language python")
			}
			if ci && folder == "" && t.kind != initCompose && t.existsIn(".") {
				t.folder = "."
			}
			if ci {
				return t.writeCI(env, write)
			}
			return write()
		},
	}
	cmd.Flags().StringVar(&system, "client", "", "write a lock for this system: redis, zookeeper, etcd or postgres")
	cmd.Flags().StringVar(&language, "language", "python", "language of the program: python, java, go or node")
	cmd.Flags().BoolVar(&operations, "operations", false,
		"write an application instead of a lock; for redis, postgres or redis+postgres")
	cmd.Flags().BoolVar(&custom, "custom", false, "write a client program with its own workload and model")
	cmd.Flags().BoolVar(&queue, "queue", false, "with --operations, write a job queue; for postgres")
	cmd.Flags().BoolVar(&pytest, "pytest", false, "with --operations, write a test that uses the installed wheel")
	cmd.Flags().StringVar(&composeFile, "compose", "", "write a system file for this Compose file")
	cmd.Flags().BoolVar(&ci, "ci", false, "also write a suite, and a workflow for GitHub Actions that runs it")
	cmd.Flags().StringVar(&suite, "suite", "", "with --ci, write only a workflow for this included suite, such as core")
	return cmd
}

func writeLock(env *Env, folder, system, language string) error {
	x, err := client.New(system, language)
	if err != nil {
		return exit.Usagef("%w", err)
	}
	if err := writeFiles(env, folder, x.Files, x.Needs...); err != nil {
		return err
	}
	fmt.Fprintf(env.Stdout, "\nThe lock is in %s. Test it with:\n\n  cd %s\n", filepath.Join(folder, x.Lock), shell.Quote(folder))
	for _, line := range x.Build {
		fmt.Fprintf(env.Stdout, "  %s\n", line)
	}
	self, flags := shell.Quote(ownName()), fmt.Sprintf("--system %s --client %s", system, shell.Quote(x.Command))
	fmt.Fprintf(env.Stdout, "  %s hunt %s\n", self, flags)
	fmt.Fprintln(env.Stdout, "\nThe hunt tries faults at each request of the lock. After a minute or so, it ends with")
	fmt.Fprint(env.Stdout, "a table of the situations in which the lock is safe. Single runs are quicker:\n\n")
	run := fmt.Sprintf("%s run %s --workload lock --time 15s --nemesis", self, flags)
	fmt.Fprintf(env.Stdout, "  %s none\n  %s pause:clients\n", run, run)
	fmt.Fprintln(env.Stdout, "\nExpect VALID without faults, and INVALID when a holder is paused for longer than its lease.")
	return nil
}

// ownName returns a name that starts this program from any folder.
func ownName() string {
	self, err := os.Executable()
	if err != nil {
		return "faultline"
	}
	if found, err := exec.LookPath("faultline"); err == nil {
		if target, err := filepath.EvalSymlinks(found); err == nil && target == self {
			return "faultline"
		}
	}
	return self
}

func writeStore(env *Env, folder string) error {
	entries, err := fs.ReadDir(anystore.Files, ".")
	if err != nil {
		return err
	}
	files := map[string][]byte{}
	for _, f := range entries {
		if files[f.Name()], err = anystore.Files.ReadFile(f.Name()); err != nil {
			return err
		}
	}
	if err := writeFiles(env, folder, files, "python3"); err != nil {
		return err
	}
	file := shell.Quote(filepath.Join(folder, "store.yaml"))
	fmt.Fprintf(env.Stdout, "Check its setup with: faultline doctor --system %s\n", file)
	fmt.Fprintf(env.Stdout, "Test it with: faultline run --system %s\n", file)
	return nil
}

// writeFiles writes an example, unless one of its files exists. It warns of each program in needs
// that is not installed.
func writeFiles(env *Env, folder string, files map[string][]byte, needs ...string) error {
	names := slices.Sorted(maps.Keys(files))
	for _, name := range names {
		if path := filepath.Join(folder, name); !missing(path) {
			return exit.Usagef("%s exists already; name another folder: faultline init FOLDER", path)
		}
	}
	for _, name := range names {
		path := filepath.Join(folder, name)
		err := os.MkdirAll(filepath.Dir(path), 0o755) //nolint:gosec // source code, readable as usual
		if err == nil {
			err = os.WriteFile(path, files[name], 0o644) //nolint:gosec // as above
		}
		if err != nil {
			return exit.Usagef("%w", err)
		}
		fmt.Fprintln(env.Stdout, path)
	}
	for _, program := range needs {
		if _, err := exec.LookPath(program); err != nil {
			fmt.Fprintf(env.Stderr, "faultline: the example needs %s, which is missing on this machine: install it first\n", program)
		}
	}
	return nil
}

func missing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}
