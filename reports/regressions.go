package reports

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/reports/render"
	"github.com/faultline-dev/faultline/reports/rundir"
)

// Baseline is the result of comparing runs with earlier runs.
type Baseline struct {
	// Worse contains the regressions: statistically significant changes for the worse.
	Worse []Regression `json:"worse"`
	// Undecided contains possible regressions that need more runs to confirm.
	Undecided []Regression `json:"undecided,omitempty"`
	// New contains the configurations for which there are no earlier runs to compare with.
	New []string `json:"new,omitempty"`
	// Uncompared has a sentence for each test or run that should have been compared, but could not be.
	Uncompared []string `json:"uncompared,omitempty"`
}

// Verdict is valid only if every test of the baseline was compared, and none has got worse.
func (out *Baseline) Verdict() checker.Verdict {
	switch {
	case len(out.Worse) > 0:
		return checker.Invalid
	case len(out.Uncompared) > 0:
		return checker.Unknown
	}
	return checker.Valid
}

// Document has one line for each finding.
func (out *Baseline) Document() render.Document {
	t := render.Table{Unbroken: true, Class: "baseline"}
	add := func(tone render.Tone, text string) { t.Rows = append(t.Rows, []render.Cell{{Text: text, Tone: tone}}) }
	for _, x := range out.Worse {
		add(render.Bad, "worse: "+x.String())
	}
	for _, sentence := range out.Uncompared {
		add(render.Unsure, "not compared: "+sentence)
	}
	for _, x := range out.Undecided {
		add("", "no verdict: "+x.String())
	}
	for _, test := range out.New {
		add("", "new: "+test+": the baseline has no run to compare with")
	}
	return render.Document{t}
}

// Regression is a result that is worse than before, or that may be worse.
type Regression struct {
	Test   string `json:"test"` // configuration of the new runs, as GroupByCluster names it
	What   string `json:"what"`
	Before string `json:"before"`
	After  string `json:"after"`
	// Chance is the p-value: the probability of such a difference if the system has not changed. It
	// is 0 if the regression is certain.
	Chance float64 `json:"chance,omitempty"`
	// Needs is the number of runs that each side of the comparison needs for a significant result.
	// It is 0 if there are already enough.
	Needs int `json:"needs,omitempty"`
}

// GroupByCluster sorts the runs of some groups anew, into a group for each configuration (rundir.Results.Kind) and for
// what ran: the versions and builds of a system, its numbers of nodes, and client programs.
func GroupByCluster(given ...Group) []Group {
	by := map[string]Group{}
	for _, from := range given {
		for i, r := range from.Runs {
			name := clusterName(r)
			by[name] = Group{Name: name, Runs: append(by[name].Runs, r), Folders: append(by[name].Folders, optional(from.Folders, i))}
		}
	}
	return slices.SortedFunc(maps.Values(by), func(a, b Group) int { return cmp.Compare(a.Name, b.Name) })
}

func clusterName(r rundir.Results) string {
	system, rest, _ := strings.Cut(r.Kind(), " ")
	words := slices.Concat([]string{system, r.Version, rest, r.Client}, ClusterWords(r))
	return strings.Join(strings.Fields(strings.Join(words, " ")), " ")
}

// ClusterWords describes what tells the cluster of a run from others with the same version and options.
func ClusterWords(r rundir.Results) (words []string) {
	if r.Nodes > 0 {
		words = append(words, fmt.Sprint("nodes=", r.Nodes))
	}
	if r.Image != "" {
		words = append(words, "image="+r.Image)
	}
	if r.Binary != "" {
		words = append(words, "binary="+r.Binary)
	}
	return words
}

// String returns the regression as a sentence.
func (r Regression) String() string {
	s := fmt.Sprintf("%s: %s: %s before, %s now", r.Test, r.What, r.Before, r.After)
	if r.Needs > 0 {
		s += fmt.Sprintf("; this may be chance: compare at least %d earlier runs with %d new runs, with different seeds", r.Needs, r.Needs)
	}
	return s
}

// errorRate is the significance level: the maximum probability of reporting a false regression.
const errorRate = 0.01

// CompareBaseline compares new runs with the earlier runs whose configuration matches best. It
// looks for worse verdicts and newly violated consistency models. It also compares the metrics
// listed in gates, such as "stale reads".
//
// A regression must be statistically significant, with one exception: a single INVALID run is
// enough if the baseline has no INVALID runs and no planted bugs.
func CompareBaseline(earlier, later []Group, gates []string) (Baseline, error) {
	out := Baseline{Worse: []Regression{}}
	before, now := GroupByCluster(earlier...), GroupByCluster(later...)
	pairs := out.pair(before, now)
	if len(before) == 0 || len(now) > 0 && len(out.New) == len(now) {
		return out, errors.New("no run of the baseline has the same system, workload and number of nodes as a given run")
	}
	var trials []trial
	names, unknown := map[string]bool{}, slices.Clone(gates)
	for _, pair := range pairs {
		b, n := pair[0], pair[1]
		out.requireVerdicts(b, n)
		if v := verdicts(b, n); v.certain {
			out.Worse = append(out.Worse, v.found...)
		} else {
			trials = append(trials, v)
		}
		if len(gates) == 0 {
			continue
		}
		rows := figuresOf(b, n)
		for _, r := range rows {
			names[r.name] = true
		}
		for _, gate := range gates {
			if row, measured := gated(rows, gate); measured {
				trials = append(trials, row.trial)
			} else if row, spoiled := gated(figuresOf(b.ignoringLoad(), n.ignoringLoad()), gate); spoiled {
				row.found[0].What += ", measured on an overloaded machine"
				out.Undecided = append(out.Undecided, row.found[0])
			} else {
				continue
			}
			unknown = slices.DeleteFunc(unknown, func(name string) bool { return name == gate })
		}
	}
	unknown = slices.DeleteFunc(unknown, anomaly.Known) // the user may name an anomaly that no run has found yet
	if len(unknown) > 0 && len(names) > 0 {
		return out, fmt.Errorf("--gate: no run has the figure %q; the available figures are: %s", unknown[0], strings.Join(slices.Sorted(maps.Keys(names)), ", "))
	}
	out.decide(trials)
	return out, nil
}

// pair returns each workload of the new groups after that of its counterpart. It notes the groups that have none.
func (out *Baseline) pair(before, now []Group) (pairs [][2]Group) {
	compared := map[string]bool{}
	for _, n := range now {
		found, isAlike := counterparts(before, now, n)
		switch len(found) {
		case 0:
			out.New = append(out.New, n.Name)
		case 1:
			compared[found[0].Name] = compared[found[0].Name] || isAlike
			workloads := n.byWorkload()
			for i, b := range found[0].byWorkload() {
				pairs = append(pairs, [2]Group{b, workloads[i]})
			}
		default:
			out.Uncompared = append(out.Uncompared, n.Name+": several configurations of the baseline match it; give a baseline with one of them")
		}
	}
	for _, b := range before {
		if !compared[b.Name] {
			out.Uncompared = append(out.Uncompared, b.Name+": no new run matches this test of the baseline")
		}
	}
	return pairs
}

// requireVerdicts notes a new run that has tested nothing, unless the baseline's runs were no better.
func (out *Baseline) requireVerdicts(b, n Group) {
	isUsual := b.count(checker.Unknown) == len(b.verdicts()) || b.count(checker.Unknown) > 0 && n.count(checker.Unknown) < len(n.verdicts())
	for _, run := range n.eachRun() {
		r := &run.Runs[len(run.Runs)-1]
		if r.Error != "" || run.verdict() == checker.Unknown && !isUsual {
			out.Uncompared = append(out.Uncompared, fmt.Sprintf("%s: the run %s has no verdict: %s", n.Name, r.Run, cmp.Or(r.Error, r.Why())))
		}
	}
}

// gated returns the metric that a gate names, and whether there is one.
func gated(rows []figureTrial, gate string) (figureTrial, bool) {
	for _, r := range rows {
		if sameName(r.name, gate) || r.label != "" && sameName(r.label, gate) {
			return r, true
		}
	}
	return figureTrial{}, false
}

// ignoringLoad returns the group as if the machine had not been overloaded in any of its runs.
func (g Group) ignoringLoad() Group {
	g.Runs = slices.Clone(g.Runs)
	for i := range g.Runs {
		g.Runs[i].Load = nil
	}
	return g
}

// trial holds two samples of one metric: one from the earlier runs and one from the new runs.
// Higher values are worse.
type trial struct {
	before, now []float64
	found       []Regression // what to report if the new runs are worse
	certain     bool         // the new runs are certainly worse, even if there are only a few runs
	asked       bool         // the user asked for this metric; with too few runs, report it as undecided
}

// decide records which trials show a regression. It divides errorRate among the trials (Bonferroni
// correction), so that more trials do not cause more false alarms.
func (out *Baseline) decide(trials []trial) {
	varying := 0
	for _, t := range trials {
		if all := slices.Concat(t.before, t.now); slices.Min(all) < slices.Max(all) {
			varying++
		}
	}
	limit := errorRate / float64(max(1, varying))
	for _, t := range trials {
		p := pValue(t.before, t.now)
		few := minPValue(len(t.before), len(t.now)) > limit
		for _, r := range t.found {
			r.Chance = p
			switch {
			case p <= limit:
				out.Worse = append(out.Worse, r)
			case few && (t.asked || p < pValue(t.now, t.before)):
				r.Needs = needed(limit)
				out.Undecided = append(out.Undecided, r)
			}
			if p > limit {
				break // one finding per trial is enough
			}
		}
	}
}

// verdicts returns a trial that compares the verdicts and the number of violated consistency
// models.
func verdicts(b, n Group) trial {
	t := trial{before: b.badness(), now: n.badness()}
	t.certain = b.count(checker.Invalid) == 0 && n.count(checker.Invalid) > 0 &&
		!slices.ContainsFunc(b.Runs, func(r rundir.Results) bool { return r.Bug != "" })
	for _, v := range []checker.Verdict{checker.Invalid, checker.Unknown} {
		if n.count(v)*len(b.verdicts()) > b.count(v)*len(n.verdicts()) {
			t.found = append(t.found, Regression{Test: n.Name, What: "verdict", Before: b.verdictText(v), After: n.verdictText(v)})
			break
		}
	}
	was, is := b.violated(), n.violated()
	if slices.ContainsFunc(is, func(model string) bool { return !slices.Contains(was, model) }) {
		t.found = append(t.found, Regression{
			Test: n.Name, What: "violated consistency models",
			Before: cmp.Or(strings.Join(was, ", "), "none"), After: strings.Join(is, ", "),
		})
	}
	return t
}

// badness scores each run: 0 if valid, 1 if unknown, and 2 plus the number of violated consistency
// models if invalid.
func (g Group) badness() []float64 {
	var all []float64
	for _, run := range g.eachRun() {
		x := 0.0
		switch run.verdict() {
		case checker.Valid:
		case checker.Unknown:
			x = 1
		case checker.Invalid:
			x = 2 + float64(len(run.violated()))
		}
		all = append(all, x)
	}
	return all
}

func (g Group) count(v checker.Verdict) (n int) {
	for _, own := range g.verdicts() {
		if own == v {
			n++
		}
	}
	return n
}

// verdictText returns the verdict of the runs if it is the same for all of them. Otherwise it
// returns how many runs have the verdict v: "invalid in 2 of 5".
func (g Group) verdictText(v checker.Verdict) string {
	all := g.verdicts()
	if g.count(all[0]) == len(all) {
		return all[0].String()
	}
	return fmt.Sprintf("%s in %d of %d", v, g.count(v), len(all))
}

// violated returns the consistency models that at least one run violates, strongest first.
func (g Group) violated() []string {
	all := map[string]checker.Verdict{}
	for _, r := range g.Runs {
		for name, v := range r.Ladder {
			if v == checker.Invalid {
				all[name] = v
			}
		}
	}
	return rungs(all)
}

// figureTrial is a trial for a named metric of the report, such as "operations".
type figureTrial struct {
	trial
	name, label string
}

// figuresOf returns a trial for each metric that both groups have.
func figuresOf(b, n Group) []figureTrial {
	earlier := b.eachRun()
	groups := slices.Concat([]Group{b, n}, earlier, n.eachRun())
	var all []figureTrial
	for _, s := range table(groups).Sections {
		for _, row := range s.Rows {
			t := figureTrial{name: row.Name, label: row.Label}
			if words := strings.Fields(s.Title); slices.Contains([]string{"during", "after"}, words[len(words)-1]) {
				t.name = strings.ToLower(s.Title[:1]) + s.Title[1:] + " " + row.Name
			}
			sign := 1.0
			if higherIsBetter(t.name) {
				sign = -1
			}
			for i, c := range row.Cells[2:] {
				switch {
				case c.Text == "" || c.Verdict != "":
				case i < len(earlier):
					t.before = append(t.before, sign*c.value)
				default:
					t.now = append(t.now, sign*c.value)
				}
			}
			if len(t.before) > 0 && len(t.now) > 0 {
				t.asked = true
				t.found = []Regression{{Test: n.Name, What: t.name, Before: row.Cells[0].Text, After: row.Cells[1].Text}}
				all = append(all, t)
			}
		}
	}
	return all
}

func higherIsBetter(name string) bool {
	return strings.HasPrefix(name, "succeeded") ||
		slices.Contains([]string{"runs", "operations", "ok", "ok per second", "hits", "holds", "enqueued", "dequeued"}, name)
}

// sameName reports whether two metric names are equal. It ignores case, and treats - and _ as
// spaces.
func sameName(a, b string) bool {
	plain := strings.NewReplacer("-", " ", "_", " ")
	return strings.EqualFold(plain.Replace(a), plain.Replace(b))
}

// counterparts returns the groups of the baseline that match a new one best. If none has the same configuration, it
// ignores step by step the build, the planted bug, the options, and randomly chosen faults. isAlike is set if they
// differ at most in the build and the bug, so that they are the same test.
func counterparts(before, now []Group, n Group) (found []Group, isAlike bool) {
	const withoutBuild, withoutBug, withoutOptions, withoutFaults = 1, 2, 3, 4
	nameOf := func(g Group, step int) string {
		r := g.Runs[0]
		if step >= withoutBuild {
			r.Version, r.Image, r.Binary, r.Client = "", "", "", strconv.FormatBool(r.Client != "")
		}
		if step >= withoutBug {
			r.Bug = ""
		}
		if step >= withoutOptions {
			r.Options = nil
		}
		if step >= withoutFaults {
			r.Nemesis, r.Drawn = nil, nil
		}
		return clusterName(r)
	}
	isDrawn := func(g Group) bool { return slices.Contains(g.Runs[0].Drawn, rundir.DrawnFaults) }
	for step := 0; step <= withoutFaults && len(found) == 0; step++ {
		isAlike = step <= withoutBug
		found = slices.DeleteFunc(slices.Clone(before), func(b Group) bool {
			return nameOf(b, step) != nameOf(n, step) || step == withoutFaults && !isDrawn(b) && !isDrawn(n)
		})
	}
	for _, isWorse := range []func(Group) bool{
		func(b Group) bool { return b.Runs[0].Bug != "" },
		func(b Group) bool { return nameOf(b, withoutBug) != nameOf(b, withoutOptions) },
		func(b Group) bool { return b.Runs[0].Version != n.Runs[0].Version },
		func(b Group) bool {
			return slices.ContainsFunc(now, func(other Group) bool { return other.Name == b.Name })
		},
	} {
		if rest := slices.DeleteFunc(slices.Clone(found), isWorse); len(rest) > 0 {
			found = rest
		}
	}
	return found, isAlike
}
