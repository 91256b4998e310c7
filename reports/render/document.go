// Package render writes results for the terminal, Markdown, JUnit XML and HTML. Other packages build one Document from
// plain texts, and only this package escapes and wraps them:
//
//	d := render.Document{
//		render.Verdict{Word: "PASS", Tone: render.Good, Text: "3 of 3 cases passed."},
//		statements.Limits(),
//	}
//	err := d.WriteText(os.Stdout, render.Log())
//	...
//	err = d.WriteMarkdown(file)
//
// A block without content writes nothing, so callers need not test for that.
package render

import (
	"html/template"
	"io"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/reports/plain"
)

// A Block is a part of a Document.
type Block interface {
	lines(Screen) []string
	markdown() string
	html() string
}

// A Document is a list of blocks, and a block itself.
type Document []Block

// Lines returns the document for a terminal or a log, without empty lines at its ends.
func (d Document) Lines(s Screen) []string {
	lines := slices.CompactFunc(d.lines(s), func(a, b string) bool { return a == "" && b == "" })
	text := strings.Trim(plain.NoCommands(strings.Join(lines, "\n")), "\n")
	if text == "" {
		return nil
	}
	return strings.Split(text, "\n")
}

// Text returns the Lines, each with its line break.
func (d Document) Text(s Screen) string {
	return strings.Join(append(d.Lines(s), ""), "\n")
}

// WriteText writes the Text.
func (d Document) WriteText(w io.Writer, s Screen) error {
	if s.Color {
		w = plain.Raw(w)
	}
	_, err := io.WriteString(w, d.Text(s))
	return err
}

// WriteMarkdown writes the document for the summary page of a CI job. Another document may follow it.
func (d Document) WriteMarkdown(w io.Writer) error {
	_, err := io.WriteString(w, plain.NoCommands(d.markdown()+"\n\n")) // a CI job may print the file
	return err
}

// HTML returns the document as a part of a page that has the style sheet of the reports.
func (d Document) HTML() template.HTML {
	return template.HTML(d.html()) //nolint:gosec // each block has escaped its texts
}

func (d Document) lines(s Screen) (all []string) {
	for _, b := range d {
		all = append(all, b.lines(s)...)
	}
	return all
}

func (d Document) markdown() string { return joinEach(d, Block.markdown, "\n\n") }

func (d Document) html() string { return joinEach(d, Block.html, "\n") }

// joinEach joins the texts of those items that have one.
func joinEach[T any](items []T, text func(T) string, separator string) string {
	var texts []string
	for _, item := range items {
		texts = append(texts, text(item))
	}
	return join(separator, texts...)
}

func join(separator string, texts ...string) string {
	return strings.Join(slices.DeleteFunc(texts, func(text string) bool { return text == "" }), separator)
}

// A Tone gives a result its colour. Its value is the class in the style sheet.
type Tone string

// The tones. Without one, a text keeps its colour.
const (
	Good       Tone = "valid"
	Bad        Tone = "invalid"
	Unsure     Tone = "unknown"
	Documented Tone = "documented"
	Known      Tone = "known"
	Soft       Tone = "soft"
)

// mark returns the dot that stands for a colour in Markdown.
func (t Tone) mark() string {
	return map[Tone]string{Good: "🟢 ", Bad: "🔴 ", Unsure: "🟡 ", Documented: "🔵 ", Known: "🟠 ", Soft: "⚪ "}[t]
}
