package search

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/internal/explain/examine"
	"github.com/faultline-dev/faultline/internal/explain/findings"
	"github.com/faultline-dev/faultline/internal/run/job"
	"github.com/faultline-dev/faultline/internal/run/runner"
	"github.com/faultline-dev/faultline/internal/run/spec"
	"github.com/faultline-dev/faultline/reports"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// keepFindings stores a run for each of its occurrences that may have a cause of its own.
func (c *Core) keepFindings(r Result) (all []findings.Finding, _ error) {
	if r.Run.Folder == "" {
		return nil, nil
	}
	novel := c.Record.Discoveries(r.Case)
	for i, d := range novel {
		own := r.partWith(d.Occurrence)
		f := newFinding(d.Occurrence, own)
		f.Companions, f.After = d.Companions, c.Elapsed()
		f.Folder = filepath.Join(findingsDir, c.Record.NameFor(d.Occurrence))
		if err := c.keepCompanions(&f, r); err != nil {
			return nil, err
		}
		store := c.copyRun
		if i == len(novel)-1 && !own.KeepFolder {
			store = c.move
		}
		if err := store(own.Run.Folder, f.Best()); err != nil {
			return nil, err
		}
		c.Record.Keep(f) // a draft depends on the finding's group
		if err := errors.Join(c.describe(&f), c.update(&f)); err != nil {
			return nil, err
		}
		all = append(all, f)
	}
	return all, nil
}

// keepCompanions stores the runs of the other workloads in which the companions of a finding have shown.
func (c *Core) keepCompanions(f *findings.Finding, r Result) (err error) {
	for _, o := range r.Case.Shown {
		if !slices.Contains(f.Companions, o.Anomaly) {
			continue
		}
		if run := r.partWith(o).Run; run.Workload != f.Workload && !slices.Contains(f.Beside, run.Workload) {
			f.Beside = append(f.Beside, run.Workload)
			err = errors.Join(err, c.copyRun(run.Folder, f.RunBeside(run.Workload)))
		}
	}
	return err
}

// newFinding returns the finding for an occurrence in a result, without a folder.
func newFinding(o findings.Occurrence, r Result) findings.Finding {
	f, a := o.Observed(), o.Example
	f.Workload, f.Explain, f.Commands, f.Scenario = r.Run.Workload, a.Explain, a.Commands, o.Scenario
	if d := r.Run.Doubt; d != nil && slices.Contains(d.Anomalies, a.Name) {
		f.Explain += " " + d.String()
	}
	f.Explain = cmp.Or(f.Explain, "the run has "+o.Anomaly+", but its results describe only more serious anomalies.")
	f.Anywhere = a.Explain != "" && a.Key == "" && len(a.Ops) == 0 && a.Guarantee == ""
	for _, other := range r.Case.Shown {
		if other.Anomaly != o.Anomaly && !slices.Contains(f.With, other.Anomaly) {
			f.With = append(f.With, other.Anomaly)
		}
	}
	if f.Class == anomaly.KnownBug {
		e := r.Run.ExplanationOf(a)
		f.Known, f.Fixed = []string{e.Text}, e.Fixed
	}
	return f
}

// update stores the newest state of a finding.
func (c *Core) update(f *findings.Finding) error { return c.Add(Entry{Finding: f}) }

// move moves a run to a folder of the hunt.
func (c *Core) move(run, to string) error {
	to = filepath.Join(c.Journal.Dir, to)
	if err := errors.Join(os.RemoveAll(to), os.MkdirAll(filepath.Dir(to), 0o755)); err != nil {
		return err
	}
	return os.Rename(run, to)
}

// copyRun copies a run to a folder of the hunt. If the run is one workload of a larger run, it also gets its own reports.
func (c *Core) copyRun(run, to string) error {
	to = filepath.Join(c.Journal.Dir, to)
	err := errors.Join(os.RemoveAll(to), os.CopyFS(to, os.DirFS(run)))
	if err != nil || filepath.Base(filepath.Dir(run)) != rundir.WorkloadsDir {
		return err
	}
	folder, err := rundir.Open(to)
	if err != nil {
		return err
	}
	return reports.Render(folder)
}

// stored is a run in the folder of a finding, with the job that repeats it.
type stored struct {
	runner.Outcome

	job job.Job
}

// open reads a run of a finding. The job repeats it on the given version; "" means the same.
func (c *Core) open(folder, version string) (s stored, err error) {
	f, err := rundir.Open(filepath.Join(c.Journal.Dir, folder))
	if err != nil {
		return s, err
	}
	recorded, errTest := f.Test()
	s.Results, err = f.Results()
	if err := errors.Join(errTest, err); err != nil {
		return s, err
	}
	given := c.Subject.Test
	t := spec.WithSecretsOf(spec.Recorded(recorded), given).Clone()
	// Only the user decides which programs run, even if somebody has changed the folder.
	t.System, t.Image, t.Version = spec.WithDefaults(given).System, given.Image, c.Subject.Version
	t.FaultFile, t.On, t.Client, t.Binary = given.FaultFile, given.On, given.Client, given.Binary
	t.Config = given.Config
	for _, o := range spec.ClientSources() {
		delete(t.Options, o.Name)
		if given.Options[o.Name] != "" {
			t.Options[o.Name] = given.Options[o.Name]
		}
	}
	if version != "" {
		t = examine.OnRelease(c.Parts, t, examine.Release{Version: version})
	}
	s.Folder = f.Path
	s.job, err = job.Replay(c.Parts, t, f.Path, nil)
	return s, err
}

// describe sets the command of a finding, and writes its draft.
func (c *Core) describe(f *findings.Finding) error {
	s, err := c.open(f.Best(), "")
	if err != nil {
		return err
	}
	f.Crash, f.PowerCutsNeed = s.CrashState, s.PowerCutsNeed()
	program := cmp.Or(c.Session.Program, "faultline")
	f.Command = s.job.Reproduce(program, s.Folder)
	if err := headReport(*f, s); err != nil {
		return err
	}
	if f.Class == anomaly.Documented { // nobody reports a design limitation
		return nil
	}
	var text render.Document
	if lead := c.Record.LeadOf(*f); lead != nil {
		text = referral(*lead)
	} else {
		local := program + " replay " + shell.Join(append(s.job.Confirmed(), filepath.Base(s.Folder))...)
		text = draft(c.Record.Subject(), c.Record.baseline.annotate(c.Record.Presented(f)), s, local)
	}
	folder := rundir.Folder{Path: filepath.Join(c.Journal.Dir, f.Folder)}
	return folder.WriteFile(DraftFile, text.WriteMarkdown)
}

// headReport lets the report of the finding's run begin with the finding, since one run can show several. It also
// gives a crash state the finding's command, since its own names the folder in which the run was first stored.
func headReport(f findings.Finding, s stored) error {
	first := s.indexOf(f)
	moved := s.CrashState != nil && s.Reproduce != f.Command
	if first <= 0 && !moved {
		return nil
	}
	if first > 0 {
		s.Anomalies = slices.Concat(s.Anomalies[first:first+1], s.Anomalies[:first], s.Anomalies[first+1:])
	}
	if moved {
		s.Reproduce = f.Command
	}
	folder, err := rundir.Open(s.Folder)
	if err != nil {
		return err
	}
	if err := folder.WriteResults(s.Results); err != nil {
		return err
	}
	return reports.Render(folder)
}

// indexOf returns the position of a finding among the anomalies of its run, or -1.
func (s stored) indexOf(f findings.Finding) int {
	return slices.IndexFunc(s.Anomalies, func(a rundir.Anomaly) bool {
		return a.Documented == (f.Class == anomaly.Documented) && f.Is(occurrenceOf(a))
	})
}

// findingsDir has a folder for each finding.
const findingsDir = "findings"

// RunIn returns the run in the folder of a case, which may be that of a finding.
func RunIn(folder string) string {
	if filepath.Base(filepath.Dir(folder)) == findingsDir {
		return filepath.Join(folder, findings.FirstRun)
	}
	return folder
}
