package compat_test

import (
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/scope"
)

const repository = "../../.."

// forEachExamples runs a test in a copy of the folder examples of each release that has an archive of it.
func forEachExamples(t *testing.T, test func(u user)) {
	t.Helper()
	t.Parallel()
	archives := user{dir: "testdata"}.glob("examples/*.zip")
	if len(archives) == 0 {
		t.Fatal("no examples are recorded")
	}
	for _, archive := range archives {
		t.Run(path.Base(archive), func(t *testing.T) {
			t.Parallel()
			test(unzip(t, archive))
		})
	}
}

// in returns a user who works in a subfolder.
func (u user) in(folder string) user {
	u.dir = filepath.Join(u.dir, folder)
	return u
}

func (u user) goCommand(args ...string) {
	u.Helper()
	cmd := exec.CommandContext(u.Context(), "go", args...)
	cmd.Dir = u.dir
	if out, err := cmd.CombinedOutput(); err != nil {
		u.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// ownLibrary matches the requirements of the examples that this source tree does not have.
var ownLibrary = regexp.MustCompile(`(github.com/go-redsync/\S+) (v\S+)`)

// dependOnThisTree puts the Go examples into one module, in a workspace with this source tree. There they need no
// `go mod tidy`, and the go command reuses the packages that it has already compiled.
func dependOnThisTree(u user) {
	u.Helper()
	root, err := filepath.Abs(repository)
	if err != nil {
		u.Fatal(err)
	}
	edit := []string{"mod", "edit", "-fmt"}
	for _, file := range u.glob("*/go.mod") {
		for _, library := range ownLibrary.FindAllStringSubmatch(u.read(file), -1) {
			edit = append(edit, "-require", library[1]+"@"+library[2])
		}
		if err := os.Remove(filepath.Join(u.dir, file)); err != nil {
			u.Fatal(err)
		}
	}
	u.goCommand("mod", "init", "example.com/user")
	u.goCommand(edit...)
	u.goCommand("work", "init", ".", root)
}

func TestReleasedGoExamples(t *testing.T) {
	scope.Slow(t)
	forEachExamples(t, func(u user) {
		dependOnThisTree(u)
		u.goCommand("list", "-export", "-test", "./...") // compiles all examples and their tests, and links none
		u.goCommand("test", "-vet=off", "./outoftree")
		u.goCommand("build", "-o", "mykv", "./outoftree")
		u.program = filepath.Join(u.dir, "mykv")
		u.run(1, "run --system mykv --nodes 1 --nemesis kill --time 6s")
	})
}

var (
	suiteFile  = regexp.MustCompile(`(?m)^runs:`)
	systemFile = regexp.MustCompile(`(?m)^client:`)
)

// The suites name the schedules among the examples, so a dry run reads these too.
func TestReleasedSuitesAndSystemFiles(t *testing.T) {
	forEachExamples(t, func(u user) {
		var suites, systems int
		err := fs.WalkDir(os.DirFS(u.dir), ".", func(file string, _ fs.DirEntry, err error) error {
			if err != nil || path.Ext(file) != ".yaml" {
				return err
			}
			switch text := u.read(file); {
			case suiteFile.MatchString(text):
				suites++
				u.in(path.Dir(file)).run(0, "suite --dry-run "+path.Base(file))
			case systemFile.MatchString(text):
				systems++
				u.dryRun("system: " + file)
			}
			return nil
		})
		if err != nil || suites == 0 || systems == 0 {
			u.Errorf("found %d suites and %d system files: %v", suites, systems, err)
		}
		u.dryRun("system: pysyncobj/store.yaml, plan: pysyncobj/forget-term.yaml")
	})
}

// dryRun requires that faultline accepts a test with some fields of a suite's case.
func (u user) dryRun(fields string) {
	u.Helper()
	u.write("dry-run.yml", fmt.Sprintf("{name: s, runs: [{%s}]}", fields))
	u.run(0, "suite --dry-run dry-run.yml")
}

// With local reads, both programs must show a stale read. A write to the node that is cut off blocks its client until
// the timeout, so that must be much shorter than the partition.
func TestReleasedPythonExamples(t *testing.T) {
	scope.Slow(t)
	const partitioned = " --on local --opt reads=local --opt timeout=500ms --nemesis partition:one --nodes 3" +
		" --concurrency 6 --rate 100 --time 10s --seed 1"
	forEachExamples(t, func(u user) {
		if _, err := exec.LookPath("python3"); err != nil {
			u.Skip(err)
		}
		u.in("anystore").run(1, "run --system store.yaml"+partitioned)

		// A user has either a copy of the released helper, or has upgraded its package.
		tickets := u.in("client/custom")
		for _, folder := range []string{u.dir, repository + "/examples"} {
			tickets.write("faultline.py", user{T: u.T, dir: folder}.read("client/faultline.py"))
			args := append([]string{"run", "--client", "python3 -B tickets.py"}, strings.Fields(partitioned)...)
			cmd := tickets.command(args...)
			if out, _ := cmd.CombinedOutput(); cmd.ProcessState.ExitCode() != 1 {
				u.Errorf("with the helper in %s: %v, expected the exit code 1\n%s", folder, cmd.ProcessState, out)
			}
		}
	})
}
