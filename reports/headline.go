package reports

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/faults"
	"github.com/faultline-dev/faultline/checker/health/diverged"
	"github.com/faultline-dev/faultline/checker/health/recovery"
	"github.com/faultline-dev/faultline/checker/locks"
	"github.com/faultline-dev/faultline/checker/reads"
	"github.com/faultline-dev/faultline/checker/sets"
	facts "github.com/faultline-dev/faultline/history/evidence"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
	"github.com/faultline-dev/faultline/reports/rundir"
	"github.com/faultline-dev/faultline/reports/verdict"
)

const (
	// headlineRunes fill two lines at the top of a page.
	headlineRunes = 120
	// nameRunes is the length of a key, a node or a client's command in a headline.
	nameRunes = 32
	// namedNodes is the number of nodes that a headline lists. With more, the damage is not that of some nodes.
	namedNodes = 2
)

// Sentence returns the verdict as text. Its first sentence names the damage that is nearest to the cause, or
// the model that held. Further ones count the anomalies, and say whether they are a bug, a known bug or documented.
func Sentence(r rundir.Results) string { return join(Headline(r)) }

// Headline returns the text of Sentence in two parts: one short sentence, and those that stand below it.
func Headline(r rundir.Results) (first, details string) {
	switch {
	case r.Error != "":
		first, details = withReason("Could not test "+title(r), r.Error)
	case r.Verdict == checker.Invalid:
		first, details = title(r)+" "+damage(r)+".", violationWords(r)
	case r.Verdict == checker.Valid:
		first, details = validSentences(r)
	default:
		first, details = withReason("No verdict for "+title(r), facts.WithoutLogs(r.Why()))
	}
	if r.System == "" { // no name begins the sentence, and nothing is known about the system's bugs
		return upper(first), details
	}
	return first, join(details, join(verdict.Caveat(r), verdict.Blame(r)))
}

// withReason puts a reason into the headline if it is one short sentence without a log, and otherwise below.
func withReason(statement, reason string) (first, details string) {
	isSentence := !strings.Contains(reason, "\n") && !strings.Contains(reason, ". ")
	lines := strings.NewReplacer(":\n  ", ": ", "\n  ", "; ", "\n", "; ")
	reason = strings.TrimSuffix(lines.Replace(reason), ".") + "."
	if whole := statement + ": " + reason; isSentence && fits(whole) {
		return whole, ""
	}
	return statement + ".", upper(reason)
}

func fits(sentence string) bool { return utf8.RuneCountInString(sentence) <= headlineRunes }

// title is like subject, but spells a system as its makers do. A client program comes first, since it is under test.
func title(r rundir.Results) string {
	client := shortName(r.Client)
	r.System, r.Client = phrase.System(r.System), ""
	if client != "" {
		return strconv.Quote(client) + " on " + subject(r)
	}
	return subject(r)
}

// leadFirst returns the positions of all anomalies, beginning with the one that the story tells.
func leadFirst(r rundir.Results) (order []int) {
	first := verdict.Lead(r)
	for i := range r.Anomalies {
		if i == first {
			order = slices.Insert(order, 0, i)
		} else {
			order = append(order, i)
		}
	}
	return order
}

// damage says what the anomaly of the story has done, and where: "lost an acknowledged write on n1".
func damage(r rundir.Results) string {
	if len(r.Anomalies) == 0 { // the results only count them
		for _, name := range slices.SortedFunc(maps.Keys(r.Totals), anomaly.Compare) {
			r.Anomalies = append(r.Anomalies, rundir.Anomaly{Anomaly: checker.Anomaly{Name: name}})
		}
	}
	if len(r.Anomalies) == 0 {
		return "showed an anomaly"
	}
	a := verdict.LeadAnomaly(r)
	kind := r.DamageName(a)
	text, all := anomaly.Damage(kind), r.Violations()[kind]
	switch {
	case cacheAsideDamage(r, a) != "":
		return cacheAsideDamage(r, a)
	case a.Name == sets.Resurrected && kind == reads.Lost:
		return anomaly.Damage(a.Name)
	case kind == reads.Lost:
		return lossWords(r, a, all)
	case a.Name == recovery.Anomaly && a.Checker == faults.ObservedName: // only rounds observe this, while links are cut
		return "stopped serving although a majority of its nodes could reach each other"
	case a.Name == diverged.Diverged && onlyNode(all.Nodes) != "":
		return "left " + onlyNode(all.Nodes) + " with other data than the other nodes"
	case (a.Name == locks.DoubleHold || a.Name == locks.LostUpdate) && a.Key != "":
		return strings.Replace(text, "a lock", "the lock "+shortName(a.Key), 1)
	case anomaly.Symptom(kind) == anomaly.Symptom(reads.Stale): // only some nodes lag
		return text + onNodes(r, all)
	}
	return text
}

// lossWords names the node that lacks a write if the others have it, and otherwise the node that had acknowledged it.
func lossWords(r rundir.Results, a rundir.Anomaly, lost rundir.Damage) string {
	writes, known := "writes", "acknowledged writes"
	if lost.Count <= 1 || slices.Equal(slices.Collect(maps.Values(lost.Writers)), []int{1}) {
		writes, known = "a write", "an acknowledged write"
	}
	if !a.Acknowledged {
		known = writes
	}
	lacking, writer := onlyNode(lost.Nodes), onlyNode(lost.Writers)
	differs := func(d rundir.Anomaly) bool { return d.Name == diverged.Diverged && d.Node == lacking }
	switch {
	case lacking != "" && slices.ContainsFunc(r.Anomalies, differs):
		return "lost " + known + " on " + lacking
	case writer != "" && r.Nodes > 1:
		return "lost " + writes + " that " + writer + " had acknowledged"
	}
	return "lost " + known
}

// onlyNode returns the node of some counts by node, or "" if they have several or an unknown one.
func onlyNode(counts map[string]int) string {
	if len(counts) != 1 {
		return ""
	}
	return shortName(slices.Collect(maps.Keys(counts))[0])
}

// onNodes returns " on n1 and n3" if only a few of the nodes have given the wrong answers, and otherwise "".
func onNodes(r rundir.Results, d rundir.Damage) string {
	var nodes []string
	for _, node := range slices.Sorted(maps.Keys(d.Nodes)) {
		nodes = append(nodes, shortName(node))
	}
	differs := func(a rundir.Anomaly) bool { return anomaly.ShowsDifferentNodes(a.Name) }
	mayBeRight := 2*len(nodes) > r.Nodes && slices.ContainsFunc(r.Anomalies, differs) // the minority may have a write too many
	if len(nodes) == 0 || nodes[0] == "" || len(nodes) > namedNodes || len(nodes) == r.Nodes || mayBeRight {
		return ""
	}
	return " on " + phrase.List(nodes)
}

func shortName(name string) string { return plain.Clip(name, nameRunes) }

// violationWords counts the anomalies of a run, and names the model that they violate.
func violationWords(r rundir.Results) string {
	if len(r.Workloads) > 0 { // their rows have the counts. A sum would count a server's panic once for each workload
		return whoShowsIt(r)
	}
	if model := violatedModel(r); model != "" {
		return fmt.Sprintf("The run violates %s, with %s.", model, anomalyWords(r))
	}
	return fmt.Sprintf("The run has %s.", anomalyWords(r))
}

// violatedModel returns the model whose check has failed, or "".
func violatedModel(r rundir.Results) string {
	invalid := func(names ...string) bool {
		return slices.ContainsFunc(r.Checks, func(c rundir.Check) bool {
			return slices.Contains(names, c.Checker) && c.Verdict == checker.Invalid
		})
	}
	switch {
	case promisedLevel(r) != "" && invalid("txn", "bank"):
		return "the isolation level " + promisedLevel(r)
	case weakLevel(r) != "" && invalid("level", "queue-total"):
		return weakLevel(r)
	case invalid("eventual"):
		return levelWords(r, checker.Guarantee{Model: "eventual"})
	case invalid("linear"):
		return "linearizability"
	}
	return ""
}

// validSentences says what has held. What does not fit into the headline stands below it.
func validSentences(r rundir.Results) (first, details string) {
	kept, doubt := keptWords(r)
	statement := title(r) + " " + cmp.Or(kept, "showed no anomaly")
	operations := " in " + r.Work()
	if n := len(r.Workloads); n > 0 {
		operations += " of " + phrase.Plural(n, "workload")
	}
	faults := acrossFaults(r)
	if len(r.Faults) == 0 && r.On != "" && len(r.Exchanges) == 0 { // a transcript has its faults in its requests
		faults = " without faults"
	}
	tested := "That was tested" + operations + faults + "."
	switch {
	case fits(statement + operations + faults + "."):
		return statement + operations + faults + ".", doubt
	case fits(statement + "."):
		return statement + ".", join(tested, doubt)
	case kept == "":
		return "No anomaly was found.", join(tested, doubt)
	}
	return "No anomaly was found.", join(statement+operations+faults+".", doubt)
}

// acrossFaults is like underFaults, but counts the partitions of a run that has asked for nothing else, and the changes of
// the leader: " across 12 partitions and 6 changes of the leader".
func acrossFaults(r rundir.Results) string {
	under, changes := underFaults(r), r.LeaderChangeWords()
	isCounted := r.Partitions() > 0 && slices.Equal(r.RequestedFaults(), []string{"partition"})
	if isCounted {
		under = " across " + phrase.Plural(r.Partitions(), "partition")
	}
	switch {
	case changes == "" || under == "":
		return under
	case isCounted:
		return under + " and " + changes
	}
	return under + ", with " + changes
}
