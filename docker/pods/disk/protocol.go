// Package disk has the paths and messages of the supervisor that simulates disk failures. Package diskd is the
// supervisor itself, so that the harness need not compile a library for FUSE.
package disk

import (
	"strings"

	"github.com/faultline-dev/faultline/cluster"
)

// Paths in the container.
const (
	// Folder is the mount point of the volume. It holds the data, StateFile, and deleted files that
	// a power failure may bring back.
	Folder = "/.faultline"
	// StateFile counts the lost, failed and corrupted writes so far. It can be read while the
	// supervisor is not running.
	StateFile = Folder + "/" + StateName
	// Files is the backing directory of the FUSE file system.
	Files = Folder + "/" + FilesDir
)

// The names of StateFile and Files within the volume.
const (
	StateName = "damage.json"
	FilesDir  = "files"
)

// UserEnv is the environment variable that tells the supervisor's command the program's user (see
// Config.User).
const UserEnv = "FAULTLINE_USER"

// RecordEnv is the environment variable that sets Config.Record, unless it is empty.
const RecordEnv = "FAULTLINE_RECORD"

// Several is the mount point for a program that has no data folder, or more than one. FoldersEnv is
// the environment variable that lists these folders, one in each line (see Config.Folders).
const (
	Several    = "/.faultline-data"
	FoldersEnv = "FAULTLINE_FOLDERS"
)

// Subfolder returns the name under which the file system keeps one of several data folders.
func Subfolder(folder string) string {
	return strings.NewReplacer("_", "__", "/", "_").Replace(strings.TrimPrefix(folder, "/"))
}

// The operations of a Request.
const (
	OpFaults = "faults" // set the active faults to Faults
	OpDamage = "damage" // return the damage so far
	OpSync   = "sync"   // make all changes so far durable
	OpKill   = "kill"   // kill the program and exit
	OpPower  = "power"  // simulate a power failure: kill the program, lose unsynced data, and exit
	OpPause  = "pause"  // stop the program, and answer with the number of its threads that still wait in a call
	OpResume = "resume" // continue the program
	OpTraps  = "traps"  // set the traps to Traps; the call that the trap ID holds fails
	OpSprung = "sprung" // answer with the path of the call that the trap ID holds, or with "" after a short time
	OpCalls  = "calls"  // answer with the []cluster.CallCount since the last such request
)

// The operations behind crashfs.Disks. After OpHalt or OpLaunch, the supervisor outlives the program.
const (
	OpClock    = "clock"    // answer with the time of the recording's clock
	OpCount    = "count"    // answer with the number of recorded operations
	OpRecorded = "recorded" // end the recording, and answer with the Chunk of it that begins at Offset
	OpHalt     = "halt"     // kill the program
	OpUpload   = "upload"   // receive the Data that begin at Offset of an encoded tree
	OpLaunch   = "launch"   // as OpHalt and OpUpload; then start the program, on that tree if there are Data
	OpEnded    = "ended"    // answer with an Outcome
)

// ChunkSize is the most data in one message. Encoded twice in base64, they fit into an agent's line of 1 MiB.
const ChunkSize = 384 << 10

// Chunk is a part of an encoded recording.
type Chunk struct {
	Data []byte `json:"data"`
	Last bool   `json:"last"`
}

// Outcome describes the program since its last start.
type Outcome struct {
	Ended  bool   `json:"ended"`
	Code   int    `json:"code"`
	Output string `json:"output"`
}

// Request is a request to the supervisor. The answer is a cluster.Damage, unless the operation names another.
type Request struct {
	Op     string         `json:"op"`
	Faults []cluster.Disk `json:"faults,omitempty"`
	// Torn makes OpPower keep a part of the unsynced changes. Sectors and Names are those of cluster.Disk.
	Torn    bool                    `json:"torn,omitempty"`
	Sectors bool                    `json:"sectors,omitempty"`
	Names   bool                    `json:"names,omitempty"`
	Traps   map[string]cluster.Trap `json:"traps,omitempty"`
	ID      string                  `json:"id,omitempty"`
	Data    []byte                  `json:"data,omitempty"`
	Offset  int                     `json:"offset,omitempty"`
	// Record makes OpLaunch begin a new recording.
	Record bool `json:"record,omitempty"`
}
