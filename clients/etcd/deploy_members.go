package etcd

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
)

// This file finds the members in an operator's files, and gives each its node.

// The settings that give a member its place in the cluster.
const (
	nameKey        = "name"
	initialCluster = "initial-cluster"
	initialState   = "initial-cluster-state"
	initialToken   = "initial-cluster-token"
	listenPeers    = "listen-peer-urls"
	advertisePeers = "initial-advertise-peer-urls"
	listenClients  = "listen-client-urls"
	urlKeys        = `(listen|advertise|initial-advertise)-.*urls`
)

// An entry is a member as --initial-cluster lists it. url may have several, separated by commas.
type entry struct{ name, url string }

func entriesIn(list string) (all []entry) {
	for text := range strings.SplitSeq(list, ",") {
		name, address, isEntry := strings.Cut(strings.TrimSpace(text), "=")
		i := slices.IndexFunc(all, func(e entry) bool { return e.name == name })
		switch {
		case !isEntry:
		case i >= 0:
			all[i].url += "," + address
		default:
			all = append(all, entry{name, address})
		}
	}
	return all
}

// listOf returns a value of --initial-cluster.
func listOf(entries []entry) string {
	var texts []string
	for _, e := range entries {
		for address := range strings.SplitSeq(e.url, ",") {
			texts = append(texts, e.name+"="+address)
		}
	}
	return strings.Join(texts, ",")
}

// listed returns each member that some program lists.
func listed(programs []*deployed.Program) (all []entry) {
	for _, l := range deployed.Gather(programs, initialCluster) {
		for _, e := range entriesIn(l.Value) {
			if !slices.ContainsFunc(all, func(other entry) bool { return other.name == e.name }) {
				all = append(all, e)
			}
		}
	}
	return all
}

// hostsIn returns the hosts of a list of URLs, and the port of the first one. etcd reports a wrong URL itself.
func hostsIn(urls string, usualPort int) (hosts []string, port int) {
	for text := range strings.SplitSeq(urls, ",") {
		if u, err := url.Parse(strings.TrimSpace(text)); err == nil && u.Scheme == "http" {
			own, _ := strconv.Atoi(u.Port())
			if port = cmp.Or(port, own); port == own {
				hosts = append(hosts, u.Hostname())
			}
		}
	}
	return hosts, cmp.Or(port, usualPort)
}

// assign returns the member of each program. One with a shared file takes a member that no other has, and gets a new one
// if none is left. adapts says which programs must change for that.
func assign(programs []*deployed.Program, members []entry, arePods bool) (own []entry, adapts []bool) {
	own, adapts = make([]entry, len(programs)), make([]bool, len(programs))
	free := slices.Clone(members)
	for _, isSharedTurn := range []bool{false, true} {
		for i, p := range programs {
			name, hasName := p.Settings.Last(nameKey)
			isShared := !hasName || name.Node == 0 && !arePods
			if isShared != isSharedTurn {
				continue
			}
			at := slices.IndexFunc(free, func(e entry) bool { return e.name == cmp.Or(name.Value, "default") })
			isMisspelled := i == 0 && hasName && len(members) > 0 && name.Value != p.Node() &&
				!slices.ContainsFunc(members, func(e entry) bool { return e.name == name.Value })
			adapts[i] = at < 0 && isShared && !isMisspelled && len(programs)+len(members) > 1
			switch {
			case at >= 0 || adapts[i] && len(free) > 0:
				at = max(at, 0)
				own[i] = free[at]
				free = slices.Delete(free, at, at+1)
			case !adapts[i]:
				own[i] = entry{cmp.Or(name.Value, "default"), cmp.Or(p.Settings.Value(advertisePeers), "http://localhost:2380")}
			}
		}
	}
	return own, adapts
}

// place gives each program a machine, and adapts the lines that identify a node where one file stands for several.
func (d *deployment) place(arePods, discovers bool) {
	own, adapts := assign(d.programs, listed(d.programs), arePods)
	isGrown := slices.Contains(own, entry{})
	for i, p := range d.programs {
		m := &deployed.Machine{Number: i + 1, Pod: p.Pod}
		hosts, _ := hostsIn(own[i].url, peerNumber)
		if isGrown && !slices.ContainsFunc(hosts, deployed.IsMachine) {
			own[i], adapts[i] = entry{p.Node(), fmt.Sprintf("http://%s:%d", m.Address(), peerNumber)}, true
		}
		m.Role = "the member " + own[i].name
		d.machines = append(d.machines, m)
	}
	d.members = own
	for i, e := range own {
		d.claim(d.machines[i], e.url)
	}
	for i, p := range d.programs {
		for _, l := range p.Settings.Where(deployed.HasKey(urlKeys)) {
			if !adapts[i] {
				d.claim(d.machines[i], l.Value)
			}
		}
	}
	for i, p := range d.programs {
		if adapts[i] {
			adapt(p, d.machines[i], own[i], isGrown)
		}
		if isGrown || discovers {
			p.Set(conffile.Repaired, initialCluster, listOf(own))
		}
		hosts, port := hostsIn(p.Settings.Value(listenClients), clientNumber)
		d.machines[i].Listens(clientPort, hosts, port)
		hosts, port = hostsIn(p.Settings.Value(listenPeers), peerNumber)
		d.machines[i].Listens(peerPort, hosts, port)
	}
}

func (d *deployment) claim(m *deployed.Machine, urls string) {
	for text := range strings.SplitSeq(urls, ",") {
		hosts, _ := hostsIn(text, 0)
		for _, host := range hosts {
			d.machines.Claim(m, host)
		}
	}
}

// adapt turns the settings of another member into those of e. The files of a single member may have only loopback
// addresses, so isGrown replaces those for peers.
func adapt(p *deployed.Program, m *deployed.Machine, e entry, isGrown bool) {
	why := conffile.SharedFile
	if _, hasName := p.Settings.Last(nameKey); !hasName || isGrown {
		why = conffile.Repaired
	}
	_, port := hostsIn(e.url, peerNumber)
	for _, l := range p.Settings.Where(deployed.HasKey(urlKeys)) {
		var urls []string
		for text := range strings.SplitSeq(l.Value, ",") {
			if u, err := url.Parse(strings.TrimSpace(text)); err == nil && u.Port() != "" {
				own := u.Port()
				if l.Key == listenPeers {
					own = strconv.Itoa(port)
				}
				u.Host = net.JoinHostPort(m.Instead(u.Hostname()), own)
				text = u.String()
			}
			urls = append(urls, text)
		}
		if l.Key != advertisePeers && (l.Key != listenPeers || why != conffile.Repaired) {
			p.Update(why, l, strings.Join(slices.Compact(urls), ","))
		}
	}
	p.Set(why, nameKey, e.name)
	p.Set(why, advertisePeers, e.url)
	if why == conffile.Repaired {
		p.Set(why, listenPeers, fmt.Sprint("http://0.0.0.0:", port))
	}
}

// notePlace notes a member whose address does not last. It warns if the member's own lines contradict each other.
func (d *deployment) notePlace(p *deployed.Program) (warnings []string) {
	advertised, isSet := p.Settings.Last(advertisePeers)
	hosts, _ := hostsIn(advertised.Value, peerNumber)
	if p.HasNewAddress && len(d.programs) > 1 && slices.ContainsFunc(hosts, deployed.IsAddress) {
		p.Differs(conffile.PodAddress, "the members remember each other's IP addresses. A new pod gets another one, but in the test it does not.", "")
	}
	list, _ := p.Settings.Last(initialCluster)
	for _, e := range entriesIn(list.Value) {
		if own, _ := hostsIn(e.url, peerNumber); isSet && e.name == p.Settings.Value(nameKey) && !slices.Equal(own, hosts) {
			warnings = append(warnings, fmt.Sprintf("%s lists the member %s at %s, but its %s (%s) have %s. etcd starts only if both lead to "+
				"the same address.", list.Place(), e.name, strings.Join(own, ", "), advertisePeers, advertised.Place(), strings.Join(hosts, ", ")))
		}
	}
	return warnings
}

// areOne reports whether all members are on one machine.
func (d *deployment) areOne() bool {
	var hosts []string
	var ports []int
	for _, e := range d.members {
		own, port := hostsIn(e.url, peerNumber)
		hosts, ports = append(hosts, own...), append(ports, port)
	}
	return deployed.AreOne(hosts, ports)
}

// hasJoined reports whether a member's settings say that its cluster exists already.
func hasJoined(p *deployed.Program) bool { return p.Settings.Value(initialState) == "existing" }

// isFounder reports whether a member without data founds a cluster of its own.
func isFounder(p *deployed.Program) bool {
	return !hasJoined(p) && len(entriesIn(p.Settings.Value(initialCluster))) <= 1
}

// lineOr returns the setting with a key for a sentence, or else the text `without`.
func lineOr(p *deployed.Program, key, without string) string {
	if l, isSet := p.Settings.Last(key); isSet && l.Path != "" {
		return l.String()
	}
	return without
}
