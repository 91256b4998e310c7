package deployed

import (
	"cmp"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/internal/base/secrets"
	"github.com/faultline-dev/faultline/options"
)

// A Syntax says how a server's settings are written.
type Syntax struct {
	// Format returns the text of a setting in a place, which is a value of conffile.Line.In.
	Format func(key, value, in string) string
	// Identity is equal for two settings of which the second replaces the first. If it is nil, their keys count.
	Identity func(conffile.Line) string
	// Option returns the settings in the option config that are meant for a program.
	Option func(*Program, options.Values) conffile.Lines
}

// A Program is one server of one node, with its settings and files. Each change is noted.
type Program struct {
	Start

	// Settings are in the order in which they count: of two with one identity, the later one wins.
	Settings conffile.Lines
	// Main is the place of added settings, as in conffile.Line.In.
	Main string

	syntax  Syntax
	hidden  *secrets.Set
	read    conffile.Lines
	files   map[string]conffile.File
	changes conffile.Differences
	// areAllDescribed is set if each of several nodes has a file of its own.
	areAllDescribed bool
	// volatile says why a data folder loses its files, or is "".
	volatile string
	// endsWithPod is set if such a folder is deleted with the pod.
	endsWithPod bool
}

// NewProgram returns a program without settings.
func (n *Node) NewProgram(s Start, syntax Syntax) *Program {
	p := &Program{Start: s, syntax: syntax, hidden: n.input.Secrets, files: map[string]conffile.File{}}
	p.areAllDescribed = n.input.Described() > 1 && n.Number <= n.input.Described()
	return p
}

// Mount gives the program one of the user's files, at an absolute path. A server can print any line of it.
func (p *Program) Mount(path string, f conffile.File) {
	p.files[path] = f
	p.hidden.File(f.Text)
}

// Has adds a setting that the user has written.
func (p *Program) Has(l conffile.Line) {
	l.Shown = p.hidden.File(l.Text)
	p.Settings, p.read = append(p.Settings, l), append(p.read, l)
}

// Node returns the name of the program's node.
func (p *Program) Node() string { return p.Pod.nodeName(p.node) }

// note records a change. One without a reason comes from an option, which the results show anyway.
func (p *Program) note(why conffile.Kind, from, to conffile.Line) {
	hasOwnLine := slices.ContainsFunc(p.read, func(l conffile.Line) bool { return l.Node != 0 })
	if why == conffile.SharedFile && (p.IsReplica || p.areAllDescribed && hasOwnLine) { // then the files are meant for this node
		why = conffile.Repaired
	}
	if why != "" {
		p.changes = append(p.changes, conffile.Difference{Kind: why, Node: p.Node(), From: from, To: to})
	}
}

// Differs notes a difference that is no change of a setting. text follows the place of the program's command, if it has one.
func (p *Program) Differs(kind conffile.Kind, text, supply string) {
	if p.At.Path != "" {
		text = p.At.Place() + ": " + text
	}
	p.changes.Add(conffile.Difference{Kind: kind, Text: text, Supply: supply})
}

// Needs notes a difference if a setting lets the program use more bytes than its container may have.
func (p *Program) Needs(key string) {
	l, isSet := p.Settings.Last(key)
	size, err := options.ParseSize(conffile.Unquote(l.Value))
	if isSet && err == nil && p.memoryLimit > 0 && size >= p.memoryLimit {
		p.Differs(conffile.MemoryLimit, l.String()+" is not below the container's memory limit, but the test has no such limit.", "")
	}
}

// Update changes the value of a setting, in its place.
func (p *Program) Update(why conffile.Kind, l conffile.Line, value string) {
	i := slices.Index(p.Settings, l)
	if i < 0 || l.Value == value {
		return
	}
	changed := l
	changed.Value, changed.Text = value, p.syntax.Format(l.Key, value, l.In)
	changed.Shown = p.hidden.Hide(changed.Text)
	if l.Shown != l.Text {
		changed.Shown = p.hidden.File(changed.Text)
	}
	p.Settings[i] = changed
	p.note(why, l, changed)
}

// Remove leaves out the settings that meet a condition.
func (p *Program) Remove(why conffile.Kind, goes func(conffile.Line) bool) {
	for _, l := range p.Settings.Where(goes) {
		p.note(why, l, conffile.Line{})
	}
	p.Settings = slices.DeleteFunc(p.Settings, goes)
}

// RemoveKeys leaves out the settings whose whole keys match a regular expression.
func (p *Program) RemoveKeys(why conffile.Kind, keys string) { p.Remove(why, HasKey(keys)) }

// HasKey returns a condition for the settings whose whole keys match a regular expression.
func HasKey(keys string) func(conffile.Line) bool {
	pattern := regexp.MustCompile(`^(?:` + keys + `)$`)
	return func(l conffile.Line) bool { return pattern.MatchString(l.Key) }
}

// Set changes the setting that counts, or adds one at the end.
func (p *Program) Set(why conffile.Kind, key, value string) { p.SetIn(why, p.Main, key, value) }

// SetIn is like Set, but an added setting goes to the given place.
func (p *Program) SetIn(why conffile.Kind, in, key, value string) {
	added := conffile.Line{Key: key, Value: value, In: in, Text: p.syntax.Format(key, value, in)}
	for _, l := range slices.Backward(p.Settings) {
		if l.Key == key && p.identity(l) == p.identity(added) {
			p.Update(why, l, value)
			return
		}
	}
	added.Shown = p.hidden.Hide(added.Text)
	p.Settings = append(p.Settings, added)
	p.note(why, conffile.Line{}, added)
}

// Default adds a setting unless the program has one with that key.
func (p *Program) Default(why conffile.Kind, key, value string) {
	if _, isSet := p.Settings.Last(key); !isSet {
		p.Set(why, key, value)
	}
}

func (p *Program) identity(l conffile.Line) string {
	if p.syntax.Identity == nil {
		return l.Key
	}
	return p.syntax.Identity(l)
}

// With returns a copy of the program with the lines of the option config, and without those of conffile.OmitOption.
func (p *Program) With(o options.Values) *Program {
	changed := p.Clone()
	omitted := strings.Split(o[conffile.OmitOption], ",")
	changed.Remove("", func(l conffile.Line) bool { return l.ID != "" && slices.Contains(omitted, l.ID) })
	for _, l := range p.syntax.Option(p, o) {
		changed.Set("", l.Key, l.Value)
	}
	return changed
}

// Clone returns a copy that can be changed.
func (p *Program) Clone() *Program {
	copied := *p
	copied.Settings, copied.changes = slices.Clone(p.Settings), slices.Clip(p.changes)
	return &copied
}

// In returns the settings that the server gets in a place.
func (p *Program) In(place string) conffile.Lines {
	return p.Settings.Where(func(l conffile.Line) bool { return l.In == place })
}

// IsChanged reports whether the settings in a place differ from the user's.
func (p *Program) IsChanged(place string) bool {
	written := p.read.Where(func(l conffile.Line) bool { return l.In == place })
	return !slices.Equal(written.Texts(), p.In(place).Texts())
}

// Configs returns the texts of the program's files by their paths. A file is as the user wrote it, except for the rows of
// changed settings. So the line numbers in a server's errors are those of the user's file.
func (p *Program) Configs() map[string]string {
	texts := map[string]string{}
	for _, path := range slices.Sorted(maps.Keys(p.files)) {
		texts[path] = p.files[path].Text
		if p.IsChanged(path) {
			texts[path] = p.render(path)
		}
	}
	return texts
}

func (p *Program) render(path string) string {
	rows := strings.Split(strings.TrimSuffix(p.files[path].Text, "\n"), "\n")
	kept := map[int]string{}
	var added []string
	for _, l := range p.In(path) {
		if kept[l.Row] = l.Text; l.Row == 0 {
			added = append(added, l.Text)
		}
	}
	for _, l := range p.read {
		if l.In == path && kept[l.Row] != l.Text {
			clear(rows[l.Row-1 : min(l.LastRow, len(rows))])
			rows[l.Row-1] = kept[l.Row]
		}
	}
	return strings.Join(slices.Concat(rows, added), "\n") + "\n"
}

// Account returns what has become of the files. essential is a regular expression for the keys that protect the data or
// set a timer, and fixed one for those that define the deployment. No experiment leaves out the latter.
func (in *Input) Account(programs []*Program, essential, fixed string) conffile.Account {
	a := conffile.Account{Release: in.Release, Differences: in.differences}
	isEssential, isFixed := HasKey(essential), HasKey(fixed)
	ids := map[string]string{} // by the text
	for _, p := range programs {
		a.Differences.Add(p.changes...)
		earlier := map[string]bool{}
		for i, l := range p.Settings {
			overrides := earlier[p.identity(l)]
			earlier[p.identity(l)] = true
			isNew := ids[l.Text] == ""
			if l.Path == "" {
				continue
			}
			l.ID = cmp.Or(ids[l.Text], l.Place()+"#"+l.Key)
			ids[l.Text], p.Settings[i] = l.ID, l
			if !isNew {
				continue
			}
			a.Used = append(a.Used, l)
			switch {
			case isFixed(l) && (!overrides || !isEssential(l)):
			case isEssential(l) && !overrides:
				a.Essential = append(a.Essential, l)
			default:
				a.Spare = append(a.Spare, l)
			}
		}
	}
	return a
}

// Gather returns the settings of some programs that have one of some keys. Of each program, it takes the one that counts.
func Gather(programs []*Program, keys ...string) (all conffile.Lines) {
	for _, p := range programs {
		for _, key := range keys {
			if l, isSet := p.Settings.Last(key); isSet {
				all = append(all, l)
			}
		}
	}
	return all
}

// Differ reports whether some settings have different values.
func Differ(lines conffile.Lines) bool {
	return slices.ContainsFunc(lines, func(l conffile.Line) bool { return l.Value != lines[0].Value })
}
