package rundir

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/anomaly"
	"github.com/faultline-dev/faultline/checker/caches"
	events "github.com/faultline-dev/faultline/checker/cause"
	"github.com/faultline-dev/faultline/checker/coverage"
	"github.com/faultline-dev/faultline/checker/watches/revisions"
	"github.com/faultline-dev/faultline/checker/watches/tracking"
	"github.com/faultline-dev/faultline/history"
	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/options"
)

// This file gives the test.json and the results of older releases today's shape, as soon as they are decoded.
// Upgrades that need more than the file itself are in the upgrade.go of the packages judge and reports.

// These are the first formats of test.json with some property.
const (
	// versionFormat names the version of the coverage rules.
	versionFormat = 2
	// answersFormat has risks that follow from the answers of the servers.
	answersFormat = 7
	// evidenceFormat counts evictions, has a promise that rests on no assumed default, and has no options that only
	// repeat the files of --config. Its stand-ins name the settings whose values they hide. Its risks quote only servers.
	evidenceFormat = 8
)

// These are the first formats of results.json with some property.
const (
	// classesFormat has the classes of anomalies.
	classesFormat = 2
	// outagesFormat has the outages.
	outagesFormat = 5
	// guardsFormat says whether a safeguard had to stop a write.
	guardsFormat = 6
	// freshCopiesFormat explains no stale read of cache-aside by the lag of a replica.
	freshCopiesFormat = 6
	// fieldsFormat has a field for each fact that code needs, and sentences that reports show as they are.
	fieldsFormat = 7
)

// upgradeTest gives a decoded test today's shape. Its Format stays that of the file.
func upgradeTest(t *Test) {
	if t.Format < versionFormat {
		inferCoverageVersion(t)
	}
	if t.Format < answersFormat {
		removeMisreadRisks(t)
	}
	if t.Format < evidenceFormat {
		removeRepeatingOptions(t)
		inferEvictions(t)
		replaceOwnQuotes(t)
		inferPreflightQuotes(t)
		t.About.LacksRisks = len(t.About.Assumed) > 0
		t.PasswordStandIn = numberedPassword.FindString(t.Options[options.Config])
	}
	t.About.Needed = cmp.Or(t.About.Needed, estimateNeeded(t))
}

// inferCoverageVersion tells the first two versions of the rules apart. Only the second one has stored its requirements.
func inferCoverageVersion(t *Test) {
	c := &t.Coverage
	if c.Faults == nil && c.Kinds == nil && c.MinOK == 0 {
		c.Version = coverage.First
	} else {
		c.Version = coverage.First + 1
	}
}

// numberedPassword matches the stand-ins that version 0.8.0 has stored for passwords.
var numberedPassword = regexp.MustCompile(`\bpassword-\d+\b`)

// forceSyncLine matches that setting of ZooKeeper in the option config.
var forceSyncLine = regexp.MustCompile(`(?:^|;)\s*forceSync[\s=:]+([^;]*)`)

// removeMisreadRisks removes the documented behaviour of a line that ZooKeeper has ignored, such as one in another
// letter case. The text below is the stored one, so it must never change.
func removeMisreadRisks(t *Test) {
	value := ""
	for _, line := range forceSyncLine.FindAllStringSubmatch(t.Options[options.Config], -1) {
		value = strings.TrimSpace(line[1])
	}
	if value != "no" {
		t.About.Risks = slices.DeleteFunc(t.About.Risks, func(stored Risk) bool {
			return strings.HasPrefix(stored.Text, "With forceSync=no,")
		})
	}
}

// removeRepeatingOptions removes the options that only repeated the files of --config, since a replay would refuse them.
func removeRepeatingOptions(t *Test) {
	if t.Config != "" {
		delete(t.Options, "fsync")
		delete(t.Options, "election")
	}
}

// inferEvictions gives a run the eviction that it has recorded: of any number of keys, at any node, from some time on.
func inferEvictions(t *Test) {
	if after, evicted := t.About.Elsewhere[string(events.Eviction)]; evicted {
		t.About.Evictions = []events.Evicted{{After: after, By: history.Forever, Keys: math.MaxInt32}}
	}
}

// replaceOwnQuotes gives forms and kinds of rules to the risks that have quoted a checker's sentence. The keys below are
// the stored texts, so they must never change.
func replaceOwnQuotes(t *Test) {
	forms := map[string]string{
		"although it starts at revision": revisions.BeforeStart,
		"without the previous value":     revisions.NoPrevious,
		"inside the reply to its flush":  tracking.Flush,
		"to live, so it had to last":     caches.WithTTL,
	}
	for i := range t.About.Risks {
		r := &t.About.Risks[i]
		if form, isOwn := forms[r.Quote]; isOwn {
			r.Quote, r.Forms = "", []string{form}
		}
		if r.Unknown == "reached the end of the log" {
			r.Unknown = coverage.EndOfLog
		}
	}
}

// inferPreflightQuotes lets known bugs look for a server's words in the only place where older preflights have them.
func inferPreflightQuotes(t *Test) {
	if t.Preflight == nil {
		return
	}
	for i, a := range t.Preflight.Anomalies {
		t.Preflight.Anomalies[i].Quotes = []string{a.Explain}
	}
}

// estimateNeeded returns a value for About.Needed that is not too low.
func estimateNeeded(t *Test) int {
	if t.About.Failover == 0 || len(t.Serving()) < len(t.Nodes) || t.About.Modes["mode"] == "cluster" {
		return len(t.Nodes)
	}
	return len(t.Nodes)/2 + 1
}

// Upgrade gives decoded results today's shape. Their Format stays as it was stored. DecodeResults calls it, and so must
// the reader of each file that embeds results.
//
// Embedded results usually have the Format 0, whichever release has written them. So each step must leave today's
// results as they are.
func (r *Results) Upgrade() {
	if len(r.Totals) == 0 {
		r.Totals = r.Count()
	}
	if r.Format < classesFormat && r.Classes == nil {
		r.inferClasses()
	}
	if r.Format < freshCopiesFormat {
		r.correctLagOfCacheAside()
	}
	if r.Format < fieldsFormat {
		r.inferFields()
	}
	if 0 < r.Format && r.Format < fieldsFormat { // no report draws embedded results
		r.nameClients()
		r.spellExcerpts()
	}
	if o := r.Porcupine; o != nil && o.Weaker && o.Duration == 0 { // it has got, and counted, only the keys with anomalies
		o.Keys = max(o.Keys, r.Ops.Keys)
	}
}

// inferFields sets the fields whose facts older results have only in sentences. The texts below are the stored ones, so
// they must never change.
func (r *Results) inferFields() {
	for i := range r.Checks {
		c := &r.Checks[i]
		c.TimedOut = c.TimedOut || c.Reason == "the time limit was reached"
	}
	for i, rule := range r.Power.Rules {
		if strings.HasSuffix(rule.Rule, " operations succeed during faults, unless no majority is left") {
			r.Power.Rules[i].Kind = coverage.DuringFaults
		}
	}
	aboutTTL := func(warning string) bool {
		return strings.HasPrefix(warning, "Expiry was not checked, because the cache does not use the ttl")
	}
	r.IgnoresTTL = r.IgnoresTTL || slices.ContainsFunc(r.Warnings, aboutTTL)
}

// mention matches a process in an older explanation: "process 18", "client 8 (process 18)", or
// "process 18 at n1 (as p18.3)" with the owner of a lock.
var mention = regexp.MustCompile(
	`\b[Cc]lient \d+ \(process (\d{1,9})\)|\b[Pp]rocess (\d{1,9})\b( at [^\s(]+)?(?: \(as [^()]*\))?`)

// nameClients replaces the processes in older explanations by the names of their clients.
func (r *Results) nameClients() {
	if r.Concurrency <= 0 {
		return
	}
	rename := func(text string) string { return mention.ReplaceAllStringFunc(text, r.clientIn) }
	renameIn := func(a *checker.Anomaly) {
		if a == nil || len(a.Ops) == 0 { // it may quote a log, in which a process is one of the operating system
			return
		}
		a.Explain = rename(a.Explain)
		for i := range a.Edges {
			a.Edges[i].Explain = rename(a.Edges[i].Explain)
		}
	}
	for _, all := range [][]Anomaly{r.Anomalies, r.Limitations} {
		for i := range all {
			renameIn(&all[i].Anomaly)
		}
	}
	for i, c := range r.Checks {
		if (c.Checker == "ladder" || c.Checker == "txn") && c.Detail != nil { // these have an anomaly for each level
			r.Checks[i].Detail = []byte(rename(string(c.Detail)))
		}
	}
	if c := r.Consistency; c != nil {
		for _, outcome := range c.ByConnection {
			renameIn(outcome.Anomaly)
		}
		for _, outcome := range c.ByClient {
			renameIn(outcome.Anomaly)
		}
	}
}

// clientIn returns the words for a match of mention.
func (r *Results) clientIn(found string) string {
	groups := mention.FindStringSubmatch(found)
	process, _ := strconv.Atoi(groups[1] + groups[2]) // one of the two has matched
	name := r.Names().Numbered(process%r.Concurrency) + groups[3]
	if found[0] == 'P' || found[0] == 'C' {
		return phrase.Capital(name)
	}
	return name
}

// spellExcerpts spells out the codes in older excerpts of a history with revisions: "r57" becomes "revision 57".
// It keeps the creation and the version of a key only if the anomaly is about them.
func (r *Results) spellExcerpts() {
	for _, a := range r.Anomalies {
		origin := ""
		if strings.Contains(a.Explain, "creat") {
			origin = " (created at $1, version $2)"
		}
		for i := range a.Excerpts {
			e := &a.Excerpts[i]
			e.In, e.Out = spelled(e.In, origin), spelled(e.Out, origin)
		}
	}
}

// These match the codes in older excerpts.
var (
	originCode  = regexp.MustCompile(` c(\d+) v(\d+)\b`)
	headerCode  = regexp.MustCompile(`^r(\d+)\b`)
	changeCode  = regexp.MustCompile(` r(\d+)\b`)
	watcherCode = regexp.MustCompile(`\bw(\d+) `)
)

func spelled(excerpt, origin string) string {
	excerpt = strings.Join(slices.Compact(strings.Split(excerpt, "; ")), "; ")
	excerpt = originCode.ReplaceAllString(excerpt, origin)
	excerpt = headerCode.ReplaceAllString(excerpt, "revision $1")
	excerpt = changeCode.ReplaceAllString(excerpt, " at revision $1")
	return watcherCode.ReplaceAllString(excerpt, "watcher $1: ")
}

// inferClasses gives classes to the results of format 1. These name known bugs only by the anomaly, and have
// looked for causes only in the described anomalies.
func (r *Results) inferClasses() {
	if r.System == "" || r.Verdict != checker.Invalid {
		return
	}
	for i := range r.Anomalies {
		a := &r.Anomalies[i]
		known := slices.ContainsFunc(r.Explanations, func(e Explanation) bool { return e.Bug && e.Anomaly == a.Name })
		switch {
		case a.Documented:
			a.Class = anomaly.Documented
		case known:
			a.Class = anomaly.KnownBug
		case r.Explanations == nil && r.Causes != nil: // the first releases did not say which anomalies these explain
			a.Class = anomaly.Unexamined
		default:
			a.Class = anomaly.Bug
		}
	}
	r.countClasses(func(name string) anomaly.Class {
		explained := slices.ContainsFunc(r.Explanations, func(e Explanation) bool { return e.Anomaly == name })
		if explained || r.Explanations == nil && r.Causes != nil {
			return anomaly.Unexamined
		}
		return anomaly.Bug
	})
}

// correctLagOfCacheAside makes those anomalies bugs that releases up to 0.7.0 have explained by ZooKeeper's local reads.
// These results name a cause only by its text. The text below is the stored one, so it must never change.
func (r *Results) correctLagOfCacheAside() {
	byLag := func(text string) bool { return strings.HasPrefix(text, "A server answers reads from its own data.") }
	if !r.readsFreshCopies() || !slices.ContainsFunc(r.Causes, byLag) {
		return
	}
	r.Causes = slices.DeleteFunc(r.Causes, byLag)
	r.Explanations = slices.DeleteFunc(r.Explanations, func(e Explanation) bool { return byLag(e.Text) })
	for i := range r.Anomalies {
		a := &r.Anomalies[i]
		if a.Documented && r.ExplanationOf(*a).Text == "" {
			a.Class, a.Documented, a.Cause = anomaly.Bug, false, ""
		}
	}
	r.countClasses(func(string) anomaly.Class { return anomaly.Unexamined })
}

// HasOutages reports whether the release that wrote a results.json has measured outages.
func (r *Results) HasOutages() bool { return r.Format >= outagesFormat }

// LacksGuard reports whether no safeguard had to stop a write. It is false if the file's release has not recorded that.
func (r *Results) LacksGuard() bool {
	isOlder := 0 < r.Format && r.Format < guardsFormat
	return !r.Guarded && !isOlder
}
