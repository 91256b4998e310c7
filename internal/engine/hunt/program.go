package hunt

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/base/badinput"
	"github.com/faultline-dev/faultline/internal/engine/guarantees"
	"github.com/faultline-dev/faultline/internal/engine/job"
	"github.com/faultline-dev/faultline/internal/engine/scenario"
	"github.com/faultline-dev/faultline/internal/engine/spec"
	"github.com/faultline-dev/faultline/internal/facts/anomaly"
	"github.com/faultline-dev/faultline/workloads"
)

// Without Options.For, the hunt of a client program is short. It tries all single faults, and second faults
// for briefDeeper. Random runs begin until it has lasted briefHunt. With a mistake it ends then at the latest.
const (
	briefDeeper = 10 * time.Second
	briefHunt   = time.Minute
	// oneRun is enough to begin one random run. Only that has programs that work for long on a fresh cluster.
	oneRun = time.Second
)

// workloadOf starts a test's client program, and returns the workload that its operations are made for.
func workloadOf(ctx context.Context, parts spec.Parts, t spec.Test) (string, error) {
	// A program may also have the operations of a later one, such as those of the store behind its cache.
	names := []string{"lock", "election", "cache", "cache-aside", "counter", "set", "queue", "append", "register"}
	t.Nemesis = "none"
	var refused error
	for _, t.Workload = range names {
		j, err := job.Resolve(parts, t)
		if err != nil { // the user's options may belong to another workload
			refused = cmp.Or(refused, err)
			continue
		}
		if j.Driver().InContainer() {
			return "", badinput.Errorf("a hunt cannot ask a client in a container for its workload; add --workload")
		}
		system, values := j.System()
		if err := system.Learn(ctx, values); err != nil {
			return "", badinput.Mark(err)
		}
		program, _ := system.Methods().(workloads.Varied)
		for _, name := range names {
			if _, err := program.For(name); err == nil {
				return name, nil
			}
		}
		return "", badinput.Errorf("the operations of the client program fit no workload; add --workload to see which are missing")
	}
	return "", refused
}

// programJob returns the job whose requests the hunt can try one by one, or why there is none.
func (h *hunt) programJob(ctx context.Context) (_ job.Job, why string, err error) {
	j, err := job.Resolve(h.Parts, h.space.base)
	if err != nil {
		return j, "", err
	}
	if h.space.faults != nil {
		return j, "--nemesis names the faults", nil
	}
	if h.Shard > 1 {
		return j, "the first shard does that", nil
	}
	if why := j.CanIntercept(); why != nil {
		return j, why.Error(), nil //nolint:nilerr // the random runs are still possible
	}
	system, values := j.System()
	if err := system.Learn(ctx, values); err != nil {
		return j, "", badinput.Mark(err)
	}
	w, err := j.Workload()
	if err == nil && scenario.All(w) == nil {
		why = "only locks with up to 10 permits, caches, counters and registers have scenarios"
	}
	return j, why, err
}

// searchProgram tries each fault at each request of a client program, unless an earlier part of the hunt has.
// brief is set if the user has not said how long to search.
func (h *hunt) searchProgram(ctx context.Context, brief bool) error {
	if h.space.base.Client == "" {
		return nil
	}
	if p := h.known.program; p == nil || !p.Ended && len(h.known.findings) == 0 && h.For > h.known.searched {
		j, why, err := h.programJob(ctx)
		if err != nil {
			return err
		}
		if why != "" {
			h.known.untried = why
			h.say("not trying the program's requests one by one: %s", why)
			return nil
		}
		if err := h.tryRequests(ctx, j, brief); err != nil {
			return err
		}
	}
	if brief && h.known.unaccepted() > 0 {
		h.For = 0
	} else if brief {
		h.For = max(briefHunt, h.known.searched+oneRun)
	}
	return nil
}

func (h *hunt) tryRequests(ctx context.Context, j job.Job, brief bool) error {
	o := guarantees.Options{
		Folder: h.runs(), For: h.For, Deeper: h.For / 2,
		Mistakes: h.Findings, Replays: max(0, h.Replays), Parallel: max(0, h.Parallel), Log: h.say,
	}
	if brief {
		o.Deeper, o.Enough = briefDeeper, briefHunt
	}
	h.say("trying each fault at each request of the %s in %s", j.Test().Workload, j.Test().Client)
	report, err := guarantees.Search(ctx, h.Session, j, o)
	if report.Guarantees == nil {
		if ctx.Err() != nil {
			return nil //nolint:nilerr // the summary says that the hunt was interrupted
		}
		return err
	}
	var entries []entry
	for _, g := range report.Violated() {
		f, failed := h.keepProof(g, report.Took)
		err = cmp.Or(err, failed)
		if f != nil {
			entries = append(entries, entry{Finding: f})
			h.known.learn(entry{Finding: f})
		}
	}
	h.known.learn(entry{Program: &report})
	for _, e := range append(entries, entry{Program: &report}) {
		if err == nil && ctx.Err() == nil { // --resume repeats a search that has not ended
			err = h.journal.append(e)
		}
	}
	return err
}

// keepProof makes the folder of a proof relative to the hunt's. A mistake that breaks the program's promise
// also becomes a finding.
func (h *hunt) keepProof(g guarantees.Guarantee, after time.Duration) (*Finding, error) {
	p := g.Proof
	run := p.Folder
	p.Folder = filepath.Join("runs", filepath.Base(run))
	if g.Answer != guarantees.Mistake || !g.Promised {
		return nil, nil
	}
	f := &Finding{
		Anomaly: p.Anomaly, Explain: p.Explain, Workload: h.space.base.Workload, Guarantee: g.Name, After: after, Runs: p.Points,
		Folder:  filepath.Join(findingsDir, fmt.Sprintf("%d-%s", len(h.known.findings)+1, p.Anomaly)),
		Replays: Recurrence{Tries: p.Replays, Shown: p.Repeated}, Examined: true,
	}
	f.Signature = Signature{Symptom: anomaly.Symptom(p.Anomaly), Faults: []string{}}
	p.Folder = f.Best()
	if err := h.copyRun(run, p.Folder); err != nil { // it may prove another guarantee too
		return nil, err
	}
	return f, h.describe(f)
}

// adoptProgram learns what another hunt has found in the same program. Each guarantee keeps its worst answer.
func (k *knowledge) adoptProgram(other *knowledge, dir string) {
	for _, f := range other.findings {
		same := func(known *Finding) bool { return known.Guarantee == f.Guarantee }
		if moved := *f; f.Guarantee != "" && !slices.ContainsFunc(k.findings, same) {
			moved.Folder = filepath.Join(dir, f.Folder)
			k.learn(entry{Finding: &moved})
		}
	}
	if k.program == nil {
		k.program = within(dir, other.program)
	} else if other.program != nil {
		*k.program = k.program.With(*within(dir, other.program))
	}
}

// Against describes the replays of a guarantee's mistake on other versions, or returns "".
func (s Summary) Against(guarantee string) string {
	for _, f := range s.Findings {
		if f.Guarantee == guarantee {
			return strings.Join(onOthers(f.Against), "; ")
		}
	}
	return ""
}

// within returns a copy of a report whose folders include that of the hunt. r may be nil.
func within(dir string, r *guarantees.Report) *guarantees.Report {
	if r == nil {
		return nil
	}
	moved := *r
	moved.Guarantees = slices.Clone(r.Guarantees)
	for i, g := range moved.Guarantees {
		if g.Proof != nil {
			proof := *g.Proof
			proof.Folder = filepath.Join(dir, proof.Folder)
			moved.Guarantees[i].Proof = &proof
		}
	}
	return &moved
}

// proofLines describes the violated guarantees for a terminal. Only mistakes get their diagrams.
func (s Summary) proofLines() (lines []string) {
	for _, g := range s.Program.Violated() {
		p := g.Proof
		lines = append(lines, "", fmt.Sprintf("%s (%s).", g.Title(), p.Evidence()))
		lines = append(lines, paragraph(p.Point+".")...)
		if g.Answer != guarantees.Limit {
			lines = slices.Concat(lines, []string{""}, p.Lines(), []string{""})
			if p.Request != "" {
				lines = append(lines, "   Look at: "+p.Request)
			}
		}
		if against := s.Against(g.Name); against != "" {
			lines = append(lines, "   Other versions: "+against+".")
		}
		lines = append(lines, paragraph(p.Remedy)...)
		lines = append(lines, "   report: "+filepath.Join(p.Folder, pageFile))
		if g.Answer != guarantees.Limit {
			lines = append(lines, "   repeat: "+p.Command)
		}
	}
	return lines
}
