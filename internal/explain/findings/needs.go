package findings

import (
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/checker/cause/way"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/lists"
	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// A Need is the result of replays without some kinds of faults, some settings, some workloads, or one way. If several
// things are Necessary, the finding needs at least one of them.
type Need struct {
	Faults   []string `json:"faults,omitempty"`
	Settings []string `json:"settings,omitempty"` // as name=value
	// Answer is Necessary, Unnecessary or Undecided.
	Answer  string     `json:"answer"`
	Replays Recurrence `json:"replays"`

	Workloads []string `json:"workloads,omitempty"`
	// Way is what the servers have not gone through, such as a snapshot.
	Way string `json:"way,omitempty"`
	// AllFaults is set if the replays had no fault at all.
	AllFaults bool `json:"all_faults,omitempty"`
	// Lacked has the ways that the servers have gone through only with the Faults.
	Lacked []string `json:"lacked,omitempty"`
}

// Names returns the faults, settings, workloads or the way that the replays have lacked.
func (n Need) Names() []string {
	if n.Way != "" {
		return []string{n.Way}
	}
	return slices.Concat(n.Faults, n.Settings, n.Workloads)
}

// namedMax is the number of settings or workloads that a sentence lists.
const namedMax = 3

// Words says what the replays have lacked, such as "the workload cache".
func (n Need) Words() string {
	switch {
	case n.Way != "":
		return wayInWords(n.Way)
	case n.AllFaults:
		return "any fault"
	case len(n.Faults) > 0:
		return either(kindWords(WithoutImplied(n.Faults)))
	case len(n.Workloads) == 1:
		return "the workload " + n.Workloads[0]
	case len(n.Workloads) > 1 && n.Answer == Necessary: // they were left out together
		return "at least one of the workloads " + phrase.List(n.Workloads)
	case len(n.Workloads) > 1:
		return "the workloads " + phrase.List(n.Workloads)
	case len(n.Settings) > namedMax:
		return fmt.Sprintf("%d of the settings", len(n.Settings))
	}
	var settings []string
	for _, setting := range n.Settings {
		if line, isLine := strings.CutPrefix(setting, "config="); isLine {
			settings = append(settings, "the line “"+line+"”")
		} else if line, isInFile := strings.CutPrefix(setting, conffile.OmitOption+"="); isInFile {
			id, text, _ := strings.Cut(line, " “")
			place, _, _ := strings.Cut(id, "#")
			settings = append(settings, "the line "+place+" “"+text)
		} else {
			settings = append(settings, "the setting "+setting)
		}
	}
	return either(settings)
}

// wayInWords says what a server goes through.
func wayInWords(name string) string {
	switch name {
	case way.Snapshot:
		return "a node that gets a snapshot"
	case way.Election:
		return "a change of the leader"
	case way.Log:
		return "a node that catches up from the log"
	case way.Truncation:
		return "a node that discards uncommitted writes"
	case way.Compaction:
		return "a node that compacts its log or its data"
	}
	return way.Phrase(name)
}

// either lists alternatives.
func either(words []string) string {
	if len(words) < 2 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:len(words)-1], ", ") + " or " + words[len(words)-1]
}

// Necessities returns sentences on the faults and settings that the finding needs.
func (f Finding) Necessities() (lines []string) {
	if len(f.Present)+len(f.Signature.Faults) == 0 && f.Guarantee == "" && f.Scenario == nil {
		lines = append(lines, "It has shown before any fault, or without one.")
	}
	return append(lines, Claims(f.Needs)...)
}

// Claims returns sentences on what is necessary, on what is not, and on what is undecided. Each has the counts of the
// runs without these things.
func Claims(needs []Need) (sentences []string) {
	told := slices.DeleteFunc(slices.Clone(needs), func(n Need) bool { return isSuperseded(n, needs) })
	for _, n := range told {
		if n.Answer == Necessary && len(WithoutImplied(n.Faults)) > 1 {
			sentences = append(sentences, eitherSentence(n, needs))
			told = slices.DeleteFunc(slices.Clone(told), func(other Need) bool { return other.isWithin(n) })
		}
	}
	for _, group := range withSameCounts(told, Necessary) {
		sentences = append(sentences, "It needs "+phrase.List(wordsOf(group))+countsOf(group))
		for _, n := range group {
			if len(n.Lacked) > 0 {
				sentences = append(sentences, n.lackedSentence())
			}
		}
	}
	for _, group := range withSameCounts(told, Unnecessary) {
		sentences = append(sentences, "It does not need "+either(alternativesOf(withSettingsJoined(group)))+countsOf(group))
	}
	for _, group := range withSameCounts(told, Undecided) {
		sentences = append(sentences, "It is undecided whether it needs "+either(alternativesOf(group))+countsOf(group))
	}
	return sentences
}

// eitherSentence tells of several kinds of faults that are necessary only together, and of the runs without each.
func eitherSentence(group Need, all []Need) string {
	var kinds []string
	for _, n := range all {
		if n.Answer == Unnecessary && n.isPartOf(group) {
			kinds = append(kinds, fmt.Sprintf("in %s without %s", n.Replays.Counts(), n.Words()))
		}
	}
	sentence := fmt.Sprintf("It needs at least one of these: %s. Without all, it shows in %s",
		strings.Join(kindWords(WithoutImplied(group.Faults)), ", "), group.Replays.Counts())
	if kinds != nil {
		sentence += ", but " + phrase.List(kinds)
	}
	return sentence + "."
}

// withSameCounts groups the needs with an answer by their counts.
func withSameCounts(needs []Need, answer string) (groups [][]Need) {
	for _, n := range needs {
		i := slices.IndexFunc(groups, func(group []Need) bool { return group[0].Replays.Counts() == n.Replays.Counts() })
		switch {
		case n.Answer != answer:
		case i < 0:
			groups = append(groups, []Need{n})
		default:
			groups[i] = append(groups[i], n)
		}
	}
	return groups
}

// withSettingsJoined returns the needs with one for all their settings.
func withSettingsJoined(needs []Need) (joined []Need) {
	var settings Need
	for _, n := range needs {
		settings.Settings = append(settings.Settings, n.Settings...)
		if n.Settings == nil {
			joined = append(joined, n)
		}
	}
	if settings.Settings == nil {
		return joined
	}
	return append(joined, settings)
}

func wordsOf(needs []Need) (words []string) {
	for _, n := range needs {
		words = append(words, n.Words())
	}
	return words
}

// alternativesOf is like wordsOf, but has each kind of fault by itself, so that a list has only one "or".
func alternativesOf(needs []Need) (words []string) {
	for _, n := range needs {
		if len(n.Faults) > 0 && !n.AllFaults {
			words = append(words, kindWords(WithoutImplied(n.Faults))...)
		} else {
			words = append(words, n.Words())
		}
	}
	return words
}

// countsOf ends a sentence about some needs that have the same counts.
func countsOf(group []Need) string {
	replays := group[0].Replays
	switch {
	case replays.Tries == 0:
		return ": not tried."
	case len(group) > 1:
		return ": without each, it shows in " + replays.Counts() + "."
	}
	return ": without that, it shows in " + replays.Counts() + "."
}

// lackedSentence says what else was missing in the runs without some faults. That may be what the anomaly needs.
func (n Need) lackedSentence() string {
	var lacked []string
	for _, name := range n.Lacked {
		lacked = append(lacked, wayInWords(name))
	}
	return fmt.Sprintf("The runs without %s also lacked %s, so it may need only that.", n.Words(), phrase.List(lacked))
}

// isSuperseded reports whether another result says more. A necessary part says more than its group, and a group that
// is not necessary covers its parts. A group that is undecided is left to its parts.
func isSuperseded(n Need, all []Need) bool {
	return slices.ContainsFunc(all, func(other Need) bool {
		switch n.Answer {
		case Necessary:
			return other.Answer == Necessary && other.isPartOf(n)
		case Unnecessary:
			return other.Answer == Unnecessary && n.isPartOf(other)
		}
		return other.isPartOf(n) || other.Answer == Unnecessary && n.isPartOf(other)
	})
}

func (n Need) isPartOf(group Need) bool {
	return n.isWithin(group) && len(n.Names()) < len(group.Names())
}

func (n Need) isWithin(group Need) bool { return len(lists.Lacking(group.Names(), n.Names())) == 0 }
