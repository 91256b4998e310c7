// Package supervisor starts, kills and pauses a system inside its container, where the container
// runtime cannot do that on time: Kubernetes cannot pause containers, and restarts them with a delay
// that grows to five minutes.
//
// The supervisor is the container's first process. It receives the requests of a Client through the
// node's agent. It also keeps the system's log, of which Kubernetes would keep only the end.
package supervisor

import (
	"io/fs"
	"time"

	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/pods/agent"
)

// Config describes a supervisor.
type Config struct {
	// Container is the name of the container.
	Container string
	// Folder is a folder for temporary files.
	Folder string
	// Key authenticates requests.
	Key agent.Key
}

func address(container string) string { return agent.SideName("supervisor", container) }

// Silence is the time after the latest request at which a supervisor assumes that the harness is
// dead, and exits.
const Silence = 45 * time.Second

// The operations of a request.
const (
	opState   = "state"
	opStart   = "start" // start Command with Env, unless the system runs
	opKill    = "kill"
	opPause   = "pause"
	opResume  = "resume"
	opClock   = "clock"   // start the process that changes clocks, unless it runs
	opExec    = "exec"    // start Command with Env beside the system, and return its PID
	opWait    = "wait"    // return the state of PID and, once it is dead, its Code and the beginning of its output
	opDamage  = "damage"  // return the content of disk.StateFile
	opWipe    = "wipe"    // empty the folder Path
	opWrite   = "write"   // create Path with Mode, and write Data at Offset; for a link, Data is its target
	opLog     = "log"     // return a chunk of the log at Offset, compressed with gzip
	opArchive = "archive" // return the next chunk of a tar.gz file of the folder Path; Offset 0 begins a new one
)

// chunk is the number of a file's bytes per message. A message must fit into a line of the agent.
const chunk = 256 << 10

type request struct {
	Op      string            `json:"op"`
	Command []string          `json:"command,omitempty"`
	Env     map[string]string `json:"env,omitempty"`
	// Disk is true if Command is faultline with pods.DiskArgs.
	Disk   bool        `json:"disk,omitempty"`
	PID    int         `json:"pid,omitempty"`
	Path   string      `json:"path,omitempty"`
	Mode   fs.FileMode `json:"mode,omitempty"`
	Offset int64       `json:"offset,omitempty"`
	Data   []byte      `json:"data,omitempty"`
}

type answer struct {
	State cluster.State `json:"state,omitempty"`
	PID   int           `json:"pid,omitempty"`
	Code  int           `json:"code,omitempty"`
	Data  []byte        `json:"data,omitempty"`
	// More is true if another chunk follows.
	More bool `json:"more,omitempty"`
}

// stamp is the format of the time that begins each line of the log. Its texts sort like the times.
const stamp = "2006-01-02T15:04:05.000000000Z"
