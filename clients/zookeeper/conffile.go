package zookeeper

import (
	"cmp"
	"fmt"
	"maps"
	slashed "path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
	"github.com/faultline-dev/faultline/options"
)

// This file reads zoo.cfg, the options of the JVM, and the variables from which images write both.

const (
	// cfgPath is where faultline's image and the official one look for zoo.cfg.
	cfgPath        = "/conf/zoo.cfg"
	propertyPrefix = "-Dzookeeper."
	heapKey        = "Xmx"
)

func kind() deployed.Kind {
	return deployed.Kind{
		Name: "ZooKeeper", Programs: regexp.MustCompile(`^(zkServer\.sh|zookeeper-server-start(\.sh)?|java)$`),
		Images: regexp.MustCompile(`^zookeeper$`), Usual: "zoo.cfg, and java.env if you have one",
		Alive: regexp.MustCompile(`tcpSocket|\bruok\b`),
	}
}

func syntax() deployed.Syntax {
	return deployed.Syntax{
		Format: func(key, value, in string) string {
			switch {
			case in != conffile.Arguments:
				return key + "=" + value
			case key == heapKey:
				return "-" + key + value
			case plainProperty.MatchString("-D" + key):
				return "-D" + key + "=" + value
			}
			return propertyPrefix + key + "=" + value
		},
		Option: func(_ *deployed.Program, o options.Values) (all conffile.Lines) {
			for _, text := range tunings().Apply(o) {
				all = append(all, parsed(conffile.Line{Text: text}))
			}
			return all
		},
	}
}

var (
	// property matches a line of zoo.cfg. As in all property files of Java, a colon or a space may stand for the equals sign.
	property = regexp.MustCompile(`^([^\s=:]*)\s*[=:]?\s*(.*)$`)
	escape   = regexp.MustCompile(`\\(u[[:xdigit:]]{4}|.)`)
	plainKey = regexp.MustCompile(`^[\w.-]+$`)
	// plainProperty matches the properties of the JVM that ZooKeeper reads without its prefix.
	plainProperty = regexp.MustCompile(`^-D(jute|znode|fsync|readonlymode|electionPort|sun\.net\.inetaddr)\b`)
	// keyOfFile matches the keys that ZooKeeper reads only in zoo.cfg.
	keyOfFile = regexp.MustCompile(`^(tickTime|(init|sync)Limit|data(Log)?Dir|clientPort\w*|server\.\d+|(min|max)SessionTimeout|maxClientCnxns|` +
		`autopurge\..*|(standalone|reconfig)Enabled|dynamicConfigFile|peerType)$`)
	// settingKey matches the keys of this server, and not those of other programs.
	settingKey = regexp.MustCompile(`^(\w*[a-z][A-Z]\w*|(server|group|weight|autopurge|admin|4lw|ssl|quorum|snapshot|jute|digest)\..*)$`)
	onlyAnID   = regexp.MustCompile(`^\s*\d+\s*$`)
)

func isSetting(l conffile.Line) bool { return settingKey.MatchString(l.Key) }

// parsed returns a line with its key and its value.
func parsed(l conffile.Line) conffile.Line {
	parts := property.FindStringSubmatch(l.Text)
	l.Key, l.Value = parts[1], escape.ReplaceAllStringFunc(parts[2], unescaped)
	return l
}

// unescaped returns what Java makes of an escape. So C:\tools begins with a tab after its colon.
func unescaped(text string) string {
	if plain, err := strconv.Unquote(`"` + text + `"`); err == nil && strings.ContainsAny(text[1:2], "tnrfu") {
		return plain
	}
	return text[1:]
}

// A server is the program of one node.
type server struct {
	*deployed.Program

	// id is the content of its file myid, and idAt the place of that number. idAt has no path if the files do not tell.
	id   string
	idAt conffile.Line
}

func readServer(in *deployed.Input, number int) (s server, _ error) {
	n, err := in.Node(number)
	if err != nil {
		return s, err
	}
	start := append(n.Starts, n.Plain())[0]
	start, others, err := withVariables(start, n)
	if err != nil {
		return s, err
	}
	s.Program = n.NewProgram(start, syntax())
	s.Main = cfgPath
	s.readJVM()
	cfg, err := mainFileOf(in, n, start, others)
	if err == nil {
		err = s.readFile(cfgPath, cfg)
	}
	if l, isNamed := s.Settings.Last("dynamicConfigFile"); isNamed && err == nil {
		var dynamic conffile.File
		if dynamic, err = n.Refer(start, l.Value, l, isDynamic); err == nil {
			err = s.readFile(start.Abs(l.Value), dynamic)
		}
	}
	s.id, s.idAt = idOf(s.Program, n.Loose())
	return s, cmp.Or(err, deployed.AreForDifferentNodes(s.Settings.Named("clientPort", "clientPortAddress", "dataDir")))
}

// withVariables adds the variables in a node's files to its Start. It returns the remaining files, except myid.
func withVariables(start deployed.Start, n *deployed.Node) (_ deployed.Start, others []conffile.File, err error) {
	files := n.Loose()
	for _, name := range slices.Sorted(maps.Keys(start.Files)) {
		if base := slashed.Base(name); base == "java.env" || base == "zookeeper-env.sh" {
			files = slices.Insert(files, 0, start.Files[name])
		}
	}
	if len(n.Starts) == 0 {
		files = append(slices.DeleteFunc(n.Embedded(), func(f conffile.File) bool { return f.Name != "java.env" }), files...)
	}
	for _, f := range files {
		switch {
		case onlyAnID.MatchString(f.Text):
		case deployed.IsScript(f):
			start, err = start.Source(f)
		case deployed.HasVariables(f):
			start, err = start.WithVariables(f)
		default:
			others = append(others, f)
		}
		if err != nil {
			return start, nil, err
		}
	}
	return start, others, nil
}

// readJVM takes the properties and the size of the heap from the variables that zkServer.sh passes to Java.
func (s server) readJVM() {
	var words []string
	if heap := s.Env["ZK_SERVER_HEAP"]; heap != "" {
		words = append(words, "-"+heapKey+heap+"m")
	}
	for _, name := range []string{"JAVA_TOOL_OPTIONS", "JAVA_OPTS", "KAFKA_HEAP_OPTS", "KAFKA_OPTS", "SERVER_JVMFLAGS", "JVMFLAGS"} {
		words = append(words, strings.Fields(s.Env[name])...)
	}
	for _, word := range slices.Concat(words, s.Args) {
		flag, value, _ := strings.Cut(word, "=")
		l := s.Locate(flag)
		l.Key, l.Value, l.Text, l.In = strings.TrimPrefix(strings.TrimPrefix(flag, propertyPrefix), "-D"), value, word, conffile.Arguments
		if size, isHeap := strings.CutPrefix(word, "-"+heapKey); isHeap {
			l.Key, l.Value = heapKey, size
		}
		isRead := strings.HasPrefix(word, propertyPrefix) && !keyOfFile.MatchString(l.Key) || plainProperty.MatchString(word)
		if isRead || l.Key == heapKey {
			s.Has(l)
		}
	}
}

func isDynamic(f conffile.File) bool {
	isOther := deployed.HasKey(`tickTime|dataDir|dynamicConfigFile`)
	for l := range f.Lines("#!", true) {
		if isOther(parsed(l)) {
			return false
		}
	}
	return strings.Contains(f.Text, "server.")
}

func hasSettings(f conffile.File) bool {
	for l := range f.Lines("#!", true) {
		if isSetting(parsed(l)) && !strings.HasPrefix(l.Text, "log4j") {
			return true
		}
	}
	return false
}

// mainFileOf returns the zoo.cfg of a node: the file that its command names or its manifest mounts, followed by the others.
func mainFileOf(in *deployed.Input, n *deployed.Node, start deployed.Start, others []conffile.File) (conffile.File, error) {
	var files []conffile.File
	mounted := slices.Collect(maps.Values(start.Files))
	if start.Program == "" {
		mounted = append(mounted, n.Embedded()...)
	}
	if i := slices.IndexFunc(start.Args, func(arg string) bool { return slashed.Ext(arg) == ".cfg" || slashed.Ext(arg) == ".properties" }); i >= 0 {
		f, err := n.Refer(start, start.Args[i], start.At, hasSettings)
		if err != nil {
			return f, err
		}
		files = append(files, f)
	} else if i := slices.IndexFunc(mounted, func(f conffile.File) bool { return f.Name == "zoo.cfg" }); i >= 0 {
		files = append(files, mounted[i])
	}
	refersToDynamic := func(f conffile.File) bool { return strings.Contains(f.Text, "\ndynamicConfigFile") }
	for _, f := range others {
		switch {
		case len(files) > 0 && f.Path == files[0].Path && f.Name == files[0].Name:
		case isDynamic(f) && slices.ContainsFunc(slices.Concat(files, others), refersToDynamic):
		case !hasSettings(f):
			return f, in.NoSettings(f)
		default:
			files = append(files, f)
		}
	}
	if files == nil {
		return fromVariables(in, start)
	}
	return conffile.Join(files...), nil
}

func (s server) readFile(path string, f conffile.File) error {
	s.Mount(path, f)
	for l := range f.Lines("#!", true) {
		if l = parsed(l); !plainKey.MatchString(l.Key) {
			return fmt.Errorf("%s: expected a line of zoo.cfg, such as tickTime=2000", l.Place())
		}
		l.In = path
		s.Has(l)
	}
	return nil
}

// imageVariables has the keys that the official image writes into zoo.cfg, with their variables and their defaults there.
func imageVariables() [][3]string {
	return [][3]string{
		{"dataDir", "ZOO_DATA_DIR", "/data"},
		{"dataLogDir", "ZOO_DATA_LOG_DIR", "/datalog"},
		{"tickTime", "ZOO_TICK_TIME", "2000"},
		{"initLimit", "ZOO_INIT_LIMIT", "5"},
		{"syncLimit", "ZOO_SYNC_LIMIT", "2"},
		{"autopurge.snapRetainCount", "ZOO_AUTOPURGE_SNAPRETAINCOUNT", "3"},
		{"autopurge.purgeInterval", "ZOO_AUTOPURGE_PURGEINTERVAL", "0"},
		{"maxClientCnxns", "ZOO_MAX_CLIENT_CNXNS", "60"},
		{"standaloneEnabled", "ZOO_STANDALONE_ENABLED", "true"},
		{"admin.enableServer", "ZOO_ADMINSERVER_ENABLED", "true"},
		{"4lw.commands.whitelist", "ZOO_4LW_COMMANDS_WHITELIST", ""},
	}
}

// fromVariables returns the zoo.cfg that the official image writes if it finds none.
func fromVariables(in *deployed.Input, start deployed.Start) (f conffile.File, _ error) {
	isSet := func(v [3]string) bool { return start.Env[v[1]] != "" }
	if start.Env["ZOO_SERVERS"]+start.Env["ZOO_CFG_EXTRA"] == "" && !slices.ContainsFunc(imageVariables(), isSet) {
		return f, in.NoSettings(in.Files...)
	}
	for _, v := range imageVariables() {
		if value := cmp.Or(start.Env[v[1]], v[2]); value != "" {
			f = f.WithLine(v[0]+"="+value, start.Locate(v[1]))
		}
	}
	for i, entry := range strings.FieldsFunc(start.Env["ZOO_SERVERS"], func(r rune) bool { return r == ' ' || r == ',' || r == '\n' }) {
		if !strings.HasPrefix(entry, "server.") { // Bitnami's form is HOST:PORT:PORT, and then ::ID
			address, id, _ := strings.Cut(entry, "::")
			entry = fmt.Sprintf("server.%s=%s", cmp.Or(id, strconv.Itoa(i+1)), address)
		}
		f = f.WithLine(entry, start.Locate("ZOO_SERVERS"))
	}
	for entry := range strings.FieldsSeq(start.Env["ZOO_CFG_EXTRA"]) {
		f = f.WithLine(entry, start.Locate("ZOO_CFG_EXTRA"))
	}
	return f, nil
}

// idOf finds a server's number in a file myid, which may be given or written by a script, or in a variable.
func idOf(p *deployed.Program, loose []conffile.File) (id string, at conffile.Line) {
	for _, name := range []string{"ZOO_MY_ID", "ZOO_SERVER_ID"} {
		if p.Env[name] != "" {
			id, at = p.Env[name], p.Locate(name)
		}
	}
	for _, f := range append(loose, p.Files[slashed.Join(p.Abs(p.Settings.Value("dataDir")), "myid")]) {
		if onlyAnID.MatchString(f.Text) {
			id, at = strings.TrimSpace(f.Text), f.Origin(1)
		}
	}
	return id, at
}
