package rundir

import (
	"cmp"
	"encoding/json"
	"fmt"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/history/replication"
	"github.com/faultline-dev/faultline/internal/base/fileformat"
)

// Test is the content of test.json: the configuration of a run and the versions of all programs.
type Test struct {
	Format      int               `json:"format"`
	System      string            `json:"system"`
	SystemFile  string            `json:"system_file,omitempty"` // path of the file that defines the system, if any
	Version     string            `json:"version"`
	Image       string            `json:"image,omitempty"`
	Binary      string            `json:"binary,omitempty"` // the file given with --binary
	Config      string            `json:"config,omitempty"` // the files given with --config
	Bug         string            `json:"bug,omitempty"`
	BugDoc      string            `json:"bug_doc,omitempty"` // description of the planted bug
	Workload    string            `json:"workload"`
	Nemesis     []string          `json:"nemesis"`
	Drawn       []string          `json:"drawn,omitempty"` // randomly chosen settings; see Results.Drawn
	On          string            `json:"on"`
	Seed        uint64            `json:"seed"`
	Time        time.Duration     `json:"time_ns"`
	Interval    time.Duration     `json:"interval_ns,omitempty"`
	Nodes       []string          `json:"nodes"`
	Addresses   string            `json:"addresses,omitempty"` // addresses of the nodes, if they were already running
	Target      string            `json:"target,omitempty"`    // the StatefulSet of the nodes, if they were already running in Kubernetes
	Space       string            `json:"space,omitempty"`     // the run's key prefix on an existing cluster
	Concurrency int               `json:"concurrency"`
	Keys        int               `json:"keys"`
	Rate        float64           `json:"rate"` // operations per second, 0: no limit
	Options     map[string]string `json:"options"`
	Plan        string            `json:"plan,omitempty"`       // the file given with --plan
	Client      string            `json:"client,omitempty"`     // the command given with --client
	FaultFile   string            `json:"fault_file,omitempty"` // the file given with --faults
	Check       CheckBudget       `json:"check"`
	Engine      string            `json:"engine,omitempty"` // the engine given with --engine
	// MaxOutage is the limit given with --max-outage, or 0.
	MaxOutage time.Duration `json:"max_outage_ns,omitempty"`
	// Services are the roles of the nodes, if these come from a Compose file.
	Services []Service `json:"services,omitempty"`
	// Scenario names the script that the clients have played instead of random operations.
	Scenario string `json:"scenario,omitempty"`
	// ScenarioOutcome is nil without a scenario, and in format 2.
	ScenarioOutcome *ScenarioOutcome `json:"scenario_outcome,omitempty"`
	// Rounds has the rounds that were played, if the schedule has rounds.
	Rounds []Round `json:"rounds,omitempty"`
	// CrashState is nil if the nodes were started without data.
	CrashState *CrashState `json:"crash_state,omitempty"`
	// FirstStart is set if a crash could hit what the first start of a user's system had written. In other runs of
	// such a system, faultline makes these files durable before the first fault.
	FirstStart bool `json:"first_start,omitempty"`
	// Model is the name of the model with which `faultline check --model` can check the history.
	Model string `json:"model,omitempty"`
	// Promise is what the system guarantees with these options. Coverage contains requirements such
	// as the minimum number of successful operations.
	Promise  checker.Promise  `json:"promise"`
	Coverage coverage.Options `json:"coverage"`
	// IgnoresTTL is set if the cache of a client program makes no use of the ttl of set. Promise then says nothing
	// about expiry.
	IgnoresTTL bool `json:"ignores_ttl,omitempty"`
	// NoHits is set if that cache has never had a hit, so that it could not be tested.
	NoHits bool `json:"no_hits,omitempty"`
	// About explains the client, the settings and the faults.
	About About `json:"about,omitzero"`
	// Logs is true if the run has stored the logs of all nodes. If they are missing in a later
	// check, the run cannot be reported as valid.
	Logs bool `json:"logs,omitempty"`
	// LogBytes contains the sizes of the logs by "node/file"; -1 if a log could not be copied
	// completely.
	LogBytes map[string]int64 `json:"log_bytes,omitempty"`
	// Paths says what to count in the logs. LogStart contains the sizes of the logs at the beginning
	// of the history, by "node/file". It is nil if each line begins with its time instead.
	Paths    []Path           `json:"paths,omitempty"`
	LogStart map[string]int64 `json:"log_start,omitzero"`
	// LogSizes says how the logs have grown, by "node/file". It is nil if their lines have times, or need none.
	LogSizes map[string][]LogSize `json:"log_sizes,omitempty"`
	// LogFailure and LogHarmless are a system file's regular expressions for the lines of the logs.
	LogFailure  string `json:"log_failure,omitempty"`
	LogHarmless string `json:"log_harmless,omitempty"`
	// Assertions counts the nodes' assertions that have not failed. Failed ones are in the logs.
	Assertions []PathCount `json:"assertions,omitempty"`
	// Roles says how the logs show the roles of the nodes.
	Roles []Role `json:"roles,omitempty"`
	// PasswordStandIn is a word in the option config that stands for a password but looks like a real one, or "". It is
	// not stored, but derived when the file is opened.
	PasswordStandIn string `json:"-"`
	// LogOrigin is the time that the logs of simulated nodes show at the beginning of the history.
	LogOrigin *time.Duration `json:"log_origin_ns,omitempty"`
	// Pauses lists the first pauses of clients, in the order of their ends.
	Pauses []Pause `json:"pauses,omitempty"`
	// Calls lists the file operations of the nodes, if they ran on the file system for disk faults.
	Calls []Calls `json:"calls,omitempty"`
	// Load is nil for simulated runs, and until the history has ended.
	Load *Load `json:"load,omitempty"`
	// Failovers counts how often a follower of a user's system has become a leader. It is nil if the run has not
	// watched the leaders, or could not see them.
	Failovers *int `json:"failovers,omitempty"`
	// Replication is nil unless the run has watched the roles of the nodes, or knows that they never change.
	Replication *replication.Observed `json:"replication,omitempty"`
	// Preflight is nil unless the system comes from a system file.
	Preflight *Preflight `json:"preflight,omitempty"`
	// Suite is the name of the folder of the run's suite, which is beside the run's own folder.
	Suite string `json:"suite,omitempty"`
	// Argv contains the arguments of the command line.
	Argv []string `json:"argv"`
	// Started is the wall-clock time at the beginning of the history.
	Started   time.Time `json:"started,omitzero"`
	Faultline Build     `json:"faultline"`
	Host      Host      `json:"host"`
	// Versions contains the versions of other components, such as the container engine and the
	// driver.
	Versions map[string]string `json:"versions,omitempty"`
	// Replays is set if this run repeats an invalid simulated run of another build. It is that build.
	Replays *Build `json:"replays,omitempty"`
}

// LogSize is the size of a log at a time of the history.
type LogSize struct {
	At    time.Duration `json:"at_ns"`
	Bytes int64         `json:"bytes"`
}

// CheckBudget contains the limits of each checker.
type CheckBudget struct {
	Timeout time.Duration `json:"timeout_ns"`
	Memory  int64         `json:"memory_bytes"`
	// Engine, unless it is "" or "auto", replaces that of a run that is checked again.
	Engine string `json:"-"`
}

// Build identifies the faultline binary that ran the test.
type Build struct {
	Version string `json:"version"`
	Commit  string `json:"commit"`
	Go      string `json:"go"`
}

// Host describes the machine that ran the test.
type Host struct {
	OS     string `json:"os"`
	Arch   string `json:"arch"`
	CPUs   int    `json:"cpus"`
	Kernel string `json:"kernel,omitempty"`
}

// Encode returns t in the format of test.json.
func (t Test) Encode() ([]byte, error) {
	t.Format, t.Coverage.Version = testFormat, cmp.Or(t.Coverage.Version, coverage.Current())
	t.Nemesis, t.Nodes, t.Argv = filled(t.Nemesis), filled(t.Nodes), filled(t.Argv)
	if t.Options == nil {
		t.Options = map[string]string{}
	}
	b, err := json.MarshalIndent(t, "", "  ")
	return append(b, '\n'), err
}

// decodeTest parses a test.json. Unknown fields and newer formats are errors.
func decodeTest(b []byte) (Test, error) {
	var t Test
	if err := decode(b, &t, &t.Format, testFormat); err != nil {
		return t, err
	}
	if t.Coverage.Version > coverage.Current() {
		return t, fmt.Errorf(
			"the run needs version %d of the coverage rules, but this faultline has versions up to %d; %w",
			t.Coverage.Version, coverage.Current(), fileformat.ErrNewer)
	}
	upgradeTest(&t)
	return t, nil
}
