package secrets

import (
	"os"
	"regexp"
	"strings"
)

// This file handles the command of a client program, and system files. Their words say what was tested, so results must
// show them. Only the values that the text itself marks as secrets get stand-ins.

const (
	// secretsName matches the names that end in a word for a secret, such as PGPASSWORD, but not password-file.
	secretsName = `(?i:[\w.-]*(?:pass(?:word|wd|phrase)?|pwd|secret|token|credentials?|auth|cookie|(?:api|access|secret|private)[_-]?key)|(?:[\w.-]*[_-])?pw)`
	// beforeFlag and afterFlag match what surrounds a flag in a command, or in a list of YAML.
	beforeFlag, afterFlag = `(?:^|[\s\[,"'])`, `["']?[\s,]+(?:- +)?`
	markedValue           = `(?P<value>(?:"(?:[^"\\\n]|\\.)*"|'[^'\n]*'|\S)+)`
)

var (
	// marks match a secret as the group "value", and what announces it as the group "name".
	marks = []*regexp.Regexp{ //nolint:gochecknoglobals // a table
		regexp.MustCompile(`://[^\s/:@]*:(?P<value>\S+)@`),
		regexp.MustCompile(`\w:(?P<value>\S+)@tcp\(`), // MySQL's drivers for Go
		regexp.MustCompile(`(?P<name>Bearer|Basic) +(?P<value>[\w.~+/=-]{8,})`),
		regexp.MustCompile(`(?P<name>` + secretsName + `)(?:=|["']:[ \t]*|:[ \t]+)` + markedValue),
		regexp.MustCompile(beforeFlag + `(?P<name>--?` + secretsName + `|-[ap]|requirepass|masterauth)` + afterFlag + markedValue),
		regexp.MustCompile(beforeFlag + `(?:-u|--user)` + afterFlag + `["']?\w+:` + markedValue),
	}
	secretOption = regexp.MustCompile(`^` + secretsName + `$`)
	// notASecret matches the next flag, an operator, a placeholder, and the beginning of a mapping or a text in YAML.
	notASecret = regexp.MustCompile(`^(--|["']?\{\{|["']?\[hidden:|[{&|;<>#-]*$|\{\w+:$)`)
	// fromShell matches a value that a shell takes from a variable or from another command.
	fromShell = regexp.MustCompile(`^"?\$([{(]|[A-Z_][A-Z_\d]*"?$)`)
	// portOrPath matches the usual values of -a and -p that are no passwords.
	portOrPath = regexp.MustCompile(`^(\d{1,5}|[\w.-]*:\d{1,5}|\.{0,2}/.*|-.*)$`)
)

// Marked returns a text with stand-ins for the values that it marks as secrets: the password in a URL, and the value of
// a flag, a variable or a field with a name such as password or token.
func (s *Set) Marked(text string) string {
	for _, mark := range marks {
		var b strings.Builder
		copied := 0
		for _, match := range mark.FindAllStringSubmatchIndex(text, -1) {
			name := string(mark.ExpandString(nil, "$name", text, match))
			at := 2 * mark.SubexpIndex("value")
			value := withoutClosers(text[match[at]:match[at+1]])
			b.WriteString(text[copied:match[at]])
			b.WriteString(s.marked(name, value))
			copied = match[at] + len(value)
		}
		text = b.String() + text[copied:]
	}
	return text
}

// Option is like Marked for the value of an option, whose name can mark all of it as a secret.
func (s *Set) Option(name, value string) string {
	if secretOption.MatchString(name) {
		return s.marked(name, value)
	}
	return s.Marked(value)
}

// withoutClosers removes what follows a value at the end of a list, a quoted script or a command.
func withoutClosers(value string) string {
	if value[0] == '"' || value[0] == '\'' {
		return strings.TrimRight(value, `,;]}`)
	}
	return strings.TrimRight(value, `,;]}"'`)
}

// marked returns the value after a mark as it may be shown. name is "" in a URL.
func (s *Set) marked(name, value string) string {
	plain, isShortFlag := withoutQuotes(value), name == "-a" || name == "-p"
	isSwitch := switchValue.MatchString(plain) || strings.HasPrefix(name, "--no-")
	if isSwitch || notASecret.MatchString(value) || isShortFlag && portOrPath.MatchString(plain) {
		return value
	}
	if name == "" || isShortFlag {
		name = "password"
	}
	if !fromShell.MatchString(value) {
		return s.Secret(name, value)
	}
	if variable := strings.Trim(plain, "${}"); !isShortFlag { // the program may print its value
		s.Secret(name, os.Getenv(variable))
	}
	return value
}
