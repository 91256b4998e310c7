package render

import (
	"cmp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
)

// A Statement is one thing that a result says, such as its cause, or a situation that the run has not tested.
type Statement struct {
	Kind Kind   `json:"kind"`
	Rank Rank   `json:"rank"`
	Text string `json:"text"`
	// Evidence has the pages that support the statement.
	Evidence []Source `json:"evidence,omitempty"`
	// Next says what to do about it, or is "". Commands stand between backticks.
	Next string `json:"next,omitempty"`
	// Of names the cases, runs or workloads that the statement is about. It is nil if it is about the whole result.
	Of []string `json:"of,omitempty"`
}

// A Source is a page that supports a statement.
type Source struct {
	Name    string `json:"name"`
	Address string `json:"address"`
}

// A Rank says which statements stay in an output that has no room for all.
type Rank int

// The ranks, beginning with the lowest.
const (
	Detail Rank = iota
	Useful
	Important
	// Limit is the rank of what a reader must know before trusting a verdict. Every output shows such a statement, or
	// counts it as left out.
	Limit
)

// Statements is a block with a paragraph for each statement.
type Statements []Statement

// Limits returns the statements that limit a verdict. Whatever sums up runs carries all these.
func (all Statements) Limits() Statements {
	return slices.DeleteFunc(slices.Clone(all), func(s Statement) bool { return s.Rank < Limit })
}

// Split returns the statements of the given kinds, and the others.
func (all Statements) Split(kinds ...Kind) (chosen, others Statements) {
	for _, s := range all {
		if slices.Contains(kinds, s.Kind) {
			chosen = append(chosen, s)
		} else {
			others = append(others, s)
		}
	}
	return chosen, others
}

// Details returns the statements of the lowest rank, and the others.
func (all Statements) Details() (details, others Statements) {
	details = slices.DeleteFunc(slices.Clone(all), func(s Statement) bool { return s.Rank > Detail })
	return details, slices.DeleteFunc(slices.Clone(all), func(s Statement) bool { return s.Rank == Detail })
}

// Beside returns the statements without those that a headline has said word for word.
func (all Statements) Beside(headline string) Statements {
	headline = strings.ToLower(headline)
	isSaid := func(s Statement) bool { return s.Text != "" && strings.Contains(headline, strings.ToLower(s.Text)) }
	return slices.DeleteFunc(slices.Clone(all), isSaid)
}

// About returns the statements as those of a case, a run or a workload with the given name.
func (all Statements) About(name string) Statements {
	all = slices.Clone(all)
	for i, s := range all {
		all[i].Of = []string{name}
		if len(s.Of) > 0 {
			all[i].Of[0] += " (" + strings.Join(s.Of, ", ") + ")"
		}
	}
	return all
}

// Grouped merges the statements that say the same about different things, and sorts them by their kind.
func (all Statements) Grouped() (grouped Statements) {
	type content struct{ kind, text, next string }
	positions := map[content]int{}
	for _, s := range all {
		key := content{string(s.Kind), s.Text, s.Next}
		i, isKnown := positions[key]
		if !isKnown {
			positions[key] = len(grouped)
			grouped = append(grouped, s)
			continue
		}
		names := slices.DeleteFunc(slices.Clone(s.Of), func(name string) bool { return slices.Contains(grouped[i].Of, name) })
		grouped[i].Of, grouped[i].Rank = slices.Concat(grouped[i].Of, names), max(grouped[i].Rank, s.Rank)
	}
	slices.SortStableFunc(grouped, func(a, b Statement) int { return cmp.Compare(a.Kind.position(), b.Kind.position()) })
	return grouped
}

// Within returns those statements of the highest ranks that fit into a number of lines, in their order. If a limit does
// not fit, a last statement counts what is left out and ends with the sentence where.
func (all Statements) Within(room int, s Screen, where string) (kept Statements) {
	if len(all.Limits().lines(s)) > room {
		room -= len(leftOut(all.Limits(), where).lines(s))
	}
	fits := make([]bool, len(all))
	var left Statements
	for _, i := range all.byNeed() {
		height := len(all[i].lines(s))
		if fits[i] = height <= room; fits[i] {
			room -= height
		} else if all[i].Rank == Limit {
			left = append(left, all[i])
		}
	}
	for i, statement := range all {
		if fits[i] {
			kept = append(kept, statement)
		}
	}
	if left != nil {
		kept = append(kept, leftOut(left, where))
	}
	return kept
}

// byNeed returns the positions of the statements, beginning with the highest rank. Within a rank, the kinds take turns,
// so that many statements of one kind do not push out the others.
func (all Statements) byNeed() (positions []int) {
	seen := map[Kind]int{}
	var turns []int
	for i, s := range all {
		positions, turns = append(positions, i), append(turns, seen[s.Kind])
		seen[s.Kind]++
	}
	slices.SortStableFunc(positions, func(a, b int) int {
		return cmp.Or(cmp.Compare(all[b].Rank, all[a].Rank), cmp.Compare(turns[a], turns[b]))
	})
	return positions
}

// leftOut counts statements by their kind: "3 limits of this result (warning: 1, not exercised: 2)".
func leftOut(left Statements, where string) Statement {
	var counts []string
	for _, kind := range kinds() {
		if alike, _ := left.Split(kind); alike != nil {
			counts = append(counts, strings.ToLower(string(kind))+": "+phrase.Thousands(len(alike)))
		}
	}
	text := phrase.Plural(len(left), "limit") + " of this result (" + strings.Join(counts, ", ") + "). " + where
	return Statement{Kind: LeftOut, Rank: Limit, Text: text}
}

// namesShown is the number of names that a statement lists. A suite can have hundreds of cases.
const namesShown = 3

// sentence returns the text, and what it is about.
func (s Statement) sentence() string {
	names := s.Of
	if more := len(names) - namesShown; more > 1 {
		names = append(slices.Clone(names[:namesShown]), phrase.Plural(more, "other"))
	}
	if len(names) == 0 {
		return s.Text
	}
	return s.Text + " [" + strings.Join(names, "; ") + "]"
}

func (s Statement) lines(screen Screen) []string {
	label := ""
	if s.Kind.hasLabel() {
		label = string(s.Kind)
	}
	text := join(" ", s.sentence(), s.Next)
	lines := Paragraph(join(": ", label, text)).lines(screen)
	if screen.isEnding {
		lines = screen.unbroken().hang(screen.head(label), "", text)
	}
	for _, source := range s.Evidence {
		lines = append(lines, Path{Label: "Source", Text: source.Address}.lines(screen)...)
	}
	return lines
}

func (s Statement) markdown() string {
	parts := []string{"", escapeMarkdown(s.sentence()), withCode(s.Next, escapeMarkdown, codeSpan)}
	if s.Kind.hasLabel() {
		parts[0] = markdownLabel(string(s.Kind))
	}
	for _, source := range s.Evidence {
		if isSafe(source.Address) {
			address := strings.NewReplacer("(", "%28", ")", "%29", " ", "%20", "<", "%3C", ">", "%3E").Replace(plain.Clean(source.Address))
			parts = append(parts, "See ["+escapeMarkdown(source.Name)+"]("+address+").")
		}
	}
	return join(" ", parts...)
}

func codeSpan(text string) string { return "`" + clean(text) + "`" }

func codeElement(text string) string { return element("code", "", escapeHTML(text)) }

// withCode escapes a sentence whose commands stand between backticks.
func withCode(sentence string, text, code func(string) string) string {
	parts := strings.Split(sentence, "`")
	for i, part := range parts {
		if i%2 == 1 && i < len(parts)-1 {
			parts[i] = code(part)
		} else {
			parts[i] = text(part)
		}
	}
	return strings.Join(parts, "")
}

func (s Statement) html() string {
	parts := []string{escapeHTML(s.sentence()), withCode(s.Next, escapeHTML, codeElement)}
	for _, source := range s.Evidence {
		parts = append(parts, "See "+link(source.Address, escapeHTML(source.Name))+".")
	}
	if s.Rank == Limit {
		return definition(string(s.Kind), element("span", ` class="limit"`, join(" ", parts...)))
	}
	return definition(string(s.Kind), join(" ", parts...))
}

func (all Statements) lines(s Screen) (lines []string) {
	for _, statement := range all {
		lines = append(lines, statement.lines(s)...)
	}
	return lines
}

func (all Statements) markdown() string { return joinEach(all, Statement.markdown, "\n\n") }

func (all Statements) html() string { return definitions(joinEach(all, Statement.html, "\n")) }
