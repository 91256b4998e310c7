package render

import (
	"fmt"
	"html"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/reports/plain"
)

// A Paragraph has one or more sentences.
type Paragraph string

func (p Paragraph) lines(s Screen) []string {
	if p == "" {
		return nil
	}
	return s.hang("", "", string(p))
}

func (p Paragraph) markdown() string { return escapeMarkdown(string(p)) }

func (p Paragraph) html() string { return element("p", "", escapeHTML(string(p))) }

// A Title names a whole document.
type Title string

func (t Title) lines(s Screen) []string { return s.hang("", bold, string(t)) }

func (t Title) markdown() string { return "# " + escapeMarkdown(string(t)) }

func (t Title) html() string { return element("h1", "", escapeHTML(string(t))) }

// A Gap is an empty line in text. Several in a row give one.
type Gap struct{}

func (Gap) lines(Screen) []string { return []string{""} }

func (Gap) markdown() string { return "" }

func (Gap) html() string { return "" }

// A List has an item for each text.
type List []string

func (l List) lines(s Screen) (all []string) {
	for _, item := range l {
		all = append(all, s.hang("- ", "", item)...)
	}
	return all
}

func (l List) markdown() string {
	return joinEach(l, func(item string) string { return "- " + escapeMarkdown(item) }, "\n")
}

func (l List) html() string {
	return element("ul", "", joinEach(l, func(item string) string { return element("li", "", escapeHTML(item)) }, ""))
}

// Code has lines that are never wrapped, such as a diagram or a program.
type Code []string

func (c Code) lines(Screen) (all []string) {
	for _, line := range c {
		all = append(all, plain.Clean(line))
	}
	return all
}

func (c Code) markdown() string { return fence("text", c.lines(Screen{})) }

func (c Code) html() string {
	return element("pre", ` tabindex="0"`, html.EscapeString(strings.Join(c.lines(Screen{}), "\n")))
}

// An Ending has the last lines of a text. They have short labels in lower case, and their texts are aligned.
type Ending Document

func (e Ending) lines(s Screen) []string {
	s.isEnding = true
	return Document(e).lines(s)
}

func (e Ending) markdown() string { return Document(e).markdown() }

func (e Ending) html() string { return Document(e).html() }

// head returns a label as it stands before its text.
func (s Screen) head(label string) string {
	if label == "" {
		return ""
	}
	if !s.isEnding {
		return clean(label) + ": "
	}
	word, _, _ := strings.Cut(strings.ToLower(clean(label)), " ")
	return pad(word+": ", len("reproduce: "))
}

// A Tail is a block of which text shows only the last lines, if it has more than Most.
type Tail struct {
	Block

	Most int
}

func (t Tail) lines(s Screen) []string {
	lines := Document{t.Block}.Lines(s)
	if len(lines) <= t.Most {
		return lines
	}
	return slices.Concat([]string{gap + "… (the report has the beginning)"}, lines[len(lines)-max(0, t.Most-1):])
}

// A Command can be pasted into a shell, also if a terminal has given it several lines. It may lack a Label.
type Command struct{ Label, Text string }

func (c Command) lines(s Screen) []string {
	head, text := s.head(c.Label), plain.Clean(c.Text)
	switch s = s.unbroken(); {
	case text == "":
		return nil
	case s.Width == 0 || width(head+text) <= s.room():
		return []string{head + text}
	}
	lines := shell.Wrap(text, s.room()-width(head))
	for i, line := range lines {
		lines[i], head = head+line, spaces(width(head))
	}
	return lines
}

func (c Command) markdown() string {
	if c.Text == "" {
		return ""
	}
	return join("\n\n", markdownLabel(c.Label), fence("sh", []string{plain.Clean(c.Text)}))
}

func (c Command) html() string {
	return definitions(definition(c.Label, element("pre", ` class="command" tabindex="0"`, html.EscapeString(c.Text))))
}

// A Path names a file or an address, in one line so that it can be clicked. In HTML it leads to Link. Markdown leaves
// it out, since the summary of a job has no files.
type Path struct{ Label, Text, Link string }

func (p Path) lines(s Screen) []string {
	if p.Text == "" {
		return nil
	}
	return []string{s.head(p.Label) + plain.Clean(p.Text)}
}

func (Path) markdown() string { return "" }

func (p Path) html() string {
	if p.Link == "" {
		return ""
	}
	return definitions(definition(p.Label, link(p.Link, escapeHTML(p.Text))))
}

// A Verdict is the result of a run, a suite or a hunt: a word such as PASS, a short sentence, and further ones.
type Verdict struct {
	Word          string
	Tone          Tone
	Text, Details string
}

func (v Verdict) lines(s Screen) []string {
	if v.Word == "" {
		return nil
	}
	head := s.paint(v.Tone, clean(v.Word)) + "  "
	if s = s.unbroken(); s.Width == 0 || v.Details == "" {
		return s.hang(head, "", join(" ", v.Text, v.Details))
	}
	return append(s.hang(head, "", v.Text), s.hang(spaces(width(head)), "", v.Details)...)
}

func (v Verdict) markdown() string {
	return join("\n\n", "## "+v.Tone.mark()+escapeMarkdown(v.Word+" "+v.Text), escapeMarkdown(v.Details))
}

func (v Verdict) html() string {
	return badge(v.Tone, v.Word) + element("h1", "", escapeHTML(v.Text)) + element("p", ` class="details"`, escapeHTML(v.Details))
}

// A Section has a title above its indented blocks. Word is its result, such as FAIL, or "".
type Section struct {
	Word  string
	Tone  Tone
	Title string
	Body  Document
	// Folded lets a page and Markdown show only the title until the reader opens the section.
	Folded bool
	// ID lets links lead to a section with a Word.
	ID string
}

func (x Section) lines(s Screen) []string {
	body := s.indented(x.Body, len(gap))
	if len(body) == 0 {
		return nil
	}
	title := join(gap, s.paint(x.Tone, clean(x.Word)), s.paint(bold, clean(x.Title)))
	return slices.Concat([]string{"", title}, body, []string{""})
}

func (x Section) markdown() string {
	body, title := x.Body.markdown(), phrase.Capital(x.Title)
	if x.Word != "" { // the title is a name
		title = x.Word + " " + x.Title
	}
	switch {
	case body == "":
		return ""
	case x.Folded:
		return "<details><summary>" + x.Tone.mark() + html.EscapeString(clean(title)) + "</summary>\n\n" + body + "\n\n</details>"
	}
	return "### " + x.Tone.mark() + escapeMarkdown(title) + "\n\n" + body
}

func (x Section) html() string {
	body, open := x.Body.html(), " open"
	if x.Folded {
		open = ""
	}
	switch {
	case body == "":
		return ""
	case x.Word == "" && !x.Folded:
		return element("h3", ` class="title"`, escapeHTML(phrase.Capital(x.Title))) + body
	}
	if x.ID != "" {
		open += ` id="` + html.EscapeString(x.ID) + `"`
	}
	title := element("summary", "", join(" ", badge(x.Tone, x.Word), escapeHTML(x.Title)))
	return element("details", ` class="card section"`+open, title+body)
}

// A Story tells events in their order, and numbers them.
type Story []Event

// An Event is one step of a Story.
type Event struct {
	// Time is a text such as "2.546 s", or "" if the run does not show it.
	Time, Text string
	// Wrong is set for the event that no correct system produces.
	Wrong bool
}

func (e Event) tone() Tone {
	if e.Wrong {
		return Bad
	}
	return ""
}

func (story Story) lines(s Screen) (all []string) {
	times := 0
	for _, e := range story {
		times = max(times, width(e.Time))
	}
	for i, e := range story {
		head := fmt.Sprintf("%d. ", i+1)
		if times > 0 {
			head += spaces(times-width(e.Time)) + clean(e.Time) + gap
		}
		all = append(all, s.hang(head, e.tone(), e.Text)...)
	}
	return all
}

func (story Story) markdown() string {
	var items []string
	for i, e := range story {
		items = append(items, fmt.Sprintf("%d. %s", i+1, escapeMarkdown(join(": ", e.Time, e.Text))))
	}
	return strings.Join(items, "\n")
}

func (story Story) html() string {
	item := func(e Event) string {
		return element("li", "", element("time", "", escapeHTML(e.Time))+element("span", class(e.tone()), escapeHTML(e.Text)))
	}
	return element("ol", ` class="told"`, joinEach(story, item, "\n"))
}
