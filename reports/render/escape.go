package render

import (
	"html"
	"net/url"
	"regexp"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/phrase"
	"github.com/faultline-dev/faultline/reports/plain"
)

var (
	markup = regexp.MustCompile("[\\\\`*_\\[\\]|#~!$]")
	// listMarker matches a beginning that would make a text an item of a list: "1. ", "1) ", "- " or "+ ".
	listMarker = regexp.MustCompile(`^( *)(?:(\d{1,9})([.)])|([-+]))( |$)`)
	backticks  = regexp.MustCompile("`+")
)

// escapeMarkdown lets Markdown show a text as it is, without markup, HTML or a mention of a user.
func escapeMarkdown(text string) string {
	text = markup.ReplaceAllString(clean(text), `\$0`)
	text = strings.NewReplacer("<", "&lt;", ">", "&gt;", "&", "&amp;", "@", "@\u200b").Replace(text)
	return listMarker.ReplaceAllString(text, `$1$2\$3$4$5`)
}

func markdownLabel(label string) string {
	if label == "" {
		return ""
	}
	return "**" + escapeMarkdown(phrase.Capital(label)) + ":**"
}

// fence returns lines as a block of code, whose delimiters are longer than any backticks in it.
func fence(language string, lines []string) string {
	text, ticks := strings.Join(lines, "\n"), "```"
	if text == "" {
		return ""
	}
	for _, inner := range backticks.FindAllString(text, -1) {
		ticks = max(ticks, inner+"`")
	}
	return ticks + language + "\n" + text + "\n" + ticks
}

func escapeHTML(text string) string { return html.EscapeString(JoinUnits(clean(text))) }

// element returns an element with HTML as its content, or "" if the content is "".
func element(name, attributes, content string) string {
	if content == "" {
		return ""
	}
	return "<" + name + attributes + ">" + content + "</" + name + ">"
}

func class(t Tone) string {
	if t == "" {
		return ""
	}
	return ` class="` + html.EscapeString(string(t)) + `"`
}

func badge(t Tone, word string) string { return element("span", class("badge "+t), escapeHTML(word)) }

func definition(label, content string) string {
	if content == "" {
		return ""
	}
	return "<div><dt>" + escapeHTML(phrase.Capital(label)) + "</dt><dd>" + content + "</dd></div>"
}

func definitions(content string) string { return element("dl", ` class="reading"`, content) }

// isSafe reports whether an address leads to a page or a file, and so runs no script.
func isSafe(address string) bool {
	u, err := url.Parse(address)
	return address != "" && err == nil && (u.Scheme == "" || u.Scheme == "https" || u.Scheme == "http")
}

// link returns content that leads to an address, which may be "".
func link(address, content string) string {
	if !isSafe(address) {
		return content
	}
	return element("a", ` href="`+html.EscapeString(address)+`" rel="noreferrer"`, content)
}

// Annotation returns a line of a log that a CI service shows beside a job. The level is "error", "warning" or
// "notice". Example: "::error title=Stale read::Client 3 read 34".
func Annotation(level, title string, body Document) string {
	escaped := strings.NewReplacer("%", "%25", "\n", "%0A")
	property := strings.NewReplacer(":", "%3A", ",", "%2C")
	text := strings.Join(body.Lines(Screen{}), "\n")
	return "::" + level + " title=" + property.Replace(escaped.Replace(plain.NoCommands(clean(title)))) + "::" + escaped.Replace(text) + "\n"
}
