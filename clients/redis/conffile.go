package redis

import (
	"cmp"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
	"github.com/faultline-dev/faultline/options"
)

// This file reads redis.conf and sentinel.conf, and the files to which they refer. The value of a line keeps its quotes.

const (
	monitor   = "sentinel monitor"
	replicaOf = "replicaof"
	aclFile   = "aclfile"
)

func kind() deployed.Kind {
	return deployed.Kind{
		Name: "Redis", Programs: regexp.MustCompile(`^(redis|valkey)-(server|sentinel)$`),
		Images: regexp.MustCompile(`^(redis|valkey)(-sentinel|-cluster|-stack-server)?$`), Usual: "redis.conf, and sentinel.conf if you have one",
		Alive: regexp.MustCompile(`(?i)tcpSocket|\bping\b`),
	}
}

func confSyntax() deployed.Syntax {
	return deployed.Syntax{
		Format:   func(key, value, _ string) string { return key + " " + value },
		Identity: identity,
		Option: func(p *deployed.Program, o options.Values) (all conffile.Lines) {
			for _, text := range tunings().Apply(o) {
				if l := parsed(conffile.Line{Text: text}); isForSentinel(l) == isSentinel(p) {
					all = append(all, l)
				}
			}
			return all
		},
	}
}

// identity tells apart the lines that Redis takes once for each user, command or class of clients.
func identity(l conffile.Line) string {
	switch l.Key {
	case "user", "rename-command", "client-output-buffer-limit", "loadmodule":
		return l.Key + " " + strings.ToLower(word(l, 0))
	case "sentinel rename-command", "sentinel known-replica", "sentinel known-sentinel":
		return l.Key + " " + strings.ToLower(word(l, 1))
	}
	return l.Key
}

// parsed returns a line with its key and its value. The key of a sentinel's setting has two words. Redis has renamed
// slaves to replicas, and Valkey masters to primaries, but both accept the old names.
func parsed(l conffile.Line) conffile.Line {
	parts := keyAndValue.FindStringSubmatch(l.Text)
	l.Key, l.Value = otherNames.Replace(strings.ToLower(strings.Join(strings.Fields(parts[1]), " "))), parts[2]
	return l
}

var (
	keyAndValue = regexp.MustCompile(`(?is)^\s*(sentinel\s+\S+|\S*)\s*(.*)$`)
	otherNames  = strings.NewReplacer("slaves", "replicas", "slave", "replica", "primary", "master") //nolint:gochecknoglobals // a table
	quotedWord  = regexp.MustCompile(`"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\S+`)
	// plainKey matches the names of Redis's settings, and of those that its modules add.
	plainKey = regexp.MustCompile(`^(sentinel )?[a-z][a-z0-9_.-]*$`)
	// settingKey matches the keys of this server, and not those of other programs.
	settingKey = regexp.MustCompile(`^(sentinel .*|bind|port|dir|save|hz|user|include|timeout|databases|daemonize|supervised|pidfile|requirepass|` +
		`replicaof|aclfile|dbfilename|loadmodule|(log|master|append|max|rdb|active|unixsocket)\w*|[a-z]+([_-][a-z0-9]+)+)$`)
)

func isSetting(l conffile.Line) bool { return settingKey.MatchString(l.Key) }

// wordsOf returns the words of a text as Redis reads them: see sdssplitargs in its sds.c.
func wordsOf(text string) []string {
	words := quotedWord.FindAllString(text, -1)
	for i, w := range words {
		if plain, err := strconv.Unquote(w); err == nil && w[0] == '"' {
			words[i] = plain
		} else {
			words[i] = strings.ReplaceAll(conffile.Unquote(w), `\'`, "'")
		}
	}
	return words
}

// word returns a word of a line's value, or "".
func word(l conffile.Line, i int) string {
	if words := wordsOf(l.Value); i < len(words) {
		return words[i]
	}
	return ""
}

// setting returns the first word of the line with a key that counts, or "".
func setting(lines conffile.Lines, key string) string {
	l, _ := lines.Last(key)
	return word(l, 0)
}

func isOn(lines conffile.Lines, key string) bool {
	return strings.EqualFold(setting(lines, key), "yes")
}

// numberOf returns the last word of the line with a key that counts. The server reports one that is no number.
func numberOf(lines conffile.Lines, key string, usual int) int {
	words := append([]string{""}, wordsOf(lines.Value(key))...)
	if n, err := strconv.Atoi(words[len(words)-1]); err == nil {
		return n
	}
	return usual
}

func keyOf(line string) string { return parsed(conffile.Line{Text: line}).Key }

// linesOfOption returns the lines of the option config.
func linesOfOption(o options.Values) (all conffile.Lines) {
	for _, text := range tunings().Own(o) {
		all = append(all, parsed(conffile.Line{Text: text}))
	}
	return all
}

func isForSentinel(l conffile.Line) bool { return strings.HasPrefix(l.Key, "sentinel ") }

func isSentinel(p *deployed.Program) bool { return slices.ContainsFunc(p.Settings, isForSentinel) }

func linesOf(f conffile.File) (all conffile.Lines) {
	for l := range f.Lines("#", false) {
		all = append(all, parsed(l))
	}
	return all
}

func isACL(f conffile.File) bool {
	return !slices.ContainsFunc(linesOf(f), func(l conffile.Line) bool { return l.Key != "user" })
}

// A reader reads the server and the sentinel of one node.
type reader struct {
	*deployed.Node

	in *deployed.Input
}

// readNode returns the server and the sentinel of a node. Either is nil if no file describes it.
func readNode(in *deployed.Input, number int) (server, watcher *deployed.Program, _ error) {
	n, err := in.Node(number)
	if err != nil {
		return nil, nil, err
	}
	r := reader{n, in}
	var starts [2]*deployed.Start // of the server, and of the sentinel
	var files [2][]conffile.File
	for _, s := range n.Starts {
		role := 0
		if strings.HasSuffix(cmp.Or(s.Program, s.Image), "-sentinel") || slices.Contains(s.Args, "--sentinel") {
			role = 1
		}
		if starts[role] = &s; len(s.Args) > 0 && !strings.HasPrefix(s.Args[0], "--") {
			f, err := n.Refer(s, s.Args[0], s.At, func(f conffile.File) bool { return !isACL(f) && r.watches(f) == (role == 1) })
			if err != nil {
				return nil, nil, err
			}
			files[role] = append(files[role], f)
		}
	}
	mains, err := r.mainFiles()
	if err != nil {
		return nil, nil, err
	}
	for _, f := range mains {
		role := 0
		if r.watches(f) {
			role = 1
		}
		if slices.ContainsFunc(linesOf(f), func(l conffile.Line) bool { return l.Key == monitor && l.Node != 0 }) {
			files[role] = slices.DeleteFunc(files[role], func(other conffile.File) bool { return other.Node == 0 }) // it is a whole file
		}
		files[role] = append(files[role], f)
	}
	if server, err = r.program(starts[0], "redis.conf", files[0]); err == nil {
		watcher, err = r.program(starts[1], "sentinel.conf", files[1])
	}
	return server, watcher, err
}

// watches reports whether a file, or one that it includes, has the settings of a sentinel.
func (r reader) watches(f conffile.File) bool {
	lines := linesOf(f)
	for _, other := range r.Loose() {
		if slices.ContainsFunc(lines.Named("include"), func(l conffile.Line) bool { return refersTo(l, other) }) {
			lines = append(lines, linesOf(other)...)
		}
	}
	return slices.ContainsFunc(lines, isForSentinel)
}

func refersTo(l conffile.Line, f conffile.File) bool {
	matches, _ := path.Match(path.Base(word(l, 0)), f.Name) // the server reports a wrong pattern
	return matches && !f.Has(l)
}

// mainFiles takes the node's files to which no other refers. A file of users counts as referred to if any file names one.
func (r reader) mainFiles() (mains []conffile.File, _ error) {
	candidates := r.Loose()
	if !slices.ContainsFunc(r.Starts, func(s deployed.Start) bool { return s.Program != "" }) {
		embedded := slices.DeleteFunc(r.Embedded(), func(f conffile.File) bool { return path.Ext(f.Name) != ".conf" })
		candidates = append(embedded, candidates...)
	}
	var references conffile.Lines
	for _, f := range slices.Concat(candidates, r.Taken()) {
		references = append(references, linesOf(f).Named("include", aclFile)...)
	}
	for _, f := range candidates {
		isReferred := func(l conffile.Line) bool {
			isPattern := strings.Contains(word(l, 0), "*") // a pattern does not mean the files that have includes themselves
			return refersTo(l, f) && (!isPattern || !r.isWhole(f)) || l.Key == aclFile && isACL(f)
		}
		switch {
		case slices.ContainsFunc(references, isReferred):
		case !slices.ContainsFunc(linesOf(f), isSetting):
			return nil, r.in.NoSettings(f)
		default:
			mains = append(mains, r.Take(f))
		}
	}
	return mains, nil
}

func (r reader) isWhole(f conffile.File) bool { return len(linesOf(f).Named("include", monitor)) > 0 }

// isNamed reports whether some line refers to a file by its own name, so that no pattern means it.
func (r reader) isNamed(f conffile.File) bool {
	for _, other := range slices.Concat(r.Loose(), r.Taken()) {
		for _, l := range linesOf(other).Named("include", aclFile) {
			if path.Base(word(l, 0)) == f.Name {
				return true
			}
		}
	}
	return false
}

// program returns nil if there are neither a start nor files.
func (r reader) program(start *deployed.Start, name string, files []conffile.File) (*deployed.Program, error) {
	if start == nil && files == nil {
		return nil, nil //nolint:nilnil // the node has no such program
	}
	if start == nil {
		start = new(r.Plain())
	}
	p, flags := r.NewProgram(*start, confSyntax()), start.Args
	p.Main = "/etc/redis/" + name
	if len(flags) > 0 && !strings.HasPrefix(flags[0], "--") {
		p.Main, flags = p.Abs(flags[0]), flags[1:]
	}
	main := conffile.File{}
	if files != nil {
		main = conffile.Join(files...)
	}
	if err := r.read(p, p.Main, main, 0); err != nil {
		return nil, err
	}
	for _, l := range flagsIn(*start, flags) {
		if err := r.take(p, l, 0); err != nil {
			return nil, err
		}
	}
	if l, isNamed := p.Settings.Last(aclFile); isNamed && word(l, 0) != "" {
		f, err := r.Refer(p.Start, word(l, 0), l, isACL)
		if err == nil {
			err = r.read(p, inFolder(p, word(l, 0)), f, 0)
		}
		if err != nil {
			return nil, err
		}
	}
	removeRepeated(p)
	return p, deployed.AreForDifferentNodes(p.In(p.Main).Named("port", "bind", monitor))
}

// removeRepeated lets a later file replace the lines that Redis refuses to read twice.
func removeRepeated(p *deployed.Program) {
	last := map[string]conffile.Line{}
	for _, l := range p.In(p.Main).Named("user", "rename-command") {
		last[identity(l)] = l
	}
	p.Remove(conffile.SharedFile, func(l conffile.Line) bool {
		later, repeats := last[identity(l)]
		return repeats && l.In == p.Main && later.Place() != l.Place() && (later.Path != l.Path || p.Pod != nil)
	})
}

// inFolder returns the absolute form of a path. Redis changes its working directory as soon as it reads dir.
func inFolder(p *deployed.Program, name string) string {
	if path.IsAbs(name) {
		return path.Clean(name)
	}
	return p.Abs(path.Join(setting(p.Settings, "dir"), name))
}

// includesMax ends files that include each other.
const includesMax = 10

func (r reader) read(p *deployed.Program, at string, f conffile.File, depth int) error {
	p.Mount(at, f)
	for _, l := range linesOf(f) {
		if !plainKey.MatchString(l.Key) {
			return fmt.Errorf("%s: expected a line of redis.conf or sentinel.conf, such as \"appendonly yes\"", l.Place())
		}
		l.In = at
		if err := r.take(p, l, depth); err != nil {
			return err
		}
	}
	return nil
}

// take adds a line to a program, and then those of the files that it includes.
func (r reader) take(p *deployed.Program, l conffile.Line, depth int) (err error) {
	if p.Has(l); l.Key != "include" {
		return nil
	}
	if depth == includesMax {
		return fmt.Errorf("%s: the files include each other", l.Place())
	}
	name, included := inFolder(p, word(l, 0)), map[string]conffile.File{}
	if strings.ContainsAny(name, "*?[") {
		included, err = r.ReferAll(p.Start, name, l, func(f conffile.File) bool { return !r.isWhole(f) && !r.isNamed(f) })
	} else {
		included[name], err = r.Refer(p.Start, word(l, 0), l, nil)
	}
	for _, at := range slices.Sorted(maps.Keys(included)) {
		if err == nil {
			err = r.read(p, at, included[at], depth+1)
		}
	}
	return err
}

// flagsIn returns the settings on a command line. Each flag begins one, as in --save 60 1.
func flagsIn(s deployed.Start, args []string) (all conffile.Lines) {
	for _, arg := range args {
		if name, isFlag := strings.CutPrefix(arg, "--"); isFlag {
			l := s.Locate(strings.Fields(arg)[0])
			l.Text, l.In = name, conffile.Arguments
			all = append(all, l)
			continue
		}
		if arg == "" || strings.ContainsAny(arg, " \t\"'\\") {
			arg = strconv.Quote(arg)
		}
		if len(all) > 0 {
			all[len(all)-1].Text += " " + arg
		}
	}
	for i := range all {
		all[i] = parsed(all[i])
	}
	return all.Where(func(l conffile.Line) bool { return l.Key != "sentinel" })
}
