//go:build !short

package pages

import (
	"bufio"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/faultline-dev/faultline/reports/verdict/exit"
)

// A sample is a command that writes one kind of page. It runs in a folder of its own, which has the sample's name.
type sample struct {
	name, command string
	// codes are the exit codes with which the page is of that kind.
	codes []int
	// page is a pattern for the page's path in the sample's folder.
	page string
	// has selects elements that this kind of page must have.
	has []string
}

const suiteCases = `
seed: 1
defaults: {system: raft, on: sim, workload: register, nemesis: partition, time: 4s, rate: 200}
runs:
  - {name: correct, opts: {vary: false}}
  - {name: local reads, opts: {vary: false, reads: local}}
`

func samples() []sample {
	const (
		simulate   = "run --on sim --seed 1 --opt vary=false "
		partitions = "--nemesis partition --time 4s --rate 200 "
		run, suite = "runs/raft-*/index.html", "runs/suite-*/index.html"
	)
	valid, invalid := []int{0}, []int{exit.Anomalies}
	anyVerdict := []int{0, exit.Anomalies, exit.Unknown} // on a busy machine, a short run on real nodes can miss a bug
	return []sample{
		{"valid", simulate + partitions, valid, run, []string{"header.valid", "#by-key"}},
		{"register", simulate + partitions + "--opt reads=local", invalid, run, []string{"#anomaly-1", "#by-key", "#porcupine"}},
		{"lock", simulate + "--workload lock --opt recipe=lease --nemesis pause:clients", invalid, run, []string{"#anomaly-1", "#objects"}},
		{"several", simulate + partitions + "--workload register,cache --opt reads=local", invalid, run, []string{"#by-workload", "#porcupine"}},
		{"real", "run --on local --workload register,set --opt reads=local " + partitions, anyVerdict, run, []string{"#by-workload"}},
		{"suite", "suite ../plain.yaml", invalid, suite, []string{".section .told", ".cases"}},
		{"comparing-suite", "suite ../comparing.yaml", invalid, suite, []string{".cmp", "#witnesses"}},
		{
			"hunt", "hunt --on local --bug lost-delete --workload cache --nemesis none --nodes 3 --time 3s --rate 200 --seed 1 " +
				"--parallel 1 --findings 1 --replays 0 --shrink 0 --for 4m", invalid, "runs/hunt-*/index.html", []string{"#finding-1"},
		},
	}
}

// comparison needs the runs of the suite.
func comparison() sample {
	return sample{"comparison", "compare --html compare.html ../suite/runs", []int{0}, "compare.html", []string{".cmp", "#witnesses"}}
}

// A folder has the folders of all samples.
type folder struct{ program, dir string }

// newFolder builds the program, and writes the files of the suites.
func newFolder(t *testing.T) folder {
	t.Helper()
	f := folder{os.Getenv("FAULTLINE_BIN"), t.TempDir()}
	if f.program == "" {
		f.program = filepath.Join(t.TempDir(), "faultline")
		if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", f.program, "../../../cmd/faultline").CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
	}
	for name, text := range map[string]string{
		"plain.yaml": "name: plain" + suiteCases, "comparing.yaml": "name: comparing\ncompare: true" + suiteCases, "grid.yaml": gridSuite,
	} {
		if err := os.WriteFile(filepath.Join(f.dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return f
}

// record performs all samples.
func record(t *testing.T) folder {
	t.Helper()
	f := newFolder(t)
	var all sync.WaitGroup
	for _, s := range samples() {
		all.Go(func() { f.perform(t, s) })
	}
	all.Wait()
	f.perform(t, comparison())
	if t.Failed() {
		t.FailNow()
	}
	return f
}

func (f folder) perform(t *testing.T, s sample) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, f.program, strings.Fields(s.command)...)
	cmd.Dir = filepath.Join(f.dir, s.name)
	if err := os.Mkdir(cmd.Dir, 0o700); err != nil {
		t.Error(err)
		return
	}
	out, err := cmd.CombinedOutput()
	if !slices.Contains(s.codes, cmd.ProcessState.ExitCode()) {
		t.Errorf("faultline %s: %v, want an exit code of %v\n%s", s.command, err, s.codes, out)
	}
}

// page returns the path of a sample's page, relative to the folder.
func (f folder) page(t *testing.T, s sample) string {
	t.Helper()
	found, err := filepath.Glob(filepath.Join(f.dir, s.name, s.page))
	if err != nil || len(found) == 0 {
		t.Fatalf("%s has no %s: %v", s.name, s.page, err)
	}
	return strings.TrimPrefix(found[len(found)-1], f.dir+"/")
}

// alone copies a page into an empty folder, and returns its URL there.
func (f folder) alone(t *testing.T, page string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(f.dir, page))
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), filepath.Base(page))
	if err := os.WriteFile(path, content, 0o600); err != nil {
		t.Fatal(err)
	}
	return "file://" + path
}

// serve starts `faultline serve` until the test ends, and returns its URL.
func (f folder) serve(t *testing.T) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), f.program, "serve", "--listen", "127.0.0.1:0", f.dir)
	cmd.Stderr = os.Stderr
	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test has killed it
	line, _ := bufio.NewReader(out).ReadString('\n')
	address := regexp.MustCompile(`http://[\d.:]+`).FindString(line)
	if address == "" {
		t.Fatalf("serve prints %q", line)
	}
	return address
}
