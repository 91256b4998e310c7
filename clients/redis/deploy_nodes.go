package redis

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
)

// This file finds the machines in an operator's files, and what runs on each.

// A node has a server, a sentinel, or both.
type node struct {
	*deployed.Machine

	server, watcher *deployed.Program
}

func (n node) programs() []*deployed.Program {
	return slices.DeleteFunc([]*deployed.Program{n.server, n.watcher}, func(p *deployed.Program) bool { return p == nil })
}

func (d *deployment) servers() (all []*deployed.Program) {
	for _, n := range d.nodes {
		if n.server != nil {
			all = append(all, n.server)
		}
	}
	return all
}

func (d *deployment) watchers() (all []*deployed.Program) {
	for _, n := range d.nodes {
		if n.watcher != nil {
			all = append(all, n.watcher)
		}
	}
	return all
}

// The keys whose values are the node's own names or addresses.
const ownHosts = `bind|bind-source-addr|replica-announce-ip|cluster-announce-(ip|hostname)|sentinel announce-ip`

// hostsIn returns the hosts in a line with ownHosts. A leading minus makes an address optional.
func hostsIn(l conffile.Line) []string {
	hosts := wordsOf(l.Value)
	for i := range hosts {
		hosts[i] = strings.TrimPrefix(hosts[i], "-")
	}
	return hosts
}

// remembered returns the hosts in the lines in which the first sentinel has stored its replicas or the other sentinels.
func (d *deployment) remembered(key string) (hosts []string) {
	for _, p := range d.watchers()[:min(1, len(d.watchers()))] {
		for _, l := range p.Settings.Named(key) {
			hosts = append(hosts, word(l, 1))
		}
	}
	return hosts
}

const knownReplica, knownSentinel = "sentinel known-replica", "sentinel known-sentinel"

// A layout has the machines that a sentinel's file remembers.
type layout struct {
	// hosts begins with the primary and its replicas. The host of a machine that has only this sentinel may be "".
	hosts    []string
	servers  int
	watching []string
}

// rememberedLayout returns no hosts unless a sentinel has written its state into its file.
func (d *deployment) rememberedLayout() (l layout) {
	replicas := d.remembered(knownReplica)
	if replicas == nil {
		return l
	}
	first := d.watchers()[0]
	l.hosts, l.watching = append(d.remembered(monitor), replicas...), d.remembered(knownSentinel)
	l.servers = len(l.hosts)
	own := slices.DeleteFunc(slices.Clone(l.hosts), func(host string) bool { return slices.Contains(l.watching, host) })
	for _, line := range first.Settings.Where(deployed.HasKey(ownHosts)) {
		own = append(slices.DeleteFunc(hostsIn(line), func(host string) bool { return !deployed.IsMachine(host) }), own...)
	}
	l.watching = append(l.watching, append(own, "")[0])
	for _, host := range l.watching {
		if !slices.Contains(l.hosts, host) {
			l.hosts = append(l.hosts, host)
		}
	}
	return l
}

// The numbers of nodes that the vendor's tutorials use.
const usualSentinels, usualCluster = 3, 6

// count returns the number of nodes, and notes if the files leave it open.
func (d *deployment) count(in *deployed.Input, remembered layout) (int, error) {
	usual := map[string]int{single: 1, replicated: 2, sentinel: usualSentinels, clustered: usualCluster}[d.mode]
	described := max(len(remembered.hosts), len(d.shards))
	if quorum := numberOf(deployed.Gather(d.watchers(), monitor), monitor, 0); in.Nodes == 0 && in.Described() < 2 && len(remembered.watching) > 2*quorum {
		in.AddsMachines(fmt.Sprintf("The file remembers %d sentinels, which is more than its quorum of %d suggests. The test starts them all.",
			len(remembered.watching), quorum), "Pass the number of machines that exist with --nodes.")
	}
	if in.Described() > 1 {
		described = max(described, in.Described())
	}
	count, err := in.Count(cmp.Or(described, usual))
	if described > 0 || in.Nodes+in.Pods() > 0 || d.mode == single || err != nil {
		return count, err
	}
	if l, _ := d.nodes[0].watcherLine(monitor); numberOf(conffile.Lines{l}, monitor, 0) > count {
		return 0, fmt.Errorf("%s needs more than %d sentinels, but the files do not say how many you have; add --nodes", l.Place(), count)
	}
	d.notes = append(d.notes, fmt.Sprintf("The files do not say how many machines you have, so the test has %d. --nodes changes that.", count))
	return count, nil
}

func (n node) watcherLine(key string) (conffile.Line, bool) {
	if n.watcher == nil {
		return conffile.Line{}, false
	}
	return n.watcher.Settings.Last(key)
}

// isShared reports whether a program has no line from a file of its own node.
func isShared(p *deployed.Program) bool {
	return !slices.ContainsFunc(p.Settings, func(l conffile.Line) bool { return l.Node != 0 })
}

// arrange takes the programs of shared files off the machines that a sentinel does not remember them on.
func (d *deployment) arrange(l layout, arePods bool) {
	if len(l.hosts) != len(d.nodes) || arePods {
		return
	}
	for i := range d.nodes {
		n := &d.nodes[i]
		if n.server != nil && isShared(n.server) && i >= l.servers {
			n.server = nil
		}
		if n.server != nil && n.watcher != nil && isShared(n.watcher) && !slices.Contains(l.watching, l.hosts[i]) {
			n.watcher = nil
		}
	}
}

// place gives each node its hosts, and finds the primary.
func (d *deployment) place(remembered layout) {
	for _, n := range d.nodes {
		d.claimOwn(n, func(l conffile.Line) bool { return l.Node != 0 || n.Pod != nil })
	}
	targets := d.targets()
	d.first = slices.IndexFunc(d.nodes, func(n node) bool {
		l, replicates := n.serverLine(replicaOf)
		return n.server != nil && (!replicates || l.Node == 0 && n.Pod == nil)
	})
	for _, host := range slices.Backward(targets) {
		if owner := d.machines().Owner(host); owner != nil && d.nodes[owner.Number-1].server != nil && !d.areOne() {
			d.first = owner.Number - 1
		}
	}
	d.first = max(0, d.first)
	for _, host := range targets {
		d.claimForPrimary(host)
	}
	for i, host := range remembered.hosts {
		d.claimForNext(host, func(n node) bool { return (n.server != nil) == (i < remembered.servers) })
	}
	for _, host := range d.shards {
		d.claimForNext(host, func(node) bool { return true })
	}
	for _, p := range d.nodes[len(d.nodes)-1].programs() { // a shared file may be that of any machine
		_, replicates := p.Settings.Last(replicaOf)
		for _, l := range p.Settings.Where(deployed.HasKey(ownHosts)) {
			for _, host := range hostsIn(l) {
				d.claimShared(host, replicates)
			}
		}
	}
}

// claimForPrimary gives the primary a host at which the others look for it. A second name or address may be a wrong one.
func (d *deployment) claimForPrimary(host string) {
	primary := d.nodes[d.first]
	isOther := func(own string) bool {
		isLongForm := !deployed.IsAddress(host) && (strings.HasPrefix(own, host+".") || strings.HasPrefix(host, own+"."))
		return deployed.IsAddress(own) == deployed.IsAddress(host) && !isLongForm
	}
	i := slices.IndexFunc(primary.Hosts, isOther)
	if i >= 0 && primary.Pod == nil && primary.server != nil && deployed.IsMachine(host) && d.machines().Owner(host) == nil {
		primary.server.Differs(conffile.Machines, fmt.Sprintf("The files have both %s and %s for the primary, so the test gives it both.",
			primary.Hosts[i], host), "If one is wrong, correct it.")
	}
	d.machines().Claim(primary.Machine, host)
}

func (n node) serverLine(key string) (conffile.Line, bool) {
	if n.server == nil {
		return conffile.Line{}, false
	}
	return n.server.Settings.Last(key)
}

func (d *deployment) machines() (all deployed.Machines) {
	for _, n := range d.nodes {
		all = append(all, n.Machine)
	}
	return all
}

func (d *deployment) claimOwn(n node, counts func(conffile.Line) bool) {
	for _, p := range n.programs() {
		for _, l := range p.Settings.Where(deployed.HasKey(ownHosts)).Where(counts) {
			for _, host := range hostsIn(l) {
				d.machines().Claim(n.Machine, host)
			}
		}
	}
}

// claimForNext gives a host to the first fitting node that has none.
func (d *deployment) claimForNext(host string, fits func(node) bool) {
	if i := slices.IndexFunc(d.nodes, func(n node) bool { return n.Hosts == nil && fits(n) }); i >= 0 {
		d.machines().Claim(d.nodes[i].Machine, host)
	}
}

// claimShared finds the machine whose file stands for all. Unless that is a replica, it is the first that has no address.
func (d *deployment) claimShared(host string, isReplica bool) {
	fits := func(n node) bool {
		return !slices.ContainsFunc(n.Hosts, deployed.IsAddress) && (!isReplica || n.Number != d.first+1)
	}
	if i := slices.IndexFunc(d.nodes, fits); i >= 0 || len(d.nodes) == 1 {
		d.machines().Claim(d.nodes[max(i, 0)].Machine, host)
	}
}

// targets returns the hosts at which sentinels and replicas look for the primary.
func (d *deployment) targets() (hosts []string) {
	for _, l := range deployed.Gather(d.watchers(), monitor) {
		hosts = append(hosts, word(l, 1))
	}
	for _, l := range deployed.Gather(d.servers(), replicaOf) {
		hosts = append(hosts, word(l, 0))
	}
	return hosts
}

// The ports of a program whose file names none. That of the Cluster's bus lies above its server's.
const usualSentinelPort, busOffset = 26379, 10000

func portOf(p *deployed.Program) int {
	if isSentinel(p) {
		return numberOf(p.Settings, "port", usualSentinelPort)
	}
	return numberOf(p.Settings, "port", serverPort)
}

// areOne reports whether all servers are on one machine.
func (d *deployment) areOne() bool {
	hosts := d.targets()
	var ports []int
	for _, p := range d.servers() {
		ports = append(ports, portOf(p))
	}
	for _, l := range deployed.Gather(slices.Concat(d.servers(), d.watchers()), "bind", "replica-announce-ip", "cluster-announce-ip") {
		hosts = append(hosts, hostsIn(l)...)
	}
	return deployed.AreOne(hosts, ports)
}

// adapt changes the lines that identify a node where one file stands for several, and notes the node's ports.
func (d *deployment) adapt(n node) {
	for _, p := range n.programs() {
		for _, l := range p.Settings.Where(deployed.HasKey(ownHosts)) {
			if l.Node == 0 && !d.areOne() {
				p.Update(conffile.SharedFile, l, withHosts(l, n.Instead))
			}
		}
	}
	var roles []string
	if n.server != nil {
		roles = append(roles, d.adaptServer(n))
		n.Listens(redisPort, hostsIn(lineOf(n.server, "bind")), portOf(n.server))
	}
	if n.server != nil && d.mode == clustered {
		bus := cmp.Or(numberOf(n.server.Settings, "cluster-port", 0), portOf(n.server)+busOffset)
		n.Listens(busPort, hostsIn(lineOf(n.server, "bind")), bus)
	}
	if n.watcher != nil {
		d.adaptSentinel(n)
		roles = append(roles, fmt.Sprint("a sentinel on port ", portOf(n.watcher)))
		n.Listens(sentinelPort, hostsIn(lineOf(n.watcher, "bind")), portOf(n.watcher))
	}
	n.Role = strings.Join(roles, ", and ")
}

func lineOf(p *deployed.Program, key string) conffile.Line {
	l, _ := p.Settings.Last(key)
	return l
}

// withHosts returns the value of a line with ownHosts, in which a function has replaced each host.
func withHosts(l conffile.Line, replace func(string) string) string {
	var words []string
	for _, w := range wordsOf(l.Value) {
		host := strings.TrimPrefix(w, "-")
		if w = strings.TrimSuffix(w, host) + replace(host); !slices.Contains(words, w) {
			words = append(words, w)
		}
	}
	if slices.Equal(words, wordsOf(l.Value)) {
		return l.Value
	}
	return strings.Join(words, " ")
}

// adaptServer makes each server with a shared file a replica, except the primary. It returns the server's role.
func (d *deployment) adaptServer(n node) string {
	l, replicates := n.server.Settings.Last(replicaOf)
	isPrimary := n.Number == d.first+1
	hasSharedFile := slices.ContainsFunc(n.server.Settings, func(l conffile.Line) bool { return l.Node == 0 && l.Path != "" })
	switch primary := d.nodes[d.first]; {
	case d.mode == single:
		return fmt.Sprint("a server on port ", portOf(n.server))
	case d.mode == clustered:
		isPrimary = n.Number <= d.primaries
	case isPrimary && replicates && l.Node == 0:
		n.server.RemoveKeys(conffile.SharedFile, replicaOf)
	case !isPrimary && !replicates && hasSharedFile:
		host := primary.Host()
		if d.areOne() && primary.Hosts == nil {
			host = "127.0.0.1"
		}
		n.server.Set(conffile.SharedFile, replicaOf, host+" "+strconv.Itoa(portOf(primary.server)))
	}
	if isPrimary {
		return fmt.Sprint("a primary on port ", portOf(n.server))
	}
	return fmt.Sprint("a replica on port ", portOf(n.server))
}

// adaptSentinel gives a sentinel the ID under which the owner of a shared file remembers it. It finds the others itself.
func (d *deployment) adaptSentinel(n node) {
	p := n.watcher
	known := p.Settings.Named(knownSentinel)
	i := slices.IndexFunc(known, func(l conffile.Line) bool { return slices.Contains(n.Hosts, word(l, 1)) })
	if !isShared(p) || i < 0 && !d.hasOwner {
		d.hasOwner = d.hasOwner || isShared(p)
		return
	}
	p.RemoveKeys(conffile.SharedFile, "sentinel myid|"+knownSentinel)
	if i >= 0 && word(known[i], 3) != "" {
		p.Set(conffile.SharedFile, "sentinel myid", word(known[i], 3))
	}
}
