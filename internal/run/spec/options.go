package spec

import (
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/options"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Values of the run's options "plan" and "model".
const (
	DensePlan    = "dense"
	TurnsPlan    = "turns"
	RandomPlan   = "random"
	VariedPlan   = "varied"
	RoundsPlan   = "rounds"
	CutsPlan     = "cuts"
	ModelInside  = "inside"
	ModelOutside = "outside"
)

// VaryOption names the option that turns randomized settings on or off in simulated runs.
const VaryOption = "vary"

// FailoverOption names the option that says how long a fail-over takes. A test with a measured time gets this
// option, so that its command and its replay have the same schedule without another measurement.
const FailoverOption = rundir.FailoverOption

// FirstStartOption names the option that keeps faultline from making the setup of a user's system durable.
const FirstStartOption = "first-start"

// The options that say when clients start their operations.
const (
	TogetherOption = "ops-together"
	IdleOption     = "ops-idle"
)

// RunOptions returns the options that belong to the run, and not to the system, the workload or a
// fault.
func RunOptions() []options.Option {
	return append([]options.Option{
		{Name: "timeout", Kind: options.Duration, Default: "1s", Min: "1ms", Max: "1m", Vary: []string{"200ms", "3s"}, Dense: "500ms", Doc: "time limit of an operation"},
		{Name: "startup", Kind: options.Duration, Default: "2m", Min: "1s", Max: "1h", Doc: "timeout for starting the nodes, and separately for waiting until they all respond"},
		{Name: "plan", Kind: options.String, Default: DensePlan, Values: []string{DensePlan, TurnsPlan, RandomPlan, VariedPlan, RoundsPlan, CutsPlan}, Doc: "schedule of the faults: 'turns' starts them one by one at regular intervals; 'dense' does the same, except that partitions alone, of a lock, register or cache on a built-in cluster, follow each other as soon as the system has reacted; 'random' starts them at random times, so they overlap; 'varied' also randomizes their options and, in the simulator, triggers some on events such as a leader change; 'rounds' changes who is connected each time the system has reacted; 'cuts' tries each partial partition that leaves a majority, by default with five nodes"},
		{Name: "reuse", Kind: options.Bool, Default: "false", Doc: "keep the containers for the next seed instead of creating new containers, unless the run failed; only with --seeds and --on docker"},
		{
			Name: TogetherOption, Kind: options.Int, Advanced: true, Default: "1", Min: "1", Max: "100",
			Doc: "with --rate, how many operations start at the same moment, so that they overlap even at a low rate",
		},
		{
			Name: IdleOption, Kind: options.Duration, Advanced: true, Default: "0s", Min: "0s",
			Doc: "how long the clients start no operations in the middle of the run; at most half of --time",
		},
		{
			Name: OthersOption, Kind: options.String, Advanced: true,
			Doc: "workloads that run beside the tested one, separated by commas; they get the same --rate, but no verdict",
		},
		{
			Name: FailoverOption, Kind: options.Duration, Min: "0s", Max: "10m",
			Doc: "how long a fail-over takes, or 0s if there is none; faults last 1.5 times as long " +
				"(default: known for built-in systems, and measured for your own)",
		},
		{
			Name: FirstStartOption, Kind: options.Bool, Default: "false",
			Doc: "test the first start of a system file's nodes: let a power cut lose what their setup has not synced; " +
				"with a built-in system it can do so unless you give false",
		},
		{
			Name: CheckLevelOption, Kind: options.String,
			Doc: "the same as --level, for a system file that has its own option named level",
		},
		{Name: "min-ok", Kind: options.Int, Default: "20", Min: "0", Doc: "minimum number of successful operations of each kind; with fewer, the verdict is UNKNOWN"},
		{Name: "min-share", Kind: options.Float, Default: "0.05", Min: "0", Max: "1", Doc: "minimum share of successful operations of each kind, 0 to 1; below it, the verdict is UNKNOWN"},
		{Name: "min-overlap", Kind: options.Int, Default: "10", Min: "0", Doc: "minimum number of operations that run at the same time as an operation of another client; with fewer, the verdict is UNKNOWN (does not apply to locks)"},
		{Name: "model", Kind: options.String, Default: ModelInside, Values: []string{ModelInside, ModelOutside}, Doc: "simulated runs: 'inside' uses only faults that a correct store must tolerate; 'outside' adds a fault that stores need not tolerate, and accepts the anomalies that this fault can cause"},
		{Name: VaryOption, Kind: options.Bool, Default: "true", Doc: "whether the seed picks random values for the settings that you have not given, so that each seed tests another configuration. Simulated runs without --bug do that by default, and other runs only if you write vary=true"},
	}, ClientOptions()...)
}

// Names of the options in ClientSources.
const (
	ClientDir      = "client-dir"
	ClientImage    = "client-image"
	ClientPackages = "client-packages"
)

// ClientSources returns the options that decide which code a client's command runs. The user must confirm
// them for a replay.
func ClientSources() []options.Option {
	return []options.Option{
		{Name: ClientDir, Kind: options.String, Default: ".", Doc: "working directory of --client; in a suite, relative to the suite's folder"},
		{Name: ClientImage, Kind: options.String, Doc: "run the client program in a container from this image, with a copy of its working directory; only with --on docker"},
		{Name: ClientPackages, Kind: options.String, Doc: "like client-image, with an image that faultline builds from these Debian packages, separated by commas"},
	}
}

// ClientOptions returns the options of client programs.
func ClientOptions() []options.Option {
	return append(ClientSources(),
		options.Option{
			Name: "client-network", Kind: options.String, Default: "auto", Values: []string{"auto", "private", "relay", "host"},
			Doc: "network of a client program on this machine: in a 'private' one (Linux, --on docker) it reaches only the nodes, under the names that they advertise; on the 'host' it gets addresses on 127.0.0.1; " +
				"'relay' also replaces those that Redis advertises",
		},
		options.Option{Name: "client-start", Kind: options.Duration, Default: "10s", Min: "100ms", Max: "10m", Doc: "time limit for a client program to answer its first line; during a run it has four times as long to start and connect"},
	)
}

// Coverage returns the requested minimum numbers of operations. Users write 0 for no
// minimum. In coverage.Options this is -1, because 0 means the default.
func Coverage(own options.Values) coverage.Options {
	o := coverage.Options{MinOK: own.Int("min-ok"), MinShare: own.Float("min-share"), MinOverlap: own.Int("min-overlap")}
	if o.MinOK == 0 {
		o.MinOK = -1
	}
	if o.MinShare == 0 {
		o.MinShare = -1
	}
	if o.MinOverlap == 0 {
		o.MinOverlap = -1
	}
	return o
}

// Subset returns a value for each option in specs: the given value or, if there is none, the
// default. The given values must already have been checked.
func Subset(specs []options.Option, given map[string]string) options.Values {
	own := map[string]string{}
	for _, o := range specs {
		if v, ok := given[o.Name]; ok {
			own[o.Name] = v
		}
	}
	v, _ := options.Resolve(specs, own)
	return v
}
