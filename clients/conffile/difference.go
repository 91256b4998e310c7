package conffile

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/phrase"
)

// A Difference is one way in which the test is not what the user's files describe. Unless its kind is harmless, the
// situations that it affects cannot pass.
type Difference struct {
	Kind Kind
	// Text says what differs, and Supply what the user can give to end that. Both are whole sentences, and Supply may be "".
	Text, Supply string
	// A changed setting has these fields instead. From has no key if the setting was added, and To has none if it was removed.
	Node     string
	From, To Line
}

// Differences are in the order in which they were found.
type Differences []Difference //nolint:recvcheck // only Add needs a pointer

// Add adds those differences that are new.
func (all *Differences) Add(more ...Difference) {
	for _, d := range more {
		if !slices.Contains(*all, d) {
			*all = append(*all, d)
		}
	}
}

// Where returns the differences whose kinds meet a condition.
func (all Differences) Where(fits func(Kind) bool) Differences {
	return slices.DeleteFunc(slices.Clone(all), func(d Difference) bool { return !fits(d.Kind) })
}

// Open returns the differences that are neither harmless nor accepted.
func (all Differences) Open(accepted ...Kind) Differences {
	return all.Where(func(k Kind) bool { return !k.IsHarmless() && !slices.Contains(accepted, k) })
}

// Kinds returns the name of each kind once.
func (all Differences) Kinds() (names []string) {
	for _, d := range all {
		names = append(names, string(d.Kind))
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// Sentences describes each difference. The changed settings of one kind share a sentence.
func (all Differences) Sentences() (sentences []string) {
	for _, group := range all.changesByKind() {
		var keys, named []string
		for _, d := range group {
			key := cmp.Or(d.From.Key, d.To.Key)
			if slices.Contains(keys, key) {
				continue
			}
			keys = append(keys, key)
			if d.From.Key != "" {
				key += " (" + d.From.Place() + ")"
			}
			named = append(named, key)
		}
		why, supply := group[0].Kind.words()
		sentences = append(sentences, strings.TrimSpace(fmt.Sprintf("%s, so these settings differ: %s. %s", why, phrase.List(named), supply)))
	}
	for _, d := range all {
		if d.Text != "" {
			sentences = append(sentences, strings.TrimSpace(d.Text+" "+d.Supply))
		}
	}
	return sentences
}

// changesByKind returns the changed settings in groups.
func (all Differences) changesByKind() (groups []Differences) {
	for _, d := range all {
		switch i := slices.IndexFunc(groups, func(group Differences) bool { return group[0].Kind == d.Kind }); {
		case d.Text != "":
		case i < 0:
			groups = append(groups, Differences{d})
		default:
			groups[i] = append(groups[i], d)
		}
	}
	return groups
}

// Changes returns each reason for changed settings, followed by an indented line for each change.
func (all Differences) Changes() (lines []string) {
	for _, group := range all.changesByKind() {
		var texts []string
		nodes := map[string][]string{}
		for _, d := range group {
			text := d.change()
			if nodes[text] == nil {
				texts = append(texts, text)
			}
			nodes[text] = append(nodes[text], d.Node)
		}
		why, _ := group[0].Kind.words()
		lines = append(lines, why+":")
		for _, text := range texts {
			names := slices.Compact(slices.Sorted(slices.Values(nodes[text])))
			lines = append(lines, "  "+strings.Join(names, ", ")+": "+text)
		}
	}
	return lines
}

func (d Difference) change() string {
	switch {
	case d.From.Key == "":
		return "adds “" + d.To.Shown + "”"
	case d.To.Key == "":
		return "leaves out " + d.From.String()
	}
	return fmt.Sprintf("changes %s to “%s”", d.From.Place(), d.To.Shown)
}
