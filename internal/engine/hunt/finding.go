package hunt

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/faultline-dev/faultline/internal/base/release"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/runner"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/rundir"
)

// A Finding is a group of runs that one cause can explain.
type Finding struct { //nolint:recvcheck // examining it changes it
	Signature Signature `json:"signature"`
	// Status is "accepted" if Options.Known lists the finding, with a Note. Otherwise it is "known"
	// if the anomaly fits a known bug, or else "new".
	Status  string `json:"status,omitempty"`
	Note    string `json:"note,omitempty"`
	Anomaly string `json:"anomaly"`
	Form    string `json:"form,omitempty"` // see checker.Anomaly
	// With lists the other anomalies of the first run.
	With     []string `json:"with,omitempty"`
	Explain  string   `json:"explain"`
	Workload string   `json:"workload"`
	// Commands show the anomaly in the system's own shell.
	Commands []string `json:"commands,omitempty"`
	// Anywhere is set if the anomaly concerns the servers, so that runs of every workload can show it.
	Anywhere bool `json:"anywhere,omitempty"`
	// Guarantee is set if a scenario has shown the anomaly. It names the row of Summary.Program with the proof.
	Guarantee string `json:"guarantee,omitempty"`
	// Crash is set if the nodes showed the anomaly when they were started on a crash state.
	Crash *rundir.CrashState `json:"crash,omitempty"`
	// Known contains what the system's guide says about known bugs with these anomalies.
	// KnownWith is set if they fit only those of With.
	Known     []string `json:"known,omitempty"`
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

// findingsDir has a folder for each finding.
const findingsDir = "findings"

// The folders of a finding.
const firstRun, smallerRun, repeatedRun = "run", "smaller", "repeated"

// Best returns the folder of the run that repeats the finding best.
func (f Finding) Best() string {
	if f.Run == "" && f.Shrunk {
		return filepath.Join(f.Folder, smallerRun)
	}
	return f.measured()
}

// measured returns the folder of the run whose rate is known. Older releases have not replayed the
// smaller run.
func (f Finding) measured() string { return filepath.Join(f.Folder, cmp.Or(f.Run, firstRun)) }

// rate returns the replays of that run.
func (f Finding) rate() Recurrence {
	if f.Run == "" {
		return f.Replays
	}
	return f.Rate
}

// ofServers reports whether an anomaly concerns the servers, and no operation.
func ofServers(a rundir.Anomaly) bool { return a.Key == "" && len(a.Ops) == 0 }

// keepFindings stores a run for each of its occurrences that may have a cause of its own.
func (h *hunt) keepFindings(t trial, folder string) (all []Finding, _ error) {
	novel := h.known.novel(t)
	for i, o := range novel {
		f := o.observed()
		f.With, f.Workload, f.After = lacking([]string{o.Anomaly}, t.Anomalies), t.Test.Workload, t.Ended
		f.Explain, f.Anywhere = o.example.Explain, o.example.Name != "" && ofServers(o.example)
		f.Commands = o.example.Commands
		f.Folder = filepath.Join(findingsDir, fmt.Sprintf("%d-%s", len(h.known.findings)+1, o.Anomaly))
		store := h.copyRun
		if i == len(novel)-1 {
			store = h.move
		}
		if err := store(folder, f.Best()); err != nil {
			return nil, err
		}
		h.known.learn(entry{Finding: &f}) // a draft depends on the finding's group
		if err := errors.Join(h.describe(&f), h.update(&f)); err != nil {
			return nil, err
		}
		all = append(all, f)
	}
	return all, nil
}

// move moves a run to a folder of the hunt.
func (h *hunt) move(run, to string) error {
	to = filepath.Join(h.journal.dir, to)
	if err := errors.Join(os.RemoveAll(to), os.MkdirAll(filepath.Dir(to), 0o755)); err != nil {
		return err
	}
	return os.Rename(run, to)
}

// copyRun copies a run to a folder of the hunt.
func (h *hunt) copyRun(run, to string) error {
	to = filepath.Join(h.journal.dir, to)
	return errors.Join(os.RemoveAll(to), os.CopyFS(to, os.DirFS(run)))
}

// stored is a run in the folder of a finding, with the job that repeats it.
type stored struct {
	runner.Outcome

	job job.Job
}

// open reads a run of a finding. The job repeats it on the given version; "" means the same.
func (h *hunt) open(folder, version string) (s stored, err error) {
	f, err := rundir.Open(filepath.Join(h.journal.dir, folder))
	if err != nil {
		return s, err
	}
	recorded, errTest := f.Test()
	s.Results, err = f.Results()
	if err := errors.Join(errTest, err); err != nil {
		return s, err
	}
	t := spec.Recorded(recorded).Clone()
	// Only the user decides which programs run, even if somebody has changed the folder.
	t.System, t.Image, t.Version, t.FaultFile, t.On = spec.WithDefaults(h.space.base).System, h.space.base.Image, h.space.version, h.space.base.FaultFile, h.space.on.Name
	t.Client = h.space.base.Client
	for _, o := range spec.ClientSources() {
		if delete(t.Options, o.Name); h.space.base.Options[o.Name] != "" {
			t.Options[o.Name] = h.space.base.Options[o.Name]
		}
	}
	if version != "" {
		t.Version, t.Image = version, ""
	}
	for _, o := range h.space.system.Options {
		if release.Before(t.Version, o.Since) {
			delete(t.Options, o.Name)
		}
	}
	s.Folder = f.Path
	s.job, err = job.Replay(h.Parts, t, f.Path, nil)
	return s, err
}

// describe sets the known bugs and the command of a finding, and writes its draft.
func (h *hunt) describe(f *Finding) error {
	s, err := h.open(f.Best(), "")
	if err != nil {
		return err
	}
	if known := knownBugs(s.Results, append([]string{f.Anomaly}, f.With...)); known != nil { // older runs list none
		f.Known, f.KnownWith = known, knownBugs(s.Results, []string{f.Anomaly}) == nil
	}
	f.Crash = s.CrashState
	program := cmp.Or(h.Session.Program, "faultline")
	f.Command = s.job.Reproduce(program, s.Folder)
	local := program + " replay " + shell.Join(append(s.job.Confirmed(), filepath.Base(s.Folder))...)
	var text []byte
	if lead := h.known.leadOf(*f); lead != nil {
		text = referral(*lead)
	} else {
		text = draft(h.known.subject(), h.known.present(group{f, h.known.variantsOf(*f)}, ""), s, local)
	}
	return os.WriteFile(filepath.Join(h.journal.dir, f.Folder, draftFile), text, 0o644)
}
