package render

import (
	"html/template"
	"strings"
)

// Prose is a Paragraph in which commands stand between backticks.
type Prose string

func (p Prose) lines(s Screen) []string { return Paragraph(p).lines(s) }

func (p Prose) markdown() string { return Paragraph(p).markdown() }

func (p Prose) html() string {
	if strings.Count(string(p), "`")%2 == 1 { // a value has a backtick of its own
		return Paragraph(p).html()
	}
	return element("p", "", withCode(string(p), escapeHTML, codeElement))
}

// A Figure is a diagram that a page draws in its own way. Whoever has drawn the Page has escaped its texts.
type Figure struct {
	Code

	Page template.HTML
}

func (f Figure) html() string { return string(f.Page) }

// Hanging is a Paragraph that text puts after a Head, with its further lines indented as far.
type Hanging struct {
	Paragraph

	Head string
}

func (h Hanging) lines(s Screen) []string { return s.hang(clean(h.Head), "", string(h.Paragraph)) }

// Advice is a sentence that may end with Flags. Text keeps it in one line, so that they can be copied.
type Advice struct{ Text, Flags string }

func (a Advice) lines(s Screen) []string {
	return []string{clean(s.reworded(join(" ", a.Text, a.Flags)))}
}

func (a Advice) markdown() string { return escapeMarkdown(join(" ", a.Text, a.Flags)) }

func (a Advice) html() string {
	return element("p", "", join(" ", escapeHTML(a.Text), codeElement(a.Flags)))
}
