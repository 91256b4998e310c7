package spec

import (
	"cmp"
	"maps"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/options"
)

// The option config and the command of a client can have secrets, but a test is stored and printed in many places. So
// both have stand-ins, and the test keeps the real lines in a field that no file and no command shows.

// WithHiddenClient returns a test whose client command has stand-ins, and adds their values to a set.
func WithHiddenClient(t Test, hidden *secrets.Set) Test {
	command := RealClient(t)
	if t.Client = hidden.Marked(command); t.Client != command {
		t.realLines = maps.Collect(maps.All(t.realLines))
		t.realLines[t.Client] = command
	}
	return t
}

// RealClient returns the command that starts the client program of a test.
func RealClient(t Test) string { return cmp.Or(t.realLines[t.Client], t.Client) }

// hiddenTexts returns the real texts of the flags that have stand-ins.
func hiddenTexts(t Test) (texts []string) {
	if command := RealClient(t); command != t.Client {
		texts = append(texts, command)
	}
	if config := Revealed(t, nil).Options[options.Config]; config != t.Options[options.Config] {
		texts = append(texts, config)
	}
	return texts
}

// Hidden returns a test whose option config has stand-ins, and adds their values to a set. If that has the values of the
// user's files, an equal password gets the same stand-in.
func Hidden(t Test, hidden *secrets.Set) Test {
	realLines := maps.Collect(maps.All(t.realLines))
	t = withEachLine(t, func(line string) string {
		line = t.realLine(line, hidden)
		shown := hidden.File(line)
		if shown != line {
			realLines[shown] = line
		}
		return shown
	})
	if len(realLines) > 0 {
		t.realLines = realLines
	}
	return t
}

// Revealed returns a test with the option config that its servers get. hidden may be nil.
func Revealed(t Test, hidden *secrets.Set) Test {
	return withEachLine(t, func(line string) string { return t.realLine(line, hidden) })
}

// WithSecretsOf returns a stored test that has the real lines of another one.
func WithSecretsOf(stored, given Test) Test {
	stored.realLines = given.realLines
	return stored
}

func (t Test) realLine(line string, hidden *secrets.Set) string {
	return cmp.Or(t.realLines[line], hidden.Reveal(line))
}

// withEachLine returns a test with other lines in its option config. A semicolon separates them, unless it is escaped.
func withEachLine(t Test, change func(line string) string) Test {
	if t.Options[options.Config] == "" {
		return t
	}
	const escaped = "\x00"
	lines := strings.Split(strings.ReplaceAll(t.Options[options.Config], `\;`, escaped), ";")
	for i, line := range lines {
		lines[i] = strings.ReplaceAll(change(strings.ReplaceAll(line, escaped, ";")), ";", `\;`)
	}
	t = t.Clone()
	t.Options[options.Config] = strings.Join(lines, ";")
	return t
}

// HiddenConfig returns a value of the option config with stand-ins. It leaves the set, which may be nil, unchanged.
func HiddenConfig(config string, hidden *secrets.Set) string {
	return Hidden(Test{Options: map[string]string{options.Config: config}}, hidden.Clone()).Options[options.Config]
}
