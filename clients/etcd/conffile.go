package etcd

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
	"github.com/faultline-dev/faultline/internal/base/strictyaml"
	"github.com/faultline-dev/faultline/options"
)

// This file reads the forms in which operators keep etcd's settings. The key of each line is the name of its flag. Its
// text shows the form: "--flag=value", "ETCD_FLAG=value" or "flag: value".

const (
	variablePrefix = "ETCD_"
	fileFlag       = "config-file"
	// usualFile is the place of a configuration file to which nothing refers.
	usualFile = "/etc/etcd/etcd.yaml"
)

func kind() deployed.Kind {
	return deployed.Kind{
		Name: "etcd", Programs: regexp.MustCompile(`^etcd$`), Images: regexp.MustCompile(`^etcd(-a[mr]\w+)?$`),
		Usual: "its configuration file, its unit with the file of its variables, or its manifest",
		Alive: regexp.MustCompile(`tcpSocket|/livez|serializable=true`),
	}
}

func syntax() deployed.Syntax {
	return deployed.Syntax{
		Format: format,
		Option: func(_ *deployed.Program, o options.Values) conffile.Lines { return flagsIn(tunings().Apply(o)) },
	}
}

// plainInYAML matches the values that need no quotes.
var plainInYAML = regexp.MustCompile(`^(true|false|\d+|http://[\w.:/,=-]+\d)$`)

func format(key, value, in string) string {
	switch {
	case in == conffile.Arguments:
		return "--" + key + "=" + value
	case in == conffile.Environment:
		return variablePrefix + strings.ToUpper(strings.ReplaceAll(key, "-", "_")) + "=" + value
	case plainInYAML.MatchString(value):
		return key + ": " + value
	}
	return key + ": " + strconv.Quote(value)
}

var (
	// yamlField matches the beginning of a document in YAML or JSON.
	yamlField = regexp.MustCompile(`^(---|\{|["']?[\w-]+["']?\s*:(\s|$))`)
	// startsEtcd matches a line of a script with the command of etcd.
	startsEtcd = regexp.MustCompile(`(?m)^[^#=]*(^|[\s/])etcd(\s|$)`)
	// argumentVariable matches the variables in which start scripts keep flags.
	argumentVariable = regexp.MustCompile(`^(DAEMON|ETCD)_(ARGS|OPTS|OPTIONS)$`)
	// settingKey matches the keys of this server, and not those of other programs.
	settingKey = regexp.MustCompile(`^((name|data|wal|listen|advertise|initial|discovery|experimental|auto|snapshot|max|quota|log|logger|enable|` +
		`backend|grpc|peer|client|strict|force|pre|unsafe|heartbeat|election|compaction|corrupt|watch|feature|cert|key|metrics|config)(-.*)?)$`)
)

func isSetting(l conffile.Line) bool { return settingKey.MatchString(l.Key) }

func firstLine(f conffile.File) string {
	for l := range f.Lines("#;", false) {
		return l.Text
	}
	return ""
}

func isYAML(f conffile.File) bool { return yamlField.MatchString(firstLine(f)) }

// readMember returns the server of a node, and warnings about its settings that etcd ignores.
func readMember(in *deployed.Input, number int) (_ *deployed.Program, warnings []string, _ error) {
	n, err := in.Node(number)
	if err != nil {
		return nil, nil, err
	}
	start, flags, err := startOf(in, n)
	if err != nil {
		return nil, nil, err
	}
	given := slices.Concat(variablesOf(start), flags)
	p := n.NewProgram(start, syntax())
	p.Main = conffile.Arguments
	files, err := configFiles(n, p, given)
	if err != nil {
		return nil, nil, err
	}
	if files != nil {
		for _, l := range given.Where(func(l conffile.Line) bool { return l.Key != fileFlag && l.In != ofRuntime }) {
			warnings = append(warnings, fmt.Sprintf("%s (%s) has no effect, since etcd ignores flags and variables beside a "+
				"configuration file.", l.Place(), l.Key))
		}
		given = given.Where(func(l conffile.Line) bool { return l.In == ofRuntime })
		p.Mount(p.Main, conffile.Join(files...))
	}
	for _, f := range files {
		own, err := readYAML(f, p.Main)
		if err != nil {
			return nil, nil, err
		}
		given = append(given, own...)
	}
	for _, l := range given {
		p.Has(l)
	}
	if !slices.ContainsFunc(given, isSetting) {
		return nil, nil, in.NoSettings(in.Files...)
	}
	return p, warnings, deployed.AreForDifferentNodes(given.Named("name"))
}

// startOf returns how a node's server starts, with all loose files that are no YAML, and its flags.
func startOf(in *deployed.Input, n *deployed.Node) (start deployed.Start, flags conffile.Lines, err error) {
	if len(n.Starts) > 1 {
		return start, nil, fmt.Errorf("%s and %s both start etcd; pass each node's files as --config n1=FILE, --config n2=FILE and so on",
			n.Starts[0].At.Place(), n.Starts[1].At.Place())
	}
	start = append(n.Starts, n.Plain())[0]
	for _, f := range n.Loose() {
		switch {
		case isYAML(f):
		case strings.HasPrefix(firstLine(f), "-"):
			for l := range f.Lines("#;", true) {
				flags = append(flags, at(l, flagsIn(strings.Fields(strings.NewReplacer(`"`, "", "'", "").Replace(l.Text)))...)...)
			}
		case startsEtcd.MatchString(f.Text):
			start, err = n.Run(start, f)
		case deployed.HasVariables(f):
			start, err = start.WithVariables(f)
		default:
			err = in.NoSettings(f)
		}
		if err != nil {
			return start, nil, err
		}
	}
	args := start.Args
	for _, name := range slices.Sorted(maps.Keys(start.Env)) {
		if start.Program == "" && argumentVariable.MatchString(name) {
			args = append(args, strings.Fields(start.Env[name])...)
		}
	}
	var own conffile.Lines
	for _, l := range flagsIn(args) {
		own = append(own, at(start.Locate(strings.FieldsFunc(l.Text, func(r rune) bool { return r == '=' || r == ' ' })[0]), l)...)
	}
	return start, slices.Concat(own, flags), nil
}

// at gives settings the place of a line.
func at(place conffile.Line, lines ...conffile.Line) conffile.Lines {
	for i := range lines {
		lines[i].Path, lines[i].Node, lines[i].Number = place.Path, place.Node, place.Number
	}
	return lines
}

// ofRuntime is the Line.In of the variables that Go's runtime reads. They count beside a configuration file too.
const ofRuntime = "runtime"

func variablesOf(s deployed.Start) (all conffile.Lines) {
	for _, name := range slices.Sorted(maps.Keys(s.Env)) {
		l := conffile.Line{Key: name, Value: s.Env[name], Text: name + "=" + s.Env[name], In: ofRuntime}
		flag, isOfEtcd := strings.CutPrefix(name, variablePrefix)
		switch {
		case argumentVariable.MatchString(name), l.Value == "": // etcd ignores an empty variable
		case isOfEtcd:
			l.Key, l.In = strings.ReplaceAll(strings.ToLower(flag), "_", "-"), conffile.Environment
			all = append(all, at(s.Locate(name), l)...)
		case slices.Contains([]string{"GOMAXPROCS", "GOGC", "GOMEMLIMIT"}, name):
			all = append(all, at(s.Locate(name), l)...)
		}
	}
	return all
}

// flagsIn returns the flags among the words of a command. A flag's value may be the next word.
func flagsIn(words []string) (all conffile.Lines) {
	for i, word := range words {
		if !strings.HasPrefix(word, "-") || strings.Trim(word, "-") == "" {
			continue
		}
		name, value, hasValue := strings.Cut(strings.TrimLeft(word, "-"), "=")
		switch {
		case hasValue:
		case i+1 < len(words) && !strings.HasPrefix(words[i+1], "-"):
			value, word = words[i+1], word+" "+words[i+1]
		default:
			value = "true"
		}
		all = append(all, conffile.Line{Key: name, Value: value, Text: word, In: conffile.Arguments})
	}
	return all
}

// argumentsOf returns the words of some flags.
func argumentsOf(flags conffile.Lines) (words []string) {
	for _, l := range flags {
		if flag, value, isSplit := strings.Cut(l.Text, " "); isSplit && !strings.Contains(flag, "=") {
			words = append(words, flag, value)
		} else {
			words = append(words, l.Text)
		}
	}
	return words
}

// configFiles returns the configuration file of a program, followed by those that change it. It sets p.Main to its path.
func configFiles(n *deployed.Node, p *deployed.Program, given conffile.Lines) (files []conffile.File, _ error) {
	if l, isNamed := given.Last(fileFlag); isNamed {
		f, err := n.Refer(p.Start, l.Value, l, isYAML)
		if err != nil {
			return nil, err
		}
		files, p.Main = append(files, f), p.Abs(l.Value)
	}
	others := n.Loose()
	if files == nil && p.Program == "" {
		others = append(n.Embedded(), others...)
	}
	for _, f := range others {
		switch {
		case !isYAML(f):
		case files == nil && p.Program != "":
			return nil, fmt.Errorf("%s does not start etcd with --%s, so nothing reads %s; omit one of these files", p.At.Place(), fileFlag, f.Path)
		case files == nil:
			files, p.Main = append(files, f), usualFile
		default:
			files = append(files, f)
		}
	}
	return files, nil
}

func readYAML(f conffile.File, path string) (all conffile.Lines, _ error) {
	file := strictyaml.File(f.Path)
	root, err := file.Parse([]byte(f.Text), "etcd's settings")
	if err != nil {
		return nil, err
	}
	if root.Kind != yaml.MappingNode {
		return nil, file.Errorf(root, "expected etcd's settings, such as election-timeout: 1000")
	}
	for i := 0; i+1 < len(root.Content); i += 2 {
		key, value := root.Content[i], strictyaml.Resolve(root.Content[i+1])
		if strictyaml.Empty(value) { // etcd then keeps its default
			continue
		}
		text, err := file.Flow(value)
		if err != nil {
			return nil, err
		}
		l := conffile.Line{Key: key.Value, Value: value.Value, Text: key.Value + ": " + text, In: path, Row: key.Line, LastRow: key.Line}
		all = append(all, at(f.Origin(key.Line), l)...)
	}
	return all, nil
}

// asYAML returns a configuration file with the settings that count. A value can fill many rows, so unlike other files,
// a changed one is written anew.
func asYAML(lines conffile.Lines) string {
	var b strings.Builder
	for _, l := range lines {
		if last, _ := lines.Last(l.Key); last == l {
			fmt.Fprintln(&b, l.Text)
		}
	}
	return b.String()
}
