package conffile

import (
	"slices"
	"time"
)

// The names of the situations. They never change, since operators accept risks by them.
const (
	Calm            = "nothing fails"
	LeaderCutOff    = "the leader is cut off"
	LeaderKilled    = "the leader is killed"
	NamesAreSlow    = "the leader is killed, and DNS is slow"
	LeaderRestarts  = "the leader restarts at once"
	PowerCut        = "a power cut"
	CutInRewrite    = "a power cut in a rewrite"
	NodeLosesDisk   = "a node loses its disk"
	LeaderLosesDisk = "the leader loses its disk"
	RebootEmpties   = PowerCut + " empties the folder" // so --case cannot select only the cut that spares it
	RollingRestart  = "a rolling restart"
	Full            = "the memory or quota is full"
)

// A Deployment is what a system knows about servers that an operator has configured.
type Deployment struct {
	// Account has only the Differences for a Compose file.
	Account

	// Options are those with which clients use these servers safely, and under which their losses show.
	Options map[string]string
	// EmptyDisk, Reboot, Full and Rewrite bring about the situations that differ between deployments: a node returns
	// without its data, all nodes do, the memory or the quota is full, and the power fails while the servers rewrite
	// their logs. The Fault of the first two is "erase".
	EmptyDisk, Reboot, Full, Rewrite Cue
	// ResolvesNames is set if a fail-over can wait for the lookup of a dead node's name. The system then has the option
	// cluster.LookupOption.
	ResolvesNames bool
	// Untested are further rows of the table, which faultline cannot bring about.
	Untested []Untested
	// Remarks has sentences that stand below the table, by the name of their situation.
	Remarks map[string]string
	// MayShard is set if each primary may have only a part of the keys. Primaries are then the nodes that lead a shard
	// at the start, if they are known.
	MayShard  bool
	Primaries []string
	// SplitVote says how long the servers wait after an election without a winner, if a fault cannot outlast that.
	// A situation without a fail-over is then tried once more.
	SplitVote string
	// Session is how long the servers keep the locks of a client that has lost its connection. It is 0 if a new
	// leader does not end the clients' connections, so that their locks are soon released.
	Session time.Duration
	// Backends are the nodes that have no server for clients, such as a further sentinel.
	Backends []string
	// Flaws can explain the damage that a situation shows.
	Flaws []Flaw
	// Steps says how to make an edit on running servers. If it is nil, one node restarts after the other.
	Steps func(Edit) string
	// Prices says what a new line costs, by its key.
	Prices map[string]string
	// Backup says how to copy the data out of running servers, and RestorePage is the vendor's page on backups.
	Backup, RestorePage string
	// EndsWithPod is set if the data folder of a server is deleted with its pod, which each change of a manifest replaces.
	EndsWithPod bool
	// Key returns the Line.Key of a line of the option config. It is nil if the servers take no such lines.
	Key func(line string) string
}

// Alarms returns the warnings, and the flaws that need no sign. A timer that is only slow is no reason for alarm.
// If faultline could not read a part of the files, it cannot know that the rest is wrong.
func (d Deployment) Alarms() (all []string) {
	if len(d.Differences.Where(Kind.Misleads)) > 0 {
		return nil
	}
	texts := slices.Clone(d.Warnings)
	for _, f := range d.Flaws {
		if f.Sign == "" && !slices.Equal(f.Harms, []Damage{LongOutage}) {
			texts = append(texts, f.Text)
		}
	}
	for _, text := range texts {
		if !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return all
}

// A Cue brings about a situation. The zero value means that the system does not have it.
type Cue struct {
	// Fault is a fault with its variant, such as admin:fill.
	Fault string
	// Node is the one that loses its disk in NodeLosesDisk, such as n1. If it is "", a follower does.
	Node string
	// Lines are a value of the option config that the situation needs, such as a lower quota.
	Lines string
	// Repair is what an operator must do to end the situation, such as "frees memory". Faultline does the same.
	Repair string
	// Impossible says why the situation cannot be tested in this deployment. It replaces the other fields.
	Impossible string
}

// Untested is a situation that threatens a deployment, with the reason why it is not tested, without a full stop.
type Untested struct{ Name, Why string }
