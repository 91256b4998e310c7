package findings

import (
	"cmp"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"time"

	"github.com/faultline-dev/faultline/reports/rundir"
)

// A Finding is a group of runs that one cause can explain.
type Finding struct { //nolint:recvcheck // examining it changes it
	Signature Signature `json:"signature"`
	// Class is "bug", "known bug", or "documented" for a design limitation of a client program. Allowed is set if
	// the program's promise allows that limitation, so that it does not fail the hunt.
	Class   string `json:"class"`
	Allowed bool   `json:"allowed,omitempty"`
	// Status is "accepted" if the user has accepted the finding, with a Note. Otherwise it is "known"
	// for a known bug, or else "new".
	Status  string `json:"status,omitempty"`
	Note    string `json:"note,omitempty"`
	Anomaly string `json:"anomaly"`
	Form    string `json:"form,omitempty"` // see checker.Anomaly
	// Forms lists all forms in which the cause has shown, as "anomaly" or "anomaly (form)".
	Forms []string `json:"forms,omitempty"`
	// With lists the other anomalies of the first run. Companions are those of them that no finding explains.
	// They count as consequences of this one, until a run shows them alone.
	With       []string `json:"with,omitempty"`
	Companions []string `json:"companions,omitempty"`
	// Beside names the other workloads in which companions have shown. RunBeside returns their runs.
	Beside   []string `json:"beside,omitempty"`
	Explain  string   `json:"explain"`
	Workload string   `json:"workload"`
	// Commands show the anomaly in the system's own shell.
	Commands []string `json:"commands,omitempty"`
	// Anywhere is set if the anomaly concerns the servers, so that runs of every workload can show it.
	Anywhere bool `json:"anywhere,omitempty"`
	// Scenario is set if a scenario of a client program has shown the anomaly. Guarantee then names what the program
	// has failed to guarantee; it is "" if the anomaly concerns the servers.
	Scenario  *Scenario `json:"scenario,omitempty"`
	Guarantee string    `json:"guarantee,omitempty"`
	// Retakes is explained at Occurrence.
	Retakes bool `json:"retakes,omitempty"`
	// Crash is set if the nodes showed the anomaly when they were started on a crash state.
	Crash *rundir.CrashState `json:"crash,omitempty"`
	// PowerCutsNeed is the file system that the live power cuts of its best run need: ext4, xfs, posix or "".
	PowerCutsNeed string `json:"power_cuts_need,omitempty"`
	// Known has what the system's guide says about the known bug, and Fixed the first later release without it.
	// Hunts of format 1 set KnownWith if the bugs fit only the anomalies of With.
	Known     []string `json:"known,omitempty"`
	Fixed     string   `json:"fixed,omitempty"`
	KnownWith bool     `json:"known_with,omitempty"`
	// Folder has a draft of a bug report, the first run and, if Shrunk is set, a smaller one.
	Folder  string `json:"folder"`
	Shrunk  bool   `json:"shrunk,omitempty"`
	Command string `json:"command"`
	// After is how long the search had run when it first saw the anomaly. Runs counts its runs that show it.
	After time.Duration `json:"after_ns"`
	Runs  int           `json:"runs"`
	// Replays are those of the first run, and Against those on other versions.
	Replays Recurrence            `json:"replays"`
	Against map[string]Recurrence `json:"against,omitempty"`
	// Run, if set, names the run in Folder that Command repeats, and Rate counts its replays.
	Run  string     `json:"run,omitempty"`
	Rate Recurrence `json:"rate,omitzero"`
	// Repeated counts the replays that had the critical steps in several Rounds.
	Rounds   int        `json:"rounds,omitempty"`
	Repeated Recurrence `json:"repeated,omitzero"`
	// Present lists the kinds of faults before the anomaly, in the run with the fewest. Needs says
	// which faults and settings have proved necessary.
	Present []string `json:"present,omitempty"`
	Needs   []Need   `json:"needs,omitempty"`
	// LogLines are a few lines of the best run whose patterns occur in none of the ValidRuns.
	LogLines  []LogLine `json:"log_lines,omitempty"`
	ValidRuns int       `json:"valid_runs,omitempty"`
	// Variants are other runs that the same cause can explain.
	Variants []Variant `json:"variants,omitempty"`
	// Examined is set once the finding has been replayed and shrunk.
	Examined bool `json:"examined"`
}

// A Scenario describes the scenario of a client program that has shown a finding.
type Scenario struct {
	// Text names the scenario and its faults. Request is the one at which the last fault was injected, or else the
	// last one of the client A. For a lock it is the request that did the damage, or "" if that is not known.
	Text      string            `json:"text"`
	Request   string            `json:"request,omitempty"`
	Exchanges []rundir.Exchange `json:"exchanges"`
	// Damage is a sentence that names the request that has done the damage. It is "" if the run leaves a doubt.
	Damage string `json:"damage,omitempty"`
	// Needs says in a few words what the anomaly needs, such as "two clients". It is "" for a fault at a request of
	// a lock or cache.
	Needs string `json:"needs,omitempty"`
	// Fix says how to avoid a bug.
	Fix string `json:"fix,omitempty"`
	// Test is the source or the command of a regression test, which searches only these operations again.
	Test string `json:"test,omitempty"`
}

// The values of Finding.Status.
const (
	StatusNew      = "new"
	StatusKnown    = "known"
	StatusAccepted = "accepted"
)

// OwnFolder is the value of Finding.Run if the finding's folder is that of its run, as in hunts of format 1.
const OwnFolder = "."

// The folders of a finding.
const (
	FirstRun    = "run"
	SmallerRun  = "smaller"
	RepeatedRun = "repeated"
)

// Best returns the folder of the run that repeats the finding best.
func (f Finding) Best() string {
	if f.Run == "" && f.Shrunk {
		return filepath.Join(f.Folder, SmallerRun)
	}
	return f.Measured()
}

// Measured returns the folder of the run whose rate is known. Older releases have not replayed the
// smaller run.
func (f Finding) Measured() string { return filepath.Join(f.Folder, cmp.Or(f.Run, FirstRun)) }

// BestRate returns the replays of that run.
func (f Finding) BestRate() Recurrence {
	if f.Run == "" {
		return f.Replays
	}
	return f.Rate
}

// formsMax limits Finding.Forms.
const formsMax = 20

func (f *Finding) addForm(o Occurrence) {
	form := o.Anomaly
	if detail := cmp.Or(o.Form, o.Site.String()); detail != "" {
		form += " (" + detail + ")"
	}
	if len(f.Forms) < formsMax && !slices.Contains(f.Forms, form) {
		f.Forms = append(f.Forms, form)
	}
}

// A LogLine is a line in the log of a finding's run.
type LogLine struct {
	File   string `json:"file"` // within the folder Finding.Best
	Number int    `json:"number"`
	Text   string `json:"text"`
	// Pattern is a hash of the line's words without digits.
	Pattern uint32 `json:"pattern"`
}

// Place returns the node and the number of the line.
func (l LogLine) Place() string { return fmt.Sprintf("%s:%d", path.Base(path.Dir(l.File)), l.Number) }
