package faultline

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/rundir"
)

// Test describes a run. Its fields have the same names and defaults as the flags of `faultline run`
// and the fields in suite files; see Fields. A zero value means that the user has not set the
// field. Then the field gets its default or, in the simulator, a value that the seed determines.
type Test struct { //nolint:recvcheck // Fields sets the fields
	System   string
	Workload string
	On       string // name of the environment: local, docker, kubernetes, sim or existing
	Bug      string // name of the bug to plant in a bundled store
	Nemesis  string // comma-separated faults, or "none"
	Time     time.Duration
	Nodes    int
	// Addresses are the addresses of nodes that are already running:
	// n1=10.0.0.1:6379,n2=10.0.0.2:6379.
	Addresses string
	// Target names nodes that are already running in Kubernetes: statefulset/redis.
	Target string
	// Concurrency is the number of clients; 2n means two for each node.
	Concurrency string
	Keys        int           // number of keys that are used at the same time
	Rate        float64       // operations per second of all workers together; NoLimit for as many as possible
	Interval    time.Duration // mean time between injections of the same fault
	Version     string        // of the system
	Image       string        // container image to run instead of one that faultline builds
	Plan        string        // file with a schedule of faults, or the schedule itself in braces; replaces Nemesis
	FaultFile   string        // file that defines custom faults as commands
	// CheckTimeout and CheckMemory are the limits of each checker.
	CheckTimeout time.Duration
	CheckMemory  string
	Online       bool // check during the run, and stop at the first violation
	KeepData     bool // store the data folders of the nodes with the run
	// Options are the options of the system, the workload, the faults and the run.
	Options map[string]string
	Seed    uint64 // determines all random choices
}

// NoLimit is the value of Rate for as many operations as possible.
const NoLimit = -1

const defaultSystem = "raft"

// String describes the test in one line.
func (t Test) String() string {
	system := []string{t.System}
	for _, part := range []struct{ word, value string }{{"", t.Version}, {"from ", t.Image}, {"in ", t.Target}, {"with the bug ", t.Bug}} {
		if part.value != "" {
			system = append(system, part.word+part.value)
		}
	}
	return fmt.Sprintf("%s, %s, faults %s, %d nodes on %s, %s workers, %v",
		strings.Join(system, " "), t.Workload, cmp.Or(strings.ReplaceAll(t.Nemesis, ",", "+"), "of "+t.Plan), t.Nodes, t.On, t.Concurrency, t.Time)
}

// Args returns the faultline command-line arguments that run the test.
func (t Test) Args() []string {
	args := []string{"run"}
	for _, f := range t.Fields() {
		switch s := f.String(); {
		case s == "" || f.Name == "seed":
		case f.Type() == "bool":
			args = append(args, "--"+f.Name)
		default:
			args = append(args, "--"+f.Name, s)
		}
	}
	for _, k := range slices.Sorted(maps.Keys(t.Options)) {
		args = append(args, "--opt", k+"="+t.Options[k])
	}
	return append(args, "--seed", strconv.FormatUint(t.Seed, 10))
}

// Command returns the shell-quoted command line that runs the test.
func (t Test) Command(program string) string {
	words := []string{program}
	for _, a := range t.Args() {
		words = append(words, quoted(a))
	}
	return strings.Join(words, " ")
}

// MarshalJSON encodes the fields that are set, using the same names as suite files: {"system":
// "etcd", "opts.reads": "serializable"}.
func (t Test) MarshalJSON() ([]byte, error) {
	given := map[string]string{}
	for _, f := range t.Fields() {
		if s := f.String(); s != "" {
			given[f.Name] = s
		}
	}
	for name, value := range t.Options {
		given[optionPrefix+name] = value
	}
	return json.Marshal(given)
}

// UnmarshalJSON reads what MarshalJSON returns.
func (t *Test) UnmarshalJSON(b []byte) error {
	var given map[string]string
	if err := json.Unmarshal(b, &given); err != nil {
		return err
	}
	*t = Test{Options: map[string]string{}}
	fields := t.Fields()
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if option, ok := strings.CutPrefix(name, optionPrefix); ok {
			t.Options[option] = given[name]
			continue
		}
		i := slices.IndexFunc(fields, func(f Field) bool { return f.Name == name })
		if i < 0 {
			return fmt.Errorf("a test has no field %q", name)
		}
		if err := fields[i].Set(given[name]); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

const optionPrefix = "opts."

// recorded returns the test that a test.json describes, with all random choices and defaults.
func recorded(r rundir.Test) Test {
	t := Test{
		System: cmp.Or(r.SystemFile, r.System), Workload: r.Workload, On: r.On, Bug: r.Bug, Nemesis: strings.Join(r.Nemesis, ","), Time: r.Time,
		Nodes: len(r.Nodes), Concurrency: strconv.Itoa(r.Concurrency), Keys: r.Keys, Rate: r.Rate, Interval: r.Interval,
		Version: r.Version, Image: r.Image, Plan: r.Plan, CheckTimeout: r.Check.Timeout, CheckMemory: strconv.FormatInt(r.Check.Memory, 10),
		Options: r.Options, Seed: r.Seed, Addresses: r.Addresses, Target: r.Target, FaultFile: r.FaultFile,
	}
	switch {
	case t.Plan != "":
		t.Nemesis = "" // the file determines the faults
	case t.Nemesis == "":
		t.Nemesis = "none"
	}
	if t.Addresses != "" || t.Target != "" {
		t.Version = "" // the nodes reported it; a test cannot choose it
	}
	if t.Rate == 0 {
		t.Rate = NoLimit
	}
	return t
}

// Field is a field of a Test, with the name that flags and suite files use. It implements
// flag.Value and pflag.Value.
type Field struct {
	Name, Default, Doc string

	kind string
	set  func(text string) error
	get  func() string
}

// Set parses the field's value.
func (f Field) Set(text string) error { return f.set(text) }

// String returns the field's value in the form that Set accepts, or "" if none was chosen.
func (f Field) String() string {
	if f.get == nil {
		return ""
	}
	return f.get()
}

// Type returns the name of the value's type.
func (f Field) Type() string { return f.kind }

// Fields returns all fields of t except Options.
func (t *Test) Fields() []Field {
	return []Field{
		text("system", &t.System, defaultSystem, "system to test: a name from 'faultline list systems', or the path of your system file, like ./mystore.yaml"),
		text("workload", &t.Workload, "register", "workload; see 'faultline list workloads'"),
		text("on", &t.On, "", "environment: sim, local, docker, kubernetes, or existing for nodes that are already running (default: local for bundled systems, else docker)"),
		text("bug", &t.Bug, "", "plant a bug in a bundled store; see 'faultline list bugs'"),
		text("nemesis", &t.Nemesis, "partition,kill", "comma-separated faults; see 'faultline list nemeses'"),
		field("time", &t.Time, "10s", "duration of the test; the default is extended if needed to fit two failovers", duration(1)),
		t.nodes(),
		text("target", &t.Target, "", "test the running pods of this StatefulSet in Kubernetes: statefulset/NAME or NAMESPACE/statefulset/NAME"),
		field("concurrency", &t.Concurrency, "10", "number of clients; 2n for two per node", func(s string) (string, error) {
			_, err := workers(s, 1)
			return s, err
		}),
		field("keys", &t.Keys, "10", "number of keys used at the same time", between(1, 1_000_000)),
		field("rate", &t.Rate, "0", "operations per second of all workers together; 0 for no limit", rate),
		field("interval", &t.Interval, "", "mean time between injections of the same fault (default: depends on --time and on the system's fail-over time)", duration(0)),
		text("version", &t.Version, "", "version of the system; see 'faultline list systems'"),
		text("image", &t.Image, "", "container image to run instead of the one that faultline builds"),
		text("plan", &t.Plan, "", "run the faults of this schedule instead of random ones: a schedule file, or the schedule itself in braces"),
		text("faults", &t.FaultFile, "", "a YAML file with your own faults: the commands that start, revert and probe them"),
		field("check-timeout", &t.CheckTimeout, "1m0s", "time limit of each check", duration(1)),
		field("check-memory", &t.CheckMemory, "2GiB", "memory limit of each check, in addition to the memory for the history", func(s string) (string, error) {
			_, err := options.ParseSize(s)
			return s, err
		}),
		field("online", &t.Online, "", "check during the run, and stop at the first violation", strconv.ParseBool),
		field("keep-data", &t.KeepData, "", "store the data folders of the nodes in the run's folder", strconv.ParseBool),
		field("seed", &t.Seed, "", "random seed (default: a random number, printed at the start)", ParseSeed),
	}
}

// nodes returns the field for --nodes, whose value is a number of nodes or the addresses of nodes
// that are already running.
func (t *Test) nodes() Field {
	f := field("nodes", &t.Nodes, "3", "number of nodes, 1 to 9; or the addresses of running nodes, like n1=10.0.0.1:6379,n2=10.0.0.2:6379", between(1, 9))
	number := f
	f.set = func(s string) error {
		if !strings.ContainsAny(s, ".:=,") {
			t.Addresses = ""
			return number.set(s)
		}
		all, err := clients.ParseAddresses(s)
		if err == nil {
			t.Nodes, t.Addresses = len(all), s
		}
		return err
	}
	f.get = func() string { return cmp.Or(t.Addresses, number.get()) }
	return f
}

func field[T comparable](name string, v *T, def, doc string, parse func(string) (T, error)) Field {
	kind := strings.TrimSuffix(strings.ToLower(strings.TrimPrefix(fmt.Sprintf("%T", *v), "time.")), "64")
	set := func(s string) error {
		x, err := parse(s)
		if err == nil {
			*v = x
		}
		return err
	}
	get := func() string {
		var none T
		switch {
		case *v == none:
			return ""
		case any(*v) == any(float64(NoLimit)):
			return "0"
		}
		return fmt.Sprint(*v)
	}
	return Field{name, def, doc, kind, set, get}
}

// text returns a field that accepts any text. If the field has a default, the text must not be
// empty.
func text(name string, v *string, def, doc string) Field {
	return field(name, v, def, doc, func(s string) (string, error) {
		if s == "" && def != "" {
			return "", errors.New("the value is empty; perhaps a shell variable is not set")
		}
		return s, nil
	})
}

func duration(least time.Duration) func(string) (time.Duration, error) {
	return func(s string) (time.Duration, error) {
		d, err := time.ParseDuration(s)
		if err != nil || d < least {
			return 0, errors.New("expected a duration greater than 0, like 10s")
		}
		return d, nil
	}
}

func between(least, most int) func(string) (int, error) {
	return func(s string) (int, error) {
		n, err := strconv.Atoi(s)
		if err != nil || n < least || n > most {
			return 0, fmt.Errorf("expected a number from %d to %d", least, most)
		}
		return n, nil
	}
}

func rate(s string) (float64, error) {
	f, err := strconv.ParseFloat(s, 64)
	switch {
	case err != nil || f < 0 || math.IsNaN(f) || math.IsInf(f, 0):
		return 0, errors.New("expected a number of operations per second, or 0 for no limit")
	case f == 0:
		return NoLimit, nil
	}
	return f, nil
}

// ParseSeed parses a decimal or hexadecimal seed.
func ParseSeed(s string) (uint64, error) {
	n, err := strconv.ParseUint(s, 0, 64)
	if err != nil || n >= SeedLimit {
		return 0, errors.New("expected an integer from 0 to 2^53-1")
	}
	return n, nil
}

// SeedLimit is greater than any seed. All JSON readers can represent integers below it exactly.
const SeedLimit = 1 << 53

// workers returns the number of workers for a text such as "10", or "2n" for two per node.
func workers(s string, nodes int) (int, error) {
	text, perNode := strings.CutSuffix(s, "n")
	n, err := strconv.Atoi(text)
	if perNode && text == "" {
		n, err = 1, nil
	}
	if perNode {
		n *= nodes
	}
	const most = 10_000
	if err != nil || n < 1 || n > most {
		return 0, fmt.Errorf("expected a number from 1 to %d, or clients per node like 2n", most)
	}
	return n, nil
}
