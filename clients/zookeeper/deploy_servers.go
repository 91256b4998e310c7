package zookeeper

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
)

// This file finds the servers in an operator's files, and gives each its node.

// A peer is a server as a line such as server.1=zk1:2888:3888 lists it.
type peer struct {
	conffile.Line

	id, host             string
	quorum, election     int
	observes             bool
	clientHost, clientAt string
}

var peerLine = regexp.MustCompile(`^(\[.*?\]|[^:]*):(\d+)(?::(\d+))?[^;]*(?:;(?:(.*):)?(\d+))?`)

// peersIn returns the servers that a program lists, in the order of their numbers. Of two lines with one number, the later counts.
func peersIn(p *deployed.Program) (all []peer) {
	for _, l := range p.Settings.Where(deployed.HasKey(`server\.\d+`)) {
		own := peer{Line: l, id: strings.TrimPrefix(l.Key, "server."), observes: strings.Contains(strings.ToLower(l.Value), ":observer")}
		if parts := peerLine.FindStringSubmatch(l.Value); parts != nil { // the server reports a wrong line itself
			own.host, own.clientHost, own.clientAt = strings.Trim(parts[1], "[]"), parts[4], parts[5]
			own.quorum, _ = strconv.Atoi(parts[2])
			own.election, _ = strconv.Atoi(parts[3])
		}
		all = append(slices.DeleteFunc(all, func(other peer) bool { return other.id == own.id }), own)
	}
	slices.SortFunc(all, byID)
	return all
}

func byID(a, b peer) int { return cmp.Or(len(a.id)-len(b.id), strings.Compare(a.id, b.id)) }

// listed returns each server that some program lists, by a line that has its real host if there is one.
func (d *deployment) listed() (all []peer) {
	for _, s := range d.servers {
		for _, p := range peersIn(s.Program) {
			switch i := slices.IndexFunc(all, func(other peer) bool { return other.id == p.id }); {
			case i < 0:
				all = append(all, p)
			case !deployed.IsMachine(all[i].host):
				all[i] = p
			}
		}
	}
	slices.SortFunc(all, byID)
	return all
}

func peerWith(all []peer, id string) (peer, bool) {
	i := slices.IndexFunc(all, func(p peer) bool { return p.id == id })
	if i < 0 {
		return peer{}, false
	}
	return all[i], true
}

// wildcardOf returns the only server that a program lists as 0.0.0.0, as a server may do for itself.
func wildcardOf(p *deployed.Program) (_ peer, found bool) {
	open := slices.DeleteFunc(peersIn(p), func(other peer) bool { return other.host != "0.0.0.0" })
	return append(open, peer{})[0], len(open) == 1
}

// number gives each server its ID: that of its own files, or else the next one that is listed.
func (d *deployment) number(arePods bool) {
	free := d.listed()
	for i := range d.servers {
		s := &d.servers[i]
		if s.idAt.Node == 0 && !arePods {
			s.id = ""
		}
		if s.id == "" && s.IsReplica && len(d.servers) > 1 {
			s.Differs(conffile.Repaired, "nothing gives each pod a number of its own in the file myid of its dataDir, but the test does.", "")
		}
		if self, found := wildcardOf(s.Program); found && s.id == "" && self.Node != 0 {
			s.id = self.id
		}
		free = slices.DeleteFunc(free, func(p peer) bool { return p.id == s.id })
	}
	for i := range d.servers {
		switch s := &d.servers[i]; {
		case s.id != "":
		case len(free) > 0:
			s.id, free = free[0].id, free[1:]
		default:
			s.id = strconv.Itoa(i + 1)
		}
	}
}

// place gives each server a machine, and adapts the lines that identify a node where one file stands for several.
func (d *deployment) place(arePods bool) {
	d.number(arePods)
	listed := d.listed()
	for i, s := range d.servers {
		m := &deployed.Machine{Number: i + 1, Pod: s.Pod, Role: "server " + s.id}
		if own, _ := peerWith(listed, s.id); own.observes {
			m.Role += ", an observer"
		}
		d.machines = append(d.machines, m)
	}
	for i, s := range d.servers {
		own, _ := peerWith(listed, s.id)
		d.machines.Claim(d.machines[i], own.host)
		d.machines.Claim(d.machines[i], own.clientHost)
	}
	for _, p := range listed { // a pod keeps its name even if it has another ID
		d.machines.Claim(nil, p.host)
	}
	for i, s := range d.servers {
		d.adapt(s, d.machines[i], listed)
		d.listen(s, d.machines[i])
	}
}

func (d *deployment) adapt(s server, m *deployed.Machine, listed []peer) {
	if l, isSet := s.Settings.Last("clientPortAddress"); isSet {
		d.machines.Claim(m, l.Value)
		if l.Node == 0 {
			s.Update(conffile.SharedFile, l, m.Instead(l.Value))
		}
	}
	self, found := wildcardOf(s.Program)
	owner := slices.IndexFunc(d.servers, func(other server) bool { return other.id == self.id })
	if found && self.Node == 0 && self.id != s.id && owner >= 0 {
		s.Update(conffile.SharedFile, self.Line, strings.Replace(self.Value, self.host, d.machines[owner].Host(), 1))
	}
	if len(listed) == 0 && len(d.servers) > 1 && !d.areDescribed {
		for i, other := range d.servers {
			s.Set(conffile.Repaired, "server."+other.id, d.machines[i].Host()+":2888:3888")
		}
		s.Default(conffile.Repaired, "initLimit", "10")
		s.Default(conffile.Repaired, "syncLimit", "5")
	}
	s.Default(conffile.Repaired, "dataDir", "/data")
}

// listen notes the ports of a server.
func (d *deployment) listen(s server, m *deployed.Machine) {
	own, isListed := peerWith(peersIn(s.Program), s.id)
	if own.clientAt == "" {
		s.Default(conffile.Repaired, "clientPort", cmp.Or(s.Settings.Value("secureClientPort"), "2181"))
	}
	s.RemoveKeys(conffile.TLS, `secureClientPort\w*`)
	port, _ := strconv.Atoi(cmp.Or(own.clientAt, s.Settings.Value("clientPort")))
	m.Listens(clientPort, []string{cmp.Or(own.clientHost, s.Settings.Value("clientPortAddress"))}, cmp.Or(port, 2181))
	if isListed && own.election != 0 {
		m.Listens(quorumPort, []string{own.host}, own.quorum)
		m.Listens(electionPort, []string{own.host}, own.election)
	}
}

// areOne reports whether all servers are on one machine.
func (d *deployment) areOne() bool {
	var hosts []string
	var ports []int
	for _, p := range d.listed() {
		hosts, ports = append(hosts, p.host), append(ports, p.quorum)
	}
	return deployed.AreOne(hosts, ports)
}

// voters returns the listed servers that vote.
func (d *deployment) voters() []peer {
	return slices.DeleteFunc(d.listed(), func(p peer) bool { return p.observes })
}
