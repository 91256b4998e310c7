// Package faultline tests the consistency of distributed stores. It performs operations while it
// injects faults, records what every client observed, and checks whether the store has kept its
// guarantees.
//
// A [Test] describes a run, and a [Lab] performs it. The same tests run in a simulator, with local
// processes, in containers, on Kubernetes and against running nodes.
package faultline

import (
	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/base/seeds"
	"github.com/faultline-dev/faultline/internal/explain/shrink"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
)

// Test describes a run. Its fields are the flags of `faultline run`. A field with a zero value gets its
// default or, in the simulator, a value that the seed determines.
//
//	System       string            // a built-in system, or the path of a system file
//	Client       string            // a command that starts a client program, which replaces the system's client
//	Workload     string
//	On           string            // the environment: local, docker, kubernetes, sim or existing
//	Bug          string            // a bug to plant in a bundled store
//	Nemesis      string            // faults with commas between them, or "none"
//	Level        string            // the consistency model or isolation level that decides the verdict
//	Time         time.Duration
//	Nodes        int
//	Addresses    string            // of nodes that run already: n1=10.0.0.1:6379,n2=10.0.0.2:6379
//	Target       string            // nodes that run already in Kubernetes: statefulset/redis
//	Concurrency  string            // the number of clients; 2n means two for each node
//	Keys         int               // how many are used at the same time
//	Rate         float64           // operations a second of all clients together, or NoLimit
//	Interval     time.Duration     // the mean time between two faults of one kind
//	Version      string            // of the system
//	Image        string            // to run instead of one that faultline builds
//	Binary       string            // a file with your build of the server: a Linux executable, or a jar
//	Config       string            // your files of settings for the servers, separated by commas
//	Plan         string            // a file with a schedule, or a schedule in braces; it replaces Nemesis
//	FaultFile    string            // defines custom faults as commands
//	MaxOutage    time.Duration     // for which a healthy majority may take no write; 0 for no limit
//	CheckTimeout time.Duration     // for each checker
//	CheckMemory  string            // for each checker
//	Engine       string            // decides linearizability, such as porcupine
//	Online       bool              // check during the run, and stop at the first violation
//	KeepData     bool              // store the data folders of the nodes with the run
//	Options      map[string]string // of the system, the workload, the faults and the run
//	Seed         uint64            // determines all random choices; 0 for a new seed in each call
//
// It has these methods:
//
//	Args() []string                // the arguments of faultline that run the test
//	Command(program string) string // the same as a line for a shell
//	String() string                // a description in one line
//	Clone() Test                   // a copy that shares nothing, with Options that are not nil
//	Fields() []Field               // all fields but Options, to read or set them by name
//	WithSeed(seed uint64) Test     // a copy with this seed, which may be 0
//	MarshalJSON() ([]byte, error)  // the fields that are set, with the names of suite files
//	UnmarshalJSON([]byte) error
type Test = spec.Test

// Field is a field of a Test, with the name that flags and suite files use. It implements flag.Value
// and pflag.Value.
type Field = spec.Field

// Keeper keeps the containers of a run for the next run with the same configuration. Close removes
// them. Only one run at a time can use a Keeper.
type Keeper = runner.Keeper

// Shrinking contains the limits for the search for a smaller run: Limit, Tries and Share. Zero values
// mean the defaults.
type Shrinking = shrink.Shrinking

// NoLimit is the value of Test.Rate for as many operations as possible.
const NoLimit = spec.NoLimit

// ErrInput matches, with errors.Is, every error that the caller must correct in the test or in its
// files, such as an unknown option or a fault that the environment lacks. The command exits with 254
// for these. Any other error means that the run could not be performed.
var ErrInput = badinput.Err

// ParseSeed parses a decimal or hexadecimal seed.
func ParseSeed(s string) (uint64, error) { return seeds.Parse(s) }
