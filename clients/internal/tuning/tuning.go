// Package tuning turns a table of a server's settings into options, and their values into lines of the
// server's configuration.
package tuning

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients/internal/changed"
	"github.com/faultline-dev/faultline/internal/base/shell"
	"github.com/faultline-dev/faultline/options"
)

// A Setting is one setting of a server, and the option that changes it.
type Setting struct {
	// Option has no default. Its kind is Int, unless it has another one.
	options.Option

	// Key is the server's name for the setting, and Usual is the server's default.
	Key, Usual string
	// Unit is the unit in which the server expects a duration. Suffix follows the value.
	Unit   time.Duration
	Suffix string
	// Quoted is set if the server needs the value in double quotes.
	Quoted bool
}

// written returns a value as it stands in the server's configuration.
func (s Setting) written(value string) string {
	if s.Quoted {
		return strconv.Quote(value)
	}
	return value
}

// A Table describes the configuration of a server.
type Table struct {
	// Separator stands between the key and the value in a line.
	Separator string
	// Lines says what the option "config" contains, with an example.
	Lines string
	// HidesLog is a regular expression for lines that would hide the events which faultline reads in the log. Apply
	// leaves them out.
	HidesLog string
	Settings []Setting
}

// Options returns an option for each setting, and the option "config".
func (t Table) Options() []options.Option {
	var all []options.Option
	for _, s := range t.Settings {
		o := s.Option
		o.Kind, o.Server, o.Doc = cmp.Or(o.Kind, options.Int), true, fmt.Sprintf("%s (%s)", o.Doc, s.Key)
		o.Advanced = true // users give their own settings in the option "config", or with --config
		all = append(all, o)
	}
	return append(all, options.Option{
		Name: options.Config, Kind: options.String, Server: true,
		Doc:   t.Lines + `; separate several with ";", and write "\;" for a semicolon`,
		Fixed: "only the user knows which lines make sense",
	})
}

// Apply returns the lines of base, followed by those that the options ask for. A line that the user has
// given replaces faultline's lines with the same key.
func (t Table) Apply(o options.Values, base ...string) []string {
	var chosen []string
	for _, s := range t.Settings {
		value := o[s.Name]
		if value == "" {
			continue
		}
		if s.Unit != 0 {
			value = strconv.FormatInt(int64(o.Duration(s.Name)/s.Unit), 10)
		}
		chosen = append(chosen, s.Key+t.Separator+s.written(value+s.Suffix))
	}
	return t.replace(t.replace(base, chosen), slices.DeleteFunc(t.Own(o), t.hidesLog))
}

func (t Table) hidesLog(line string) bool {
	return t.HidesLog != "" && regexp.MustCompile(t.HidesLog).MatchString(line)
}

// Defaults adds the defaults of the table's settings to others.
func (t Table) Defaults(others changed.Defaults) changed.Defaults {
	all := changed.Defaults{}
	for _, s := range t.Settings {
		all[s.Key] = s.written(s.Usual)
	}
	maps.Copy(all, others)
	return all
}

// Own returns the lines of the option "config".
func (t Table) Own(o options.Values) []string { return t.own(o[options.Config]) }

// fileName matches a line that is the name of a file, and so no setting of any server.
var fileName = regexp.MustCompile(`^[^-\s=:][^\s=:]*[./][^\s=:]+$`)

// Check refuses the name of a file in the option "config". Some servers would ignore it.
func (t Table) Check(o options.Values) error {
	for _, line := range t.Own(o) {
		if fileName.MatchString(line) {
			return fmt.Errorf("--opt config: %q is no setting; to test a file, use --config %s", line, shell.Quote(line))
		}
	}
	return nil
}

// own returns the lines of the option "config", without spaces around the separator.
func (t Table) own(config string) []string {
	var lines []string
	for line := range strings.SplitSeq(strings.ReplaceAll(config, `\;`, "\n"), ";") { // values contain no line breaks
		line = strings.TrimSpace(strings.ReplaceAll(line, "\n", ";"))
		if key, value, ok := strings.Cut(line, t.Separator); ok {
			line = strings.TrimSpace(key) + t.Separator + strings.TrimSpace(value)
		}
		if line != "" {
			lines = append(lines, line)
		}
	}
	return lines
}

func (t Table) replace(old, lines []string) []string {
	key := func(line string) string {
		k, _, _ := strings.Cut(line, t.Separator)
		return k
	}
	kept := slices.DeleteFunc(slices.Clone(old), func(a string) bool {
		return slices.ContainsFunc(lines, func(b string) bool { return key(a) == key(b) })
	})
	return append(kept, lines...)
}
