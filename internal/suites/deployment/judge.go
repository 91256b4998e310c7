package deployment

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// A Row is what the run of a situation has shown.
type Row struct {
	// Risks are beyond the operator's tolerance, the worst first. Suspected are those that an overloaded machine can explain.
	Risks, Suspected []Risk
	Loss             Loss
	Outage           Outage
	// IsMeasured is set if the situation has occurred, and Loss and Outage come from its history.
	IsMeasured bool
	// Differs lists the kinds of differences that keep the row from passing, as --accept takes them.
	Differs string
	// LacksSettings is set if faultline could not read a part of the files or their release, so that no line of the user is to blame.
	LacksSettings bool
	// Doubt says why the row cannot pass even without a risk, or is "".
	Doubt string
	// Notes are sentences on what else has happened.
	Notes []string
	// Cells has one for each of Columns.
	Cells []Cell
}

// Has reports whether one of the row's Risks has this damage.
func (r Row) Has(damage conffile.Damage) bool {
	return slices.ContainsFunc(r.Risks, func(risk Risk) bool { return risk.Damage == damage })
}

// Judge returns the row for a run of the situation, whose histories are in a folder.
func (s Situation) Judge(r rundir.Results, folder string) Row {
	run, parts := &rundir.Folder{Path: folder}, map[string]rundir.Results{}
	for _, w := range r.Workloads {
		if own, err := run.OpenFor(w.Workload); err == nil {
			if results, err := own.Results(); err == nil { // without them, the workload keeps its reason
				parts[w.Workload] = results
			}
		}
	}
	var writes *history.History
	set, err := run.OpenFor("set")
	if err == nil {
		writes, err = set.History()
	}
	row := s.judge(r, parts, writes, func() testimony { return testimonyIn(run) })
	if err != nil && row.Suspected == nil {
		row.Doubt = "the history of the writes cannot be read: " + err.Error()
	}
	return row
}

// A judgement is a Row in the making.
type judgement struct {
	Situation

	results rundir.Results
	shards  []shard
	faults  []fault
	late    []faults.Recovery // the nodes that did not respond in time after the last fault
	// gaps says for each workload why it could have missed an anomaly.
	gaps map[string]string
	row  Row
}

// judge is Judge for the results of each workload, and the history of the set, which is nil if it cannot be read.
func (s Situation) judge(r rundir.Results, parts map[string]rundir.Results, writes *history.History, read func() testimony) Row {
	j := &judgement{Situation: s, results: r, gaps: map[string]string{}}
	if r.Error != "" && r.Ops.Total == 0 {
		j.judgeStart(read)
		j.judgeDifferences()
		return j.row
	}
	if writes != nil && writes.Len() > 0 {
		j.measure(writes)
	} else {
		j.doubt("the clients have written nothing")
	}
	j.judgeAnomalies()
	for _, w := range r.Workloads {
		why := w.Reason
		if own, found := parts[w.Workload]; found && why != "" {
			why = j.gapOf(own)
		}
		if why != "" {
			j.gaps[w.Workload] = why
			j.doubt("the workload " + w.Workload + " was not tested completely: " + WithoutRemedies(why))
		}
	}
	if remark := s.subject.About.Remarks[s.Name]; remark != "" {
		j.note("%s", remark)
	}
	j.judgeDifferences()
	slices.SortStableFunc(j.row.Risks, worstFirst)
	j.explain(read)
	j.row.Cells = j.cells()
	return j.row
}

// judgeDifferences keeps a row from passing if the test is not what the user runs. If the servers lack some of the user's
// settings, the row cannot fail either.
func (j *judgement) judgeDifferences() {
	isOfRelease := func(f conffile.Flaw) bool { return f.IsOfRelease }
	if j.subject.guessesRelease() && j.row.Has(conffile.NoStart) && slices.ContainsFunc(j.row.Risks[0].Flaws, isOfRelease) {
		j.row.Risks, j.row.Suspected, j.row.LacksSettings = nil, j.row.Risks, true
		j.row.Doubt = "your files do not fit the default release; name your own with --version"
		return
	}
	open := j.subject.Open(j.Name)
	if len(open) == 0 {
		return
	}
	j.row.Differs = strings.Join(open.Kinds(), ",")
	j.row.Doubt = "the test differs from your deployment"
	if j.row.LacksSettings = len(open.Where(conffile.Kind.Misleads)) > 0; !j.row.LacksSettings {
		return
	}
	j.row.Risks, j.row.Suspected = nil, slices.Concat(j.row.Risks, j.row.Suspected)
	for i, risk := range j.row.Suspected {
		j.row.Suspected[i] = Risk{Situation: j.Name, Damage: risk.Damage, Note: "The missing settings can explain this: " + risk.Note}
	}
}

// hasHitFiles reports whether a power cut has found a server writing to the disk that it cuts.
func (f fault) hasHitFiles() bool {
	facts, _ := f.Evidence.(map[string]any)
	damage, _ := facts["damage"].(map[string]any)
	return damage["cut"] != nil || damage["lost"] != nil
}

func (j *judgement) measure(writes *history.History) {
	j.shards, j.faults = shardsOf(writes, j.subject.About.MayShard), faultsOf(writes)
	j.row.Loss, j.late = lossOf(writes, j.faults), faults.Recoveries(writes)
	j.row.IsMeasured = j.Name == Calm || len(j.faults) > 0
	if !j.row.IsMeasured {
		j.doubt("its fault never took effect")
	}
	if (j.Name == conffile.PowerCut || j.Name == conffile.CutInRewrite) && !slices.ContainsFunc(j.faults, fault.hasHitFiles) {
		j.doubt("no server was writing to its data folder when the power failed, so the cut may not have reached its files")
	}
	if j.away > 0 {
		j.judgeFailovers()
	}
	j.judgeOutages()
	if j.row.Outage.Ending == ByRepair {
		j.note("The servers are read-only until an operator %s. Faultline did that.", j.repair)
	}
	for _, f := range j.faults {
		if evidence.FactsOf(f.Gone).Readmitted {
			j.note("Without its data, %s stays out until an operator %s. Faultline did that.", phrase.List(f.Targets), j.repair)
		}
	}
}

// judgeAnomalies adds the risks that the checkers have found. The operator's tolerance covers only documented losses.
func (j *judgement) judgeAnomalies() {
	set, _ := resultOf(j.results, "set")
	loss, allowed := &j.row.Loss, j.subject.Tolerance.Loss
	loss.Writes = set.Totals["lost"].Count
	if loss.Writes > 0 {
		j.note("%s", loss.sentence(max(loss.Writes, j.results.Violations()["lost-write"].Count)))
	}
	for _, risk := range risksIn(j.results) {
		switch risk.Damage {
		case conffile.LostData:
			risk.Size = loss.Size()
		case conffile.LongOutage:
			risk.Size = j.row.Outage.Length
		case conffile.LostRedundancy:
			risk.mayBeLoad = j.areOnlyLate()
		case conffile.NoStart, conffile.NoFailover:
		}
		if risk.Damage == conffile.LostData && risk.isDocumented && allowed > 0 && risk.Size <= allowed {
			j.note("%s --max-loss allows that.", risk.Note)
		} else {
			j.add(risk)
		}
	}
	if j.results.Verdict == checker.Invalid && len(j.results.Classes) == 0 {
		j.doubt("the causes of its anomalies are unknown")
	}
}

// sentence describes the loss of the workload set. inAll counts the lost writes of all workloads.
func (l Loss) sentence(inAll int) string {
	if l.HasOldest {
		return fmt.Sprintf("The run lost %s, among them its oldest, so nothing limits this loss.", phrase.Plural(inAll, "write"))
	}
	return fmt.Sprintf("One fault lost up to %s of writes. The whole run lost %s.", seconds(l.Time), phrase.Plural(inAll, "write"))
}

// gapOf says why the run of one workload could have missed an anomaly, or "". If nobody served while a node was away,
// the row says so, and does not also demand successes in that time.
func (j *judgement) gapOf(own rundir.Results) string {
	if j.row.Has(conffile.NoFailover) || j.row.Outage.Ending == ByReturn {
		own.Power.Missing = slices.DeleteFunc(slices.Clone(own.Power.Missing), func(why string) bool {
			return slices.ContainsFunc(own.Power.Rules, func(r coverage.Rule) bool {
				return r.Kind == coverage.DuringFaults && r.Missing == why
			})
		})
	}
	return verdict.Incomplete(own)
}

// remedy matches the advice at the end of a reason, if it is to change the flags of a single run or its system file.
var remedy = regexp.MustCompile(`(: |; )[^:;]*(--(rate|interval|time|concurrency|keys)\b|run longer|system file)[^;]*`)

// WithoutRemedies removes the advice from a run's reason that the suite of a deployment gives no means to follow.
func WithoutRemedies(reason string) string { return remedy.ReplaceAllString(reason, "") }

func (j *judgement) add(risk Risk) {
	risk.Situation = j.Name
	if !slices.ContainsFunc(j.row.Risks, risk.is) && (risk.Damage != conffile.LongOutage || !j.row.Has(conffile.NoFailover)) {
		j.row.Risks = append(j.row.Risks, risk)
	}
}

func (j *judgement) doubt(why string) { j.row.Doubt = cmp.Or(j.row.Doubt, why) }

func (j *judgement) note(format string, args ...any) {
	j.row.Notes = append(j.row.Notes, fmt.Sprintf(format, args...))
}

// SecondChance says why a run without a fail-over must be repeated before that counts, or returns "". A run with
// any other new risk fails as it is.
func (s Situation) SecondChance(r Row, known Known) string {
	fresh := known.New(r.Risks...)
	if len(fresh) != 1 || fresh[0].Damage != conffile.NoFailover || fresh[0].Flaws != nil || s.subject.Failover == 0 || s.subject.About.SplitVote == "" {
		return ""
	}
	return "no other node took over, which a split vote can cause: " + s.subject.About.SplitVote
}
