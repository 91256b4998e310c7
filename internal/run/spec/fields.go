package spec

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker/outages"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/seeds"
	"github.com/faultline-dev/faultline/options"
)

// DefaultWorkload is the workload of a test that names none.
const DefaultWorkload = "register"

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

// DefaultSystem is the system of a test that names none.
const DefaultSystem = "raft"

// ConfigDoc describes --config.
const ConfigDoc = "run the servers with only the settings in this file, such as redis.conf, sentinel.conf, zoo.cfg " +
	"or etcd.yaml; n2=FILE is for one node; repeatable"

// Fields returns all fields of t except Options. Flags, suite files, JSON, printed commands, defaults
// and validation all come from this list.
func (t *Test) Fields() []Field {
	return []Field{
		text("system", &t.System, DefaultSystem, "system to test: a name from 'faultline list systems', or the path of your system file, like ./mystore.yaml"),
		text("client", &t.Client, "", "test your own client: the command that starts it, like \"python3 my_lock.py\" (then the defaults are --concurrency 4 and --rate 200)"),
		text("workload", &t.Workload, DefaultWorkload, "workload, or several with commas, or all; see 'faultline list workloads'"),
		text("on", &t.On, "", "environment: sim, local, docker, kubernetes, or existing for nodes that are already running (default: local for bundled systems, else docker)"),
		text("bug", &t.Bug, "", "plant a bug in a bundled store; see 'faultline list bugs'"),
		text("nemesis", &t.Nemesis, "partition,kill", "comma-separated faults; see 'faultline list faults'"),
		text("level", &t.Level, "", "consistency model or isolation level that decides the verdict; see 'faultline list levels'"),
		field("time", &t.Time, "10s", "duration of the test; the default is extended if needed to fit two failovers or expired leases", duration(1)),
		t.nodes(),
		text("target", &t.Target, "", "test the running pods of this StatefulSet in Kubernetes: statefulset/NAME or NAMESPACE/statefulset/NAME"),
		field("concurrency", &t.Concurrency, "10", "number of clients; 2n for two per node", func(s string) (string, error) {
			_, err := Workers(s, 1)
			return s, err
		}),
		field("keys", &t.Keys, "10", "number of keys used at the same time", between(1, 1_000_000)),
		field("rate", &t.Rate, "0", "operations per second of all clients together; 0 for no limit (dense partitions: 1500)", rate),
		field("interval", &t.Interval, "", "mean time between injections of the same fault (default: depends on --time and on the system's fail-over time and leases)", duration(0)),
		text("version", &t.Version, "", "version of the system, or of each store like redis=8.8.0; see 'faultline list systems'"),
		text("image", &t.Image, "", "container image to run instead of the one that faultline builds; for two stores, like postgres=IMAGE"),
		text("binary", &t.Binary, "", "test your own build: the Linux executable of etcd, Redis or Valkey, or ZooKeeper's jar"),
		text("config", &t.Config, "", ConfigDoc),
		text("plan", &t.Plan, "", "run the faults of this schedule instead of random ones: a schedule file, or the schedule itself in braces"),
		text("faults", &t.FaultFile, "", "a YAML file with your own faults: the commands that start, revert and probe them"),
		field("max-outage", &t.MaxOutage, "", "fail if a healthy majority of the nodes takes no write for longer than this "+
			"(default: report long outages, but do not fail)", outageLimit),
		field("check-timeout", &t.CheckTimeout, "1m0s", "time limit of each check", duration(1)),
		field("check-memory", &t.CheckMemory, "2GiB", "memory limit of each check, in addition to the memory for the history", func(s string) (string, error) {
			_, err := options.ParseSize(s)
			return s, err
		}),
		field("engine", &t.Engine, "", "algorithm that decides linearizability: auto, fast, search or porcupine (default: auto, with Porcupine as a second opinion)", engine),
		field("online", &t.Online, "", "check during the run, and stop at the first violation", boolean),
		field("keep-data", &t.KeepData, "", "store the data folders of the nodes in the run's folder", boolean),
		t.seed(),
	}
}

// WithDefaults returns t with the default in each field that has no value. A test with a schedule
// gets no default faults.
func WithDefaults(t Test) Test {
	for _, f := range t.Fields() {
		if f.String() == "" && f.Default != "" && (f.Name != "nemesis" || t.Plan == "") {
			_ = f.Set(f.Default) // all defaults are valid
		}
	}
	return t
}

// Validate returns t as the flags would have set it, or an error if a flag would refuse its value.
func Validate(t Test) (Test, error) {
	for _, f := range t.Fields() {
		if s := f.String(); s != "" {
			if err := f.Set(s); err != nil {
				return t, fmt.Errorf("--%s %s: %w", f.Name, s, err)
			}
		}
	}
	return t, nil
}

// nodes returns the field for --nodes, whose value is a number of nodes or the addresses of nodes
// that are already running.
func (t *Test) nodes() Field {
	f := field("nodes", &t.Nodes, "3", "number of nodes, 1 to 9; or the addresses of running nodes, like n1=10.0.0.1:6379,n2=10.0.0.2:6379", between(1, 9))
	number := f
	f.set = func(s string) error {
		if _, err := strconv.ParseFloat(s, 64); err == nil {
			t.Addresses = ""
			return number.set(s)
		}
		if !strings.ContainsAny(s, ".:=,") {
			return errors.New("expected a number from 1 to 9; for a running node, add its port, like localhost:6379")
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

// seed returns the field for --seed, for which 0 is a value like any other.
func (t *Test) seed() Field {
	f := field("seed", &t.Seed, "", "random seed (default: a random number, printed at the start)", seeds.Parse)
	f.set = func(s string) error {
		seed, err := seeds.Parse(s)
		if err == nil {
			*t = t.WithSeed(seed)
		}
		return err
	}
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

// outageLimit parses the value of --max-outage.
func outageLimit(s string) (time.Duration, error) {
	d, err := time.ParseDuration(s)
	if err != nil || d < outages.Shortest {
		return 0, fmt.Errorf("expected a duration of at least %v, like 10s", outages.Shortest)
	}
	return d, nil
}

func between(least, most int) func(string) (int, error) {
	return func(s string) (int, error) {
		n, err := strconv.Atoi(strings.TrimSuffix(s, ".0"))
		if err != nil || n < least || n > most {
			return 0, fmt.Errorf("expected a number from %d to %d", least, most)
		}
		return n, nil
	}
}

// boolean also accepts the words of YAML 1.1.
func boolean(s string) (bool, error) {
	switch strings.ToLower(s) {
	case "true", "t", "1", "yes", "on":
		return true, nil
	case "false", "f", "0", "no", "off":
		return false, nil
	}
	return false, errors.New("expected true or false")
}

func engine(s string) (string, error) {
	switch s = strings.ToLower(s); s {
	case "auto", "fast", "search", "porcupine":
		return s, nil
	}
	return "", errors.New("expected auto, fast, search or porcupine")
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

// Workers returns the number of workers for a text such as "10", or "2n" for two per node.
func Workers(s string, nodes int) (int, error) {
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
