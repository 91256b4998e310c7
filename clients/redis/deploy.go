package redis

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

// ownUser is the account of faultline's clients at servers that need a login. It may use all commands, whatever the
// operator's users may do.
const ownUser, ownPassword = "faultline", "faultline-login"

const (
	// essential matches the keys whose removal does damage. fixed matches those that say what the deployment is, or whose
	// removal would be bad advice even if it ended an outage.
	essential = `appendonly|appendfsync|save|min-replicas-.*|maxmemory|cluster-node-timeout|masterauth|masteruser|` +
		`sentinel (auth-.*|sentinel-.*|down-after-milliseconds|failover-timeout)`
	fixed = `appendonly|appendfsync|save|cluster-enabled|requirepass|user|aclfile|include|dir|port|bind|protected-mode|replicaof|` +
		`sentinel (monitor|myid|.*-epoch|known-.*|resolve-hostnames)`
)

// A deployment is Redis with an operator's files.
type deployment struct {
	mode  string
	nodes []node
	homes []*cluster.Home
	// folders has the data folder of each program.
	folders map[*deployed.Program]deployed.Folder
	// first is the index of the node with the primary, and name is what the sentinels call it.
	first int
	name  string
	// shards has the hosts in a Cluster's nodes.conf, the primaries first. primaries is their number.
	shards    []string
	primaries int
	// hasOwner is set once a sentinel has kept the state in a shared file.
	hasOwner        bool
	notes, warnings []string
}

// deploy implements clients.System.Config.Deploy.
func deploy(r conffile.Request) (clients.System, error) {
	d := &deployment{}
	r.Files = slices.DeleteFunc(slices.Clone(r.Files), d.readShards)
	in, err := deployed.Read(r, kind())
	if err != nil {
		return clients.System{}, err
	}
	system, err := d.read(in)
	return system, in.Explain(err)
}

func (d *deployment) read(in *deployed.Input) (clients.System, error) {
	d.folders = map[*deployed.Program]deployed.Folder{}
	if err := d.readUpTo(in, max(1, in.LastNode(), in.Pods())); err != nil {
		return clients.System{}, err
	}
	if d.servers() == nil {
		return clients.System{}, in.NoSettings(in.Files...)
	}
	d.chooseMode(in.Nodes)
	remembered := d.rememberedLayout()
	count, err := d.count(in, remembered)
	if err == nil {
		err = d.readUpTo(in, count)
	}
	if err != nil {
		return clients.System{}, err
	}
	const fewestPrimaries = 3 // redis-cli creates no smaller Cluster
	d.primaries = cmp.Or(d.primaries, min(max(count/2, fewestPrimaries), count))
	d.arrange(remembered, in.Pods() > 0)
	d.place(remembered)
	for _, n := range d.nodes {
		d.adapt(n)
	}
	if d.homes, err = d.machines().Homes(d.areOne()); err != nil {
		return clients.System{}, err
	}
	programs := slices.Concat(d.servers(), d.watchers())
	for _, p := range programs {
		d.admit(p, slices.ContainsFunc(programs, needsLogin))
		d.folders[p] = p.FolderOf("dir", setting(p.Settings, "dir"))
		d.notePod(p)
	}
	about := usualDeployment()
	about.Account = in.Account(programs, essential, fixed)
	about.Nodes, about.Warnings = d.machines().Describe(), d.warnings
	for _, note := range d.notes {
		about.Note(note)
	}
	return d.system(about), nil
}

// shardLine matches a line of nodes.conf up to its flags.
var shardLine = regexp.MustCompile(`(?m)^[0-9a-f]{40} (\S*):\d+@\S* (\S+)`)

// readShards reports whether a file is the nodes.conf of a Cluster. It says only which nodes there are, since each writes its own.
func (d *deployment) readShards(f conffile.File) bool {
	lines := shardLine.FindAllStringSubmatch(f.Text, -1)
	if lines == nil || d.shards != nil {
		return lines != nil
	}
	for _, line := range lines {
		at := len(d.shards)
		if strings.Contains(line[2], "master") {
			at, d.primaries = d.primaries, d.primaries+1
		}
		d.shards = slices.Insert(d.shards, at, line[1])
	}
	return true
}

// readUpTo reads the programs of further nodes.
func (d *deployment) readUpTo(in *deployed.Input, count int) error {
	for len(d.nodes) < count {
		n := node{Machine: &deployed.Machine{Number: len(d.nodes) + 1}}
		var err error
		if n.server, n.watcher, err = readNode(in, n.Number); err != nil {
			return err
		}
		if n.server == nil && n.watcher == nil {
			return fmt.Errorf("no file describes %s; add one with --config %[1]s=FILE", deployed.NodeName(n.Number))
		}
		for _, p := range n.programs() {
			fitToContainer(p)
			n.Pod = cmp.Or(n.Pod, p.Pod)
		}
		if n.watcher != nil {
			if err := d.watchOne(n.watcher); err != nil {
				return err
			}
		}
		d.nodes = append(d.nodes, n)
	}
	return nil
}

// fitToContainer changes what no container can do.
func fitToContainer(p *deployed.Program) {
	if port := setting(p.Settings, "tls-port"); port != "" && setting(p.Settings, "port") == "0" || isOn(p.Settings, "tls-replication") {
		p.Set(conffile.TLS, "port", cmp.Or(port, strconv.Itoa(portOf(p))))
	}
	replaceBusTLS(p)
	p.RemoveKeys(conffile.TLS, `tls-.*|cluster-announce-tls-port`)
	p.RemoveKeys(conffile.Extensions, `loadmodule|sentinel .*-script`)
	p.RemoveKeys(conffile.Container, `.*[-_]cpulist|locale-collate|unixsocketgroup`)
	noteDaemon(p)
	for _, quiet := range [][3]string{{"daemonize", "no"}, {"supervised", "no"}, {"logfile", `""`}, {"loglevel", "notice"}, {"log-format", "legacy"}} {
		if own, isSet := p.Settings.Last(quiet[0]); isSet && word(own, 0) != conffile.Unquote(quiet[1]) {
			p.Update(conffile.Logs, own, quiet[1])
		}
	}
	optional := func(host string) string {
		if strings.Contains(host, ":") {
			return "-" + host
		}
		return host
	}
	if l, isSet := p.Settings.Last("bind"); isSet {
		p.Update(conffile.Container, l, strings.ReplaceAll(withHosts(l, optional), "--", "-"))
	}
}

// watchOne leaves a sentinel only the first primary that it watches.
func (d *deployment) watchOne(p *deployed.Program) error {
	monitors := p.Settings.Named(monitor)
	if len(monitors) == 0 {
		return fmt.Errorf("%s: a sentinel needs a line such as \"sentinel monitor mymaster 10.0.0.1 6379 2\"", append(p.Settings, p.At)[0].Place())
	}
	if len(wordsOf(monitors[0].Value)) != 4 || !primaryNames.MatchString(word(monitors[0], 0)) {
		return fmt.Errorf("%s: expected \"sentinel monitor NAME HOST PORT QUORUM\"", monitors[0].Place())
	}
	d.name = cmp.Or(d.name, word(monitors[0], 0))
	p.Remove(conffile.Services, func(l conffile.Line) bool {
		isWatched := slices.ContainsFunc(monitors[1:], func(other conffile.Line) bool { return word(other, 0) == word(l, 0) })
		return isForSentinel(l) && isWatched && word(l, 0) != word(monitors[0], 0)
	})
	if p.Program == "" && p.Pod != nil && !deployed.IsAddress(word(monitors[0], 1)) { // the script of such a chart sets it
		p.Default(conffile.Repaired, "sentinel resolve-hostnames", "yes")
	}
	return nil
}

// chooseMode sets the value of the option "mode" that the files describe. A primary's file may not name its replicas.
func (d *deployment) chooseMode(nodes int) {
	servers := d.servers()
	switch {
	case d.watchers() != nil:
		d.mode = sentinel
	case isOn(servers[0].Settings, "cluster-enabled"):
		d.mode = clustered
	case deployed.Gather(servers, replicaOf) != nil, numberOf(servers[0].Settings, minReplicas, 0) > 0, len(d.nodes) > 1, nodes > 1:
		d.mode = replicated
	default:
		d.mode = single
	}
}

func needsLogin(p *deployed.Program) bool {
	return len(p.Settings.Named("requirepass", "user", aclFile)) > 0
}

// admit lets faultline's clients, and the other nodes, use a program.
func (d *deployment) admit(p *deployed.Program, withLogin bool) {
	if withLogin {
		in := p.Main
		if name := setting(p.Settings, aclFile); name != "" {
			in = inFolder(p, name)
		}
		p.SetIn(conffile.Access, in, "user", fmt.Sprintf("%s on >%s ~* &* +@all", ownUser, ownPassword))
	}
	if len(d.nodes) > 1 && !needsLogin(p) && !isSentinel(p) && !d.areOne() && p.UnitType == "" {
		p.Default(kindOfUnprotecting(p), "protected-mode", "no")
	}
}

func (d *deployment) system(about conffile.Deployment) clients.System {
	d.describe(&about)
	s := deployed.System(System(), about, "debug-command")
	deployed.SetDefault(s, "mode", d.mode).Values = []string{d.mode}
	if d.mode == sentinel {
		deployed.SetDefault(s, "primary", d.name).Values = []string{d.name}
		deployed.SetDefault(s, "follow", followEvery.String())
		deployed.SetDefault(s, "trust-after", trustAfter.String())
	}
	s.Pod, s.Ready, s.Leader.Failover, s.Config.Settings, s.Config.Check = d.pod, readyToReplicate, d.failover, d.settings, d.check
	s.State.Status, s.Config.Amend = statusWithDenials, rolloutOf(d.servers()[0]).amend
	s.Startup.Init = func(ctx context.Context, c cluster.Cluster, o options.Values) error {
		return formCluster(ctx, c, o, d.primaries)
	}
	if d.mode == clustered {
		s.Admin.Readmit = readmit
	}
	s.Startup.Login = func(o options.Values) clients.Access {
		if d.asksForLogin(o) {
			return clients.Access{User: ownUser, Password: ownPassword}
		}
		return clients.Access{}
	}
	s.Admin.Tasks = append(s.Admin.Tasks, fillTask())
	return s
}

func (d *deployment) asksForLogin(o options.Values) bool {
	return slices.ContainsFunc(d.servers(), func(p *deployed.Program) bool { return needsLogin(p.With(o)) })
}

func (d *deployment) describe(about *conffile.Deployment) {
	if d.areOne() {
		about.Note(deployed.OnOneMachine)
	}
	for i, n := range d.nodes {
		if len(d.servers()) < len(d.nodes) {
			d.homes[i].Role, d.homes[i].Backend = "server", n.server == nil
		}
		if n.server == nil {
			d.homes[i].Role, about.Backends = sentinel, append(about.Backends, deployed.NodeName(n.Number))
		}
		d.homes[i].IsPrimary = i == d.first
	}
	switch d.mode {
	case replicated, sentinel:
		about.EmptyDisk.Fault = "erase"
	case clustered:
		about.EmptyDisk = conffile.Cue{Fault: "erase", Repair: "adds it to the Cluster again as a replica"}
		about.MayShard = true
		for i := range d.primaries {
			about.Primaries = append(about.Primaries, deployed.NodeName(i+1))
		}
	}
	first := d.nodes[d.first].server.Settings
	if limit := setting(first, "maxmemory"); limit == "" || strings.HasPrefix(limit, "0") {
		about.Full = conffile.Cue{Impossible: "the files set no maxmemory, so the kernel would kill the server"}
	}
	if !isOn(first, appendOnly) {
		about.Rewrite = conffile.Cue{}
	}
	about.Steps = rolloutOf(d.servers()[0]).steps
	deployed.NoteVolatile(about, d.servers())
	d.noteFlaws(about)
}

// check is like that of the built-in system, but the option config may have lines for the sentinels.
func (d *deployment) check(o options.Values) error {
	if d.mode == sentinel {
		o = withLines(o, slices.DeleteFunc(linesOfOption(o), isForSentinel))
	}
	return check(o)
}

func (d *deployment) pod(l cluster.Launch) (cluster.Pod, error) {
	i := deployed.Index(l.Node)
	pod := cluster.Pod{Home: d.homes[i]}
	for _, own := range d.nodes[i].programs() {
		p, name := own.With(l.Options), "db"
		if d.asksForLogin(l.Options) {
			d.admit(p, true)
		}
		args := []string{p.Main}
		for _, flag := range slices.DeleteFunc(p.In(conffile.Arguments), isOwnBusFlag) {
			args = append(args, wordsOf("--"+flag.Text)...)
		}
		if isSentinel(p) {
			name, args = sentinel, append(args, "--sentinel")
		}
		var empty []string
		for _, file := range p.Settings.Named("pidfile", "unixsocket", "cluster-config-file") {
			empty = append(empty, path.Dir(inFolder(p, word(file, 0))))
		}
		c := p.Container(name, []deployed.Folder{d.folders[own]}, empty...)
		c.Image, c.Entrypoint, c.Args = image().Ref(l.Version), entrypointOf(p), args
		pod.Containers = append(pod.Containers, c)
	}
	return pod, nil
}

// settings asks a server. If CONFIG has another name, it reads the rest in the files on which the server has started.
func (d *deployment) settings(ctx context.Context, t clients.Target) (options.Values, error) {
	found, err := serverSettings(ctx, t)
	if err == nil || found == nil {
		return found, err
	}
	config := map[string]string{
		appendOnly: "no", "appendfsync": "everysec", minReplicas: "0", maxLag: "10", "maxmemory": "0", timeoutOfNodes: strconv.Itoa(usualNodeTimeout),
	}
	for _, l := range d.nodes[deployed.Index(t.Node.Name)].server.With(t.Options).Settings {
		config[l.Key] = strings.ToLower(word(l, 0))
	}
	for name, value := range settingsIn(config) {
		if _, isKnown := found[name]; !isKnown {
			found[name] = value
		}
	}
	return found, nil
}

// The server's defaults, in milliseconds.
const usualDownAfter, usualNodeTimeout = 30_000, 15_000

const downAfter = "sentinel down-after-milliseconds"

// longest returns the highest value of a timer.
func longest(programs []*deployed.Program, o options.Values, key string, usual int) (d time.Duration) {
	for _, p := range programs {
		d = max(d, time.Duration(numberOf(p.With(o).Settings, key, usual))*time.Millisecond)
	}
	return d
}

func (d *deployment) failover(o options.Values) time.Duration {
	if d.mode == clustered { // a node sends the first unanswered ping after at most half of the timeout
		return longest(d.servers(), o, timeoutOfNodes, usualNodeTimeout)*3/2 + election
	}
	silence := longest(d.watchers(), o, downAfter, usualDownAfter)
	return failover(options.Values{"mode": d.mode, "down-after": silence.String(), "sentinel-timers": "default"})
}

// withLines returns options whose config has these lines.
func withLines(o options.Values, lines conffile.Lines) options.Values {
	texts := lines.Texts()
	for i := range texts {
		texts[i] = strings.ReplaceAll(texts[i], ";", `\;`)
	}
	changed := maps.Clone(o)
	changed[options.Config] = strings.Join(texts, ";")
	return changed
}

// usualDeployment returns what files and Compose services have in common.
func usualDeployment() conffile.Deployment {
	// A pause of 60 ms after each key makes a rewrite last for seconds, so that a power cut hardly falls between two.
	const rewriteAlways = "auto-aof-rewrite-min-size 1kb;auto-aof-rewrite-percentage 1;rdb-key-save-delay 60000"
	return conffile.Deployment{
		Options:   map[string]string{"lock:ttl": "8s", "hold": "2s", "contention": "2"},
		Full:      conffile.Cue{Fault: "admin:" + deployed.FillTask, Lines: lowLimit, Repair: "frees memory or raises maxmemory"},
		SplitVote: "Sentinel then waits for twice its failover-timeout, and a Cluster for four times its node timeout",
		Rewrite:   conffile.Cue{Fault: "disk:lose-unsynced", Lines: rewriteAlways},
		Key:       keyOf,
		Flaws:     signs(),
		Steps:     rollout{config: "CONFIG"}.steps,
		Prices:    prices(),
		Backup:    backup, RestorePage: restorePage,
	}
}
