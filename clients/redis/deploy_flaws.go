package redis

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
)

// This file has what can be wrong in an operator's files. See the pages of Redis on Sentinel, Cluster, replication and ACLs.

// stopsFailover lists the damage of a flaw that keeps the nodes from working together.
func stopsFailover() []conffile.Damage {
	return []conffile.Damage{conffile.NoStart, conffile.NoFailover, conffile.LostRedundancy, conffile.LongOutage}
}

// signs returns the flaws that the logs or the answers of the servers show.
func signs() []conffile.Flaw {
	return []conffile.Flaw{
		{
			Name: "acl", Harms: stopsFailover(), Sign: `ACL LOG: the (\w+) has denied the (\w+) (\S+) to the user (\S+)`,
			Text:   "A $1 has denied the $2 $3 to the user $4, as its ACL LOG tells. Replicas and sentinels need that.",
			Remedy: "The user needs that permission on each node." + joinErases(),
		},
		{
			Name: "unknown-command-in-log", Harms: conffile.Damages(), Sign: `Unknown command '(\w+)' reading the append only file`,
			Text: "Redis itself writes $1 into its append-only file, and cannot load that file since the command is renamed.",
		},
		{
			Name: "truncated-log", Harms: stopsFailover(), Sign: `Unexpected end of file reading the append only file`, Fix: "aof-load-truncated yes",
			Text: "A crash has cut off the last command of the append-only file. With aof-load-truncated no, the server then refuses to start.",
		},
		{
			Name: "unresolved-name", Harms: []conffile.Damage{conffile.NoStart}, Sign: `Can't resolve (?:master )?instance hostname`,
			Fix:  "sentinel resolve-hostnames yes",
			Text: "A sentinel exits since it cannot resolve the name of the primary. It takes host names only with “sentinel resolve-hostnames yes”.",
		},
		{
			Name: "output-buffer", Harms: stopsFailover(), Sign: `flags=S .* output buffer limits`,
			Fix:  "client-output-buffer-limit replica 256mb 64mb 60",
			Text: "The primary disconnects its replicas, since their buffers exceed client-output-buffer-limit.",
		},
	}
}

// joinErases returns the end of a remedy after which servers replicate that have been apart.
func joinErases() string {
	return " A server loses its own data as soon as it follows a primary, even an empty one." + conffile.NoSteps(replicationPage)
}

// flaws collects those of the files.
type flaws []conffile.Flaw

// add adds a flaw that can stop a fail-over, if it has lines. The first verb of the text is for them.
func (all *flaws) add(name string, lines conffile.Lines, text string, args ...any) *conffile.Flaw {
	if len(lines) == 0 {
		return &conffile.Flaw{}
	}
	*all = append(*all, conffile.Flaw{Name: name, Harms: stopsFailover(), Text: fmt.Sprintf(text, append([]any{lines.Places()}, args...)...)})
	return &(*all)[len(*all)-1]
}

func (d *deployment) noteFlaws(about *conffile.Deployment) {
	var all flaws
	if len(d.nodes) > 1 {
		d.flawsOfAddresses(&all)
		d.flawsOfReplicas(&all)
		d.flawsOfLogins(&all)
	}
	if d.mode == sentinel {
		d.flawsOfSentinels(&all)
		d.flawsOfQuorum(&all)
	}
	if d.mode == clustered {
		d.flawsOfCluster(&all)
	}
	for i, sign := range about.Flaws {
		if sign.Name == "unknown-command-in-log" {
			about.Flaws[i].Omit = d.renamed(`SELECT|MULTI|EXEC|DEL|UNLINK|SET|PEXPIREAT|SADD`)
			about.Flaws[i].Text += " You have " + about.Flaws[i].Omit.Places() + "."
		}
	}
	about.Flaws = append(about.Flaws, all...)
}

// renamed returns the lines of the servers that rename some commands.
func (d *deployment) renamed(commands string) (all conffile.Lines) {
	isListed := deployed.HasKey("(?i)" + commands)
	for _, p := range d.servers() {
		all = append(all, p.Settings.Named("rename-command").Where(func(l conffile.Line) bool { return isListed(conffile.Line{Key: word(l, 0)}) })...)
	}
	return all
}

func (d *deployment) flawsOfAddresses(all *flaws) {
	if d.areOne() {
		return
	}
	programs := slices.Concat(d.servers(), d.watchers())
	isLocal := func(l conffile.Line) bool {
		return !slices.ContainsFunc(hostsIn(l), func(host string) bool { return !deployed.IsLoopback(host) })
	}
	all.add("bind-loopback", deployed.Gather(programs, "bind").Where(isLocal),
		"With %s, no other machine can reach this program. Sentinels that cannot reach each other never fail over.",
	).Remedy = "Each program needs the address of its machine in that line, and a password." + joinErases()
	var protected conffile.Lines
	for _, p := range programs {
		hasPassword := len(p.Settings.Named("requirepass", aclFile)) > 0 || slices.ContainsFunc(p.Settings.Named("user"), func(l conffile.Line) bool {
			return word(l, 0) == "default" && !strings.Contains(l.Value, "nopass")
		})
		if isOn(p.Settings, "protected-mode") && !hasPassword {
			protected = append(protected, lineOf(p, "protected-mode"))
		}
	}
	all.add("protected-mode", protected, "With %s and no password, Redis refuses all connections from other machines.").Remedy = "Each server needs requirepass and masterauth, and the sentinels need the same password." + joinErases()
	var misleading conffile.Lines
	for _, n := range d.nodes {
		for _, l := range deployed.Gather(n.programs(), "replica-announce-ip", "cluster-announce-ip", "sentinel announce-ip") {
			if d.machines().Owner(word(l, 0)) != n.Machine {
				misleading = append(misleading, l)
			}
		}
		for _, p := range n.programs() {
			isOtherPort := func(l conffile.Line) bool { return word(l, 0) != "0" && word(l, 0) != strconv.Itoa(portOf(p)) }
			misleading = append(misleading, p.Settings.Named("replica-announce-port", "cluster-announce-port", "sentinel announce-port").Where(isOtherPort)...)
		}
	}
	all.add("announce", misleading, "With %s, a node tells the others an address at which they do not find it.").Omit = misleading
	isOwnMachine := func(l conffile.Line) bool { return deployed.IsLoopback(word(l, 1)) }
	monitors := deployed.Gather(d.watchers(), monitor)
	all.add("monitor-loopback", monitors.Where(isOwnMachine),
		"With %s, each sentinel watches the server of its own machine, and sends clients to theirs.",
	).Remedy = "If all servers share one machine, pass the file of each. Otherwise the primary needs an address that all machines can reach." + joinErases()
	for _, host := range d.targets() {
		*all = append(*all, d.machines().Unreachable(d.nodes[d.first].Machine, []string{host},
			slices.Concat(monitors, deployed.Gather(d.servers(), replicaOf)).Where(func(l conffile.Line) bool { return strings.Contains(l.Value, host) }))...)
	}
}

func (d *deployment) flawsOfReplicas(all *flaws) {
	servers := d.servers()
	replicas := len(servers) - 1
	if d.mode == clustered {
		replicas = (len(servers) - d.primaries) / d.primaries
	}
	needed := deployed.Gather(servers, minReplicas).Where(func(l conffile.Line) bool {
		return numberOf(conffile.Lines{l}, minReplicas, 0) >= max(1, replicas)
	})
	tooMany := all.add(minReplicas, needed, "With %s, a primary needs that many replicas for a write. You have %d, so one node that is away stops all writes.", replicas)
	if tooMany.Omit = needed; replicas > 1 {
		tooMany.Fix, tooMany.Omit = fmt.Sprint(minReplicas, " ", replicas-1), nil
	}
	all.add("renamed-replication", d.renamed(`P?SYNC|REPLCONF|PING`), "Replicas need the command that %s renames.").Omit = d.renamed(`P?SYNC|REPLCONF|PING`)
	impatient := deployed.Gather(servers, "repl-timeout").Where(func(l conffile.Line) bool {
		return numberOf(conffile.Lines{l}, l.Key, 0) <= numberOf(servers[0].Settings, "repl-ping-replica-period", 10)
	})
	all.add("repl-timeout", impatient, "With %s, a replica gives up its primary before the next ping is due.").Omit = impatient
	if d.mode == clustered {
		return
	}
	for _, n := range d.nodes {
		l, replicates := n.serverLine(replicaOf)
		switch {
		case n.server == nil:
		case !replicates && n.Number != d.first+1:
			*all = append(*all, conffile.Flaw{
				Name: "no-replicaof", Harms: stopsFailover(), Text: n.server.Node() + " has no replicaof, so it is a second primary.",
				Remedy: "All servers but one need that line." + joinErases(),
			})
		case replicates && (d.machines().Owner(word(l, 0)) == n.Machine || deployed.IsLoopback(word(l, 0))) && !d.areOne():
			all.add("own-replica", conffile.Lines{l}, "With %s, %s is a replica of itself.", n.server.Node())
		case replicates && d.mode == sentinel && l.In != n.server.Main:
			all.add("fixed-replicaof", conffile.Lines{l}, "Sentinel changes roles by rewriting the server's main file, but %s stands elsewhere. "+
				"After a restart, a promoted server is a replica again.").Harms = []conffile.Damage{conffile.LostData, conffile.LostRedundancy}
			return
		}
	}
}

// passwordOf returns the line with the password of a program's default user.
func passwordOf(p *deployed.Program) (conffile.Line, bool) {
	l, isSet := p.Settings.Last("requirepass")
	return l, isSet && word(l, 0) != ""
}

// shownValue returns the stand-in of a password.
func shownValue(l conffile.Line) string { return parsed(conffile.Line{Text: l.Shown}).Value }

func (d *deployment) flawsOfLogins(all *flaws) {
	required, isRequired := passwordOf(d.nodes[d.first].server)
	if passwords := deployed.Gather(d.servers(), "requirepass"); len(passwords) > 0 {
		isOther := func(l conffile.Line) bool { return word(l, 0) != word(required, 0) }
		if slices.ContainsFunc(passwords, isOther) || len(passwords) < len(d.servers()) {
			all.add("different-passwords", passwords, "The servers do not all have the same password: %s. Replicas and sentinels use one for all.")
		}
	}
	if !isRequired {
		return
	}
	for _, p := range d.servers() {
		if setting(p.Settings, "masteruser") == "" && setting(p.Settings, "masterauth") != word(required, 0) {
			all.add("masterauth", conffile.Lines{required}, "The servers need the password in %s, but %s has no masterauth with it. Every server "+
				"needs that line, since a fail-over makes the old primary a replica.", p.Node()).Fix = "masterauth " + shownValue(required)
			break
		}
	}
	for _, p := range d.watchers() {
		if len(p.Settings.Named("sentinel auth-user")) == 0 && word(lineOf(p, "sentinel auth-pass"), 1) != word(required, 0) {
			all.add("auth-pass", conffile.Lines{required}, "The servers need the password in %s, but the sentinel on %s has no auth-pass with it.",
				p.Node()).Fix = "sentinel auth-pass " + d.name + " " + shownValue(required)
			break
		}
	}
}

func (d *deployment) flawsOfSentinels(all *flaws) {
	watchers := d.watchers()
	ids := deployed.Gather(watchers, "sentinel myid")
	repeated := ids.Where(func(l conffile.Line) bool {
		return len(ids.Where(func(other conffile.Line) bool { return word(other, 0) == word(l, 0) })) > 1
	})
	all.add("same-myid", repeated, "Several sentinels have %s. Each takes the messages of the others for its own, so they never form a quorum.").Omit = repeated
	monitors := deployed.Gather(watchers, monitor)
	primary := d.nodes[d.first].server
	if slices.ContainsFunc(monitors, func(l conffile.Line) bool { return word(l, 0) != d.name }) {
		all.add("different-names", monitors, "The sentinels have different names for the primary: %s. They ignore each other.")
	}
	all.add("monitor-port", monitors.Where(func(l conffile.Line) bool { return word(l, 2) != strconv.Itoa(portOf(primary)) }),
		"The sentinels look for the primary as in %s, but it listens at port %d.", portOf(primary))
	if passwords := deployed.Gather(watchers, "requirepass"); len(passwords) > 0 && len(deployed.Gather(watchers, "sentinel sentinel-pass")) == 0 {
		if deployed.Differ(passwords) || len(passwords) < len(watchers) {
			all.add("sentinel-passwords", passwords, "Sentinels log in to each other with their own password, but they do not all have the same: %s.")
		}
	}
	var unknown conffile.Lines
	var fixes []string
	for _, l := range d.renamed(`CONFIG|SLAVEOF|INFO|PING|PUBLISH|SUBSCRIBE|MULTI|EXEC|CLIENT`) {
		command := strings.ToUpper(word(l, 0))
		knows := func(own conffile.Line) bool {
			return strings.EqualFold(word(own, 1), command) && word(own, 2) == word(l, 1)
		}
		if !slices.ContainsFunc(watchers[0].Settings.Named("sentinel rename-command"), knows) {
			unknown = append(unknown, l)
			if fix := fmt.Sprintf("sentinel rename-command %s %s %s", d.name, command, strings.Fields(shownValue(l) + " -")[1]); !slices.Contains(fixes, fix) {
				fixes = append(fixes, fix)
			}
		}
	}
	renamed := all.add("renamed-command", unknown, "The sentinels need the command that %s renames, and no “sentinel rename-command” gives them its new name.")
	if renamed.Fix = strings.Join(fixes, ";"); slices.ContainsFunc(unknown, func(l conffile.Line) bool { return word(l, 1) == "" }) {
		renamed.Fix, renamed.Omit = "", unknown
	}
	never := deployed.Gather(d.servers(), replicaPriority).Where(func(l conffile.Line) bool { return word(l, 0) == "0" })
	if len(never) >= len(d.servers())-1 {
		all.add(replicaPriority, never, "Sentinel never promotes a replica with %s, and no other is left.").Omit = never
	}
	slow := deployed.Gather(watchers, downAfter).Where(func(l conffile.Line) bool { return numberOf(conffile.Lines{l}, downAfter, 0) > usualDownAfter })
	patient := all.add("slow-timer", slow, "With %s, the sentinels wait that long before they give up a primary.")
	patient.Harms, patient.Fix = []conffile.Damage{conffile.LongOutage}, downAfter+" "+d.name+" 5000" // as in the tutorial of Sentinel
}

// resetSentinels follows the section on removing sentinels in Redis's manual. A reset sentinel learns the replicas from the primary.
const resetSentinels = "While the primary is up, send “SENTINEL RESET *” to one sentinel after the other, and wait at least 30 s after each. " +
	"Then check that “SENTINEL MASTER NAME” shows the right num-other-sentinels on each."

// isRetired reports whether no sentinel runs at the address in a line with knownSentinel.
func (d *deployment) isRetired(l conffile.Line) bool {
	return !slices.ContainsFunc(d.nodes, func(n node) bool {
		isThere := d.areOne() || d.machines().Owner(word(l, 1)) == n.Machine
		return isThere && n.watcher != nil && word(l, 2) == strconv.Itoa(portOf(n.watcher))
	})
}

// flawsOfQuorum counts the sentinels that outlive the primary's machine. A fail-over needs the quorum, and a majority of
// all sentinels that one has ever seen.
func (d *deployment) flawsOfQuorum(all *flaws) {
	watchers := d.watchers()
	left, known := len(watchers), max(len(watchers), 1+len(d.remembered(knownSentinel)))
	if d.nodes[d.first].watcher != nil {
		left--
	}
	line := conffile.Lines{lineOf(watchers[0], monitor)}
	switch majority := known/2 + 1; {
	case left < majority && known > len(watchers):
		all.add("old-sentinels", watchers[0].Settings.Named(knownSentinel).Where(d.isRetired), "The sentinels still count %s, but no such "+
			"sentinel runs. A fail-over needs %d votes of %d, and only %d are left.", majority, known, left).Remedy = resetSentinels
	case left < majority:
		all.add("too-few-sentinels", line, "Whatever the quorum in %s is, a fail-over needs a majority of the sentinels. Without the primary's machine, "+
			"%d of %d are left.", left, known).Remedy = "They need a further sentinel on a third machine." + conffile.NoSteps(sentinelsPage)
	case left < numberOf(line, monitor, 0):
		words := wordsOf(line[0].Value)
		all.add("quorum", line, "With %s, more sentinels must agree than the %d that are left without the primary's machine.", left).Fix = fmt.Sprint(monitor, " ", strings.Join(words[:3], " "), " ", majority)
	}
}

func (d *deployment) flawsOfCluster(all *flaws) {
	servers := d.servers()
	enabled := conffile.Lines{lineOf(servers[0], "cluster-enabled")}
	switch {
	case len(servers) < 2*d.primaries:
		all.add("no-replicas", enabled, "The Cluster (%s) has %d primaries, and only %d replicas. Nothing can replace a primary without one.",
			d.primaries, len(servers)-d.primaries).Remedy = "Each primary needs a replica on another machine." + conffile.NoSteps(scalingPage)
	case d.primaries < 3:
		all.add("too-few-primaries", enabled, "The Cluster (%s) has only %d primaries, but a majority of them must elect a replica.", d.primaries).Remedy = "It needs at least three primaries." + conffile.NoSteps(scalingPage)
	}
	never := deployed.Gather(servers, "cluster-replica-no-failover").Where(func(l conffile.Line) bool { return isOn(conffile.Lines{l}, l.Key) })
	all.add("no-failover", never, "With %s, no replica takes over by itself.").Omit = never
	slow := deployed.Gather(servers, timeoutOfNodes).Where(func(l conffile.Line) bool { return numberOf(conffile.Lines{l}, l.Key, 0) > usualNodeTimeout })
	patient := all.add("slow-timer", slow, "With %s, the nodes wait that long before they give up a primary.")
	patient.Harms, patient.Fix = []conffile.Damage{conffile.LongOutage}, fmt.Sprint(timeoutOfNodes, " ", usualNodeTimeout)
}
