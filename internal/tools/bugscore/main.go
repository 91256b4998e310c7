// Command bugscore measures how long it takes to find each planted bug of the bundled stores. It
// fails if a bug is not found, or causes only unexpected anomalies. In the simulator (`make bugs`)
// it searches for each bug several times, with different seeds. With real processes (`make
// bugs-local`) it repeats runs for up to a minute.
package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/cmd/faultline/command"
	"github.com/faultline-dev/faultline/internal/exit"
)

const (
	// The simulator should find each bug within slowAfter on two idle cores. Up to slowMost bugs
	// may take longer.
	slowAfter = 10 * time.Second
	slowMost  = 3
	// localTime is the timeout for each bug with real processes. localLeast is the minimum number
	// of bugs that must be found.
	localTime  = time.Minute
	localLeast = 8
	// localRate is the number of operations per second, low enough for a busy machine.
	localRate = "300"
)

// bug is an entry of `faultline list bugs --json`.
type bug struct {
	Name     string   `json:"name"`
	System   string   `json:"system"`
	Workload string   `json:"workload"`
	Expects  []string `json:"expects"`
	Doc      string   `json:"doc"`
	Rule     string   `json:"rule"`
}

func (b bug) String() string { return b.System + "/" + b.Name }

// score is the measurement for one bug.
type score struct {
	found     bool
	seeds     int
	simulated time.Duration
	wall      time.Duration
	anomalies []string
}

// options are the command-line flags.
type options struct {
	ranges int
	most   int
	only   string
	page   string
	local  bool
	blind  bool
}

func main() {
	if len(os.Args) > 1 && os.Args[1] == "node" { // a run with local processes starts its nodes from this executable
		os.Exit(command.Main(os.Args[1:], command.Default())) //nolint:forbidigo // this is a main
	}
	var o options
	flag.IntVar(&o.ranges, "ranges", 5, "number of searches for each bug, each with different seeds")
	flag.IntVar(&o.most, "most", 1000, "maximum number of seeds in each search")
	flag.StringVar(&o.only, "only", "", "test only bugs whose SYSTEM/NAME contains this text")
	flag.StringVar(&o.page, "markdown", "", "write the results to this page of the documentation")
	flag.BoolVar(&o.local, "local", false, "use real processes instead of the simulator")
	flag.BoolVar(&o.blind, "mistakes", false, "search for the mistakes in "+mistakesDir+" instead of the planted bugs")
	flag.Parse()
	run := run
	if o.blind {
		run = findMistakes
	}
	if err := run(os.Stdout, o); err != nil {
		fmt.Fprintln(os.Stderr, "bugscore:", err)
		os.Exit(1) //nolint:forbidigo // this is a main
	}
}

func run(w io.Writer, o options) error {
	bugs, err := catalogue()
	if err != nil {
		return err
	}
	bugs = slices.DeleteFunc(bugs, func(b bug) bool { return !strings.Contains(b.String(), o.only) })
	runs, err := os.MkdirTemp("", "bugscore-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(runs) }()
	look, judge := simulated, judgeSimulated
	if o.local {
		look, judge = local, judgeLocal
	}
	fmt.Fprintf(w, "%-30s %6s %12s %10s  %s\n", "bug", "seeds", "virtual time", "real time", "anomaly")
	scores := map[string]score{}
	for _, b := range bugs {
		s, err := look(b, o, runs)
		if err != nil {
			return fmt.Errorf("%s cannot be tested: %w", b, err)
		}
		scores[b.String()] = s
		fmt.Fprintln(w, s.line(b))
	}
	if o.page != "" {
		if err := writePage(o, scores); err != nil {
			return err
		}
	}
	return judge(w, o, bugs, scores)
}

// line formats a row of the table.
func (s score) line(b bug) string {
	wall := s.wall.Round(time.Millisecond)
	switch {
	case !s.found && len(s.anomalies) > 0:
		return fmt.Sprintf("%-30s %6s %12s %10s  none of the expected anomalies was found, only %s", b, "-", "-", wall, strings.Join(s.anomalies, ", "))
	case !s.found:
		return fmt.Sprintf("%-30s %6s %12s %10s  not found", b, "-", "-", wall)
	}
	return fmt.Sprintf("%-30s %6d %12s %10s  %s", b, s.seeds, s.simulated.Round(time.Second), wall, strings.Join(s.anomalies, ", "))
}

// judgeSimulated returns an error if a bug was not found, or if too many bugs took longer than
// slowAfter.
func judgeSimulated(w io.Writer, _ options, bugs []bug, scores map[string]score) error {
	var lost, slow []string
	for _, b := range bugs {
		switch s := scores[b.String()]; {
		case !s.found:
			lost = append(lost, b.String())
		case s.wall > slowAfter:
			slow = append(slow, b.String())
		}
	}
	fmt.Fprintf(w, "\n%d of %d bugs found, %d of them within %v\n", len(bugs)-len(lost), len(bugs), len(bugs)-len(lost)-len(slow), slowAfter)
	switch {
	case len(lost) > 0:
		return fmt.Errorf("%d bugs were not found: %s", len(lost), strings.Join(lost, ", "))
	case len(slow) > slowMost:
		return fmt.Errorf("%d bugs take more than %v; at most %d may take that long: %s", len(slow), slowAfter, slowMost, strings.Join(slow, ", "))
	}
	return nil
}

// judgeLocal returns an error if fewer than localLeast bugs were found. Real processes do not show
// all bugs reliably.
func judgeLocal(w io.Writer, o options, bugs []bug, scores map[string]score) error {
	found := 0
	for _, s := range scores { // the order does not matter, since they are only counted
		if s.found {
			found++
		}
	}
	fmt.Fprintf(w, "\n%d of %d bugs found by real processes within %v each\n", found, len(bugs), localTime)
	if found < min(localLeast, len(bugs)) || o.only != "" && found < len(bugs) {
		return fmt.Errorf("only %d bugs were found", found)
	}
	return nil
}

// faultline runs a command in this process and returns its output.
func faultline(args ...string) (stdout []byte, code int, err error) {
	var out, errs bytes.Buffer
	env := command.Default()
	env.Stdout, env.Stderr, env.Terminal = &out, &errs, false
	code = command.Main(args, env)
	if code == exit.Usage || code == exit.Broken {
		err = fmt.Errorf("faultline %s: exit %d: %s", strings.Join(args, " "), code, strings.TrimSpace(errs.String()))
	}
	return out.Bytes(), code, err
}

// catalogue lists all bugs.
func catalogue() ([]bug, error) {
	var bugs []bug
	out, _, err := faultline("list", "bugs", "--json")
	if err == nil {
		err = json.Unmarshal(out, &bugs)
	}
	if err == nil && len(bugs) == 0 {
		err = errors.New("`faultline list bugs` prints no bugs")
	}
	return bugs, err
}

// simulated measures one bug in the simulator. It searches for the bug several times, with
// different seeds, and returns the median of the results. The bug counts as found only if every
// search has found it.
func simulated(b bug, o options, runs string) (score, error) {
	var all []score
	for i := range o.ranges {
		s, err := search(b, uint64(1+i*100_000), o.most, runs) //nolint:gosec // small
		if err != nil || !s.found {
			return s, err
		}
		all = append(all, s)
	}
	wall := func(a, b score) int { return int(a.wall - b.wall) }
	middle := slices.SortedFunc(slices.Values(all), wall)[len(all)/2].wall
	s := slices.SortedFunc(slices.Values(all), func(a, b score) int { return a.seeds - b.seeds })[len(all)/2]
	s.wall = middle
	return s, nil
}

// search runs simulations with consecutive seeds until a run has an anomaly that fits the bug. Earlier
// runs may show the bug only through other anomalies.
func search(b bug, first uint64, limit int, runs string) (sum score, err error) {
	for sum.seeds < limit && !sum.found {
		s, err := sweep(b, first+uint64(sum.seeds), limit-sum.seeds, runs) //nolint:gosec // positive
		if err != nil || !s.found {
			return sum, err
		}
		sum = score{fits(b, s.anomalies), sum.seeds + s.seeds, sum.simulated + s.simulated, sum.wall + s.wall, s.anomalies}
	}
	return sum, nil
}

// sweep runs simulations with consecutive seeds until a run is invalid. It disables the simulator's
// built-in test client, so that the workload has to find the bug.
func sweep(b bug, first uint64, limit int, runs string) (score, error) {
	last := first + uint64(limit) - 1 //nolint:gosec // positive
	out, _, err := faultline("run", "--on", "sim", "--system", b.System, "--bug", b.Name, "--opt", "vary=true", "--opt", "commands=0",
		"--runs", runs, "--json", "--quiet", "--seeds", strconv.FormatUint(first, 10)+".."+strconv.FormatUint(last, 10))
	if err != nil {
		return score{}, err
	}
	var got struct {
		Failed []struct {
			Seed      uint64   `json:"seed"`
			Anomalies []string `json:"anomalies"`
		} `json:"failed"`
		Simulated time.Duration `json:"simulated_ns"`
		Duration  time.Duration `json:"duration_ns"`
	}
	if err := json.Unmarshal(out, &got); err != nil {
		return score{}, err
	}
	s := score{simulated: got.Simulated, wall: got.Duration}
	if len(got.Failed) > 0 {
		f := got.Failed[0]
		s.found, s.seeds, s.anomalies = true, int(f.Seed-first)+1, f.Anomalies //nolint:gosec // small
	}
	return s, nil
}

// local repeats runs with real processes until the bug is found or localTime has passed.
func local(b bug, _ options, runs string) (s score, err error) {
	start := time.Now()
	for s.wall < localTime {
		s.seeds++
		var got struct {
			Anomalies []struct {
				Name string `json:"name"`
			} `json:"anomalies"`
		}
		out, code, err := faultline("run", "--system", b.System, "--bug", b.Name, "--on", "local", "--json", "--quiet", "--runs", runs,
			"--interval", "2s", "--rate", localRate, "--seed", strconv.Itoa(s.seeds))
		if code == exit.Usage && strings.Contains(err.Error(), "is not possible here") {
			return s, nil // the bug needs faults that local processes do not support
		}
		if err == nil {
			err = json.Unmarshal(out, &got)
		}
		if err != nil {
			return s, err
		}
		s.wall = time.Since(start)
		if code != exit.Anomalies {
			continue
		}
		for _, a := range got.Anomalies {
			if !slices.Contains(s.anomalies, a.Name) {
				s.anomalies = append(s.anomalies, a.Name)
			}
		}
		s.found = fits(b, s.anomalies) && s.wall <= localTime
		return s, nil
	}
	return s, nil
}

// fits reports whether the anomalies include one that is expected for the bug, or a violated
// invariant of the protocol.
func fits(b bug, anomalies []string) bool {
	invariants := []string{"election-safety", "log-matching", "leader-completeness", "state-machine-safety", "durability", "unsafe-lease", "version-conflict", "version-regression"}
	return slices.ContainsFunc(anomalies, func(a string) bool {
		return slices.Contains(b.Expects, a) || slices.Contains(invariants, a)
	})
}
