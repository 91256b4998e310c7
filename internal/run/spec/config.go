package spec

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/options"
)

// Options and the command of a client can have secrets, but a test is stored and printed in many places. So
// they have stand-ins, and the test keeps the real lines in a field that no file and no command shows.

// WithHiddenClient returns a test whose client command has stand-ins, and adds their values to a set.
func WithHiddenClient(t Test, hidden *secrets.Set) Test {
	command := RealClient(t)
	if t.Client = hidden.Marked(command); t.Client != command {
		t.realLines = maps.Collect(maps.All(t.realLines))
		t.realLines[t.Client] = command
	}
	return t
}

// WithMarkedOptions returns a test in which `show` has replaced the real value of each option but config.
func WithMarkedOptions(t Test, show func(name, value string) string) Test {
	values := Revealed(t, nil).Options
	t = t.Clone()
	for _, name := range slices.Sorted(maps.Keys(values)) { // the order decides the names of the stand-ins
		if name == options.Config {
			continue
		}
		if t.Options[name] = show(name, values[name]); t.Options[name] != values[name] {
			t.realLines = maps.Collect(maps.All(t.realLines))
			t.realLines[name+"="+t.Options[name]] = values[name]
		}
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
	values := Revealed(t, nil).Options
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if values[name] != t.Options[name] {
			texts = append(texts, values[name])
		}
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

// Revealed returns a test with the options that its servers get. hidden may be nil.
func Revealed(t Test, hidden *secrets.Set) Test {
	t = t.Clone()
	for name, shown := range t.Options {
		if name != options.Config {
			t.Options[name] = cmp.Or(t.realLines[name+"="+shown], hidden.Reveal(shown))
		}
	}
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
