// Package spec describes what a user asks for: a Test with its flags and defaults, the options of
// a run, and the Parts that a test can name. Package job turns it into something that can run.
package spec

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/base/seeds"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/base/strictyaml"
	"github.com/faultline-dev/faultline/nemesis"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Test describes a run. Its fields have the same names and defaults as the flags of `faultline run`
// and the fields in suite files; see Fields. A zero value means that the user has not set the
// field. Then the field gets its default or, in the simulator, a value that the seed determines.
type Test struct { //nolint:recvcheck // Fields sets the fields
	System   string
	Client   string // command that starts a client program, which replaces the system's client
	Workload string
	On       string // name of the environment: local, docker, kubernetes, sim or existing
	Bug      string // name of the bug to plant in a bundled store
	Nemesis  string // comma-separated faults, or "none"
	// Level is the consistency model or isolation level that decides the verdict. No stored test has this field, since
	// job.WithLevelAsOption turns it into an option first.
	Level string `json:"-"`
	Time  time.Duration
	Nodes int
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
	Binary      string        // file with the user's build of the server: a Linux executable, or a jar
	Config      string        // the operator's configuration files, with commas; n2=FILE is for one node
	Plan        string        // file with a schedule of faults, or the schedule itself in braces; replaces Nemesis
	FaultFile   string        // file that defines custom faults as commands
	MaxOutage   time.Duration // longest time for which a healthy majority may take no write; 0 for no limit
	// CheckTimeout and CheckMemory are the limits of each checker.
	CheckTimeout time.Duration
	CheckMemory  string
	Engine       string // algorithm that decides linearizability, such as porcupine
	Online       bool   // check during the run, and stop at the first violation
	KeepData     bool   // store the data folders of the nodes with the run
	// Options are the options of the system, the workload, the faults and the run.
	Options map[string]string
	Seed    uint64 // determines all random choices; see WithSeed for the seed 0

	// realLines has the client command and the lines of the option config that the user gave, by their texts with
	// stand-ins. It never changes.
	realLines map[string]string
	// zeroSeed is true if WithSeed has set the seed 0.
	zeroSeed bool
	// shortHolds is set by WithShortHolds.
	shortHolds bool
}

// NoLimit is the value of Rate for as many operations as possible.
const NoLimit = -1

// Clone returns a copy that shares nothing with t. Its Options are never nil.
func (t Test) Clone() Test {
	t.Options = maps.Collect(maps.All(t.Options))
	return t
}

// WithSeed returns t with a seed. Unlike the field Seed, it can set the seed 0.
func (t Test) WithSeed(seed uint64) Test {
	t.Seed, t.zeroSeed = seed, seed == 0
	return t
}

// HasSeed reports whether a seed was chosen for the test.
func HasSeed(t Test) bool { return t.Seed != 0 || t.zeroSeed }

// WithoutSeed returns a test that stands for its runs with any seed.
func WithoutSeed(t Test) Test {
	t.Seed, t.zeroSeed = 0, false
	return t
}

// WithSomeSeed returns t with a new seed, unless it has one.
func WithSomeSeed(t Test) Test {
	if HasSeed(t) {
		return t
	}
	return t.WithSeed(seeds.Random())
}

// WithShortHolds returns a test that need not hold a lock across a restart, because its caller tests that in another run.
func WithShortHolds(t Test) Test {
	t.shortHolds = true
	return t
}

// HasShortHolds reports whether the test comes from WithShortHolds.
func HasShortHolds(t Test) bool { return t.shortHolds }

// WithFailover returns a copy of the test that says how long a fail-over takes.
func WithFailover(t Test, takes time.Duration) Test {
	t = t.Clone()
	t.Options[FailoverOption] = takes.String()
	return t
}

// WithPlan returns a test whose flags contain the whole schedule. Only the flags reach a harness on Kubernetes.
func WithPlan(t Test, plan nemesis.Plan) (Test, error) {
	text, err := json.Marshal(plan)
	t.Plan, t.Nemesis = string(text), ""
	_, t.Options = nemesis.Split(t.Options)
	return t, err
}

// OwnBuild returns the image or the file from which the user wants the servers to run, or "".
func OwnBuild(t Test) string { return cmp.Or(t.Image, t.Binary) }

// String describes the test in one line.
func (t Test) String() string {
	system := []string{t.System}
	for _, part := range []struct{ word, value string }{{"", t.Version}, {"from ", OwnBuild(t)}, {"with ", t.Config}, {"in ", t.Target}, {"with the bug ", t.Bug}, {"with the client ", t.Client}} {
		if part.value != "" {
			system = append(system, part.word+part.value)
		}
	}
	return fmt.Sprintf("%s, %s, faults %s, %s on %s, %s clients, %v",
		strings.Join(system, " "), t.Workload, cmp.Or(strings.ReplaceAll(t.Nemesis, ",", "+"), "of "+t.Plan),
		phrase.Plural(t.Nodes, "node"), t.On, t.Concurrency, t.Time)
}

// Args returns the faultline command-line arguments that run the test.
func (t Test) Args() []string {
	args := []string{"run"}
	for _, f := range t.Fields() {
		switch s := f.String(); {
		case s == "" || f.Name == "seed":
		case f.Type() == "bool":
			args = append(args, "--"+f.Name)
		case f.Name == "plan" && strings.HasPrefix(s, "{"): // not every shell can quote a line break within one line
			args = append(args, "--plan", strictyaml.OneLine(s))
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
	return program + " " + shell.Join(t.Args()...)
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
	if HasSeed(t) {
		given["seed"] = strconv.FormatUint(t.Seed, 10) // the field has no text for 0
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

// Recorded returns the test that a test.json describes, with all random choices and defaults.
func Recorded(r rundir.Test) Test {
	t := Test{
		System: cmp.Or(r.SystemFile, r.System), Workload: r.Workload, On: r.On, Bug: r.Bug, Nemesis: strings.Join(r.Nemesis, ","), Time: r.Time,
		Nodes: len(r.Nodes), Concurrency: strconv.Itoa(r.Concurrency), Keys: r.Keys, Rate: r.Rate, Interval: r.Interval,
		Version: r.Version, Image: r.Image, Plan: r.Plan, CheckTimeout: r.Check.Timeout, CheckMemory: strconv.FormatInt(r.Check.Memory, 10),
		Options: r.Options, Addresses: r.Addresses, Target: r.Target, FaultFile: r.FaultFile, Client: r.Client, Engine: r.Engine,
		Binary: r.Binary, Config: r.Config, MaxOutage: r.MaxOutage,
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
	return t.WithSeed(r.Seed)
}
