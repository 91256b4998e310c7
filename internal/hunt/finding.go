package hunt

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/internal/job"
	"github.com/faultline-dev/faultline/internal/release"
	"github.com/faultline-dev/faultline/internal/runner"
	"github.com/faultline-dev/faultline/internal/shell"
	"github.com/faultline-dev/faultline/internal/spec"
	"github.com/faultline-dev/faultline/rundir"
)

// A Finding is a group of runs with the same anomaly.
type Finding struct {
	Anomaly string `json:"anomaly"`
	// With lists the other anomalies of the first run.
	With     []string `json:"with,omitempty"`
	Explain  string   `json:"explain"`
	Workload string   `json:"workload"`
	// Anywhere is set if the anomaly concerns the servers, so that runs of every workload can show it.
	Anywhere bool `json:"anywhere,omitempty"`
	// Known contains what the system's guide says about known bugs with this anomaly.
	Known []string `json:"known,omitempty"`
	// Folder has a draft of a bug report, the first run and, if Shrunk is set, a smaller one.
	Folder  string `json:"folder"`
	Shrunk  bool   `json:"shrunk,omitempty"`
	Command string `json:"command"`
	// After is how long the search had run when it first saw the anomaly. Runs counts its runs that show it.
	After time.Duration `json:"after_ns"`
	Runs  int           `json:"runs"`
	// Replays are those on the same version, and Against those on others.
	Replays Recurrence            `json:"replays"`
	Against map[string]Recurrence `json:"against,omitempty"`
	// Variants are later runs with the same anomaly in other forms.
	Variants []Variant `json:"variants,omitempty"`
	// Examined is set once the finding has been replayed and shrunk.
	Examined bool `json:"examined"`
}

// Recurrence counts the replays of a finding: all, those that show it, and those that could not have.
type Recurrence struct {
	Tries   int `json:"tries"`
	Shown   int `json:"shown"`
	Unknown int `json:"unknown,omitempty"`
	// Unlike counts those that show the anomaly only in other forms, which may have other causes.
	Unlike int `json:"unlike,omitempty"`
}

func (r Recurrence) String() string {
	text := fmt.Sprintf("%d of %d replays", r.Shown, r.Tries)
	if r.Unknown > 0 {
		text += fmt.Sprintf(" (%d unknown)", r.Unknown)
	}
	if r.Unlike > 0 {
		text += fmt.Sprintf(", %d of them only in another form", r.Unlike)
	}
	return text
}

// The folders of a finding.
const firstRun, smallerRun = "run", "smaller"

// Best returns the folder of the finding's smallest run.
func (f Finding) Best() string {
	if f.Shrunk {
		return filepath.Join(f.Folder, smallerRun)
	}
	return filepath.Join(f.Folder, firstRun)
}

// ofServers reports whether an anomaly concerns the servers, and no operation.
func ofServers(a rundir.Anomaly) bool { return a.Key == "" && len(a.Ops) == 0 }

// shownBy reports whether a run belongs to the finding. Servers that fail with different messages have
// different bugs.
func (f Finding) shownBy(t trial) bool {
	if !slices.Contains(t.Anomalies, f.Anomaly) {
		return false
	}
	if own, quoted := t.Messages[f.Anomaly]; f.Anywhere {
		return !quoted || own == message(f.Explain)
	}
	return f.Workload == t.Test.Workload
}

// newFinding moves the folder of a run that shows a new anomaly to the findings.
func (h *hunt) newFinding(name string, t trial, j job.Job, o runner.Outcome) (*Finding, error) {
	f := &Finding{
		Anomaly: name, With: slices.DeleteFunc(slices.Clone(t.Anomalies), func(n string) bool { return n == name }), Workload: t.Test.Workload, After: t.Ended,
		Folder: filepath.Join("findings", fmt.Sprintf("%d-%s", len(h.known.findings)+1, name)),
	}
	if i := slices.IndexFunc(o.Anomalies, func(a rundir.Anomaly) bool { return a.Name == name }); i >= 0 {
		f.Explain, f.Anywhere = o.Anomalies[i].Explain, ofServers(o.Anomalies[i])
	}
	for _, r := range risks(j, o.Results) {
		if r.IsBug() && slices.Contains(strings.Fields(r.Anomalies), name) {
			f.Known = append(f.Known, r.Text)
		}
	}
	if err := h.move(o.Folder, filepath.Join(f.Folder, firstRun)); err != nil {
		return nil, err
	}
	return f, h.describe(f)
}

// move moves a run to a folder of the hunt.
func (h *hunt) move(run, to string) error {
	to = filepath.Join(h.journal.dir, to)
	if err := errors.Join(os.RemoveAll(to), os.MkdirAll(filepath.Dir(to), 0o755)); err != nil {
		return err
	}
	return os.Rename(run, to)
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

// describe sets the command of a finding, and writes its draft.
func (h *hunt) describe(f *Finding) error {
	s, err := h.open(f.Best(), "")
	if err != nil {
		return err
	}
	program := cmp.Or(h.Session.Program, "faultline")
	f.Command = s.job.Reproduce(program, s.Folder)
	local := program + " replay " + shell.Join(append(s.job.Confirmed(), filepath.Base(s.Folder))...)
	return os.WriteFile(filepath.Join(h.journal.dir, f.Folder, draftFile), draft(h.known.subject(), *f, s, local), 0o644)
}

// examine replays and shrinks the findings for which that has not been done.
func (h *hunt) examine(ctx context.Context) error {
	for _, known := range h.known.findings {
		f := *known
		err := h.examineOne(ctx, &f)
		if err := errors.Join(h.describe(&f), h.journal.append(entry{Finding: &f})); err != nil {
			return err
		}
		if h.known.learn(entry{Finding: &f}); ctx.Err() != nil {
			return nil //nolint:nilerr // the summary says that the hunt was interrupted
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (h *hunt) examineOne(ctx context.Context, f *Finding) (err error) {
	if !f.Examined && h.Replays > 0 {
		if f.Replays, err = h.recurrence(ctx, f, f.first(), ""); err != nil {
			return err
		}
		if f.Replays.Shown > 0 && h.Options.Shrink > 0 {
			if err := h.shrink(ctx, f); err != nil {
				return err
			}
		}
		f.Examined = true
	}
	if f.Against, err = h.against(ctx, f, f.first()); err != nil {
		return err
	}
	for i, v := range f.Variants {
		if f.Variants[i].Against, err = h.against(ctx, f, v); err != nil {
			return err
		}
	}
	return nil
}

// first returns the first run of a finding as a variant.
func (f Finding) first() Variant {
	return Variant{Explain: f.Explain, Folder: firstRun, Against: f.Against}
}

// against returns the replays of a variant on other versions, including that of Options.Against.
func (h *hunt) against(ctx context.Context, f *Finding, v Variant) (map[string]Recurrence, error) {
	if _, done := v.Against[h.Against]; h.Against == "" || done {
		return v.Against, nil
	}
	r, err := h.recurrence(ctx, f, v, h.Against)
	if err != nil {
		return v.Against, err
	}
	all := map[string]Recurrence{h.Against: r}
	maps.Copy(all, v.Against)
	return all, nil
}

// recurrence replays a run of a finding on a version; "" means the same.
func (h *hunt) recurrence(ctx context.Context, f *Finding, v Variant, version string) (r Recurrence, err error) {
	s, err := h.open(f.Of(v), version)
	if err != nil {
		return r, err
	}
	plan, _ := s.job.Plan()
	t, err := withPlan(s.job.Test(), plan)
	if err != nil {
		return r, err
	}
	j, err := job.Resolve(h.Parts, t)
	if err != nil {
		return r, err
	}
	for range max(1, h.Replays) {
		o, failed := h.Perform(ctx, h.runs(), j, func(string) {})
		if err := errors.Join(ctx.Err(), os.RemoveAll(o.Folder)); err != nil {
			return Recurrence{}, err
		}
		switch r.Tries++; {
		case o.AnomalyCounts()[f.Anomaly] > 0:
			if r.Shown++; (version != "" || f.Anywhere) && !hasForm(o.Anomalies, f.Anomaly, v.Explain) {
				r.Unlike++
			}
		case failed != nil || o.Verdict == checker.Unknown:
			r.Unknown++
		}
		h.say("%s on %s: %v", f.Anomaly, cmp.Or(version, h.known.subject()), r)
	}
	return r, nil
}

// shrink searches for a smaller run. The finding stays as it is if there is none.
func (h *hunt) shrink(ctx context.Context, f *Finding) error {
	s, err := h.open(filepath.Join(f.Folder, firstRun), "")
	if err != nil {
		return err
	}
	if s.Anomalies = slices.DeleteFunc(s.Anomalies, func(a rundir.Anomaly) bool { return a.Name != f.Anomaly }); len(s.Anomalies) == 0 {
		return nil
	}
	folder, err := h.Lab.Shrink(ctx, h.runs(), s.Outcome, s.job, h.Options.Shrink)
	if folder == "" {
		h.say("found no smaller run with %s: %v", f.Anomaly, err)
		return ctx.Err()
	}
	f.Shrunk = true
	return h.move(folder, f.Best())
}
