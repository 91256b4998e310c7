package zookeeper

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients/conffile"
	"github.com/faultline-dev/faultline/clients/internal/deployed"
)

// This file has what can be wrong in an operator's files. See ZooKeeper's Administrator's Guide, and QuorumPeerConfig.java.

// backup is the first step of each advice.
const backup = "First back up each running server: copy the folders version-2 in its dataDir and dataLogDir to another machine." +
	conffile.FromContainer + " To restore the copy, start a standalone server on it."

// signs returns the flaws that the logs show.
func signs() []conffile.Flaw {
	starts := []conffile.Damage{conffile.NoStart}
	return []conffile.Flaw{
		{
			Name: "no-limits", Harms: starts, Sign: `(initLimit|syncLimit) is not set`, Fix: "initLimit=10;syncLimit=5",
			Text: "An ensemble needs initLimit and syncLimit, which have no defaults. The servers exit with “$1 is not set”.",
		},
		{
			Name: "connection-limit", Harms: conffile.Damages(), Sign: `Too many connections from \S+ - max is (\d+)`, Fix: "maxClientCnxns=60",
			Text: "With maxClientCnxns=$1, the servers refuse further clients of the same machine.",
		},
		{
			Name: "heap", Harms: conffile.Damages(), Sign: `OutOfMemoryError|Too small maximum heap`,
			Text: "A server has run out of memory.", Remedy: "The servers need a higher -Xmx." + conffile.NoSteps(restorePage),
		},
	}
}

func (d *deployment) noteFlaws(about *conffile.Deployment) {
	var lines conffile.Lines
	for _, p := range d.listed() {
		if p.observes || len(d.listed()) == 2 {
			lines = append(lines, p.Line)
		}
	}
	about.Flaws = slices.Concat(about.Flaws, deployed.TooFewVoters(len(d.voters()), "servers", lines, membersPage),
		d.flawsOfLists(), d.flawsOfIDs(), d.flawsOfGroups(), d.flawsOfFolders(), d.flawsOfTimers())
	first := d.servers[0]
	interval := strings.TrimRight(first.Settings.Value("autopurge.purgeInterval"), "mshdMSHD") // since 3.10, it can have a unit, as in 30m
	if n, err := strconv.Atoi(interval); err != nil || n <= 0 {
		why := "autopurge.purgeInterval is not set"
		if l, isSet := first.Settings.Last("autopurge.purgeInterval"); isSet {
			why = l.String() + " turns purging off"
		}
		about.Warnings = append(about.Warnings, why+", so old snapshots and logs fill the disk unless something else removes them.")
		about.Untested = append(about.Untested, conffile.Untested{Name: "the disk fills up", Why: why + ", but filling a disk takes too long"})
	}
}

// unmergeable is the reason why faultline does not simply advise the right lines or numbers.
const unmergeable = "Do not only correct the files: servers that have not been one ensemble can hold different data, " +
	"and ZooKeeper cannot merge these. Joining the servers would lose data."

// joinStandalones starts the kept server with a bare majority, since a majority of empty servers would elect one of their own.
const joinStandalones = "ZooKeeper cannot merge the data of standalone servers, so choose the one server whose data you keep. " +
	"Stop all servers, and empty the folders version-2 of the others. Give each server a myid of its own, and one line server.N for each " +
	"server. Start the kept server, and only as many others as a majority needs. Wait until srvr shows “Mode: leader” on the kept server, " +
	"and then start the rest. The data of the others are then only in your backups."

func (d *deployment) flawsOfLists() (all []conffile.Flaw) {
	if len(d.servers) == 1 {
		return nil
	}
	// Nobody chooses the order in which pods and services start, so the steps are only for machines.
	if !slices.ContainsFunc(d.servers, func(s server) bool { return len(peersIn(s.Program)) > 0 || s.Pod != nil }) {
		const text = "No server lists another one, so each runs standalone and keeps its own data."
		return []conffile.Flaw{{Name: "standalone", Harms: conffile.Damages(), Text: text, Remedy: joinStandalones}}
	}
	add := func(name, text string) {
		all = append(all, conffile.Flaw{Name: name, Harms: conffile.Damages(), Text: text, Remedy: unmergeable + conffile.NoSteps(membersPage)})
	}
	listed := d.listed()
	for _, s := range d.servers {
		lines, own := s.Settings.Where(deployed.HasKey(`server\.\d+`)), peersIn(s.Program)
		switch {
		case len(own) < len(lines):
			add("same-server-number", fmt.Sprintf("Several lines of %s have the same number, and only the last counts: %s.", s.Node(), lines.Places()))
		case len(own) <= 1:
			add("standalone", s.Node()+" lists no other server, so it runs standalone and keeps its own data.")
		case len(own) != len(listed):
			add("different-servers", fmt.Sprintf("%s lists only %d of the %d servers: %s.", s.Node(), len(own), len(listed), lines.Places()))
		}
		if all != nil {
			return all
		}
	}
	if len(listed) != len(d.servers) {
		add("different-servers", fmt.Sprintf("The files list %d servers, but %d run. A majority counts the listed ones.", len(listed), len(d.servers)))
	}
	for i, s := range d.servers {
		for _, other := range d.servers {
			p, isListed := peerWith(peersIn(other.Program), s.id)
			if !isListed || d.areOne() || all != nil {
				continue
			}
			if !deployed.IsMachine(p.host) && other.id != s.id {
				add("peer-address", fmt.Sprintf("%s looks for server %s on its own machine (%v).", other.Node(), s.id, p.Line))
			}
			if deployed.IsLoopback(p.host) && other.id == s.id && s.Settings.Value("quorumListenOnAllIPs") != "true" {
				add("peer-address", fmt.Sprintf("%s listens for the others only on loopback (%v).", s.Node(), p.Line))
			}
			if own, _ := peerWith(peersIn(s.Program), s.id); own.observes != p.observes || own.quorum != p.quorum || own.election != p.election {
				add("different-servers", fmt.Sprintf("The servers disagree on server %s: %v, but %v.", s.id, own.Line, p.Line))
			}
			all = append(all, d.machines.Unreachable(d.machines[i], []string{p.host}, conffile.Lines{p.Line})...)
		}
	}
	return all
}

func (d *deployment) flawsOfIDs() (all []conffile.Flaw) {
	listed := d.listed()
	for i, s := range d.servers {
		_, isListed := peerWith(listed, s.id)
		twin := slices.IndexFunc(d.servers[:i], func(other server) bool { return other.id == s.id })
		flaw := conffile.Flaw{Name: "myid", Harms: conffile.Damages(), Remedy: unmergeable + conffile.NoSteps(membersPage)}
		switch {
		case s.idAt.Path == "" || len(listed) == 0:
		case twin >= 0:
			flaw.Text = fmt.Sprintf("%s and %s both have the myid %s (%s).", d.servers[twin].Node(), s.Node(), s.id, s.idAt.Place())
		case !isListed:
			flaw.Text = fmt.Sprintf("%s has the myid %s (%s), but no line server.%[2]s exists.", s.Node(), s.id, s.idAt.Place())
		}
		if flaw.Text != "" {
			return []conffile.Flaw{flaw}
		}
	}
	return nil
}

// flawsOfGroups names a server without which no hierarchical quorum is left. That needs the majority of the weight in a
// majority of the groups.
func (d *deployment) flawsOfGroups() []conffile.Flaw {
	settings := d.servers[0].Settings
	groups := settings.Where(deployed.HasKey(`group\.\d+`))
	for _, lost := range d.voters() {
		counted, won := 0, 0
		for _, group := range groups {
			total, left := 0, 0
			for id := range strings.SplitSeq(group.Value, ":") {
				weight := settings.Number("weight."+strings.TrimSpace(id), 1)
				if total += weight; strings.TrimSpace(id) != lost.id {
					left += weight
				}
			}
			counted += min(total, 1)
			if 2*left > total {
				won++
			}
		}
		if len(groups) > 0 && 2*won <= counted {
			return []conffile.Flaw{{
				Name: "groups", Harms: []conffile.Damage{conffile.NoFailover, conffile.LongOutage},
				Omit: settings.Where(deployed.HasKey(`(group|weight)\.\d+`)),
				Text: fmt.Sprintf("With your groups and weights, no quorum is left without server %s: %s.", lost.id,
					settings.Where(deployed.HasKey(`(group|weight)\.\d+`)).Places()),
			}}
		}
	}
	return nil
}

func (d *deployment) flawsOfFolders() []conffile.Flaw {
	folders := d.folders[0]
	if len(folders) < 2 || !d.servers[0].AreSame(folders[0], folders[1]) {
		return nil
	}
	return []conffile.Flaw{{
		Name: "one-volume-twice", Harms: conffile.Damages(), Omit: conffile.Lines{folders[1].At},
		Text: fmt.Sprintf("One volume is mounted at both %v and %v. Snapshots and logs then share a folder, which ZooKeeper refuses at "+
			"its next start.", folders[0].At, folders[1].At),
	}}
}

// flawsOfTimers offers the values of zoo_sample.cfg for those timers that the operator has made longer.
func (d *deployment) flawsOfTimers() []conffile.Flaw {
	var slow conffile.Lines
	var fixes []string
	for _, sample := range []conffile.Line{{Key: "tickTime", Value: "2000"}, {Key: "syncLimit", Value: "5"}} {
		settings := d.servers[0].Settings
		if settings.Number(sample.Key, 0) > (conffile.Lines{sample}).Number(sample.Key, 0) {
			slow, fixes = append(slow, settings.Named(sample.Key)...), append(fixes, sample.Key+"="+sample.Value)
		}
	}
	if slow == nil {
		return nil
	}
	return []conffile.Flaw{{
		Name: "slow-timers", Harms: []conffile.Damage{conffile.LongOutage}, Fix: strings.Join(fixes, ";"),
		Text: fmt.Sprintf("Followers wait for syncLimit ticks before they give up a silent leader, and you have %s.", slow.Places()),
	}}
}
