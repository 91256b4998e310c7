package reports

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/internal/story"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/rundir/experiments"
	"github.com/faultline-dev/faultline/reports/verdict"
)

// An account is what every output says first about a run with anomalies. Workloads that share a cluster share one.
type account struct {
	// lead is the anomaly that is nearest to the cause, and own is the run of the workload that has shown it.
	lead rundir.Anomaly
	own  Source
	// story is nil if the run does not show when or where the anomaly happened.
	story *story.Story
	// shared says what all anomalies of the lead's kind have in common, or is "".
	shared string
	// divergence says where the nodes began to differ, or is "".
	divergence string
	// consequences has the other kinds of anomalies of a run with several workloads, in the order in which they showed.
	consequences []consequence
	// experiments is empty unless the run was examined.
	experiments experiments.Summary
	// rule is what the lead violates, or "".
	rule string
}

// A consequence is a kind of anomaly that may follow from the lead, with its first example.
type consequence struct {
	Summary, Example string
}

// accountOf returns the account of a run that has anomalies.
func accountOf(s Source) account {
	r := forReaders(s.Results, s.History)
	a := account{lead: verdict.LeadAnomaly(r), own: s, experiments: s.experiments()}
	a.rule = ruleOf(r, a.lead)
	if len(r.Workloads) > 0 {
		a.own, a.consequences = s.workload(a.lead.Workload), consequencesOf(r, a.lead)
	}
	if a.own.History != nil {
		follow(&a)
		a.divergence = divergenceOf(s, r, a)
	}
	return a
}

// divergenceOf says where the nodes began to differ. It returns "" if they do not.
func divergenceOf(s Source, r rundir.Results, a account) string {
	if a.lead.Class == anomaly.Documented {
		return ""
	}
	first := rundir.Anomaly{Workload: a.lead.Workload}
	for _, other := range r.Anomalies {
		disagrees := anomaly.ShowsDifferentNodes(other.Name) && len(other.Ops) > 0 && other.Class == a.lead.Class
		if disagrees && !isStaleCache(r, other) && (first.Name == "" || other.Time < first.Time) {
			first = other
		}
	}
	if first.Name == a.lead.Name && first.Time == a.lead.Time { // its story says that already
		first = rundir.Anomaly{Workload: a.lead.Workload}
	}
	of := a.own
	if first.Workload != a.lead.Workload {
		of = s.workload(first.Workload)
	}
	if of.History == nil {
		return ""
	}
	return story.Divergence(witnessInput(of, newWitness(r.Names(), of.History, first)), a.lead.Node)
}

// consequencesOf lists the kinds of anomalies beside that of the lead.
func consequencesOf(r rundir.Results, lead rundir.Anomaly) (all []consequence) {
	examples := slices.Clone(r.Anomalies)
	slices.SortStableFunc(examples, func(a, b rundir.Anomaly) int { return cmp.Compare(a.Time, b.Time) })
	var listed []string
	for _, a := range examples {
		isLeadsKind := a.Called == lead.Called && (a.Workload == lead.Workload || len(a.Ops) == 0)
		if isLeadsKind || slices.Contains(listed, a.Called) {
			continue
		}
		listed = append(listed, a.Called)
		all = append(all, consequence{plain.Clean(consequenceSummary(r, a, lead)), plain.Clean(upper(a.Explain))})
	}
	return all
}

// consequenceSummary counts the damage of the same kind as an example: "8 version conflicts in cache and set, first at 5.4 s".
func consequenceSummary(r rundir.Results, example, lead rundir.Anomaly) string {
	var all rundir.Damage
	var workloads []string
	for _, w := range listedWorkloads(r) {
		own := summaryOf(r, w.Workload)
		if d := own.Violations()[example.Called]; d.Count > 0 && (example.Called != lead.Called || w.Workload != lead.Workload) {
			all, workloads = all.Plus(d), append(workloads, w.Workload)
		}
	}
	text := counted(example.Called, all.Count) + " in " + phrase.List(workloads)
	if len(example.Ops) == 0 { // each workload has counted the same events of the servers
		text = counted(example.Called, r.Violations()[example.Called].Count)
	}
	if all.First > 0 {
		text += ", first at " + phrase.Seconds(all.First)
	}
	if example.Class != lead.Class && example.Class != "" {
		text += fmt.Sprintf(" (%s)", verdict.ClassNoun(example.Class, r.Client != ""))
	}
	return text
}

// consequencesNamed is the number of consequences in a sentence. The verdicts of the workloads count the others.
const consequencesNamed = 4

// consequenceWords returns the first consequences in one sentence, or "".
func (a account) consequenceWords() string {
	var summaries []string
	for _, c := range a.consequences[:min(len(a.consequences), consequencesNamed)] {
		summaries = append(summaries, c.Summary)
	}
	if more := len(a.consequences) - consequencesNamed; more > 0 {
		summaries = append(summaries, "and "+phrase.Plural(more, "further kind")+" of anomaly")
	}
	if summaries == nil {
		return ""
	}
	return strings.Join(summaries, "; ") + "."
}

// explanation says why the story shows an anomaly. It is "" if the story's last event already has that sentence.
func (a account) explanation() string {
	if a.story != nil && a.story.Events[len(a.story.Events)-1].Facts[0].Kind != story.Operation && len(a.lead.Ops) == 0 {
		return ""
	}
	text := a.lead.Explain
	if a.story != nil && a.story.Remark != "" {
		text = join(strings.TrimSuffix(text, ".")+".", a.story.Remark)
	}
	return text
}

// ruleOf returns the rule that an anomaly violates, or "".
func ruleOf(r rundir.Results, a rundir.Anomaly) string {
	if isStaleCache(r, a) {
		return "Once all writes have ended, the cache has the same value as the store, or none."
	}
	return anomaly.Of(a.Name).Promise
}

// quoted keeps a rule from reading like a result. It returns "" for "".
func quoted(rule string) string {
	if rule == "" {
		return ""
	}
	return "“" + rule + "”"
}

// Limits for a file from elsewhere.
const (
	maxClaims     = 20
	maxClaimRunes = 2000
)

// experiments returns what the examination of the run has shown. A damaged file counts as none.
func (s *Source) experiments() experiments.Summary {
	if s.Dir == "" {
		return experiments.Summary{}
	}
	found, _ := readExperiments(&rundir.Folder{Path: s.Dir})
	found.Sentences = found.Sentences[:min(len(found.Sentences), maxClaims)]
	for i, sentence := range found.Sentences {
		found.Sentences[i] = plain.Clip(sentence, maxClaimRunes)
	}
	found.Takes, found.Advice = shortName(found.Takes), plain.Clip(found.Advice, maxClaimRunes)
	return found
}

func readExperiments(f *rundir.Folder) (experiments.Summary, error) {
	text, err := f.Read(experiments.File)
	if err != nil {
		return experiments.Summary{}, err
	}
	found, err := experiments.Decode(text)
	if err != nil {
		return experiments.Summary{}, fmt.Errorf("%s: %w", filepath.Join(f.Path, experiments.File), err)
	}
	return found, nil
}
